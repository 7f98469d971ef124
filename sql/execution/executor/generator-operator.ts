/** Converts between operators and generators of batches, for operators that are easiest to write as a loop. */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import type { Batch, FieldType, Operator } from '../../../engine/index.ts';

type Batches = Generator<Batch, void> | AsyncGenerator<Batch, void>;

/** Returns the batches of a generator, which `start` creates when the operator is opened. */
export class GeneratorOperator implements Operator {
  readonly output: readonly FieldType[];
  readonly #start: () => ValueOrPromise<Batches>;
  readonly #onClose: (() => void) | undefined;
  #batches: Batches | undefined;

  constructor(output: readonly FieldType[], start: () => ValueOrPromise<Batches>, onClose?: () => void) {
    this.output = output;
    this.#start = start;
    this.#onClose = onClose;
  }

  open(): ValueOrPromise<void> {
    return chain(this.#start(), (batches) => {
      this.#batches = batches;
    });
  }

  next(): ValueOrPromise<Batch | null> {
    return chain(this.#batches?.next(), (result) => result?.value ?? null);
  }

  close(): ValueOrPromise<void> {
    return chain(this.#batches?.return(), () => this.#onClose?.());
  }
}

/** Opens an operator, yields its batches, and always closes it. */
export async function* batchesOf(operator: Operator): AsyncGenerator<Batch, void> {
  try {
    await operator.open();
    for (let batch = await operator.next(); batch !== null; batch = await operator.next()) yield batch;
  } finally {
    await operator.close();
  }
}
