import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf } from '../../../base/index.ts';
import { KeySpace, ts } from './key-space.ts';

interface Row {
  readonly row: string;
  readonly given?: (space: KeySpace) => void;
  readonly when: (space: KeySpace) => string;
  readonly result: string;
  readonly lock?: string;
}

const rows: readonly Row[] = [
  {
    row: 'lock_only_if_exists fails without return_values',
    when: (s) => s.lock('k', 10, 12, { lockOnlyIfExists: true }),
    result: 'lock-if-exists-failed',
  },
  {
    row: 'is blocked by the prewrite lock of another transaction',
    given: (s) => s.prewrite('k', 5),
    when: (s) => s.lock('k', 10, 12),
    result: 'blocked by 5',
  },
  {
    row: 'is blocked by the pessimistic lock of another transaction',
    given: (s) => s.lock('k', 5, 5),
    when: (s) => s.lock('k', 10, 12),
    result: 'blocked by 5',
  },
  {
    row: 'fails on its own prewrite lock',
    given: (s) => s.prewrite('k', 10),
    when: (s) => s.lock('k', 10, 12),
    result: 'lock-type-not-match',
  },
  {
    row: 'relocking with a later for_update_ts keeps the TTL',
    given: (s) => s.lock('k', 10, 12, { lockTtlMs: 300 }),
    when: (s) => s.lock('k', 10, 14, { lockTtlMs: 400 }),
    result: 'locked',
    lock: 'pessimistic 10 ttl 300',
  },
  {
    row: 'relocking returns the value as of for_update_ts',
    given: (s) => {
      s.put('k', 5, 6);
      s.lock('k', 10, 12);
    },
    when: (s) => s.lock('k', 10, 12, { returnValues: true }),
    result: 'locked value v5',
  },
  {
    row: 'relocking with allow_conflict and an earlier for_update_ts reports the conflict',
    given: (s) => {
      s.put('k', 11, 14);
      s.lock('k', 10, 14);
    },
    when: (s) => s.lock('k', 10, 12, { returnValues: true, allowLockWithConflict: true }),
    result: 'locked value v11 conflict 14',
  },
  {
    row: 'relocking with should_not_exist fails if the key exists',
    given: (s) => {
      s.put('k', 5, 6);
      s.lock('k', 10, 12);
    },
    when: (s) => s.lock('k', 10, 12, { shouldNotExist: true }),
    result: 'already-exist',
  },
  {
    row: 'a commit after for_update_ts is a write conflict',
    given: (s) => s.put('k', 11, 14),
    when: (s) => s.lock('k', 10, 12),
    result: 'write-conflict pessimistic-retry',
    lock: '',
  },
  {
    row: 'a rollback record after for_update_ts is a write conflict',
    given: (s) => s.rollback('k', 14),
    when: (s) => s.lock('k', 10, 12),
    result: 'write-conflict pessimistic-retry',
  },
  {
    row: 'a request repeated after the commit of its transaction locks nothing',
    given: (s) => {
      s.lock('k', 10, 12);
      s.prewrite('k', 10, { forUpdateTs: ts(12), action: 'pessimistic-check' });
      s.commit('k', 10, 14);
    },
    when: (s) => s.lock('k', 10, 12, { allowLockWithConflict: true }),
    result: 'committed 14',
    lock: '',
  },
  {
    row: 'allow_conflict locks a changed key and returns its newest value and commit_ts',
    given: (s) => s.put('k', 11, 14),
    when: (s) => s.lock('k', 10, 12, { allowLockWithConflict: true, returnValues: true }),
    result: 'locked value v11 conflict 14',
    lock: 'pessimistic 10 ttl 100',
  },
  {
    row: 'fails after the rollback of its transaction',
    given: (s) => s.rollback('k', 10),
    when: (s) => s.lock('k', 10, 12),
    result: 'pessimistic-lock-rolled-back',
  },
  {
    row: 'fails if its rollback record is below a newer version',
    given: (s) => {
      s.rollback('k', 10);
      s.put('k', 11, 12);
    },
    when: (s) => s.lock('k', 10, 12),
    result: 'pessimistic-lock-rolled-back',
  },
  {
    row: 'fails if its rollback overlaps the commit_ts of another transaction',
    given: (s) => {
      s.put('k', 5, 10);
      s.rollback('k', 10);
    },
    when: (s) => s.lock('k', 10, 12),
    result: 'pessimistic-lock-rolled-back',
  },
  {
    row: 'a write conflict takes precedence over its own rollback record',
    given: (s) => {
      s.rollback('k', 10);
      s.put('k', 13, 14);
    },
    when: (s) => s.lock('k', 10, 12),
    result: 'write-conflict pessimistic-retry',
  },
  {
    row: 'should_not_exist fails if the key exists',
    given: (s) => s.put('k', 5, 6),
    when: (s) => s.lock('k', 10, 12, { shouldNotExist: true }),
    result: 'already-exist',
    lock: '',
  },
  {
    row: 'should_not_exist succeeds if the key was deleted',
    given: (s) => {
      s.put('k', 5, 6);
      s.put('k', 7, 8, { op: 'delete' });
    },
    when: (s) => s.lock('k', 10, 12, { shouldNotExist: true }),
    result: 'locked',
  },
  {
    row: 'should_not_exist fails with a write conflict on a newer value, even with allow_conflict',
    given: (s) => s.put('k', 11, 14),
    when: (s) => s.lock('k', 10, 12, { shouldNotExist: true, allowLockWithConflict: true }),
    result: 'write-conflict pessimistic-retry',
  },
  {
    row: 'its own rollback record takes precedence over should_not_exist',
    given: (s) => {
      s.put('k', 5, 6);
      s.rollback('k', 10);
    },
    when: (s) => s.lock('k', 10, 12, { shouldNotExist: true }),
    result: 'pessimistic-lock-rolled-back',
  },
  {
    row: 'lock_only_if_exists does not lock a missing key',
    when: (s) => s.lock('k', 10, 12, { lockOnlyIfExists: true, returnValues: true }),
    result: 'not locked',
    lock: '',
  },
  {
    row: 'lock_only_if_exists locks an existing key and returns its value',
    given: (s) => s.put('k', 5, 6),
    when: (s) => s.lock('k', 10, 12, { lockOnlyIfExists: true, returnValues: true }),
    result: 'locked value v5',
  },
  {
    row: 'locks a free key with the requested min_commit_ts',
    when: (s) => s.lock('k', 10, 12, { minCommitTs: ts(13) }),
    result: 'locked',
    lock: 'pessimistic 10 ttl 100 min 13',
  },
  {
    row: 'a heartbeat raises the TTL',
    given: (s) => s.lock('k', 10, 12),
    when: (s) => s.heartBeat('k', 10, 500),
    result: 'ttl 500',
    lock: 'pessimistic 10 ttl 500',
  },
  {
    row: 'a heartbeat never lowers the TTL',
    given: (s) => s.prewrite('k', 10),
    when: (s) => s.heartBeat('k', 10, 50),
    result: 'ttl 100',
  },
  {
    row: 'a heartbeat on a prewrite lock keeps its value',
    given: (s) => s.prewrite('k', 10),
    when: (s) => `${s.heartBeat('k', 10, 500)} ${s.commit('k', 10, 12)} ${s.get('k', 12)}`,
    result: 'ttl 500 ok v10',
  },
  {
    row: 'a heartbeat fails if the transaction has no lock',
    given: (s) => s.lock('k', 11, 12),
    when: (s) => s.heartBeat('k', 10, 500),
    result: 'txn-not-found',
  },
];

for (const row of rows) {
  test(`pessimistic lock: ${row.row}`, () => {
    const space = new KeySpace();
    row.given?.(space);
    assert.equal(row.when(space), row.result);
    if (row.lock !== undefined) assert.equal(space.lockOn('k'), row.lock);
  });
}

test('a lock request raises the highest read timestamp (max_ts) only if it checks existence or returns values', () => {
  const space = new KeySpace();
  space.lock('a', 10, 12);
  assert.equal(space.maxTs.current, 0n);
  space.lock('b', 10, 13, { shouldNotExist: true });
  assert.equal(space.maxTs.current, ts(13));
  space.lock('c', 10, 14, { returnValues: true });
  assert.equal(space.maxTs.current, ts(14));
});

test('a pessimistic rollback releases only the pessimistic locks that its transaction took up to a given timestamp', () => {
  const space = new KeySpace();
  space.lock('a', 10, 12);
  space.unlock('a', 10, 11);
  assert.equal(space.lockOn('a'), 'pessimistic 10 ttl 100');
  space.unlock('a', 11, 20);
  assert.equal(space.lockOn('a'), 'pessimistic 10 ttl 100');
  space.unlock('a', 10, 12);
  assert.equal(space.lockOn('a'), '');
  space.prewrite('b', 10);
  space.unlock('b', 10, 20);
  assert.equal(space.lockOn('b'), 'put 10 ttl 100');
  assert.equal(space.engine.get(keyOf('sa')), undefined);
});
