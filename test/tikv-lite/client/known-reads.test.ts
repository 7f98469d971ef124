import assert from 'node:assert/strict';
import { test } from 'node:test';
import { isPromise, type KeyRange, type KvPair } from '../../../base/index.ts';
import type { Reader } from '../../../tikv-lite/client/storage.ts';
import { bytes, type Cluster, key, openCluster, text, write } from './cluster.ts';

const RANGES: readonly KeyRange[] = [
  { start: key('a'), end: key('c') },
  { start: key('d'), end: key('f') },
];

function readable(pairs: readonly KvPair[] | undefined): readonly string[] | undefined {
  return pairs?.map((pair) => `${pair.key}=${text(pair.value)}`);
}

function scanned(reader: Reader): readonly string[] | undefined {
  return readable(reader.borrowRanges?.(RANGES, 10)?.pairs.toPairs());
}

/** Returns undefined if the batch get has to wait. */
function gotAtOnce(reader: Reader, keys: string): readonly string[] | undefined {
  const found = reader.batchGet([...keys].map(key));
  return isPromise(found) ? undefined : readable([...found].map(([key, value]) => ({ key, value })));
}

/** Three pairs, of which everything is known. */
async function warmCluster(splits: readonly string[] = []): Promise<Cluster> {
  const cluster = await openCluster({ isCached: true, splits });
  await write(cluster, { a: '1', b: '1', e: '1' });
  const scanner = cluster.storage.snapshot(await cluster.now()).scan({ start: key('a'), end: key('z') }, {});
  while ((await scanner.next(10)).length > 0);
  return cluster;
}

test('several ranges or keys are read synchronously when they are cached', async () => {
  const cold = await openCluster({ isCached: true });
  assert.equal(scanned(cold.storage.snapshot(await cold.now())), undefined);
  const cluster = await warmCluster();
  await write(cluster, { b: undefined, d: '2' });
  const now = cluster.storage.snapshot(await cluster.now());
  assert.deepEqual(scanned(now), ['a=1', 'd=2', 'e=1']);
  assert.equal(now.borrowRanges?.(RANGES, 2)?.ranges, 1);
  assert.deepEqual(gotAtOnce(now, 'ebca'), ['e=1', 'a=1']);
});

test('a snapshot older than a cached write falls back to an ordinary read and gets the old version', async () => {
  const cluster = await warmCluster();
  const before = cluster.storage.snapshot(await cluster.now());
  assert.deepEqual(scanned(before), ['a=1', 'b=1', 'e=1']);
  await write(cluster, { e: '2' });
  assert.equal(scanned(before), undefined);
  assert.deepEqual(gotAtOnce(before, 'ab'), ['a=1', 'b=1']);
  assert.equal(
    text((await cluster.world.settle(Promise.resolve(before.batchGet([key('a'), key('e')])))).get(key('e'))),
    '1',
  );
});

test('a transaction borrows only the ranges and keys that it has not written, and its batch gets see the write', async () => {
  const cluster = await warmCluster();
  const transaction = await cluster.begin();
  assert.deepEqual(scanned(transaction), ['a=1', 'b=1', 'e=1']);
  transaction.put(key('a'), bytes('own'));
  assert.equal(scanned(transaction), undefined);
  assert.deepEqual(readable(transaction.borrowRanges?.(RANGES.toReversed(), 10)?.pairs.toPairs()), ['e=1']);
  assert.equal(transaction.borrowKeys?.('', ['b', 'a']), undefined);
  assert.deepEqual(gotAtOnce(transaction, 'bea'), ['b=1', 'e=1', 'a=own']);
});

test('keys with an in-flight commit are not read synchronously until the commit completes', async () => {
  const cluster = await warmCluster();
  cluster.regions[0]?.hold();
  const transaction = await cluster.begin('optimistic');
  transaction.put(key('e'), bytes('2'));
  const committed = Promise.resolve(transaction.commit());
  await new Promise((resolve) => setImmediate(resolve));
  const reader = cluster.storage.snapshot(await cluster.now());
  assert.equal(scanned(reader), undefined);
  assert.equal(gotAtOnce(reader, 'ae'), undefined);
  assert.deepEqual(gotAtOnce(reader, 'ab'), ['a=1', 'b=1']);
  cluster.regions[0]?.release();
  await cluster.world.settle(committed);
  assert.deepEqual(scanned(reader), ['a=1', 'b=1', 'e=2']);
});

test('cached ranges are read region by region, and cached keys of several regions at once', async () => {
  const cluster = await warmCluster(['d']);
  const reader = cluster.storage.snapshot(await cluster.now());
  assert.deepEqual(scanned(reader), ['a=1', 'b=1']);
  assert.deepEqual(readable(reader.borrowRanges?.(RANGES.slice(1), 10)?.pairs.toPairs()), ['e=1']);
  assert.deepEqual(readable(reader.borrowKeys?.('', ['e', 'c', 'a', 'e'])?.toPairs()), ['e=1', 'a=1', 'e=1']);
  assert.deepEqual(gotAtOnce(reader, 'ae'), ['a=1', 'e=1']);
});
