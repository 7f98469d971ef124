/**
 * Drives the Raft state machine of one peer: passes ticks and incoming messages to it, and fetches each `Ready`. It
 * drops the messages that Raft must not process, and forwards read index results and role changes to the peer's other
 * components.
 */

import type { PeerId } from '../../../base/index.ts';
import {
  type EntryId,
  type HardState,
  isFromLeader,
  type Message,
  type RawNode,
  type Ready,
} from '../../../raft/index.ts';
import { ELECTION_TICKS, KEEPALIVE_MS, leaseMs, UNHEALTHY_ELECTION_TICKS } from '../limits.ts';
import { StoreError } from '../store-error.ts';
import { ElectionClock } from './election-clock.ts';
import { LEASE_CONTEXT_TAG, type LeaderLease } from './leader-lease.ts';
import type { PeerHost } from './peer-host.ts';
import type { PeerHibernation } from './peer-sleep.ts';
import type { PeerStatistics } from './peer-statistics.ts';
import type { PeerView } from './peer-view.ts';
import type { ReadIndex } from './read-index.ts';

export interface RaftDriverReplica extends PeerView {
  readonly sleep: PeerHibernation;
  readonly statistics: PeerStatistics;
}

export interface RaftDriverDependencies {
  readonly node: RawNode;
  readonly extraElectionTicks: number;
  readonly lease: LeaderLease;
  readonly readIndex: Pick<ReadIndex<PeerView>, 'tick' | 'handleRequest' | 'onQuorumAck'>;
  /** The peer has not existed before, so it cannot have granted a lease. */
  readonly isNewborn: boolean;
  readonly steppedDown: () => void;
}

export class RaftDriver<R extends RaftDriverReplica> {
  readonly #replica: R;
  readonly #host: PeerHost<R>;
  readonly #dependencies: RaftDriverDependencies;
  /** Incoming messages and ticks must go through `step` and `tick`. */
  readonly node: RawNode;
  readonly #elections: ElectionClock;
  /** A lease that this peer granted before a restart may last until then, so it does not vote earlier. */
  readonly #mayVoteAfterMs: number;
  /** A change of only the commit index is not worth a log write; it goes with the next one. */
  #unwrittenHardState: HardState | undefined;
  /** The ticks since the leader was last heard in which this peer was not allowed to campaign. */
  #deferredTicks = 0;
  /** Whether the other components of the peer take it for the leader. */
  #isKnownToLead = false;

  constructor(replica: R, host: PeerHost<R>, parts: RaftDriverDependencies) {
    this.#replica = replica;
    this.#host = host;
    this.#dependencies = parts;
    this.node = parts.node;
    this.#mayVoteAfterMs = parts.isNewborn ? 0 : host.monotonicMs() + leaseMs(parts.extraElectionTicks);
    this.#elections = new ElectionClock(host.clock.attentiveMs, (bound) => host.randomBelow(bound));
  }

  /** A hibernating peer needs no ticks, nor does the leader of a region without other members. */
  get needsTicks(): boolean {
    const { isRemoved, sleep, published } = this.#replica;
    return (
      !isRemoved && !sleep.isAsleep && !(published.isOnlyReplica && this.node.isLeader && !this.#replica.isMerging)
    );
  }

  tick(): void {
    const { sleep, published } = this.#replica;
    const { lease, readIndex } = this.#dependencies;
    // While the store waits for its disk it fetches no Ready, but its clients must still move on to the next leader.
    if (this.#isKnownToLead && !this.node.isLeader) this.#stepDown();
    sleep.noteTick();
    readIndex.tick();
    if (this.#replica.isInstalling) {
      this.node.tickQuiesced();
      return;
    }
    if (this.#replica.isDiverged && this.node.isLeader && this.node.leadTransferee === 0)
      this.#replica.leadership.transferToAny();
    if (sleep.isIdleLeader && lease.isFresh) return;
    if (this.node.isLeader && !published.isSoleVoter) lease.tick();
    for (let due = this.#dueTicks(); due > 0; due--) {
      if (this.#defersElection()) this.node.tickQuiesced();
      else this.node.tick();
    }
    if (this.#elections.shouldRetryPreVote(this.node.isPreCandidate)) this.node.campaign();
    if (lease.isRevokedForTransfer && this.node.leadTransferee === 0) this.node.campaignInNewTerm();
  }

  /** A diverged peer, or one on an unfit store, campaigns late, so that it wins only if no other can. It votes as usual meanwhile. */
  #defersElection(): boolean {
    const isFit = this.#host.health.leaderHealthProblem === undefined && !this.#replica.isDiverged;
    if (isFit || this.node.isLeader) return false;
    return this.#deferredTicks++ < ELECTION_TICKS + this.#dependencies.extraElectionTicks + UNHEALTHY_ELECTION_TICKS;
  }

  /** The leader's store has been silent for so many ticks while this peer hibernated. That time counts towards an election. */
  advanceElectionTimeout(ticks: number): void {
    for (let i = 0; i < ticks; i++) this.node.tickQuiesced();
    this.#replica.recordActivity();
  }

  step(message: Message): void {
    const replica = this.#replica;
    const node = this.node;
    if (message.type === 'MsgVote' || message.type === 'MsgPreVote') {
      if (this.#host.monotonicMs() < this.#mayVoteAfterMs) return;
      // Raft decides by its ticks whether the leader has been silent for long enough.
      if (!node.isLeader) for (let due = this.#dueTicks(); due > 0; due--) node.tickQuiesced();
    }
    if (replica.forceLeader.isLost(message.from)) return;
    if (message.type === 'MsgTimeoutNow' && replica.isDiverged) return;
    // While a snapshot is applied, these would let the log run ahead of the data.
    const carriesEntries = message.type === 'MsgApp' || message.type === 'MsgSnap' || message.type === 'MsgTimeoutNow';
    if (carriesEntries && (replica.isInstalling || node.hasPendingSnapshot)) return;
    if (message.type === 'MsgHeartbeat' && message.term >= node.term) this.#checkNoEntriesLost(message.commit);
    // Heartbeats do not wake a hibernated replica.
    const isHeartbeat = message.type === 'MsgHeartbeat' || message.type === 'MsgHeartbeatResp';
    if (!isHeartbeat || message.term > node.term) replica.recordActivity();
    const from = message.from as PeerId;
    if (node.isLeader) {
      replica.statistics.heardFrom(from);
      replica.leadership.heardFrom(from);
    }
    if (message.type === 'MsgReadIndex') this.#dependencies.readIndex.handleRequest(message);
    else node.step(message);
    if (replica.statistics.hasRecovered(from))
      for (const observer of this.#host.observers) observer.recovered?.(replica);
    if (message.from !== node.lead) return;
    replica.sleep.heardLeader();
    if (message.term !== node.term || !isFromLeader(message)) return;
    this.#elections.heardLeader(this.#host.clock.attentiveMs);
    this.#deferredTicks = 0;
  }

  /** A heartbeat's commit index is at most what this peer has acknowledged. Throws StoreError if the log is shorter. */
  #checkNoEntriesLost(commit: number): void {
    const { lastIndex } = this.node;
    if (commit <= lastIndex) return;
    throw new StoreError(
      'corrupt',
      `the Raft log of region ${this.#replica.regionId} ends at entry ${lastIndex}, but this store has acknowledged entry ` +
        `${commit}: its data directory is an old copy, or its disk has lost writes. Stop the store and start it with an ` +
        'empty directory',
    );
  }

  get hasReady(): boolean {
    return this.node.hasReady();
  }

  /** Begins a round. `finish` must follow once its work is done. */
  ready(): Ready {
    const { lease, readIndex } = this.#dependencies;
    const ready = this.node.ready();
    if (ready.hardState !== undefined) this.#unwrittenHardState = ready.hardState;
    for (const { requestContext, index, extraElectionTicks = 0 } of ready.readStates) {
      if (requestContext[0] !== LEASE_CONTEXT_TAG) readIndex.onQuorumAck(requestContext, index);
      else lease.onQuorumAck(requestContext, this.#replica.appliedIndex, extraElectionTicks);
    }
    if (ready.softState?.raftState === 'StateLeader') {
      this.#isKnownToLead = true;
      lease.onElected();
    } else if (ready.softState !== undefined) this.#stepDown();
    return ready;
  }

  #stepDown(): void {
    this.#isKnownToLead = false;
    this.#dependencies.steppedDown();
  }

  finish(): void {
    this.node.advance();
  }

  /** Returns the hard state that has not been written yet, if there is one. */
  takeHardState(): HardState | undefined {
    const hardState = this.#unwrittenHardState;
    this.#unwrittenHardState = undefined;
    return hardState;
  }

  get hasUnsentCommit(): boolean {
    return !this.#replica.isRemoved && this.node.hasUnsentCommit;
  }

  announceCommit(): void {
    this.node.announceCommit();
  }

  /** A former member has applied this entry, so it is committed. */
  learnCommitted(id: EntryId): void {
    if (!this.#replica.isInstalling && this.node.learnCommitted(id)) this.#host.wake(this.#replica);
  }

  /** A leader gets one tick however late it is, because it also reads the replies of its followers late. */
  #dueTicks(): number {
    if (this.node.isLeader) return 1;
    const { leader } = this.#replica;
    const silentMs = leader && this.#host.clock.msSinceLastMessage(leader.storeId);
    return this.#elections.dueTicks(this.#host.clock.attentiveMs, silentMs !== undefined && silentMs < KEEPALIVE_MS);
  }
}
