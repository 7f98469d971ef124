/** Read-ahead for joins that must see the first rows of one input before they start the other. */

import { isPromise, type ValueOrPromise } from '../../../base/index.ts';
import { type Batch, ForwardingOperator, type Operator } from '../../../engine/index.ts';

/** Reads the first rows of an input ahead, and then returns them in their order. */
export class BufferedInput extends ForwardingOperator {
  readonly #maxRows: number;
  #batches: Batch[] = [];
  #rows = 0;
  #returnedBatchCount = 0;
  #hasEnded = false;

  constructor(input: Operator, maxRows: number) {
    super(input);
    this.#maxRows = maxRows;
  }

  override open(): ValueOrPromise<void> {
    this.#batches = [];
    this.#rows = 0;
    this.#returnedBatchCount = 0;
    this.#hasEnded = false;
    return this.input.open();
  }

  /** Returns all batches of the input, or undefined if it has more than `maxRows` rows. */
  readAhead(): ValueOrPromise<readonly Batch[] | undefined> {
    while (!this.#hasEnded && this.#rows <= this.#maxRows) {
      const batch = this.input.next();
      if (isPromise(batch)) return batch.then((arrived) => this.#bufferBatch(arrived)).then(() => this.readAhead());
      this.#bufferBatch(batch);
    }
    return this.#hasEnded ? this.#batches : undefined;
  }

  #bufferBatch(batch: Batch | null): void {
    if (batch === null) this.#hasEnded = true;
    else this.#batches.push(batch);
    this.#rows += batch?.length ?? 0;
  }

  override next(): ValueOrPromise<Batch | null> {
    const buffered = this.readAhead();
    if (isPromise(buffered)) return buffered.then(() => this.next());
    return this.#batches[this.#returnedBatchCount++] ?? (this.#hasEnded ? null : this.input.next());
  }

  override close(): ValueOrPromise<void> {
    this.#batches = [];
    return this.input.close();
  }
}
