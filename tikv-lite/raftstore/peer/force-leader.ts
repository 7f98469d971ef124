/**
 * The force leader of unsafe recovery: a replica whose region has permanently lost its majority. It leads without the
 * members on the failed stores and removes them, after which the region is normal again. Data that only those members
 * had is lost.
 *
 * Invariants: messages from lost members are ignored, and the set of lost members follows the region, because entries
 * that were uncommitted may still change the membership.
 */

import type { StoreId } from '../../../base/index.ts';
import { isJoint, type PeerChange, type PeerDescriptor } from '../../../pd/index.ts';
import type { RawNode } from '../../../raft/index.ts';
import type { PeerView } from './peer-view.ts';

const NO_STORES: ReadonlySet<StoreId> = new Set();

export class ForceLeader {
  readonly #replica: PeerView;
  readonly #node: RawNode;
  #failedStores = NO_STORES;
  #lostPeerIds: ReadonlySet<number> = new Set();

  constructor(replica: PeerView, node: RawNode) {
    this.#replica = replica;
    this.#node = node;
  }

  /** Whether it is operating without lost members. */
  get isActive(): boolean {
    return this.#lostPeerIds.size > 0;
  }

  /** Returns whether messages from this member are ignored. */
  isLost(peerId: number): boolean {
    return this.#lostPeerIds.size > 0 && this.#lostPeerIds.has(peerId);
  }

  /** Stands for election without the members on these stores. */
  campaignWithoutStores(stores: ReadonlySet<StoreId>): void {
    this.#failedStores = stores;
    this.membersChanged();
    if (!this.#replica.isLeader) this.#node.campaign();
  }

  membersChanged(): void {
    if (this.#failedStores.size === 0) return;
    this.#lostPeerIds = new Set(this.#lostMembers().map(({ peerId }) => peerId));
    this.#node.excludeLostVoters(this.#lostPeerIds);
    if (this.#lostPeerIds.size === 0) this.#failedStores = NO_STORES;
  }

  #lostMembers(): readonly PeerDescriptor[] {
    return this.#replica.region.peers.filter(({ storeId }) => this.#failedStores.has(storeId));
  }

  /**
   * Removes the lost members; runs on the leader. Rejects with RegionError if a step has to wait, and completed steps
   * stay.
   */
  async removeLost(): Promise<void> {
    if (isJoint(this.#replica.region)) await this.#replica.admin.changePeers([]);
    const voters = this.#lostMembers().filter(({ role }) => role === 'voter');
    const { peer } = this.#replica;
    // Where no voter is left, a learner leads, and becomes one.
    const changes: PeerChange[] = peer.role === 'learner' ? [{ kind: 'add-voter', peer }] : [];
    for (const voter of voters) changes.push({ kind: 'add-learner', peer: voter });
    if (changes.length > 0) await this.#replica.admin.changePeers(changes);
    if (isJoint(this.#replica.region)) await this.#replica.admin.changePeers([]);
    for (const learner of this.#lostMembers())
      await this.#replica.admin.changePeers([{ kind: 'remove', peer: learner }]);
  }
}
