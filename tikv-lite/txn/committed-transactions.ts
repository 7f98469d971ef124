/**
 * Remembers the transactions recently committed on this store, to detect duplicate prewrites. If the network delivers a
 * pessimistic prewrite again after the commit, that prewrite would skip the conflict checks and leave a stale lock. It
 * is therefore treated as a retry, which checks the key and finds that the transaction has committed.
 *
 * The transactions are kept in two sets. When the newer set is full, the older one is dropped, so at least the last
 * `GENERATION` transactions are remembered.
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
