/**
 * Foreign key checks for one table. It verifies that a child row has a parent, and finds the children of a parent row
 * that is deleted or changes its key. The children's `RowChanger` applies the referential action. Nothing is checked
 * while foreign_key_checks is off. A parent gets a shared lock, and the search for children locks its range. TiKV
 * has neither kind of lock, so there the commit checks that the parent still exists, and that no child has been added.
 */

import {
  defined,
  type Key,
  type KeyRange,
  type KvPair,
  nextKey,
  prefixRange,
  type Ts,
  type ValueOrPromise,
} from '../../../base/index.ts';
import {
  type Datum,
  type ForeignKeyInfo,
  type Handle,
  type SqlError,
  sqlErrors,
  type TableInfo,
} from '../../../engine/index.ts';
import { KeyQueue } from '../../../tikv-lite/index.ts';
import { firstPage } from '../../metadata/range-scans.ts';
import type { CatalogSnapshot, ReferencingKey } from '../catalog/catalog-snapshot.ts';
import { LockingReader } from './locking-reader.ts';
import { rowSearchKey, sparseRow } from './row-search.ts';
import { isSameValue, type RowImage, type StoredRow } from './stored-row.ts';
import { tableCodec } from './table-codec.ts';
import { TableWriter } from './table-writer.ts';
import type { WriteSession } from './write-session.ts';

/** MySQL's limit on cascades. */
export const MAX_CASCADE_DEPTH = 15;
const SCAN_PAGE_SIZE = 256;
/** From this many children on, locking them together saves requests. */
const MIN_ROWS_LOCKED_TOGETHER = 4;

/** A foreign key of the table, with the columns that it compares. */
interface ParentKey {
  readonly foreignKey: ForeignKeyInfo;
  readonly own: readonly number[];
  /** Undefined if the parent table does not exist. */
  readonly parent: TableInfo | undefined;
  readonly referenced: readonly number[];
}

/** A foreign key that refers to the table. */
export interface ChildKey extends ReferencingKey {
  /** The offsets of the referencing columns and of the referenced columns. */
  readonly own: readonly number[];
  readonly referenced: readonly number[];
}

export class ForeignKeys {
  readonly #database: string;
  readonly #table: TableInfo;
  /** In the order in which MySQL checks them: by their index, and then by name. */
  readonly #parents: readonly ParentKey[];
  /** Sorted by name, which is the order in which MySQL checks them. */
  readonly children: readonly ChildKey[];
  readonly #currentTs: () => ValueOrPromise<Ts>;

  constructor(database: string, table: TableInfo, schema: CatalogSnapshot, currentTs: () => ValueOrPromise<Ts>) {
    this.#currentTs = currentTs;
    this.#database = database;
    this.#table = table;
    const parents = table.foreignKeys.map((foreignKey) => {
      const parent = schema.table(foreignKey.referencedDatabase, foreignKey.referencedTable);
      const referenced = parent === undefined ? [] : namedOffsets(parent, foreignKey.referencedColumns);
      return { foreignKey, own: namedOffsets(table, foreignKey.columns), parent, referenced };
    });
    const rank = ({ own }: ParentKey): number => {
      const index = rowSearchKey(table, own)?.index;
      return index === undefined || index.primary ? -1 : table.indexes.indexOf(index);
    };
    this.#parents = parents.sort((a, b) => rank(a) - rank(b) || (a.foreignKey.name < b.foreignKey.name ? -1 : 1));
    this.children = schema
      .referencingForeignKeys(database, table.name)
      .map((key) => childKey(table, key))
      .sort((a, b) => (qualifiedConstraintName(a) < qualifiedConstraintName(b) ? -1 : 1));
  }

  isParentNeeded(session: WriteSession): boolean {
    return this.#parents.length > 0 && session.checksForeignKeys;
  }

  isReferenced(session: WriteSession): boolean {
    return this.children.length > 0 && session.checksForeignKeys;
  }

  /**
   * Throws error 1452 if a parent row is missing. Keys that contain NULL or are unchanged are not checked. `except` is
   * the foreign key whose cascade is causing this change.
   */
  async checkParents(
    session: WriteSession,
    values: readonly Datum[],
    before?: readonly Datum[],
    except?: ForeignKeyInfo,
  ): Promise<void> {
    if (!this.isParentNeeded(session)) return;
    for (const { foreignKey, own, parent, referenced } of this.#parents) {
      if (foreignKey === except) continue;
      const wanted = own.map((offset) => values[offset] ?? null);
      if (wanted.includes(null)) continue;
      if (before !== undefined && own.every((offset, i) => isSameValue(before[offset] ?? null, wanted[i] ?? null))) {
        continue;
      }
      const key = parent && { table: parent, offsets: referenced, wanted };
      if (key && (this.#isSelfReferencingRow(session, values, key) || (await this.#hasParent(session, key)))) continue;
      const place = [foreignKey.referencedDatabase, foreignKey.referencedTable] as const;
      if (!session.statement.access.seesTable(...place)) throw sqlErrors.noReferencedRow();
      throw sqlErrors.noReferencedRow2(describeForeignKey(this.#database, this.#table, foreignKey));
    }
  }

  /** Returns the foreign keys by which a row refers to a parent that does not exist. */
  async keysWithoutParent(session: WriteSession, values: RowImage): Promise<readonly ForeignKeyInfo[]> {
    const keys: ForeignKeyInfo[] = [];
    for (const { foreignKey, own, parent, referenced } of this.#parents) {
      const wanted = own.map((offset) => values[offset] ?? null);
      if (parent === undefined || wanted.includes(null)) continue;
      if (!(await this.#hasParent(session, { table: parent, offsets: referenced, wanted }))) keys.push(foreignKey);
    }
    return keys;
  }

  /**
   * Returns the record keys that `checkParents` reads for a new row, or undefined if it has to search in another way.
   */
  parentKeys(session: WriteSession, values: readonly Datum[]): readonly Key[] | undefined {
    if (!this.isParentNeeded(session)) return [];
    const keys: Key[] = [];
    for (const { own, parent, referenced } of this.#parents) {
      const wanted = own.map((offset) => values[offset] ?? null);
      if (wanted.includes(null)) continue;
      if (parent === undefined) return undefined;
      const key = { table: parent, offsets: referenced, wanted };
      if (this.#isSelfReferencingRow(session, values, key)) continue;
      const path = searchPath(session, key);
      if (path?.kind !== 'record') return undefined;
      keys.push(tableCodec(parent).recordKey(path.handle));
    }
    return keys;
  }

  /** Returns whether a row refers to itself. The keys are compared as the index does, by their collation. */
  #isSelfReferencingRow(session: WriteSession, values: readonly Datum[], { table, offsets, wanted }: RowKey): boolean {
    if (table.id !== this.#table.id) return false;
    const own = offsets.map((offset) => values[offset] ?? null);
    if (own.every((value, i) => isSameValue(value, wanted[i] ?? null))) return true;
    if (own.includes(null) || own.every((value) => typeof value === 'number')) return false;
    const [ownKey, wantedKey] = [own, wanted].map((key) => {
      const path = searchPath(session, { table: this.#table, offsets, wanted: key });
      return path?.kind === 'record' ? path.handle : path?.prefix;
    });
    return ownKey !== undefined && ownKey === wantedKey;
  }

  async #hasParent(session: WriteSession, { table, offsets, wanted }: RowKey): Promise<boolean> {
    const search = { table, offsets, wanted, limit: 1, needsRows: false, locksGaps: false };
    const { hasSharedLocks, canShareLockParents: sharesParents, locksGaps } = session.locks;
    if (sharesParents && !hasSharedLocks) {
      if (await requireParent(session, search)) return true;
    } else if ((await findRows(session, search, session.forUpdateTs)).length > 0) return true;
    // Without a gap lock, the search misses a parent that has been inserted since the statement began.
    return !(hasSharedLocks && locksGaps) && (await findRows(session, search, await this.#currentTs())).length > 0;
  }

  /**
   * Throws error 1451 if rows refer to a key in `removed`, the values of a former row, and no row has that key now. For
   * `ts`, see `childrenOf`.
   */
  async checkNoOrphans(session: WriteSession, removed: readonly Datum[], ts: Ts): Promise<void> {
    for (const key of this.children) {
      const wanted = key.referenced.map((offset) => removed[offset] ?? null);
      if (wanted.includes(null)) continue;
      if (await this.#hasParent(session, { table: this.#table, offsets: key.referenced, wanted })) continue;
      if ((await this.childrenOf(session, key, removed, 1, ts)).length > 0) throw rowIsReferencedError(session, key);
    }
  }

  /** Returns whether one of the columns is a part of a foreign key of this table. */
  usesColumns(columns: ReadonlySet<number>): boolean {
    return this.#parents.some(({ own }) => own.some((offset) => columns.has(offset)));
  }

  /** Returns whether the update changes the columns that the foreign key references. */
  changes({ referenced }: ChildKey, before: readonly Datum[], after: readonly Datum[]): boolean {
    return referenced.some((offset) => !isSameValue(before[offset] ?? null, after[offset] ?? null));
  }

  /**
   * Returns up to `limit` rows that reference the key in `values`. The parent row must have been locked by `ts`, so
   * that no child can have been added since. Unless the rows are to be changed, which is the case without a limit, they
   * may have no values. The caller must fail or change all of these rows. `after` is the parent row after an update.
   */
  async childrenOf(
    session: WriteSession,
    { table, own, referenced }: ChildKey,
    values: readonly Datum[],
    limit: number,
    ts: Ts,
    after?: readonly Datum[],
  ): Promise<readonly StoredRow[]> {
    const wanted = referenced.map((offset) => values[offset] ?? null);
    if (wanted.includes(null)) return [];
    const { references } = session.transaction;
    if (references !== undefined) {
      const range = searchRange(session, { table, offsets: own, wanted });
      const next = after && referenced.map((offset) => after[offset] ?? null);
      // The children may stay if the collation takes the new key for the old one.
      const kept =
        next?.includes(null) === false ? searchRange(session, { table, offsets: own, wanted: next }) : undefined;
      if (range !== undefined && range.start !== kept?.start) references.requireNoChildren(range);
    }
    const needsRows = limit === Number.POSITIVE_INFINITY;
    return findRows(session, { table, offsets: own, wanted, limit, needsRows, locksGaps: true }, ts);
  }
}

function childKey(parent: TableInfo, { database, table, foreignKey }: ReferencingKey): ChildKey {
  const own = namedOffsets(table, foreignKey.columns);
  return { database, table, foreignKey, own, referenced: namedOffsets(parent, foreignKey.referencedColumns) };
}

function qualifiedConstraintName({ database, foreignKey }: ChildKey): string {
  return `${database}/${foreignKey.name}`;
}

/**
 * Returns error 1451 for a parent row that is still referenced. An account without a privilege on the child table gets
 * 1217, which does not name it.
 */
export function rowIsReferencedError({ statement }: WriteSession, { database, table, foreignKey }: ChildKey): SqlError {
  if (!statement.access.seesTable(database, table.name)) return sqlErrors.rowIsReferenced();
  return sqlErrors.rowIsReferenced2(describeForeignKey(database, table, foreignKey));
}

/** Returns MySQL's description of the constraint in errors 1451 and 1452. */
export function describeForeignKey(database: string, table: TableInfo, key: ForeignKeyInfo): string {
  const list = (names: readonly string[]): string => names.map((name) => `\`${name}\``).join(', ');
  const qualifier = key.referencedDatabase === database ? '' : `\`${key.referencedDatabase}\`.`;
  const onDelete = key.onDelete === 'NO ACTION' ? '' : ` ON DELETE ${key.onDelete}`;
  const onUpdate = key.onUpdate === 'NO ACTION' ? '' : ` ON UPDATE ${key.onUpdate}`;
  return ` (\`${database}\`.\`${table.name}\`, CONSTRAINT \`${key.name}\` FOREIGN KEY (${list(key.columns)}) REFERENCES ${qualifier}\`${key.referencedTable}\` (${list(key.referencedColumns)})${onDelete}${onUpdate})`;
}

export function namedOffsets(table: TableInfo, names: readonly string[]): number[] {
  return names.map((name) => table.columns.findIndex((column) => column.name.toLowerCase() === name.toLowerCase()));
}

/** The rows of `table` whose columns at `offsets` have the wanted values. */
interface RowKey {
  readonly table: TableInfo;
  readonly offsets: readonly number[];
  readonly wanted: readonly Datum[];
}

interface RowSearch extends RowKey {
  readonly limit: number;
  /** The rows are locked exclusively and read. Otherwise a shared lock on their index entries is enough. */
  readonly needsRows: boolean;
  /** The absence of further rows is locked even under READ COMMITTED. */
  readonly locksGaps: boolean;
}

/**
 * Finds and locks the rows of `table` whose columns at `offsets` have the wanted values, using an index that starts
 * with those columns. Without shared locks, the rows are always locked exclusively.
 */
async function findRows(session: WriteSession, search: RowSearch, ts: Ts): Promise<readonly StoredRow[]> {
  const { table, limit, locksGaps } = search;
  const { locks } = session;
  const needsRows = search.needsRows || !locks.hasSharedLocks;
  locks.advanceReadView(ts);
  const mode = needsRows ? 'exclusive' : 'shared';
  const reader = new LockingReader(locks, { mode, isCheck: true, locksGaps, onlyWaits: !locks.hasSharedLocks });
  const codec = tableCodec(table);
  const path = searchPath(session, search);
  if (path === undefined) return [];
  if (path.kind === 'record') {
    const { handle } = path;
    const key = codec.recordKey(handle);
    if (!needsRows) {
      if (!locks.hasLockedParent(key)) {
        if ((locks.shareLockedValue(key) ?? (await reader.get(key))) === undefined) return [];
        locks.noteLockedParent(key);
      }
      return [{ handle, values: [] }];
    }
    const row = await new TableWriter(table).read(session, handle);
    if (row === undefined && locks.hasSharedLocks && (await reader.get(key)) !== undefined)
      return findRows(session, search, ts);
    return row === undefined ? [] : [row];
  }
  const writer = new TableWriter(table);
  const { values, prefix, prefixOf, handleOf } = path;
  const scanner = reader.scan(prefixRange(path.prefix), {});
  const rows: StoredRow[] = [];
  try {
    while (rows.length < limit) {
      const page = await scanner.next(Math.min(limit - rows.length, SCAN_PAGE_SIZE));
      if (page.length === 0) break;
      if (needsRows && locks.hasSharedLocks && page.length >= MIN_ROWS_LOCKED_TOGETHER) {
        const locked = await lockRows(session, reader, writer, page.map(handleOf));
        rows.push(...locked.filter((row) => prefixOf(row.values) === prefix));
        continue;
      }
      for (const pair of page) {
        const handle = handleOf(pair);
        const row = needsRows ? await writer.read(session, handle) : { handle, values };
        // Another transaction may have changed the row's key while this one waited for the lock.
        if (row !== undefined && prefixOf(row.values) === prefix) rows.push(row);
        await session.pause();
      }
    }
  } finally {
    scanner.close();
  }
  return rows;
}

/** Locks and reads the rows that exist, in order. */
async function lockRows(
  session: WriteSession,
  reader: LockingReader,
  writer: TableWriter,
  handles: readonly Handle[],
): Promise<readonly StoredRow[]> {
  const { codec } = writer;
  // A row that the transaction has locked before is not checked for changes, so the view must be newer than its lock.
  await session.locks.advanceToNow();
  const queue = new KeyQueue();
  queue.fill(handles.map((handle) => codec.recordKey(handle)));
  const rows: StoredRow[] = [];
  while (!queue.isEmpty) {
    const records = await queue.read({ batchGet: (keys, maxBytes) => reader.batchGetForUpdate(keys, maxBytes) });
    for (const { key, value } of records) rows.push(writer.decode(session, codec.handleOf(key), value));
    await session.pause(true);
  }
  return rows;
}

/** Finds a parent without locking it, and has the commit check that its key still exists. Returns whether there is one. */
async function requireParent(session: WriteSession, search: RowSearch): Promise<boolean> {
  const { locks, transaction } = session;
  const references = defined(transaction.references, 'parents are shared by locks or by references');
  const path = searchPath(session, search);
  if (path === undefined) return false;
  const reader = new LockingReader(locks, { mode: 'shared', isCheck: true, onlyWaits: true });
  let key: Key | undefined;
  if (path.kind === 'record') {
    const record = tableCodec(search.table).recordKey(path.handle);
    if (references.hasParent(record)) return true;
    if (locks.shareLockedValue(record) !== undefined) {
      references.requireParent(record, locks.forUpdateTs);
      return true;
    }
    if ((await reader.get(record)) !== undefined) key = record;
  } else {
    key = (await firstPage(reader.scan(prefixRange(path.prefix), {}), 1))[0]?.key;
  }
  if (key !== undefined) references.requireParent(key, reader.view.ts);
  return key !== undefined;
}

function searchRange(session: WriteSession, search: RowKey): KeyRange | undefined {
  const path = searchPath(session, search);
  if (path?.kind !== 'record') return path && prefixRange(path.prefix);
  const start = tableCodec(search.table).recordKey(path.handle);
  return { start, end: nextKey(start) };
}

/** Where the rows with given values are: in one record, or under a key prefix. */
type SearchPath =
  | { readonly kind: 'record'; readonly handle: Handle }
  | {
      readonly kind: 'prefix';
      /** A row that has the wanted values, and NULL elsewhere. */
      readonly values: readonly Datum[];
      readonly prefix: Key;
      prefixOf(row: readonly Datum[]): Key;
      handleOf(pair: KvPair): Handle;
    };

/** Returns undefined if no index starts with the columns. */
function searchPath({ zone }: WriteSession, { table, offsets, wanted }: RowKey): SearchPath | undefined {
  const search = rowSearchKey(table, offsets);
  if (search === undefined) return undefined;
  const values = sparseRow(table, offsets, wanted);
  if (search.isWholeRecordKey) return { kind: 'record', handle: tableCodec(table).handle(values, 0n, zone) };
  const prefixOf = (row: readonly Datum[]): Key =>
    search.keyOf(
      offsets.map((offset) => row[offset] ?? null),
      zone,
    );
  return { kind: 'prefix', values, prefix: search.keyOf(wanted, zone), prefixOf, handleOf: search.handleOf };
}
