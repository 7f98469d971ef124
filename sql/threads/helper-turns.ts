/** The memory budget has room for one large helper process, so the threads of a server take turns with it. */

import type { HelperTurns } from '../offload/helper-pool.ts';

const BUSY = 1;

/** `cell` holds twice the number of the thread that used such a helper last, plus `BUSY` while it does. */
export class SharedHelperTurns implements HelperTurns {
  readonly #cell: Int32Array;
  readonly #idle: number;

  constructor(cell: Int32Array, thread: number) {
    this.#cell = cell;
    this.#idle = 2 * thread;
  }

  #allows(state: number): boolean {
    return (state & BUSY) === 0 || state === this.#idle + BUSY;
  }

  get isAvailable(): boolean {
    return this.#allows(Atomics.load(this.#cell, 0));
  }

  get hasMoved(): boolean {
    return (Atomics.load(this.#cell, 0) & ~BUSY) !== this.#idle;
  }

  take(): boolean {
    const state = Atomics.load(this.#cell, 0);
    return this.#allows(state) && Atomics.compareExchange(this.#cell, 0, state, this.#idle + BUSY) === state;
  }

  release(): void {
    Atomics.compareExchange(this.#cell, 0, this.#idle + BUSY, this.#idle);
  }
}
