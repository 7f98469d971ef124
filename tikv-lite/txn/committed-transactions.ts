/**
 * The transactions recently committed on this store, for detecting duplicate prewrites. A pessimistic prewrite that the
 * network delivers again after the commit skips conflict checks and would leave a stale lock. Treated as a retry, it
 * checks the key and finds its own commit.
 *
 * There are two generations. When the younger is full the older is dropped, so between one and two times the limit is
 * retained.
 */

import type { Ts } from '../../base/index.ts';

const GENERATION = 16_384;

export class CommittedTransactions {
  #young = new Set<Ts>();
  #old = new Set<Ts>();

  add(startTs: Ts): void {
    this.#young.add(startTs);
    if (this.#young.size < GENERATION) return;
    this.#old = this.#young;
    this.#young = new Set();
  }

  has(startTs: Ts): boolean {
    return this.#young.has(startTs) || this.#old.has(startTs);
  }
}
