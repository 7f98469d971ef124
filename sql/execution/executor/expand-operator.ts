/**
 * The Expand operator for ROLLUP, CUBE and GROUPING SETS. It repeats each row once per grouping set, with the keys
 * that the set lacks set to NULL.
 */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import {
  type Batch,
  batchOf,
  type CompiledExpression,
  type Datum,
  type EvaluationContext,
  type FieldType,
  type Operator,
} from '../../../engine/index.ts';

export interface GroupingSets {
  readonly groups: readonly CompiledExpression[];
  /** Each set lists positions in `groups`. */
  readonly sets: readonly (readonly number[])[];
}

export class GroupingSetsExpand implements Operator {
  readonly output: readonly FieldType[];
  readonly #input: Operator;
  readonly #grouping: GroupingSets;
  readonly #context: EvaluationContext;
  /** The remaining copies of the current batch. */
  #pendingBatches: Iterator<Batch, undefined> | undefined;

  constructor(input: Operator, grouping: GroupingSets, output: readonly FieldType[], context: EvaluationContext) {
    this.output = output;
    this.#input = input;
    this.#grouping = grouping;
    this.#context = context;
  }

  open(): ValueOrPromise<void> {
    this.#pendingBatches = undefined;
    return this.#input.open();
  }

  next(): ValueOrPromise<Batch | null> {
    const ready = this.#pendingBatches?.next().value;
    if (ready !== undefined) return ready;
    return chain(this.#input.next(), (batch) => {
      if (batch === null) return null;
      this.#pendingBatches = this.#batchPerGroupingSet(batch);
      return this.#pendingBatches.next().value ?? null;
    });
  }

  *#batchPerGroupingSet(batch: Batch): Generator<Batch, undefined> {
    const { length } = batch;
    const keys = this.#grouping.groups.map((group) => group.evaluate(batch, this.#context).values.slice());
    for (const [level, set] of this.#grouping.sets.entries()) {
      const columns: Datum[][] = [
        ...batch.columns.map((column) => column.values),
        ...keys.map((values, i) => (set.includes(i) ? values.slice() : new Array<Datum>(length).fill(null))),
        new Array<Datum>(length).fill(level),
      ];
      yield batchOf(columns, this.output, length);
    }
  }

  close(): ValueOrPromise<void> {
    this.#pendingBatches = undefined;
    return this.#input.close();
  }
}
