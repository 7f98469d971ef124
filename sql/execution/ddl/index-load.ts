/**
 * Index backfill: writes the entries of a new index for the existing rows, without locking any row. The index is
 * already in the write-only state, so concurrent writers maintain it too.
 *
 * The rows are processed in batches ("windows") of a size that the storage suggests. Each window is read at one
 * timestamp, sorted in index order and written as one `BulkWrite`. On TiKV the windows grow (`sorted-run-write.ts`).
 * - If a transaction changed a row after that read, it also wrote or deleted the row's entry. The bulk write then
 *   either leaves that entry alone, or fails with a conflict and the window is read again.
 * - A transaction that changes the row after the bulk write gets a later commit timestamp (`Transaction.shareLockKeys`).
 * - An entry that the bulk write rejects is checked and written in a separate transaction.
 */

import {
  type Key,
  type KeyRange,
  type KvPair,
  nextKey,
  readBinary,
  reportIfBug,
  type TableId,
} from '../../../base/index.ts';
import {
  appendIntHandles,
  type Batch,
  batchOf,
  columnExpressions,
  type Datum,
  decodeIntHandle,
  type EvaluationContext,
  emptyVectors,
  encodeIntHandle,
  type FieldType,
  type FixedWidthPairs,
  fieldTypes,
  type Handle,
  IndexCodec,
  type IndexInfo,
  indexRange,
  isGlobalIndex,
  nullRow,
  type Operator,
  type PackedRows,
  physicalIds,
  Sort,
  spatialKeyOf,
  type TableInfo,
  tableIdOfKey,
  yieldOrInterrupt,
} from '../../../engine/index.ts';
import { type BulkWrite, KeyQueue, type Reader, type Scanner, type Storage } from '../../../tikv-lite/index.ts';
import { capabilitiesOf } from '../../metadata/storage-capabilities.ts';
import { encodePartitionId } from '../../schema/partition/partition-keys.ts';
import { type TableCodec, tableCodec } from '../../schema/table/table-codec.ts';
import { isEmptyRange, recordRangesFrom } from '../../schema/table/table-scan.ts';
import { TableWriter } from '../../schema/table/table-writer.ts';
import { GeneratorOperator } from '../executor/generator-operator.ts';
import { commitsWithoutConflict, SortedRunWrite } from './sorted-run-write.ts';

/** The number of rows per read. */
const ROWS_PER_READ = 1024;
/** The size limits of one ingested batch, and the number of batches in flight. */
const BATCH_ENTRIES = 1024;
const BATCH_BYTES = 64 * 1024;
const MAX_IN_FLIGHT_WRITES = 8;
/** A window is halved after each conflict, down to this size. */
const MIN_RETRY_BATCH_ROWS = 16;
/** Without ingestion, each window is this many times as large as the previous one, up to the limit. */
const WINDOW_GROWTH_FACTOR = 16;
const MAX_SORTED_RUN_ROWS = 1 << 20;
const MAX_ROW_TRANSACTION_BYTES = 1 << 20;

export interface IndexLoad {
  readonly storage: Storage;
  readonly evaluation: EvaluationContext;
  /** The partitions whose rows are read. The default is all. */
  readonly partitionIds?: readonly TableId[];
  /** Reports progress. If `position` is given, the rows below that key are in all indexes, and a later load may start there. */
  reached?(rows: number, position?: Key): Promise<void> | undefined;
  /** Called when the rows of a table or partition do not fit into one window. */
  onFullWindow?(): void;
}

/** Returns the number of rows from the key `from` on. Throws 1062 if a unique index has duplicates. */
export async function loadIndexes(
  load: IndexLoad,
  table: TableInfo,
  indexes: readonly IndexInfo[],
  from?: Key,
): Promise<number> {
  if (indexes.length === 0) return 0;
  let rows = 0;
  const reached: IndexLoad['reached'] = (inRange, position) => load.reached?.(rows + inRange, position);
  for (const [at, range] of recordRangesFrom(load.partitionIds ?? physicalIds(table), from).entries()) {
    load.evaluation.checkInterrupted();
    if (at > 0) await reached(0, range.start);
    rows += await loadRange({ ...load, reached }, table, indexes, range);
  }
  return rows;
}

/** `all` contains rows of one partition, or of a table without partitions. */
async function loadRange(
  load: IndexLoad,
  table: TableInfo,
  [first, ...others]: readonly IndexInfo[],
  all: KeyRange,
): Promise<number> {
  if (first === undefined) return 0;
  const { storage } = load;
  // A partition with its local indexes is stored like a table of its own.
  const source: TableInfo = { ...table, id: tableIdOfKey(all.start) as TableId, partitioning: undefined };
  const ownerOf = (index: IndexInfo): TableInfo => (isGlobalIndex(index) ? table : source);
  // The index is usually empty. Reading it once caches that fact, so the store need not check it for each batch.
  for (const index of [first, ...others])
    await isEmptyRange(storage.snapshot(await storage.currentTs()), indexRange(ownerOf(index).id, index.id));
  let rows = 0;
  const loadOf = (index: IndexInfo): RangeLoader =>
    new RangeLoader({ ...load, reached: (inWindow) => load.reached?.(rows + inWindow) }, source, ownerOf(index), index);
  const finish = async (window: LoadedRange): Promise<void> => {
    if (!(await window.isCommitted)) await loadOf(first).loadAll(window.range, window.rows >> 1);
    for (const index of others) await loadOf(index).loadAll(window.range, undefined, window.runRows);
    rows += window.rows;
    if (window.next !== undefined) await load.reached?.(rows, window.next);
  };
  // The next window is read while the previous one commits.
  let window = await loadOf(first).load(all);
  while (window.next !== undefined) {
    const runRows = capabilitiesOf(storage).ingests
      ? undefined
      : Math.min(MAX_SORTED_RUN_ROWS, WINDOW_GROWTH_FACTOR * window.rows);
    const following = await loadOf(first).load({ start: window.next, end: all.end }, undefined, runRows);
    await finish(window);
    window = following;
  }
  await finish(window);
  return rows;
}

interface LoadedRange {
  readonly range: KeyRange;
  readonly rows: number;
  /** The size of the window, if it was written as a sorted run. */
  readonly runRows: number | undefined;
  /** The key at which the next window starts, or undefined after the last one. */
  readonly next: Key | undefined;
  /** Resolves to false after a write conflict. */
  readonly isCommitted: Promise<boolean>;
}

interface ScanProgress {
  count: number;
  lastHandle: Datum;
}

class RangeLoader {
  readonly #load: IndexLoad;
  readonly #writer: TableWriter;
  readonly #source: TableCodec;
  readonly #index: IndexCodec;
  /** The types of the indexed columns, followed by that of the handle. */
  readonly #types: readonly FieldType[];

  /** The rows are read from `source`, which is `table` or one of its partitions. */
  constructor(load: IndexLoad, source: TableInfo, table: TableInfo, index: IndexInfo) {
    this.#load = load;
    this.#source = tableCodec(source);
    this.#writer = new TableWriter(table);
    this.#index = this.#writer.codec.indexCodec(index);
    const handleType = table.isCommonHandle ? fieldTypes.longtext() : fieldTypes.bigint();
    this.#types = [...this.#index.columnOffsets.map((offset) => table.columns[offset]!.type), handleType];
  }

  /** Loads a range window by window, and repeats each window that conflicts with fewer rows. */
  async loadAll({ start, end }: KeyRange, maxRows = Number.POSITIVE_INFINITY, runRows?: number): Promise<void> {
    for (let from: Key | undefined = start, limit = maxRows; from !== undefined;) {
      const window: LoadedRange = await this.load({ start: from, end }, Math.max(MIN_RETRY_BATCH_ROWS, limit), runRows);
      if (await window.isCommitted) from = window.next;
      else limit = window.rows >> 1;
    }
  }

  /** Writes the entries of the first window of a range and begins to commit them. */
  async load(range: KeyRange, maxRows = Number.POSITIVE_INFINITY, runRows?: number): Promise<LoadedRange> {
    const { storage } = this.#load;
    const run =
      runRows === undefined ? undefined : await SortedRunWrite.begin(storage, runRows, this.#refresh.bind(this));
    const ts = run?.readTs ?? (await storage.currentTs());
    const bulk = run ?? storage.beginBulkWrite(ts);
    const limit = Math.min(maxRows, bulk.preferredPairs);
    const read: ScanProgress = { count: 0, lastHandle: null };
    try {
      const scanner = storage.snapshot(ts).scan(range, Number.isFinite(limit) ? { limit } : {});
      const rows = new GeneratorOperator(this.#types, () => this.#scan(scanner, limit, read));
      await this.#writeSorted(rows, bulk).finally(() => scanner.close());
      const isCommitted = commitsWithoutConflict(bulk.commit());
      // The caller may fail for another reason before it awaits this.
      isCommitted.catch(reportIfBug);
      const next = read.count < limit ? undefined : nextKey(this.#source.recordKey(handleOf(read.lastHandle)));
      if (next !== undefined) this.#load.onFullWindow?.();
      return { range: { start: range.start, end: next ?? range.end }, rows: read.count, runRows, next, isCommitted };
    } catch (error) {
      await bulk.abort();
      throw error;
    }
  }

  /** See `EntryRefresher`. A transaction that has changed a row's entry has written the new one itself. */
  async #refresh(entries: readonly KvPair[], reader: Reader): Promise<readonly KvPair[]> {
    const { evaluation } = this.#load;
    const { codec } = this.#writer;
    const byRecordKey = new Map(
      entries.map(({ key, value }) => {
        const handle = this.#index.decodeHandle(key, value);
        return [codec.recordKey(handle), { key, handle }];
      }),
    );
    const current: KvPair[] = [];
    const records = new KeyQueue();
    records.fill([...byRecordKey.keys()]);
    while (!records.isEmpty) {
      evaluation.checkInterrupted();
      for (const record of await records.read(reader)) {
        const { key, handle } = byRecordKey.get(record.key)!;
        const values = codec.rowDecoder().decode(handle, record.value, evaluation.timeZone);
        const entry = this.#index.encode(values, handle, evaluation.timeZone);
        if (entry.key === key) current.push(entry);
      }
    }
    return current;
  }

  /**
   * Yields the indexed columns of up to `limit` rows, followed by their handles. An integer handle is output as a number,
   * and the geometry of a spatial index as its spatial key.
   */
  async *#scan(scanner: Scanner, limit: number, read: ScanProgress): AsyncGenerator<Batch, void> {
    const { timeZone } = this.#load.evaluation;
    const { isCommonHandle } = this.#source.table;
    const decoder = this.#source.decoder(this.#index.columnOffsets);
    while (read.count < limit) {
      const wanted = Math.min(ROWS_PER_READ, limit - read.count);
      const columns = emptyVectors(this.#types.length);
      const handles = columns[columns.length - 1]!;
      const packed = await scanner.nextPacked?.(wanted);
      if (packed !== undefined) {
        decoder.appendAll(columns.slice(0, -1), packed, timeZone);
        if (isCommonHandle) appendCommonHandles(handles, packed, this.#source.recordPrefix.length);
        else appendIntHandles(handles, packed);
        packed.release?.();
      } else {
        for (const { key, value } of await scanner.next(wanted)) {
          const handle = this.#source.handleOf(key);
          const values = decoder.decode(handle, value, timeZone);
          for (let i = 0; i < values.length; i++) columns[i]!.push(values[i]!);
          handles.push(isCommonHandle ? handle : decodeIntHandle(handle));
        }
      }
      if (handles.length === 0) return;
      if (this.#index.index.kind === 'spatial') columns[0] = columns[0]!.map(spatialKeyOf);
      read.count += handles.length;
      read.lastHandle = handles.at(-1)!;
      yield batchOf(columns, this.#types, handles.length);
    }
  }

  async #writeSorted(rows: Operator, bulk: BulkWrite): Promise<void> {
    const { evaluation } = this.#load;
    const keys = columnExpressions(rows.output);
    const { columns } = this.#index.index;
    const items = columns.map(({ descending }, i) => ({ expression: keys[i]!, descending: descending === true }));
    const sorted = new Sort(rows, items, evaluation);
    const suffix = isGlobalIndex(this.#index.index) ? encodePartitionId(this.#source.table.id) : '';
    const entries = new EntryWriter(this.#load, this.#writer, this.#index, bulk, suffix);
    try {
      await sorted.open();
      for (let batch = await sorted.next(); batch !== null; batch = await sorted.next()) {
        await entries.add(batch);
        await yieldOrInterrupt(evaluation);
      }
      await entries.finish();
    } finally {
      await entries.waitForInFlightWrites();
      await sorted.close();
    }
  }
}

/** Converts a value of the last column of `RangeLoader.#scan`. */
function handleOf(value: Datum): Handle {
  return typeof value === 'string' ? (value as Handle) : encodeIntHandle(value as number | bigint);
}

/** `start` is the offset of the handle within a record key. */
function appendCommonHandles(handles: Datum[], { bytes, places, count }: PackedRows, start: number): void {
  for (let at = 0; at < 4 * count; at += 4) handles.push(readBinary(bytes, places[at]! + start, places[at + 1]!));
}

interface EntryBatch {
  readonly pairs: KvPair[];
  /** For a unique index, the row handle of each key. */
  readonly handles: Map<Key, Handle> | undefined;
  sizeBytes: number;
  /** False if the batch needs sorting. Rows with equal column values may arrive out of key order. */
  isInOrder: boolean;
}

/** Encodes sorted rows as index entries and hands them to a bulk write, several batches at a time. */
class EntryWriter {
  readonly codec: IndexCodec;
  readonly #load: IndexLoad;
  readonly #writer: TableWriter;
  readonly #bulkWrite: BulkWrite;
  /** The partition id with which the handles of a global index end. */
  readonly #partitionIdSuffix: string;
  /** A reusable row in which only the indexed columns are set. */
  readonly #scratchRow: Datum[];
  readonly #columnOffsets: readonly number[];
  #pendingBatch: EntryBatch;
  #lastKey = '' as Key;
  #rows = 0;
  readonly #inFlightWrites: Promise<void>[] = [];

  constructor(load: IndexLoad, writer: TableWriter, codec: IndexCodec, bulk: BulkWrite, handleSuffix: string) {
    this.#partitionIdSuffix = handleSuffix;
    this.#load = load;
    this.#writer = writer;
    // The geometries of a spatial index have already been replaced by their keys.
    this.codec = codec.index.kind === 'spatial' ? new IndexCodec(writer.table, codec.index) : codec;
    this.#bulkWrite = bulk;
    this.#columnOffsets = this.codec.columnOffsets;
    this.#scratchRow = nullRow(writer.table.columns.length);
    this.#pendingBatch = this.#newBatch();
  }

  #newBatch(): EntryBatch {
    return { pairs: [], handles: this.codec.index.unique ? new Map() : undefined, sizeBytes: 0, isInOrder: true };
  }

  /** Adds rows of `RangeLoader.#scan`, which must arrive in index order. */
  async add(batch: Batch): Promise<void> {
    const even = this.codec.encodeFixedWidth(batch);
    if (even !== undefined) {
      await this.#flushEntryBatch();
      return this.#trackInFlightWrite(this.#ingestFixedWidth(even));
    }
    for (let row = this.#fillEntryBatch(batch, 0); row < batch.length; row = this.#fillEntryBatch(batch, row))
      await this.#flushEntryBatch();
  }

  /** Encodes rows until the batch is full, and returns the first row not consumed. */
  #fillEntryBatch({ length, columns }: Batch, from: number): number {
    const { timeZone } = this.#load.evaluation;
    const handles = columns[columns.length - 1]!.values;
    const { codec } = this;
    const pending = this.#pendingBatch;
    const values = this.#scratchRow;
    const offsets = this.#columnOffsets;
    const end = Math.min(length, from + BATCH_ENTRIES - pending.pairs.length);
    let row = from;
    for (; row < end && pending.sizeBytes < BATCH_BYTES; row++) {
      for (let i = 0; i < offsets.length; i++) values[offsets[i]!] = columns[i]!.values[row]!;
      const handle = handleOf(handles[row]!) + this.#partitionIdSuffix;
      const entry = codec.encode(values, handle, timeZone);
      const { key } = entry;
      if (entry.distinct) this.#checkUnique(key, handle);
      if (key < this.#lastKey) pending.isInOrder = false;
      this.#lastKey = key;
      pending.pairs.push(entry);
      pending.sizeBytes += key.length + entry.value.length;
    }
    return row;
  }

  /** Checks a unique key. With a prefix index, equal keys may not be adjacent. */
  #checkUnique(key: Key, handle: Handle): void {
    const { handles } = this.#pendingBatch;
    if (key === this.#lastKey || handles?.has(key) === true)
      throw this.#writer.dupEntry({ handle, values: this.#scratchRow.slice() }, this.codec);
    handles?.set(key, handle);
  }

  async #flushEntryBatch(): Promise<void> {
    const pending = this.#pendingBatch;
    if (pending.pairs.length === 0) return;
    this.#pendingBatch = this.#newBatch();
    await this.#trackInFlightWrite(this.#ingest(pending));
  }

  async #trackInFlightWrite(written: Promise<void>): Promise<void> {
    // A failure is reported when the promise is awaited later.
    written.catch(reportIfBug);
    this.#inFlightWrites.push(written);
    if (this.#inFlightWrites.length >= MAX_IN_FLIGHT_WRITES) await this.#inFlightWrites.shift();
    await this.#load.reached?.(this.#rows);
    await this.#load.evaluation.yieldIfDue?.();
  }

  async #ingestFixedWidth(pairs: FixedWidthPairs): Promise<void> {
    const rejected = await this.#bulkWrite.write(pairs, false);
    if (rejected.length > 0) await this.#retryRejectedEntries(pairs.toPairs(), rejected);
    this.#rows += pairs.count;
  }

  async #ingest({ pairs, handles, isInOrder }: EntryBatch): Promise<void> {
    if (!isInOrder) pairs.sort((left, right) => (left.key < right.key ? -1 : 1));
    const distinct = handles === undefined || handles.size === 0 ? [] : pairs.filter(({ key }) => handles.has(key));
    const others = distinct.length === 0 ? pairs : pairs.filter(({ key }) => handles?.has(key) !== true);
    if (others.length > 0) await this.#retryRejectedEntries(others, await this.#bulkWrite.write(others, false));
    if (distinct.length > 0) await this.#retryRejectedEntries(distinct, await this.#bulkWrite.write(distinct, true));
    this.#rows += pairs.length;
  }

  async #retryRejectedEntries(pairs: readonly KvPair[], rejected: readonly Key[]): Promise<void> {
    if (rejected.length === 0) return;
    const keys = new Set(rejected);
    for (const { key, value } of pairs) {
      if (!keys.has(key)) continue;
      const handle = this.codec.decodeHandle(key, value);
      await writeIndexEntryForRow(this.#load, this.#writer, this.codec.index, handle);
    }
  }

  async finish(): Promise<void> {
    await this.#flushEntryBatch();
    await Promise.all(this.#inFlightWrites);
  }

  /** Resolves when all writes in flight have succeeded or failed. */
  async waitForInFlightWrites(): Promise<void> {
    await Promise.allSettled(this.#inFlightWrites);
  }
}

/** Writes the entry of a row as it is now, in a transaction that is repeated after a write conflict. Throws 1062. */
export async function writeIndexEntryForRow(
  { storage, evaluation }: IndexLoad,
  writer: TableWriter,
  index: IndexInfo,
  handle: Handle,
): Promise<void> {
  const { codec } = writer;
  for (;;) {
    const ts = await storage.currentTs();
    const transaction = storage.begin(ts, { mode: 'optimistic', maxMemoryBytes: MAX_ROW_TRANSACTION_BYTES });
    try {
      const record = await transaction.get(codec.recordKey(handle));
      if (record === undefined) return;
      const values = codec.rowDecoder().decode(handle, record, evaluation.timeZone);
      await writer.addEntry(transaction, codec.indexCodec(index), { handle, values }, evaluation.timeZone);
      if (await commitsWithoutConflict(transaction.commit())) return;
    } finally {
      await transaction.rollback();
    }
    evaluation.checkInterrupted();
  }
}
