/**
 * Decides when a replica hibernates. A leader that has been idle for a while asks its followers. If all agree and know
 * that their whole log is committed, the group hibernates. Any message other than a heartbeat wakes a replica. A leader
 * that only serves reads stays awake for its lease while its followers hibernate.
 */

import type { PeerId } from '../../../base/index.ts';
import { isJoint } from '../../../pd/index.ts';
import type { RawNode } from '../../../raft/index.ts';
import { HEARTBEAT_TICKS, HIBERNATE_TICKS, LEADERLESS_TICKS } from '../limits.ts';
import type { PeerView } from './peer-view.ts';

export class PeerHibernation {
  readonly #replica: PeerView;
  readonly #node: RawNode;
  /** Ticks since anything happened that a sleeping replica would have missed. */
  #idleTicks = 0;
  #ticksSinceRead = 0;
  /** Ticks since a leader was heard. */
  #leaderlessTicks = 0;
  #isHibernating = false;
  /** The followers that have agreed to hibernate since the leader's last activity. */
  readonly #hibernateVotes = new Set<PeerId>();
  #areOtherPeersHibernating = false;

  constructor(sleeper: PeerView, node: RawNode) {
    this.#replica = sleeper;
    this.#node = node;
  }

  get isAsleep(): boolean {
    return this.#isHibernating;
  }

  /** Whether this is a leader with nothing to replicate, so that only its lease depends on its heartbeats. */
  get isIdleLeader(): boolean {
    return this.#node.isLeader && (this.#areOtherPeersHibernating || (this.#idleTicks > 1 && this.#hasNoPendingWork()));
  }

  noteTick(): void {
    this.#idleTicks++;
    this.#ticksSinceRead++;
    this.#leaderlessTicks++;
  }

  heardLeader(): void {
    this.#leaderlessTicks = 0;
  }

  /** Whether a replica without a leader is due for its periodic stale peer check. */
  get needsStalePeerCheck(): boolean {
    return this.#leaderlessTicks > 0 && this.#leaderlessTicks % LEADERLESS_TICKS === 0 && !this.#node.isLeader;
  }

  /** Records activity. Returns true if the replica was hibernated. */
  recordActivity(): boolean {
    this.#idleTicks = 0;
    this.#areOtherPeersHibernating = false;
    if (this.#hibernateVotes.size > 0) this.#hibernateVotes.clear();
    const wasAsleep = this.#isHibernating;
    this.#isHibernating = false;
    return wasAsleep;
  }

  /** Records a read, which does not wake the followers. Returns true if the leader was hibernated. */
  noteRead(): boolean {
    this.#ticksSinceRead = 0;
    const wasAsleep = this.#isHibernating;
    this.#isHibernating = false;
    return wasAsleep;
  }

  hibernate(): void {
    this.#isHibernating = true;
  }

  /** Whether this leader should send a hibernate request now. */
  get shouldRequestHibernation(): boolean {
    const isTime = this.#idleTicks >= HIBERNATE_TICKS && this.#idleTicks % HEARTBEAT_TICKS === 0;
    if (!isTime || (this.#areOtherPeersHibernating && this.#wasRecentlyRead())) return false;
    return this.#node.isLeader && this.#isIdle();
  }

  #wasRecentlyRead(): boolean {
    return this.#ticksSinceRead < HIBERNATE_TICKS;
  }

  /**
   * Whether this follower has long been idle without a hibernate request. Its leader may be hibernated and must be
   * woken.
   */
  get shouldWakeLeader(): boolean {
    return this.#idleTicks > 0 && this.#idleTicks % (2 * HIBERNATE_TICKS) === 0 && !this.#node.isLeader;
  }

  /**
   * Returns whether a follower can hibernate under `leader`, which requires that its whole log is known to be
   * committed.
   */
  canHibernateUnder(leader: PeerId): boolean {
    const { isInitialised, isMerging } = this.#replica;
    return isInitialised && !isMerging && this.#node.lead === leader && this.#hasNoPendingWork();
  }

  /** Records a follower's consent. Returns true if all have consented and the leader can still hibernate. */
  recordHibernateVote(follower: PeerId): boolean {
    if (!this.#node.isLeader || this.#idleTicks < HIBERNATE_TICKS) return false;
    this.#hibernateVotes.add(follower);
    const { region, peerId: own } = this.#replica;
    const areAll = region.peers.every(({ peerId }) => peerId === own || this.#hibernateVotes.has(peerId));
    this.#areOtherPeersHibernating = areAll && this.#isIdle();
    return this.#areOtherPeersHibernating && !this.#wasRecentlyRead();
  }

  #hasNoPendingWork(): boolean {
    if (this.#replica.isInstalling || this.#node.hasPendingSnapshot) return false;
    const { lastIndex, committed, applied, hasPendingConfChange } = this.#node;
    return !this.#replica.hasUnanswered && lastIndex === committed && committed === applied && !hasPendingConfChange;
  }

  #isIdle(): boolean {
    const { isServing, isMerging, region, peerId } = this.#replica;
    if (!isServing || isMerging || !this.#hasNoPendingWork() || isJoint(region)) return false;
    const { progress, leadTransferee, lastIndex } = this.#node.status();
    if (leadTransferee !== 0) return false;
    for (const [id, one] of progress) {
      if (id === peerId) continue;
      if (one.match !== lastIndex || one.state !== 'StateReplicate' || !one.recentActive) return false;
    }
    return true;
  }
}
