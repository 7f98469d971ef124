/** Trees and plans of the long statements that are running, within one limit for the server. */

import { type ValueOrPromise, whateverComes } from '../../base/index.ts';
import { sqlErrors } from '../../engine/index.ts';

/** Smaller ones do not count: all connections together have little of them. */
const COUNTED_BYTES = 1 << 20;

export class RunningTrees {
  /** Also of one statement by itself. */
  readonly limitBytes: number;
  #heldBytes = 0;

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
  }

  /** Throws 1037 where those that are running leave no room. */
  hold<T>(memoryBytes: number, run: () => ValueOrPromise<T>): ValueOrPromise<T> {
    if (memoryBytes < COUNTED_BYTES) return run();
    if (this.#heldBytes + memoryBytes > this.limitBytes) throw sqlErrors.outOfMemory(memoryBytes);
    this.#heldBytes += memoryBytes;
    return whateverComes(run, () => {
      this.#heldBytes -= memoryBytes;
    });
  }
}
