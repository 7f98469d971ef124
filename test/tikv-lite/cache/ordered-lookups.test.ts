/** Tests that a batch of keys is looked up in order, so that the searches of the tree follow the pages and not the keys. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeInt64, type Key } from '../../../base/index.ts';
import { PAGE_BYTES } from '../../../tikv-lite/cache/page.ts';
import { RangeCache } from '../../../tikv-lite/cache/range-cache.ts';
import { BorrowedPairs } from '../../../tikv-lite/kv/borrowed-pairs.ts';
import { keySetOf, splitKeySet } from '../../../tikv-lite/kv/key-set.ts';

const PREFIX = 'table';

for (const rows of [1000, 8000]) {
  test(`${rows} scattered keys need one search of the tree per page, and are not copied`, () => {
    const cache = new RangeCache(64 << 20);
    const pairs = Array.from({ length: rows }, (_, id) => ({
      key: `d${PREFIX}${encodeInt64(2 * id)}` as Key,
      value: Buffer.from(String(2 * id).padEnd(id === 5 ? 4000 : 100)),
    }));
    cache.fillRange({ start: 'd' as Key, end: 'e' as Key }, pairs, false);
    const ids = Array.from({ length: rows }, (_, i) => (i * 7919) % (2 * rows));
    const found = new BorrowedPairs(rows);
    const before = cache.descents;
    assert.ok(cache.lendKeys('d', keySetOf(PREFIX, ids.map(encodeInt64)), found));
    assert.ok(cache.descents - before <= (2 * cache.sizeBytes) / PAGE_BYTES, `${cache.descents - before} searches`);
    found.dropAbsent();
    assert.deepEqual(
      found.toPairs().map(({ value }) => Number(String(value))),
      ids.filter((id) => id % 2 === 0),
    );
    assert.ok(
      new Set(found.buffers.slice(0, 2 * found.count)).size < 10,
      'the pairs lie in the few buffers of the pages',
    );
  });
}

test('a set of keys is divided at the end of a region', () => {
  const [below, others] = splitKeySet(keySetOf('t', ['m', 'a', 'x', 'f']), 'tf' as Key);
  assert.deepEqual([below.positions, below.range], [[1], { start: 'ta', end: 'tf' }]);
  assert.deepEqual([others?.positions, others?.range], [[0, 2, 3], { start: 'tf', end: 'tx\0' }]);
});
