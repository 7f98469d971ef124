/**
 * max_ts: the largest timestamp that any read on this store has used. Async and one-phase commits must commit above it.
 */

import { MAX_TS, NO_TS, type Ts } from '../../base/index.ts';

export class MaxTs {
  #current = NO_TS;
  /** Holds the largest timestamp of the reads on other threads. */
  #shared: BigUint64Array | undefined;

  get current(): Ts {
    if (this.#shared !== undefined) this.advance(Atomics.load(this.#shared, 0) as Ts);
    return this.#current;
  }

  includeReadsOf(shared: BigUint64Array): void {
    this.#shared = shared;
  }

  /** Never lowers; MAX_TS ("latest") is not remembered. */
  advance(ts: Ts): void {
    if (ts > this.#current && ts !== MAX_TS) this.#current = ts;
  }
}
