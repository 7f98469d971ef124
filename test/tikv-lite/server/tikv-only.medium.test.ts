/** Tests the transaction client over gRPC against a store in the TiKV-only mode. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type Key,
  type KvPair,
  keyOf,
  NO_TS,
  prefixRange,
  type RegionId,
  realEnv,
  type Ts,
} from '../../../base/index.ts';
import { localPdClient } from '../../../pd/index.ts';
import { openClusterStorage, type Storage } from '../../../tikv-lite/index.ts';
import { RegionError } from '../../../tikv-lite/raftstore/region-kv.ts';
import type { StoreClient } from '../../../tikv-lite/txn/kv-service.ts';
import { type NetworkedCluster, openNetworkedCluster } from './network.ts';

const PREFIX = 'rows of one table ';
const keyAt = (i: number): Key => keyOf(`${PREFIX}${1000 + i}`);

async function write(storage: Storage, keys: readonly Key[], value: Uint8Array): Promise<void> {
  const transaction = storage.begin(await storage.currentTs(), { mode: 'optimistic', maxMemoryBytes: 1 << 26 });
  for (const key of keys) transaction.put(key, value);
  await transaction.commit();
}

/** Opens another client, whose replies pass through `onReply`. */
function watched({ driver, stores }: NetworkedCluster, onReply: (method: string, reply: unknown) => void): Storage {
  const client: StoreClient = {
    call: (storeId, context, method, args, limits) => {
      const call = stores.call(storeId, context, method, args, limits);
      return call.then((reply) => onReply(method, reply)).then(() => call);
    },
    close: () => Promise.resolve(),
  };
  const { clock, timers, random } = realEnv;
  return openClusterStorage({ pd: localPdClient(driver), stores: client, clock, timers, random, isTikv: true });
}

test('no scan response exceeds 4 MiB, even if the rows suddenly get wider', async (context) => {
  const cluster = await openNetworkedCluster(context, 1, { isTikvOnly: true });
  const keys = Array.from({ length: 140 }, (_, i) => keyAt(i));
  await write(cluster.storage, keys.slice(0, 100), Buffer.from('narrow'));
  await write(cluster.storage, keys.slice(100), Buffer.alloc(200_000));
  const reads = {
    scan: async (storage: Storage): Promise<number> => {
      const scanner = storage.snapshot(await storage.currentTs()).scan(prefixRange(keyOf(PREFIX)), {});
      let count = 0;
      for (let page = await scanner.next(1024); page.length > 0; page = await scanner.next(1024)) count += page.length;
      return count;
    },
    batchGet: async (storage: Storage) => (await storage.snapshot(await storage.currentTs()).batchGet(keys)).size,
  };
  for (const [name, read] of Object.entries(reads)) {
    let largest = 0;
    const storage = watched(cluster, (_, reply) => {
      const { pairs = [] } = (reply ?? {}) as { readonly pairs?: readonly KvPair[] };
      largest = Math.max(
        largest,
        pairs.reduce((bytes, { value }) => bytes + value.length, 0),
      );
    });
    context.after(() => storage.close());
    assert.equal(await read(storage), keys.length);
    assert.ok(largest > 0 && largest <= 4 << 20, `${name}: ${largest}`);
  }
});

test('a batch get returns all keys although TiKV first rejects the whole request because one key is locked', async (context) => {
  const { storage } = await openNetworkedCluster(context, 1, { isTikvOnly: true });
  const keys = [0, 1, 2].map(keyAt);
  await write(storage, keys, Buffer.from('old'));
  const [startTs, primary] = [await storage.currentTs(), keyAt(1)];
  const region = await storage.regions.locate(primary);
  await region.prewrite({
    mutations: [{ op: 'put', key: primary, value: Buffer.from('new') }],
    primary,
    secondaries: [],
    txnSize: 1,
    tryOnePc: false,
    ...{ startTs, lockTtlMs: 20, forUpdateTs: NO_TS, minCommitTs: (startTs + 1n) as Ts, maxCommitTs: NO_TS },
  });
  await storage.currentTs();
  const found = await storage.snapshot(await storage.currentTs()).batchGet(keys);
  assert.deepEqual(
    keys.map((key) => Buffer.from(found.get(key) ?? []).toString()),
    ['old', 'new', 'old'],
  );
});

test('a commit that TiKV applied but reported as undetermined is returned to the caller as a success', async (context) => {
  const cluster = await openNetworkedCluster(context, 1, { isTikvOnly: true });
  const storage = watched(cluster, (method) => {
    if (method === 'prewrite') throw new RegionError('store-failed', 1 as RegionId, 'the result is undetermined');
  });
  context.after(() => storage.close());
  await write(storage, [keyAt(0)], Buffer.from('v'));
  assert.equal((await cluster.storage.getLatest(keyAt(0)))?.length, 1);
});

test('a key longer than TiKV allows fails with an error that states the limit', async (context) => {
  const { storage } = await openNetworkedCluster(context, 1, { isTikvOnly: true });
  await write(storage, [keyOf('k'.repeat(7279))], Buffer.from('v'));
  await assert.rejects(write(storage, [keyOf('k'.repeat(7280))], Buffer.from('v')), {
    kind: 'key-too-large',
    message: /8192 bytes .*storage\.max-key-size.* 8199$/,
  });
});
