import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Key, keyOf, type RegionId, realEnv } from '../../../base/index.ts';
import { openStore, type RegionObserver, StoreError, type WriteOperation } from '../../../tikv-lite/index.ts';
import { RegionError } from '../../../tikv-lite/raftstore/region-kv.ts';
import { noTransport } from '../../../tikv-lite/raftstore/transport.ts';
import { put, readable, remove } from '../kv/engine-conformance.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';

test('a write is visible in its apply callback and when its proposal resolves', async () => {
  const directory = await temporaryDirectory();
  const store = await openStore(realEnv, { directory: directory.path });
  const region = store.regionOf(keyOf('k'));
  assert.ok(region !== undefined);
  const order: string[] = [];
  const proposals = [1, 2, 3].map((n) =>
    region
      .propose([put(keyOf(`dk${n}`), `${n}`)], () => {
        assert.equal(Buffer.from(region.read().get(keyOf(`dk${n}`)) ?? []).toString(), `${n}`);
        order.push(`effect ${n}`);
      })
      .then(() => order.push(`resolved ${n}`)),
  );
  await Promise.all(proposals);
  assert.deepEqual(order, ['effect 1', 'effect 2', 'effect 3', 'resolved 1', 'resolved 2', 'resolved 3']);
  await region.propose([remove(keyOf('dk2'))]);
  assert.deepEqual(readable(await region.read().scan({ start: 'd' as Key }, 10, false)), ['dk1=1', 'dk3=3']);
  await region.destroyRange({ start: keyOf('dk1'), end: keyOf('dk2') });
  assert.deepEqual(readable(await region.read().scan({ start: 'd' as Key }, 10, false)), ['dk3=3']);
  await store.close();
  await assert.rejects(
    region.propose([put(keyOf('dk9'), '9')]),
    (error) => error instanceof RegionError && error.kind === 'store-failed',
  );
  assert.throws(() => region.read(), RegionError);
  await directory.remove();
});

test('region observers are notified of leadership before reads succeed, and of every write', async () => {
  const directory = await temporaryDirectory();
  const seen: (string | readonly WriteOperation[])[] = [];
  const observer: RegionObserver = {
    becameLeader: (region) => {
      assert.throws(() => region.read(), RegionError);
      seen.push('leader');
    },
    applied: (_regionId: RegionId, operations) => seen.push(operations),
  };
  const store = await openStore(realEnv, { directory: directory.path, observers: [observer] });
  const operations = [put(keyOf('da'), '1')];
  await store.regions[0]?.propose(operations);
  assert.deepEqual(seen, ['leader', operations]);
  await store.close();
  await directory.remove();
});

test('a clean restart keeps all data and replays no entries', async () => {
  const directory = await temporaryDirectory();
  const first = await openStore(realEnv, { directory: directory.path });
  for (let i = 0; i < 50; i++) await first.regions[0]?.propose([put(keyOf(`d${i}`), `${i}`)]);
  const { clusterId } = first;
  await first.close();
  let replayed = 0;
  const observer: RegionObserver = { applied: () => replayed++ };
  const second = await openStore(realEnv, { directory: directory.path, observers: [observer] });
  assert.equal(second.clusterId, clusterId);
  assert.equal(replayed, 0);
  assert.equal((await second.regions[0]?.read().scan({ start: 'd' as Key, end: 'e' as Key }, 100, false))?.length, 50);
  await second.close();
  await directory.remove();
});

test('opening a store that is in use fails with an error that names the directory', async () => {
  const directory = await temporaryDirectory();
  const store = await openStore(realEnv, { directory: directory.path });
  await assert.rejects(
    openStore(realEnv, { directory: directory.path }),
    (error) => error instanceof StoreError && error.kind === 'locked' && error.message.includes(directory.path),
  );
  await store.close();
  await directory.remove();
});

test('a data directory with a newer format version is rejected and left unchanged', async () => {
  const directory = await temporaryDirectory();
  const store = await openStore(realEnv, { directory: directory.path });
  await store.close();
  const path = join(directory.path, 'STORE');
  const identity = JSON.parse(await readFile(path, 'utf8')) as { format: number };
  await writeFile(path, JSON.stringify({ ...identity, format: 999 }));
  await assert.rejects(
    openStore(realEnv, { directory: directory.path }),
    (error) => error instanceof StoreError && error.kind === 'format-too-new',
  );
  await writeFile(path, JSON.stringify(identity));
  const again = await openStore(realEnv, { directory: directory.path });
  await again.close();
  await directory.remove();
});

test('a standalone store accepts entries larger than a log segment, and keeps them across a restart', async () => {
  const directory = await temporaryDirectory();
  const value = randomBytes(20 << 20);
  const store = await openStore(realEnv, { directory: directory.path });
  const put = (key: string, bytes: Uint8Array): Promise<void> =>
    store.regions[0]!.propose([{ kind: 'put', key: keyOf(key), value: bytes }]);
  const small = Buffer.from('small');
  await Promise.all([put('d1', small), put('dl', value), put('d2', small)]);
  await put('d3', small);
  await assert.rejects(put('dl', Buffer.alloc((72 << 20) + 1)), { kind: 'raft-entry-too-large' });
  await store.close();
  const again = await openStore(realEnv, { directory: directory.path });
  const reader = again.regions[0]!.read();
  assert.ok(value.equals(reader.get(keyOf('dl'))!));
  for (const key of ['d1', 'd2', 'd3']) assert.equal(Buffer.from(reader.get(keyOf(key))!).toString(), 'small');
  await again.close();
  await directory.remove();
});

test('a Raft entry above the size limit is rejected, and one below it is accepted', async () => {
  const directory = await temporaryDirectory();
  const transport = { ...noTransport };
  const store = await openStore(realEnv, { directory: directory.path, transport });
  const region = store.regions[0];
  assert.ok(region !== undefined);
  const large = (bytes: number): WriteOperation[] => [{ kind: 'put', key: keyOf('dl'), value: Buffer.alloc(bytes, 1) }];
  await assert.rejects(
    region.propose(large((72 << 20) + 1)),
    (error) => error instanceof RegionError && error.kind === 'raft-entry-too-large',
  );
  await Promise.all([1, 2, 3, 4, 5].map(() => region.propose(large(7 << 20))));
  assert.equal(region.read().get(keyOf('dl'))?.byteLength, 7 << 20);
  await store.close();
  await directory.remove();
});
