/**
 * The range and members of a region as one peer reports them to the rest of the store. They are updated after the
 * applier has applied a region change, so they may briefly lag behind the applier's own state.
 */

import { type KeyRange, LruCache, type PeerId } from '../../../base/index.ts';
import type { PeerDescriptor, Region } from '../../../pd/index.ts';
import { userRangeOf } from '../region-keys.ts';

/** Beyond this limit the oldest entry is evicted. */
const MAX_CACHED_PEERS = 16;

export class PeerRegion {
  /** The peer cache: the senders that are not (or not yet) members, whose addresses are needed to reply to them. */
  readonly #cachedSenders = new LruCache<PeerId, PeerDescriptor>(MAX_CACHED_PEERS);
  #localPeer: PeerDescriptor;
  #region: Region;
  #userRange: KeyRange;
  #formerRange: KeyRange;
  #isSoleVoter = false;
  #isOnlyReplica = false;

  constructor(own: PeerDescriptor, region: Region) {
    this.#localPeer = own;
    this.#region = region;
    this.#formerRange = region.range;
    this.#userRange = userRangeOf(region.range);
    this.#updateMembershipFlags();
  }

  get localPeer(): PeerDescriptor {
    return this.#localPeer;
  }

  get region(): Region {
    return this.#region;
  }

  get userRange(): KeyRange {
    return this.#userRange;
  }

  /** The range before its last change. */
  get formerRange(): KeyRange {
    return this.#formerRange;
  }

  /** A sole voter commits by itself, and its lease never ends. */
  get isSoleVoter(): boolean {
    return this.#isSoleVoter;
  }

  /** The region has no other member, not even a learner. */
  get isOnlyReplica(): boolean {
    return this.#isOnlyReplica;
  }

  member(id: number): PeerDescriptor | undefined {
    return this.#region.peers.find(({ peerId }) => peerId === id);
  }

  /** Returns the member or the cached sender with this id. */
  findPeer(id: number): PeerDescriptor | undefined {
    return this.member(id) ?? this.#cachedSenders.entries.get(id as PeerId);
  }

  get cachedSenders(): Iterable<PeerDescriptor> {
    return this.#cachedSenders.entries.values();
  }

  cacheSender(sender: PeerDescriptor): void {
    if (this.findPeer(sender.peerId) === undefined) this.#cachedSenders.set(sender.peerId, sender);
  }

  replace(region: Region): { readonly isResized: boolean; readonly hasNewMembers: boolean } {
    const { range } = this.#region;
    const hasNewMembers = region.peers.some(({ peerId }) => this.member(peerId) === undefined);
    const isResized = region.range.start !== range.start || region.range.end !== range.end;
    if (isResized) {
      this.#formerRange = range;
      this.#userRange = userRangeOf(region.range);
    }
    this.#region = region;
    this.#updateMembershipFlags();
    return { isResized, hasNewMembers };
  }

  #updateMembershipFlags(): void {
    const { peers } = this.#region;
    const voters = peers.filter(({ role }) => role !== 'learner');
    this.#localPeer = this.member(this.#localPeer.peerId) ?? this.#localPeer;
    this.#isSoleVoter = voters.length === 1 && voters[0]?.peerId === this.#localPeer.peerId;
    this.#isOnlyReplica = this.#isSoleVoter && peers.length === 1;
    for (const { peerId } of peers) this.#cachedSenders.delete(peerId);
  }
}
