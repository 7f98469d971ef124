/**
 * The commands Cleanup and BatchRollback. They roll a transaction back on the given keys and leave a rollback record,
 * so that a late prewrite fails.
 *
 * Rollback records are stored in a separate column family for transaction statuses (`s`), keyed by user key and
 * start_ts. Unlike in TiKV, they can therefore never collide with a committed version, and other transactions' locks
 * need not record them.
 */

import { assert, type Key, NO_TS, type Ts } from '../../../base/index.ts';
import { Changes } from '../changes.ts';
import { isExpired, type Lock, lockInfo } from '../lock.ts';
import type { MvccReader } from '../reader.ts';
import type { CommandResult, TransactionKeys } from './commit.ts';

export type CleanupRequest = { readonly key: Key; readonly startTs: Ts; readonly currentTs: Ts };

/** `currentTs` 0 rolls back whatever the TTL says. Fails with 'committed' or 'key-is-locked' (still alive). */
export function cleanup(reader: MvccReader, request: CleanupRequest): CommandResult {
  const changes = new Changes();
  const { key, startTs, currentTs } = request;
  const lock = reader.lock(key);
  if (lock?.startTs === startTs && currentTs !== NO_TS && !isExpired(lock, currentTs))
    return { kind: 'failed', error: { kind: 'key-is-locked', lock: lockInfo(key, lock) } };
  const commitTs = rollbackKey(reader, changes, key, startTs, { isProtected: true });
  if (commitTs !== undefined) return { kind: 'failed', error: { kind: 'committed', key, commitTs } };
  return { kind: 'ok', changes };
}

export function batchRollback(reader: MvccReader, request: TransactionKeys): CommandResult {
  const changes = new Changes();
  for (const key of request.keys) {
    const commitTs = rollbackKey(reader, changes, key, request.startTs, { isProtected: false });
    if (commitTs !== undefined) return { kind: 'failed', error: { kind: 'committed', key, commitTs } };
  }
  return { kind: 'ok', changes };
}

/** Rolls back one key, or returns the commit_ts if the transaction has committed it. */
export function rollbackKey(
  reader: MvccReader,
  changes: Changes,
  key: Key,
  startTs: Ts,
  options: { readonly isProtected: boolean },
): Ts | undefined {
  const lock = reader.lock(key);
  if (lock?.startTs === startTs) {
    rollbackLock(reader, changes, key, lock, { collapse: !options.isProtected });
    return undefined;
  }
  const record = reader.transactionRecord(key, startTs);
  if (record.kind === 'committed') return record.commitTs;
  if (record.kind === 'rolled-back') return undefined;
  const { isProtected } = options;
  changes.putRollback(key, reader.newest(key), startTs, { isProtected, collapse: !isProtected });
  return undefined;
}

/** Removes an own lock and records the rollback, protected on the primary. */
export function rollbackLock(
  reader: MvccReader,
  changes: Changes,
  key: Key,
  lock: Lock,
  options: { readonly collapse: boolean },
): void {
  const record = reader.transactionRecord(key, lock.startTs);
  assert(record.kind !== 'committed', 'a locked key is not committed by the holder of the lock');
  if (record.kind === 'none') {
    const isProtected = key === lock.primary;
    changes.putRollback(key, reader.newest(key), lock.startTs, { isProtected, collapse: options.collapse });
  }
  changes.removeLock(key, lock);
}
