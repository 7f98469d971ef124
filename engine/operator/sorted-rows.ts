/**
 * A stable external merge sort for batches of rows. Runs of up to MAX_SORTED_ROWS rows are sorted as they fill, so that
 * no single step blocks for long. When memory is short, the runs in memory are merged into one run on disk.
 *
 * Computed keys are stored with the rows, because some, such as RAND(), would differ if they were evaluated again.
 */

import { type BatchSource, chain, ExternalSort, type ValueOrPromise } from '../../base/index.ts';
import { decodeBatch } from '../encoding/batch-codec.ts';
import type { CompiledExpression, SortItem } from '../expression/compile.ts';
import { type EvaluationContext, yieldOrInterrupt } from '../expression/evaluation-context.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { RetainedSizeEstimator } from '../vector/retained-size.ts';
import { MAX_BATCH_ROWS, RowStore, sliceBatch } from '../vector/row-store.ts';
import { KeyOrder, MAX_ROWS_PER_SORT } from './key-order.ts';
import { gatherColumns, mergeRuns, rowOrder, type SortedRun } from './merge.ts';
import { BatchSpillFile } from './spill-file.ts';

/** The size of a run whose rows may need full comparisons, which takes a few milliseconds to sort. */
const MAX_COMPARISON_SORT_ROWS = 16_384;

/** Batches of long values are split into parts of at most this size. */
const MAX_INPUT_SLICE_BYTES = 4 * 1024 * 1024;

/** The estimated heap overhead of sorting one row. */
const SORT_BYTES_PER_ROW = 20;

/** Appends the computed sort keys to rows as additional columns. */
export class SortKeyAppender {
  readonly types: readonly FieldType[];
  readonly items: readonly SortItem[];
  readonly order: KeyOrder;
  readonly #computedSortKeys: readonly CompiledExpression[];
  readonly #context: EvaluationContext;

  constructor(types: readonly FieldType[], items: readonly SortItem[], context: EvaluationContext) {
    const computed: CompiledExpression[] = [];
    const keys = items.map(({ expression, descending }) => {
      const column = expression.plainColumn ?? types.length + computed.push(expression) - 1;
      return { column, type: expression.type, descending };
    });
    this.types = [...types, ...computed.map((expression) => expression.type)];
    this.items = items;
    this.order = new KeyOrder(keys);
    this.#computedSortKeys = computed;
    this.#context = context;
  }

  with(batch: Batch): Batch {
    if (this.#computedSortKeys.length === 0) return batch;
    const keys = this.#computedSortKeys.map((expression) => expression.evaluate(batch, this.#context));
    return { length: batch.length, columns: [...batch.columns, ...keys] };
  }
}

export class SortedRows {
  readonly #sortKeyAppender: SortKeyAppender;
  readonly #context: EvaluationContext;
  readonly #outputTypes: readonly FieldType[];
  readonly #sizeEstimator = new RetainedSizeEstimator();
  #store: RowStore;
  #runs: SortedRun[] = [];
  #externalSort: ExternalSort<Batch, BatchSpillFile> | undefined;
  #merge: BatchSource<Batch> | undefined;
  #chargedBytes = 0;

  constructor(types: readonly FieldType[], keyed: SortKeyAppender, context: EvaluationContext) {
    this.#sortKeyAppender = keyed;
    this.#context = context;
    this.#outputTypes = types;
    this.#store = new RowStore(keyed.types);
  }

  /** Adds rows that `SortKeyAppender.with` has extended with their keys. */
  add(batch: Batch): ValueOrPromise<void> {
    return this.#addSlice(batch, this.#sizeEstimator.addedBytes(batch) + batch.length * SORT_BYTES_PER_ROW);
  }

  #addSlice(batch: Batch, bytes: number): ValueOrPromise<void> {
    if (bytes > MAX_INPUT_SLICE_BYTES && batch.length > 1) {
      const middle = batch.length >> 1;
      const firstBytes = Math.floor((bytes * middle) / batch.length);
      return chain(this.#addSlice(sliceBatch(batch, 0, middle), firstBytes), () =>
        this.#addSlice(sliceBatch(batch, middle, batch.length), bytes - firstBytes),
      );
    }
    if (this.#chargedBytes > 0 && this.#context.spill?.shouldSpill('sort', this.#chargedBytes, bytes) === true) {
      return this.#spill().then(() => this.#bufferBatch(batch, bytes));
    }
    this.#bufferBatch(batch, bytes);
  }

  #bufferBatch(batch: Batch, bytes: number): void {
    this.#context.memory.consume(bytes);
    this.#chargedBytes += bytes;
    const most = this.#sortKeyAppender.order.isExact ? MAX_ROWS_PER_SORT : MAX_COMPARISON_SORT_ROWS;
    if (this.#store.length + batch.length > most) this.#finishSortedRun();
    this.#store.append(batch);
  }

  #finishSortedRun(): void {
    if (this.#store.length === 0) return;
    const rows = this.#store.view();
    const { order } = this.#sortKeyAppender;
    const prefix = order.sharedPrefix(rows);
    const sorted = order.sort(rows, order.sortPrefixes(rows, prefix.length));
    this.#runs.push({ rows: this.#store.gather(sorted), prefix });
    this.#store = new RowStore(this.#sortKeyAppender.types);
  }

  /** Merges the runs in memory into one run on disk. */
  async #spill(): Promise<void> {
    this.#finishSortedRun();
    const { order, types } = this.#sortKeyAppender;
    const context = this.#context;
    this.#externalSort ??= new ExternalSort({
      order: rowOrder(order, 0),
      gather: gatherColumns(types),
      write: (file, batch, blocks) => file.write(batch, blocks),
      decode: (block) => decodeBatch(block, types),
      createFile: () => new BatchSpillFile(context.spill!),
      isContinuous: false,
      yieldPoint: () => yieldOrInterrupt(context),
    });
    await this.#externalSort.addRun(mergeRuns(this.#runs.splice(0), order, types));
    context.memory.release(this.#chargedBytes);
    this.#chargedBytes = 0;
  }

  /** Returns the next rows without their keys, or null at the end. No rows may be added after the first call. */
  next(): ValueOrPromise<Batch | null> {
    if (this.#merge !== undefined) return this.#merge.next();
    this.#finishSortedRun();
    const spilled = this.#externalSort;
    const merged = spilled
      ? this.#mergeSpilled(spilled)
      : mergeRuns(this.#runs, this.#sortKeyAppender.order, this.#outputTypes);
    return chain(merged, (merge) => {
      this.#merge = merge;
      return merge.next();
    });
  }

  async #mergeSpilled(spilled: ExternalSort<Batch, BatchSpillFile>): Promise<BatchSource<Batch>> {
    if (this.#runs.length > 0) await this.#spill();
    // The items are the same in each execution of a subquery's sort.
    this.#context.memory.holdInTransit?.(this.#sortKeyAppender.items, spilled.mergeBytes);
    await yieldOrInterrupt(this.#context);
    this.#context.checkInterrupted();
    return (await spilled.merge()).batches(gatherColumns(this.#outputTypes), MAX_BATCH_ROWS);
  }

  close(): ValueOrPromise<void> {
    this.#context.memory.release(this.#chargedBytes);
    this.#chargedBytes = 0;
    this.#runs = [];
    this.#merge = undefined;
    this.#store = new RowStore(this.#sortKeyAppender.types);
    const spilled = this.#externalSort;
    this.#externalSort = undefined;
    return spilled?.close();
  }
}
