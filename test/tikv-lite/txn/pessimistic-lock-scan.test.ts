/** Tests that a scan returns pessimistic locks in key order, and that a page does not read all locks of the region. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf, MIN_KEY, type Ts } from '../../../base/index.ts';
import type { Lock } from '../../../tikv-lite/mvcc/lock.ts';
import { LockTable } from '../../../tikv-lite/txn/lock-table.ts';
import { fc } from '../../support/fast-check.ts';

const keyAt = (position: number) => keyOf(String(position).padStart(6, '0'));

function lockOf(transaction: number): Lock {
  const startTs = BigInt(transaction) as Ts;
  return {
    kind: 'pessimistic',
    primary: keyAt(0),
    startTs,
    ttlMs: 100,
    value: undefined,
    forUpdateTs: startTs,
    minCommitTs: startTs,
    txnSize: 0,
    secondaries: undefined,
    order: undefined,
  };
}

test('a scan returns the first pessimistic locks in its range while locks are taken, released and taken again', () => {
  const position = fc.nat(500);
  const step = fc.record({
    // Transaction 0 stands for a release.
    changes: fc.array(fc.tuple(position, fc.nat(2)), { minLength: 300, maxLength: 400 }),
    from: position,
    length: position,
    limit: fc.constantFrom(1, 7, 100, Infinity),
    newest: fc.constantFrom(1, 2),
  });
  const property = fc.property(fc.array(step, { minLength: 6 }), (steps) => {
    const table = new LockTable();
    const holders = new Array<number>(501).fill(0);
    for (const { changes, from, length, limit, newest } of steps) {
      for (const [at, holder] of changes) {
        table.apply({ key: keyAt(at), lock: holder === 0 ? undefined : lockOf(holder) });
        holders[at] = holder;
      }
      const found = table.scan({ start: keyAt(from), end: keyAt(from + length) }, limit, (ts) => ts <= newest);
      const expected = holders.flatMap((holder, at) =>
        at >= from && at < from + length && holder > 0 && holder <= newest ? [[keyAt(at), holder]] : [],
      );
      assert.deepEqual(
        found.map(({ key, startTs }) => [key, Number(startTs)]),
        expected.slice(0, limit),
      );
    }
  });
  fc.assert(property, { numRuns: 30 });
});

const LOCKS = 20_000;

for (const [order, positionOf] of [
  ['ascending', (i: number) => i],
  ['descending', (i: number) => LOCKS - 1 - i],
  ['scattered', (i: number) => (i * 7919) % LOCKS],
] as const) {
  test(`a page reads few of the pessimistic locks that a large transaction took in ${order} order`, () => {
    let reads = 0;
    const lock = {
      ...lockOf(1),
      get startTs() {
        reads++;
        return 1n as Ts;
      },
    };
    const table = new LockTable();
    for (let i = 0; i < LOCKS; i++) table.apply({ key: keyAt(positionOf(i)), lock });
    reads = 0;
    const keys = table.scan({ start: MIN_KEY }, 3, () => true).map(({ key }) => key);
    assert.ok(reads < LOCKS / 20, `the scan read ${reads} locks`);
    assert.deepEqual(keys, [0, 1, 2].map(keyAt));
  });
}
