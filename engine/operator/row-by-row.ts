/**
 * An operator that returns one row at a time, so that its parents finish each row before the next one is read. This is
 * needed when a condition sets a user variable that the select list reads.
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { sliceBatch } from '../vector/row-store.ts';
import type { Operator } from './operator.ts';

export class RowByRow implements Operator {
  readonly output: readonly FieldType[];
  readonly #input: Operator;
  #batch: Batch | null = null;
  #nextRowIndex = 0;

  constructor(input: Operator) {
    this.output = input.output;
    this.#input = input;
  }

  open(): ValueOrPromise<void> {
    this.#batch = null;
    return this.#input.open();
  }

  next(): ValueOrPromise<Batch | null> {
    const batch = this.#batch;
    if (batch !== null && this.#nextRowIndex < batch.length) {
      const row = this.#nextRowIndex++;
      return sliceBatch(batch, row, row + 1);
    }
    return chain(this.#input.next(), (arrived) => {
      this.#batch = arrived;
      this.#nextRowIndex = 0;
      return arrived === null ? null : this.next();
    });
  }

  close(): ValueOrPromise<void> {
    this.#batch = null;
    return this.#input.close();
  }
}
