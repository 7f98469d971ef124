/**
 * One CDC subscription for several physical replicas of a table. It routes each change to its partition. A table may
 * have thousands of partitions, so only those that have changed are sent every resolved timestamp.
 */

import { appendTo, type Clock, type KeyRange, type TableId, type TemporaryFiles, type Ts } from '../../base/index.ts';
import { isRecordKey, recordRange, tableIdOfKey } from '../../engine/index.ts';
import {
  type ChangeFeed,
  type CommittedChange,
  type FeedSubscription,
  isOrderRecord,
  leastResolvedTs,
} from '../../tikv-lite/index.ts';
import { IDLE_RESOLVED_TS_INTERVAL_MS, INDEX_BUILD_POLL_MS } from './limits.ts';
import type { PhysicalReplica, TableReplicaGroup } from './physical-replica.ts';
import { encodeChanges } from './storage/change-batch.ts';

export interface SubscriptionOptions {
  readonly clock: Clock;
  readonly feed: ChangeFeed;
  readonly temporaryFiles: TemporaryFiles | undefined;
  readonly group: TableReplicaGroup;
  /** Called when the resolved timestamp has advanced. */
  resolved(): void;
  failed(error: Error): void;
}

export class ReplicaSubscription {
  readonly replicas: Map<TableId, PhysicalReplica>;
  readonly #options: SubscriptionOptions;
  readonly #feed: FeedSubscription;
  /** The replicas that have changes above the resolved timestamp, each with its greatest commit timestamp. */
  readonly #unresolvedCommitTsByReplica = new Map<PhysicalReplica, Ts>();
  #lastIndexBuildPollMs = 0;
  #lastResolvedBroadcastMs = Number.NEGATIVE_INFINITY;
  /** It has reached a current timestamp once. */
  hasCaughtUp = false;

  /** Each replica must have exactly the changes up to its `resolvedTs`. */
  constructor(replicas: readonly PhysicalReplica[], options: SubscriptionOptions) {
    const { feed, temporaryFiles, failed } = options;
    this.replicas = new Map(replicas.map((replica) => [replica.id, replica]));
    this.#options = options;
    this.#feed = feed.subscribe({
      ranges: rangesOf([...this.replicas.keys()]),
      after: leastResolvedTs(replicas),
      withoutIndexes: true,
      ...(temporaryFiles && { temporaryFiles }),
      listener: { changes: (changes) => this.#route(changes), resolved: (ts) => this.#advanceResolvedTs(ts) },
      failed,
    });
  }

  #route(changes: readonly CommittedChange[]): Promise<void> | undefined {
    const routed = new Map<PhysicalReplica, CommittedChange[]>();
    for (const change of changes) {
      const isRow = isRecordKey(change.key) && !isOrderRecord(change.key);
      const replica = isRow ? this.replicas.get(tableIdOfKey(change.key) as TableId) : undefined;
      if (replica === undefined || change.commitTs <= replica.resolvedTs) continue;
      appendTo(routed, replica, change);
    }
    for (const [replica, own] of routed) {
      let newest = this.#unresolvedCommitTsByReplica.get(replica) ?? replica.resolvedTs;
      for (const { commitTs } of own) if (commitTs > newest) newest = commitTs;
      this.#unresolvedCommitTsByReplica.set(replica, newest);
      replica.send('change', encodeChanges(own));
    }
    return this.#options.group.backpressure();
  }

  #advanceResolvedTs(ts: Ts): void {
    const nowMs = this.#options.clock.monotonicMs();
    if (this.replicas.size === 1 || nowMs - this.#lastResolvedBroadcastMs >= IDLE_RESOLVED_TS_INTERVAL_MS) {
      this.#lastResolvedBroadcastMs = nowMs;
      for (const replica of this.replicas.values()) replica.advanceResolvedTs(ts);
    } else if (nowMs - this.#lastIndexBuildPollMs >= INDEX_BUILD_POLL_MS) {
      // Only an acknowledgement reports the progress of an index.
      this.#lastIndexBuildPollMs = nowMs;
      for (const replica of this.replicas.values())
        if (replica.vectorIndexes?.some(({ waiting }) => waiting > 0)) replica.advanceResolvedTs(ts);
    }
    for (const [replica, newest] of this.#unresolvedCommitTsByReplica) {
      replica.advanceResolvedTs(ts);
      if (newest <= ts) this.#unresolvedCommitTsByReplica.delete(replica);
    }
    this.#options.resolved();
  }

  get resolvedTs(): Ts {
    return this.#feed.resolvedTs;
  }

  /** Whether no change above the resolved timestamp has been sent, so that another subscription can take over. */
  get isSettled(): boolean {
    return this.hasCaughtUp && this.#unresolvedCommitTsByReplica.size === 0;
  }

  /** Rejects if the subscription is closed first. */
  catchUpTo(ts: Ts): Promise<void> {
    return this.#feed.waitForResolvedTs(ts);
  }

  close(): void {
    this.#feed.close();
  }
}

/** Consecutive ids share a range, which is registered once per region instead of once per partition. */
function rangesOf(ids: readonly TableId[]): readonly KeyRange[] {
  const ranges: KeyRange[] = [];
  const sorted = ids.toSorted((one, other) => one - other);
  for (const [at, id] of sorted.entries()) {
    const { start, end } = recordRange(id);
    ranges.push({ start: sorted[at - 1] === id - 1 ? (ranges.pop() as KeyRange).start : start, end });
  }
  return ranges;
}
