/**
 * The interface for vectorized aggregate state. Groups are numbered densely from 0. An accumulator keeps one entry for
 * each group in plain arrays and consumes whole batches.
 */

import type { Datum } from '../../types/datum.ts';
import type { Batch } from '../../vector/batch.ts';
import type { EvaluationContext } from '../evaluation-context.ts';

/** The group number of a row that the accumulator must skip. */
export const NO_GROUP = -1;

/** Controls the set of seen values of a DISTINCT aggregate, so that the operator can spill when memory is short. */
export interface DistinctValues {
  /** Stops the set from growing. From now on, rows with unseen values are refused. */
  close(): void;
  /** Clears the set, releases its memory and accepts new values again. The aggregate's results so far are kept. */
  resetSeenValues(context: EvaluationContext): void;
  /** The group of each row that the last `add` refused, and NO_GROUP for the other rows. */
  readonly refused: Int32Array;
}

export interface Accumulator {
  readonly distinct?: DistinctValues;
  /**
   * The memory that the accumulator has charged to the statement for its variable-size state. Its owner releases it.
   */
  readonly heldBytes?: number;
  /** Allocates state for the groups below `count`. Must be called before `add` refers to them. */
  reserve(count: number): void;
  /** Row i of the batch belongs to group `groups[i]`, or to none (NO_GROUP). */
  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void;
  /** Adds `count` rows to group 0. Implemented by aggregates that need only the number of rows. */
  addRows?(count: number): void;
  /**
   * Removes rows that were added to group 0, for sliding window frames. Implemented only where the inverse is exact.
   */
  remove?(batch: Batch, context: EvaluationContext): void;
  /**
   * Called when the group is complete. If `result` would be slow, returns a promise that does that work cooperatively
   * in advance.
   */
  finish?(group: number, context: EvaluationContext): Promise<void> | undefined;
  /** Returns the aggregate of a group. It may be called repeatedly while rows are still being added. */
  result(group: number, context: EvaluationContext): Datum;
}

/** Grows `array` to `length` entries with an initial value. */
export function growTo<T>(array: T[], length: number, initial: T): void {
  while (array.length < length) array.push(initial);
}

/** One double per group. */
export class PerGroupTotals {
  #values = new Float64Array(16);

  /** The values, indexed by group. The array is valid until the next `reserve`. */
  get values(): Float64Array {
    return this.#values;
  }

  reserve(count: number): void {
    if (count <= this.#values.length) return;
    const grown = new Float64Array(Math.max(count, 2 * this.#values.length));
    grown.set(this.#values);
    this.#values = grown;
  }
}
