/**
 * The change data capture (CDC) interface, used by the binlog and by columnar replicas.
 *
 * A subscription receives every committed version in its ranges exactly once, across splits, merges, leader changes and
 * reconnects. Versions arrive as they are applied, in no order among keys. `resolved` reports the timestamp up to which
 * the stream is complete.
 */

import {
  ExpectedError,
  type Key,
  type KeyRange,
  type RegionId,
  type TemporaryFiles,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';

/**
 * One version of a key. Its bytes are shared: they must not be modified, and must be copied if they are kept for long.
 */
export interface CommittedChange {
  readonly key: Key;
  readonly startTs: Ts;
  readonly commitTs: Ts;
  /** Undefined: the key was deleted. */
  readonly value: Uint8Array | undefined;
  /** The previous value, or undefined if there was none. */
  readonly oldValue: Uint8Array | undefined;
  /** Its position in the transaction (`statement-order.ts`). */
  readonly order: number | undefined;
}

export interface FeedListener {
  /**
   * Returning a promise applies backpressure: only changes already in flight arrive until it resolves. Writers never
   * wait for it.
   */
  changes(changes: readonly CommittedChange[]): ValueOrPromise<void>;
  /**
   * Everything committed at or below `ts` has been delivered. The timestamps ascend and need not be commit timestamps.
   */
  resolved(ts: Ts): void;
}

export interface FeedRequest {
  /** Disjoint, in key order. */
  readonly ranges: readonly KeyRange[];
  /** Versions committed above this timestamp are delivered. */
  readonly after: Ts;
  /** Entries of indexes are left out. */
  readonly withoutIndexes?: boolean;
  /** Spill files for the prewrites of large transactions, which TiKV sends before their commit. */
  readonly temporaryFiles?: TemporaryFiles;
  readonly listener: FeedListener;
  /** Called if the subscription fails, because its changes were garbage-collected or the store is gone. */
  failed(error: Error): void;
}

/** What holds back the resolved timestamp. */
export interface FeedStall {
  readonly regionId: RegionId;
  /** The oldest open transaction there, or undefined on TiKV and when the region has no leader or is being scanned. */
  readonly transaction: { readonly startTs: Ts; readonly primary: Key } | undefined;
  /** What the subscription waits for, as a noun phrase for messages. */
  readonly cause: string;
}

export interface FeedSubscription {
  readonly resolvedTs: Ts;
  readonly holdUp: FeedStall | undefined;
  /**
   * Resolves when the resolved timestamp reaches `ts`, and asks the stores to advance it promptly. Rejects if the
   * subscription ends first.
   */
  waitForResolvedTs(ts: Ts): Promise<void>;
  close(): void;
}

/** Garbage collection has removed versions that a subscription still needs. */
export class ChangesCollectedError extends ExpectedError {
  override readonly name = 'ChangesCollectedError';
}

export interface ChangeFeed {
  subscribe(request: FeedRequest): FeedSubscription;
}
