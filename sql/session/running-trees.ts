/** Trees and plans of the long statements that are running, within one limit for the server. */

import { type ValueOrPromise, whateverComes } from '../../base/index.ts';
import { MemoryAccount } from './memory-account.ts';

/** Smaller ones do not count: all connections together have little of them. */
const COUNTED_BYTES = 1 << 20;

export class RunningTrees {
  readonly #account: MemoryAccount;

  constructor(limitBytes: number) {
    this.#account = new MemoryAccount(limitBytes);
  }

  /** Also of one statement by itself. */
  get limitBytes(): number {
    return this.#account.limitBytes;
  }

  /** Throws 1037 where those that are running leave no room. */
  hold<T>(memoryBytes: number, run: () => ValueOrPromise<T>): ValueOrPromise<T> {
    if (memoryBytes < COUNTED_BYTES) return run();
    this.#account.consume(memoryBytes);
    return whateverComes(run, () => this.#account.release(memoryBytes));
  }
}
