/** Runs operators in sequence. Each is opened when it is reached and closed when it is exhausted. */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { Batch } from '../vector/batch.ts';
import type { Operator } from './operator.ts';

export class Sequence {
  readonly #waiting: Operator[];
  #current: Operator | undefined;

  constructor(operators: readonly Operator[]) {
    this.#waiting = [...operators];
  }

  next(): ValueOrPromise<Batch | null> {
    if (this.#current !== undefined) {
      const current = this.#current;
      return chain(current.next(), (batch) => {
        if (batch !== null) return batch;
        this.#current = undefined;
        return chain(current.close(), () => this.next());
      });
    }
    const following = this.#waiting.shift();
    if (following === undefined) return null;
    this.#current = following;
    return chain(following.open(), () => this.next());
  }

  close(): ValueOrPromise<void> {
    this.#waiting.length = 0;
    const current = this.#current;
    this.#current = undefined;
    return current?.close();
  }
}
