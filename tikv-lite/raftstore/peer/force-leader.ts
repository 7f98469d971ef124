/**
 * A replica whose region lost its majority for good. It leads without the members on stores that are given up, and removes them;
 * from then on the region is an ordinary one again. What only the lost members had is lost.
 *
 * Invariants: nothing that a lost member still says counts; which members are lost follows the region as it changes, since
 * entries that nobody had committed yet may do that.
 */

import type { StoreId } from '../../../base/index.ts';
import type { PeerChange, PeerDescriptor, Region } from '../../../pd/index.ts';
import type { RawNode } from '../../../raft/index.ts';
import { isJoint } from '../membership.ts';

export interface ForceLeaderReplica {
  readonly peer: PeerDescriptor;
  readonly region: Region;
  readonly isLeader: boolean;
  changePeers(changes: readonly PeerChange[]): Promise<Region>;
}

const NOBODY: ReadonlySet<StoreId> = new Set();

export class ForceLeader {
  readonly #replica: ForceLeaderReplica;
  readonly #node: RawNode;
  #givenUp = NOBODY;
  #lost: ReadonlySet<number> = new Set();

  constructor(replica: ForceLeaderReplica, node: RawNode) {
    this.#replica = replica;
    this.#node = node;
  }

  /** Goes on without members that are lost. */
  get isActive(): boolean {
    return this.#lost.size > 0;
  }

  /** What this member says does not count. */
  isLost(peerId: number): boolean {
    return this.#lost.size > 0 && this.#lost.has(peerId);
  }

  /** Stands for election without the members on these stores. */
  leadWithout(stores: ReadonlySet<StoreId>): void {
    this.#givenUp = stores;
    this.membersChanged();
    if (!this.#replica.isLeader) this.#node.campaign();
  }

  membersChanged(): void {
    if (this.#givenUp.size === 0) return;
    this.#lost = new Set(this.#lostMembers().map(({ peerId }) => peerId));
    this.#node.goOnWithout(this.#lost);
    if (this.#lost.size === 0) this.#givenUp = NOBODY;
  }

  #lostMembers(): readonly PeerDescriptor[] {
    return this.#replica.region.peers.filter(({ storeId }) => this.#givenUp.has(storeId));
  }

  /** On the leader. Rejects with RegionError when a step has to wait; what is done by then stays done. */
  async removeLost(): Promise<void> {
    if (isJoint(this.#replica.region)) await this.#replica.changePeers([]);
    const voters = this.#lostMembers().filter(({ role }) => role === 'voter');
    const { peer } = this.#replica;
    // Where no voter is left, a learner leads, and becomes one.
    const changes: PeerChange[] = peer.role === 'learner' ? [{ kind: 'add-voter', peer }] : [];
    for (const voter of voters) changes.push({ kind: 'add-learner', peer: voter });
    if (changes.length > 0) await this.#replica.changePeers(changes);
    if (isJoint(this.#replica.region)) await this.#replica.changePeers([]);
    for (const learner of this.#lostMembers()) await this.#replica.changePeers([{ kind: 'remove', peer: learner }]);
  }
}
