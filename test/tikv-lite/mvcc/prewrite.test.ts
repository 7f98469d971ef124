import assert from 'node:assert/strict';
import { test } from 'node:test';
import { keyOf } from '../../../base/index.ts';
import { KeySpace, type Opts, ts } from './key-space.ts';

/** A test case: the initial state, a prewrite of 'k' by transaction 10, and the expected outcome. */
interface Row {
  readonly row: string;
  readonly given?: (space: KeySpace) => void;
  readonly prewrite?: Opts;
  readonly result: string;
  /** The lock on 'k' afterwards. */
  readonly lock?: string;
  readonly after?: (space: KeySpace) => void;
}

const pessimistic = (forUpdateTs: number, more: Opts = {}): Opts => ({
  forUpdateTs: ts(forUpdateTs),
  action: 'pessimistic-check',
  ...more,
});

const rows: readonly Row[] = [
  { row: 'locks a key that has no lock or version', result: 'ok', lock: 'put 10 ttl 100' },
  {
    row: 'CheckNotExists is invalid in a pessimistic transaction',
    prewrite: pessimistic(10, { op: 'check-not-exists' }),
    result: 'invalid-request',
    lock: '',
  },
  {
    row: 'insert raises max_ts to start_ts',
    prewrite: { op: 'insert' },
    result: 'ok',
    after: (space) => assert.equal(space.maxTs.current, ts(10)),
  },
  {
    row: 'the pessimistic check fails if another transaction holds the lock',
    given: (space) => space.prewrite('k', 5),
    prewrite: pessimistic(10),
    result: 'pessimistic-lock-not-found lock-missing',
  },
  {
    row: 'an optimistic transaction gets key-is-locked if another transaction holds the lock',
    given: (space) => space.prewrite('k', 5),
    result: 'key-is-locked ttl 100',
    lock: 'put 5 ttl 100',
  },
  {
    row: 'without the pessimistic check, the lock of another transaction is reported with TTL 0',
    given: (space) => space.prewrite('k', 5),
    prewrite: pessimistic(10, { action: 'skip-check' }),
    result: 'key-is-locked ttl 0',
  },
  {
    row: 'an optimistic request fails on its own pessimistic lock',
    given: (space) => space.lock('k', 10, 10),
    result: 'lock-type-not-match',
  },
  {
    row: 'fails if its pessimistic lock has an unexpected for_update_ts',
    given: (space) => space.lock('k', 10, 12),
    prewrite: pessimistic(12, { expectedForUpdateTs: ts(11) }),
    result: 'pessimistic-lock-not-found for-update-ts-changed',
  },
  {
    row: 'keeps the greater TTL and min_commit_ts of its pessimistic lock',
    given: (space) => space.lock('k', 10, 12, { lockTtlMs: 500, minCommitTs: ts(30) }),
    prewrite: pessimistic(12, { minCommitTs: ts(20) }),
    result: 'ok',
    lock: 'put 10 ttl 500 min 30',
  },
  {
    row: 'no constraint check under an own pessimistic lock',
    given: (space) => {
      space.put('k', 11, 12);
      space.lock('k', 10, 12);
    },
    prewrite: pessimistic(12),
    result: 'ok',
  },
  {
    row: 'succeeds again on its own prewrite lock',
    given: (space) => space.prewrite('k', 10),
    result: 'ok',
  },
  {
    row: 'a repeated async-commit request returns the same min_commit_ts',
    given: (space) => space.prewrite('k', 10, { secondaries: [], minCommitTs: ts(40) }),
    prewrite: { secondaries: [] },
    result: 'ok min 40',
  },
  {
    row: 'a lost pessimistic lock is amended if the key is unchanged',
    given: (space) => space.put('k', 5, 6),
    prewrite: pessimistic(12),
    result: 'ok',
    lock: 'put 10 ttl 100',
  },
  {
    row: 'fails if its pessimistic lock is lost and the key has changed since start_ts',
    given: (space) => space.put('k', 11, 12),
    prewrite: pessimistic(13),
    result: 'pessimistic-lock-not-found lock-missing-amend-fail',
  },
  {
    row: 'fails if its pessimistic lock is lost and the transaction was rolled back',
    given: (space) => space.rollback('k', 10),
    prewrite: pessimistic(13),
    result: 'pessimistic-lock-not-found lock-missing-amend-fail',
  },
  {
    row: 'skip_constraint_check ignores a newer commit',
    given: (space) => space.put('k', 11, 12),
    prewrite: { skipConstraintCheck: true },
    result: 'ok',
  },
  {
    row: 'a first attempt without the pessimistic check ignores a newer commit',
    given: (space) => space.put('k', 11, 12),
    prewrite: pessimistic(10, { action: 'skip-check' }),
    result: 'ok',
  },
  {
    row: 'fails after the rollback of its transaction',
    given: (space) => space.rollback('k', 10),
    result: 'write-conflict self-rolled-back',
  },
  {
    row: 'fails after a rollback that overlaps a version committed at start_ts',
    given: (space) => {
      space.put('k', 9, 10);
      space.rollback('k', 10);
    },
    result: 'write-conflict self-rolled-back',
  },
  {
    row: 'a newer commit is a write conflict',
    given: (space) => space.put('k', 11, 12),
    result: 'write-conflict optimistic',
  },
  {
    row: 'a newer rollback record is a write conflict',
    given: (space) => space.rollback('k', 11),
    result: 'write-conflict optimistic',
  },
  {
    row: 'a newer lock-only commit is a write conflict',
    given: (space) => space.put('k', 11, 12, { op: 'lock' }),
    result: 'write-conflict optimistic',
  },
  { row: 'a commit at start_ts is no conflict', given: (space) => space.put('k', 9, 10), result: 'ok' },
  {
    row: 'a lazy uniqueness check fails on a commit after start_ts',
    given: (space) => space.put('k', 11, 12),
    prewrite: pessimistic(13, { action: 'constraint-check' }),
    result: 'write-conflict lazy-uniqueness-check',
  },
  {
    row: 'a retry on an unlocked key fails on a newer commit',
    given: (space) => space.put('k', 13, 14),
    prewrite: pessimistic(12, { action: 'skip-check', isRetryRequest: true }),
    result: 'pessimistic-lock-not-found non-lock-key-conflict',
  },
  {
    row: 'a retry on an unlocked key fails on a newer lock-only commit',
    given: (space) => space.put('k', 13, 14, { op: 'lock' }),
    prewrite: pessimistic(12, { action: 'skip-check', isRetryRequest: true }),
    result: 'pessimistic-lock-not-found non-lock-key-conflict',
  },
  {
    row: 'a retry on an unlocked key ignores a newer rollback record',
    given: (space) => space.rollback('k', 13),
    prewrite: pessimistic(12, { action: 'skip-check', isRetryRequest: true }),
    result: 'ok',
  },
  {
    row: 'a retry on an unlocked key fails on a newer lock-only commit below a rollback record',
    given: (space) => {
      space.put('k', 13, 14, { op: 'lock' });
      space.rollback('k', 15);
    },
    prewrite: pessimistic(12, { action: 'skip-check', isRetryRequest: true }),
    result: 'pessimistic-lock-not-found non-lock-key-conflict',
  },
  {
    row: 'an insert fails if the key exists',
    given: (space) => space.put('k', 5, 6),
    prewrite: { op: 'insert' },
    result: 'already-exist',
  },
  {
    row: 'an insert fails if a value exists below a lock-only commit',
    given: (space) => {
      space.put('k', 5, 6);
      space.put('k', 7, 8, { op: 'lock' });
    },
    prewrite: { op: 'insert' },
    result: 'already-exist',
  },
  {
    row: 'an insert succeeds if the key was deleted',
    given: (space) => {
      space.put('k', 5, 6);
      space.put('k', 7, 8, { op: 'delete' });
    },
    prewrite: { op: 'insert' },
    result: 'ok',
  },
  {
    row: 'a fast exist assertion fails on a missing key',
    prewrite: { assertion: 'exist', assertionLevel: 'fast' },
    result: 'assertion-failed',
  },
  {
    row: 'a strict not-exist assertion fails on an existing key',
    given: (space) => space.put('k', 5, 6),
    prewrite: { assertion: 'not-exist', assertionLevel: 'strict' },
    result: 'assertion-failed',
  },
  {
    row: 'a strict exist assertion passes on an existing key',
    given: (space) => space.put('k', 5, 6),
    prewrite: { assertion: 'exist', assertionLevel: 'strict' },
    result: 'ok',
  },
  {
    row: 'a fast assertion is skipped under a pessimistic lock',
    given: (space) => space.lock('k', 10, 10),
    prewrite: pessimistic(10, { assertion: 'exist', assertionLevel: 'fast' }),
    result: 'ok',
  },
  {
    row: 'a strict assertion is checked under a pessimistic lock',
    given: (space) => space.lock('k', 10, 10),
    prewrite: pessimistic(10, { assertion: 'exist', assertionLevel: 'strict' }),
    result: 'assertion-failed',
  },
  {
    row: 'a write conflict wins over a failed assertion',
    given: (space) => space.put('k', 11, 12),
    prewrite: { assertion: 'not-exist', assertionLevel: 'strict', skipConstraintCheck: true },
    result: 'write-conflict optimistic',
  },
  {
    row: 'CheckNotExists writes nothing',
    prewrite: { op: 'check-not-exists' },
    result: 'ok',
    lock: '',
    after: (space) => assert.equal(space.maxTs.current, ts(10)),
  },
  {
    row: 'CheckNotExists fails if the key exists',
    given: (space) => space.put('k', 5, 6),
    prewrite: { op: 'check-not-exists' },
    result: 'already-exist',
  },
  {
    row: 'min_commit_ts is above max_ts',
    given: (space) => space.maxTs.advance(ts(20)),
    prewrite: { secondaries: [] },
    result: 'ok min 20+1',
    lock: 'put 10 ttl 100 min 20+1',
  },
  { row: 'min_commit_ts is above start_ts', prewrite: { secondaries: [] }, result: 'ok min 10+1' },
  {
    row: 'min_commit_ts is above for_update_ts',
    given: (space) => space.lock('k', 10, 15),
    prewrite: pessimistic(15, { secondaries: [] }),
    result: 'ok min 15+1',
  },
  {
    row: 'async commit falls back to two phases if it would exceed max_commit_ts',
    given: (space) => space.maxTs.advance(ts(20)),
    prewrite: { secondaries: [], maxCommitTs: ts(20) },
    result: 'ok',
    lock: 'put 10 ttl 100',
  },
  {
    row: 'one-phase commit falls back to two phases if it would exceed max_commit_ts',
    given: (space) => space.maxTs.advance(ts(20)),
    prewrite: { tryOnePc: true, maxCommitTs: ts(20) },
    result: 'ok',
    lock: 'put 10 ttl 100',
  },
  {
    row: 'one-phase writes versions, no locks',
    given: (space) => space.put('k', 5, 6),
    prewrite: { tryOnePc: true, value: 'one' },
    result: 'one-pc 10+1',
    lock: '',
    after: (space) => assert.deepEqual([space.get('k', 10), space.get('k', 11)], ['v5', 'one']),
  },
  {
    row: 'one-phase falls back when an unlocked, unchecked key has a version at or above its commit_ts',
    given: (space) => space.put('k', 5, 12),
    prewrite: pessimistic(11, { tryOnePc: true, action: 'skip-check', minCommitTs: ts(12) }),
    result: 'ok',
    lock: 'put 10 ttl 100 min 12+1',
    after: (space) => {
      assert.equal(space.commit('k', 10, 12), 'commit-ts-expired min 12+1');
      assert.equal(space.commit('k', 10, 13), 'ok');
      assert.deepEqual([space.get('k', 12), space.get('k', 13)], ['v5', 'v10']);
    },
  },
  {
    row: 'one-phase removes own pessimistic locks',
    given: (space) => space.lock('k', 10, 15),
    prewrite: pessimistic(15, { tryOnePc: true }),
    result: 'one-pc 15+1',
    lock: '',
  },
  {
    row: 'a retry after a two-phase commit succeeds and leaves no lock',
    given: (space) => space.put('k', 10, 12),
    result: 'ok',
    lock: '',
  },
  {
    row: 'a retry after an async commit returns the commit_ts',
    given: (space) => space.put('k', 10, 12),
    prewrite: { secondaries: [] },
    result: 'ok min 12',
  },
  {
    row: 'a retry after a one-phase commit returns the commit_ts, even below newer versions',
    given: (space) => {
      space.put('k', 10, 12);
      space.put('k', 14, 15);
      space.put('k', 16, 17);
    },
    prewrite: { tryOnePc: true },
    result: 'one-pc 12',
  },
  {
    row: 'a retry after the commit succeeds although another transaction has locked the key',
    given: (space) => {
      space.put('k', 10, 12);
      space.prewrite('k', 20);
    },
    result: 'ok',
    lock: 'put 20 ttl 100',
  },
];

for (const row of rows) {
  test(`prewrite: ${row.row}`, () => {
    const space = new KeySpace();
    row.given?.(space);
    assert.equal(space.prewrite('k', 10, row.prewrite), row.result);
    if (row.lock !== undefined) assert.equal(space.lockOn('k'), row.lock);
    row.after?.(space);
  });
}

test('a prewrite that meets locks on several keys reports all of them and writes nothing', () => {
  const space = new KeySpace();
  space.prewrite('b', 5);
  space.prewrite('c', 6);
  const mutations = ['a', 'b', 'c'].map((name) => ({ op: 'put' as const, key: keyOf(name), value: new Uint8Array(1) }));
  assert.equal(space.prewriteAll(mutations, 10, 'a'), 'key-is-locked ttl 100, key-is-locked ttl 100');
  assert.equal(space.lockOn('a'), '');
});

test('a prewrite stores the list of the other keys of its transaction only in the lock on the primary key', () => {
  const space = new KeySpace();
  const mutations = ['a', 'b'].map((name) => ({ op: 'put' as const, key: keyOf(name), value: new Uint8Array(1) }));
  assert.equal(space.prewriteAll(mutations, 10, 'a', { secondaries: [keyOf('b')] }), 'ok min 10+1');
  assert.deepEqual(space.locks.get(keyOf('a'))?.secondaries, ['b']);
  assert.deepEqual(space.locks.get(keyOf('b'))?.secondaries, []);
});

test('a one-phase commit gives all keys the greatest commit_ts that any of them requires', () => {
  const space = new KeySpace();
  space.lock('b', 10, 30);
  const mutations = [
    { op: 'put' as const, key: keyOf('a'), value: Buffer.from('1'), action: 'skip-check' as const },
    { op: 'lock' as const, key: keyOf('b'), action: 'pessimistic-check' as const },
  ];
  assert.equal(space.prewriteAll(mutations, 10, 'b', { tryOnePc: true, forUpdateTs: ts(30) }), 'one-pc 30+1');
  assert.deepEqual([space.get('a', 30), space.get('a', 31)], [undefined, '1']);
  assert.equal(space.checkTxnStatus('b', 10, 40), 'committed 30+1');
});

test('the binlog sequence number of a mutation is stored in its lock and then in the committed version', () => {
  const space = new KeySpace();
  const order = 2 ** 40 + 12345;
  space.prewrite('k', 10, { order });
  assert.equal(space.locks.get(keyOf('k'))?.order, order);
  space.commit('k', 10, 11);
  space.prewrite('o', 20, { order: 7, tryOnePc: true });
  space.put('k', 30, 31);
  assert.equal(space.get('k', 11), 'v10');
  assert.equal(space.get('o', 21), 'v20');
});
