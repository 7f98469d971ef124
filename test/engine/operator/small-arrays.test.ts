import assert from 'node:assert/strict';
import { test } from 'node:test';
import { newFloat64s, newInt32s, newUint32s } from '../../../engine/vector/small-arrays.ts';

test('pooled small arrays are zero-filled and do not overlap', () => {
  const makers = [newFloat64s, newInt32s, newUint32s];
  const arrays = Array.from({ length: 600 }, (_, i) => {
    const length = (i * 37) % 1100;
    const array = makers[i % 3]!(length);
    assert.equal(array.length, length);
    assert.ok(array.every((value) => value === 0));
    return array.fill(i + 1);
  });
  for (const [i, array] of arrays.entries()) assert.ok(array.every((value) => value === i + 1));
});
