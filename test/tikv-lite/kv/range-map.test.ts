import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, SeededRandom } from '../../../base/index.ts';
import { RangeMap } from '../../../tikv-lite/kv/range-map.ts';

const KEYS = 24;
const keyAt = (i: number): Key => String.fromCharCode(65 + i) as Key;

test('a range map matches an array model, and merges adjacent ranges with equal values', () => {
  const random = new SeededRandom(1);
  const map = new RangeMap<number>((a, b) => a === b);
  const model = Array<number | undefined>(KEYS).fill(undefined);
  for (let round = 0; round < 2000; round++) {
    const [from, to, amount] = [random.below(KEYS), random.below(KEYS + 1), random.below(4)];
    const range = { start: keyAt(from), end: keyAt(to) };
    const change = (value: number | undefined) => (amount === 0 ? undefined : Math.max(value ?? 0, amount));
    if (from < to) {
      const found = map.find(range, ({ value }) => value === amount);
      const first = model.findIndex((value, i) => i >= from && i < to && value === amount);
      assert.equal(found !== undefined && found.start <= keyAt(first) && keyAt(first) < found.end, first >= 0);
    }
    map.update(range, change);
    for (let i = from; i < to; i++) model[i] = change(model[i]);
    for (const [i, value] of model.entries()) assert.equal(map.at(keyAt(i)), value);
    assert.equal(map.size, model.filter((value, i) => value !== undefined && value !== model[i - 1]).length);
  }
});
