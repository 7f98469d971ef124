/** Tests views that are passed to another thread, here by structured cloning, and the budget of the threads' caches. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MemoryDisk, SeededRandom } from '../../../base/index.ts';
import { fieldTypes } from '../../../engine/index.ts';
import { ItemsSentToThread, toCrossThreadView, ViewReceiver } from '../../../sql/columnar/storage/portable-view.ts';
import {
  CacheSlot,
  cacheBudget,
  DecodedChunkCache,
  releaseCache,
} from '../../../sql/columnar/storage/segments/part-cache.ts';
import { SegmentDamaged } from '../../../sql/columnar/storage/segments/segment-file.ts';
import { VALUE_CODEC } from '../../../sql/columnar/worker/replica.ts';
import { DIRECTORY, FedReplica, sortedRows } from './fed-replicas.ts';
import { rowsOf, tableOf } from './storage/small-tables.ts';

const table = tableOf([fieldTypes.int(), fieldTypes.varchar(20)]);
const ALL = [undefined, ...table.columns.map(({ id }) => id)];

async function withThread(directory: string | undefined) {
  const disk = new MemoryDisk();
  const fed = new FedReplica(disk, table, { blockRows: 8, directory });
  await fed.load(new Map(Array.from({ length: 30 }, (_, i) => [i, [i, `text ${i % 3}`]])));
  const receiver = new ViewReceiver({
    disk,
    cache: new DecodedChunkCache(structuredClone(fed.replicas.memory.cache.budget), 1),
    values: VALUE_CODEC,
    damaged: (replica, reason) => fed.replicas.reportCorruption(replica, reason),
  });
  const sent = new ItemsSentToThread();
  const post = (columns = ALL) => structuredClone(toCrossThreadView(fed.view()!, columns, sent));
  return { disk, fed, receiver, post };
}

for (const directory of [DIRECTORY, undefined]) {
  test(`a worker thread sees the rows of a replica, and receives each piece of data once: ${directory ? 'files' : 'memory'}`, async () => {
    const { fed, receiver, post } = await withThread(directory);
    const random = new SeededRandom(2);
    for (let round = 0; round < 40; round++) {
      await fed.commit([[random.below(40), [round, `text ${round}`]], [random.below(40)]], 5000);
      if (round % 3 === 0) receiver.open(post([table.columns[0]!.id]));
      assert.deepEqual(rowsOf(receiver.open(post()), table), sortedRows(fed.model));
      await fed.replicas.untilIdle();
    }
    const again = post();
    assert.ok(again.blocks.every(({ segment, removed }) => segment === undefined && removed === undefined));
    assert.deepEqual(again.dictionaries, []);
    assert.deepEqual(rowsOf(receiver.open(again), table), sortedRows(fed.model));
    await fed.load();
    assert.deepEqual(post().closed, [1]);
  });
}

test('a columnar replica is rebuilt when a query thread finds corrupt data in it', async () => {
  const { disk, fed, receiver, post } = await withThread(DIRECTORY);
  await disk.remove((await fed.paths())[0]!);
  assert.throws(() => rowsOf(receiver.open(post()), table), SegmentDamaged);
  assert.match(String(await fed.commit([])), /damaged/);
});

/** Reads the slots in order, and returns the number of hits. */
function scan(cache: DecodedChunkCache, slots: readonly CacheSlot<number>[]): number {
  return slots.filter((slot) => cache.get(slot) !== undefined || cache.offer(slot, 0, 100_000) !== 0).length;
}

const slotsOf = (length: number): CacheSlot<number>[] => Array.from({ length }, () => new CacheSlot());

test('a scan larger than the cache is cached in part, without evicting frequently read data', () => {
  const cache = new DecodedChunkCache(cacheBudget(1_010_000));
  const [hot, large, next] = [slotsOf(4), slotsOf(30), slotsOf(10)];
  scan(cache, hot);
  scan(cache, large);
  for (let round = 0; round < 3; round++) assert.deepEqual([scan(cache, hot), scan(cache, large)], [4, 6]);
  assert.deepEqual([scan(cache, next), scan(cache, next), scan(cache, next)], [0, 0, 10]);
});

test('columnar data caches share one memory limit fairly', () => {
  const budget = cacheBudget(1_010_000);
  const [one, other] = [new DecodedChunkCache(budget, 0), new DecodedChunkCache(budget, 1)];
  const [own, others] = [slotsOf(20), slotsOf(20)];
  scan(one, own);
  scan(other, others);
  one.trim();
  assert.deepEqual([scan(one, own), scan(other, others)], [5, 5]);
  releaseCache(budget, 1);
  one.setNonCacheBytes(200_000);
  scan(one, own);
  assert.equal(scan(one, own), 8);
});
