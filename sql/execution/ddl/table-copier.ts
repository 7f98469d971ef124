/**
 * Copies a table into a hidden new table (the shadow table) for an online ALTER TABLE. Concurrent writers do not write
 * to the copy. They only record the handles of the rows that they change in a change log (`notesId`). A row that does
 * not fit the new definition therefore fails the ALTER TABLE, never the writer.
 *
 * Each page of rows is read at a new timestamp, so it includes all changes logged before that. To catch up, the copier
 * reads the log at some timestamp, deletes the logged rows that it has already copied, and reinserts them as of that
 * timestamp. The copy then equals the table at that timestamp, so a duplicate key in the copy is a real duplicate.
 *
 * An ingested copy writes its pages without locks or commits, and builds its non-unique indexes afterwards as sorted data.
 * It cannot be resumed. Otherwise each page is a transaction, and another gateway can continue at the reported position.
 *
 * The copy may share partitions with the original. Their rows stay where they are, and only get entries in the copy's
 * global indexes. For such a row, the map of handles holds the indexed values, from which the entries can be deleted.
 */

import {
  chain,
  defined,
  type Key,
  type KeyRange,
  type KvPair,
  keyFromHex,
  keyToHex,
  MIN_KEY,
  nextKey,
  type TableId,
  type ValueOrPromise,
} from '../../../base/index.ts';
import {
  type Datum,
  decodeIntHandle,
  deriveEvaluation,
  type EvaluationContext,
  type Handle,
  type IndexInfo,
  isGlobalIndex,
  nullRow,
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
import type { Snapshot, Storage, Transaction } from '../../../tikv-lite/index.ts';
import { firstPair, pagesOf } from '../../metadata/range-scans.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import { partitionFunction } from '../../schema/partition/partition-function.ts';
import { encodePartitionId, partitionIdInKey } from '../../schema/partition/partition-keys.ts';
import { MaxKeyTracker } from '../../schema/table/ascending-keys.ts';
import { BatchPipeline } from '../../schema/table/batch-pipeline.ts';
import { GlobalIndexEntries } from '../../schema/table/global-entries.ts';
import { ShadowRowWriter } from '../../schema/table/shadow-rows.ts';
import type { StoredRow } from '../../schema/table/stored-row.ts';
import { rowHandleFromLogKey, type TableCodec, tableCodec } from '../../schema/table/table-codec.ts';
import { recordRangesFrom } from '../../schema/table/table-scan.ts';
import { type RowMapping, readCopyPage, withPreservedRowId } from './backfill.ts';
import type { DdlContext } from './ddl-context.ts';
import { deferIndexes } from './deferred-indexes.ts';
import { loadIndexes } from './index-load.ts';
import { asInsertEvaluation } from './row-mapping.ts';

const PAGE_ROWS = 512;
/** After this many pages, the copier reports its progress. */
const PAGES_PER_CHECKPOINT = 8;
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
  /** The id of the map from old to new row handles. Undefined if the new handles follow from the old. */
  readonly handlesId: TableId | undefined;
  readonly isIngested: boolean;
  /** An earlier copier may have written rows, even beyond its last reported position. */
  readonly isResumed: boolean;
}

export class TableCopier {
  readonly #catalog: Catalog;
  readonly #evaluation: EvaluationContext;
  readonly #options: CopyOptions;
  /** Converts a row. `number` is the row number on the first copy, and undefined on later ones. */
  readonly #mapRow: (row: readonly Datum[], number: number | undefined) => Datum[];
  readonly #source: TableCodec;
  readonly #ascendingKeys: MaxKeyTracker | undefined;
  /** It leaves out the deferred indexes until they are built. */
  #target: ShadowRowWriter;
  readonly #deferredIndexes: readonly IndexInfo[];
  readonly #globalIndexEntries: GlobalIndexEntries;
  /** The key ranges of the source that are read, and those in which the copy has its rows. */
  readonly #sourcePhysicalTableIds: ReadonlySet<TableId>;
  readonly #targetPhysicalTableIds: ReadonlySet<TableId>;
  readonly #pages: BatchPipeline;
  /** Rows below this key have been copied. Undefined means all rows. */
  #nextKeyToCopy: Key | undefined = MIN_KEY;
  rows = 0;
  /** The hidden row id after which new ones are assigned. */
  lastRowId = 0n;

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
    const { table, deferred } = options.isIngested ? deferIndexes(to) : { table: to, deferred: [] };
    this.#deferredIndexes = deferred;
    this.#ascendingKeys = options.isResumed ? undefined : new MaxKeyTracker();
    this.#target = this.#writerOf(table);
    this.#pages = new BatchPipeline(catalog.storage, { writesNewKeys: options.isIngested });
    this.#globalIndexEntries = new GlobalIndexEntries(to);
    this.#targetPhysicalTableIds = new Set(physicalIds(to));
    const skipped = new Set([...dropped, ...(to.indexes.some(isGlobalIndex) ? [] : this.#targetPhysicalTableIds)]);
    this.#sourcePhysicalTableIds = new Set(physicalIds(from).filter((id) => !skipped.has(id)));
  }

  #writerOf(table: TableInfo): ShadowRowWriter {
    return new ShadowRowWriter(this.#catalog.storage, this.#evaluation, table, this.#ascendingKeys);
  }

  /** Continues the work of an earlier copier from the last position that it reported, if any. */
  async resumeAt(position = ''): Promise<void> {
    this.#nextKeyToCopy = keyFromHex(position);
    const { codec } = this.#target;
    // Row ids that are kept may have shard bits, and their counter is carried over.
    if (this.#source.hasRowId || !codec.hasRowId) return;
    const snapshot = this.#catalog.storage.snapshot(await this.#catalog.storage.currentTs());
    for (const range of recordRanges(codec.table)) {
      const last = await firstPair(snapshot, range, true);
      const rowId = last === undefined ? 0n : BigInt(decodeIntHandle(codec.handleOf(last.key)));
      if (rowId > this.lastRowId) this.lastRowId = rowId;
    }
  }

  /**
   * Copies the remaining rows. `reached` receives the progress, with a position if a later copier can resume there. Throws
   * if a row does not fit, including 1062 for a duplicate.
   */
  async copy(reached: (position: string | undefined, rows: number) => Promise<void>): Promise<void> {
    const { from, to, isIngested } = this.#options;
    let pages = 0;
    await this.#pages.run(async () => {
      for (const { start, end } of recordRangesFrom([...this.#sourcePhysicalTableIds], this.#nextKeyToCopy)) {
        this.#nextKeyToCopy = start;
        while (await this.#copyPage({ start: this.#nextKeyToCopy, end })) {
          await yieldOrInterrupt(this.#evaluation);
          if (++pages % PAGES_PER_CHECKPOINT !== 0) continue;
          if (!isIngested) await this.#pages.flush();
          await reached(isIngested ? undefined : keyToHex(this.#nextKeyToCopy), this.rows);
        }
      }
    });
    this.#nextKeyToCopy = undefined;
    const shared = new Set(physicalIds(from));
    const load = {
      storage: this.#catalog.storage,
      evaluation: this.#evaluation,
      partitionIds: physicalIds(to).filter((id) => !shared.has(id)),
      reached: () => reached(undefined, this.rows),
    };
    await loadIndexes(load, to, this.#deferredIndexes);
    this.#target = this.#writerOf(to);
  }

  /** Returns false if the range has no rows. */
  async #copyPage(range: KeyRange): Promise<boolean> {
    const { storage } = this.#catalog;
    const page = await readCopyPage(storage.snapshot(await storage.currentTs()), range);
    const last = page.at(-1);
    if (last === undefined) return false;
    const isCopied = !this.#options.isResumed && (await this.#appendPage(page));
    this.#nextKeyToCopy = nextKey(last.key);
    if (!isCopied) {
      await this.#pages.flush();
      // Catching up deletes keys that later pages may write again, and an ingested version would be older than that.
      this.#pages.writesNewKeys = false;
      await this.catchUp(page.map(({ key }) => this.#source.handleOf(key)));
    }
    this.rows += page.length;
    return true;
  }

  /**
   * Writes rows that are not in the copy yet. Returns false on a duplicate key, which may belong to a row that has
   * changed since it was copied.
   */
  async #appendPage(page: readonly KvPair[]): Promise<boolean> {
    try {
      await this.#pages.write((transaction) => this.#writeRows(transaction, page, this.rows + 1));
      return true;
    } catch (error) {
      if (error instanceof SqlError && error.errno === DUPLICATE_ENTRY_ERRNO) return false;
      throw error;
    }
  }

  /** `firstNumber` is the row number of the first record on the first copy, and undefined on later ones. */
  async #writeRows(transaction: Transaction, records: readonly KvPair[], firstNumber?: number): Promise<void> {
    const shared: StoredRow[] = [];
    const decoder = this.#source.rowDecoder();
    const zone = this.#evaluation.timeZone;
    await this.#target.write(transaction, records, ({ key, value }, at) => {
      const handle = this.#source.handleOf(key);
      if (this.#isPartitionSharedWithTarget(handle)) {
        shared.push(this.#globalIndexEntries.decode(handle, value));
        return undefined;
      }
      const number = firstNumber === undefined ? undefined : firstNumber + at;
      return this.#placeRow(transaction, handle, this.#mapRow(decoder.decode(handle, value, zone), number));
    });
    if (shared.length === 0) return;
    await this.#globalIndexEntries.add(transaction, shared);
    for (const row of shared) transaction.put(this.#mapKey(row.handle), this.#globalIndexEntries.encode(row));
  }

  /**
   * Returns a row's key in the map of handles. An ingested map is in the order in which the rows are read, so it only grows
   * at its end. Any other may be resumed by an earlier release.
   */
  #mapKey(handle: Handle): Key {
    const { handlesId, isIngested } = this.#options;
    const id = defined(handlesId, 'the copy has a map of handles');
    return recordKey(id, isIngested ? partitionIdInKey(this.#source.recordKey(handle)) + handle : handle);
  }

  #isPartitionSharedWithTarget(handle: Handle): boolean {
    return this.#targetPhysicalTableIds.has(this.#physicalTableIdOf(handle));
  }

  #physicalTableIdOf(handle: Handle): TableId {
    const { id, partitioning } = this.#options.from;
    return partitioning === undefined ? id : (tableIdOfKey(this.#source.recordKey(handle)) as TableId);
  }

  /** Gives the converted row at `handle` its handle in the copy, and records that in the map of handles. */
  #placeRow(transaction: Transaction, handle: Handle, values: readonly Datum[]): ValueOrPromise<StoredRow> {
    const { from, handlesId } = this.#options;
    const target = this.#target;
    const zone = this.#evaluation.timeZone;
    const keepsRowId = this.#source.hasRowId && target.codec.hasRowId;
    if (!keepsRowId && target.codec.hasRowId) this.lastRowId++;
    const placed = keepsRowId
      ? withPreservedRowId({ ids: this.#catalog.ids, from, target, zone }, transaction, { handle, values })
      : { handle: target.codec.handle(values, this.lastRowId, zone), values };
    if (handlesId === undefined) return placed;
    return chain(placed, (row) => {
      transaction.put(this.#mapKey(handle), Buffer.from(row.handle, 'latin1'));
      return row;
    });
  }

  /** Returns the handles that rows have in a copy without a map of handles. A row that fits no partition has none. */
  #derivedHandles(handles: readonly Handle[]): Handle[] {
    const { to } = this.#options;
    if (to.partitioning === undefined) return [...handles];
    const zone = this.#evaluation.timeZone;
    const place = partitionFunction(to);
    const ids = physicalIds(to);
    const { codec } = this.#target;
    const values = nullRow(to.columns.length);
    // The columns that select the partition are read from the handle.
    const emptyRecord = codec.encodeRow(values, zone);
    const decoder = codec.decoder(place.offsets);
    return handles.flatMap((handle) => {
      for (const [at, value] of decoder.decode(handle, emptyRecord, zone).entries()) values[place.offsets[at]!] = value;
      const id = ids[place.leafOf(values, zone)];
      return id === undefined ? [] : [handle + encodePartitionId(id)];
    });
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
          (isBelow || this.#options.isResumed) && this.#sourcePhysicalTableIds.has(this.#physicalTableIdOf(handle));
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
    await inCopyTransaction(this.#catalog.storage, async (transaction) => {
      const copied = handlesId === undefined ? this.#derivedHandles(handles) : [];
      if (handlesId !== undefined) {
        const found = await transaction.batchGet(handles.map((handle) => this.#mapKey(handle)));
        for (const handle of handles) {
          const key = this.#mapKey(handle);
          const value = found.get(key);
          if (value === undefined) continue;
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
        await this.#target.delete(transaction, { handle, values });
      }
    });
  }

  /** Reinserts rows as of `snapshot`, and deletes the processed change log entries `keys`. */
  async #recopyRows(snapshot: Snapshot, handles: readonly Handle[], keys: readonly Key[]): Promise<void> {
    const rows = await snapshot.batchGet(handles.map((handle) => this.#source.recordKey(handle)));
    await inCopyTransaction(this.#catalog.storage, async (transaction) => {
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

/** Commits `edit`. Unlike `inTransaction`, it is not repeated after a conflict. */
function inCopyTransaction(storage: Storage, edit: (transaction: Transaction) => Promise<void>): Promise<void> {
  const batches = new BatchPipeline(storage, { writesNewKeys: false });
  return batches.run(() => batches.write(edit));
}
