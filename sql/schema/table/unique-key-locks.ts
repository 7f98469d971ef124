/** The locks of duplicate key checks. A free key is locked exclusively, for the row that is about to take it. */

import { chain, type Key, prefixRange, type ValueOrPromise } from '../../../base/index.ts';
import type { IndexCodec } from '../../../engine/index.ts';
import { TransactionError } from '../../../tikv-lite/index.ts';
import { scanAll } from '../../metadata/range-scans.ts';
import { LockingReader } from './locking-reader.ts';
import { changedWhileLockingError, type StatementLocks } from './statement-locks.ts';
import type { StoredRow } from './stored-row.ts';
import type { WriteSession } from './write-session.ts';

/** Locks the key exclusively and returns its value, for a statement that changes the row which has the key. */
export async function lockAndRead(locks: StatementLocks, key: Key): Promise<Uint8Array | undefined> {
  const { transaction, forUpdateTs, waitTimeoutMs, readsMore } = locks;
  const options = { forUpdateTs, waitTimeoutMs, returnValues: true, failsIfChanged: readsMore };
  return (await transaction.lockKeys([key], options)).values.get(key);
}

/** Like `lockAndRead`, but a key that exists gets a shared lock, for a statement that leaves its row alone. */
export async function lockNewOrShareExisting(locks: StatementLocks, key: Key): Promise<Uint8Array | undefined> {
  const { transaction, waitTimeoutMs } = locks;
  const shared = locks.shareLockedValue(key);
  if (shared !== undefined) return shared;
  for (;;) {
    try {
      await transaction.lockKeys([key], {
        forUpdateTs: locks.latest.ts,
        waitTimeoutMs,
        shouldNotExist: true,
        returnValues: true,
      });
      return undefined;
    } catch (error) {
      if (!(error instanceof TransactionError) || (error.kind !== 'key-exists' && error.kind !== 'write-conflict'))
        throw error;
      // The key exists in a version that the statement's view does not have.
      if (error.kind === 'write-conflict') await locks.advanceToNow();
    }
    const value = await new LockingReader(locks, { mode: 'shared', isCheck: true }).get(key);
    if (value !== undefined) return value;
  }
}

/** Keeps the key that has caused error 1062 until the transaction ends, so that the client can still read its row. */
export function shareLockDuplicate({ locks, statement }: WriteSession, key: Key): ValueOrPromise<void> {
  if (statement.transaction.isAutocommit || !locks.protectsRanges) return undefined;
  const { transaction, forUpdateTs, waitTimeoutMs } = locks;
  if (locks.hasSharedLocks) return locks.shareLockKeys([key], waitTimeoutMs);
  const options = { forUpdateTs, waitTimeoutMs, isShared: true, returnValues: true, onlyIfExists: true };
  return chain(transaction.lockKeys([key], options), ({ values }) => {
    if (!values.has(key)) throw changedWhileLockingError();
  });
}

/**
 * Returns the entries of a non-unique index that have the row's values, unless the row had those `before`. It first locks
 * their common prefix, as every writer of these values does, so that none can be added until the transaction ends.
 */
export async function lockEqualEntries(
  { locks, zone }: WriteSession,
  index: IndexCodec,
  row: StoredRow,
  before: StoredRow | undefined,
): Promise<readonly Key[]> {
  const valuesOf = ({ values }: StoredRow) =>
    index.index.columns.map(({ columnOffset }) => values[columnOffset] ?? null);
  const encoded = index.encodePrefix(valuesOf(row), zone);
  if (valuesOf(row).includes(null) || (before && index.encodePrefix(valuesOf(before), zone) === encoded)) return [];
  // The entry of a local index begins with the id of its partition.
  const prefix = index.encodeKey(row.values, row.handle, zone).slice(0, encoded.length) as Key;
  await locks.refreshForUpdateTs();
  await lockAndRead(locks, prefix);
  await locks.advanceToNow();
  return (await scanAll(locks.latest.reader, prefixRange(prefix))).map(({ key }) => key);
}
