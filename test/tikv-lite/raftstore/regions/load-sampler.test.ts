/** The keys that a store reports for a load-based split, and the loads for which it reports none. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, SeededRandom, type TableId } from '../../../../base/index.ts';
import { tablePrefix } from '../../../../engine/index.ts';
import { LOAD_SAMPLE_KEY_COUNT } from '../../../../pd/index.ts';
import { independentBoundaries, withAlignedMiddle } from '../../../../tikv-lite/raftstore/load-boundaries.ts';
import { LoadSampler, loadQuantileKeys, writesSpanningSplit } from '../../../../tikv-lite/raftstore/load-sampler.ts';
import { regionKeyOf } from '../../../../tikv-lite/raftstore/region-keys.ts';

function rowKey(i: number): Key {
  return `row${String(i).padStart(6, '0')}` as Key;
}

function keysAfter(count: number, request: (sampler: LoadSampler, i: number, any: number) => void): readonly Key[] {
  const [sampler, random] = [new LoadSampler(), new SeededRandom(1)];
  for (let i = 0; i < count; i++) request(sampler, i, random.below(1000));
  return loadQuantileKeys(sampler.take());
}

/** A one-phase commit of the keys. */
function commit(sampler: LoadSampler, keys: readonly string[]): void {
  const operations = keys.map((key) => ({ kind: 'put' as const, key: `d${key}` as Key, value: Buffer.alloc(0) }));
  sampler.noteWrite(operations, keys.length, 100 * keys.length);
}

test('the sampled split keys divide the load evenly for any number of requests', () => {
  for (const count of [1000, 50_000]) {
    const keys = keysAfter(count, (sampler, _, any) => sampler.noteRead(rowKey(any), 1, 100));
    const median = keys[LOAD_SAMPLE_KEY_COUNT / 2] ?? '';
    assert.ok(median > regionKeyOf(rowKey(400)) && median < regionKeyOf(rowKey(600)), median);
  }
});

test('both single-row writes and large batches yield split keys', () => {
  assert.equal(keysAfter(1000, (sampler, _, any) => commit(sampler, [rowKey(any)])).length, LOAD_SAMPLE_KEY_COUNT);
  const batch = Array.from({ length: 500 }, (_, i) => rowKey(i));
  assert.equal(keysAfter(200, (sampler) => commit(sampler, batch)).length, LOAD_SAMPLE_KEY_COUNT);
});

test('no split keys are reported for one hot key, increasing keys, or commits that would span the split', () => {
  assert.deepEqual(
    keysAfter(1000, (sampler) => sampler.noteRead(rowKey(1), 1, 100)),
    [],
  );
  assert.deepEqual(
    keysAfter(1000, (sampler, i) => commit(sampler, [rowKey(i)])),
    [],
  );
  assert.deepEqual(
    keysAfter(1000, (sampler, _, any) => commit(sampler, [`index${any}`, rowKey(any)])),
    [],
  );
});

test('only writes with keys on both sides of a split key count as spanning it', () => {
  const sampler = new LoadSampler();
  for (let i = 0; i < 100; i++) commit(sampler, [rowKey(1), rowKey(5)]);
  const samples = sampler.take();
  assert.deepEqual(
    [1, 5, 6].map((i) => writesSpanningSplit(samples, regionKeyOf(rowKey(i)))),
    [0, 1, 0],
  );
});

test('boundaries separate the tables that are not written together', () => {
  const [sampler, random] = [new LoadSampler(), new SeededRandom(1)];
  for (let i = 0; i < 2000; i++) {
    const first = 2 * random.below(3);
    commit(
      sampler,
      [first, first + 1].map((table) => tablePrefix(table as TableId) + rowKey(i)),
    );
  }
  assert.deepEqual(
    independentBoundaries(sampler.take()),
    [2, 4].map((table) => regionKeyOf(tablePrefix(table as TableId))),
  );
});

test('the middle split key does not divide the rows of one leading key value', () => {
  const [sampler, random] = [new LoadSampler(), new SeededRandom(1)];
  const tenant = (n: number) => `${tablePrefix(1 as TableId)}_r${n}` as Key;
  for (let i = 0; i < 2000; i++)
    sampler.noteRead((tenant(random.below(5)) + rowKey(random.below(1000))) as Key, 1, 100);
  const samples = sampler.take();
  const keys = withAlignedMiddle(loadQuantileKeys(samples), samples);
  assert.ok([2, 3].map((n) => regionKeyOf(tenant(n))).includes(keys[LOAD_SAMPLE_KEY_COUNT / 2]!));
  assert.deepEqual(keys, [...keys].sort());
});

test('tables with a twentieth of the load get boundaries, unless there are too many of them', () => {
  const countWith = (tables: number) => {
    const sampler = new LoadSampler();
    for (let i = 0; i < 4000; i++)
      commit(sampler, [tablePrefix(Math.min(Math.floor(i / 200), tables - 1) as TableId) + rowKey(i)]);
    return independentBoundaries(sampler.take()).length;
  };
  assert.deepEqual([countWith(6), countWith(20)], [5, 9]);
});
