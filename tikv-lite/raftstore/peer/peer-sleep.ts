/**
 * Decides when a replica hibernates. A leader that has been idle for a while asks its followers. If all agree and know
 * that their whole log is committed, the group hibernates. Any message other than a heartbeat wakes a replica. A leader
 * that only serves reads stays awake for its lease while its followers hibernate.
 */

import type { PeerId } from '../../../base/index.ts';
import type { Region } from '../../../pd/index.ts';
import { isJoint } from '../../../pd/index.ts';
import type { RawNode } from '../../../raft/index.ts';
import { HEARTBEAT_TICKS, HIBERNATE_TICKS, LEADERLESS_TICKS } from '../limits.ts';

/** The replica state, other than Raft's, that the decision depends on. */
export interface Sleeper {
  readonly peerId: PeerId;
  readonly region: Region;
  readonly isInitialised: boolean;
  readonly isServing: boolean;
  readonly isMerging: boolean;
  /** A snapshot is being applied. */
  readonly isInstalling: boolean;
  readonly hasUnanswered: boolean;
}

export class PeerSleep {
  readonly #sleeper: Sleeper;
  readonly #node: RawNode;
  /** Ticks since anything happened that a sleeping replica would have missed. */
  #quietTicks = 0;
  #unreadTicks = 0;
  /** Ticks since a leader was heard. */
  #unledTicks = 0;
  #isAsleep = false;
  /** The followers that have agreed to hibernate since the leader's last activity. */
  readonly #consents = new Set<PeerId>();
  #areOthersAsleep = false;

  constructor(sleeper: Sleeper, node: RawNode) {
    this.#sleeper = sleeper;
    this.#node = node;
  }

  get isAsleep(): boolean {
    return this.#isAsleep;
  }

  /** Whether this is a leader with nothing to replicate, so that only its lease depends on its heartbeats. */
  get isQuietLeader(): boolean {
    return this.#node.isLeader && (this.#areOthersAsleep || (this.#quietTicks > 1 && this.#hasNothingOpen()));
  }

  noteTick(): void {
    this.#quietTicks++;
    this.#unreadTicks++;
    this.#unledTicks++;
  }

  heardLeader(): void {
    this.#unledTicks = 0;
  }

  /** Whether a replica without a leader is due for its periodic stale peer check. */
  get isUnled(): boolean {
    return this.#unledTicks > 0 && this.#unledTicks % LEADERLESS_TICKS === 0 && !this.#node.isLeader;
  }

  /** Records activity. Returns true if the replica was hibernated. */
  stir(): boolean {
    this.#quietTicks = 0;
    this.#areOthersAsleep = false;
    if (this.#consents.size > 0) this.#consents.clear();
    const wasAsleep = this.#isAsleep;
    this.#isAsleep = false;
    return wasAsleep;
  }

  /** Records a read, which does not wake the followers. Returns true if the leader was hibernated. */
  noteRead(): boolean {
    this.#unreadTicks = 0;
    const wasAsleep = this.#isAsleep;
    this.#isAsleep = false;
    return wasAsleep;
  }

  begin(): void {
    this.#isAsleep = true;
  }

  /** Whether this leader should send a hibernate request now. */
  get asks(): boolean {
    const isTime = this.#quietTicks >= HIBERNATE_TICKS && this.#quietTicks % HEARTBEAT_TICKS === 0;
    if (!isTime || (this.#areOthersAsleep && this.#isRead())) return false;
    return this.#node.isLeader && this.#isIdle();
  }

  #isRead(): boolean {
    return this.#unreadTicks < HIBERNATE_TICKS;
  }

  /**
   * Whether this follower has long been idle without a hibernate request. Its leader may be hibernated and must be
   * woken.
   */
  get isForgotten(): boolean {
    return this.#quietTicks > 0 && this.#quietTicks % (2 * HIBERNATE_TICKS) === 0 && !this.#node.isLeader;
  }

  /**
   * Returns whether a follower can hibernate under `leader`, which requires that its whole log is known to be
   * committed.
   */
  isPossibleUnder(leader: PeerId): boolean {
    const { isInitialised, isMerging } = this.#sleeper;
    return isInitialised && !isMerging && this.#node.lead === leader && this.#hasNothingOpen();
  }

  /** Records a follower's consent. Returns true if all have consented and the leader can still hibernate. */
  consent(follower: PeerId): boolean {
    if (!this.#node.isLeader || this.#quietTicks < HIBERNATE_TICKS) return false;
    this.#consents.add(follower);
    const { region, peerId: own } = this.#sleeper;
    const areAll = region.peers.every(({ peerId }) => peerId === own || this.#consents.has(peerId));
    this.#areOthersAsleep = areAll && this.#isIdle();
    return this.#areOthersAsleep && !this.#isRead();
  }

  #hasNothingOpen(): boolean {
    if (this.#sleeper.isInstalling || this.#node.hasPendingSnapshot) return false;
    const { lastIndex, committed, applied, hasPendingConfChange } = this.#node;
    return !this.#sleeper.hasUnanswered && lastIndex === committed && committed === applied && !hasPendingConfChange;
  }

  #isIdle(): boolean {
    const { isServing, isMerging, region, peerId } = this.#sleeper;
    if (!isServing || isMerging || !this.#hasNothingOpen() || isJoint(region)) return false;
    const { progress, leadTransferee, lastIndex } = this.#node.status();
    if (leadTransferee !== 0) return false;
    for (const [id, one] of progress) {
      if (id === peerId) continue;
      if (one.match !== lastIndex || one.state !== 'StateReplicate' || !one.recentActive) return false;
    }
    return true;
  }
}
