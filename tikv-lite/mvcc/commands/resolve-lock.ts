/** ResolveLock: commits or rolls back (commit_ts 0) the leftover locks of a transaction whose outcome is decided. */

import { type Key, NO_TS } from '../../../base/index.ts';
import { Changes } from '../changes.ts';
import { isOfLargeTransaction, type Lock } from '../lock.ts';
import type { MvccReader } from '../reader.ts';
import { type CommandResult, type CommitRequest, commitKey } from './commit.ts';
import { rollbackLock } from './rollback.ts';

/** A `commitTs` of 0 rolls back. */
export type ResolveLockRequest = Pick<CommitRequest, 'keys' | 'startTs' | 'commitTs' | 'from'>;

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
 * A rollback record rewrites the key's `d` record, and on a secondary it only serves to reject late prewrites. A large
 * transaction does without it: a late lock is resolved through the primary.
 */
function needsNoRollbackRecord(key: Key, lock: Lock): boolean {
  return isOfLargeTransaction(lock) && lock.generation === 0 && key !== lock.primary;
}
