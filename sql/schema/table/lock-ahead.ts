/**
 * Batches the lock requests of statements that change rows one by one on remote stores. The keys of the following rows
 * are read and locked with one request per region and step, and the rows are then processed as usual. A wrong
 * prediction costs requests, but changes no result:
 * - Exclusive locks are tentative, so those that no row requests are released.
 * - Shared and range locks cannot be released. They are taken last, and only for the leading rows that cannot fail.
 */

import type { Key, ValueOrPromise } from '../../../base/index.ts';
import type { Datum, Handle } from '../../../engine/index.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import type { RowChanger } from './row-changer.ts';
import type { StoredRow } from './stored-row.ts';
import type { NewRow, TableWriter } from './table-writer.ts';
import type { WriteSession } from './write-session.ts';

/** The number of rows in a batch. For fewer than the minimum, batching saves no requests. */
export const LOCK_BATCH_ROWS = 128;
export const MIN_ROWS_AHEAD = 4;
/** The number of rows that are processed one by one after a batch could not be formed. */
export const UNBATCHED_ROWS_AFTER_FAILURE = 16;

/** Triggers may do anything between two rows, so nothing can be predicted for a table that has them. */
export function mayLockAhead({ transaction, locks }: WriteSession, changer: RowChanger): boolean {
  if (transaction.lockAhead === undefined || !locks.readsAhead) return false;
  return !changer.hasTriggers && !isTemporaryTable(changer.table);
}

export interface LockAheadSteps {
  /** Locks ahead for the leading rows from `from` to `end`, and returns their number. */
  lock(from: number, end: number): Promise<number>;
  process(at: number): ValueOrPromise<void>;
}

/** Processes `count` rows in order, batch by batch. */
export async function forEachLockingAhead(session: WriteSession, count: number, steps: LockAheadSteps): Promise<void> {
  for (let at = 0; at < count;) {
    try {
      const locked = await steps.lock(at, Math.min(count, at + LOCK_BATCH_ROWS));
      const end = Math.min(count, at + (locked > 0 ? locked : UNBATCHED_ROWS_AFTER_FAILURE));
      for (; at < end; at++) await steps.process(at);
    } finally {
      await session.locks.releaseTentativeLocks();
    }
  }
}

/** Returns the unique keys that a row gives up or takes when it gets `values`. */
export function changedUniqueKeys(
  session: WriteSession,
  writer: TableWriter,
  row: StoredRow,
  values: readonly Datum[],
): readonly Key[] {
  const handle = writer.codec.handleAfter(row.handle, values, session.zone);
  const keysOf = (of: StoredRow): Key[] => writer.uniqueKeys(writer.encode(session, of)).map(({ key }) => key);
  const [before, after] = [keysOf(row), keysOf({ handle, values })];
  if (handle !== row.handle) return [...before, ...after];
  return [...before.filter((key) => !after.includes(key)), ...after.filter((key) => !before.includes(key))];
}

/** What happens to a row that has a key of a new row. With 'replace', it may also give up its other unique keys. */
export type OnDuplicate = 'fail' | 'skip' | 'update' | 'replace';

export interface UpcomingInsertRow extends NewRow {
  /** The offset of the AUTO_INCREMENT column if its value is only a guess, or -1. */
  readonly guessed: number;
}

/** Locks ahead for the leading rows of an INSERT or REPLACE, and returns their number. */
export async function lockNewRows(
  session: WriteSession,
  { writer, foreignKeys }: RowChanger,
  rows: readonly UpcomingInsertRow[],
  onDuplicate: OnDuplicate,
): Promise<number> {
  const { locks, transaction } = session;
  const plans = rows.map((row) => ({
    keys: writer.uniqueKeys(row),
    guessed: row.guessed,
    parents: foreignKeys.parentKeys(session, row.values),
  }));
  const values = await locks.readAhead(
    plans.flatMap(({ keys, parents }) => [...keys.map(({ key }) => key), ...(parents ?? [])]),
  );
  if (values === undefined) return rows.length;
  const isReady = transaction.lockAhead?.isReady === true;
  const exclusive = new Set<Key>();
  const shared = new Map<Key, Uint8Array>();
  const existing: Handle[] = [];
  /** No row so far can fail or depends on an earlier one. */
  let isCertain = true;
  let count = 0;
  for (const { keys, parents, guessed } of plans) {
    count++;
    const sharedBefore = shared.size;
    let isDuplicate = false;
    for (const { key, index } of keys) {
      const value = values.get(key);
      if (exclusive.has(key) || transaction.buffered(key) !== undefined) isCertain = false;
      const isGuess = guessed >= 0 && index?.index.columns.some((part) => part.columnOffset === guessed) !== false;
      if (isGuess && value !== undefined) isCertain = false;
      if (value === undefined || onDuplicate !== 'skip' || !locks.hasSharedLocks) exclusive.add(key);
      else if (isCertain) shared.set(key, value);
      if (value === undefined) continue;
      isDuplicate = true;
      if (onDuplicate !== 'skip') isCertain = false;
      if (onDuplicate === 'update' || onDuplicate === 'replace')
        existing.push(index === undefined ? writer.codec.handleOf(key) : index.decodeHandle(key, value));
      if (onDuplicate !== 'replace') break;
    }
    if (parents === undefined && !isDuplicate) isCertain = false;
    for (const key of isDuplicate ? [] : (parents ?? [])) {
      const value = values.get(key);
      const written = transaction.buffered(key);
      if (value === undefined || written === null) isCertain = false;
      else if (!locks.canShareLockParents) exclusive.add(key);
      else if (isCertain) shared.set(key, value);
    }
    if (!isReady && exclusive.size > 0) {
      // This row goes alone. Its lock gives the transaction the primary key that tentative locks need.
      await locks.shareLockAhead(new Map([...shared].slice(0, sharedBefore)));
      return count;
    }
  }
  const areLocked = await locks.lockAhead([...exclusive], values);
  if (areLocked) await locks.shareLockAhead(shared);
  await lockStoredRows(session, writer, existing, onDuplicate === 'replace');
  return count;
}

/** Locks records ahead, and `withKeys` also their unique index entries. */
async function lockStoredRows(
  session: WriteSession,
  writer: TableWriter,
  handles: readonly Handle[],
  withKeys: boolean,
): Promise<void> {
  const { locks } = session;
  const { codec } = writer;
  const keys = handles.map((handle) => codec.recordKey(handle));
  const records = await locks.readAhead(keys);
  if (records === undefined || !(await locks.lockAhead(keys, records))) return;
  if (!withKeys || !codec.hasUniqueIndex) return;
  const rows = Array.from(records, ([key, value]) => writer.decode(session, codec.handleOf(key), value));
  await locks.lockAhead(rows.flatMap((row) => writer.uniqueKeysToLock(session, row)));
}
