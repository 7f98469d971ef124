import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key, TableId } from '../../../base/index.ts';
import { encodeIntHandle, recordKey, recordRange, tablePrefix, tableRange } from '../../../engine/index.ts';
import type { Reader } from '../../../tikv-lite/client/storage.ts';
import { fc } from '../../support/fast-check.ts';
import { bytes, type Cluster, openCluster } from './cluster.ts';

const [TABLE, OTHER] = [7, 8] as [TableId, TableId];

function record(id: number, table = TABLE): Key {
  return recordKey(table, encodeIntHandle(id));
}

async function scanned(reader: Reader): Promise<number> {
  const scanner = reader.scan(recordRange(TABLE), {});
  let count = 0;
  for (let page = await scanner.next(500); page.length > 0; page = await scanner.next(500)) count += page.length;
  return count;
}

function known(reader: Reader): number | undefined {
  const count = reader.countRecords?.(TABLE);
  return count?.kind === 'known' ? count.records : undefined;
}

async function snapshot(cluster: Cluster): Promise<Reader> {
  return cluster.storage.snapshot(await cluster.now());
}

/** Returns a function that counts the records and reports the count to the store. */
async function beginCounting(cluster: Cluster): Promise<() => Promise<void>> {
  const reader = await snapshot(cluster);
  const count = reader.countRecords?.(TABLE);
  return async () => (count?.kind === 'wanted' ? count.tell(await cluster.world.settle(scanned(reader))) : undefined);
}

async function countedCluster(splitKeys: readonly Key[] = []): Promise<Cluster> {
  const cluster = await openCluster({ splitKeys });
  await change(cluster, [1, 2, 3]);
  await (await beginCounting(cluster))();
  return cluster;
}

/** Negative ids are deleted. Each record comes with an index entry and a record in another table. */
async function change(cluster: Cluster, ids: readonly number[]): Promise<void> {
  const transaction = await cluster.begin('optimistic');
  for (const id of ids) {
    const keys = [record(Math.abs(id)), `${tablePrefix(TABLE)}_i${Math.abs(id)}` as Key, record(Math.abs(id), OTHER)];
    for (const key of keys) {
      if (id < 0) transaction.delete(key);
      else transaction.put(key, bytes('row'));
    }
  }
  await cluster.world.settle(Promise.resolve(transaction.commit()));
}

function from(first: number, length: number): number[] {
  return Array.from({ length }, (_, i) => first + i);
}

test('the cached row count of a table follows later commits and is correct for each snapshot', async () => {
  const cluster = await countedCluster();
  const before = await snapshot(cluster);
  await change(cluster, [-1, 2, 4, 5, -9]);
  assert.deepEqual([known(before), known(await snapshot(cluster))], [3, 4]);
});

test('the cached row count includes bulk inserts and large transactions', async () => {
  const cluster = await countedCluster();
  const transaction = await cluster.begin();
  for (const id of from(10, 3000)) transaction.insertUnlocked?.(record(id), bytes('row'));
  await cluster.world.settle(Promise.resolve(transaction.commit()));
  assert.equal(known(await snapshot(cluster)), 3003);
  await change(cluster, from(-2000, 1999));
  assert.equal(await cluster.world.settle(scanned(await snapshot(cluster))), 1010);
  await cluster.world.run(1000);
  assert.equal(known(await snapshot(cluster)), 1010);
});

test('the cached row count includes all commits made while the table was being counted', async () => {
  const cluster = await openCluster();
  await change(cluster, [1, 2]);
  const tell = await beginCounting(cluster);
  const old = await snapshot(cluster);
  for (const id of from(10, 200)) await change(cluster, [id]);
  await tell();
  assert.deepEqual([known(old), known(await snapshot(cluster))], [undefined, 202]);
});

test('no cached row count is used with an in-flight commit, buffered writes, or a table in two regions', async () => {
  const cluster = await countedCluster();
  const transaction = await cluster.begin('optimistic');
  assert.equal(known(transaction), 3);
  transaction.put(record(4), bytes('row'));
  assert.equal(known(transaction), undefined);
  cluster.regions[0]!.hold();
  const committed = transaction.commit();
  assert.equal(known(await snapshot(cluster)), undefined);
  cluster.regions[0]!.release();
  await cluster.world.settle(Promise.resolve(committed));
  assert.equal(known(await snapshot(cluster)), 4);
  assert.equal(known(await snapshot(await countedCluster([record(2)]))), undefined);
});

test('a write with an unknown outcome invalidates the cached row count', async () => {
  const cluster = await countedCluster();
  cluster.regions[0]!.appliesFailed = true;
  cluster.regions[0]!.failures.push('stale-command');
  await change(cluster, [4]);
  assert.equal(known(await snapshot(cluster)), undefined);
  await (await beginCounting(cluster))();
  assert.equal(known(await snapshot(cluster)), 4);
});

test('destroyRange invalidates the cached row count only if it overlaps the table', async () => {
  for (const [range, left] of [
    [tableRange(OTHER), 3],
    [tableRange(TABLE), undefined],
    [{ start: record(2), end: record(3) }, undefined],
  ] as const) {
    const cluster = await countedCluster();
    await cluster.world.settle(cluster.storage.destroyRange(range));
    assert.equal(known(await snapshot(cluster)), left);
  }
});

test('a cached row count always equals the count of a scan under random operations', async () => {
  const ids = fc.array(fc.integer({ min: -12, max: 12 }), { minLength: 1, maxLength: 6 });
  const step = fc.oneof(ids, ids, fc.constantFrom('begin', 'tell', 'snapshot', 'ingest'));
  let answers = 0;
  await fc.assert(
    fc.asyncProperty(fc.array(step, { minLength: 20, maxLength: 40 }), fc.boolean(), async (steps, isSplit) => {
      const cluster = await openCluster({ splitKeys: isSplit ? [tablePrefix(OTHER)] : [] });
      const readers: Reader[] = [];
      const tellers: (() => Promise<void>)[] = [];
      for (const [at, next] of steps.entries()) {
        if (typeof next !== 'string') await change(cluster, next);
        else if (next === 'begin') tellers.push(await beginCounting(cluster));
        else if (next === 'tell') await tellers.pop()?.();
        else if (next === 'snapshot') readers.push(await snapshot(cluster));
        else {
          const bulk = cluster.storage.beginBulkWrite(await cluster.now());
          await cluster.world.settle(bulk.write([{ key: record(at), value: bytes('row') }], false));
          await bulk.commit();
        }
        for (const reader of [...readers, await snapshot(cluster)]) {
          const records = known(reader);
          if (records === undefined) continue;
          answers++;
          assert.equal(records, await cluster.world.settle(scanned(reader)));
        }
      }
    }),
    { numRuns: 60 },
  );
  assert.ok(answers > 0);
});
