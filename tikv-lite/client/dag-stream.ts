/**
 * Streams the results of a coprocessor request (DAG) over key ranges. The ranges are split by region, each region
 * returns its results in several responses ("pages"), and the pages are passed on in key order. If a region responds
 * asynchronously, a bounded number of the following regions are prefetched. After a region is split or moved, the
 * request continues on the regions that now hold its remaining ranges.
 *
 * If a store refuses a request, the client evaluates the ranges that remain in that region. A refused response has no
 * rows, so none is lost or repeated.
 */

import { chain, isPromise, type KeyRange, reportIfBug, type ValueOrPromise } from '../../base/index.ts';
import { type Batch, batchBytes, type SqlWarning, tableIdOfKey, tableRange } from '../../engine/index.ts';
import { type DagRequest, reducesRows } from '../coprocessor/dag.ts';
import {
  FIRST_PAGE_ROWS,
  FIRST_REDUCING_PAGE_ROWS,
  MAX_PAGE_ROWS,
  MAX_PREFETCHED_BYTES,
  MAX_REDUCING_PAGE_ROWS,
  STREAM_CONCURRENCY,
  TIKV_FIRST_PAGE_ROWS,
} from '../coprocessor/limits.ts';
import type { CoprocessorReply, TikvDag } from '../coprocessor/request.ts';
import { clipRange, endOf } from '../kv/key-tree.ts';
import type { RegionService } from '../txn/region-service.ts';
import type { DagStream } from './storage.ts';

/** The stream's access to regions. The snapshot that owns the stream resolves locks and handles region errors. */
export interface RegionDagExecutor {
  /** The region with the first key of the range, or the last one of a reversed scan. */
  locate(range: KeyRange, reverse: boolean): ValueOrPromise<RegionService>;
  /** Requests a page from the first region in scan order, for the part of `ranges` that it holds. */
  page(ranges: readonly KeyRange[], pageRows: number): ValueOrPromise<DagPage>;
  /** Evaluates the DAG on the client, over a scan of the ranges. */
  evaluate(ranges: readonly KeyRange[]): DagStream;
  warn(warning: SqlWarning): void;
  examined(rows: number, bytes: number): void;
  holds(bytes: number): void;
}

/** A response, and the ranges that remain to be read. */
export interface DagPage {
  readonly reply: CoprocessorReply;
  readonly rest: readonly KeyRange[];
}

/** The work for one region. */
interface RegionTask {
  ranges: readonly KeyRange[];
  pageRows: number;
  /** The prefetched page. */
  ahead: Promise<DagPage> | undefined;
}

export class RegionDagStream implements DagStream {
  readonly #regions: RegionDagExecutor;
  readonly #reverse: boolean;
  readonly #maxPageRows: number;
  readonly #firstPageRows: number;
  /** Ranges without a task yet, in key order. */
  #remainingRanges: readonly KeyRange[];
  readonly #tasks: RegionTask[] = [];
  #batches: readonly Batch[] = [];
  #nextBatchIndex = 0;
  /** The evaluation of the ranges that a store has refused. It precedes all tasks. */
  #localFallbackStream: DagStream | undefined;
  readonly #isPerPartition: boolean;
  readonly #maxConcurrency: number;
  #concurrency: number;
  /** The size of the last response, by which that of the prefetched ones is estimated. */
  #replyBytes = 0;
  #isClosed = false;

  constructor(dag: DagRequest, ranges: readonly KeyRange[], regions: RegionDagExecutor, translated?: TikvDag) {
    this.#regions = regions;
    this.#reverse = dag.scan.reverse;
    this.#remainingRanges = ranges;
    const reduces = reducesRows(dag);
    const isCut = dag.executors.some(({ kind }) => kind === 'limit');
    this.#maxPageRows = translated?.maxPageRows ?? (reduces ? MAX_REDUCING_PAGE_ROWS : MAX_PAGE_ROWS);
    const firstReducingRows = translated === undefined ? FIRST_REDUCING_PAGE_ROWS : TIKV_FIRST_PAGE_ROWS;
    this.#firstPageRows = Math.min(this.#maxPageRows, reduces && !isCut ? firstReducingRows : FIRST_PAGE_ROWS);
    this.#isPerPartition = translated?.isPerPartition === true;
    this.#maxConcurrency = translated?.concurrency ?? STREAM_CONCURRENCY;
    this.#concurrency = isCut ? 1 : this.#maxConcurrency;
  }

  next(): ValueOrPromise<Batch | null> {
    for (;;) {
      const batch = this.#batches[this.#nextBatchIndex];
      if (batch !== undefined) {
        this.#nextBatchIndex++;
        return batch;
      }
      const page = this.#nextPage();
      if (isPromise(page)) return page.then(() => this.next());
      if (page === 'end') return null;
    }
  }

  /** Takes the next page of the first task. */
  #nextPage(): ValueOrPromise<'page' | 'end'> {
    const [task] = this.#tasks;
    if (this.#isClosed) return 'end';
    if (this.#localFallbackStream !== undefined)
      return chain(this.#localFallbackStream.next(), (batch) => this.#acceptLocalBatch(batch));
    if (task === undefined) {
      if (this.#remainingRanges.length === 0) return 'end';
      return chain(this.#createNextTask(), () => this.#nextPage());
    }
    const page = task.ahead ?? this.#requestPage(task);
    task.ahead = undefined;
    if (!isPromise(page)) return this.#acceptPage(task, page);
    const ahead = this.#prefetch();
    // The prefetch may fail before the page arrives, or after the page has failed too.
    ahead.catch(reportIfBug);
    return page.then(async (late) => {
      await ahead;
      return this.#acceptPage(task, late);
    });
  }

  #requestPage(task: RegionTask): ValueOrPromise<DagPage> {
    const { pageRows } = task;
    task.pageRows = Math.min(this.#maxPageRows, pageRows * 4);
    return this.#regions.page(task.ranges, pageRows);
  }

  /** Prefetches from the following regions. Their errors surface when their pages are consumed. */
  async #prefetch(): Promise<void> {
    const concurrency = Math.min(this.#concurrency, 1 + Math.floor(MAX_PREFETCHED_BYTES / this.#replyBytes));
    while (this.#tasks.length < concurrency && this.#remainingRanges.length > 0) await this.#createNextTask();
    for (const task of this.#tasks.slice(1, concurrency)) {
      if (task.ahead !== undefined) continue;
      const page = Promise.resolve(this.#requestPage(task));
      page.catch(reportIfBug);
      task.ahead = page;
    }
  }

  /** Creates a task from the leading ranges that belong to one region. */
  #createNextTask(): ValueOrPromise<void> {
    const edge = this.#reverse ? this.#remainingRanges.at(-1) : this.#remainingRanges[0];
    if (edge === undefined) return undefined;
    return chain(this.#regions.locate(edge, this.#reverse), ({ range }) => {
      const partition = this.#isPerPartition ? tableIdOfKey(edge.start) : undefined;
      const within = partition === undefined ? range : clipRange(tableRange(partition), range);
      const { inside, outside } = splitRangesAtRegion(this.#remainingRanges, within, this.#reverse);
      // If the cached region no longer holds the range, the page request locates the right one.
      const isStale = inside.length === 0;
      this.#remainingRanges = isStale ? this.#remainingRanges.filter((other) => other !== edge) : outside;
      this.#tasks.push({ ranges: isStale ? [edge] : inside, pageRows: this.#firstPageRows, ahead: undefined });
    });
  }

  #acceptPage(task: RegionTask, { reply, rest }: DagPage): 'page' {
    if (this.#isClosed) return 'page';
    if (reply.kind === 'refused') {
      this.#localFallbackStream = this.#regions.evaluate(task.ranges);
      this.#tasks.shift();
      return 'page';
    }
    for (const warning of reply.warnings) this.#regions.warn(warning);
    if (reply.kind === 'failed') throw reply.error;
    if (reply.examined !== undefined) this.#regions.examined(reply.examined.rows, reply.examined.bytes);
    this.#replyBytes = reply.batches.reduce((bytes, batch) => bytes + batchBytes(batch), 0);
    this.#regions.holds(this.#replyBytes * (1 + this.#tasks.filter(({ ahead }) => ahead !== undefined).length));
    this.#batches = reply.batches;
    this.#nextBatchIndex = 0;
    task.ranges = rest;
    if (rest.length === 0) {
      this.#tasks.shift();
      this.#concurrency = Math.min(this.#maxConcurrency, this.#concurrency * 2);
    }
    return 'page';
  }

  #acceptLocalBatch(batch: Batch | null): ValueOrPromise<'page'> {
    this.#batches = batch === null ? [] : [batch];
    this.#nextBatchIndex = 0;
    return batch === null ? chain(this.#closeLocalFallback(), () => 'page' as const) : 'page';
  }

  #closeLocalFallback(): ValueOrPromise<void> {
    const local = this.#localFallbackStream;
    this.#localFallbackStream = undefined;
    return local?.close();
  }

  close(): ValueOrPromise<void> {
    this.#isClosed = true;
    this.#tasks.length = 0;
    this.#remainingRanges = [];
    this.#batches = [];
    return this.#closeLocalFallback();
  }
}

/**
 * Splits `ranges` into the leading ordered part (in scan order) within `region` and the remainder, both in their
 * original order. The first range begins in the region. The ranges of a partitioned table may be unordered, but a store
 * accepts only ordered ranges.
 */
export function splitRangesAtRegion(
  ranges: readonly KeyRange[],
  region: KeyRange,
  reverse: boolean,
): { readonly inside: readonly KeyRange[]; readonly outside: readonly KeyRange[] } {
  const inside: KeyRange[] = [];
  const outside: KeyRange[] = [];
  for (const range of reverse ? ranges.toReversed() : ranges) {
    const part = clipRange(range, region);
    const last = inside.at(-1);
    const isInOrder = last === undefined || (reverse ? endOf(range) <= last.start : range.start >= endOf(last));
    if (outside.length > 0 || !isInOrder || (part.end !== undefined && part.end <= part.start)) {
      outside.push(range);
      continue;
    }
    inside.push(part);
    if (reverse && part.start > range.start) outside.push({ start: range.start, end: part.start });
    else if (!reverse && part.end !== undefined && part.end !== range.end) {
      outside.push({ start: part.end, end: range.end });
    }
  }
  return reverse ? { inside: inside.toReversed(), outside: outside.toReversed() } : { inside, outside };
}
