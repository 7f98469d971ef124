/** Tests that one-phase commit locks held as a batch behave like the same locks held individually. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, keyOf, type Ts } from '../../../base/index.ts';
import type { Lock } from '../../../tikv-lite/mvcc/lock.ts';
import { LockTable } from '../../../tikv-lite/txn/lock-table.ts';
import { fc } from '../../support/fast-check.ts';

function guardOf(startTs: number, primary: Key): Lock {
  return {
    kind: 'put',
    primary,
    startTs: BigInt(startTs) as Ts,
    ttlMs: 100,
    value: undefined,
    forUpdateTs: 0n as Ts,
    minCommitTs: BigInt(startTs + 1) as Ts,
    txnSize: 40,
    secondaries: undefined,
    order: undefined,
    isGuard: true,
  };
}

const anyPlace = fc.integer({ min: 0, max: 400 });
const keyAt = (place: number): Key => keyOf(String(place).padStart(3, '0'));

test('one in-memory lock over many keys blocks the same reads as one lock per key', () => {
  const commits = fc.uniqueArray(anyPlace, { minLength: 80, maxLength: 120 });
  const reads = fc.array(fc.tuple(anyPlace, anyPlace, fc.integer({ min: 8, max: 24 }), fc.boolean()), {
    minLength: 20,
  });
  const check = (places: readonly number[], asked: readonly (readonly [number, number, number, boolean])[]): void => {
    const [together, apart] = [new LockTable(), new LockTable()];
    const parts = [places.slice(0, 40), places.slice(40)].map((part) => part.map(keyAt));
    parts.forEach((keys, i) => {
      const guard = guardOf(10 * (i + 1), keys[0]!);
      together.addOnePhaseLock(keys, guard);
      for (const key of keys) apart.publish(key, guard);
    });
    const compare = (): void => {
      assert.equal(together.size, apart.size);
      for (const [from, to, ts, reverse] of asked) {
        const range = { start: keyAt(from), end: keyAt(to) };
        const at = BigInt(ts) as Ts;
        assert.deepEqual(
          together.firstBlocking(range, at, undefined, reverse),
          apart.firstBlocking(range, at, undefined, reverse),
        );
        const wants = (startTs: Ts) => startTs <= at;
        assert.deepEqual(together.scan(range, 9, wants), apart.scan(range, 9, wants));
        assert.equal(together.prewriteOrOnePhaseLock(range.start), apart.prewriteOrOnePhaseLock(range.start));
      }
    };
    compare();
    for (const table of [together, apart]) table.retainRange({ start: keyAt(50), end: keyAt(300) });
    compare();
    together.removeOnePhaseLock(parts[0]!, 10n as Ts);
    for (const key of parts[0]!) apart.unpublish(key);
    compare();
    together.removeOnePhaseLock(parts[1]!, 20n as Ts);
    assert.equal(together.hasWritten, false);
  };
  fc.assert(fc.property(commits, reads, check), { numRuns: 200 });
});
