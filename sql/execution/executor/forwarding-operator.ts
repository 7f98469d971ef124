/** The base class of operators that wrap one input and keep its columns. Subclasses override what they change. */

import type { ValueOrPromise } from '../../../base/index.ts';
import type { Batch, FieldType, Operator } from '../../../engine/index.ts';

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
