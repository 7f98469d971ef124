/**
 * The cluster metadata that PD, stores and clients share: regions, peers and stores (kvproto's metapb).
 *
 * Region ranges are expressed in *region keys*, which are opaque to PD. The region key of a transactional key is its
 * memcomparable encoding (`encodeBytes`), and that of a raw key is the key itself. Both kinds of client therefore find
 * their regions by comparing bytes.
 */

import type { KeyRange, PeerId, RegionId, StoreId } from '../../base/index.ts';

/**
 * `version` increases when the range changes, and `confVer` when the membership changes. Descriptors of a region are
 * ordered by version first and then by confVer.
 */
export interface RegionEpoch {
  readonly confVer: number;
  readonly version: number;
}

/**
 * 'incoming-voter' and 'demoting-voter' occur only in a joint state. They vote only in the new and only in the old
 * configuration, respectively.
 */
export type PeerRole = 'voter' | 'learner' | 'incoming-voter' | 'demoting-voter';

export interface PeerDescriptor {
  readonly peerId: PeerId;
  readonly storeId: StoreId;
  readonly role: PeerRole;
}

export interface Region {
  readonly regionId: RegionId;
  /** In region keys. */
  readonly range: KeyRange;
  readonly epoch: RegionEpoch;
  readonly peers: readonly PeerDescriptor[];
}

/** An 'offline' store is being drained. A 'tombstone' store is permanently removed, and its id is never reused. */
export type StoreState = 'up' | 'offline' | 'tombstone';

export interface StoreDescriptor {
  readonly storeId: StoreId;
  /** host:port of the store's gRPC service. */
  readonly address: string;
  /** host:port of its HTTP status service; '' when it has none. */
  readonly statusAddress: string;
  readonly state: StoreState;
  /** The version of TiKV whose behaviour the store implements, as clients and PD compare it. */
  readonly version: string;
  /** The TiKV build identifier. TiKV always sets it, and Shoal's own stores never do. */
  readonly tikvBuild?: string | undefined;
  readonly labels: readonly { readonly key: string; readonly value: string }[];
  /** Milliseconds since the epoch; 0 when unknown. */
  readonly startedAtMs: number;
  /** The time of the last heartbeat that PD received from the store, or 0 if there was none. */
  readonly lastHeartbeatMs: number;
}

/** Returns a negative number if `a` is older than `b`, 0 if they are equal, and a positive number otherwise. */
export function compareEpochs(a: RegionEpoch, b: RegionEpoch): number {
  return a.version - b.version || a.confVer - b.confVer;
}
