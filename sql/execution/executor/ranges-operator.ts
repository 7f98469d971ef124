/**
 * Scans many small ranges, such as those of an IN list. Entries are collected across ranges before decoding, and each
 * batch's records are fetched together. If every range is a single full key, a batch get is used. Rows are returned in
 * key order. A scan with a lock of its own uses `ScanOperator` instead.
 */

import {
  bytesOfPairs,
  chain,
  isPromise,
  type KeyRange,
  type KvPair,
  reportIfBug,
  type ValueOrPromise,
} from '../../../base/index.ts';
import {
  type Batch,
  type BorrowedRows,
  batchOf,
  emptyVectors,
  type FieldType,
  gatherRows,
  type Handle,
  type Operator,
  packedRowsBytes,
} from '../../../engine/index.ts';
import { BATCH_BYTES, KeyListScanner, KeyQueue, MAX_BATCH_BYTES, type Scanner } from '../../../tikv-lite/index.ts';
import type { PhysicalScan } from '../../planning/plan/physical-plan.ts';
import { countExaminedPackedRows, countExaminedPairs } from './examined-rows.ts';
import type { ExecutionContext } from './execution-context.ts';
import type { RowUse } from './packed-reader.ts';
import { borrowRecords, handlesOfPairs, handlesOfRows, holdPage } from './record-lookups.ts';
import type { CompiledScan } from './scan-operator.ts';

const FIRST_BATCH_ROWS = 128;
/** The rows to read initially per wanted row, if conditions filter out an unknown share. */
export const OVERFETCH_FACTOR = 8;
const MAX_BATCH_ROWS = 1024;
/**
 * The first page size for a range, and its growth factor. Most ranges are tiny, and large pages make the store read
 * whole files.
 */
const FIRST_PAGE_PAIRS = 64;
const PAGE_GROWTH_FACTOR = 4;
/** The number of ranges whose first pages are read from disk concurrently. */
const MAX_CONCURRENT_SCANS = 16;

export function hasManyRanges({ lock, ranges, givenBy }: PhysicalScan): boolean {
  if (lock !== undefined) return false;
  return (
    givenBy !== undefined || ranges.condition !== undefined || ranges.points.some(({ values }) => values.length > 1)
  );
}

interface InFlightRangeScan {
  readonly scanner: Scanner;
  readonly page: ValueOrPromise<readonly KvPair[]>;
}

export class MultiRangeScanOperator implements Operator {
  readonly output: readonly FieldType[];
  readonly #scan: CompiledScan;
  readonly #context: ExecutionContext;
  readonly #use: RowUse;
  /** The scan is the inner side of an index join, which reads all of it at once. */
  readonly #isReadWhole: boolean;
  #ranges: readonly KeyRange[] = [];
  #rangeIndex = 0;
  #scanner: Scanner | undefined;
  /** The prefetched scans of the following ranges. */
  #startedScans: InFlightRangeScan[] = [];
  /** The next page size for the current range. */
  #pageSize = FIRST_PAGE_PAIRS;
  #batchSize: number;
  /** The index of the first range that was not prefetched from remote stores. */
  #prefetchedRangesEnd = 0;
  /** The size of the values in the batch that is being filled. */
  #batchBytes = 0;
  /** The size of the values in the last page that had any. It is undefined before the first page. */
  #pageBytes: number | undefined;
  /** The records of the index entries that were read. */
  readonly #pendingRecordKeys: KeyQueue;

  constructor(scan: CompiledScan, context: ExecutionContext, wanted: number, use: RowUse) {
    this.#use = use;
    this.#pendingRecordKeys = new KeyQueue(scan.recordSizer);
    this.#isReadWhole = scan.plan.givenBy !== undefined && wanted === Number.POSITIVE_INFINITY;
    this.#scan = scan;
    this.#context = context;
    this.output = scan.output;
    this.#batchSize = Math.max(
      1,
      Math.min(FIRST_BATCH_ROWS, scan.plan.conditions.length === 0 ? wanted : wanted * OVERFETCH_FACTOR),
    );
  }

  open(): void {
    const ranges = this.#scan.ranges(this.#context);
    this.#ranges = this.#scan.plan.reverse ? ranges.toReversed() : ranges;
  }

  next(): ValueOrPromise<Batch | null> {
    for (;;) {
      this.#context.evaluation.checkInterrupted();
      if (!this.#pendingRecordKeys.isEmpty) return chain(this.#readRecords(), (rows) => rows ?? this.next());
      this.#batchBytes = 0;
      this.#batchSize = this.#use.pageSizer?.limit(this.#batchSize) ?? this.#batchSize;
      if (this.#scanner === undefined && this.#rangeIndex >= this.#ranges.length) return null;
      const rows = this.#scan.mayBorrow ? this.#borrowNextBatch() : undefined;
      const batch = rows === undefined ? this.#readNextBatch() : this.#borrowedRowsToBatch(rows);
      if (isPromise(batch)) return batch.then((late) => (late === undefined ? this.next() : late));
      if (batch !== undefined) return batch;
    }
  }

  #readNextBatch(): ValueOrPromise<Batch | null | undefined> {
    const pairs = this.#scan.hasWholeKeys ? this.#readNextKeyBatch() : this.#fillBatch([]);
    return isPromise(pairs) ? pairs.then((late) => this.#toBatch(late)) : this.#toBatch(pairs);
  }

  /** Returns the pairs for the next batch of keys, or undefined after the last key. */
  #readNextKeyBatch(): ValueOrPromise<readonly KvPair[] | undefined> {
    this.#scanner ??= new KeyListScanner(
      this.#context.reader,
      this.#ranges.slice(this.#rangeIndex),
      this.#scan.recordSizer,
    );
    return chain(this.#scanner.next(this.#batchSize), (pairs) => (pairs.length === 0 ? undefined : pairs));
  }

  /** Reads the next ranges in one call if they are cached, which is much cheaper than one by one. */
  #borrowNextBatch(): BorrowedRows | undefined {
    const { hasWholeKeys, lookup, recordSizer } = this.#scan;
    const wanted = this.#isReadWhole ? MAX_BATCH_ROWS : this.#batchSize;
    const size = hasWholeKeys || lookup ? recordSizer.limit(wanted) : wanted;
    if (this.#scanner !== undefined) return this.#scanner.nextBorrowed?.(size);
    const { reader } = this.#context;
    if (reader.borrowKeys === undefined || this.#startedScans.length > 0) return undefined;
    const ranges = this.#ranges.slice(this.#rangeIndex, this.#rangeIndex + size);
    if (hasWholeKeys) {
      const pairs = reader.borrowKeys(
        '',
        ranges.map(({ start }) => start),
      );
      if (pairs === undefined || pairs.valueBytes > MAX_BATCH_BYTES) return undefined;
      this.#rangeIndex += ranges.length;
      return pairs;
    }
    const found = this.#scan.plan.reverse ? undefined : reader.borrowRanges?.(ranges, size);
    this.#rangeIndex += found?.ranges ?? 0;
    return found?.pairs;
  }

  #borrowedRowsToBatch(rows: BorrowedRows): ValueOrPromise<Batch | undefined> {
    countExaminedPackedRows(this.#context.statement, rows, this.#scan.source);
    this.#batchSize = Math.min(MAX_BATCH_ROWS, this.#batchSize * 2);
    if (rows.count === 0 || !this.#scan.lookup) return this.#decodeRows(rows);
    return this.#lookUpRecords(handlesOfRows(this.#scan, rows));
  }

  #lookUpRecords(handles: readonly Handle[]): ValueOrPromise<Batch | undefined> {
    const { mayBorrow, codec } = this.#scan;
    const records = mayBorrow ? borrowRecords(this.#scan, this.#context.reader, handles) : undefined;
    if (records !== undefined) return this.#decodeRows(records);
    this.#pendingRecordKeys.fill(handles.map((handle) => codec.recordKey(handle)));
    return this.#readRecords();
  }

  #decodeRows(rows: BorrowedRows): ValueOrPromise<Batch | undefined> {
    const { evaluation } = this.#context;
    holdPage(this.#scan, evaluation, this.#use, rows.count, packedRowsBytes(rows));
    const { batch } = this.#scan.readPacked(rows, evaluation, this.#use);
    if (batch.length > 0) return batch;
    return this.#rangeIndex < this.#ranges.length ? evaluation.yieldIfDue?.()?.then(() => undefined) : undefined;
  }

  /**
   * Adds pairs from the current and following ranges until the batch is full. Returns undefined after the last range.
   */
  #fillBatch(pairs: KvPair[]): ValueOrPromise<readonly KvPair[] | undefined> {
    while (pairs.length < this.#batchSize && this.#batchBytes < BATCH_BYTES) {
      const range = this.#ranges[this.#rangeIndex];
      if (range === undefined) return pairs.length === 0 ? undefined : pairs;
      const prefetched =
        this.#scanner === undefined && this.#rangeIndex >= this.#prefetchedRangesEnd ? this.#prefetch() : undefined;
      if (prefetched !== undefined) return prefetched.then(() => this.#fillBatch(pairs));
      const wanted = Math.min(this.#pageSize, this.#batchSize - pairs.length);
      const page = this.#scanner === undefined ? this.#readFirstPage(range, wanted) : this.#scanner.next(wanted);
      if (isPromise(page)) {
        return page.then((late) => {
          this.#appendPage(pairs, late);
          return this.#fillBatch(pairs);
        });
      }
      this.#appendPage(pairs, page);
    }
    return pairs;
  }

  /** Fetches the first pages of the following ranges from remote stores, with one request per region. */
  #prefetch(): Promise<void> | undefined {
    const { prefetcher } = this.#context.reader;
    const count = Math.min(this.#batchSize, this.#ranges.length - this.#rangeIndex);
    if (prefetcher?.hasRanges !== true || count < 2) {
      this.#prefetchedRangesEnd = Number.POSITIVE_INFINITY;
      return undefined;
    }
    const ranges = this.#ranges.slice(this.#rangeIndex, this.#rangeIndex + count);
    const limit = Math.min(FIRST_PAGE_PAIRS, this.#batchSize);
    return prefetcher.ranges(ranges, limit, this.#scan.plan.reverse, this.#scan.lookup).then((pages) => {
      this.#prefetchedRangesEnd = this.#rangeIndex + (pages.length > 0 ? pages.length : MAX_CONCURRENT_SCANS);
    });
  }

  /** Returns the range's first page. If that needs a disk read, the following ranges are prefetched too. */
  #readFirstPage(range: KeyRange, wanted: number): ValueOrPromise<readonly KvPair[]> {
    const { scanner, page } = this.#startedScans.shift() ?? this.#startScan(range, wanted);
    this.#scanner = scanner;
    if (!isPromise(page) || this.#startedScans.length > 0) return page;
    const last = Math.min(
      this.#ranges.length,
      this.#prefetchedRangesEnd,
      this.#rangeIndex + Math.min(this.#scanConcurrency(), wanted),
    );
    for (let at = this.#rangeIndex + 1; at < last; at++)
      this.#startedScans.push(this.#startScan(this.#ranges[at] as KeyRange, wanted));
    return page;
  }

  /** Records can be wide, so several of their ranges are read at once only after a page has shown their size. */
  #scanConcurrency(): number {
    if (this.#scan.plan.index !== undefined) return MAX_CONCURRENT_SCANS;
    return this.#pageBytes === undefined ? 1 : Math.min(MAX_CONCURRENT_SCANS, Math.ceil(BATCH_BYTES / this.#pageBytes));
  }

  #startScan(range: KeyRange, wanted: number): InFlightRangeScan {
    const scanner = this.#context.reader.scan(range, { reverse: this.#scan.plan.reverse, limit: wanted });
    const page = scanner.next(wanted);
    // The error is reported when the page is awaited.
    if (isPromise(page)) page.catch(reportIfBug);
    return { scanner, page };
  }

  #appendPage(pairs: KvPair[], page: readonly KvPair[]): void {
    let bytes = 0;
    for (const pair of page) {
      pairs.push(pair);
      bytes += pair.value.length;
    }
    this.#batchBytes += bytes;
    this.#pageBytes = bytes > 0 ? bytes : (this.#pageBytes ?? 0);
    if (page.length > 0) {
      this.#pageSize *= PAGE_GROWTH_FACTOR;
      return;
    }
    this.#scanner?.close();
    this.#scanner = undefined;
    this.#pageSize = FIRST_PAGE_PAIRS;
    this.#rangeIndex++;
  }

  /** Returns null at the end, and undefined if no row passes. */
  #toBatch(pairs: readonly KvPair[] | undefined): ValueOrPromise<Batch | null | undefined> {
    if (pairs === undefined) return null;
    countExaminedPairs(this.#context.statement, pairs, this.#scan.source);
    if (pairs.length >= this.#batchSize) this.#batchSize = Math.min(MAX_BATCH_ROWS, this.#batchSize * 2);
    const live = this.#scan.indexWithLeftovers?.liveEntries(pairs) ?? pairs;
    if (live.length === 0 && pairs.length > 0) return this.#context.evaluation.yieldIfDue?.()?.then(() => undefined);
    if (!this.#scan.lookup || live.length === 0) return this.#decode(live);
    return this.#lookUpRecords(handlesOfPairs(this.#scan, live));
  }

  #readRecords(): ValueOrPromise<Batch | undefined> {
    return chain(this.#pendingRecordKeys.read(this.#context.reader), (records) => this.#decode(records));
  }

  #decode(pairs: readonly KvPair[]): Batch | undefined {
    const { append, output, predicate } = this.#scan;
    const { evaluation } = this.#context;
    holdPage(
      this.#scan,
      evaluation,
      this.#use,
      pairs.length,
      bytesOfPairs(pairs) + this.#startedScans.length * (this.#pageBytes ?? 0),
    );
    const vectors = emptyVectors(output.length);
    for (const { key, value } of pairs) append(vectors, key, value, evaluation.timeZone);
    const batch = batchOf(vectors, output, pairs.length);
    const rows = predicate?.select(batch, evaluation);
    const passed = rows === undefined ? batch : gatherRows(batch, rows);
    this.#use.discardedRows = Math.max(0, this.#use.discardedRows - passed.length);
    return passed.length === 0 ? undefined : passed;
  }

  close(): void {
    this.#scanner?.close();
    this.#scanner = undefined;
    for (const { scanner } of this.#startedScans) scanner.close();
    this.#startedScans = [];
  }
}
