/**
 * Remembers the commit timestamps of large transactions whose primary key is committed while secondary locks remain.
 * With the commit timestamp known, those locks need not hold back the resolved ts. Stores and change feed subscribers
 * pass these timestamps to each other.
 */

import { LruCache, type Ts } from '../../base/index.ts';
import type { DecidedTransaction } from './region-feed.ts';

/** The oldest entry is evicted first, after which its locks hold back the resolved ts until all are gone. */
const MAX_TRANSACTIONS = 4096;

export class DecidedTransactions {
  readonly #commitTs = new LruCache<Ts, Ts>(MAX_TRANSACTIONS);

  /** Returns false if the transaction was already known. */
  note({ startTs, commitTs }: DecidedTransaction): boolean {
    if (this.#commitTs.entries.has(startTs)) return false;
    this.#commitTs.set(startTs, commitTs);
    return true;
  }

  commitTsOf(startTs: Ts): Ts | undefined {
    return this.#commitTs.entries.get(startTs);
  }
}
