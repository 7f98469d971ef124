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
}

/** A transaction that keeps a region from being resolved. */
export interface OpenTransaction {
  readonly startTs: Ts;
  readonly primary: Key;
}

/** A row of TiKV's feed, in which a two-phase commit arrives as a prewrite with the values and a commit without them. */
export interface FeedRow extends CommittedChange {
  readonly type: 'prewrite' | 'commit' | 'rollback' | 'committed';
  /** The number of the flush that wrote the prewrite in a pipelined transaction of TiKV, and otherwise 0. */
  readonly generation: number;
}

export type FeedEvent =
  | { readonly kind: 'changes'; readonly requestId: number; readonly changes: readonly CommittedChange[] }
  /** TiKV sends these instead of 'changes'. It never sends 'held-up'. */
  | { readonly kind: 'rows'; readonly requestId: number; readonly rows: readonly FeedRow[] }
  /** The initial scan is complete. From here on every change is sent once. */
  | { readonly kind: 'initialized'; readonly requestId: number }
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

/** `requestResolvedTs` and `notifyMinCommitTsPushed` have no effect on TiKV, which has no such notifications. */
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
  close(): void;
}
