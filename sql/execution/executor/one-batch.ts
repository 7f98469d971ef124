/** An operator that returns one given batch, or no rows. */

import type { Batch, FieldType, Operator } from '../../../engine/index.ts';

export class OneBatch implements Operator {
  readonly output: readonly FieldType[];
  #batch: Batch | null;

  constructor(output: readonly FieldType[], batch: Batch | null) {
    this.output = output;
    this.#batch = batch;
  }

  open(): void {}

  next(): Batch | null {
    const batch = this.#batch;
    this.#batch = null;
    return batch;
  }

  close(): void {}
}
