/**
 * The TopN operator for ORDER BY … LIMIT. It keeps only the first `count + offset` rows, sorting and truncating its
 * buffer whenever that has doubled. Rows that sort after the last one kept are skipped. The result is stable. A limit
 * too large for memory falls back to a full sort.
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { SortItem } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Batch } from '../vector/batch.ts';
import { RetainedSizeEstimator } from '../vector/retained-size.ts';
import { gatherBatch, MAX_BATCH_ROWS, RowStore, sliceBatch } from '../vector/row-store.ts';
import { ForwardingOperator } from './forwarding-operator.ts';
import { MAX_ROWS_PER_SORT } from './key-order.ts';
import type { FoundRows } from './limit.ts';
import type { Operator } from './operator.ts';
import { drainBatches } from './pull.ts';
import type { TopNCutoff } from './row-bound.ts';
import { SortedRows, SortKeyAppender } from './sorted-rows.ts';

/** A larger limit uses a full sort. */
const MAX_KEPT_ROWS = MAX_ROWS_PER_SORT / 4;
/** The minimum buffer size. It is small because an early bound lets the scan skip more rows. */
const MIN_ROWS_BEFORE_TRIM = 128;

export class TopN extends ForwardingOperator {
  readonly #context: EvaluationContext;
  readonly #items: readonly SortItem[];
  readonly #rowLimit: number;
  readonly #offset: number;
  readonly #foundRowsCounter: FoundRows | undefined;
  readonly #cutoff: TopNCutoff | undefined;
  /** The number of input rows. */
  #inputRowCount = 0;
  #topRows: TopRowsBuffer | undefined;
  /** The full sort, which takes over if too many rows must be kept. */
  #fullSortFallback: SortedRows | undefined;
  #outputPosition: number | undefined;

  constructor(
    input: Operator,
    items: readonly SortItem[],
    options: { readonly count: number; readonly offset: number },
    context: EvaluationContext,
    found?: FoundRows,
    bound?: TopNCutoff,
  ) {
    super(input);
    this.#items = items;
    this.#context = context;
    this.#rowLimit = options.count + options.offset;
    this.#offset = options.offset;
    this.#foundRowsCounter = found;
    this.#cutoff = bound;
  }

  override open(): ValueOrPromise<void> {
    this.#outputPosition = undefined;
    this.#inputRowCount = 0;
    return chain(this.#releaseMemory(), () => this.input.open());
  }

  override next(): ValueOrPromise<Batch | null> {
    if (this.#rowLimit === this.#offset && this.#foundRowsCounter?.countsAll !== true) return null;
    if (this.#outputPosition !== undefined) return this.#emit();
    const keyed = new SortKeyAppender(this.output, this.#items, this.#context);
    const all = (): SortedRows => new SortedRows(this.output, keyed, this.#context);
    if (this.#rowLimit > MAX_KEPT_ROWS) this.#fullSortFallback = all();
    const best = new TopRowsBuffer(keyed, this.#rowLimit, this.#context, this.#cutoff);
    this.#topRows = best;
    const collected = drainBatches(this.input, this.#context, (batch) => {
      this.#inputRowCount += batch.length;
      const rows = keyed.with(batch);
      if (this.#fullSortFallback !== undefined) return this.#fullSortFallback.add(rows);
      if (best.add(rows)) return;
      this.#fullSortFallback = all();
      const before = best.take();
      return chain(before.length === 0 ? undefined : this.#fullSortFallback.add(before), () =>
        this.#fullSortFallback?.add(rows),
      );
    });
    return chain(collected, () => {
      this.#outputPosition = 0;
      return this.#emit();
    });
  }

  #emit(): ValueOrPromise<Batch | null> {
    if (this.#fullSortFallback === undefined) {
      const start = Math.max(this.#outputPosition ?? 0, this.#offset);
      this.#outputPosition = start + MAX_BATCH_ROWS;
      return this.#topRows?.slice(start, start + MAX_BATCH_ROWS, this.output.length) ?? null;
    }
    return chain(this.#fullSortFallback.next(), (batch) => {
      const start = this.#outputPosition ?? 0;
      if (batch === null || start >= this.#rowLimit) return null;
      this.#outputPosition = start + batch.length;
      const from = Math.max(this.#offset - start, 0);
      const to = Math.min(this.#rowLimit - start, batch.length);
      if (from >= to) return this.#emit();
      return from === 0 && to === batch.length ? batch : sliceBatch(batch, from, to);
    });
  }

  #releaseMemory(): ValueOrPromise<void> {
    this.#topRows?.release();
    this.#topRows = undefined;
    const all = this.#fullSortFallback;
    this.#fullSortFallback = undefined;
    return all?.close();
  }

  override close(): ValueOrPromise<void> {
    this.#foundRowsCounter?.note(
      this.#foundRowsCounter.countsAll ? this.#inputRowCount : Math.min(this.#inputRowCount, this.#rowLimit),
    );
    return chain(this.#releaseMemory(), () => this.input.close());
  }
}

/** The first rows in sort order, held in memory. */
class TopRowsBuffer {
  readonly #sortKeyAppender: SortKeyAppender;
  readonly #rowLimit: number;
  readonly #trimThresholdRows: number;
  readonly #context: EvaluationContext;
  readonly #sharedCutoff: TopNCutoff | undefined;
  readonly #sizeEstimator = new RetainedSizeEstimator();
  #store: RowStore;
  /** The last row currently kept, as a batch of one row. */
  #cutoff: { readonly row: Batch; readonly head: number } | undefined;
  #isSorted = true;
  #chargedBytes = 0;

  /** `shared` receives every new bound. */
  constructor(keyed: SortKeyAppender, keep: number, context: EvaluationContext, shared: TopNCutoff | undefined) {
    this.#sharedCutoff = shared;
    this.#sortKeyAppender = keyed;
    this.#rowLimit = keep;
    this.#trimThresholdRows = Math.max(2 * keep, MIN_ROWS_BEFORE_TRIM);
    this.#context = context;
    this.#store = new RowStore(keyed.types);
  }

  /** Returns false, without adding the rows, if memory is short. */
  add(batch: Batch): boolean {
    const rows = this.#cutoff === undefined ? batch : this.#rowsBeforeCutoff(batch, this.#cutoff);
    if (rows.length === 0) return true;
    const bytes = this.#sizeEstimator.addedBytes(rows);
    if (this.#context.spill?.shouldSpill('sort', this.#chargedBytes, bytes) === true) {
      this.#trimToLimit();
      if (this.#context.spill.shouldSpill('sort', this.#chargedBytes, bytes)) return false;
    }
    this.#context.memory.consume(bytes);
    this.#chargedBytes += bytes;
    this.#store.append(rows);
    this.#isSorted = false;
    if (this.#store.length >= this.#trimThresholdRows) this.#trimToLimit();
    return true;
  }

  /** Returns the rows that sort before the bound. On a tie, the earlier row wins. */
  #rowsBeforeCutoff(batch: Batch, { row, head }: { readonly row: Batch; readonly head: number }): Batch {
    const { order } = this.#sortKeyAppender;
    const heads = order.sortPrefixes(batch, 0);
    const { isExact } = order;
    const rows: number[] = [];
    for (let i = 0; i < heads.length; i++) {
      if (heads[i]! > head) continue;
      if (heads[i]! < head || (!isExact && order.compare(batch, i, row, 0) < 0)) rows.push(i);
    }
    return rows.length === batch.length ? batch : gatherBatch(batch, rows);
  }

  /** Sorts the buffer and drops all but the first rows. */
  #trimToLimit(): void {
    if (this.#isSorted) return;
    const rows = this.#store.view();
    const { order, types } = this.#sortKeyAppender;
    const sorted = order
      .sort(rows, order.sortPrefixes(rows, order.sharedPrefix(rows).length))
      .subarray(0, this.#rowLimit);
    const kept = new RowStore(types);
    kept.append(this.#store.gather(sorted));
    this.#releaseMemory(Math.floor(this.#chargedBytes * (1 - kept.length / rows.length)));
    this.#store = kept;
    this.#isSorted = true;
    if (kept.length < this.#rowLimit || kept.length === 0) return;
    const last = kept.slice(kept.length - 1, kept.length);
    this.#cutoff = { row: last, head: order.sortPrefixes(last, 0)[0]! };
    this.#sharedCutoff?.moveTo(order, last);
  }

  /** Returns a range of the sorted rows with their first `columns` columns, or undefined past the end. */
  slice(start: number, end: number, columns: number): Batch | undefined {
    this.#trimToLimit();
    if (start >= this.#store.length) return undefined;
    const rows = this.#store.slice(start, end);
    return { length: rows.length, columns: rows.columns.slice(0, columns) };
  }

  /** Removes and returns all buffered rows. */
  take(): Batch {
    const rows = this.#store.view();
    this.#store = new RowStore(this.#sortKeyAppender.types);
    this.release();
    return rows;
  }

  release(): void {
    this.#releaseMemory(this.#chargedBytes);
  }

  #releaseMemory(bytes: number): void {
    this.#context.memory.release(bytes);
    this.#chargedBytes -= bytes;
  }
}
