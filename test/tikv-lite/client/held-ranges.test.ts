import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key, Ts } from '../../../base/index.ts';
import { HeldRanges } from '../../../tikv-lite/client/locks/held-ranges.ts';

const key = (number: number) => String(number).padStart(6, '0') as Key;
const range = (start: number, end: number) => ({ start: key(start), end: key(end) });

/** Returns the locks of a transaction that has taken the first row of a queue `count` times. */
function takenRows(count: number): HeldRanges {
  const held = new HeldRanges();
  for (let i = 0; i < count; i++) {
    held.add({ range: range(2 * i, 2 * i + 1), mode: 'gap' }, BigInt(i + 1) as Ts);
    held.add({ range: range(2 * i + 1, 2 * i + 2), mode: 'exclusive' }, BigInt(i + 1) as Ts);
  }
  return held;
}

test('a lock over many held ranges is reduced to its new part', () => {
  for (const count of [100, 1000]) {
    const lock = takenRows(count).withoutHeldEnds({ range: range(0, 2 * count + 1), mode: 'gap' }, 5000n as Ts);
    assert.deepEqual(lock.range, range(2 * count, 2 * count + 1));
  }
});

test('ranges in a weaker mode, or that may have changed since the read, are locked again', () => {
  const held = takenRows(100);
  assert.deepEqual(held.withoutHeldEnds({ range: range(1, 200), mode: 'shared' }, 5000n as Ts).range, range(2, 199));
  assert.deepEqual(held.withoutHeldEnds({ range: range(0, 300), mode: 'gap' }, 99n as Ts).range, range(0, 300));
  held.forgetSince(51n as Ts);
  assert.deepEqual(held.withoutHeldEnds({ range: range(0, 300), mode: 'gap' }, 5000n as Ts).range, range(100, 300));
});
