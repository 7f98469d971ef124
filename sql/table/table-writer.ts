/**
 * Row changes as key-value changes: the record, the entries of all indexes, and the duplicate checks that unique keys
 * demand. Every unique key that a row takes is locked before it is written, on its newest version, so that a duplicate
 * is found by the lock and never at commit. So is every unique key that a row gives up: who wants it waits until that is
 * decided, and the commit never meets somebody's lock on a key that it writes.
 */

import { chain, isPromise, type Key, type ValueOrPromise } from '../../base/index.ts';
import {
  type Datum,
  type FieldType,
  findTimeZone,
  type Handle,
  type IndexCodec,
  type IndexEntry,
  type IndexInfo,
  type SqlError,
  sqlErrors,
  type TableInfo,
  type TimeZone,
  takeCodePoints,
  textFunction,
} from '../../engine/index.ts';
import {
  type StatementOrder,
  type Transaction,
  TransactionError,
  type TransactionErrorKind,
} from '../../tikv-lite/index.ts';
import { isTemporaryTable } from '../catalog/temporary-ids.ts';
import type { ArrayEntry } from './array-index.ts';
import { isSameValue, type StoredRow } from './stored-row.ts';
import { type TableCodec, tableCodec } from './table-codec.ts';
import { WORD_VALUE } from './word-index.ts';
import { KEYS_PER_LOCK, type WriteSession } from './write-session.ts';

/** A row on its way into the table: its entries, one per index of the codec and then its `ArrayEntry`s, are encoded once. */
export interface NewRow extends StoredRow {
  readonly entries: readonly IndexEntry[];
}

/** A row on its way to its new form. */
export interface RowChange {
  readonly before: StoredRow;
  readonly after: StoredRow;
  /** Entries that are written: those whose columns changed, all of them where the row moves. */
  readonly entries: readonly EntryChange[];
}

interface EntryChange {
  /** Undefined: an element that the array did not have. */
  readonly before: Key | undefined;
  /** Undefined: the index takes no new entries, or the element is gone. */
  readonly after: IndexEntry | undefined;
}

/** A unique key that a row takes. */
interface UniqueKey {
  readonly key: Key;
  /** Undefined: the record key. */
  readonly index: IndexCodec | undefined;
}

/** Another row that has a unique key of a row to be written. */
export interface Conflict {
  readonly handle: Handle;
  /** The table has no unique key behind this one. */
  readonly isLast: boolean;
  /** 1062 for that key. */
  error(): SqlError;
}

const NO_ENTRIES: readonly ArrayEntry[] = [];
const NOTE = new Uint8Array([1]);
/** Rows that are decoded only to be encoded again must not pass through a zone with ambiguous hours. */
const UTC = findTimeZone('+00:00') as TimeZone;

/** Another transaction's lock, or a row. */
const IN_THE_WAY: ReadonlySet<TransactionErrorKind> = new Set(['key-exists', 'lock-not-available']);

/** What is there for the transaction, and for those that it goes behind. */
async function valueAt(transaction: Transaction, key: Key): Promise<Uint8Array | undefined> {
  const buffered = transaction.buffered(key);
  return buffered === undefined ? await transaction.get(key) : (buffered ?? undefined);
}

export class TableWriter {
  readonly table: TableInfo;
  readonly codec: TableCodec;
  readonly #hasRowId: boolean;
  /** Nobody else hears of the changes of temporary tables. */
  readonly #isOwn: boolean;
  /** It has indexes, and other sessions write them, too. */
  readonly #hasSharedIndexes: boolean;

  constructor(table: TableInfo) {
    this.table = table;
    this.codec = tableCodec(table);
    this.#hasRowId = !table.pkIsHandle && !table.isCommonHandle;
    this.#isOwn = isTemporaryTable(table);
    const { indexes, arrays, texts } = this.codec;
    this.#hasSharedIndexes = !this.#isOwn && indexes.length + arrays.length + texts.length > 0;
  }

  encode(session: WriteSession, row: StoredRow): NewRow {
    const { handle, values } = row;
    const entries = this.codec.indexes.map((index) => index.encode(values, handle, session.zone));
    if (this.codec.arrays.length === 0) return { handle, values, entries };
    return { handle, values, entries: [...entries, ...this.#arrayEntries(row, session.zone)] };
  }

  #arrayEntries({ values, handle }: StoredRow, zone: TimeZone): readonly ArrayEntry[] {
    const { arrays } = this.codec;
    return arrays.length === 0 ? NO_ENTRIES : arrays.flatMap((array) => array.entries(values, handle, zone));
  }

  /** Locks the unique keys of the row. Throws 1062 when one is taken. */
  claim(session: WriteSession, row: NewRow): ValueOrPromise<void> {
    return this.#claim(session, row, this.#uniqueKeys(row));
  }

  /**
   * Tries to claim the keys of the first rows together, index by index, without waiting: as many rows as have keys that no
   * other of them and no row of this transaction has. Answers how many have their keys now, so that `put` may write them.
   * When somebody is in the way that is none, and inserting them one by one finds out who; keys of later rows that were
   * free stay locked then.
   */
  async claimAhead(session: WriteSession, rows: readonly NewRow[]): Promise<number> {
    const { transaction, forUpdateTs } = session;
    const claims = new Map<IndexCodec | undefined, Key[]>();
    const claimed = new Set<Key>();
    let count = 0;
    for (const row of rows) {
      const keys = this.#uniqueKeys(row);
      if (keys.some(({ key }) => claimed.has(key) || transaction.buffered(key) !== undefined)) break;
      for (const { key, index } of keys) {
        claimed.add(key);
        const others = claims.get(index);
        if (others === undefined) claims.set(index, [key]);
        else others.push(key);
      }
      count++;
    }
    try {
      for (const keys of claims.values())
        await transaction.lockKeys(keys, { forUpdateTs, waitTimeoutMs: 0, shouldNotExist: true, returnValues: true });
      return count;
    } catch (error) {
      if (!(error instanceof TransactionError) || !IN_THE_WAY.has(error.kind)) throw error;
      return 0;
    }
  }

  /** Writes a row whose keys are claimed. */
  put(session: WriteSession, row: NewRow): void {
    const { transaction, zone } = session;
    const order = this.#isOwn ? 0 : session.nextOrder();
    this.#changeRecord(session, row.handle, this.codec.encodeRow(row.values, zone), order);
    for (const { key, value } of row.entries) transaction.put(key, value);
    this.#putWords(transaction, row, zone);
    this.note(transaction, row.handle);
  }

  #changeRecord(session: WriteSession, handle: Handle, value: Uint8Array | undefined, order: StatementOrder): void {
    const key = this.codec.recordKey(handle);
    session.change(key, value, order);
    if (this.#hasSharedIndexes) session.statement.transaction.noteWrite?.(this, key);
  }

  entriesOfRecord(key: Key, value: Uint8Array): ReadonlyMap<Key, Uint8Array> {
    const { codec } = this;
    const handle = codec.handleOf(key);
    const values = codec.rowDecoder().decode(handle, value, UTC);
    const entries = new Map<Key, Uint8Array>();
    const encoded = codec.indexes.map((index) => index.encode(values, handle, UTC));
    for (const entry of [...encoded, ...this.#arrayEntries({ handle, values }, UTC)])
      entries.set(entry.key, entry.value);
    for (const index of codec.texts) for (const word of index.keys(values, handle, UTC)) entries.set(word, WORD_VALUE);
    return entries;
  }

  /** Whether `putUnclaimed` may write rows of the transaction. */
  maySkipClaims({ transaction }: WriteSession): boolean {
    return !this.#isOwn && transaction.insertUnlocked !== undefined;
  }

  /**
   * Writes a row whose keys nobody has claimed: whether they are free is found out by the commit, which ends in a conflict
   * where they are not. Throws one where an earlier row of the statement has such a key.
   */
  putUnclaimed(session: WriteSession, row: NewRow): void {
    const { transaction, zone } = session;
    const { codec } = this;
    const order = session.nextOrder();
    const record = codec.recordKey(row.handle);
    const value = codec.encodeRow(row.values, zone);
    if (this.#hasRowId) transaction.put(record, value, order);
    else if (transaction.insertUnlocked?.(record, value, order) !== undefined) throw isTaken(record);
    for (const { key, value, distinct } of row.entries) {
      if (!distinct) transaction.put(key, value);
      else if (transaction.buffered(key) !== undefined) throw isTaken(key);
      else transaction.insertUnlocked?.(key, value);
    }
    this.#putWords(transaction, row, zone);
    this.note(transaction, row.handle);
  }

  #putWords(transaction: Transaction, { values, handle }: StoredRow, zone: TimeZone): void {
    for (const index of this.codec.texts)
      for (const key of index.keys(values, handle, zone)) transaction.put(key, WORD_VALUE);
  }

  #deleteWords(transaction: Transaction, { values, handle }: StoredRow, zone: TimeZone): void {
    for (const index of this.codec.texts) for (const key of index.keys(values, handle, zone)) transaction.delete(key);
  }

  /** The words that only one of the two forms of a row has, or has as often. */
  #replaceWords(transaction: Transaction, before: StoredRow, after: StoredRow, zone: TimeZone): void {
    for (const index of this.codec.texts) {
      if (before.handle === after.handle && !index.touches(before.values, after.values)) continue;
      const gone = new Set(index.keys(before.values, before.handle, zone));
      for (const key of index.keys(after.values, after.handle, zone))
        if (!gone.delete(key)) transaction.put(key, WORD_VALUE);
      for (const key of gone) transaction.delete(key);
    }
  }

  /** The entries of a row that is older than the index. */
  addWords(transaction: Transaction, index: IndexInfo, row: StoredRow, zone: TimeZone): void {
    const words = this.codec.texts.find((text) => text.index.id === index.id);
    for (const key of words?.keys(row.values, row.handle, zone) ?? []) transaction.put(key, WORD_VALUE);
  }

  /** Tells whoever copies the table that the row has changed, and gets the change above what is put into a new index. */
  note(transaction: Transaction, handle: Handle): void {
    if (this.codec.isBeingIndexed) transaction.shareKeys?.();
    const key = this.codec.noteKey(handle, transaction.startTs);
    if (key !== undefined) transaction.put(key, NOTE);
  }

  /** Takes a row out of a copy that no statement knows yet. */
  erase(transaction: Transaction, row: StoredRow, zone: TimeZone): void {
    transaction.delete(this.codec.recordKey(row.handle));
    for (const index of this.codec.indexes) transaction.delete(index.encodeKey(row.values, row.handle, zone));
    for (const { key } of this.#arrayEntries(row, zone)) transaction.delete(key);
    this.#deleteWords(transaction, row, zone);
  }

  /**
   * Writes a row of a copy that no statement knows yet: its keys are looked at, not locked. It is no change of a row, so it
   * has no number either. Throws 1062.
   */
  async copy(transaction: Transaction, row: StoredRow, zone: TimeZone): Promise<void> {
    const record = this.codec.recordKey(row.handle);
    if (!this.#hasRowId && (await valueAt(transaction, record)) !== undefined) throw this.dupEntry(row, undefined);
    transaction.put(record, this.codec.encodeRow(row.values, zone));
    for (const index of this.codec.indexes) await this.addEntry(transaction, index, row, zone);
    for (const entry of this.#arrayEntries(row, zone)) await this.#addEncoded(transaction, entry.index, row, entry);
    this.#putWords(transaction, row, zone);
  }

  /** The entry in an index that is younger than the row. Throws 1062. */
  addEntry(transaction: Transaction, index: IndexCodec, row: StoredRow, zone: TimeZone): Promise<void> {
    return this.#addEncoded(transaction, index, row, index.encode(row.values, row.handle, zone));
  }

  async #addEncoded(transaction: Transaction, index: IndexCodec, row: StoredRow, entry: IndexEntry): Promise<void> {
    const { key, value, distinct } = entry;
    const existing = distinct ? await valueAt(transaction, key) : undefined;
    if (existing !== undefined && index.decodeHandle(key, existing) !== row.handle) throw this.dupEntry(row, index);
    transaction.put(key, value);
  }

  /** `before` is locked. Locks the unique keys that it takes and gives up. Throws 1062 when one is taken. */
  claimChange(session: WriteSession, before: StoredRow, after: StoredRow): ValueOrPromise<RowChange> {
    const { zone } = session;
    const moves = before.handle !== after.handle;
    const entries: EntryChange[] = [];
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
    if (this.codec.arrays.length > 0) this.#changeElements(session, change, { entries, given, taken });
    if (given.length === 0 && taken.length === 0) return change;
    const locked = given.length === 0 ? undefined : this.#lock(session, given);
    return chain(locked, () => chain(this.#claim(session, after, taken), () => change));
  }

  /** Adds the entries of elements that come, go, or lead elsewhere. */
  #changeElements(
    { zone, transaction }: WriteSession,
    { before, after }: RowChange,
    into: { readonly entries: EntryChange[]; readonly given: Key[]; readonly taken: UniqueKey[] },
  ): void {
    const old = new Map(this.#arrayEntries(before, zone).map((entry) => [entry.key, entry]));
    const leave = ({ key, distinct }: ArrayEntry, next: ArrayEntry | undefined): void => {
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

  /** Writes a change whose keys are claimed. Where the row moves, both records have one number: it is one change. */
  replace(session: WriteSession, { before, after, entries }: RowChange): void {
    const { transaction, zone } = session;
    const order = this.#isOwn ? 0 : session.nextOrder();
    if (before.handle !== after.handle) this.#changeRecord(session, before.handle, undefined, order);
    this.#changeRecord(session, after.handle, this.codec.encodeRow(after.values, zone), order);
    this.note(transaction, after.handle);
    if (before.handle !== after.handle) this.note(transaction, before.handle);
    for (const { before: old, after: next } of entries) {
      if (old !== undefined && old !== next?.key) transaction.delete(old);
      if (next !== undefined) transaction.put(next.key, next.value);
    }
    if (this.codec.texts.length > 0) this.#replaceWords(transaction, before, after, zone);
  }

  /** The rows are locked. Goes through them a few at a time. */
  remove(session: WriteSession, rows: readonly StoredRow[]): ValueOrPromise<void> {
    return this.#removeFrom(session, rows, 0);
  }

  #removeFrom(session: WriteSession, rows: readonly StoredRow[], first: number): ValueOrPromise<void> {
    for (let at = first; at < rows.length; at += KEYS_PER_LOCK) {
      const next = at + KEYS_PER_LOCK;
      const some = rows.length <= KEYS_PER_LOCK ? rows : rows.slice(at, next);
      const removed = this.#removeTogether(session, some);
      if (next >= rows.length) return removed;
      const pending = isPromise(removed) ? removed : session.evaluation.yieldIfDue?.();
      if (pending !== undefined) return pending.then(() => this.#removeFrom(session, rows, next));
    }
  }

  #removeTogether(session: WriteSession, rows: readonly StoredRow[]): ValueOrPromise<void> {
    const keys = this.codec.hasUniqueIndex ? rows.flatMap((row) => this.#heldKeys(session, row)) : [];
    const locked = keys.length === 0 ? undefined : this.#lock(session, keys);
    return chain(locked, () => {
      for (const row of rows) this.#deleteRow(session, row);
      session.evaluation.checkInterrupted();
    });
  }

  #deleteRow(session: WriteSession, row: StoredRow): void {
    const { transaction, zone } = session;
    const order = this.#isOwn ? 0 : session.nextOrder();
    this.#changeRecord(session, row.handle, undefined, order);
    this.note(transaction, row.handle);
    for (const index of this.codec.indexes) {
      transaction.delete(index.encodeKey(row.values, row.handle, zone));
    }
    for (const index of this.codec.fading) {
      transaction.delete(index.encodeKey(row.values, row.handle, zone));
    }
    for (const { key } of this.#arrayEntries(row, zone)) transaction.delete(key);
    this.#deleteWords(transaction, row, zone);
  }

  /**
   * The row as the statement has left it so far, where it may have been changed since it was read: by a cascade, or as the row
   * of another table of the statement. Undefined when it is gone.
   */
  current(session: WriteSession, row: StoredRow): StoredRow | undefined {
    const value = session.transaction.buffered(this.codec.recordKey(row.handle));
    if (value === undefined) return row;
    return value === null ? undefined : this.#decode(session, row.handle, value);
  }

  /**
   * The rows that stand in the way of `row`, one per unique key, or only the first. For IGNORE, REPLACE and ON
   * DUPLICATE KEY UPDATE. In the order of the indexes, primary key first; what was looked at is locked.
   */
  async conflicts(session: WriteSession, row: NewRow, { all }: { readonly all: boolean }): Promise<Conflict[]> {
    const { transaction, forUpdateTs, waitTimeoutMs, readsMore } = session;
    const locking = { forUpdateTs, waitTimeoutMs, returnValues: true, failsIfChanged: readsMore };
    const conflicts: Conflict[] = [];
    // A row may meet another one with each element of an array.
    const hasUniqueArray = this.codec.arrays.some(({ index }) => index.unique);
    const lastUnique = hasUniqueArray ? null : this.codec.indexes.findLast(({ index }) => index.unique);
    for (const { key, index } of this.#uniqueKeys(row)) {
      const buffered = transaction.buffered(key);
      const value = buffered === undefined ? (await transaction.lockKeys([key], locking)).values.get(key) : buffered;
      if (value === undefined || value === null) continue;
      const handle = index === undefined ? this.codec.handleOf(key) : index.decodeHandle(key, value);
      // An index that is still being made may be given up again: no row goes or changes on its account.
      const isUnfinished = index !== undefined && index.index.state !== 'public';
      if (isUnfinished && conflicts.some((conflict) => conflict.handle === handle)) continue;
      if (isUnfinished) throw this.dupEntry(row, index);
      conflicts.push({ handle, isLast: index === lastUnique, error: () => this.dupEntry(row, index) });
      if (!all) break;
    }
    return conflicts;
  }

  /** The row at `handle`, read after locking it; undefined when it is gone. */
  read(session: WriteSession, handle: Handle, failsIfChanged = false): ValueOrPromise<StoredRow | undefined> {
    const key = this.codec.recordKey(handle);
    const buffered = session.transaction.buffered(key);
    if (buffered !== undefined) return buffered === null ? undefined : this.#decode(session, handle, buffered);
    const locked = session.transaction.lockKeys([key], {
      forUpdateTs: session.forUpdateTs,
      waitTimeoutMs: session.waitTimeoutMs,
      returnValues: true,
      failsIfChanged,
      onlyIfExists: !session.statement.transaction.locksMissingKeys,
    });
    return chain(locked, ({ values }) => {
      const value = values.get(key);
      return value === undefined ? undefined : this.#decode(session, handle, value);
    });
  }

  #decode(session: WriteSession, handle: Handle, value: Uint8Array): StoredRow {
    return { handle, values: this.codec.rowDecoder().decode(handle, value, session.zone) };
  }

  /** In the order of the indexes, the record key first. */
  #uniqueKeys(row: NewRow): UniqueKey[] {
    const keys: UniqueKey[] = [];
    if (!this.#hasRowId) keys.push({ key: this.codec.recordKey(row.handle), index: undefined });
    if (!this.codec.hasUniqueIndex) return keys;
    for (let i = 0; i < row.entries.length; i++) {
      const entry = row.entries[i] as IndexEntry;
      if (entry.distinct) keys.push({ key: entry.key, index: this.codec.indexes[i] ?? (entry as ArrayEntry).index });
    }
    return keys;
  }

  /** The keys of unique indexes that the end of `row` writes, and that are not written yet. */
  #heldKeys(session: WriteSession, row: StoredRow): Key[] {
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
  #claim(session: WriteSession, row: StoredRow, keys: readonly UniqueKey[]): ValueOrPromise<void> {
    const open: Key[] = [];
    for (const [i, { key, index }] of keys.entries()) {
      const buffered = session.transaction.buffered(key);
      if (buffered === undefined) open.push(key);
      else if (buffered !== null) {
        // A row of this transaction has the key; one that has an earlier key goes first.
        const earlier = open.length === 0 ? undefined : this.#claim(session, row, keys.slice(0, i));
        return chain(earlier, () => {
          throw this.dupEntry(row, index);
        });
      }
    }
    if (open.length === 0) return;
    const fail = (error: unknown): never => {
      if (!(error instanceof TransactionError) || error.kind !== 'key-exists') throw error;
      const taken = keys.find(({ key }) => key === error.key) ?? keys.find(({ key }) => open.includes(key));
      throw this.dupEntry(row, taken?.index);
    };
    try {
      const locked = session.transaction.lockKeys(open, {
        forUpdateTs: session.forUpdateTs,
        waitTimeoutMs: session.waitTimeoutMs,
        shouldNotExist: true,
        returnValues: true,
      });
      return locked instanceof Promise ? locked.then(() => undefined, fail) : undefined;
    } catch (error) {
      fail(error);
    }
  }

  /** 1062 for a key of `row`; undefined: its record key. */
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
        const text = textFunction(this.table.columns[columnOffset]?.type as FieldType)(value);
        return prefixLength < 0 ? text : takeCodePoints(text, prefixLength);
      })
      .join('-');
  }
}

function isTaken(key: Key): TransactionError {
  return new TransactionError('write-conflict', 'an earlier row has the key', key);
}

function touchesIndex(index: IndexCodec, before: readonly Datum[], after: readonly Datum[]): boolean {
  return index.index.columns.some(
    ({ columnOffset }) => !isSameValue(before[columnOffset] ?? null, after[columnOffset] ?? null),
  );
}
