/**
 * Decides when a peer may serve requests as the leader, and handles leader transfers. A Raft leader serves only after
 * it has applied an entry of its own term, because only then has it applied everything that earlier leaders committed.
 */

import { type PeerId, reportIfBug, type StoreId } from '../../../base/index.ts';
import type { EntryId, RawNode } from '../../../raft/index.ts';
import {
  HANDOVER_MS,
  LEADER_EVACUATION_RETRY_MS,
  MAX_HANDOVER_ROUNDS,
  MAX_TRANSFEREE_SILENCE_MS,
  TRANSFEREE_RESPONSE_MS,
} from '../limits.ts';
import type { RegionLog } from '../log/region-log.ts';
import { LeaderLease } from './leader-lease.ts';
import type { PeerHost } from './peer-host.ts';
import type { PeerView } from './peer-view.ts';

export class Leadership<R extends PeerView> {
  readonly lease: LeaderLease;
  readonly #replica: R;
  readonly #host: PeerHost<R>;
  readonly #node: RawNode;
  readonly #log: RegionLog;
  /** The transfers that wait for a message from their target. */
  readonly #probes = new Set<{ readonly to: PeerId; readonly responded: () => void }>();
  #isServing = false;
  #evacuatedAtMs = Number.NEGATIVE_INFINITY;

  constructor(replica: R, host: PeerHost<R>, node: RawNode, log: RegionLog) {
    this.#replica = replica;
    this.#host = host;
    this.#node = node;
    this.#log = log;
    this.lease = new LeaderLease(node, () => host.monotonicMs());
  }

  get isServing(): boolean {
    return this.#isServing;
  }

  /** Returns true if the peer begins to serve now. */
  startServing(applied: EntryId): boolean {
    if (this.#isServing || !this.#node.isLeader || applied.term !== this.#node.term) return false;
    if (this.#replica.isDiverged) return false;
    this.lease.onFirstEntryApplied(applied.index);
    for (const observer of this.#host.observers) observer.becameLeader?.(this.#replica);
    this.#isServing = true;
    return true;
  }

  stopServing(): void {
    if (!this.#isServing) return;
    this.#isServing = false;
    for (const observer of this.#host.observers) observer.lostLeadership?.(this.#replica.regionId);
  }

  /** Asks the followers for a new lease. Rejects with 'not-leader' if they do not grant it in time. */
  renewLease(): Promise<void> {
    const isHeld = this.lease.whenHeld();
    this.#host.wake(this.#replica);
    return isHeld.then((held) => {
      if (!held) throw this.#replica.errors.notLeader();
    });
  }

  transfer(to: PeerId): Promise<void> {
    const { published, errors, isLeader } = this.#replica;
    const target = published.member(to);
    if (!isLeader) return Promise.reject(errors.notLeader());
    if (target === undefined || target.role === 'learner' || target.role === 'demoting-voter')
      return Promise.reject(errors.regionError('invalid-change', `peer ${to} cannot lead`));
    if (to === published.localPeer.peerId) return Promise.resolve();
    const trouble = this.#host.health.worseHealthProblemOf(target.storeId);
    if (trouble === undefined) return this.#transferIfResponsive(to);
    return Promise.reject(
      errors.regionError('invalid-change', `store ${target.storeId} is unfit to lead (${trouble})`),
    );
  }

  /** Hands the leadership to a voter that keeps up and whose store is fitter to lead. Returns false if it does not. */
  evacuate(): boolean {
    const nowMs = this.#host.monotonicMs();
    if (!this.#replica.isLeader || nowMs - this.#evacuatedAtMs < LEADER_EVACUATION_RETRY_MS) return false;
    const { progress, id, leadTransferee } = this.#node.status();
    if (leadTransferee !== 0) return false;
    const able = this.#replica.region.peers.filter(({ peerId, storeId, role }) => {
      const isReplicating = progress.get(peerId)?.state === 'StateReplicate';
      return (
        role === 'voter' &&
        peerId !== id &&
        isReplicating &&
        this.#host.clock.msSinceLastMessage(storeId) < MAX_TRANSFEREE_SILENCE_MS
      );
    });
    const stores = this.#host.health.healthierStores(able.map(({ storeId }) => storeId));
    const heirs = able.filter(({ storeId }) => stores.includes(storeId));
    const heir = heirs.length === 0 ? undefined : heirs[this.#host.randomBelow(heirs.length)];
    if (heir === undefined) return false;
    this.#evacuatedAtMs = nowMs;
    this.#transferLeadership(heir.peerId).catch(reportIfBug);
    return true;
  }

  /**
   * Transfers leadership to another voter, if possible the one on `preferred`. Voters that lack entries which this log no longer has
   * are chosen last, because another voter may still be able to send those.
   */
  transferToAny(preferred?: StoreId): void {
    if (!this.#node.isLeader || this.#probes.size > 0) return;
    const { progress, id } = this.#node.status();
    const isInReach = (peerId: PeerId): boolean => (progress.get(peerId)?.next ?? 0) >= this.#log.firstIndex;
    const others = this.#replica.region.peers.filter(({ peerId, role }) => role === 'voter' && peerId !== id);
    const inReach = others.filter(({ peerId }) => isInReach(peerId));
    const candidates = inReach.length > 0 ? inReach : others;
    const any = candidates[this.#host.randomBelow(Math.max(1, candidates.length))];
    const to = candidates.find(({ storeId }) => storeId === preferred) ?? any;
    if (to !== undefined) this.#transferIfResponsive(to.peerId).catch(reportIfBug);
  }

  /** Called for each Raft message that this leader receives. */
  heardFrom(follower: PeerId): void {
    if (this.#probes.size === 0) return;
    for (const { to, responded } of this.#probes) if (to === follower) responded();
  }

  /** Lets observers persist what exists only in the leader's memory, such as pessimistic locks, unless the log stalls. */
  async prepareHandover(): Promise<void> {
    const saved = this.#host.observers.flatMap((observer) => observer.beforeHandover?.(this.#replica) ?? []);
    if (saved.length === 0) return;
    const areSaved = Promise.allSettled(saved).then(() => true);
    for (let round = 0, applied = -1; round < MAX_HANDOVER_ROUNDS && applied !== this.#replica.appliedIndex; round++) {
      applied = this.#replica.appliedIndex;
      if ((await Promise.race([areSaved, this.#host.pause(HANDOVER_MS)])) === true) return;
    }
  }

  /**
   * A transfer that fails stops the region for an election timeout and an election, and PD repeats it. The target must
   * therefore first respond to a heartbeat, which a store whose disk hangs does not.
   */
  async #transferIfResponsive(to: PeerId): Promise<void> {
    const hasResponded = await new Promise<boolean>((resolve) => {
      const end = (result: boolean): void => {
        this.#probes.delete(probe);
        resolve(result);
      };
      const probe = { to, responded: () => end(true) };
      this.#probes.add(probe);
      void this.#host.pause(TRANSFEREE_RESPONSE_MS).then(() => end(false));
      this.#replica.recordActivity();
      this.#node.ping();
      this.#host.wake(this.#replica);
    });
    if (!hasResponded) throw this.#replica.errors.regionError('invalid-change', `peer ${to} does not respond`);
    await this.#transferLeadership(to);
  }

  async #transferLeadership(to: PeerId): Promise<void> {
    await this.prepareHandover();
    if (!this.#replica.isLeader) throw this.#replica.errors.notLeader();
    this.#replica.recordActivity();
    this.lease.revokeForTransfer();
    this.#node.transferLeader(to);
    this.#host.wake(this.#replica);
  }
}
