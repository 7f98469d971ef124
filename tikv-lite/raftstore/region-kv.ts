/**
 * The key-value interface that one region replica offers to the transaction layer: consistent local reads on the
 * leader, and replicated, durable, ordered writes.
 *
 * `regionRange` is expressed in user keys. Operations use the keys of the storage engine: a column family byte,
 * followed by a user key, which may be escaped and have a timestamp suffix. The caller must send each
 * key to the right region. If a split or merge is applied between proposing a write and applying it, the epoch check
 * rejects the write.
 */

import { ExpectedError, type Key, type KeyRange, type PeerId, type RegionId, type Ts } from '../../base/index.ts';
import type {
  PeerChange,
  PeerDescriptor,
  ReadWriteTraffic,
  Region,
  RegionEpoch,
  RegionHeartbeat,
  SplitIds,
} from '../../pd/index.ts';
import type { EntryId } from '../../raft/index.ts';
import type { KvReader, WriteOperation } from '../kv/kv-engine.ts';
import type { LoadSample } from './load-sampler.ts';
import type { FlowMeter } from './peer/region-report.ts';
import type { WriteThrottle } from './write-throttle.ts';

export interface RegionKv {
  /** The region is stopped for a merge, and its target may already be writing to the range. */
  readonly isMerging?: boolean;
  readonly regionId: RegionId;
  readonly epoch: RegionEpoch;
  /** The region's range in user keys, while `region.range` is in region keys. It changes with `epoch.version`. */
  readonly regionRange: KeyRange;
  readonly region: Region;
  /** This replica. */
  readonly peer: PeerDescriptor;
  readonly isLeader: boolean;
  readonly term: number;
  /** The leader, as far as this replica knows. */
  readonly leader: PeerDescriptor | undefined;

  /**
   * Returns the newest applied state, valid until the caller yields. Throws RegionError 'not-leader' unless this
   * replica leads, has applied an entry of its own term and holds a valid lease.
   */
  read(): KvReader;

  /** See `RegionReplica`; absent where a leader always has its lease. */
  confirmLeadership?(): Promise<void> | undefined;

  /**
   * Like `read`, on any replica and without a lease: gets the leader's commit index and waits until this replica has
   * applied it. The leader's observers are notified of `readTs` first (`beforeReplicaRead`). Rejects with RegionError
   * 'read-index-not-ready' or 'not-leader' on a timeout.
   */
  readIndex(readTs?: Ts): Promise<KvReader>;

  /**
   * Replicates `operations` as one log entry, applied atomically. Resolves when the entry is durable on a quorum,
   * applied and visible to `read()`. The operations and their values belong to the store from then on.
   *
   * `onApplied` runs once, synchronously, in log order, in the same turn in which the entry becomes visible and before
   * any other code can read; it must not throw.
   *
   * Rejects with RegionError; after 'stale-command' and 'store-failed' the outcome is unknown, after every other kind
   * nothing was or will be applied.
   */
  propose(operations: readonly WriteOperation[], onApplied?: () => void): Promise<void>;

  /** Defined while compactions lag. Commands that bring new data then pass it before they take latches. */
  readonly activeThrottle?: Pick<WriteThrottle, 'admit'> | undefined;

  /** Backpressure for commands with many keys: returns a promise to await while the engine lags. It never rejects. */
  waitForBulkCapacity?(): Promise<void> | undefined;

  /**
   * Records a read of `keys` pairs and `bytes` bytes, starting at the user key `from`, for statistics and
   * load-based splits.
   */
  noteRead?(from: Key, keys: number, bytes: number): void;

  /** Records a lock request that returns no data. For load balancing it is a read, as it also costs only the leader. */
  noteLock?(from: Key, keys: number): void;

  /**
   * Deletes a range of engine keys on all replicas, in log order. Observers are not notified. Resolves when the leader's
   * engine has removed the keys, and rejects like `propose`.
   */
  destroyRange(range: KeyRange): Promise<void>;
}

/** The interface of a replica for follower reads and stale reads. */
export interface RegionReplica extends RegionKv {
  /** The last entry that was applied here. */
  readonly appliedIndex: number;
  readonly lastApplied: EntryId;
  /** A snapshot is replacing the data, which cannot be read meanwhile. */
  readonly isInstalling: boolean;
  /** The number of snapshot installations begun. An asynchronous read is valid only if this has not changed. */
  readonly installation: { readonly count: number };
  readonly isMerging: boolean;
  /** No other replica can be leader while the lease lasts. */
  readonly hasLease: boolean;
  /**
   * Returns the applied state without any leadership check, for callers that know it to be recent enough. Throws
   * RegionError.
   */
  readApplied(): KvReader;
  /** Tells a follower that another replica has applied this entry. */
  learnCommitted(id: EntryId): void;
  /** Waits until a committed entry is applied. Returns undefined if it is not in the log. Rejects with RegionError. */
  untilApplied(id: EntryId): Promise<void> | undefined;
  /**
   * Renews the expired lease of a serving leader, and resolves when it may `read` again. Rejects with 'not-leader' on a
   * timeout. Returns undefined if there is nothing to wait for.
   */
  confirmLeadership(): Promise<void> | undefined;
}

/**
 * Changes of a region itself, on its leader. All of them resolve when the change is applied here, and reject with
 * RegionError like `RegionKv.propose`; 'invalid-change' when the rules of raft or of the store forbid the change.
 */
export interface RegionAdmin extends RegionReplica {
  readonly admin: {
    /**
     * Splits at ascending region keys inside the range. The rightmost part keeps the original id. Returns all resulting
     * regions in key order.
     */
    split(splits: readonly RegionSplit[]): Promise<readonly Region[]>;
    /** A single change is made directly, and several by joint consensus. An empty list leaves the joint state. */
    changePeers(changes: readonly PeerChange[]): Promise<Region>;
  };
  readonly leadership: {
    /** Best effort; resolves when the transfer began, or when `to` is the leader already. */
    transfer(to: PeerId): Promise<void>;
  };
  readonly merging: {
    /** Merges this region into its neighbour `target`; resolves when the merge is prepared, the rest runs by itself. */
    prepare(target: Region): Promise<void>;
  };
  readonly statistics: {
    readonly flow: FlowMeter;
    /** Returns the data for a region heartbeat to PD, with the flow since the last call. */
    report(): RegionReport;
    /** Returns the flow since the last call for the store heartbeat, or undefined if there was none. */
    takeFlow(): SampledFlow | undefined;
  };
}

/** A region's traffic during an interval, with a sample of its requests. */
export interface SampledFlow {
  readonly flow: ReadWriteTraffic;
  readonly samples: readonly LoadSample[];
}

export type RegionReport = Omit<RegionHeartbeat, 'region' | 'leader' | 'term'>;

export interface RegionSplit extends SplitIds {
  readonly splitKey: Key;
}

/** Sees every region of a store; for lock tables, change feeds and statistics. Callbacks must not throw. */
export interface RegionObserver {
  /**
   * Called before log replay. `reader` has at least the state of the named checkpoint. Without a checkpoint, the log
   * holds the store's whole history.
   */
  opening?(reader: KvReader, checkpoint: string | undefined): void;
  /**
   * Called when a checkpoint of the applied state begins. The returned write is durable if the checkpoint succeeds.
   * `isLast` means that the store is closing.
   */
  checkpoint?(name: string, isLast: boolean): WriteOperation | undefined;
  /**
   * Called in log order for every applied write once it is visible, on leaders and followers and during replay. `entry`
   * is its encoded form.
   */
  applied?(regionId: RegionId, operations: readonly WriteOperation[], entry: Uint8Array): void;
  /** Called before the first `read()` succeeds in a term of leadership. */
  becameLeader?(region: RegionKv): void;
  lostLeadership?(regionId: RegionId): void;
  /**
   * `parent` was split, on leaders and followers: `parts` are the replicas of all resulting regions in key order, the
   * parent's (with its new range) among them. Called in the turn of the apply, before anything can be read or proposed
   * in the new ranges. A new region's own `becameLeader` follows later.
   */
  split?(parent: RegionKv, parts: readonly RegionKv[]): void;
  /** `source` became part of `target`, which has its new range already. */
  merged?(source: RegionId, target: RegionKv): void;
  /** Members or range changed; after `split` and `merged`, too. */
  changed?(region: RegionKv): void;
  /** On the leader: a follower that `report()` called down or pending has caught up. */
  recovered?(region: RegionKv): void;
  /** The data of a replica was replaced by a snapshot. */
  restored?(region: RegionKv): void;
  /** The replica is no longer on this store; after `lostLeadership` and `merged`. */
  removed?(regionId: RegionId): void;
  /**
   * Called on the leader before it responds to a read index request. Resolves when everything that may commit at or
   * below `readTs` is applied; no later commit_ts will be at or below it.
   */
  beforeReplicaRead?(region: RegionKv, readTs: Ts): Promise<void> | undefined;
  /** Called on the leader before a leader transfer or a merge, to persist state that exists only in memory. */
  beforeHandover?(region: RegionKv): Promise<void> | undefined;
}

/**
 * The kinds of region errors (errorpb's cases), by what the caller does next:
 * - 'not-leader', 'region-not-found', 'key-not-in-region', 'epoch-not-match', 'store-not-match', 'mismatch-peer-id',
 *   'region-not-initialized': reroute, using `details`;
 * - 'server-is-busy', 'read-index-not-ready', 'proposal-in-merging-mode', 'max-timestamp-not-synced': back off and
 *   retry;
 * - 'data-is-not-ready': a stale read is too recent for this replica, so ask the leader;
 * - 'disk-full': fail, or retry much later;
 * - 'raft-entry-too-large': split the proposal;
 * - 'invalid-change': the region change is not allowed;
 * - 'stale-command' and 'store-failed': the proposal may or may not be applied (the leader changed, the log device
 *   failed, or the store closed).
 */
export type RegionErrorKind =
  | 'not-leader'
  | 'region-not-found'
  | 'key-not-in-region'
  | 'epoch-not-match'
  | 'store-not-match'
  | 'mismatch-peer-id'
  | 'region-not-initialized'
  | 'server-is-busy'
  | 'read-index-not-ready'
  | 'proposal-in-merging-mode'
  | 'max-timestamp-not-synced'
  | 'data-is-not-ready'
  | 'disk-full'
  | 'raft-entry-too-large'
  | 'invalid-change'
  | 'stale-command'
  | 'store-failed';

/** Hints for rerouting and retrying. */
export interface RegionErrorDetails {
  /** 'not-leader': the current leader. */
  readonly leader?: PeerDescriptor | undefined;
  /** 'epoch-not-match': the region as it is now, and its known siblings. */
  readonly currentRegions?: readonly Region[];
  /** 'server-is-busy': the suggested backoff. */
  readonly backOffMs?: number;
  /** 'data-is-not-ready': the replica's safe_ts. */
  readonly safeTs?: Ts;
  readonly estimatedWaitMs?: number;
}

export class RegionError extends ExpectedError {
  override readonly name = 'RegionError';
  readonly kind: RegionErrorKind;
  readonly regionId: RegionId;
  readonly details: RegionErrorDetails;
  constructor(kind: RegionErrorKind, regionId: RegionId, message: string, details: RegionErrorDetails = {}) {
    super(message);
    this.kind = kind;
    this.regionId = regionId;
    this.details = details;
  }
}
