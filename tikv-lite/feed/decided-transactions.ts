/**
 * The commit timestamps of large transactions whose primary is committed while secondary locks remain. Stores and
 * subscribers exchange them.
 */

import type { Ts } from '../../base/index.ts';
import type { DecidedTransaction } from './region-feed.ts';

/** The oldest entry is evicted first, after which its locks hold back the resolved ts until all are gone. */
const MAX_TRANSACTIONS = 4096;

export class DecidedTransactions {
  readonly #commitTs = new Map<Ts, Ts>();

  /** Returns false if the transaction was already known. */
  note({ startTs, commitTs }: DecidedTransaction): boolean {
    if (this.#commitTs.has(startTs)) return false;
    this.#commitTs.set(startTs, commitTs);
    if (this.#commitTs.size <= MAX_TRANSACTIONS) return true;
    for (const oldest of this.#commitTs.keys()) {
      this.#commitTs.delete(oldest);
      break;
    }
    return true;
  }

  commitTsOf(startTs: Ts): Ts | undefined {
    return this.#commitTs.get(startTs);
  }
}
