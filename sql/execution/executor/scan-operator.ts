/**
 * Table and index scans. Rows are decoded from key-value pairs straight into column vectors. Batches start small, so
 * that short queries read little, and then grow. A scan of a non-covering index fetches the table rows in batches and
 * returns them in index order. Cached rows are decoded where they are, without a copy. `scan-locker.ts` takes the
 * locks of a locking scan.
 */

import {
  bytesOfPairs,
  chain,
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  partitionPoint,
  type ValueOrPromise,
} from '../../../base/index.ts';
import {
  type Batch,
  batchOf,
  type CompiledConjunction,
  compileConjunction,
  compileExpression,
  emptyVectors,
  type FieldType,
  Filter,
  gatherRows,
  type Handle,
  type IndexCodec,
  indexAppender,
  keyOfRow,
  limitValue,
  mayTakeLong,
  NO_ROW,
  nullVector,
  type Operator,
  packedRowsBytes,
  type RowAppender,
  recordAppender,
  TimeSlicer,
  type TopNCutoff,
  timeSliced,
  type UndecodedRows,
} from '../../../engine/index.ts';
import {
  BATCH_BYTES,
  KeyListScanner,
  KeyQueue,
  MAX_FILL_PAIRS,
  PageSizer,
  type Scanner,
} from '../../../tikv-lite/index.ts';
import { isUniqueKeyLookup } from '../../planning/optimizer/access-path.ts';
import { isVolatile } from '../../planning/plan/expressions.ts';
import { hasDynamicRanges, type PhysicalScan, reordersKeys } from '../../planning/plan/physical-plan.ts';
import { LOCK_BATCH_ROWS, MIN_ROWS_AHEAD, UNBATCHED_ROWS_AFTER_FAILURE } from '../../schema/table/lock-ahead.ts';
import { type TableCodec, tableCodec } from '../../schema/table/table-codec.ts';
import type { ReadSource } from '../../statement/usage.ts';
import { countExamined, countExaminedPairs } from './examined-rows.ts';
import type { ExecutionContext } from './execution-context.ts';
import { compileIndexMerge } from './index-merge-operator.ts';
import { compileScanRanges, paddedKeyOrder } from './key-ranges.ts';
import { type PackedReader, packedReader, type RowUse } from './packed-reader.ts';
import type { PaddedKeyOrder } from './padded-key-order.ts';
import { PaddedOrderScanner } from './padded-order-scanner.ts';
import { compilePartitionMerge } from './partition-merge.ts';
import { scanSource } from './plan-usage.ts';
import { hasManyRanges, MultiRangeScanOperator, OVERFETCH_FACTOR } from './ranges-operator.ts';
import { borrowRecords, handlesOfPairs, handlesOfRows, holdPage } from './record-lookups.ts';
import { withScanFilter } from './scan-filter.ts';
import { type ScanKeyLookups, ScanLocker } from './scan-locker.ts';
import { compileSkipScan } from './skipping-operator.ts';
import { UnsignedHandleScanner } from './unsigned-handle-scanner.ts';

const FIRST_BATCH_ROWS = 128;
const MAX_BATCH_ROWS = 1024;
const MIN_ESTIMATED_BATCH_ROWS = 32;
const WIDE_ROW_BYTES = 400;
/** After a smaller page, the check for yielding costs more than the page. */
const MIN_ROWS_BEFORE_YIELD = 8;
const MIN_BYTES_BEFORE_YIELD = 32 << 10;

/** The state that all executions of one scan share. */
export interface CompiledScan extends ScanKeyLookups {
  readonly plan: PhysicalScan;
  readonly source: ReadSource;
  readonly codec: TableCodec;
  readonly ranges: (context: ExecutionContext) => readonly KeyRange[];
  /** Set if the keys within the ranges have to be put into value order. */
  readonly paddedOrder: PaddedKeyOrder | undefined;
  /** Set if the scan is of an index that has entries of removed partitions. */
  readonly indexWithLeftovers: IndexCodec | undefined;
  /** Knows how many records fit into a batch that is read by keys. */
  readonly recordSizer: PageSizer;
  readonly append: RowAppender;
  readonly readPacked: PackedReader;
  /** False if the scan must see each pair, or if a condition could access the storage while rows are borrowed. */
  readonly mayBorrow: boolean;
  /** See `RowUse`. */
  readonly isResult: boolean;
  readonly predicate: CompiledConjunction | undefined;
  /** The conditions from the first slow one onward. They are applied to the rows that pass `predicate`. */
  readonly slowPredicate: CompiledConjunction | undefined;
  readonly output: readonly FieldType[];
}

/** How many rows of an operator the plan above it is expected to take, in one execution. It may take more. */
export type RowGoal = (context: ExecutionContext) => number;

/** What the operators directly above a scan do with its rows. */
export interface ScanConsumer {
  /** The sort column of a top-N, whose current threshold lets the scan drop rows early. */
  readonly boundedColumn?: number;
  /** They pass columns of the rows on to the client, unchanged. */
  readonly isResult?: boolean;
}

export function compileScan(
  plan: PhysicalScan,
  goal: RowGoal | undefined,
  { boundedColumn, isResult = false }: ScanConsumer = {},
): (context: ExecutionContext, bound?: TopNCutoff, pageSizer?: PageSizer) => Operator {
  if (plan.skipping !== undefined) return compileSkipScan(plan, plan.skipping, (scan) => compileScan(scan, undefined));
  if (hasDynamicRanges(plan)) return compileIndexMerge(plan, (records) => compileScan(records, goal));
  if (typeof plan.partitionOrder === 'object')
    return compilePartitionMerge(plan, plan.partitionOrder, (partition) => compileScan(partition, goal));
  const index = plan.index && tableCodec(plan.table).indexCodec(plan.index);
  const lookup = plan.covering ? undefined : index?.layout;
  const firstSlow = plan.conditions.findIndex(mayTakeLong);
  const quick = firstSlow < 0 ? plan.conditions : plan.conditions.slice(0, firstSlow);
  const predicate = quick.length === 0 ? undefined : compileConjunction(quick);
  let append: RowAppender | undefined;
  const compiled: CompiledScan = {
    plan,
    source: scanSource(plan),
    codec: tableCodec(plan.table),
    ranges: compileScanRanges(plan),
    paddedOrder: plan.paddedOrder?.sorts === 'keys' ? paddedKeyOrder(plan) : undefined,
    indexWithLeftovers: index?.isLeftover && index,
    recordSizer: new PageSizer(BATCH_BYTES),
    append: (vectors, key, value, zone) => (append ??= rowAppenderOf(plan))(vectors, key, value, zone),
    mayBorrow: index?.isLeftover === undefined && !quick.some(isVolatile),
    isResult: isResult && firstSlow < 0,
    readPacked: packedReader(plan, predicate, boundedColumn),
    predicate,
    slowPredicate: firstSlow < 0 ? undefined : compileConjunction(plan.conditions.slice(firstSlow)),
    output: plan.columns.map((column) => column.type),
    lookup,
    hasWholeKeys: isUniqueKeyLookup(plan),
  };
  const isScattered = hasManyRanges(plan) && !reordersKeys(plan);
  const offset = firstSlow < 0 && plan.discarded ? compileExpression(plan.discarded.rows).evaluateRow : undefined;
  return (context, bound, pageSizer) => {
    const wanted = goal?.(context) ?? plan.expectedRows ?? Number.POSITIVE_INFINITY;
    const { evaluation, statement, locks } = context;
    const use: RowUse = {
      bound,
      pageSizer,
      discardedRows: offset === undefined || locks !== undefined ? 0 : limitValue(offset(NO_ROW, evaluation)),
      isResult: compiled.isResult && locks === undefined && statement.acceptsStoredRows === true,
    };
    if (!isScattered) return new ScanOperator(compiled, context, wanted, use);
    const rows = new MultiRangeScanOperator(compiled, withScanFilter(plan, context), wanted, use);
    return compiled.slowPredicate === undefined
      ? rows
      : new Filter(timeSliced(rows, evaluation), compiled.slowPredicate, evaluation);
  };
}

function rowAppenderOf({ table, index, covering, offsets }: PhysicalScan): RowAppender {
  return index !== undefined && covering ? indexAppender(table, index, offsets) : recordAppender(table, offsets);
}

function keysOf(rows: UndecodedRows): Key[] {
  return Array.from({ length: rows.count }, (_, row) => keyOfRow(rows, row));
}

class ScanOperator implements Operator {
  readonly output: readonly FieldType[];
  readonly #scan: CompiledScan;
  readonly #context: ExecutionContext;
  readonly #use: RowUse;
  #ranges: readonly KeyRange[] = [];
  #rangeIndex = 0;
  #prefetchedRangeIndex = -1;
  /** The index of the first range that was not locked ahead, or undefined if the scan does not lock ahead. */
  #prelockedRangesEnd: number | undefined;
  #timeSlicer: TimeSlicer | undefined;
  #scanner: Scanner | undefined;
  /** The records of the index entries that were read. */
  #pendingRecordKeys: KeyQueue | undefined;
  /** The handles that follow those of discarded rows in a page. */
  #pendingHandles: readonly Handle[] | undefined;
  /** The rows of the last page were too wide to be worth packing, which copies all their columns. */
  #hasWideRows = false;
  #batchSize: number;
  /** The next batch is the first, and has all the rows that are expected to be needed. */
  #isEstimated: boolean;
  readonly #locker: ScanLocker | undefined;

  constructor(scan: CompiledScan, context: ExecutionContext, wanted: number, use: RowUse) {
    this.#scan = scan;
    this.#context = context;
    this.#use = use;
    this.output = scan.output;
    const isExact = scan.plan.conditions.length === 0 && wanted !== Number.POSITIVE_INFINITY;
    this.#batchSize = Math.max(
      1,
      Math.min(MAX_BATCH_ROWS, isExact ? wanted : Math.min(FIRST_BATCH_ROWS, wanted * OVERFETCH_FACTOR)),
    );
    this.#locker = ScanLocker.of(scan.plan, context, wanted, scan);
    // Below a join or a grouping, the optimizer knows better than the LIMIT how many rows it takes.
    const expected = this.#locker === undefined ? (scan.plan.expectedRows ?? 0) : 0;
    this.#isEstimated = expected >= Math.max(this.#batchSize, MIN_ESTIMATED_BATCH_ROWS);
    if (this.#isEstimated) this.#batchSize = expected;
  }

  open(): void {
    const ranges = this.#scan.ranges(this.#context);
    this.#ranges = this.#scan.plan.reverse ? ranges.toReversed() : ranges;
    // The inner side of an index join is read to its end before the join returns a row.
    const isReadWhole = this.#scan.plan.givenBy !== undefined && !this.#scan.hasWholeKeys;
    if (isReadWhole && ranges.length >= MIN_ROWS_AHEAD && this.#locker?.locksAhead === true)
      this.#prelockedRangesEnd = 0;
  }

  next(): ValueOrPromise<Batch | null> {
    for (;;) {
      if (this.#locker?.hasPending === true)
        return chain(this.#locker.lockNextPendingBatch(), (rows) => rows ?? this.next());
      const handles = this.#pendingHandles;
      this.#pendingHandles = undefined;
      if (handles !== undefined) return chain(this.#lookUpRecords(handles), (rows) => rows ?? this.next());
      if (this.#pendingRecordKeys?.isEmpty === false)
        return chain(this.#readRecords(this.#pendingRecordKeys), (rows) => rows ?? this.next());
      if (this.#rangeIndex === this.#prelockedRangesEnd && this.#rangeIndex < this.#ranges.length)
        return this.#prelockRanges().then(() => this.next());
      const fetched = this.#scanner === undefined ? this.#prefetchIndexAndRows() : undefined;
      if (fetched !== undefined) return fetched.then(() => this.next());
      const scanner = this.#currentScanner();
      if (scanner === undefined) return null;
      this.#context.evaluation.checkInterrupted();
      const wide = this.#hasWideRows && this.#mayBorrow() ? scanner.nextBorrowed?.(this.#pageSize()) : undefined;
      const page = wide ?? (this.#shouldReadPackedRows() ? scanner.nextPacked?.(this.#pageSize()) : undefined);
      const batch = chain<UndecodedRows | undefined, Batch | undefined>(page, (rows) => this.#readPage(rows, scanner));
      if (isPromise(batch)) return batch.then((ready) => ready ?? this.next());
      if (batch !== undefined) return batch;
    }
  }

  /** Asks remote stores for the first page of the current range together with its records, once. */
  #prefetchIndexAndRows(): Promise<unknown> | undefined {
    const { plan, lookup, hasWholeKeys } = this.#scan;
    const range = this.#ranges[this.#rangeIndex];
    if (lookup === undefined || range === undefined || this.#prefetchedRangeIndex === this.#rangeIndex)
      return undefined;
    if (this.#locker !== undefined || hasWholeKeys || plan.ordersUnsignedHandles === true) return undefined;
    this.#prefetchedRangeIndex = this.#rangeIndex;
    return this.#context.reader.prefetcher?.lookUp(range, this.#pageSize() + this.#lookahead(), plan.reverse, lookup);
  }

  async #prelockRanges(): Promise<void> {
    const ranges = this.#ranges.slice(this.#rangeIndex, this.#rangeIndex + LOCK_BATCH_ROWS);
    const count = (await this.#locker?.lockAhead(ranges)) ?? 0;
    this.#prelockedRangesEnd = this.#rangeIndex + (count > 0 ? count : UNBATCHED_ROWS_AFTER_FAILURE);
  }

  /** Returns whether to read packed rows and decode only the needed columns, which pays for large batches. */
  #shouldReadPackedRows(): boolean {
    const { plan, lookup, hasWholeKeys, indexWithLeftovers } = this.#scan;
    if (lookup || indexWithLeftovers || plan.reverse || hasWholeKeys || this.#pageSize() < FIRST_BATCH_ROWS)
      return false;
    return plan.index === undefined || !this.#needsKeys();
  }

  /** An index whose records are looked up is read in pages that the store caches, as it does those records. */
  #pageSize(): number {
    const isLocalLookup = this.#scan.lookup !== undefined && this.#context.reader.prefetcher === undefined;
    const wanted = this.#use.pageSizer?.limit(this.#batchSize) ?? this.#batchSize;
    const size = isLocalLookup ? Math.min(wanted, MAX_FILL_PAIRS) : wanted;
    return this.#locker?.pageSize(size) ?? (isLocalLookup ? this.#scan.recordSizer.limit(size) : size);
  }

  /**
   * Processes the next page, which is `rows` or is read now. Returns undefined if no row passes or the range is
   * exhausted.
   */
  #readPage(rows: UndecodedRows | undefined, scanner: Scanner): ValueOrPromise<Batch | undefined> {
    if (rows !== undefined) return this.#undecodedRowsToBatch(rows);
    const borrowed = this.#mayBorrow() ? scanner.nextBorrowed?.(this.#pageSize()) : undefined;
    if (borrowed !== undefined) return this.#undecodedRowsToBatch(borrowed);
    return chain(scanner.next(this.#pageSize()), (page) => this.#pairsToBatch(page));
  }

  #mayBorrow(): boolean {
    return this.#scan.mayBorrow && this.#locker === undefined;
  }

  #undecodedRowsToBatch(rows: UndecodedRows): ValueOrPromise<Batch | undefined> {
    const bytes = packedRowsBytes(rows);
    countExamined(this.#context.statement, rows.count, bytes, this.#scan.source);
    this.#hasWideRows = bytes >= WIDE_ROW_BYTES * rows.count && !this.#use.isResult && !this.#scan.lookup;
    this.#countRead(rows.count);
    return this.#scan.lookup ? this.#lookUpRecords(handlesOfRows(this.#scan, rows)) : this.#decodeRows(rows);
  }

  #decodeRows(rows: UndecodedRows): ValueOrPromise<Batch | undefined> {
    const [{ count }, needsKeys] = [rows, this.#needsKeys()];
    const bytes = packedRowsBytes(rows);
    holdPage(this.#scan, this.#context.evaluation, this.#use, count, bytes);
    const { batch, rows: passing } = this.#scan.readPacked(rows, this.#context.evaluation, this.#use, needsKeys);
    const keys = needsKeys ? keysOf(passing) : undefined;
    if (needsKeys && 'bytes' in rows) rows.release?.();
    if (batch.length > 0) return this.#filterAndLock(batch, keys);
    return count < MIN_ROWS_BEFORE_YIELD && bytes < MIN_BYTES_BEFORE_YIELD ? undefined : this.#yieldIfDue();
  }

  /** Pages grow by what was read. Many short ranges thus keep small pages, which the store caches. */
  #countRead(pairs: number): void {
    this.#locker?.countScannedPairs(pairs);
    // An estimate that was too low has usually missed by little.
    this.#batchSize = this.#isEstimated ? this.#batchSize >> 2 : Math.min(MAX_BATCH_ROWS, this.#batchSize + pairs);
    this.#isEstimated = false;
  }

  /** Yields if due. The operators above cannot do that while no rows reach them. */
  #yieldIfDue(): ValueOrPromise<undefined> {
    return this.#context.evaluation.yieldIfDue?.()?.then(() => undefined);
  }

  /** Applies the slow conditions, and takes locks. Returns undefined if no row remains. */
  #filterAndLock(batch: Batch, keys: readonly Key[] | undefined): ValueOrPromise<Batch | undefined> {
    const { slowPredicate } = this.#scan;
    if (slowPredicate === undefined) return this.#lockRows(batch, keys);
    this.#timeSlicer ??= new TimeSlicer(this.#context.evaluation);
    return chain(this.#timeSlicer.select(slowPredicate, batch), (rows) => {
      if (rows.length === 0) return undefined;
      return this.#lockRows(gatherRows(batch, rows), keys && rows.map((row) => keys[row] as Key));
    });
  }

  #needsKeys(): boolean {
    return this.#locker?.needsKeys === true;
  }

  #lockRows(batch: Batch, keys: readonly Key[] | undefined): ValueOrPromise<Batch | undefined> {
    return this.#locker === undefined ? batch : this.#locker.lockRows(batch, keys);
  }

  #currentScanner(): Scanner | undefined {
    if (this.#scanner !== undefined) return this.#scanner;
    const range = this.#ranges[this.#rangeIndex];
    if (range === undefined) return undefined;
    if (this.#scan.hasWholeKeys) {
      // One scanner serves all the ranges.
      this.#rangeIndex = this.#ranges.length - 1;
      this.#scanner = new KeyListScanner(
        this.#locker?.keyListReader ?? this.#context.reader,
        this.#ranges,
        this.#scan.recordSizer,
      );
      return this.#scanner;
    }
    const { paddedOrder } = this.#scan;
    this.#scanner =
      paddedOrder === undefined ? this.#openRange(range, this.#pageSize()) : this.#openInValueOrder(paddedOrder, range);
    return this.#scanner;
  }

  #openRange(range: KeyRange, limit: number): Scanner {
    const reader = this.#locker ?? this.#context.reader;
    const { reverse, ordersUnsignedHandles } = this.#scan.plan;
    return ordersUnsignedHandles === true
      ? new UnsignedHandleScanner(reader, range, reverse)
      : reader.scan(range, { reverse, limit });
  }

  /** One scanner serves all the ranges of a partition, because their values may interleave. */
  #openInValueOrder(order: PaddedKeyOrder, first: KeyRange): Scanner {
    const from = this.#rangeIndex;
    const end = partitionPoint(from, this.#ranges.length, (at) =>
      order.isSamePartition(this.#ranges[at]!.start, first.start),
    );
    this.#rangeIndex = end - 1;
    const open = this.#openRange.bind(this);
    const scan = { order, reverse: this.#scan.plan.reverse, lookahead: this.#lookahead(), open };
    return new PaddedOrderScanner(scan, this.#ranges.slice(from, end));
  }

  /** A locking scan does not read ahead, because it would lock a row that it does not need. */
  #lookahead(): number {
    return this.#scan.paddedOrder !== undefined && this.#locker === undefined ? 1 : 0;
  }

  /** Returns the rows of one page that pass, or undefined if none do or the range is exhausted. */
  #pairsToBatch(pairs: readonly KvPair[]): ValueOrPromise<Batch | undefined> {
    if (pairs.length === 0) {
      this.#scanner?.close();
      this.#scanner = undefined;
      this.#rangeIndex++;
      return undefined;
    }
    countExaminedPairs(this.#context.statement, pairs, this.#scan.source);
    this.#countRead(pairs.length);
    const live = this.#scan.indexWithLeftovers?.liveEntries(pairs) ?? pairs;
    if (live.length === 0) return this.#yieldIfDue();
    return this.#scan.lookup ? this.#lookUpRecords(handlesOfPairs(this.#scan, live)) : this.#decode(live);
  }

  #lookUpRecords(handles: readonly Handle[]): ValueOrPromise<Batch | undefined> {
    const { plan, codec, output } = this.#scan;
    const needsNoRecord = plan.conditions.length === 0 && plan.discarded?.neededColumns.length === 0;
    const discarded = needsNoRecord ? Math.min(this.#use.discardedRows, handles.length) : 0;
    if (discarded > 0) {
      this.#use.discardedRows -= discarded;
      this.#pendingHandles = discarded < handles.length ? handles.slice(discarded) : undefined;
      return { length: discarded, columns: output.map((type) => nullVector(type, discarded)) };
    }
    const records = this.#mayBorrow() ? borrowRecords(this.#scan, this.#context.reader, handles) : undefined;
    if (records !== undefined) return this.#decodeRows(records);
    const keys = handles.map((handle) => codec.recordKey(handle));
    this.#pendingRecordKeys ??= new KeyQueue(this.#scan.recordSizer);
    this.#pendingRecordKeys.fill(keys);
    return this.#readRecords(this.#pendingRecordKeys);
  }

  #readRecords(records: KeyQueue): ValueOrPromise<Batch | undefined> {
    return chain(records.read(this.#locker?.recordReader ?? this.#context.reader), (pairs) => this.#decode(pairs));
  }

  #decode(pairs: readonly KvPair[]): ValueOrPromise<Batch | undefined> {
    const { append, output, predicate } = this.#scan;
    const { evaluation } = this.#context;
    const bytes = bytesOfPairs(pairs);
    holdPage(this.#scan, evaluation, this.#use, pairs.length, bytes);
    const vectors = emptyVectors(output.length);
    for (const pair of pairs) append(vectors, pair.key, pair.value, evaluation.timeZone);
    let batch = batchOf(vectors, output, pairs.length);
    let rows: readonly number[] | undefined;
    if (predicate !== undefined) {
      rows = predicate.select(batch, evaluation);
      if (rows.length === 0)
        return pairs.length < FIRST_BATCH_ROWS && bytes < MIN_BYTES_BEFORE_YIELD ? undefined : this.#yieldIfDue();
      batch = gatherRows(batch, rows);
    }
    this.#use.discardedRows = Math.max(0, this.#use.discardedRows - batch.length);
    if (!this.#needsKeys()) return this.#filterAndLock(batch, undefined);
    const keys = (rows?.map((row) => pairs[row] as KvPair) ?? pairs).map((pair) => this.#recordKey(pair));
    return this.#filterAndLock(batch, keys);
  }

  #recordKey(pair: KvPair): Key {
    const { plan, codec, lookup } = this.#scan;
    if (plan.index === undefined || lookup) return pair.key;
    return codec.recordKey(codec.indexCodec(plan.index).decodeHandle(pair.key, pair.value));
  }

  close(): ValueOrPromise<void> {
    this.#scanner?.close();
    this.#scanner = undefined;
    return this.#prelockedRangesEnd === undefined ? undefined : this.#locker?.releaseAhead();
  }
}
