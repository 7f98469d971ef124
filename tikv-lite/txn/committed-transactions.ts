/**
 * Remembers the transactions recently committed on this store, to detect duplicate prewrites. If the network delivers a
 * pessimistic prewrite again after the commit, that prewrite would skip the conflict checks and leave a stale lock. It
 * is therefore treated as a retry, which checks the key and finds that the transaction has committed.
 *
 * The transactions are kept in two sets. When the newer set is full, the older one is dropped, so at least the last
 * `TRANSACTIONS_PER_GENERATION` transactions are remembered.
 */

import type { Ts } from '../../base/index.ts';

const TRANSACTIONS_PER_GENERATION = 16_384;

export class CommittedTransactions {
  #youngGeneration = new Set<Ts>();
  #oldGeneration = new Set<Ts>();

  add(startTs: Ts): void {
    this.#youngGeneration.add(startTs);
    if (this.#youngGeneration.size < TRANSACTIONS_PER_GENERATION) return;
    this.#oldGeneration = this.#youngGeneration;
    this.#youngGeneration = new Set();
  }

  has(startTs: Ts): boolean {
    return this.#youngGeneration.has(startTs) || this.#oldGeneration.has(startTs);
  }
}
