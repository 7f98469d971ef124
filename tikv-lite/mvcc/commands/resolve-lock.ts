/** ResolveLock: commits or rolls back (commit_ts 0) the leftover locks of a transaction whose outcome is decided. */

import { type Key, NO_TS } from '../../../base/index.ts';
import { Changes } from '../changes.ts';
import { lockKey } from '../keys.ts';
import {
  decodeLock,
  isLargeTransactionRecord,
  isMinCommitTsAbove,
  isOfLargeTransaction,
  type Lock,
  type LockedChange,
} from '../lock.ts';
import type { MvccReader } from '../reader.ts';
import { tsHigh, tsLow } from '../timestamp.ts';
import { type CommandResult, type CommitRequest, commitKey } from './commit.ts';
import { rollbackLock } from './rollback.ts';

/** A `commitTs` of 0 means that the transaction is rolled back. */
export type TransactionOutcome = Pick<CommitRequest, 'startTs' | 'commitTs'>;

export interface ResolveLockRequest extends TransactionOutcome {
  /** Without keys, a region resolves all prewrite locks of the transaction (`txn/lock-cleanups.ts`). */
  readonly keys: readonly Key[];
}

/** A lock on a key that its transaction has already committed comes from a duplicate request, and is only removed. */
export function resolveLock(reader: MvccReader, request: ResolveLockRequest): CommandResult {
  const { keys, startTs, commitTs } = request;
  if (commitTs !== NO_TS && commitTs <= startTs)
    return { kind: 'failed', error: { kind: 'invalid-txn-tso', startTs, commitTs } };
  const changes = new Changes(keys.length);
  for (const key of keys) {
    const lock = reader.lock(key);
    if (lock === undefined || lock.startTs !== startTs) continue;
    if (commitTs === NO_TS) {
      if (needsNoRollbackRecord(key, lock)) changes.removeLock(key, lock);
      else rollbackLock(reader, changes, key, lock, { collapse: true });
      continue;
    }
    const error = commitKey(reader, changes, key, startTs, commitTs);
    if (error === undefined) continue;
    if (error.kind === 'txn-lock-not-found' && lock.kind === 'pessimistic') continue;
    if (error.kind === 'commit-ts-expired' && reader.transactionRecord(key, startTs).kind === 'committed') {
      changes.removeLock(key, lock);
      continue;
    }
    return { kind: 'failed', error };
  }
  return { kind: 'ok', changes };
}

/**
 * Like `resolveLock`, for ascending secondary locks of a large transaction that were just read. They are not in the lock
 * table, so the result has no changes for it. Returns undefined if one of them needs the checks of `resolveLock`.
 */
export function resolveLockPage(
  reader: MvccReader,
  locks: readonly LockedChange[],
  { startTs, commitTs }: TransactionOutcome,
): Changes | undefined {
  const { primary } = decodeLock(locks[0]!.record);
  const [high, low] = [tsHigh(commitTs), tsLow(commitTs)];
  const isCommitted = commitTs !== NO_TS;
  for (const { key, record } of locks) {
    if (key === primary || !isLargeTransactionRecord(record)) return undefined;
    if (isCommitted && isMinCommitTsAbove(record, high, low)) return undefined;
  }
  const changes = new Changes(locks.length);
  const areNew =
    isCommitted && locks.every(({ kind }) => kind === 'put') && reader.isEmptyBetween(locks[0]!.key, locks.at(-1)!.key);
  if (areNew) changes.putFirstVersions(locks, startTs, commitTs);
  for (const { key, kind, value, order } of locks) {
    if (isCommitted && !areNew) {
      const newest = reader.newest(key);
      if (kind === 'put' || kind === 'delete')
        changes.putVersion(key, newest, { kind, startTs, commitTs, value, order });
      else changes.putLockCommit(key, newest, startTs, commitTs);
    }
    changes.deleteRecord(lockKey(key));
  }
  return changes;
}

/**
 * A rollback record rewrites the key's `d` record, and on a secondary it only serves to reject late prewrites. A large
 * transaction does without it: a late lock is resolved through the primary.
 */
function needsNoRollbackRecord(key: Key, lock: Lock): boolean {
  return isOfLargeTransaction(lock) && key !== lock.primary;
}
