import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Key, Ts } from '../../../base/index.ts';
import { LockedKeys } from '../../../tikv-lite/client/locks/locked-keys.ts';
import { type Lock, pessimisticLockOf } from '../../../tikv-lite/mvcc/lock.ts';
import { LockTable } from '../../../tikv-lite/txn/lock-table.ts';
import { fc } from '../../support/fast-check.ts';

const KEYS = 600;

function keyAt(n: number): Key {
  return `k${String(n).padStart(4, '0')}` as Key;
}

const STEPS = fc.array(
  fc
    .record({
      kind: fc.constantFrom('batch', 'batch', 'single', 'delete'),
      owner: fc.bigInt(1n, 3n),
      first: fc.nat(KEYS),
      stride: fc.constantFrom(1, 1, 2, -1),
      count: fc.constantFrom(1, 5, 40, 100),
    })
    .map(({ kind, owner, first, stride, count }) => ({
      kind,
      owner: owner as Ts,
      keys: Array.from({ length: count }, (_, i) => keyAt(Math.abs(first + i * stride) % KEYS)),
    })),
  { minLength: 8, maxLength: 30 },
);

test('a lock table treats locks that were taken in batches like all others', () => {
  fc.assert(
    fc.property(STEPS, (steps) => {
      const table = new LockTable();
      const model = new Map<Key, Lock>();
      for (const { kind, owner, keys } of steps) {
        const lock = pessimisticLockOf({ primary: keys[0]!, startTs: owner, ttlMs: 1, forUpdateTs: owner });
        const changed = kind === 'batch' ? [...new Set(keys)].filter((key) => !model.has(key)) : keys;
        if (kind === 'batch') table.applyBatch({ keys: changed, lock });
        else for (const key of keys) table.apply({ key, lock: kind === 'single' ? lock : undefined });
        for (const key of changed) kind === 'delete' ? model.delete(key) : model.set(key, lock);

        assert.equal(table.size, model.size);
        assert.deepEqual(new Map(table.pessimisticEntries()), model);
        for (let n = 0; n < KEYS; n++) assert.equal(table.get(keyAt(n)), model.get(keyAt(n)));
        const range = { start: keys[0]!, end: keyAt(Number(keys[0]!.slice(1)) + 150) };
        const inside = [...model.keys()].filter((key) => key >= range.start && key < range.end).sort();
        const ofOthers = inside.filter((key) => model.get(key)!.startTs !== owner);
        assert.equal(table.firstLockOfOtherTxn(range, owner)?.key, ofOthers[0]);
        const page = table.scan(range, 10, (startTs) => startTs !== owner).map(({ key }) => key);
        assert.deepEqual(page, ofOthers.slice(0, 10));
        if (inside.length > 0) assert.ok(table.overlaps(range.start, range.end));
      }
      const handedOver = table.retainRange({ start: keyAt(KEYS / 2) });
      assert.deepEqual(new Map([...handedOver, ...table.pessimisticEntries()]), model);
      assert.ok([...table.pessimisticEntries()].every(([key]) => key >= keyAt(KEYS / 2)));
    }),
    { numRuns: 40 },
  );
});

test('a transaction lists each locked key once, with the timestamp of its last lock', () => {
  fc.assert(
    fc.property(STEPS, (steps) => {
      const locked = new LockedKeys();
      const model = new Map<Key, Ts>();
      for (const { kind, owner, keys } of steps) {
        if (kind === 'batch') locked.setAll(keys, owner);
        else for (const key of keys) kind === 'single' ? locked.set(key, owner) : locked.delete(key);
        for (const key of keys) kind === 'delete' ? model.delete(key) : model.set(key, owner);

        assert.equal(locked.size, model.size);
        assert.deepEqual([...locked.keys()].sort(), [...model.keys()].sort());
        for (let n = 0; n < KEYS; n++) assert.equal(locked.get(keyAt(n)), model.get(keyAt(n)));
      }
    }),
    { numRuns: 40 },
  );
});
