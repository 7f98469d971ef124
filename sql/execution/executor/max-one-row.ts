/** The operator for scalar subqueries. It passes on one row, and throws error 1242 if there is a second. */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { type Batch, ForwardingOperator, sqlErrors } from '../../../engine/index.ts';

export class MaxOneRow extends ForwardingOperator {
  #rows = 0;

  override open(): ValueOrPromise<void> {
    this.#rows = 0;
    return this.input.open();
  }

  override next(): ValueOrPromise<Batch | null> {
    return chain(this.input.next(), (batch) => {
      this.#rows += batch?.length ?? 0;
      if (this.#rows > 1) throw sqlErrors.subqueryNo1Row();
      return batch;
    });
  }
}
