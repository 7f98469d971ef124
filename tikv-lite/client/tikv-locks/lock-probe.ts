/** Two uses of TiKV's pessimistic locks: a request that inspects a key without locking it, and a mark for shared locks. */

import { type Key, NO_TS, type Ts } from '../../../base/index.ts';
import type { PessimisticLockRequest } from '../../mvcc/commands/pessimistic-lock.ts';
import type { LockInfo } from '../../mvcc/lock.ts';
import type { PessimisticLockReply } from '../../txn/region-service.ts';

/**
 * Returns a pessimistic lock request that is never granted, because it is only for a key that both exists and does not.
 * It waits and detects deadlocks like any other. In one atomic step, it reports the first of these that applies:
 * 'key-is-locked', 'write-conflict' if the key has changed after `readTs`, 'already-exist', or success for a missing key.
 */
export function probeRequest(key: Key, startTs: Ts, readTs: Ts): PessimisticLockRequest {
  return {
    key,
    primary: key,
    startTs,
    forUpdateTs: readTs,
    lockTtlMs: 0,
    shouldNotExist: true,
    lockOnlyIfExists: true,
    returnValues: true,
  };
}

/** Marks a pessimistic lock as shared (`LockOptions.isShared`). Exclusive locks always have a min_commit_ts. */
export const SHARED_MIN_COMMIT_TS = NO_TS;

/** Returns whether the holder has only read the key, so that other readers need not wait. */
export function isSharedLock({ kind, minCommitTs }: LockInfo): boolean {
  return kind === 'lock' || (kind === 'pessimistic' && minCommitTs === SHARED_MIN_COMMIT_TS);
}

/** Returns the lock that has blocked a request, if it is a reader's. */
export function sharedLockIn(reply: PessimisticLockReply): LockInfo | undefined {
  if (reply.kind !== 'failed' || reply.error.kind !== 'key-is-locked') return undefined;
  return isSharedLock(reply.error.lock) ? reply.error.lock : undefined;
}

/** Turns the reply for a key that another reader holds into that for a key which was not locked, and notes the key. */
export function bypassSharedLock(reply: PessimisticLockReply, readers: Map<Key, Ts>): PessimisticLockReply {
  const lock = sharedLockIn(reply);
  if (lock === undefined) return reply;
  const { key, forUpdateTs } = lock;
  readers.set(key, forUpdateTs);
  return { kind: 'locked', isLocked: false, value: undefined, exists: true, lockedWithConflictTs: NO_TS, forUpdateTs };
}
