import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Key, type KeyRange, keyOf, type Ts } from '../../../base/index.ts';
import type { KvReader } from '../../../tikv-lite/kv/kv-engine.ts';
import { lockKey } from '../../../tikv-lite/mvcc/keys.ts';
import { encodeLock, type Lock } from '../../../tikv-lite/mvcc/lock.ts';
import { StoredLocks } from '../../../tikv-lite/txn/stored-locks.ts';
import { CrashableEngine } from '../kv/crashable-engine.ts';

const lock: Lock = {
  kind: 'put',
  primary: keyOf('a'),
  startTs: 5n as Ts,
  ttlMs: 100,
  forUpdateTs: 0n as Ts,
  minCommitTs: 0n as Ts,
  txnSize: 100,
};

/** The region was split between the locks. The transaction finishes in the other regions without notifying this one. */
test('a region stops tracking a transaction after shrinking to a key range with no locks of that transaction', async () => {
  const engine = new CrashableEngine().open();
  const locks = new StoredLocks(10);
  for (const key of ['a', 'd', 'f']) {
    locks.note(keyOf(key), lock, undefined);
    await engine.write([{ kind: 'put', key: lockKey(keyOf(key)), value: encodeLock(lock) }], { sync: false });
  }
  const range = { start: keyOf('b'), end: 'd' as Key };
  locks.retain(range);
  await locks.shrinkSpans(
    () => engine,
    () => range,
  );
  assert.equal(locks.size, 0);
});

test('the tracked lock range of a transaction shrinks as its locks are removed in key order', () => {
  const locks = new StoredLocks(10);
  for (const key of ['a', 'd', 'f']) locks.note(keyOf(key), lock, undefined);
  locks.beginRemoval(lock.startTs, { start: keyOf('') })?.removedBelow(keyOf('d'));
  assert.deepEqual(
    ['a', 'd', 'f'].map((key) => locks.mayContain(keyOf(key))),
    [false, true, true],
  );
  const removal = locks.beginRemoval(lock.startTs, { start: keyOf('') });
  locks.note(keyOf('b'), lock, undefined);
  removal?.removedBelow(undefined);
  assert.ok(locks.mayContain(keyOf('b')), 'a lock that arrives during the pass stays tracked');
});

test('a lock scan reads only the key ranges of the requested transactions', async () => {
  const engine = new CrashableEngine().open();
  const locks = new StoredLocks(10);
  for (const key of ['a', 'd', 'f']) locks.note(keyOf(key), lock, undefined);
  locks.note(keyOf('x'), { ...lock, startTs: 6n as Ts }, undefined);
  locks.beginRemoval(lock.startTs, { start: keyOf('') })?.removedBelow(keyOf('d'));
  const asked: KeyRange[] = [];
  const reader: KvReader = {
    get: (key) => engine.get(key),
    scan: (range, limit, reverse) => {
      asked.push(range);
      return engine.scan(range, limit, reverse);
    },
  };
  for (const wanted of [lock.startTs, 7n])
    await locks.scan(
      () => reader,
      { start: keyOf('') },
      10,
      (startTs) => startTs === wanted,
    );
  assert.deepEqual(asked, [{ start: lockKey(keyOf('d')), end: lockKey(keyOf('f\0')) }]);
});
