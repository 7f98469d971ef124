import assert from 'node:assert/strict';
import { test } from 'node:test';
import { radixSort } from '../../../engine/operator/radix-sort.ts';

const UNIT = 65_536;

test('radix sort orders numbers by their high bits only, and keeps the input order of ties', () => {
  for (const levels of [1, 2, 2048, 2049, 2 ** 22 + 1, 2 ** 33, 2 ** 37]) {
    const spread = (i: number): number => (i % 7 === 0 ? levels - 1 : Math.floor(((i * 0.618_033_988_7) % 1) * levels));
    const numbers = Float64Array.from({ length: 5000 }, (_, i) => spread(i) * UNIT + (UNIT - 1 - i));
    const expected = Array.from(numbers).sort((a, b) => Math.floor(a / UNIT) - Math.floor(b / UNIT));
    radixSort(numbers, UNIT);
    assert.deepEqual(Array.from(numbers), expected, `${levels} levels`);
  }
});
