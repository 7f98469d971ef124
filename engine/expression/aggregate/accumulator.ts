/**
 * Aggregate state for many groups at once. Groups are numbered densely from 0; an accumulator holds one entry per group in
 * plain arrays and is fed whole batches.
 */

import type { Datum } from '../../types/datum.ts';
import type { Batch } from '../../vector/batch.ts';
import type { EvaluationContext } from '../evaluation-context.ts';

/** A row that an accumulator must pass over. */
export const NO_GROUP = -1;

/** The memory of an aggregate over distinct values. */
export interface DistinctValues {
  /** From now on values that were not met yet are refused. */
  close(): void;
  /** Forgets all values and takes new ones again; the aggregate keeps what it has. Gives the memory back. */
  reopen(context: EvaluationContext): void;
  /** The groups of rows that the last `add` refused, NO_GROUP for all others. */
  readonly refused: Int32Array;
}

export interface Accumulator {
  readonly distinct?: DistinctValues;
  /** Charged to the statement by the accumulator itself, for what it keeps beside its entries; its owner gives it back. */
  readonly heldBytes?: number;
  /** Makes room for groups below `count`. Called before `add` names them. */
  reserve(count: number): void;
  /** Row i of the batch belongs to group `groups[i]`, or to none (NO_GROUP). */
  add(batch: Batch, groups: Int32Array, context: EvaluationContext): void;
  /** So many rows belong to group 0; where nothing else of them matters. */
  addRows?(count: number): void;
  /** Takes rows out of group 0 that were added to it, where that leaves exactly what the others make. */
  remove?(batch: Batch, context: EvaluationContext): void;
  /** No row of the group follows. A promise where `result` would take long: that work is done now, and gives way to others. */
  finish?(group: number, context: EvaluationContext): Promise<void> | undefined;
  /** The aggregate of a group; may be asked again and again while rows are added. */
  result(group: number, context: EvaluationContext): Datum;
}

/** Grows `array` to `length` entries with an initial value. */
export function growTo<T>(array: T[], length: number, initial: T): void {
  while (array.length < length) array.push(initial);
}

/** One double per group. */
export class GroupNumbers {
  #values = new Float64Array(16);

  /** To be read and written at the numbers of groups; valid until `reserve` is called again. */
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
