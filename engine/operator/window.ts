/**
 * The Window operator, which buffers one partition at a time. Its input must be sorted by partition and then by the
 * window's order. The output has the input's columns and order, plus one column for each function.
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { CompiledExpression, SortItem } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Frame } from '../expression/window/window-function.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { RetainedSizeEstimator } from '../vector/retained-size.ts';
import { MAX_BATCH_ROWS, plainVector, RowStore, sliceBatch } from '../vector/row-store.ts';
import type { Operator } from './operator.ts';
import { forEachSequentially, pullNextBatch } from './pull.ts';
import { GroupBoundaries, isStreamableWindow, RunningWindow } from './running-window.ts';
import { type CompiledWindowFunction, computeWindow, Partition } from './window-partition.ts';

export interface WindowOptions {
  readonly partitionBy: readonly CompiledExpression[];
  readonly orderBy: readonly SortItem[];
  /**
   * The default frame is RANGE UNBOUNDED PRECEDING to the current row if there is an order, and otherwise the whole
   * partition.
   */
  readonly frame?: Frame | undefined;
  readonly functions: readonly CompiledWindowFunction[];
}

export class Window implements Operator {
  readonly output: readonly FieldType[];
  readonly #input: Operator;
  readonly #options: WindowOptions;
  readonly #context: EvaluationContext;
  readonly #boundaries: GroupBoundaries;
  readonly #sizeEstimator = new RetainedSizeEstimator();
  /** The rows of the current partition. */
  #store: RowStore;
  /** The results of completed partitions. */
  #results: Batch[] = [];
  #outputOffset = 0;
  #chargedBytes = 0;

  constructor(input: Operator, options: WindowOptions, context: EvaluationContext) {
    this.output = [...input.output, ...options.functions.map((each) => each.type)];
    this.#input = input;
    this.#options = options;
    this.#context = context;
    this.#boundaries = new GroupBoundaries(options.partitionBy, context);
    this.#store = new RowStore(input.output);
  }

  open(): ValueOrPromise<void> {
    return this.#input.open();
  }

  next(): ValueOrPromise<Batch | null> {
    if (this.#results.length > 0) return this.#emit();
    return pullNextBatch(this.#input, this.#context, (batch) =>
      chain(batch === null ? this.#computePartition() : this.#bufferPartitionRows(batch), () =>
        this.#results.length > 0 ? this.#emit() : batch === null ? null : undefined,
      ),
    );
  }

  #bufferPartitionRows(batch: Batch): ValueOrPromise<void> {
    const bytes = this.#sizeEstimator.addedBytes(batch);
    this.#context.memory.consume(bytes);
    this.#chargedBytes += bytes;
    const changes = this.#boundaries.changes(batch);
    const ends: number[] = [];
    for (let row = 0; row < batch.length; row++) if (changes[row] !== 0) ends.push(row);
    let start = 0;
    const finished = forEachSequentially(ends, (end) => {
      if (end > start) this.#store.append(sliceBatch(batch, start, end));
      start = end;
      return this.#computePartition();
    });
    return chain(finished, () => this.#store.append(start === 0 ? batch : sliceBatch(batch, start, batch.length)));
  }

  /** Computes the functions for the completed partition. */
  #computePartition(): ValueOrPromise<void> {
    if (this.#store.length === 0) return;
    const rows = this.#store.view();
    this.#store = new RowStore(this.#input.output);
    const partition = new Partition(rows, this.#options.orderBy, this.#options.frame, this.#context);
    const columns = [...rows.columns];
    const computed = forEachSequentially(this.#options.functions, (each) =>
      chain(
        computeWindow(each, partition, this.#context),
        (values) => void columns.push(plainVector(each.type, values)),
      ),
    );
    return chain(computed, () => void this.#results.push({ length: rows.length, columns }));
  }

  #emit(): Batch | null {
    const batch = this.#results[0];
    if (batch === undefined) return null;
    const start = this.#outputOffset;
    const end = Math.min(start + MAX_BATCH_ROWS, batch.length);
    this.#outputOffset = end;
    const answer = start === 0 && end === batch.length ? batch : sliceBatch(batch, start, end);
    if (end < batch.length) return answer;
    this.#results.shift();
    this.#outputOffset = 0;
    if (this.#results.length === 0) this.#releaseEmittedBatches();
    return answer;
  }

  /** Releases the memory of the rows already returned. Only the start of the next partition remains. */
  #releaseEmittedBatches(): void {
    const remaining = this.#store.length === 0 ? 0 : new RetainedSizeEstimator().addedBytes(this.#store.view());
    const kept = Math.min(this.#chargedBytes, remaining);
    this.#context.memory.release(this.#chargedBytes - kept);
    this.#chargedBytes = kept;
  }

  close(): ValueOrPromise<void> {
    this.#context.memory.release(this.#chargedBytes);
    this.#chargedBytes = 0;
    this.#results = [];
    this.#outputOffset = 0;
    this.#store = new RowStore(this.#input.output);
    return this.#input.close();
  }
}

/** Chooses the streaming operator if the functions allow it, and otherwise the buffering one. */
export function makeWindow(input: Operator, options: WindowOptions, context: EvaluationContext): Operator {
  return isStreamableWindow(options) ? new RunningWindow(input, options, context) : new Window(input, options, context);
}
