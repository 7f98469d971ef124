/**
 * The commands PessimisticLock (for one key), PessimisticRollback and TxnHeartBeat.
 *
 * A pessimistic lock is not written to the Raft log. If a crash loses it, the prewrite detects the loss, and so does a
 * request for a lock that the transaction should hold already.
 */

import { type Key, maxOfTs, NO_TS, type Ts } from '../../../base/index.ts';
import { Changes } from '../changes.ts';
import { type KeyError, lostLock } from '../key-error.ts';
import { type Lock, lockInfo, pessimisticLockOf } from '../lock.ts';
import type { MaxTs } from '../max-ts.ts';
import type { AttachedIntents } from '../range-lock.ts';
import type { LockView, MvccReader } from '../reader.ts';
import { isPut, newestStatusOf, newestTsOf, startTsOf, valueBytesOf } from '../version.ts';
import type { TransactionKeys } from './commit.ts';

export interface PessimisticLockRequest {
  readonly key: Key;
  readonly primary: Key;
  readonly startTs: Ts;
  readonly forUpdateTs: Ts;
  readonly lockTtlMs: number;
  readonly minCommitTs?: Ts;
  readonly shouldNotExist?: boolean;
  readonly returnValues?: boolean;
  readonly checkExistence?: boolean;
  readonly lockOnlyIfExists?: boolean;
  /** Takes the lock on the newest version instead of failing with a write conflict (wake-up mode ForceLock). */
  readonly allowLockWithConflict?: boolean;
  /** If the wait times out, the client repeats the request at once, and keeps its place in the queue. */
  readonly keepsPlace?: boolean | undefined;
  /** The transaction has locked the key before. Taking the lock anew would hide that it was lost in between. */
  readonly isHeld?: boolean | undefined;
  readonly attached?: AttachedIntents | undefined;
}

export type PessimisticLockResult =
  | {
      readonly kind: 'locked';
      /** The resulting lock, or undefined if the key was not locked because it does not exist. */
      readonly lock: Lock | undefined;
      readonly changes: Changes;
      /** Newest committed value, with returnValues. */
      readonly value: Uint8Array | undefined;
      /** Meaningful with returnValues, checkExistence and lockOnlyIfExists. */
      readonly exists: boolean;
      /** The commit_ts of the newer version the lock was taken on; 0 without conflict. */
      readonly lockedWithConflictTs: Ts;
    }
  /** Another transaction holds the lock. */
  | { readonly kind: 'blocked'; readonly lock: Lock }
  | { readonly kind: 'failed'; readonly error: KeyError };

export function pessimisticLock(
  reader: MvccReader,
  maxTs: MaxTs,
  request: PessimisticLockRequest,
): PessimisticLockResult {
  const { key, startTs, forUpdateTs } = request;
  if (request.lockOnlyIfExists === true && request.returnValues !== true)
    return { kind: 'failed', error: { kind: 'lock-if-exists-failed', key } };
  const looks = request.shouldNotExist === true || request.returnValues === true || request.checkExistence === true;
  if (looks) maxTs.advance(forUpdateTs);
  const lock = reader.lock(key);
  if (request.isHeld === true && lock?.startTs !== startTs) return { kind: 'failed', error: lostLock(key) };
  if (lock === undefined) return acquire(reader, request);
  if (lock.startTs !== startTs) return { kind: 'blocked', lock };
  if (lock.kind !== 'pessimistic')
    return { kind: 'failed', error: { kind: 'lock-type-not-match', key, lock: lockInfo(key, lock) } };
  return reacquire(reader, request, lock, looks);
}

/** The transaction already holds the lock. A larger for_update_ts replaces the lock's, and a smaller one leaves the lock unchanged. */
function reacquire(
  reader: MvccReader,
  request: PessimisticLockRequest,
  lock: Lock,
  looks: boolean,
): PessimisticLockResult {
  const { key } = request;
  const keepsTs = request.allowLockWithConflict === true && request.forUpdateTs < lock.forUpdateTs;
  const forUpdateTs = keepsTs ? lock.forUpdateTs : request.forUpdateTs;
  const changes = new Changes();
  let version: Uint8Array | undefined;
  if (looks) version = reader.versionAt(key, reader.newest(key), forUpdateTs);
  const exists = version !== undefined && isPut(version);
  if (request.shouldNotExist === true && exists) return { kind: 'failed', error: { kind: 'already-exist', key } };
  let held = lock;
  if (forUpdateTs > lock.forUpdateTs) {
    held = { ...lock, forUpdateTs, minCommitTs: maxOfTs(lock.minCommitTs, request.minCommitTs ?? NO_TS) };
    changes.putLock(key, held);
  }
  return {
    kind: 'locked',
    lock: held,
    changes,
    value: exists && request.returnValues === true ? valueBytesOf(version!) : undefined,
    exists,
    lockedWithConflictTs: keepsTs ? lock.forUpdateTs : NO_TS,
  };
}

/**
 * Locks a key that has no lock. A record above for_update_ts is a write conflict, unless the request allows locking with a conflict.
 * The request also fails if its transaction has already committed or rolled back here, or if the key exists and should not.
 */
function acquire(reader: MvccReader, request: PessimisticLockRequest): PessimisticLockResult {
  const { key, startTs, primary } = request;
  const newest = reader.newest(key);
  let { forUpdateTs } = request;
  let conflictTs = NO_TS;
  let conflictStartTs = NO_TS;
  if (newest !== undefined) {
    const newestTs = newestTsOf(newest);
    const status = newestStatusOf(newest);
    if (newestTs > forUpdateTs) {
      const own = reader.transactionRecord(key, startTs);
      if (own.kind === 'committed')
        return { kind: 'failed', error: { kind: 'committed', key, commitTs: own.commitTs } };
      conflictStartTs = status?.ts === newestTs ? status.ts : startTsOf(newest);
      if (request.allowLockWithConflict !== true)
        return { kind: 'failed', error: retryableWriteConflict(request, conflictStartTs, newestTs) };
      conflictTs = newestTs;
      forUpdateTs = newestTs;
    }
    if (reader.isRolledBack(key, newest, startTs))
      return { kind: 'failed', error: { kind: 'pessimistic-lock-rolled-back', key } };
  }
  const exists = newest !== undefined && isPut(newest);
  if (request.shouldNotExist === true && exists) {
    const error: KeyError =
      conflictTs === NO_TS
        ? { kind: 'already-exist', key }
        : retryableWriteConflict(request, conflictStartTs, conflictTs);
    return { kind: 'failed', error };
  }
  const changes = new Changes();
  const value = exists && request.returnValues === true ? valueBytesOf(newest!) : undefined;
  if (request.lockOnlyIfExists === true && !exists)
    return { kind: 'locked', lock: undefined, changes, value, exists, lockedWithConflictTs: NO_TS };
  const lock = pessimisticLockOf({
    primary,
    startTs,
    ttlMs: request.lockTtlMs,
    forUpdateTs,
    minCommitTs: request.minCommitTs ?? NO_TS,
    lockedWithConflict: conflictTs !== NO_TS,
  });
  changes.putLock(key, lock);
  return { kind: 'locked', lock, changes, value, exists, lockedWithConflictTs: conflictTs };
}

function retryableWriteConflict(request: PessimisticLockRequest, conflictStartTs: Ts, conflictCommitTs: Ts): KeyError {
  const { key, primary, startTs } = request;
  return {
    kind: 'write-conflict',
    key,
    primary,
    startTs,
    conflictStartTs,
    conflictCommitTs,
    reason: 'pessimistic-retry',
  };
}

export interface PessimisticRollbackRequest extends TransactionKeys {
  readonly forUpdateTs: Ts;
}

/** Drops own pessimistic locks taken at for_update_ts ≤ the given one; leaves no record. */
export function pessimisticRollback(locks: LockView, request: PessimisticRollbackRequest): Changes {
  const changes = new Changes();
  for (const key of request.keys) {
    const lock = locks.get(key);
    if (lock?.kind !== 'pessimistic' || lock.startTs !== request.startTs) continue;
    if (lock.forUpdateTs <= request.forUpdateTs) changes.removeLock(key, lock);
  }
  return changes;
}

export interface TxnHeartBeatRequest {
  readonly primary: Key;
  readonly startTs: Ts;
  readonly adviseTtlMs: number;
}

export type TxnHeartBeatResult =
  | { readonly kind: 'ok'; readonly ttlMs: number; readonly changes: Changes }
  | { readonly kind: 'failed'; readonly error: KeyError };

export function txnHeartBeat(reader: MvccReader, request: TxnHeartBeatRequest): TxnHeartBeatResult {
  const { primary, startTs } = request;
  const lock = reader.lock(primary);
  if (lock?.startTs !== startTs) return { kind: 'failed', error: { kind: 'txn-not-found', primary, startTs } };
  const changes = new Changes();
  const ttlMs = Math.max(lock.ttlMs, request.adviseTtlMs);
  if (ttlMs !== lock.ttlMs) changes.putLock(primary, reader.lockWithValue(primary, { ...lock, ttlMs }));
  return { kind: 'ok', ttlMs, changes };
}
