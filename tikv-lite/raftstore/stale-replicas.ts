/**
 * Garbage collection of stale peers, which are replicas that missed their own removal or the merge of their region.
 * They block new replicas in their key range, but may be destroyed only when they can no longer be needed:
 * - A replica that was removed from its region never becomes a member again, because every new member gets a new id.
 *   Any peer that knows a later conf_ver without that replica can send it a 'tombstone' message.
 * - Suppose that region R was merged into region T. The local replica of R is needed as long as the local replica of T
 *   may still apply CommitMerge, which brings R up to date and takes over its data. That can no longer happen if a
 *   snapshot has brought T's replica to the version in `mergedInto` or later, or if T's replica was removed. T's
 *   replica may have been removed before it was ever created on this store, so the store asks T's other members.
 * - When a snapshot of T from after the merge arrives, R's replica is removed in the same Raft log write in which the
 *   snapshot replaces T's log. T's old log therefore never exists on this store without R. If T was later merged into
 *   another region too, a snapshot of the last region in that chain removes all earlier ones.
 *
 * Epochs alone never prove that a replica is stale, because a live region may no longer cover its old range.
 */

import type { KeyRange, PeerId, RegionId } from '../../base/index.ts';
import type { PeerDescriptor, Region, RegionEpoch } from '../../pd/index.ts';
import { STALE_CHECK_RETRY_MS } from './limits.ts';
import type { Peer } from './peer/peer.ts';
import type { PeerDestruction } from './peer-destruction.ts';
import type { StoreContext } from './store-context.ts';
import { newSignalMessage, type RegionMessage } from './transport.ts';

/** The longest chain of merges that is followed. */
const MAX_MERGE_CHAIN_LENGTH = 64;

export interface StaleReplicasHost extends StoreContext {
  readonly destruction: PeerDestruction;
  /** `removeMerged` removes the replica without a log entry. */
  readonly registry: { removeMerged(peer: Peer, mergedInto: Region): void };
}

interface ReportedMembers {
  readonly confVer: number;
  readonly members: readonly PeerDescriptor[];
}

export class StaleReplicas {
  readonly #host: StaleReplicasHost;
  /** For each merged local replica, its target region right after the merge. */
  readonly #mergedInto = new Map<RegionId, Region>();
  /** For each merge target, the peer id up to which its local replicas are gone or never existed. */
  readonly #maxRemovedPeerId = new Map<RegionId, PeerId>();
  readonly #probedAtMs = new WeakMap<Peer, number>();
  readonly #reportedMembers = new WeakMap<Peer, ReportedMembers>();

  constructor(host: StaleReplicasHost) {
    this.#host = host;
  }

  /** Asks the other members whether the replica is still one of them. The requests are rate-limited. */
  probeMembership(peer: Peer): void {
    // Even a leader may be stale if it is stopped for a merge.
    if (peer.isLeader && !peer.isMerging) return;
    const nowMs = this.#host.monotonicMs();
    if (nowMs - (this.#probedAtMs.get(peer) ?? Number.NEGATIVE_INFINITY) < STALE_CHECK_RETRY_MS) return;
    this.#probedAtMs.set(peer, nowMs);
    this.#probeAllMembers(peer);
  }

  /** Starts stale peer checks for older local replicas that overlap the range of a region with this epoch. */
  checkOverlapping(range: KeyRange, regionId: RegionId, { version }: RegionEpoch): void {
    for (const peer of this.#host.peers.overlapping(range)) {
      if (peer.regionId !== regionId && peer.epoch.version < version) this.probeMembership(peer);
    }
  }

  #probeAllMembers(peer: Peer): void {
    const others = new Map<PeerId, PeerDescriptor>();
    const members = this.#reportedMembers.get(peer)?.members ?? [];
    for (const one of [...peer.region.peers, ...peer.published.cachedSenders, ...members]) others.set(one.peerId, one);
    others.delete(peer.peerId);
    const questions = [...others.values()].map((to) =>
      newSignalMessage(peer.region, peer.peer, to, 'check-stale-peer'),
    );
    const target = this.#mergedInto.get(peer.regionId);
    if (target !== undefined) questions.push(...this.#probesFor(target));
    if (questions.length > 0) this.#host.transport.send(questions);
  }

  /** Builds stale peer checks on behalf of a merge target's local replica, while that does not exist. */
  #probesFor(target: Region): readonly RegionMessage[] {
    const own = target.peers.find(({ storeId }) => storeId === this.#host.storeId);
    if (own === undefined || this.#host.peers.get(target.regionId) !== undefined) return [];
    return target.peers.filter((one) => one !== own).map((to) => newSignalMessage(target, own, to, 'check-stale-peer'));
  }

  /** Handles a message for an absent replica, which shows that it was removed or that it supersedes earlier ones. */
  onMessageForMissingPeer({ regionId, to, signal }: RegionMessage): void {
    if (this.#mergedInto.size === 0) return;
    const isAwaited = [...this.#mergedInto.values()].some((target) => target.regionId === regionId);
    const peerId = (signal === 'tombstone' ? to.peerId : to.peerId - 1) as PeerId;
    if (!isAwaited || peerId <= (this.#maxRemovedPeerId.get(regionId) ?? 0)) return;
    this.#maxRemovedPeerId.set(regionId, peerId);
    this.removeMergedReplicas();
  }

  /** Records a newer membership than the replica knows, and asks those members. */
  noteMembers(peer: Peer, { epoch, members = [] }: RegionMessage): void {
    if (epoch.confVer <= (this.#reportedMembers.get(peer)?.confVer ?? peer.epoch.confVer)) return;
    this.#reportedMembers.set(peer, { confVer: epoch.confVer, members });
    this.#probeAllMembers(peer);
  }

  /**
   * Returns whether the replica's region is known to be merged into `regionId` as of this epoch. If so, it does not
   * block creating a replica of that region: no local split will create it, and its snapshot takes over the range.
   */
  isMergedInto({ regionId: merged }: Peer, regionId: RegionId, { version }: RegionEpoch): boolean {
    let target = this.#mergedInto.get(merged);
    for (let depth = 0; target !== undefined && depth < MAX_MERGE_CHAIN_LENGTH; depth++) {
      if (target.regionId === regionId) return version >= target.epoch.version;
      target = this.#mergedInto.get(target.regionId);
    }
    return false;
  }

  noteMerged({ regionId }: Peer, mergedInto: Region): void {
    this.#mergedInto.set(regionId, mergedInto);
    this.removeMergedReplicas();
  }

  /** Removes the replicas of merged regions that are no longer needed. */
  removeMergedReplicas(): void {
    for (const [regionId, mergedInto] of this.#mergedInto) {
      const peer = this.#host.peers.get(regionId);
      if (peer !== undefined && !(peer.isReplayed && this.#willNeverCommitMerge(mergedInto))) continue;
      this.#mergedInto.delete(regionId);
      if (this.#mergedInto.size === 0) this.#maxRemovedPeerId.clear();
      if (peer !== undefined) this.#host.registry.removeMerged(peer, mergedInto);
    }
  }

  /** Returns the replicas that a snapshot of `region` removes, each with its merge target. */
  replicasReplacedBySnapshot(region: Region): ReadonlyMap<Peer, Region> {
    const replaced = new Map<Peer, Region>();
    for (const [regionId, mergedInto] of this.#mergedInto) {
      const peer = this.#host.peers.get(regionId);
      if (peer !== undefined && this.#isSupersededBySnapshot(peer, region, 0)) replaced.set(peer, mergedInto);
    }
    return replaced;
  }

  #isSupersededBySnapshot(peer: Peer, snapshot: Region, depth: number): boolean {
    const target = this.#mergedInto.get(peer.regionId);
    if (target === undefined || peer.isInstalling || !peer.isReplayed || depth > MAX_MERGE_CHAIN_LENGTH) return false;
    if (target.regionId === snapshot.regionId) return snapshot.epoch.version >= target.epoch.version;
    if (this.#willNeverCommitMerge(target)) return true;
    const between = this.#host.peers.get(target.regionId);
    return between !== undefined && this.#isSupersededBySnapshot(between, snapshot, depth + 1);
  }

  /** Returns whether the merge target's local replica will never apply the CommitMerge entry. */
  #willNeverCommitMerge(target: Region): boolean {
    const own = target.peers.find(({ storeId }) => storeId === this.#host.storeId);
    if (own === undefined) return false;
    const resident = this.#host.peers.get(target.regionId);
    if (resident !== undefined && resident.peerId >= own.peerId) {
      return resident.peerId > own.peerId || (resident.isInitialised && resident.epoch.version >= target.epoch.version);
    }
    if ((this.#maxRemovedPeerId.get(target.regionId) ?? 0) >= own.peerId) return true;
    const tombstone = this.#host.destruction.tombstones.entries.get(target.regionId);
    return tombstone !== undefined && tombstone.peerId >= own.peerId;
  }
}
