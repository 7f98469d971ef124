/**
 * Hash aggregation for GROUP BY. The output is the group expressions followed by the aggregates, with groups in order
 * of first appearance. Without group expressions there is exactly one group, even for an empty input.
 *
 * When memory is short, no more groups are added. Rows of other groups are spilled to disk and aggregated afterwards.
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { Accumulator } from '../expression/aggregate/accumulator.ts';
import type { CompiledAggregate } from '../expression/aggregate/compile-aggregate.ts';
import type { CompiledExpression } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { MAX_BATCH_ROWS, plainVector } from '../vector/row-store.ts';
import { DistinctSpill } from './distinct-spill.ts';
import { Grouping } from './grouping.ts';
import { HashSpill } from './hash-spill.ts';
import type { Operator } from './operator.ts';
import { drainBatches, forEachSequentially } from './pull.ts';

/** The estimated heap size of one group's state in one accumulator. */
const ACCUMULATOR_STATE_BYTES = 24;

/** Group numbers for a batch whose rows all belong to group 0. */
const ZERO_GROUP_IDS = new Int32Array(MAX_BATCH_ROWS);

export function zeroGroupIds(length: number): Int32Array {
  return length <= MAX_BATCH_ROWS ? ZERO_GROUP_IDS.subarray(0, length) : new Int32Array(length);
}

/** Tells the accumulators that the groups `from` to `to` − 1 are complete. */
export function finishGroups(
  accumulators: readonly Accumulator[],
  from: number,
  to: number,
  context: EvaluationContext,
): ValueOrPromise<void> {
  return forEachSequentially(accumulators, (accumulator) => {
    if (accumulator.finish === undefined) return;
    const groups = Array.from({ length: to - from }, (_, i) => from + i);
    return forEachSequentially(groups, (group) => accumulator.finish?.(group, context));
  });
}

export class HashAggregation implements Operator {
  readonly output: readonly FieldType[];
  readonly #input: Operator;
  readonly #groupBy: readonly CompiledExpression[];
  readonly #aggregates: readonly CompiledAggregate[];
  readonly #context: EvaluationContext;
  readonly #spillLevel: number;
  #grouping: Grouping;
  #accumulators: readonly Accumulator[] = [];
  #spill: HashSpill | undefined;
  /** The spill state of the DISTINCT aggregates. */
  #distinctSpills: readonly DistinctSpill[] = [];
  #nextOutputGroup: number | undefined;
  #trackedBytes = 0;

  constructor(
    input: Operator,
    groupBy: readonly CompiledExpression[],
    aggregates: readonly CompiledAggregate[],
    context: EvaluationContext,
    level = 0,
  ) {
    this.output = [...groupBy.map((expression) => expression.type), ...aggregates.map((aggregate) => aggregate.type)];
    this.#input = input;
    this.#groupBy = groupBy;
    this.#aggregates = aggregates;
    this.#context = context;
    this.#spillLevel = level;
    this.#grouping = new Grouping(groupBy);
  }

  open(): ValueOrPromise<void> {
    return chain(this.#releaseResources(), () => {
      this.#nextOutputGroup = undefined;
      this.#accumulators = this.#aggregates.map((aggregate) => aggregate.accumulator());
      this.#distinctSpills = this.#aggregates.flatMap(({ distinctArgs }, a) =>
        distinctArgs === undefined
          ? []
          : [new DistinctSpill(this.#accumulators[a]!, distinctArgs, this.#input.output, this.#context)],
      );
      return this.#input.open();
    });
  }

  next(): ValueOrPromise<Batch | null> {
    if (this.#nextOutputGroup !== undefined) return this.#emitGroups(this.#nextOutputGroup);
    if (this.#groupBy.length === 0) for (const accumulator of this.#accumulators) accumulator.reserve(1);
    const consumed = drainBatches(this.#input, this.#context, (batch) => this.#aggregateBatch(batch));
    return chain(
      chain(consumed, () => forEachSequentially(this.#distinctSpills, (spill) => spill.aggregateSpilledRows())),
      () => this.#emitGroups(0),
    );
  }

  #aggregateBatch(batch: Batch): ValueOrPromise<void> {
    const isOneGroup = this.#groupBy.length === 0;
    const groups = isOneGroup ? zeroGroupIds(batch.length) : this.#grouping.assignGroupIds(batch, this.#context);
    for (const accumulator of this.#accumulators) {
      if (!isOneGroup) accumulator.reserve(this.#grouping.count);
      if (isOneGroup && accumulator.addRows !== undefined) accumulator.addRows(batch.length);
      else accumulator.add(batch, groups, this.#context);
    }
    const followed = forEachSequentially(this.#distinctSpills, (spill) => spill.afterBatch(batch));
    if (isOneGroup) return followed;
    if (this.#spill === undefined) this.#trackMemory();
    else return chain(followed, () => this.#spill?.add(batch, groups));
    return followed;
  }

  #trackMemory(): void {
    const bytes = this.#grouping.bytes + this.#grouping.count * this.#accumulators.length * ACCUMULATOR_STATE_BYTES;
    if (bytes > this.#trackedBytes) {
      this.#context.memory.consume(bytes - this.#trackedBytes);
      this.#trackedBytes = bytes;
    }
    if (this.#context.spill?.shouldSpill('table', bytes + this.#memoryBytes(), 0) !== true) return;
    this.#grouping.close();
    this.#spill = new HashSpill(this.#context, this.#spillLevel, { types: this.#input.output, keys: this.#groupBy });
  }

  #memoryBytes(): number {
    let bytes = 0;
    for (const { heldBytes } of this.#accumulators) bytes += heldBytes ?? 0;
    return bytes;
  }

  #emitGroups(start: number): ValueOrPromise<Batch | null> {
    const total = this.#groupBy.length === 0 ? 1 : this.#grouping.count;
    const end = Math.min(start + MAX_BATCH_ROWS, total);
    this.#nextOutputGroup = end;
    if (start >= end) return this.#emitSpilledGroups();
    return chain(finishGroups(this.#accumulators, start, end, this.#context), () => this.#resultBatch(start, end));
  }

  #resultBatch(start: number, end: number): Batch {
    const keys = this.#grouping.keys.slice(start, end);
    const results = this.#accumulators.map((accumulator, c) => {
      const values = new Array<Datum>(end - start);
      for (let group = start; group < end; group++) values[group - start] = accumulator.result(group, this.#context);
      return plainVector(this.#aggregates[c]!.type, values);
    });
    return { length: end - start, columns: [...keys.columns, ...results] };
  }

  /** Returns the groups of the spilled rows. */
  #emitSpilledGroups(): ValueOrPromise<Batch | null> {
    const overflow = this.#spill;
    if (overflow === undefined) return null;
    if (!overflow.isFinished) {
      this.#clearGroups();
      this.#nextOutputGroup = 0;
      overflow.finish(
        (part) => new HashAggregation(part, this.#groupBy, this.#aggregates, this.#context, this.#spillLevel + 1),
      );
    }
    return overflow.next();
  }

  #clearGroups(): void {
    this.#context.memory.release(this.#trackedBytes + this.#memoryBytes());
    this.#trackedBytes = 0;
    this.#accumulators = [];
    this.#grouping = new Grouping(this.#groupBy);
  }

  #releaseResources(): ValueOrPromise<void> {
    this.#clearGroups();
    const overflow = this.#spill;
    this.#spill = undefined;
    const distinctSpills = this.#distinctSpills;
    this.#distinctSpills = [];
    return chain(
      forEachSequentially(distinctSpills, (spill) => spill.close()),
      () => overflow?.close(),
    );
  }

  close(): ValueOrPromise<void> {
    return chain(this.#releaseResources(), () => this.#input.close());
  }
}
