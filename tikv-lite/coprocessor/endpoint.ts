/**
 * The coprocessor endpoint of a store: runs a pushed-down plan (DAG) over the MVCC data of one region.
 *
 * A response covers as many rows as the limits on row count, bytes and memory allow, and reports the key ranges that
 * remain. Aggregates and LIMIT apply only to the rows of that response. If the scan meets a blocking lock, the response
 * ends before the locked key. If nothing was read yet, the lock is returned instead. The region is checked again after
 * each yield, so a split or a leader change during the scan fails the call.
 */

import {
  bytesOfPairs,
  chain,
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  type ValueOrPromise,
} from '../../base/index.ts';
import { type Batch, batchBytes, drainBatches, packedRowsBytes, SqlError } from '../../engine/index.ts';
import { isSingleKey } from '../kv/key-tree.ts';
import { PageSizer } from '../kv/page-size.ts';
import type { PackedScanPage } from '../mvcc/packed-page.ts';
import {
  type BatchRead,
  type BypassedLocks,
  LockedRead,
  type ReadTs,
  type RegionReads,
  type ScanPage,
} from '../mvcc/read.ts';
import { compileDag, type PairSource, type SourcePage } from './compile-dag.ts';
import { DagEvaluation } from './dag-evaluation.ts';
import { LARGE_SCAN_BATCH_ROWS, ROWS_PER_YIELD, TARGET_REPLY_BYTES } from './limits.ts';
import type { CoprocessorReply, CoprocessorRequest } from './request.ts';

export interface CoprocessorRegion extends RegionReads {
  scanPacked?(
    range: KeyRange,
    at: ReadTs,
    limit: number,
    bypass: BypassedLocks,
  ): ValueOrPromise<PackedScanPage | undefined>;
  /** Yields to other work of the store. */
  pause(): Promise<void>;
}

export function runCoprocessor(
  region: CoprocessorRegion,
  request: CoprocessorRequest,
): ValueOrPromise<CoprocessorReply | LockedRead> {
  const source = new RegionSource(region, request);
  const evaluation = new DagEvaluation(request.parameters, request.settings, () => source.pauseIfDue());
  const batches: Batch[] = [];
  let bytes = 0;
  const keep = (batch: Batch): void => {
    batches.push(batch);
    bytes += batchBytes(batch);
  };
  if (Number.isFinite(request.pageRows)) source.isFull = () => bytes >= TARGET_REPLY_BYTES || evaluation.isFull;
  const reply = (): CoprocessorReply | LockedRead => {
    if (source.locked !== undefined) return source.locked;
    return {
      kind: 'rows',
      batches,
      warnings: evaluation.warnings,
      rest: source.remainingRanges,
      examined: source.examined,
    };
  };
  const failed = (error: unknown): CoprocessorReply => {
    if (!(error instanceof SqlError)) throw error;
    return { kind: 'failed', error, warnings: evaluation.warnings };
  };
  try {
    const operator = compileDag(request.dag).make(source, evaluation);
    // Every call creates its own operators, so those left open after an error are simply dropped.
    const done = chain(operator.open(), () => chain(drainBatches(operator, evaluation, keep), () => operator.close()));
    return isPromise(done) ? done.then(reply, failed) : reply();
  } catch (error) {
    return failed(error);
  }
}

/** The pairs of a request's ranges, until the page is full or a lock is met. */
class RegionSource implements PairSource {
  readonly #region: CoprocessorRegion;
  readonly #request: CoprocessorRequest;
  readonly #reverse: boolean;
  /** In scan order, the next one last. */
  readonly #remainingRanges: KeyRange[];
  readonly #sizer = new PageSizer();
  #rowsLeft: number;
  #rowsSinceYield = 0;
  readonly examined = { rows: 0, bytes: 0 };
  #hasRead = false;
  isFull: () => boolean = () => false;
  /** The lock that was met before anything was read. */
  locked: LockedRead | undefined;

  constructor(region: CoprocessorRegion, request: CoprocessorRequest) {
    this.#region = region;
    this.#request = request;
    this.#reverse = request.dag.scan.reverse;
    this.#remainingRanges = this.#reverse ? [...request.ranges] : request.ranges.toReversed();
    this.#rowsLeft = request.pageRows;
  }

  /** Ascending, as in the request. */
  get remainingRanges(): readonly KeyRange[] {
    return this.#reverse ? this.#remainingRanges : this.#remainingRanges.toReversed();
  }

  pauseIfDue(): Promise<void> | undefined {
    if (this.#rowsSinceYield < ROWS_PER_YIELD) return undefined;
    this.#rowsSinceYield = 0;
    return this.#region.pause();
  }

  next(maxPairs: number): ValueOrPromise<SourcePage> {
    const packed = maxPairs < LARGE_SCAN_BATCH_ROWS || this.#reverse ? undefined : this.#nextPacked(maxPairs);
    return packed ?? this.#nextPairs(maxPairs);
  }

  #pageLimit(maxPairs: number): number {
    return this.#sizer.limit(Math.min(maxPairs, this.#rowsLeft));
  }

  #nextPacked(maxPairs: number): Promise<SourcePage> | undefined {
    const range = this.#remainingRanges.at(-1);
    if (range === undefined || this.#isDone() || this.#leadingPointKeys(2).length > 0) return undefined;
    const { at, bypass } = this.#request;
    const page = this.#region.scanPacked?.(range, at, this.#pageLimit(maxPairs), bypass);
    if (page === undefined) return undefined;
    return Promise.resolve(page).then((late): ValueOrPromise<SourcePage> => {
      if (late === undefined) return this.#nextPairs(maxPairs);
      const { rows, rest } = late;
      this.#advanceRange(rest, Math.max(1, rows.count));
      this.#recordScannedRows(rows.count, packedRowsBytes(rows));
      return rows.count > 0 ? rows : chain(this.pauseIfDue(), () => this.next(maxPairs));
    });
  }

  #nextPairs(maxPairs: number): ValueOrPromise<SourcePage> {
    for (;;) {
      const range = this.#remainingRanges.at(-1);
      if (range === undefined || this.#isDone()) return [];
      const { at, bypass } = this.#request;
      const limit = this.#pageLimit(maxPairs);
      const keys = this.#leadingPointKeys(limit);
      if (keys.length > 1) {
        return chain(this.#region.batchGet(keys, at, bypass), (found) =>
          this.#returnPairsOrContinue(this.#consumeBatchGet(keys, found), maxPairs),
        );
      }
      const page = this.#region.scan(range, at, limit, this.#reverse, bypass);
      if (isPromise(page))
        return page.then((late) => this.#returnPairsOrContinue(this.#consumeScanPage(late, limit), maxPairs));
      const pairs = this.#consumeScanPage(page, limit);
      if (pairs === undefined || pairs.length > 0) return this.#recordScannedPairs(pairs ?? []);
      const pause = this.pauseIfDue();
      if (pause !== undefined) return pause.then(() => this.next(maxPairs));
    }
  }

  /** Returns the point ranges at the front of the remaining ranges, such as those of an index lookup. */
  #leadingPointKeys(limit: number): readonly Key[] {
    const keys: Key[] = [];
    for (let at = this.#remainingRanges.length - 1; at >= 0 && keys.length < limit; at--) {
      const range = this.#remainingRanges[at] as KeyRange;
      if (!isSingleKey(range)) break;
      keys.push(range.start);
    }
    return keys;
  }

  /** Takes the results up to the first lock. */
  #consumeBatchGet(asked: readonly Key[], { pairs, locks, unread }: BatchRead): readonly KvPair[] {
    const keys = unread === undefined ? asked : asked.slice(0, -unread.length);
    const found = new Map(pairs.map((pair) => [pair.key, pair]));
    const locked = new Map(locks.map((lock) => [lock.key, lock]));
    const taken: KvPair[] = [];
    for (const key of keys) {
      const lock = locked.get(key);
      if (lock !== undefined) {
        if (this.#hasRead) this.#rowsLeft = 0;
        else this.locked = new LockedRead(lock);
        break;
      }
      this.#remainingRanges.pop();
      this.#hasRead = true;
      this.#rowsLeft--;
      this.#rowsSinceYield++;
      const pair = found.get(key);
      if (pair !== undefined) taken.push(pair);
    }
    return taken;
  }

  #returnPairsOrContinue(pairs: readonly KvPair[] | undefined, maxPairs: number): ValueOrPromise<SourcePage> {
    if (pairs === undefined || pairs.length > 0) return this.#recordScannedPairs(pairs ?? []);
    return chain(this.pauseIfDue(), () => this.next(maxPairs));
  }

  #recordScannedPairs(pairs: readonly KvPair[]): readonly KvPair[] {
    this.#recordScannedRows(pairs.length, bytesOfPairs(pairs));
    return pairs;
  }

  #recordScannedRows(rows: number, bytes: number): void {
    this.#sizer.record(rows, bytes);
    this.examined.rows += rows;
    this.examined.bytes += bytes;
  }

  #isDone(): boolean {
    return this.locked !== undefined || this.#rowsLeft <= 0 || this.isFull();
  }

  /** Returns undefined at a lock. A page examines `limit` keys, including deleted ones, unless the range ends first. */
  #consumeScanPage(page: ScanPage | LockedRead, limit: number): readonly KvPair[] | undefined {
    if (page instanceof LockedRead) {
      if (this.#hasRead) this.#rowsLeft = 0;
      else this.locked = page;
      return undefined;
    }
    this.#advanceRange(page.rest, page.rest === undefined ? page.pairs.length : limit);
    return page.pairs;
  }

  #advanceRange(rest: KeyRange | undefined, rows: number): void {
    this.#remainingRanges.pop();
    if (rest !== undefined) this.#remainingRanges.push(rest);
    this.#hasRead = true;
    this.#rowsLeft -= rows;
    this.#rowsSinceYield += rows;
  }

  close(): void {}
}
