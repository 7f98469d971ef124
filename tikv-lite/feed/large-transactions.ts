/**
 * Tracks the large transactions whose prewrites are streamed to a change feed subscriber before they commit. There is
 * one instance for each registration (a subscription to one region).
 *
 * A transaction qualifies only if it had no lock in the region when the registration began, so that no change is
 * missed. Other transactions are delivered key by key at commit, like small ones. The primary key is always delivered
 * at its commit, because heartbeats may rewrite its lock several times.
 */

import type { Key, Ts } from '../../base/index.ts';
import type { CommittedChange } from './change-feed.ts';
import type { DecidedTransactions } from './decided-transactions.ts';
import type { PrewrittenKeys } from './prewritten-versions.ts';
import type { DecidedTransaction, FeedEvent } from './region-feed.ts';

interface StreamedTransaction {
  readonly primary: Key;
  /** One of its commits has been delivered, and with it the commit_ts. */
  isDecided: boolean;
  /** A 'decided' event with a commit_ts learned elsewhere is queued. */
  isAnnounced: boolean;
  /** An 'unlocked' event is queued. */
  isUnlocked: boolean;
}

export class LargeTransactions {
  /** The transactions that already had locks at registration time. */
  readonly #preexistingTransactions: ReadonlySet<Ts>;
  readonly #streamedTransactions = new Map<Ts, StreamedTransaction>();

  constructor(earlier: readonly Ts[]) {
    this.#preexistingTransactions = new Set(earlier);
  }

  get isEmpty(): boolean {
    return this.#streamedTransactions.size === 0;
  }

  has(startTs: Ts): boolean {
    return this.#streamedTransactions.has(startTs);
  }

  /** Records a prewrite, and returns whether its changes are to be delivered now. */
  begin({ startTs, primary }: Pick<PrewrittenKeys, 'startTs' | 'primary'>): boolean {
    if (this.#preexistingTransactions.has(startTs)) return false;
    if (!this.#streamedTransactions.has(startTs))
      this.#streamedTransactions.set(startTs, { primary, isDecided: false, isAnnounced: false, isUnlocked: false });
    return true;
  }

  /** Returns whether a committed change was already delivered as a prewrite. */
  wasDelivered({ startTs, key }: CommittedChange): boolean {
    const streamed = this.#streamedTransactions.get(startTs);
    return streamed !== undefined && key !== streamed.primary;
  }

  /** The transactions whose first commit is among the changes. */
  transactionsCommittedIn(changes: readonly CommittedChange[]): readonly DecidedTransaction[] {
    const decided: DecidedTransaction[] = [];
    for (const { startTs, commitTs } of changes) {
      const streamed = this.#streamedTransactions.get(startTs);
      if (streamed === undefined || streamed.isDecided) continue;
      streamed.isDecided = true;
      decided.push({ startTs, commitTs });
    }
    return decided;
  }

  /**
   * Returns the events to send before the resolved ts advances. `locked` are the transactions that still have locks in
   * the region.
   */
  eventsBeforeResolvedTs(requestId: number, locked: readonly Ts[], decided: DecidedTransactions): readonly FeedEvent[] {
    const events: FeedEvent[] = [];
    for (const [startTs, streamed] of this.#streamedTransactions) {
      const commitTs = decided.commitTsOf(startTs);
      if (!streamed.isDecided && !streamed.isAnnounced && commitTs !== undefined) {
        streamed.isAnnounced = true;
        events.push({ kind: 'decided', requestId, transaction: { startTs, commitTs } });
      }
      if (streamed.isUnlocked || locked.includes(startTs)) continue;
      streamed.isUnlocked = true;
      events.push({ kind: 'unlocked', requestId, startTs });
    }
    return events;
  }

  /** Called once 'unlocked' has been delivered. */
  forget(startTs: Ts): void {
    this.#streamedTransactions.delete(startTs);
  }
}
