import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Heap, LruCache, lowerBound, partitionPoint, SeededRandom } from '../../../base/index.ts';

test('an LRU cache evicts the least recently used entry, and reading through `entries` does not count as a use', () => {
  const evicted: string[] = [];
  const cache = new LruCache<string, number>(3, { onEvict: (_, key) => evicted.push(key) });
  for (const key of 'abc') cache.set(key, 0);
  assert.equal(cache.get('a'), 0);
  assert.equal(cache.entries.get('b'), 0);
  cache.set('c', 1);
  cache.set('d', 2);
  cache.delete('a');
  cache.set('e', 3);
  assert.deepEqual([evicted, [...cache.entries.keys()]], [['b'], ['c', 'd', 'e']]);
});

test('an LRU cache bounds the total weight, but keeps its newest entry', () => {
  const cache = new LruCache<string, number>(10, { weigh: (weight) => weight });
  const keysAfter = (key: string, weight: number): string => {
    cache.set(key, weight);
    return [...cache.entries.keys()].join('');
  };
  assert.deepEqual(
    [keysAfter('a', 6), keysAfter('a', 5), keysAfter('b', 5), keysAfter('c', 50)],
    ['a', 'a', 'ab', 'c'],
  );
  cache.clear();
  assert.deepEqual([keysAfter('d', 9), keysAfter('e', 1)], ['d', 'de']);
});

test('binary search finds the correct index at every position, also in empty ranges and beyond 32 bits', () => {
  for (const from of [0, -5, 2 ** 40]) {
    for (let to = from; to < from + 6; to++) {
      for (let wanted = from; wanted <= to; wanted++)
        assert.equal(
          partitionPoint(from, to, (at) => at < wanted),
          wanted,
        );
    }
  }
  assert.deepEqual(
    [...'abcde'].map((key) => lowerBound(['b', 'b', 'd'], key)),
    [0, 0, 2, 2, 3],
  );
});

test('a heap returns its items in order', () => {
  const random = new SeededRandom(1);
  const heap = new Heap<number>((left, right) => left < right);
  const items = Array.from({ length: 200 }, () => random.below(50));
  for (const item of items) heap.add(item);
  assert.deepEqual(
    items.map(() => heap.shift()),
    items.toSorted((left, right) => left - right),
  );
  assert.equal(heap.shift(), undefined);
});
