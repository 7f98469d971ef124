/**
 * Copies a table into a hidden new table (the shadow table) for an online ALTER TABLE. Concurrent writers do not write
 * to the copy. They only record the handles of the rows that they change in a change log (`notesId`). A row that does
 * not fit the new definition therefore fails the ALTER TABLE, never the writer.
 *
 * Each page of rows is read at a new timestamp, so it includes all changes logged before that. To catch up, the copier
 * reads the log at some timestamp, deletes the logged rows that it has already copied, and reinserts them as of that
 * timestamp. The copy then equals the table at that timestamp, so a duplicate key in the copy is a real duplicate.
 *
 * The copy may share partitions with the original. Their rows stay where they are, and only get entries in the copy's
 * global indexes. For such a row, the map of handles holds the indexed values, from which the entries can be deleted.
 */

import {
  defined,
  type Key,
  type KeyRange,
  type KvPair,
  keyFromHex,
  keyToHex,
  MIN_KEY,
  nextKey,
  type TableId,
  type Ts,
} from '../../../base/index.ts';
import {
  type Datum,
  decodeIntHandle,
  deriveEvaluation,
  type EvaluationContext,
  type Handle,
  handleOfRecordKey,
  isGlobalIndex,
  physicalIds,
  recordKey,
  recordRange,
  recordRanges,
  SqlError,
  sqlErrors,
  type TableInfo,
  tableIdOfKey,
  yieldOrInterrupt,
} from '../../../engine/index.ts';
import type { Snapshot, Transaction } from '../../../tikv-lite/index.ts';
import { firstPage, firstPair, pagesOf } from '../../metadata/range-scans.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import { GlobalIndexEntries } from '../../schema/table/global-entries.ts';
import type { StoredRow } from '../../schema/table/stored-row.ts';
import { rowHandleFromLogKey, type TableCodec, tableCodec } from '../../schema/table/table-codec.ts';
import { recordRangesFrom } from '../../schema/table/table-scan.ts';
import { TableWriter } from '../../schema/table/table-writer.ts';
import { inCopyTransaction, preservedRowHandle, type RowMapping, TRANSACTION_BYTES } from './backfill.ts';
import type { DdlContext } from './ddl-context.ts';
import { asInsertEvaluation } from './row-mapping.ts';

const PAGE_ROWS = 512;
const PAGE_BYTES = 8 << 20;
const MAX_OPEN_TRANSACTIONS = 3;
/** After this many pages, the copier waits for all commits and reports its position. */
const PAGES_PER_CHECKPOINT = 16;
const DUPLICATE_ENTRY_ERRNO = sqlErrors.dupEntry('', '').errno;

export interface CopiedRows {
  mapping(after: TableInfo, evaluation: EvaluationContext): RowMapping;
  /** The partitions whose rows are left out. */
  readonly dropped?: readonly TableId[];
}

export interface CopyOptions {
  /** The source table as writers see it. */
  readonly from: TableInfo;
  readonly to: TableInfo;
  /** The id of the change log. */
  readonly notesId: TableId;
  /** The id of the map from old to new row handles. Undefined if the handles do not change. */
  readonly handlesId: TableId | undefined;
}

export class TableCopier {
  readonly #catalog: Catalog;
  readonly #evaluation: EvaluationContext;
  readonly #options: CopyOptions;
  /** Converts a row. `number` is the row number on the first copy, and undefined on later ones. */
  readonly #mapRow: (row: readonly Datum[], number: number | undefined) => Datum[];
  readonly #source: TableCodec;
  readonly #target: TableWriter;
  readonly #globalIndexEntries: GlobalIndexEntries;
  /** The key ranges of the source that are read, and those in which the copy has its rows. */
  readonly #sourcePhysicalTableIds: ReadonlySet<TableId>;
  readonly #targetPhysicalTableIds: ReadonlySet<TableId>;
  /** The commits in flight. */
  readonly #pendingCommits = new Map<Transaction, Promise<void>>();
  #failure: { readonly error: unknown } | undefined;
  /** Rows below this key have been copied. Undefined means all rows. */
  #nextKeyToCopy: Key | undefined = MIN_KEY;
  rows = 0;
  /** The hidden row id after which new ones are assigned. */
  lastRowId = 0n;
  /** If true, an earlier copier may have copied rows beyond its last reported position. */
  #isResumed = false;

  constructor({ catalog, statement }: DdlContext, { mapping, dropped = [] }: CopiedRows, options: CopyOptions) {
    const { from, to } = options;
    this.#catalog = catalog;
    this.#evaluation = asInsertEvaluation(statement.evaluation);
    const map = mapping(to, this.#evaluation);
    // A row that is copied again has already raised its warnings.
    const silent = mapping(to, deriveEvaluation(this.#evaluation, { hear: () => undefined }));
    this.#mapRow = (row, number) => (number === undefined ? silent(row, 1) : map(row, number));
    this.#options = options;
    this.#source = tableCodec(from);
    this.#target = new TableWriter(to);
    this.#globalIndexEntries = new GlobalIndexEntries(to);
    this.#targetPhysicalTableIds = new Set(physicalIds(to));
    const skipped = new Set([...dropped, ...(to.indexes.some(isGlobalIndex) ? [] : this.#targetPhysicalTableIds)]);
    this.#sourcePhysicalTableIds = new Set(physicalIds(from).filter((id) => !skipped.has(id)));
  }

  /** Continues the work of an earlier copier from the last position that it reported, if any. */
  async resumeAt(position = ''): Promise<void> {
    this.#isResumed = true;
    this.#nextKeyToCopy = keyFromHex(position);
    const { codec, table } = this.#target;
    // Row ids that are kept may have shard bits, and their counter is carried over.
    if (this.#source.hasRowId || !codec.hasRowId) return;
    const snapshot = this.#catalog.storage.snapshot(await this.#catalog.storage.currentTs());
    for (const range of recordRanges(table)) {
      const last = await firstPair(snapshot, range, true);
      const rowId = last === undefined ? 0n : BigInt(decodeIntHandle(codec.handleOf(last.key)));
      if (rowId > this.lastRowId) this.lastRowId = rowId;
    }
  }

  /**
   * Copies the remaining rows. `reached` receives positions from which a later copier can resume. Throws if a row does
   * not fit, including 1062 for a duplicate.
   */
  async copy(reached: (position: string, rows: number) => Promise<void>): Promise<void> {
    let pages = 0;
    try {
      for (const { start, end } of recordRangesFrom([...this.#sourcePhysicalTableIds], this.#nextKeyToCopy)) {
        this.#nextKeyToCopy = start;
        while (await this.#copyPage({ start: this.#nextKeyToCopy, end })) {
          await yieldOrInterrupt(this.#evaluation);
          if (++pages % PAGES_PER_CHECKPOINT !== 0) continue;
          await this.#awaitCommits();
          await reached(keyToHex(this.#nextKeyToCopy), this.rows);
        }
      }
      this.#nextKeyToCopy = undefined;
    } finally {
      await Promise.all(this.#pendingCommits.values());
    }
    await this.#awaitCommits();
  }

  /** Returns false if the range has no rows. */
  async #copyPage(range: KeyRange): Promise<boolean> {
    // Collected before the timestamp is taken, because a commit in between would not be visible at it.
    const behind = [...this.#pendingCommits.keys()];
    const ts = await this.#catalog.storage.currentTs();
    const scanner = this.#catalog.storage.snapshot(ts).scan(range, { limit: PAGE_ROWS });
    const page = limitPageBytes(await firstPage(scanner, PAGE_ROWS));
    const last = page.at(-1);
    if (last === undefined) return false;
    const isCopied = !this.#isResumed && (await this.#appendPage(ts, behind, page));
    this.#nextKeyToCopy = nextKey(last.key);
    if (!isCopied) {
      await this.#awaitCommits();
      await this.catchUp(page.map(({ key }) => this.#source.handleOf(key)));
    }
    this.rows += page.length;
    return true;
  }

  /**
   * Writes rows that are not in the copy yet. Returns false on a duplicate key, which may belong to a row that has
   * changed since it was copied.
   */
  async #appendPage(ts: Ts, behind: readonly Transaction[], page: readonly KvPair[]): Promise<boolean> {
    const transaction = this.#catalog.storage.begin(ts, {
      mode: 'optimistic',
      maxMemoryBytes: TRANSACTION_BYTES,
      behind,
    });
    try {
      await this.#writeRows(transaction, page, this.rows + 1);
    } catch (error) {
      await transaction.rollback();
      if (error instanceof SqlError && error.errno === DUPLICATE_ENTRY_ERRNO) return false;
      throw error;
    }
    const committed = Promise.resolve(transaction.commit()).then(
      () => void this.#pendingCommits.delete(transaction),
      (error: unknown) => {
        this.#failure ??= { error };
        this.#pendingCommits.delete(transaction);
      },
    );
    this.#pendingCommits.set(transaction, committed);
    while (this.#pendingCommits.size > MAX_OPEN_TRANSACTIONS) await this.#pendingCommits.values().next().value;
    return true;
  }

  /** `firstNumber` is the row number of the first record on the first copy, and undefined on later ones. */
  async #writeRows(transaction: Transaction, records: readonly KvPair[], firstNumber?: number): Promise<void> {
    const shared: StoredRow[] = [];
    for (const [at, { key, value }] of records.entries()) {
      const handle = this.#source.handleOf(key);
      if (this.#isPartitionSharedWithTarget(handle)) shared.push(this.#globalIndexEntries.decode(handle, value));
      else await this.#writeRow(transaction, handle, value, firstNumber === undefined ? undefined : firstNumber + at);
    }
    if (shared.length === 0) return;
    await this.#globalIndexEntries.add(transaction, shared);
    const handlesId = defined(this.#options.handlesId, 'a copy of a partitioned table has a map of handles');
    for (const row of shared) transaction.put(recordKey(handlesId, row.handle), this.#globalIndexEntries.encode(row));
  }

  #isPartitionSharedWithTarget(handle: Handle): boolean {
    return this.#targetPhysicalTableIds.has(this.#physicalTableIdOf(handle));
  }

  #physicalTableIdOf(handle: Handle): TableId {
    const { id, partitioning } = this.#options.from;
    return partitioning === undefined ? id : (tableIdOfKey(this.#source.recordKey(handle)) as TableId);
  }

  async #writeRow(transaction: Transaction, handle: Handle, value: Uint8Array, number?: number): Promise<void> {
    const { from, handlesId } = this.#options;
    const { ids } = this.#catalog;
    const zone = this.#evaluation.timeZone;
    const values = this.#mapRow(this.#source.rowDecoder().decode(handle, value, zone), number);
    const keepsRowId = this.#source.hasRowId && this.#target.codec.hasRowId;
    if (!keepsRowId && this.#target.codec.hasRowId) this.lastRowId++;
    const copied = keepsRowId
      ? await preservedRowHandle({ ids, from, to: this.#target.codec, zone }, transaction, { handle, values })
      : this.#target.codec.handle(values, this.lastRowId, zone);
    await this.#target.putShadowRow(transaction, { handle: copied, values }, zone, () =>
      yieldOrInterrupt(this.#evaluation),
    );
    if (handlesId !== undefined) transaction.put(recordKey(handlesId, handle), Buffer.from(copied, 'latin1'));
  }

  async #awaitCommits(): Promise<void> {
    await Promise.all(this.#pendingCommits.values());
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  /**
   * Brings the copied part up to date, and also copies the rows `more`. Returns the number of change log entries.
   * Throws 1062 for duplicates.
   */
  async catchUp(more: readonly Handle[] = []): Promise<number> {
    const snapshot = this.#catalog.storage.snapshot(await this.#catalog.storage.currentTs());
    for (let i = 0; i < more.length; i += PAGE_ROWS) await this.#deleteCopiedRows(more.slice(i, i + PAGE_ROWS));
    for await (const { handles } of this.#readChangeLog(snapshot)) await this.#deleteCopiedRows(handles);
    let notes = 0;
    for await (const { handles, keys } of this.#readChangeLog(snapshot)) {
      notes += keys.length;
      await this.#recopyRows(snapshot, handles, keys);
    }
    // Rows of `more` that were also in the change log have just been inserted, so they are erased first.
    for (let i = 0; i < more.length; i += PAGE_ROWS) {
      await this.#deleteCopiedRows(more.slice(i, i + PAGE_ROWS));
      await this.#recopyRows(snapshot, more.slice(i, i + PAGE_ROWS), []);
    }
    return notes;
  }

  /**
   * Yields pages of the change log: the handles of changed rows in the copied part, in order, and the keys of all
   * entries on the page.
   */
  async *#readChangeLog(
    snapshot: Snapshot,
  ): AsyncGenerator<{ readonly handles: readonly Handle[]; readonly keys: readonly Key[] }> {
    const scanner = snapshot.scan(recordRange(this.#options.notesId), {});
    let last: Handle | undefined;
    for await (const page of pagesOf(scanner, PAGE_ROWS)) {
      const handles: Handle[] = [];
      for (const { key } of page) {
        const handle = rowHandleFromLogKey(this.#options.notesId, key);
        const isBelow = this.#nextKeyToCopy === undefined || this.#source.recordKey(handle) < this.#nextKeyToCopy;
        const isCopied =
          (isBelow || this.#isResumed) && this.#sourcePhysicalTableIds.has(this.#physicalTableIdOf(handle));
        if (isCopied && handle !== last) handles.push(handle);
        last = handle;
      }
      yield { handles, keys: page.map(({ key }) => key) };
      await yieldOrInterrupt(this.#evaluation);
    }
  }

  async #deleteCopiedRows(handles: readonly Handle[]): Promise<void> {
    const { handlesId } = this.#options;
    const zone = this.#evaluation.timeZone;
    const { codec } = this.#target;
    await inCopyTransaction(this.#catalog.storage, 'optimistic', async (transaction) => {
      const copied = handlesId === undefined ? [...handles] : [];
      if (handlesId !== undefined) {
        const found = await transaction.batchGet(handles.map((handle) => recordKey(handlesId, handle)));
        for (const [key, value] of found) {
          const handle = handleOfRecordKey(key);
          if (this.#isPartitionSharedWithTarget(handle))
            this.#globalIndexEntries.remove(transaction, this.#globalIndexEntries.decode(handle, value));
          else copied.push(Buffer.from(value).toString('latin1'));
          transaction.delete(key);
        }
      }
      const rows = await transaction.batchGet(copied.map((handle) => codec.recordKey(handle)));
      for (const [key, value] of rows) {
        const handle = codec.handleOf(key);
        const values = codec.rowDecoder().decode(handle, value, zone);
        await this.#target.deleteShadowRow(transaction, { handle, values }, zone, () =>
          yieldOrInterrupt(this.#evaluation),
        );
      }
    });
  }

  /** Reinserts rows as of `snapshot`, and deletes the processed change log entries `keys`. */
  async #recopyRows(snapshot: Snapshot, handles: readonly Handle[], keys: readonly Key[]): Promise<void> {
    const rows = await snapshot.batchGet(handles.map((handle) => this.#source.recordKey(handle)));
    await inCopyTransaction(this.#catalog.storage, 'optimistic', async (transaction) => {
      const records = handles.flatMap((handle) => {
        const key = this.#source.recordKey(handle);
        const value = rows.get(key);
        return value === undefined ? [] : [{ key, value }];
      });
      await this.#writeRows(transaction, records);
      for (const key of keys) transaction.delete(key);
    });
  }
}

/** Returns as many rows as fit in one transaction, but at least one. */
function limitPageBytes(page: readonly KvPair[]): readonly KvPair[] {
  let bytes = 0;
  const count = page.findIndex(({ value }, i) => {
    bytes += value.length;
    return i > 0 && bytes > PAGE_BYTES;
  });
  return count < 0 ? page : page.slice(0, count);
}
