/**
 * Translates row changes to key-value writes: the record, all index entries, and the duplicate checks for unique keys.
 *
 * Before a unique key is written, its latest version is locked ("claimed"), which also detects a duplicate.
 * `putWithDeferredCheck` instead defers that check to the commit. A unique key that is removed is locked too. Other
 * transactions that want the key then wait until this one ends, and the commit never meets another transaction's lock.
 */

import {
  appendTo,
  chain,
  isPromise,
  type Key,
  runInSlices,
  type Steps,
  type ValueOrPromise,
  type YieldPoint,
} from '../../../base/index.ts';
import {
  type Datum,
  escapeUnprintableBytes,
  type FieldType,
  type Handle,
  hasLeftovers,
  type IndexCodec,
  type IndexEntry,
  type IndexInfo,
  type SqlError,
  sqlErrors,
  type TableInfo,
  type TimeZone,
  takeCodePoints,
  UTC,
  valueFormatterOf,
  yieldOrInterrupt,
} from '../../../engine/index.ts';
import {
  type StatementOrder,
  type Transaction,
  TransactionError,
  type TransactionErrorKind,
} from '../../../tikv-lite/index.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import type { RowOperation } from '../../statement/usage.ts';
import type { MultiValuedIndexEntry } from './array-index.ts';
import { isSameValue, type StoredRow } from './stored-row.ts';
import { type TableCodec, tableCodec } from './table-codec.ts';
import { lockAndRead, lockEqualEntries, lockNewOrShareExisting, shareLockDuplicate } from './unique-key-locks.ts';
import { PLACEHOLDER_ENTRY_VALUE } from './word-index.ts';
import { KEYS_PER_LOCK_REQUEST, type WriteSession } from './write-session.ts';

/**
 * A row to be inserted, with its index entries encoded once: one per index of the codec, followed by its `MultiValuedIndexEntry`s.
 */
export interface NewRow extends StoredRow {
  /** The key of its record. */
  readonly key: Key;
  readonly entries: readonly IndexEntry[];
}

/** A pending update of a row. */
export interface RowChange {
  readonly before: StoredRow;
  readonly after: StoredRow;
  /** The entries to rewrite: those whose columns changed, or all of them if the handle changes. */
  readonly entries: readonly IndexEntryChange[];
}

interface IndexEntryChange {
  /** Undefined for a new array element. */
  readonly before: Key | undefined;
  /** Undefined if the index is delete-only, or the array element was removed. */
  readonly after: IndexEntry | undefined;
}

/** A unique key that a row takes. */
interface UniqueKey {
  readonly key: Key;
  /** Undefined for the record key. */
  readonly index: IndexCodec | undefined;
}

/** Another row that has a unique key of a row to be written. */
export interface UniqueKeyConflict {
  readonly handle: Handle;
  /** The index that has the duplicate, or undefined for the record key. */
  readonly index: IndexInfo | undefined;
  /** This is the table's last unique key. */
  readonly isLast: boolean;
  /** The row's record, if the conflict is on the record key and has locked it exclusively. */
  readonly record: Uint8Array | undefined;
  /** Returns error 1062 for this key. */
  error(): SqlError;
}

const NO_ENTRIES: readonly MultiValuedIndexEntry[] = [];
const CHANGE_LOG_MARKER_VALUE = new Uint8Array([1]);

/** The errors that mean that a key is taken by a row or locked by another transaction. */
const KEY_CONFLICT_ERRORS: ReadonlySet<TransactionErrorKind> = new Set(['key-exists', 'lock-not-available']);

/** Returns the value that the transaction sees, including writes of the pipelined transactions before it. */
export async function valueAt(transaction: Transaction, key: Key): Promise<Uint8Array | undefined> {
  const buffered = transaction.buffered(key);
  return buffered === undefined ? await transaction.get(key) : (buffered ?? undefined);
}

export class TableWriter {
  readonly table: TableInfo;
  readonly codec: TableCodec;
  /** The table is temporary, so its changes are private and not logged. */
  readonly #isTemporary: boolean;
  /** The table has indexes that other sessions write too. */
  readonly #hasNonTemporaryIndexes: boolean;

  constructor(table: TableInfo) {
    this.table = table;
    this.codec = tableCodec(table);
    this.#isTemporary = isTemporaryTable(table);
    const { indexes, arrays, texts } = this.codec;
    this.#hasNonTemporaryIndexes = !this.#isTemporary && indexes.length + arrays.length + texts.length > 0;
  }

  encode(session: WriteSession, row: StoredRow): NewRow {
    const { handle, values } = row;
    const entries = this.codec.indexes.map((index) => index.encode(values, handle, session.zone));
    const key = this.codec.recordKey(handle);
    if (this.codec.arrays.length === 0) return { handle, values, key, entries };
    return { handle, values, key, entries: [...entries, ...this.#arrayEntries(row, session.zone)] };
  }

  #arrayEntries({ values, handle }: StoredRow, zone: TimeZone): readonly MultiValuedIndexEntry[] {
    const { arrays } = this.codec;
    return arrays.length === 0 ? NO_ENTRIES : arrays.flatMap((array) => array.entries(values, handle, zone));
  }

  /** Locks the unique keys of the row. Throws 1062 when one is taken. */
  lockUniqueKeys(session: WriteSession, row: NewRow): ValueOrPromise<void> {
    const keys = this.uniqueKeys(row);
    if (!this.#seeksEqualKeys(session)) return this.#lockUniqueKeys(session, row, keys);
    return this.#withEqualKeys(session, keys, row).then((all) => this.#lockUniqueKeys(session, row, all));
  }

  /** Whether a duplicate may have another key than the new row, as it has in a suspended key. */
  #seeksEqualKeys(session: WriteSession): boolean {
    return this.codec.suspendedKeys.length > 0 && !session.repeatsHistory;
  }

  /** Adds the entries of suspended keys that have the row's values. It may keep the values that it had `before`. */
  async #withEqualKeys(
    session: WriteSession,
    keys: readonly UniqueKey[],
    row: StoredRow,
    before?: StoredRow,
  ): Promise<readonly UniqueKey[]> {
    const all: UniqueKey[] = [];
    for (const index of this.codec.suspendedKeys)
      for (const key of await lockEqualEntries(session, index, row, before)) all.push({ key, index });
    return [...all, ...keys];
  }

  /**
   * Locks the unique keys of the leading rows in one request per index, without waiting. It stops at the first row
   * whose key an earlier row or this transaction already has. Returns the number of rows that `put` may now write. On
   * any conflict it returns 0, and the caller inserts row by row to find the cause. Keys that were locked stay locked.
   */
  async lockUniqueKeysAhead(session: WriteSession, rows: readonly NewRow[]): Promise<number> {
    if (this.#seeksEqualKeys(session)) return 0;
    const { transaction, forUpdateTs } = session;
    const claims = new Map<IndexCodec | undefined, Key[]>();
    /** While the keys of each index ascend, none can be a duplicate. */
    let claimed: Set<Key> | undefined;
    const isTaken = ({ key, index }: UniqueKey): boolean => {
      if (claimed === undefined && key <= (claims.get(index)?.at(-1) ?? ''))
        claimed = new Set([...claims.values()].flat());
      return claimed?.has(key) === true || transaction.buffered(key) !== undefined;
    };
    let count = 0;
    for (const row of rows) {
      const keys = this.uniqueKeys(row);
      if (keys.some(isTaken)) break;
      for (const { key, index } of keys) {
        claimed?.add(key);
        appendTo(claims, index, key);
      }
      count++;
    }
    try {
      for (const keys of claims.values())
        await transaction.lockKeys(keys, { forUpdateTs, waitTimeoutMs: 0, shouldNotExist: true, returnValues: true });
      return count;
    } catch (error) {
      if (!(error instanceof TransactionError) || !KEY_CONFLICT_ERRORS.has(error.kind)) throw error;
      return 0;
    }
  }

  /** Writes a row whose unique keys are locked. */
  put(session: WriteSession, row: NewRow): ValueOrPromise<void> {
    const { transaction, zone } = session;
    const order = this.#beginRowChange(session, 'insert');
    this.#changeRecord(session, row.key, this.codec.encodeRow(row.values, zone), order);
    for (const { key, value } of row.entries) transaction.put(key, value);
    this.note(transaction, row.handle);
    return this.#changeFulltextEntries(session, undefined, row);
  }

  /** Counts the change, and returns its order number. */
  #beginRowChange(session: WriteSession, operation: RowOperation): StatementOrder {
    session.statement.usage.countChangedRow(this.table, operation);
    if (this.#isTemporary) return 0;
    const order = session.nextWriteSequence();
    if (this.codec.dependsOnZone) session.recordTimeZone();
    return order;
  }

  #changeRecord(session: WriteSession, key: Key, value: Uint8Array | undefined, order: StatementOrder): void {
    session.writeRecord(key, value, order);
    if (this.#hasNonTemporaryIndexes) session.statement.transaction.noteWrite?.(this, key);
  }

  /** Rows that are decoded only to be encoded again must not pass through a zone with ambiguous hours. */
  entriesOfRecord(key: Key, value: Uint8Array): ReadonlyMap<Key, Uint8Array> {
    const { codec } = this;
    const handle = codec.handleOf(key);
    const values = codec.rowDecoder().decode(handle, value, UTC);
    const entries = new Map<Key, Uint8Array>();
    const encoded = codec.indexes.map((index) => index.encode(values, handle, UTC));
    for (const entry of [...encoded, ...this.#arrayEntries({ handle, values }, UTC)])
      entries.set(entry.key, entry.value);
    for (const index of codec.texts)
      for (const word of index.keys(values, handle, UTC)) entries.set(word, PLACEHOLDER_ENTRY_VALUE);
    return entries;
  }

  recordKeyOfEntry(index: IndexInfo, key: Key, value: Uint8Array): Key {
    return this.codec.recordKey(this.codec.indexCodec(index).decodeHandle(key, value));
  }

  /** Deletes an index entry of a row that was just changed. */
  #deleteEntry(session: WriteSession, key: Key): void {
    session.transaction.delete(key);
    if (this.#hasNonTemporaryIndexes && this.codec.hasUniqueIndex) session.statement.transaction.noteWrite?.(this, key);
  }

  /** Whether `putWithDeferredCheck` may write rows of the transaction. */
  mayDeferUniqueCheck(session: WriteSession): boolean {
    if (this.#isTemporary || hasLeftovers(this.table) || this.#seeksEqualKeys(session)) return false;
    return session.transaction.insertUnlocked !== undefined;
  }

  /**
   * Writes a row without locking its unique keys. The commit checks them, and fails with a write conflict on a
   * duplicate. Throws that conflict now if an earlier row of the statement has the key.
   */
  putWithDeferredCheck(session: WriteSession, row: NewRow): ValueOrPromise<void> {
    const { transaction, zone } = session;
    const { codec } = this;
    const order = this.#beginRowChange(session, 'insert');
    const record = row.key;
    const value = codec.encodeRow(row.values, zone);
    if (this.codec.hasRowId) transaction.put(record, value, order);
    else if (transaction.insertUnlocked?.(record, value, order) !== undefined) throw keyExistsError(record);
    for (const { key, value, distinct } of row.entries) {
      if (!distinct) transaction.put(key, value);
      else if (transaction.buffered(key) !== undefined) throw keyExistsError(key);
      else transaction.insertUnlocked?.(key, value);
    }
    this.note(transaction, row.handle);
    return this.#changeFulltextEntries(session, undefined, row);
  }

  #changeFulltextEntries(session: WriteSession, before: StoredRow | undefined, after: StoredRow): ValueOrPromise<void> {
    if (this.codec.texts.length === 0) return;
    const steps = this.#writeFulltextEntries(session.transaction, before, after, session.zone);
    return runInSlices(steps, () => yieldOrInterrupt(session.evaluation));
  }

  *#writeFulltextEntries(
    transaction: Transaction,
    before: StoredRow | undefined,
    after: StoredRow | undefined,
    zone: TimeZone,
  ): Steps<void> {
    for (const index of this.codec.texts) yield* index.write(transaction, before, after, zone);
  }

  *#deleteFulltextEntries({ transaction, zone }: WriteSession, rows: readonly StoredRow[]): Steps<void> {
    for (const row of rows) yield* this.#writeFulltextEntries(transaction, row, undefined, zone);
  }

  /** Backfills the FULLTEXT entries of an existing row. */
  *addFulltextEntries(transaction: Transaction, index: IndexInfo, row: StoredRow, zone: TimeZone): Steps<void> {
    yield* this.codec.texts.find((text) => text.index.id === index.id)?.write(transaction, undefined, row, zone) ?? [];
  }

  /** Records the row change for an online table copy, and orders it after the entries that an index backfill writes. */
  note(transaction: Transaction, handle: Handle): void {
    if (this.codec.isBeingIndexed) transaction.allowConcurrentWriters?.();
    const key = this.codec.changeLogKey(handle, transaction.startTs);
    if (key !== undefined) transaction.put(key, CHANGE_LOG_MARKER_VALUE);
  }

  /** Deletes a row from a shadow table that no statement can see yet. */
  deleteShadowRow(
    transaction: Transaction,
    row: StoredRow,
    zone: TimeZone,
    yieldPoint: YieldPoint,
  ): ValueOrPromise<void> {
    transaction.delete(this.codec.recordKey(row.handle));
    for (const key of this.#entryKeys(row, zone)) transaction.delete(key);
    return runInSlices(this.#writeFulltextEntries(transaction, row, undefined, zone), yieldPoint);
  }

  #entryKeys(row: StoredRow, zone: TimeZone): readonly Key[] {
    const keys = this.codec.indexes.map((index) => index.encodeKey(row.values, row.handle, zone));
    for (const { key } of this.#arrayEntries(row, zone)) keys.push(key);
    return keys;
  }

  /** Backfills an existing row's entry in a new index. Throws error 1062. */
  async addEntry(transaction: Transaction, index: IndexCodec, row: StoredRow, zone: TimeZone): Promise<void> {
    const { key, value, distinct } = index.encode(row.values, row.handle, zone);
    const existing = distinct ? await valueAt(transaction, key) : undefined;
    if (existing !== undefined && index.decodeHandle(key, existing) !== row.handle) throw this.dupEntry(row, index);
    transaction.put(key, value);
  }

  /**
   * Locks the unique keys that the update takes and gives up. `before` is already locked. Throws error 1062 on a
   * duplicate.
   */
  lockChangedKeys(session: WriteSession, before: StoredRow, after: StoredRow): ValueOrPromise<RowChange> {
    const { zone } = session;
    const moves = before.handle !== after.handle;
    const entries: IndexEntryChange[] = [];
    const given: Key[] = [];
    const taken: UniqueKey[] = [];
    if (moves) taken.push({ key: this.codec.recordKey(after.handle), index: undefined });
    for (const index of this.codec.indexes) {
      if (!moves && !touchesIndex(index, before.values, after.values)) continue;
      const old = index.encodeKey(before.values, before.handle, zone);
      const next = index.encode(after.values, after.handle, zone);
      entries.push({ before: old, after: next });
      if (!index.index.unique) continue;
      const isDistinct = index.index.columns.every(
        ({ columnOffset }) => (before.values[columnOffset] ?? null) !== null,
      );
      if (isDistinct && session.transaction.buffered(old) === undefined) given.push(old);
      if (next.distinct && next.key !== old) taken.push({ key: next.key, index });
    }
    for (const index of this.codec.fading) {
      if (!moves && !touchesIndex(index, before.values, after.values)) continue;
      entries.push({ before: index.encodeKey(before.values, before.handle, zone), after: undefined });
    }
    const change: RowChange = { before, after, entries };
    if (this.codec.arrays.length > 0) this.#updateMultiValuedEntries(session, change, { entries, given, taken });
    if (given.length === 0 && taken.length === 0 && !this.#seeksEqualKeys(session)) return change;
    const locked = given.length === 0 ? undefined : this.#lock(session, given);
    const claim = (keys: readonly UniqueKey[]) => chain(this.#lockUniqueKeys(session, after, keys), () => change);
    if (!this.#seeksEqualKeys(session)) return chain(locked, () => claim(taken));
    return chain(locked, () => this.#withEqualKeys(session, taken, after, before).then(claim));
  }

  /** Adds the entry changes for array elements that are added, removed or point to a new handle. */
  #updateMultiValuedEntries(
    { zone, transaction }: WriteSession,
    { before, after }: RowChange,
    into: { readonly entries: IndexEntryChange[]; readonly given: Key[]; readonly taken: UniqueKey[] },
  ): void {
    const old = new Map(this.#arrayEntries(before, zone).map((entry) => [entry.key, entry]));
    const leave = ({ key, distinct }: MultiValuedIndexEntry, next: MultiValuedIndexEntry | undefined): void => {
      into.entries.push({ before: key, after: next });
      if (distinct && transaction.buffered(key) === undefined) into.given.push(key);
    };
    for (const next of this.#arrayEntries(after, zone)) {
      const same = old.get(next.key);
      old.delete(next.key);
      if (same === undefined) {
        into.entries.push({ before: undefined, after: next });
        if (next.distinct) into.taken.push({ key: next.key, index: next.index });
      } else if (!same.value.equals(next.value)) leave(same, next);
    }
    for (const entry of old.values()) leave(entry, undefined);
  }

  /**
   * Writes an update whose keys are locked. If the handle changes, both records get the same order number, because they
   * are one change.
   */
  replace(session: WriteSession, { before, after, entries }: RowChange): ValueOrPromise<void> {
    const { transaction, zone } = session;
    const order = this.#beginRowChange(session, 'update');
    if (before.handle !== after.handle)
      this.#changeRecord(session, this.codec.recordKey(before.handle), undefined, order);
    this.#changeRecord(session, this.codec.recordKey(after.handle), this.codec.encodeRow(after.values, zone), order);
    this.note(transaction, after.handle);
    if (before.handle !== after.handle) this.note(transaction, before.handle);
    for (const { before: old, after: next } of entries) {
      if (old !== undefined && old !== next?.key) this.#deleteEntry(session, old);
      if (next !== undefined) transaction.put(next.key, next.value);
    }
    return this.#changeFulltextEntries(session, before, after);
  }

  /** Deletes the already locked rows from position `first` on, in batches. */
  remove(session: WriteSession, rows: readonly StoredRow[], first = 0): ValueOrPromise<void> {
    for (let at = first; at < rows.length; at += KEYS_PER_LOCK_REQUEST) {
      const next = at + KEYS_PER_LOCK_REQUEST;
      const some = rows.length <= KEYS_PER_LOCK_REQUEST ? rows : rows.slice(at, next);
      const removed = this.#removeBatch(session, some);
      if (next >= rows.length) return removed;
      const pending = isPromise(removed) ? removed : session.evaluation.yieldIfDue?.();
      if (pending !== undefined) return pending.then(() => this.remove(session, rows, next));
    }
  }

  #removeBatch(session: WriteSession, rows: readonly StoredRow[]): ValueOrPromise<void> {
    const keys = this.codec.hasUniqueIndex ? rows.flatMap((row) => this.uniqueKeysToLock(session, row)) : [];
    const locked = keys.length === 0 ? undefined : this.#lock(session, keys);
    return chain(locked, () => {
      for (const row of rows) this.#deleteRow(session, row);
      session.evaluation.checkInterrupted();
      if (this.codec.texts.length === 0) return undefined;
      return runInSlices(this.#deleteFulltextEntries(session, rows), () => yieldOrInterrupt(session.evaluation));
    });
  }

  #deleteRow(session: WriteSession, row: StoredRow): void {
    const { transaction, zone } = session;
    const order = this.#beginRowChange(session, 'delete');
    this.#changeRecord(session, this.codec.recordKey(row.handle), undefined, order);
    this.note(transaction, row.handle);
    for (const key of this.#entryKeys(row, zone)) this.#deleteEntry(session, key);
    for (const index of this.codec.fading) transaction.delete(index.encodeKey(row.values, row.handle, zone));
  }

  /**
   * Returns the row's current values, which a cascade or another target of the statement may have changed since it was
   * read. Returns undefined if it was deleted.
   */
  currentRow(session: WriteSession, row: StoredRow): StoredRow | undefined {
    const value = session.transaction.buffered(this.codec.recordKey(row.handle));
    if (value === undefined) return row;
    return value === null ? undefined : this.decode(session, row.handle, value);
  }

  /**
   * Returns the rows that conflict with `row`, one per unique key or only the first, for IGNORE, REPLACE and ON
   * DUPLICATE KEY UPDATE. Keys are checked in index order, primary key first, and stay locked. With `isKept` the caller
   * does not change a conflicting row, so its key gets a shared lock.
   */
  async conflicts(
    session: WriteSession,
    row: NewRow,
    { all, isKept }: { readonly all: boolean; readonly isKept: boolean },
  ): Promise<UniqueKeyConflict[]> {
    const { transaction, locks } = session;
    const mayShare = isKept && locks.hasSharedLocks && !this.#isTemporary && !hasLeftovers(this.table);
    const read = mayShare ? lockNewOrShareExisting : lockAndRead;
    const conflicts: UniqueKeyConflict[] = [];
    // Each element of an array may conflict with another row.
    const hasUniqueArray = this.codec.arrays.some(({ index }) => index.unique);
    const lastUnique = hasUniqueArray ? null : this.codec.indexes.findLast(({ index }) => index.unique);
    const own = this.uniqueKeys(row);
    const keys = this.#seeksEqualKeys(session) ? await this.#withEqualKeys(session, own, row) : own;
    for (const [position, { key, index }] of keys.entries()) {
      const buffered = transaction.buffered(key);
      const value = buffered === undefined ? await read(locks, key) : buffered;
      if (value === undefined || value === null || index?.isLeftover?.(value) === true) continue;
      const handle = index === undefined ? this.codec.handleOf(key) : index.decodeHandle(key, value);
      // An index that is still being built may yet be rolled back, so it must not cause a row to be replaced or
      // updated.
      const isUnfinished = index !== undefined && index.index.state !== 'public';
      if (isUnfinished && conflicts.some((conflict) => conflict.handle === handle)) continue;
      if (isUnfinished) throw this.dupEntry(row, index);
      const record = index === undefined && read === lockAndRead ? value : undefined;
      conflicts.push({
        handle,
        index: index?.index,
        record,
        isLast: index === lastUnique && position === keys.length - 1,
        error: () => this.dupEntry(row, index),
      });
      if (!all) break;
    }
    return conflicts;
  }

  /** Like `read`, for the row of a conflict. */
  readConflict(
    session: WriteSession,
    { handle, record }: UniqueKeyConflict,
    failsIfChanged = false,
  ): ValueOrPromise<StoredRow | undefined> {
    if (record === undefined) return this.read(session, handle, failsIfChanged);
    return this.currentRow(session, this.decode(session, handle, record));
  }

  /** Locks and reads the row at `handle`. Returns undefined if it does not exist. */
  read(session: WriteSession, handle: Handle, failsIfChanged = false): ValueOrPromise<StoredRow | undefined> {
    const key = this.codec.recordKey(handle);
    const buffered = session.transaction.buffered(key);
    if (buffered !== undefined) return buffered === null ? undefined : this.decode(session, handle, buffered);
    const locked = session.transaction.lockKeys([key], {
      forUpdateTs: session.forUpdateTs,
      waitTimeoutMs: session.waitTimeoutMs,
      returnValues: true,
      failsIfChanged,
      onlyIfExists: !session.locks.locksGaps || session.locks.hasSharedLocks,
    });
    return chain(locked, ({ values }) => {
      const value = values.get(key);
      return value === undefined ? undefined : this.decode(session, handle, value);
    });
  }

  decode(session: WriteSession, handle: Handle, value: Uint8Array): StoredRow {
    return { handle, values: this.codec.rowDecoder().decode(handle, value, session.zone) };
  }

  /** Returns the row's unique keys in the order in which they are checked, with the record key first. */
  uniqueKeys(row: NewRow): UniqueKey[] {
    const keys: UniqueKey[] = [];
    if (!this.codec.hasRowId) keys.push({ key: row.key, index: undefined });
    if (!this.codec.hasUniqueIndex) return keys;
    for (let i = 0; i < row.entries.length; i++) {
      const entry = row.entries[i] as IndexEntry;
      if (entry.distinct)
        keys.push({ key: entry.key, index: this.codec.indexes[i] ?? (entry as MultiValuedIndexEntry).index });
    }
    if (!this.codec.hasCheckOrder) return keys;
    return keys.sort((left, right) => (left.index?.index.checkOrder ?? 0) - (right.index?.index.checkOrder ?? 0));
  }

  /**
   * Returns the unique index keys that deleting `row` removes, except those that the transaction has already written.
   */
  uniqueKeysToLock(session: WriteSession, row: StoredRow): Key[] {
    const keys: Key[] = [];
    for (const index of this.codec.indexes) {
      if (!index.index.unique) continue;
      const entry = index.encode(row.values, row.handle, session.zone);
      if (entry.distinct && session.transaction.buffered(entry.key) === undefined) keys.push(entry.key);
    }
    for (const { key, distinct } of this.#arrayEntries(row, session.zone))
      if (distinct && session.transaction.buffered(key) === undefined) keys.push(key);
    return keys;
  }

  #lock(session: WriteSession, keys: readonly Key[]): ValueOrPromise<unknown> {
    const { transaction, forUpdateTs, waitTimeoutMs } = session;
    return transaction.lockKeys(keys, { forUpdateTs, waitTimeoutMs });
  }

  /** Locks the keys and makes sure that no row has them. */
  #lockUniqueKeys(session: WriteSession, row: StoredRow, keys: readonly UniqueKey[]): ValueOrPromise<void> {
    if (hasLeftovers(this.table) && keys.some(({ index }) => index?.isLeftover !== undefined))
      return this.#lockAmongLeftovers(session, row, keys);
    const open: Key[] = [];
    for (const [i, { key, index }] of keys.entries()) {
      const buffered = session.transaction.buffered(key);
      if (buffered === undefined) open.push(key);
      else if (buffered !== null) {
        // A row of this transaction has the key, but a duplicate on an earlier key is reported first.
        const earlier = open.length === 0 ? undefined : this.#lockUniqueKeys(session, row, keys.slice(0, i));
        return chain(earlier, () => {
          throw this.dupEntry(row, index);
        });
      }
    }
    if (open.length === 0) return;
    const fail = (error: unknown): ValueOrPromise<void> => {
      if (!(error instanceof TransactionError)) throw error;
      // The key is newer than the transaction. Running the whole statement again would repeat its side effects.
      if (error.kind === 'write-conflict' && session.locks.isStale)
        return chain(session.locks.refreshForUpdateTs(), () => this.#lockUniqueKeys(session, row, keys));
      if (error.kind !== 'key-exists') throw error;
      const taken = keys.find(({ key }) => key === error.key) ?? keys.find(({ key }) => open.includes(key));
      return chain(taken && shareLockDuplicate(session, taken.key), () => {
        throw this.dupEntry(row, taken?.index);
      });
    };
    try {
      const locked = session.transaction.lockKeys(open, {
        forUpdateTs: session.forUpdateTs,
        waitTimeoutMs: session.waitTimeoutMs,
        shouldNotExist: true,
        returnValues: true,
        intentsFor: session.locks.intentsFor,
      });
      return locked instanceof Promise ? locked.then(() => undefined, fail) : undefined;
    } catch (error) {
      return fail(error);
    }
  }

  /** Like `#lockUniqueKeys`, where an existing key is free if its row was in a removed partition. */
  async #lockAmongLeftovers(session: WriteSession, row: StoredRow, keys: readonly UniqueKey[]): Promise<void> {
    for (const { key, index } of keys) {
      if (index?.isLeftover === undefined) {
        await this.#lockUniqueKeys(session, row, [{ key, index }]);
        continue;
      }
      if (session.locks.isStale) await session.locks.refreshForUpdateTs();
      const buffered = session.transaction.buffered(key);
      const value = buffered === undefined ? await lockAndRead(session.locks, key) : buffered;
      if (value !== undefined && value !== null && !index.isLeftover(value)) throw this.dupEntry(row, index);
    }
  }

  /** Returns error 1062 for a key of `row`. An undefined `index` means the record key. */
  dupEntry(row: StoredRow, index: IndexCodec | undefined): SqlError {
    const { table } = this;
    const key = index?.index ?? table.indexes.find(({ primary }) => primary);
    return sqlErrors.dupEntry(this.#keyText(row, key?.columns ?? []), `${table.name}.${key?.name ?? 'PRIMARY'}`);
  }

  #keyText(row: StoredRow, parts: IndexInfo['columns']): string {
    return parts
      .map(({ columnOffset, prefixLength }) => {
        const value = row.values[columnOffset] ?? null;
        if (value === null) return 'NULL';
        const type = this.table.columns[columnOffset]?.type as FieldType;
        const whole = valueFormatterOf(type)(value);
        // MySQL omits the padding of a BINARY value.
        const text = type.name === 'binary' ? whole.replace(/(?<!^)\0+$/, '') : whole;
        const part = prefixLength < 0 ? text : takeCodePoints(text, prefixLength);
        return type.class === 'bytes' || type.name === 'bit' ? escapeUnprintableBytes(part) : part;
      })
      .join('-');
  }
}

function keyExistsError(key: Key): TransactionError {
  return new TransactionError('write-conflict', 'an earlier row of the statement has the same unique key', key);
}

export function touchesIndex(index: IndexCodec, before: readonly Datum[], after: readonly Datum[]): boolean {
  return index.index.columns.some(
    ({ columnOffset }) => !isSameValue(before[columnOffset] ?? null, after[columnOffset] ?? null),
  );
}
