import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf } from '../../../base/index.ts';
import { pessimisticLockAll } from '../../../tikv-lite/mvcc/commands/pessimistic-lock-all.ts';
import { decodeLock } from '../../../tikv-lite/mvcc/lock.ts';
import { KeySpace, ts } from './key-space.ts';

const REQUEST = { keys: ['a', 'b', 'c'].map(keyOf), primary: keyOf('a'), startTs: ts(10), lockTtlMs: 100 };

function lockAll(space: KeySpace, forUpdateTs: number, { shouldNotExist = false, isPersisted = false } = {}) {
  const request = { ...REQUEST, forUpdateTs: ts(forUpdateTs), shouldNotExist };
  return pessimisticLockAll(space.reader, space.maxTs, request, {
    isPersisted,
    areUntouched: false,
    readsEveryKey: false,
  });
}

const OBSTACLES: readonly (readonly [string, (space: KeySpace) => void, string, boolean?])[] = [
  ['a lock of another transaction', (space) => space.lock('b', 5, 5), 'key-is-locked'],
  ['a later version', (space) => space.put('b', 11, 13), 'write-conflict'],
  ['an existing value with shouldNotExist', (space) => space.put('b', 5, 6), 'already-exist', true],
  ['a prewrite lock of the same transaction', (space) => space.prewrite('b', 10), 'lock-type-not-match'],
];

for (const [name, given, kind, shouldNotExist = false] of OBSTACLES) {
  test(`${name} fails the batch, and no key is locked`, () => {
    const space = new KeySpace();
    given(space);
    const before = space.locks.size;
    const result = lockAll(space, 12, { shouldNotExist });
    assert.equal(result.kind === 'failed' && result.error.kind, kind);
    assert.equal(space.locks.size, before);
  });
}

test('a batch of unlocked keys is locked in memory without an engine write', () => {
  const space = new KeySpace();
  space.put('b', 5, 6);
  const result = lockAll(space, 12);
  assert.ok(result.kind === 'ok');
  assert.deepEqual(result.changes.operations, []);
  space.apply(result.changes);
  for (const key of REQUEST.keys) assert.equal(space.locks.get(key)?.forUpdateTs, ts(12));
  assert.equal(space.lock('c', 20, 20), 'blocked by 10');
});

test('relocking keys of the same transaction keeps the greater for_update_ts', () => {
  const space = new KeySpace();
  space.lock('a', 10, 14);
  space.lock('b', 10, 11);
  const result = lockAll(space, 12);
  assert.ok(result.kind === 'ok');
  space.apply(result.changes);
  assert.deepEqual(
    REQUEST.keys.map((key) => space.locks.get(key)?.forUpdateTs),
    [ts(14), ts(12), ts(12)],
  );
});

test('a request for durable pessimistic locks writes a lock record for each key', () => {
  const space = new KeySpace();
  const result = lockAll(space, 12, { isPersisted: true });
  assert.ok(result.kind === 'ok');
  const stored = result.changes.operations.map((operation) =>
    operation.kind === 'put' ? decodeLock(operation.value).startTs : undefined,
  );
  assert.deepEqual(stored, [ts(10), ts(10), ts(10)]);
});
