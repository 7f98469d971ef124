/**
 * The change feed (CDC) protocol between a store and a subscriber. It is the same within one process and over the
 * network.
 *
 * The subscriber registers for each region separately. A registration ends when the region's range changes, when the
 * store loses the leadership, or when too many events are queued for the subscriber. The subscriber then registers
 * again from the region's resolved ts and skips duplicates.
 */

import type { Key, KeyRange, RegionId, Ts, ValueOrPromise } from '../../base/index.ts';
import type { RegionError } from '../raftstore/region-kv.ts';
import type { PushedTransaction } from '../txn/pushed-transactions.ts';
import type { CommittedChange } from './change-feed.ts';
import type { PrewrittenChange } from './prewritten-versions.ts';

export interface FeedRegistration {
  /** Chosen by the subscriber, and never reused on a stream. */
  readonly requestId: number;
  readonly regionId: RegionId;
  /** The region version that the subscriber knows. */
  readonly epochVersion: number;
  /** All of the region or a part of it. */
  readonly range: KeyRange;
  readonly after: Ts;
  readonly withoutIndexes: boolean;
  /** Requests the changes of large transactions at prewrite time, if the store supports that. */
  readonly aheadOfCommit: boolean;
}

/** A transaction that keeps a region from being resolved. */
export interface OpenTransaction {
  readonly startTs: Ts;
  readonly primary: Key;
}

export interface DecidedTransaction {
  readonly startTs: Ts;
  readonly commitTs: Ts;
}

/** A row of TiKV's feed, in which a two-phase commit arrives as a prewrite with the values and a commit without them. */
export interface FeedRow extends CommittedChange {
  readonly type: 'prewrite' | 'commit' | 'rollback' | 'committed';
  /** The number of the flush that wrote the prewrite in a pipelined transaction, and otherwise 0. */
  readonly generation: number;
}

export type FeedEvent =
  | { readonly kind: 'changes'; readonly requestId: number; readonly changes: readonly CommittedChange[] }
  /** TiKV sends these instead of 'changes'. It never sends 'prewritten', 'decided', 'unlocked' or 'held-up'. */
  | { readonly kind: 'rows'; readonly requestId: number; readonly rows: readonly FeedRow[] }
  /** The initial scan is complete. From here on every change is sent once. */
  | { readonly kind: 'initialized'; readonly requestId: number }
  /**
   * The prewrites of a large transaction, which are not sent again except for the primary. A 'decided' event follows
   * before the resolved ts reaches the commit_ts, or only an 'unlocked' event if it rolled back.
   */
  | { readonly kind: 'prewritten'; readonly requestId: number; readonly changes: readonly PrewrittenChange[] }
  | { readonly kind: 'decided'; readonly requestId: number; readonly transaction: DecidedTransaction }
  | { readonly kind: 'unlocked'; readonly requestId: number; readonly startTs: Ts }
  /** Everything committed at or below `ts` has been sent. */
  | { readonly kind: 'resolved'; readonly requestIds: readonly number[]; readonly ts: Ts }
  | { readonly kind: 'held-up'; readonly requestId: number; readonly transaction: OpenTransaction | undefined }
  /** Nothing more comes for the registration. */
  | { readonly kind: 'failed'; readonly requestId: number; readonly error: RegionError };

export interface FeedSubscriber {
  /** Receives events in order. If it returns a promise, no more are sent until that resolves. */
  take(events: readonly FeedEvent[]): ValueOrPromise<void>;
  /** The connection is gone, and all registrations with it. */
  onStreamLost(error: unknown): void;
}

/** `requestResolvedTs`, `notifyMinCommitTsPushed` and `notifyTxnDecided` have no effect on TiKV, which has no such notifications. */
export interface FeedStream {
  register(registration: FeedRegistration): void;
  deregister(requestId: number): void;
  /** Asks the store to advance the resolved ts immediately. */
  requestResolvedTs(): void;
  /**
   * Reports pushed min_commit_ts values, up to which the locks of these transactions no longer hold back the resolved
   * ts.
   */
  notifyMinCommitTsPushed(transactions: readonly PushedTransaction[]): void;
  /**
   * Reports a committed primary. The remaining locks no longer hold back subscribers that have received the prewrites.
   */
  notifyTxnDecided(transaction: DecidedTransaction): void;
  close(): void;
}
