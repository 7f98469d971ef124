/**
 * Streaming aggregation, for GROUP BY over input in which equal keys are adjacent. Groups are returned in input order
 * as they complete. The output columns are the same as those of HashAggregation.
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { Accumulator } from '../expression/aggregate/accumulator.ts';
import type { CompiledAggregate } from '../expression/aggregate/compile-aggregate.ts';
import { type Comparator, comparatorOf, nullsFirst } from '../expression/compare.ts';
import type { CompiledExpression } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { RowStore, sliceBatch } from '../vector/row-store.ts';
import { finishGroups, zeroGroupIds } from './hash-aggregation.ts';
import type { Operator } from './operator.ts';
import { pullNextBatch } from './pull.ts';

/** The accumulators are replaced after this many groups, because they keep the state of every group they have seen. */
const MAX_GROUPS_PER_ACCUMULATOR = 4096;

export class StreamingAggregation implements Operator {
  readonly output: readonly FieldType[];
  readonly #input: Operator;
  readonly #groupBy: readonly CompiledExpression[];
  readonly #aggregates: readonly CompiledAggregate[];
  readonly #context: EvaluationContext;
  readonly #comparators: readonly Comparator[];
  #accumulators: readonly Accumulator[] = [];
  /** The number of groups in the accumulators. The last one is still open. */
  #groupCount = 0;
  #currentGroupKeys: readonly Datum[] = [];
  #isInputExhausted = false;

  constructor(
    input: Operator,
    groupBy: readonly CompiledExpression[],
    aggregates: readonly CompiledAggregate[],
    context: EvaluationContext,
  ) {
    this.output = [...groupBy.map((expression) => expression.type), ...aggregates.map((aggregate) => aggregate.type)];
    this.#input = input;
    this.#groupBy = groupBy;
    this.#aggregates = aggregates;
    this.#context = context;
    this.#comparators = groupBy.map((expression) => nullsFirst(comparatorOf(expression.type)));
  }

  open(): ValueOrPromise<void> {
    this.#isInputExhausted = false;
    this.#resetAccumulators();
    if (this.#groupBy.length === 0) this.#groupCount = 1;
    for (const accumulator of this.#accumulators) accumulator.reserve(1);
    return this.#input.open();
  }

  next(): ValueOrPromise<Batch | null> {
    if (this.#isInputExhausted) return null;
    return pullNextBatch(this.#input, this.#context, (batch) =>
      batch === null ? this.#emitLastGroup() : this.#consume(batch),
    );
  }

  #resetAccumulators(): void {
    this.#releaseAccumulatorMemory();
    this.#accumulators = this.#aggregates.map((aggregate) => aggregate.accumulator());
    this.#groupCount = 0;
  }

  #releaseAccumulatorMemory(): void {
    for (const { heldBytes } of this.#accumulators) this.#context.memory.release(heldBytes ?? 0);
    this.#accumulators = [];
  }

  #emitLastGroup(): ValueOrPromise<Batch | null> {
    this.#isInputExhausted = true;
    if (this.#groupCount === 0) return null;
    const closed = new RowStore(this.output);
    return chain(this.#emitCurrentGroup(closed), () => closed.view());
  }

  #emitCurrentGroup(closed: RowStore): ValueOrPromise<void> {
    const finished = finishGroups(this.#accumulators, this.#groupCount - 1, this.#groupCount, this.#context);
    return chain(finished, () => this.#emitGroups([this.#currentGroupKeys], closed));
  }

  #consume(batch: Batch): ValueOrPromise<Batch | undefined> {
    const closed = new RowStore(this.output);
    const isFull =
      this.#groupCount >= MAX_GROUPS_PER_ACCUMULATOR ||
      this.#accumulators.some(({ heldBytes }) => heldBytes !== undefined);
    return chain(isFull && this.#groupCount > 0 ? this.#finishCurrentGroup(batch, closed) : batch, (rest) => {
      if (rest.length > 0) this.#aggregateBatch(rest, closed);
      return closed.length === 0 ? undefined : closed.view();
    });
  }

  /**
   * Adds the rows that belong to the open group. If it ends, replaces the accumulators and returns the remaining rows.
   */
  #finishCurrentGroup(batch: Batch, closed: RowStore): ValueOrPromise<Batch> {
    const columns = this.#keysOf(batch);
    let end = 0;
    while (end < batch.length && this.#rowHasGroupKeys(columns, end, this.#currentGroupKeys)) end++;
    if (end > 0) {
      const groups = new Int32Array(end).fill(this.#groupCount - 1);
      const rows = sliceBatch(batch, 0, end);
      for (const accumulator of this.#accumulators) accumulator.add(rows, groups, this.#context);
    }
    if (end === batch.length) return sliceBatch(batch, end, end);
    return chain(this.#emitCurrentGroup(closed), () => {
      this.#resetAccumulators();
      return sliceBatch(batch, end, batch.length);
    });
  }

  #aggregateBatch(batch: Batch, closed: RowStore): void {
    const columns = this.#keysOf(batch);
    /** The keys of the group that was open and of the following ones. */
    const keys: (readonly Datum[])[] = this.#groupCount === 0 ? [] : [this.#currentGroupKeys];
    const groups = columns.length === 0 ? zeroGroupIds(batch.length) : this.#numberGroups(columns, batch.length, keys);
    for (const accumulator of this.#accumulators) {
      accumulator.reserve(this.#groupCount);
      accumulator.add(batch, groups, this.#context);
    }
    this.#currentGroupKeys = keys.pop() ?? [];
    this.#emitGroups(keys, closed, 1);
  }

  #keysOf(batch: Batch): readonly (readonly Datum[])[] {
    return this.#groupBy.map((expression) => expression.evaluate(batch, this.#context).values);
  }

  /** Returns the group of each row, and appends the keys of new groups to `keys`. */
  #numberGroups(columns: readonly (readonly Datum[])[], length: number, keys: (readonly Datum[])[]): Int32Array {
    const groups = new Int32Array(length);
    let open = keys[0];
    for (let row = 0; row < length; row++) {
      if (open === undefined || !this.#rowHasGroupKeys(columns, row, open)) {
        open = columns.map((values) => values[row]!);
        keys.push(open);
        this.#groupCount++;
      }
      groups[row] = this.#groupCount - 1;
    }
    return groups;
  }

  #rowHasGroupKeys(columns: readonly (readonly Datum[])[], row: number, keys: readonly Datum[]): boolean {
    for (let c = 0; c < columns.length; c++) {
      const value = columns[c]![row]!;
      const key = keys[c]!;
      if (value !== key && this.#comparators[c]!(value, key) !== 0) return false;
    }
    return true;
  }

  /** Emits the groups with these keys, which are followed by `open` unfinished groups. */
  #emitGroups(keys: readonly (readonly Datum[])[], closed: RowStore, open = 0): void {
    const first = this.#groupCount - open - keys.length;
    const columns = this.#groupBy.map((_, c) => keys.map((key) => key[c]!));
    const results = this.#accumulators.map((accumulator) =>
      keys.map((_, i) => accumulator.result(first + i, this.#context)),
    );
    closed.appendColumns([...columns, ...results], keys.length);
  }

  close(): ValueOrPromise<void> {
    this.#releaseAccumulatorMemory();
    return this.#input.close();
  }
}
