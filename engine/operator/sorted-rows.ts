/**
 * Takes rows in any order and answers them sorted, equal ones as they came: an external merge sort. Runs of up to
 * MAX_SORTED_ROWS rows are sorted as they fill up, so that no step takes long; when memory gets short the runs that are there
 * go to disk as one. Keys that are computed are kept beside the rows, since some are never the same twice (RAND()).
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { CompiledExpression } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { batchBytes, RowStore, sliceBatch } from '../vector/row-store.ts';
import { KeyOrder, MAX_SORTED_ROWS } from './key-order.ts';
import { Merge, type MergeOptions, OnlyRun, type SortedRun, type SortedSource } from './merge.ts';
import type { SortItem } from './sort-key.ts';
import { BLOCK_BYTES, type Block, SpillFile } from './spill-file.ts';

/** Runs on disk that are read at a time, and what their blocks may hold together; at least two runs are. */
const MAX_FAN_IN = 64;
const MAX_MERGED_BYTES = MAX_FAN_IN * BLOCK_BYTES;

/** Of a run whose rows may have to be compared one by one: some milliseconds. */
const MAX_COMPARED_ROWS = 16_384;

/** Batches of long values are taken in pieces of this size. */
const MAX_ADDED_BYTES = 4 * 1024 * 1024;

/** Heap bytes of a row's place in the order. */
const ORDER_BYTES = 20;

/** Rows with their computed keys behind them. */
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
  readonly #merging: Omit<MergeOptions, 'file'>;
  #store: RowStore;
  #runs: SortedRun[] = [];
  #file: SpillFile | undefined;
  #merge: SortedSource | undefined;
  #charged = 0;

  constructor(types: readonly FieldType[], keyed: KeyedRows, context: EvaluationContext) {
    this.#keyed = keyed;
    this.#context = context;
    this.#merging = { order: keyed.order, types: keyed.types, emitted: types };
    this.#store = new RowStore(keyed.types);
  }

  /** Rows with their keys, of `KeyedRows.with`. */
  add(batch: Batch): ValueOrPromise<void> {
    const bytes = batchBytes(batch) + batch.length * ORDER_BYTES;
    if (bytes > MAX_ADDED_BYTES && batch.length > 1) {
      const middle = batch.length >> 1;
      return chain(this.add(sliceBatch(batch, 0, middle)), () => this.add(sliceBatch(batch, middle, batch.length)));
    }
    if (this.#charged > 0 && this.#context.spill?.isDue('sort', this.#charged, bytes) === true) {
      return this.#spill().then(() => this.#keep(batch, bytes));
    }
    this.#keep(batch, bytes);
  }

  #keep(batch: Batch, bytes: number): void {
    this.#context.memory.consume(bytes);
    this.#charged += bytes;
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
    this.#runs.push({ kind: 'memory', rows: this.#store.gather(sorted), prefix });
    this.#store = new RowStore(this.#keyed.types);
  }

  /** What is in memory becomes a run on disk. */
  async #spill(): Promise<void> {
    this.#closeRun();
    const inMemory = this.#runs.filter((run) => run.kind === 'memory');
    this.#runs = this.#runs.filter((run) => run.kind === 'disk');
    this.#runs.push(await this.#write(inMemory));
    this.#context.memory.release(this.#charged);
    this.#charged = 0;
  }

  async #write(runs: readonly SortedRun[]): Promise<SortedRun & { readonly kind: 'disk' }> {
    this.#file ??= new SpillFile(this.#context.spill!);
    const file = this.#file;
    const { types } = this.#keyed;
    const merge = new Merge(runs, { ...this.#merging, emitted: types, file });
    const blocks: Block[] = [];
    for (let batch = await merge.next(); batch !== null; batch = await merge.next()) {
      file.write(batch, blocks);
      await (file.whenWritten() ?? this.#context.yieldIfDue?.());
      this.#context.checkInterrupted();
    }
    return { kind: 'disk', blocks, prefix: '' };
  }

  /** The next rows, without their keys; null at the end. No row may be added any more. */
  next(): ValueOrPromise<Batch | null> {
    if (this.#merge !== undefined) return this.#merge.next();
    return chain(this.#finish(), (merge) => merge.next());
  }

  #finish(): ValueOrPromise<SortedSource> {
    if (this.#file === undefined) {
      this.#closeRun();
      return this.#startMerge();
    }
    return this.#reduce().then(() => this.#startMerge());
  }

  #startMerge(): SortedSource {
    const [first, second] = this.#runs;
    this.#merge =
      first?.kind === 'memory' && second === undefined
        ? new OnlyRun(first.rows, this.#merging.emitted.length)
        : new Merge(this.#runs, { ...this.#merging, file: this.#file });
    return this.#merge;
  }

  /** Merges neighbours until few enough runs are left to be read together. */
  async #reduce(): Promise<void> {
    if (this.#store.length > 0 || this.#runs.some((run) => run.kind === 'memory')) await this.#spill();
    for (;;) {
      const width = fanInOf(this.#runs);
      if (this.#runs.length <= width) return;
      const merged: SortedRun[] = [];
      for (let i = 0; i < this.#runs.length; i += width) merged.push(await this.#write(this.#runs.slice(i, i + width)));
      this.#runs = merged;
    }
  }

  close(): ValueOrPromise<void> {
    this.#context.memory.release(this.#charged);
    this.#charged = 0;
    this.#runs = [];
    this.#merge = undefined;
    this.#store = new RowStore(this.#keyed.types);
    const file = this.#file;
    this.#file = undefined;
    return file?.close();
  }
}

function fanInOf(runs: readonly SortedRun[]): number {
  let largest = BLOCK_BYTES;
  for (const run of runs) {
    if (run.kind === 'disk') for (const { heapBytes } of run.blocks) largest = Math.max(largest, heapBytes);
  }
  return Math.max(2, Math.min(MAX_FAN_IN, Math.floor(MAX_MERGED_BYTES / largest)));
}
