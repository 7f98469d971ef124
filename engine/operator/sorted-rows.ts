/**
 * A stable external merge sort for batches of rows. Runs of up to MAX_SORTED_ROWS rows are sorted as they fill, so that
 * no single step blocks for long. When memory is short, the runs in memory are merged into one run on disk.
 *
 * Computed keys are stored with the rows, because some, such as RAND(), would differ if they were evaluated again.
 */

import { type BatchSource, chain, ExternalSort, type ValueOrPromise } from '../../base/index.ts';
import { decodeBatch } from '../encoding/batch-codec.ts';
import type { CompiledExpression } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { batchBytes, MAX_BATCH_ROWS, RowStore, sliceBatch } from '../vector/row-store.ts';
import { KeyOrder, MAX_SORTED_ROWS } from './key-order.ts';
import { gatherColumns, mergeRuns, rowOrder, type SortedRun } from './merge.ts';
import { BatchSpillFile } from './spill-file.ts';

/** The size of a run whose rows may need full comparisons, which takes a few milliseconds to sort. */
const MAX_COMPARED_ROWS = 16_384;

/** Batches of long values are split into parts of at most this size. */
const MAX_ADDED_BYTES = 4 * 1024 * 1024;

/** The estimated heap overhead of sorting one row. */
const ORDER_BYTES = 20;

export interface SortItem {
  readonly expression: CompiledExpression;
  readonly descending: boolean;
}

/** Appends the computed sort keys to rows as additional columns. */
export class KeyedRows {
  readonly types: readonly FieldType[];
  readonly order: KeyOrder;
  readonly #computed: readonly CompiledExpression[];
  readonly #context: EvaluationContext;

  constructor(types: readonly FieldType[], items: readonly SortItem[], context: EvaluationContext) {
    const computed: CompiledExpression[] = [];
    const keys = items.map(({ expression, descending }) => {
      const column = expression.plainColumn ?? types.length + computed.push(expression) - 1;
      return { column, type: expression.type, descending };
    });
    this.types = [...types, ...computed.map((expression) => expression.type)];
    this.order = new KeyOrder(keys);
    this.#computed = computed;
    this.#context = context;
  }

  with(batch: Batch): Batch {
    if (this.#computed.length === 0) return batch;
    const keys = this.#computed.map((expression) => expression.evaluate(batch, this.#context));
    return { length: batch.length, columns: [...batch.columns, ...keys] };
  }
}

export class SortedRows {
  readonly #keyed: KeyedRows;
  readonly #context: EvaluationContext;
  readonly #output: readonly FieldType[];
  #store: RowStore;
  #runs: SortedRun[] = [];
  #spilled: ExternalSort<Batch, BatchSpillFile> | undefined;
  #merge: BatchSource<Batch> | undefined;
  #chargedBytes = 0;

  constructor(types: readonly FieldType[], keyed: KeyedRows, context: EvaluationContext) {
    this.#keyed = keyed;
    this.#context = context;
    this.#output = types;
    this.#store = new RowStore(keyed.types);
  }

  /** Adds rows that `KeyedRows.with` has extended with their keys. */
  add(batch: Batch): ValueOrPromise<void> {
    const bytes = batchBytes(batch) + batch.length * ORDER_BYTES;
    if (bytes > MAX_ADDED_BYTES && batch.length > 1) {
      const middle = batch.length >> 1;
      return chain(this.add(sliceBatch(batch, 0, middle)), () => this.add(sliceBatch(batch, middle, batch.length)));
    }
    if (this.#chargedBytes > 0 && this.#context.spill?.isDue('sort', this.#chargedBytes, bytes) === true) {
      return this.#spill().then(() => this.#keep(batch, bytes));
    }
    this.#keep(batch, bytes);
  }

  #keep(batch: Batch, bytes: number): void {
    this.#context.memory.consume(bytes);
    this.#chargedBytes += bytes;
    const most = this.#keyed.order.isExact ? MAX_SORTED_ROWS : MAX_COMPARED_ROWS;
    if (this.#store.length + batch.length > most) this.#closeRun();
    this.#store.append(batch);
  }

  #closeRun(): void {
    if (this.#store.length === 0) return;
    const rows = this.#store.view();
    const { order } = this.#keyed;
    const prefix = order.sharedPrefix(rows);
    const sorted = order.sort(rows, order.heads(rows, prefix.length));
    this.#runs.push({ rows: this.#store.gather(sorted), prefix });
    this.#store = new RowStore(this.#keyed.types);
  }

  /** Merges the runs in memory into one run on disk. */
  async #spill(): Promise<void> {
    this.#closeRun();
    const { order, types } = this.#keyed;
    const context = this.#context;
    this.#spilled ??= new ExternalSort({
      order: rowOrder(order, 0),
      gather: gatherColumns(types),
      write: (file, batch, blocks) => file.write(batch, blocks),
      decode: (block) => decodeBatch(block, types),
      createFile: () => new BatchSpillFile(context.spill!),
      isContinuous: false,
      yieldPoint: () => {
        context.checkInterrupted();
        return context.yieldIfDue?.();
      },
    });
    await this.#spilled.addRun(mergeRuns(this.#runs.splice(0), order, types));
    context.memory.release(this.#chargedBytes);
    this.#chargedBytes = 0;
  }

  /** Returns the next rows without their keys, or null at the end. No rows may be added after the first call. */
  next(): ValueOrPromise<Batch | null> {
    if (this.#merge !== undefined) return this.#merge.next();
    this.#closeRun();
    const spilled = this.#spilled;
    const merged = spilled ? this.#mergeSpilled(spilled) : mergeRuns(this.#runs, this.#keyed.order, this.#output);
    return chain(merged, (merge) => {
      this.#merge = merge;
      return merge.next();
    });
  }

  async #mergeSpilled(spilled: ExternalSort<Batch, BatchSpillFile>): Promise<BatchSource<Batch>> {
    if (this.#runs.length > 0) await this.#spill();
    return (await spilled.merge()).batches(gatherColumns(this.#output), MAX_BATCH_ROWS);
  }

  close(): ValueOrPromise<void> {
    this.#context.memory.release(this.#chargedBytes);
    this.#chargedBytes = 0;
    this.#runs = [];
    this.#merge = undefined;
    this.#store = new RowStore(this.#keyed.types);
    const spilled = this.#spilled;
    this.#spilled = undefined;
    return spilled?.close();
  }
}
