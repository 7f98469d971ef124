/**
 * Streaming evaluation of window functions that need no lookahead: ROW_NUMBER, RANK, DENSE_RANK, and aggregates from
 * the start of the partition to the current row or its last peer. Only rows whose peers may still follow are buffered,
 * on disk if there are many.
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { Accumulator } from '../expression/aggregate/accumulator.ts';
import { type Comparator, comparatorOf, nullsFirst } from '../expression/compare.ts';
import type { CompiledExpression } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { plainVector, sliceBatch } from '../vector/row-store.ts';
import { zeroGroupIds } from './hash-aggregation.ts';
import type { Operator } from './operator.ts';
import { SpillableRowBuffer } from './row-buffer.ts';
import type { WindowOptions } from './window.ts';
import { argumentsOf } from './window-partition.ts';

const RANKINGS: ReadonlySet<string> = new Set(['row_number', 'rank', 'dense_rank']);

/** Returns whether all functions of the window can be streamed. */
export function isStreamableWindow({ frame, functions }: WindowOptions): boolean {
  const isToRow = frame?.unit === 'rows' && frame.end.kind === 'current-row';
  const isFromStart = frame === undefined || (isToRow && frame.start.kind === 'unbounded-preceding');
  return isFromStart && functions.every((each) => RANKINGS.has(each.name) || each.aggregate !== undefined);
}

export class RunningWindow implements Operator {
  readonly output: readonly FieldType[];
  readonly #input: Operator;
  readonly #options: WindowOptions;
  readonly #context: EvaluationContext;
  readonly #partition: GroupBoundaries;
  readonly #peerBoundaries: GroupBoundaries;
  #batches: AsyncGenerator<Batch, undefined> | undefined;
  /** The rows from earlier batches that are waiting for their last peer. */
  #pendingRows: SpillableRowBuffer;
  #accumulators: readonly (Accumulator | undefined)[] = [];
  /** The number of rows in the partition before the first waiting row. */
  #rowNumberBeforePendingRows = 0;
  #rowNumber = 0;
  #rank = 0;
  #denseRank = 0;

  constructor(input: Operator, options: WindowOptions, context: EvaluationContext) {
    this.output = [...input.output, ...options.functions.map((each) => each.type)];
    this.#input = input;
    this.#options = options;
    this.#context = context;
    this.#partition = new GroupBoundaries(options.partitionBy, context);
    const orderBy = options.orderBy.map((item) => item.expression);
    this.#peerBoundaries = new GroupBoundaries(orderBy, context);
    this.#pendingRows = new SpillableRowBuffer(input.output, context);
  }

  open(): ValueOrPromise<void> {
    this.#batches = undefined;
    return this.#input.open();
  }

  async next(): Promise<Batch | null> {
    this.#batches ??= this.#produceBatches();
    const { value, done } = await this.#batches.next();
    return done === true ? null : value;
  }

  async *#produceBatches(): AsyncGenerator<Batch, undefined> {
    this.#startPartition();
    for (let batch = await this.#input.next(); batch !== null; batch = await this.#input.next()) {
      this.#context.checkInterrupted();
      yield* this.#processBatch(batch);
      await this.#context.yieldIfDue?.();
    }
    yield* this.#emitPendingRows(this.#currentFunctionValues());
  }

  async *#processBatch(batch: Batch): AsyncGenerator<Batch, undefined> {
    const inputs = this.#options.functions.map((each) => argumentsOf(each, batch, this.#context));
    const columns = this.#options.functions.map(() => new Array<Datum>(batch.length));
    const isNewPartition = this.#partition.changes(batch);
    const isNewPeer = this.#peerBoundaries.changes(batch);
    const isRowByRow = this.#options.frame !== undefined;
    let start = 0;
    for (let row = 0; row < batch.length; row++) {
      const startsPartition = isNewPartition[row] === 1;
      if (startsPartition || isNewPeer[row] === 1 || isRowByRow) {
        this.#accumulate(inputs, start, row);
        const values = this.#currentFunctionValues();
        if (this.#pendingRows.length > 0) yield* this.#emitPendingRows(values);
        this.#fillResultColumns(columns, values, start, row);
        start = row;
        if (startsPartition) this.#startPartition();
      }
      if (startsPartition || isNewPeer[row] === 1) {
        this.#rank = this.#rowNumber + 1;
        this.#denseRank++;
      }
      this.#rowNumber++;
    }
    this.#accumulate(inputs, start, batch.length);
    if (start > 0) yield withResultColumns(sliceBatch(batch, 0, start), this.#options, columns);
    if (this.#pendingRows.length === 0) this.#rowNumberBeforePendingRows = this.#rowNumber - (batch.length - start);
    await this.#pendingRows.append(sliceBatch(batch, start, batch.length));
  }

  #startPartition(): void {
    this.#releaseAccumulators();
    this.#rowNumber = 0;
    this.#rank = 0;
    this.#denseRank = 0;
    this.#accumulators = this.#options.functions.map((each) => {
      const accumulator = each.aggregate?.accumulator();
      accumulator?.reserve(1);
      return accumulator;
    });
  }

  #releaseAccumulators(): void {
    for (const accumulator of this.#accumulators) this.#context.memory.release(accumulator?.heldBytes ?? 0);
    this.#accumulators = [];
  }

  #accumulate(inputs: readonly Batch[], start: number, end: number): void {
    if (start === end) return;
    for (let f = 0; f < inputs.length; f++) {
      this.#accumulators[f]?.add(sliceBatch(inputs[f]!, start, end), zeroGroupIds(end - start), this.#context);
    }
  }

  /** Returns the value of each function for the rows seen so far. The row number is that of the last one. */
  #currentFunctionValues(): Datum[] {
    return this.#options.functions.map(({ name }, f) => {
      const accumulator = this.#accumulators[f];
      if (accumulator !== undefined) return accumulator.result(0, this.#context);
      return name === 'rank' ? this.#rank : name === 'dense_rank' ? this.#denseRank : this.#rowNumber;
    });
  }

  /** Fills in the results of rows `start` to `end` − 1, which are the most recent ones. */
  #fillResultColumns(columns: readonly Datum[][], values: readonly Datum[], start: number, end: number): void {
    for (let f = 0; f < columns.length; f++) {
      const column = columns[f]!;
      const isNumber = this.#options.functions[f]!.name === 'row_number';
      for (let row = start; row < end; row++) column[row] = isNumber ? this.#rowNumber - (end - 1 - row) : values[f]!;
    }
  }

  /** Emits the waiting rows, now that their last peer has arrived. */
  async *#emitPendingRows(values: readonly Datum[]): AsyncGenerator<Batch, undefined> {
    const waiting = this.#pendingRows;
    this.#pendingRows = new SpillableRowBuffer(this.#input.output, this.#context);
    const reader = waiting.reader();
    await reader.open();
    let number = this.#rowNumberBeforePendingRows;
    for (let batch = await reader.next(); batch !== null; batch = await reader.next()) {
      const { length } = batch;
      const columns = this.#options.functions.map(({ name }, f) =>
        Array.from({ length }, (_, row): Datum => (name === 'row_number' ? number + row + 1 : values[f]!)),
      );
      number += length;
      yield withResultColumns(batch, this.#options, columns);
    }
    await waiting.close();
  }

  close(): ValueOrPromise<void> {
    this.#releaseAccumulators();
    this.#batches = undefined;
    return chain(this.#pendingRows.close(), () => this.#input.close());
  }
}

/** Appends the result columns to the batch, cut to its length. */
function withResultColumns(batch: Batch, { functions }: WindowOptions, columns: readonly Datum[][]): Batch {
  const added = columns.map((values, f) => plainVector(functions[f]!.type, values.slice(0, batch.length)));
  return { length: batch.length, columns: [...batch.columns, ...added] };
}

/** Detects where the keys of sorted rows change, across batch boundaries. */
export class GroupBoundaries {
  readonly #keys: readonly CompiledExpression[];
  readonly #comparators: readonly Comparator[];
  readonly #context: EvaluationContext;
  #previousKeys: readonly Datum[] | undefined;

  constructor(keys: readonly CompiledExpression[], context: EvaluationContext) {
    this.#keys = keys;
    this.#comparators = keys.map((key) => nullsFirst(comparatorOf(key.type)));
    this.#context = context;
  }

  /** Returns 1 for each row whose keys differ from those of the previous row, and for the very first row. */
  changes(batch: Batch): Uint8Array {
    const changes = new Uint8Array(batch.length);
    if (this.#previousKeys === undefined) changes[0] = 1;
    const columns = this.#keys.map((key) => key.evaluate(batch, this.#context).values);
    for (const [c, values] of columns.entries()) {
      const compare = this.#comparators[c]!;
      const before = this.#previousKeys?.[c];
      if (before !== undefined && compare(before, values[0]!) !== 0) changes[0] = 1;
      for (let row = 1; row < values.length; row++) {
        const [left, right] = [values[row - 1]!, values[row]!];
        if (left !== right && compare(left, right) !== 0) changes[row] = 1;
      }
    }
    this.#previousKeys = columns.map((values) => values[batch.length - 1]!);
    return changes;
  }
}
