/**
 * Chooses the schema for the consistent (non-locking) reads of a transaction that took its snapshot before the latest
 * schema change. Names resolve in the latest schema, but the data is read at the snapshot, so:
 * - An index that was not yet public at the snapshot may lack entries there, and is treated as absent (state 'none').
 * - A table that was created after the snapshot, or that was rebuilt or got other columns after it, raises error 1412,
 *   as in InnoDB. If only some partitions were dropped or replaced, it is read with its old definition.
 * - The exception is a table that the transaction has already read, where MySQL would have blocked the DDL. The
 *   transaction keeps reading that table with its old definition until it writes to it. From then on it reads it with the
 *   new definition. If the DDL has replaced the rows, that is impossible, and it fails with a deadlock, as in MySQL.
 * - A unique index in which the transaction sees duplicates is marked (see `repaired-view.ts`).
 *
 * Locking reads and writes use the latest data and the latest schema.
 */

import {
  type ColumnInfo,
  type IndexInfo,
  physicalIds,
  sqlErrors,
  stableTableId,
  type TableInfo,
} from '../../../../engine/index.ts';
import { TransactionError } from '../../../../tikv-lite/index.ts';
import { CatalogSnapshot } from '../catalog-snapshot.ts';

/** The state of a transaction that determines its schema. */
export interface SchemaHistory {
  /** The newest schema when its snapshot was taken. */
  readonly pinned: CatalogSnapshot;
  hasRead(tableId: number): boolean;
  hasWritten(tableId: number): boolean;
  /** The unique indexes in which its view has duplicates, by table id. */
  readonly duplicates: ReadonlyMap<number, ReadonlySet<number>> | undefined;
}

export class TransactionSchema extends CatalogSnapshot {
  readonly #newest: CatalogSnapshot;
  readonly #history: SchemaHistory;

  constructor(newest: CatalogSnapshot, history: SchemaHistory) {
    super(newest.version, newest.since, newest.databases, newest.virtualSchemas, newest);
    this.#newest = newest;
    this.#history = history;
  }

  /** Throws 1412, or TransactionError 'deadlock'. */
  override table(database: string, name: string): TableInfo | undefined {
    const table = this.#tableAtSnapshot(database, name);
    const marked = table && this.#history.duplicates?.get(table.id);
    if (table === undefined || marked === undefined) return table;
    const indexes = table.indexes.map(
      (index): IndexInfo => (marked.has(index.id) ? { ...index, hasDuplicates: true } : index),
    );
    return { ...table, indexes };
  }

  #tableAtSnapshot(database: string, name: string): TableInfo | undefined {
    const { pinned, hasRead } = this.#history;
    const before = pinned.table(database, name);
    if (before !== undefined && hasRead(before.id))
      return this.#resolveAlreadyReadTable(before, this.#newest.table(database, name));
    const table = this.#newest.table(database, name);
    if (table === undefined || table.view !== undefined) return table;
    const old = pinned.tableById(table.id);
    // Rows that were bulk loaded since are invisible to the snapshot, so the old table serves unless the transaction
    // has written the new one.
    const isFilledSince = before !== undefined && before.id === table.filledFrom && hasSameColumns(before, table);
    if (old === undefined && isFilledSince && !this.#history.hasWritten(table.id)) return before;
    if (before !== undefined && hasLostSomePartitions(before, table) && !this.#history.hasWritten(table.id))
      return before;
    if (old === undefined || !hasSameRowStorage(old, table)) throw sqlErrors.tableDefChanged();
    return withoutNewerIndexes(old, table);
  }

  /** Resolves a table that the transaction has already read. `named` is the table that has its name now. */
  #resolveAlreadyReadTable(before: TableInfo, named: TableInfo | undefined): TableInfo {
    const now = this.#newest.tableById(before.id);
    const { hasWritten } = this.#history;
    if (named !== undefined && named.id !== before.id && hasWritten(named.id)) throw tableReplacedError(before);
    if (now !== undefined && hasSameRowStorage(before, now)) return withoutNewerIndexes(before, now);
    if (!hasWritten(before.id)) return before;
    if (now === undefined || !hasSamePartitions(before, now)) throw tableReplacedError(before);
    return withoutNewerIndexes(before, now);
  }
}

function tableReplacedError({ name }: TableInfo): TransactionError {
  return new TransactionError(
    'deadlock',
    `DDL replaced the table ${name} between a read and a write of the transaction`,
  );
}

function hasSameColumns(old: TableInfo, now: TableInfo): boolean {
  if (old === now) return true;
  if (old.columns.length !== now.columns.length) return false;
  const known = new Set(old.columns.map(({ id }) => id));
  return now.columns.every(({ id }) => known.has(id));
}

/**
 * Returns whether the snapshot's rows are still readable through `now`. They are not if a partition was dropped or
 * truncated.
 */
function hasSameRowStorage(old: TableInfo, now: TableInfo): boolean {
  return hasSameColumns(old, now) && hasSamePartitions(old, now);
}

function hasLostSomePartitions(old: TableInfo, now: TableInfo): boolean {
  if (stableTableId(old) !== stableTableId(now) || hasSamePartitions(old, now)) return false;
  const kept = new Set(physicalIds(now));
  const isUnchanged = ({ id, name }: ColumnInfo, i: number): boolean =>
    id === now.columns[i]?.id && name === now.columns[i].name;
  return hasSameColumns(old, now) && old.columns.every(isUnchanged) && physicalIds(old).some((id) => kept.has(id));
}

function hasSamePartitions(old: TableInfo, now: TableInfo): boolean {
  if (old.partitioning === now.partitioning) return true;
  const kept = new Set(physicalIds(now));
  return physicalIds(old).every((id) => kept.has(id));
}

/** The table as it is now, without the indexes that `old` did not have, and with the leftover entries that it had. */
function withoutNewerIndexes(old: TableInfo, newest: TableInfo): TableInfo {
  if (old === newest) return newest;
  const leftovers = old.partitioning?.leftovers;
  const now =
    leftovers && newest.partitioning ? { ...newest, partitioning: { ...newest.partitioning, leftovers } } : newest;
  const usable = new Set(old.indexes.filter(({ state }) => state === 'public').map(({ id }) => id));
  if (now.indexes.every(({ id, state }) => usable.has(id) || state !== 'public')) return now;
  const indexes = now.indexes.map((index): IndexInfo => (usable.has(index.id) ? index : { ...index, state: 'none' }));
  return { ...now, indexes };
}
