/**
 * Transactions that were made to commit above some timestamp, as those tell who asked for it at their primaries. Their other locks
 * do not say so, and would keep regions from being resolved as long as a large transaction takes.
 */

import type { Ts } from '../../base/index.ts';
import { LruCache } from '../../base/index.ts';

export interface PushedTransaction {
  readonly startTs: Ts;
  /** It commits here at the earliest. */
  readonly minCommitTs: Ts;
}

/** The oldest is forgotten first; then its locks count from its beginning again. */
const MAX_TRANSACTIONS = 4096;

export class PushedTransactions {
  readonly #minCommitTs = new LruCache<Ts, Ts>(MAX_TRANSACTIONS);

  note({ startTs, minCommitTs }: PushedTransaction): void {
    if (minCommitTs <= (this.#minCommitTs.get(startTs) ?? startTs)) return;
    this.#minCommitTs.set(startTs, minCommitTs);
  }

  /** The least timestamp at which a transaction may commit, as far as is known. */
  earliest(startTs: Ts): Ts {
    return this.#minCommitTs.get(startTs) ?? startTs;
  }
}
