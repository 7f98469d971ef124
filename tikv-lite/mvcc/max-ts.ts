/**
 * max_ts: the largest timestamp that any read on this store has used. Async and one-phase commits must commit above it.
 */

import { MAX_TS, NO_TS, type Ts } from '../../base/index.ts';

export class MaxTs {
  #current = NO_TS;

  get current(): Ts {
    return this.#current;
  }

  /** Never lowers; MAX_TS ("latest") is not remembered. */
  advance(ts: Ts): void {
    if (ts > this.#current && ts !== MAX_TS) this.#current = ts;
  }
}
