/** The UNION ALL operator, which concatenates several inputs with equal column types. */

import { isPromise, type ValueOrPromise } from '../../base/index.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import type { Operator } from './operator.ts';
import { forEachSequentially } from './pull.ts';

export class UnionAll implements Operator {
  readonly output: readonly FieldType[];
  readonly #inputs: readonly Operator[];
  #currentInputIndex = 0;

  constructor(inputs: readonly Operator[], output: readonly FieldType[]) {
    this.output = output;
    this.#inputs = inputs;
  }

  open(): ValueOrPromise<void> {
    this.#currentInputIndex = 0;
    return forEachSequentially(this.#inputs, (input) => input.open());
  }

  next(): ValueOrPromise<Batch | null> {
    while (this.#currentInputIndex < this.#inputs.length) {
      const batch = this.#inputs[this.#currentInputIndex]!.next();
      if (isPromise(batch)) return batch.then((arrived) => this.#onBatch(arrived));
      if (batch !== null) return batch;
      this.#currentInputIndex++;
    }
    return null;
  }

  #onBatch(batch: Batch | null): ValueOrPromise<Batch | null> {
    if (batch !== null) return batch;
    this.#currentInputIndex++;
    return this.next();
  }

  close(): ValueOrPromise<void> {
    return forEachSequentially(this.#inputs, (input) => input.close());
  }
}
