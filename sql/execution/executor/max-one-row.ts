/** The operator for row subqueries. It passes on one row, and reports error 1242 if there is a second. */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import {
  type Batch,
  type EvaluationContext,
  ForwardingOperator,
  type Operator,
  reportSeveralRows,
} from '../../../engine/index.ts';

export class MaxOneRow extends ForwardingOperator {
  readonly #context: EvaluationContext;
  #isDone = false;

  constructor(input: Operator, context: EvaluationContext) {
    super(input);
    this.#context = context;
  }

  override open(): ValueOrPromise<void> {
    this.#isDone = false;
    return this.input.open();
  }

  override next(): ValueOrPromise<Batch | null> {
    if (this.#isDone) return null;
    this.#isDone = true;
    return chain(this.input.next(), (first) => {
      if (first === null) return null;
      if (first.length > 1) return reportSeveralRows(this.#context);
      return chain(this.input.next(), (second) => (second === null ? first : reportSeveralRows(this.#context)));
    });
  }
}
