/** Operators that wrap one input and keep its columns. */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import type { Operator } from './operator.ts';

/** Subclasses override what they change. */
export abstract class ForwardingOperator implements Operator {
  readonly output: readonly FieldType[];
  protected readonly input: Operator;

  constructor(input: Operator) {
    this.output = input.output;
    this.input = input;
  }

  open(): ValueOrPromise<void> {
    return this.input.open();
  }

  next(): ValueOrPromise<Batch | null> {
    return this.input.next();
  }

  close(): ValueOrPromise<void> {
    return this.input.close();
  }
}

/** Passes each batch of an operator, and the null at its end, through a function. */
export class MappedBatches extends ForwardingOperator {
  readonly #map: (batch: Batch | null) => Batch | null;

  constructor(input: Operator, map: (batch: Batch | null) => Batch | null) {
    super(input);
    this.#map = map;
  }

  override next(): ValueOrPromise<Batch | null> {
    return chain(this.input.next(), this.#map);
  }
}
