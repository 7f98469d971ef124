/**
 * Remembers the transactions whose min_commit_ts was pushed forward on their primary lock, as reported by the clients
 * that pushed it. Secondary locks do not record the new min_commit_ts. Without this information, they would hold back
 * the resolved ts for as long as a large transaction runs.
 */

import { LruCache, type Ts } from '../../base/index.ts';

export interface PushedTransaction {
  readonly startTs: Ts;
  /** The earliest possible commit timestamp. */
  readonly minCommitTs: Ts;
}

/** The least recently used entry is evicted, after which the transaction's locks count from its start_ts again. */
const MAX_TRANSACTIONS = 4096;

export class PushedTransactions {
  readonly #minCommitTs = new LruCache<Ts, Ts>(MAX_TRANSACTIONS);

  note({ startTs, minCommitTs }: PushedTransaction): void {
    if (minCommitTs <= (this.#minCommitTs.get(startTs) ?? startTs)) return;
    this.#minCommitTs.set(startTs, minCommitTs);
  }

  /** The least timestamp at which a transaction may commit, as far as is known. */
  minCommitTsOf(startTs: Ts): Ts {
    return this.#minCommitTs.get(startTs) ?? startTs;
  }
}
