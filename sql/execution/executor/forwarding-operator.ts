/** Operators that wrap one input and keep its columns. */

import { chain, isPromise, type ValueOrPromise } from '../../../base/index.ts';
import type { Batch, FieldType, Operator } from '../../../engine/index.ts';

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

/** Shows each batch to `observe` before it returns it. */
export class ObservedInput extends ForwardingOperator {
  readonly #observe: (batch: Batch) => void;

  constructor(input: Operator, observe: (batch: Batch) => void) {
    super(input);
    this.#observe = observe;
  }

  override next(): ValueOrPromise<Batch | null> {
    return chain(this.input.next(), (batch) => {
      if (batch !== null) this.#observe(batch);
      return batch;
    });
  }
}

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
