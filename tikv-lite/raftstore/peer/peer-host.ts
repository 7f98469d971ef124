/** The interface between a replica and its store. */

import type { KeyRange, RegionId, StoreId, Tracer } from '../../../base/index.ts';
import type { PeerDescriptor, Region } from '../../../pd/index.ts';
import type { Message, Snapshot } from '../../../raft/index.ts';
import type { KvReader } from '../../kv/kv-engine.ts';
import type { ComputeHashCommand } from '../admin-codec.ts';
import type { ProposalAdmission } from '../admission.ts';
import type { FlowControl } from '../flow-control.ts';
import type { RegionLog } from '../log/region-log.ts';
import type { MergeState } from '../merging.ts';
import type { ApplyState } from '../region.ts';
import type { RegionObserver } from '../region-kv.ts';
import type { StoreHealth } from '../store-health.ts';
import type { TableTraffic } from '../table-traffic.ts';
import type { StoreTransport } from '../transport.ts';
import type { WriteThrottle } from '../write-throttle.ts';

/** What a peer needs of the store it lives in. */
export interface PeerHost<P> {
  readonly storeId: StoreId;
  readonly engine: KvReader;
  readonly observers: readonly RegionObserver[];
  readonly traffic?: TableTraffic | undefined;
  readonly transport: Pick<StoreTransport, 'failureDetector'>;
  readonly flow: FlowControl;
  readonly health: StoreHealth;
  readonly tracer?: Tracer | undefined;
  readonly admission: ProposalAdmission;
  readonly changes: {
    /** Publishes the members of `peer`'s region. */
    membersChanged(peer: P, region: Region): void;
    /** Creates the replicas of `parts`, which are in key order. `parent` keeps the last. */
    regionSplit(parent: P, parts: readonly Region[]): void;
    mergePrepared(source: P): void;
    /** `source` ends, and `target` becomes `region`. */
    regionMerged(source: P, target: P, region: Region): void;
  };
  readonly registry: {
    /** Removes a replica that is no longer a member. `region` is its last known state. */
    remove(peer: P, region: Region): void;
  };
  readonly consistency: {
    /** `isExact` says whether the engine has the data of `region` exactly as of the command. */
    computeHash(peer: P, region: Region, command: ComputeHashCommand, isExact: boolean): void;
  };
  readonly diverged: {
    /** A consistency check has found that the replica differs from the majority. */
    mark(peer: P): void;
  };
  /** The other replicas of the store. */
  readonly peers: { get(regionId: RegionId): P | undefined };
  /** `take` returns a snapshot of the region for Raft, if one is ready. */
  readonly sender: { take(peer: P): Snapshot | undefined };
  /** See `ReplicaClock`. `attentiveMs` is the time excluding stalls of this store. */
  readonly clock: { readonly attentiveMs: number; msSinceLastMessage(storeId: StoreId): number };
  readonly loop: {
    /** See `RegionKv.waitForBulkCapacity`. */
    readonly room: { waitForCapacity(): Promise<void> | undefined };
    readonly throttle: WriteThrottle;
    destroyRange(range: KeyRange, done: (error: unknown) => void): void;
    /** Sends Raft messages directly, bypassing Raft's own queue. */
    send(peer: P, messages: readonly Message[]): void;
    /** Marks a peer whose committed entries wait for another replica. It is retried in every round. */
    block(peer: P): void;
  };
  /** Schedules the peer for the next round of the store loop. */
  wake(peer: P): void;
  monotonicMs(): number;
  randomBelow(bound: number): number;
  /** Resolves after a while. */
  pause(ms: number): Promise<void>;
  /** Wakes a replica if it is hibernated. */
  wakeFromHibernation(peer: P): void;
  /** Returns the regions in a range of region keys, for clients that have to reroute. */
  regionsIn(range: KeyRange): readonly Region[];
}

/** The initial state of a replica. */
export interface PeerInitialState {
  readonly own: PeerDescriptor;
  /** Has no members while the replica is uninitialized. */
  readonly region: Region;
  readonly log: RegionLog;
  /** The last entry whose effect is in the engine. */
  readonly applied: ApplyState;
  /** Set if it has applied PrepareMerge. */
  readonly merge?: MergeState | undefined;
  /** See `TargetState`; 0 by default. */
  readonly installedVersion?: number | undefined;
  /** The replica did not exist before, so it cannot have granted a lease. */
  readonly isNewborn: boolean;
}
