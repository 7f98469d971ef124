/**
 * One member of the Raft group that replicates PD's state. It drives the Raft node, writes the write-ahead log
 * (`journal.ts`), sends messages, and applies committed entries to a key-value map. Only the leader may propose
 * changes.
 *
 * Each `Ready` is persisted, sent and applied before the next one is fetched. If a log write fails, the member retries
 * it and takes no part in the group until it succeeds. A leader therefore loses its leadership if the failure lasts.
 */

import {
  type Clock,
  type Logger,
  pause,
  type Random,
  retry,
  type TimerHandle,
  type Timers,
  withTimeout,
} from '../../base/index.ts';
import {
  type ConfChange,
  type Config,
  type ConfState,
  decodeConfChange,
  EMPTY_CONF_STATE,
  type Entry,
  electionTiming,
  type FailureDetector,
  type HardState,
  isFromLeader,
  MemoryStorage,
  type Message,
  RawNode,
  type Ready,
  type Snapshot,
  type StepOutcome,
  type Storage,
} from '../../raft/index.ts';
import { PdError } from '../protocol/messages.ts';
import type { Journal, JournalRecord } from './journal.ts';
import { Lease } from './lease.ts';
import {
  BUSY_REQUESTS_PER_TICK,
  ELECTION_JITTER_TICKS,
  ELECTION_TICKS,
  HEARTBEAT_TICKS,
  IDLE_HEARTBEAT_TICKS,
  LEADER_EVICTION_RETRY_MS,
  MAX_CATCH_UP_TICKS,
  MAX_PENDING_PROPOSALS,
  MAX_TICKS_PER_TIMER,
  RETAINED_LOG_ENTRIES,
  TICK_MS,
  UNHEALTHY_ELECTION_TICKS,
  VOTE_RETRY_TICKS,
  WRITE_RETRY_MS,
} from './limits.ts';
import { MajorityClock } from './majority-clock.ts';
import { MemberHealth, type MemberHealthReport } from './member-health.ts';
import { applyChange, decodeMap, encodeChange, encodeMap, type MapChange, type SharedMap } from './shared-map.ts';
import { tsoBoundInMap } from './shared-state.ts';

/** Messages may be lost, duplicated or delayed. */
export interface MemberTransport {
  readonly failureDetector?: FailureDetector<number> | undefined;
  /** `health` goes to the receivers along with the messages. */
  send(messages: readonly Message[], health: MemberHealthReport): void;
  /** Called when a message arrives from a member, which shows that the member is reachable. */
  heard?(memberId: number): void;
}

export interface ReplicaOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly memberId: number;
  /** The journal and its records. They include at least the group's initial snapshot, unless the member is joining. */
  readonly journal: Journal;
  readonly rounds: readonly JournalRecord[];
  readonly transport: MemberTransport;
  /** SQL can delay a heartbeat on a node, so an idle leader there renews its lease as often as a busy one. */
  readonly isOnNode?: boolean | undefined;
  readonly logger?: Logger | undefined;
}

interface PendingProposal {
  readonly term: number;
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

const ELECTION_MS = ELECTION_TICKS * TICK_MS;
const LAST_WRITES_LIMIT_MS = 2 * ELECTION_MS;
/** Limits the exponential backoff between a candidate's vote requests. */
const MAX_BACKOFF_EXPONENT = 4;

export class Replica {
  readonly memberId: number;
  readonly health: MemberHealth;
  readonly time: MajorityClock;
  readonly #options: ReplicaOptions;
  readonly #storage = new MemoryStorage();
  readonly #node: RawNode;
  readonly #lease: Lease;
  readonly #extraElectionTicks: number;
  #timer: TimerHandle | undefined;
  /** The number of ticks that the timer was set to wait for. */
  #timerTicks = 1;
  /** The requests since the timer last fired. */
  #requestsSinceTick = 0;
  readonly #pendingProposals = new Map<number, PendingProposal>();
  readonly #listeners: (() => void)[] = [];
  /**
   * No vote is granted before this time, because a lease that was acknowledged before the restart may still be valid.
   */
  readonly #mayVoteAfterMs: number;
  #replicatedState: SharedMap = new Map();
  #confState: ConfState = EMPTY_CONF_STATE;
  #hardState: HardState;
  #appliedIndex: number;
  /** The term of the last applied entry. */
  #appliedTerm = 0;
  #tickedAtMs: number;
  /** The ticks until a candidate repeats its vote requests, and the number of attempts so far. */
  #voteRetryTicks = 0;
  #voteAttempts = 0;
  /** The ticks since the leader was last heard in which this member was not allowed to campaign. */
  #electionDeferralTicks = 0;
  #lastLeaderEvictionMs = Number.NEGATIVE_INFINITY;
  /** The journal write that only measures the disk, while it runs. */
  #pendingDiskProbe: Promise<unknown> | undefined;
  #isReadyLoopRunning = false;
  #readyLoopDone: Promise<void> = Promise.resolve();
  #isClosed = false;
  /** Why this member has stopped taking part in its group. */
  failure: Error | undefined;
  /** Ends this member's service before a leader transfer, and resolves when its last writes are committed. */
  beforeTransfer: (() => Promise<void>) | undefined;

  private constructor(options: ReplicaOptions) {
    const { clock, random, rounds } = options;
    this.memberId = options.memberId;
    this.#options = options;
    this.health = new MemberHealth(clock, options.logger);
    this.time = new MajorityClock(clock, {
      memberId: this.memberId,
      voters: () => this.#confState.voters,
      issuedUpToMs: () => tsoBoundInMap(this.#replicatedState),
    });
    this.#hardState = restoreRaftStorage(this.#storage, rounds);
    const { index, confState, data } = this.#storage.snapshot();
    this.#appliedIndex = index;
    this.#replicatedState = decodeMap(data);
    this.#confState = confState;
    this.#tickedAtMs = clock.monotonicMs();
    const timing = electionTiming(options.transport.failureDetector, { electionTick: ELECTION_TICKS, tickMs: TICK_MS });
    this.#extraElectionTicks = timing.extraElectionTicks;
    this.#mayVoteAfterMs =
      this.#hardState.term === 0 ? 0 : clock.monotonicMs() + ELECTION_MS + timing.extraElectionTicks * TICK_MS;
    this.#node = new RawNode({
      id: options.memberId,
      ...timing,
      heartbeatTick: HEARTBEAT_TICKS,
      storage: this.#createRaftStorage(),
      randomBelow: () => 1 + random.below(ELECTION_JITTER_TICKS),
      applied: index,
      checkQuorum: true,
      preVote: true,
      disableProposalForwarding: true,
      stepDownOnRemoval: true,
      ...(options.logger?.isLevelEnabled('debug') === true && { onEvent: raftEventLogger(options.logger) }),
    });
    this.#lease = new Lease(this.#node, clock, () => this.#isOnlyVoter);
  }

  /** Switches to a fresh journal file and starts the member. Rejects with DiskError. */
  static async start(options: ReplicaOptions): Promise<Replica> {
    const replica = new Replica(options);
    await replica.#measureWriteLatency(() => options.journal.rotate(replica.#fullStateRecord()));
    replica.#tick();
    return replica;
  }

  /** The state that results from the entries applied on this member. */
  get replicatedState(): SharedMap {
    return this.#replicatedState;
  }

  get members(): ConfState {
    return this.#confState;
  }

  get term(): number {
    return this.#node.term;
  }

  /** True if Raft considers this member the leader. It may have been deposed without knowing; see `isServingLeader`. */
  get isLeader(): boolean {
    return this.#node.isLeader;
  }

  get appliedIndex(): number {
    return this.#appliedIndex;
  }

  /** The id of the leader known to this member, or 0 if there is none. */
  get leaderId(): number {
    const { lead } = this.#node;
    return lead === this.memberId && !this.isServingLeader ? 0 : lead;
  }

  /** True if this member is the leader, has applied all entries of earlier terms, and holds the lease. */
  get isServingLeader(): boolean {
    return !this.#isClosed && this.#appliedTerm === this.#node.term && this.#lease.isHeld;
  }

  /**
   * Registers a listener that is called when the map, the term or a role may have changed. It is never called while a
   * `Ready` is being processed.
   */
  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /**
   * Proposes a change to the map and resolves once it is applied on this member. Rejects with PdError 'unavailable' if
   * this member is not the leader or loses its leadership, in which case the change may still be committed.
   */
  write(change: MapChange): Promise<void> {
    return this.#propose(() => this.#node.propose(encodeChange(change)));
  }

  /**
   * Adds a learner, promotes it to a voter, or removes a member, and changes the map in the same entry. Resolves and
   * rejects like `write`.
   */
  changeMember(type: ConfChange['type'], nodeId: number, change: MapChange): Promise<void> {
    if (this.#node.hasPendingConfChange)
      return Promise.reject(new PdError('unavailable', 'another membership change is in progress'));
    return this.#propose(() =>
      this.#node.proposeConfChange({ kind: 'ConfChange', type, nodeId, context: encodeChange(change) }),
    );
  }

  /** The learners that have caught up and may be promoted to voters. */
  get readyLearners(): readonly number[] {
    if (!this.isServingLeader || this.#node.hasPendingConfChange) return [];
    const { progress } = this.#node.status();
    return this.#confState.learners.filter((id) => {
      const one = progress.get(id);
      return one?.recentActive && one.match > 0 && one.match >= this.#node.committed;
    });
  }

  /** The members that have recently responded to this leader, including itself. */
  get activeMembers(): readonly number[] {
    if (!this.isServingLeader) return [];
    const { progress } = this.#node.status();
    return [...progress].flatMap(([id, one]) =>
      id === this.memberId || (one.recentActive && one.match > 0) ? [id] : [],
    );
  }

  /** `health` is the sender's report. Earlier versions send none. */
  receive(messages: readonly Message[], health?: MemberHealthReport): void {
    if (this.#isClosed) return;
    if (health !== undefined && messages[0] !== undefined) this.#recordReport(messages[0], health);
    const nowMs = this.#options.clock.monotonicMs();
    const mayVote = nowMs >= this.#mayVoteAfterMs;
    const { transport } = this.#options;
    for (const message of messages) {
      transport.heard?.(message.from);
      const isVote = message.type === 'MsgVote' || message.type === 'MsgPreVote';
      if (isVote) this.#runOverdueTicks();
      if (message.to === this.memberId) this.#checkNoEntriesLost(message);
      if (this.failure !== undefined) return;
      if (message.to === this.memberId && (mayVote || !isVote)) this.#node.step(message);
      if (isFromLeader(message) && message.from === this.#node.lead) this.#onLeaderContact(nowMs);
    }
    this.#startReadyLoop();
  }

  #recordReport(message: Message, report: MemberHealthReport): void {
    this.health.recordPeerReport(message.from, report);
    const isLeader = isFromLeader(message) && message.term >= this.#node.term;
    if (report.clocks !== undefined) this.time.record(message.from, report.clocks, { isLeader });
  }

  /** A heartbeat's commit index is at most what this member has acknowledged. If the log is shorter, it fails. */
  #checkNoEntriesLost(message: Message): void {
    const { term, lastIndex } = this.#node;
    if (message.type !== 'MsgHeartbeat' || message.term < term || message.commit <= lastIndex) return;
    this.failure = new Error(
      `the PD journal ends at entry ${lastIndex}, but this member has acknowledged entry ${message.commit}: its data ` +
        `directory is an old copy. ${this.#options.isOnNode === true ? 'Stop the node' : 'Remove the member'}, and let it join again with --join and an empty directory`,
    );
    this.#options.logger?.error(`this PD member has failed: ${this.failure.message}`);
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /** Counts a request that depends on the lease. A busy leader renews its lease more often, so that it outlasts longer stalls. */
  noteRequest(): void {
    this.#requestsSinceTick++;
  }

  /** A follower's timer fires only if the leader falls silent. */
  #onLeaderContact(nowMs: number): void {
    this.#tickedAtMs = nowMs;
    this.#electionDeferralTicks = 0;
    this.#tickAfter(MAX_CATCH_UP_TICKS);
  }

  #tickAfter(ticks: number): void {
    this.#timer?.cancel();
    if (this.#isClosed) return;
    this.#timerTicks = ticks;
    this.#timer = this.#options.timers.after(ticks * TICK_MS, () => this.#tick());
  }

  /** Judges the member's health, and hands over the leadership if another member is fitter. Call it at least once a second. */
  checkHealth(freeBytes: number): void {
    this.health.update(freeBytes);
    if (this.health.needsProbe) this.#probeDisk();
    const nowMs = this.#options.clock.monotonicMs();
    if (!this.#node.isLeader || nowMs - this.#lastLeaderEvictionMs < LEADER_EVICTION_RETRY_MS) return;
    const heir = this.#confState.voters.find((id) => this.health.isHealthier(id) && this.#isCaughtUp(id));
    if (heir === undefined) return;
    this.#lastLeaderEvictionMs = nowMs;
    void this.transferLeadership(heir);
  }

  /** Appends a record that changes nothing. Only journal writes wait for it, so it delays no heartbeat. */
  #probeDisk(): void {
    const { journal } = this.#options;
    if (this.#isReadyLoopRunning || this.#isClosed || this.#pendingDiskProbe !== undefined || journal.needsRotation)
      return;
    const round = { hardState: this.#hardState, entries: [] };
    this.#pendingDiskProbe = this.#writeWithRetry(() => journal.append(round)).finally(() => {
      this.#pendingDiskProbe = undefined;
    });
  }

  #isCaughtUp(memberId: number): boolean {
    return this.#node.status().progress.get(memberId)?.state === 'StateReplicate';
  }

  /**
   * Transfers the leadership to `memberId`, by default to the most up-to-date of the fit voters. Resolves when the
   * transfer has completed or timed out.
   */
  async transferLeadership(memberId?: number): Promise<void> {
    if (!this.#node.isLeader || this.#isOnlyVoter) return;
    const { progress } = this.#node.status();
    const others = this.#confState.voters.filter(
      (id) => id !== this.memberId && progress.get(id)?.recentActive === true,
    );
    others.sort((a, b) => (progress.get(b)?.match ?? 0) - (progress.get(a)?.match ?? 0));
    const to = memberId ?? others.find((id) => this.health.worseFaultOf(id) === undefined) ?? others[0];
    if (to === undefined || to === this.memberId) return;
    const lastWrites = this.beforeTransfer?.() ?? Promise.resolve();
    this.#lease.revokeForTransfer();
    this.#tickAfter(1);
    this.#notifyListeners();
    const { clock, timers } = this.#options;
    // The transferee must have every entry, and on a slow disk the transfer would time out while it waits for them.
    await withTimeout(timers, LAST_WRITES_LIMIT_MS, lastWrites);
    if (!this.#node.isLeader || this.#isClosed) return;
    this.#node.transferLeader(to);
    this.#startReadyLoop();
    const untilMs = clock.monotonicMs() + ELECTION_MS;
    while (this.#node.isLeader && clock.monotonicMs() < untilMs) await pause(timers, TICK_MS);
    // The transferee might still campaign after the timeout, so only a new term can have a lease again.
    if (this.#node.isLeader) this.#node.campaignInNewTerm();
    this.#startReadyLoop();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer?.cancel();
    this.#rejectPendingProposals('closed');
    await this.#readyLoopDone;
    await this.#pendingDiskProbe;
    await this.#options.journal.close();
  }

  get #isOnlyVoter(): boolean {
    const { voters, votersOutgoing } = this.#confState;
    return voters.length === 1 && voters[0] === this.memberId && votersOutgoing.length === 0;
  }

  #tick(): void {
    if (this.#isOnlyVoter && !this.#node.isLeader) this.#node.campaign();
    for (let due = this.#timerTicks > 1 ? this.#skipIdleTicks() : this.#dueTicks(MAX_TICKS_PER_TIMER); due > 0; due--) {
      this.#lease.tick();
      if (this.#defersElection()) this.#node.tickQuiesced();
      else this.#node.tick();
    }
    this.#retryVoteRequests();
    const isIdle =
      this.#options.isOnNode !== true && this.#requestsSinceTick < BUSY_REQUESTS_PER_TICK * this.#timerTicks;
    this.#requestsSinceTick = 0;
    const isSteady = this.isServingLeader && this.#pendingProposals.size === 0;
    this.#tickAfter(isSteady ? (isIdle ? IDLE_HEARTBEAT_TICKS : HEARTBEAT_TICKS) : 1);
    this.#startReadyLoop();
  }

  /** An unfit member campaigns late, so that it wins only if no other can. It votes as usual meanwhile. */
  #defersElection(): boolean {
    if (this.health.report.trouble === undefined || this.#node.isLeader) return false;
    return this.#electionDeferralTicks++ < UNHEALTHY_ELECTION_TICKS + this.#extraElectionTicks;
  }

  /**
   * Counts the ticks that the timer has slept through. Returns the number of the last ones, which the caller runs, and in
   * which a leader sends its heartbeats.
   */
  #skipIdleTicks(): number {
    const nowMs = this.#options.clock.monotonicMs();
    const due = Math.min(Math.round((nowMs - this.#tickedAtMs) / TICK_MS), this.#timerTicks);
    for (let tick = HEARTBEAT_TICKS; tick < due; tick++) this.#node.tickQuiesced();
    this.#tickedAtMs = nowMs;
    return Math.min(due, HEARTBEAT_TICKS);
  }

  /**
   * Runs overdue ticks. Raft measures the leader's silence in ticks, so a member that is late with them would wrongly
   * reject a vote.
   */
  #runOverdueTicks(): void {
    if (this.#node.isLeader) return;
    for (let due = this.#dueTicks(MAX_CATCH_UP_TICKS); due > 0; due--) this.#node.tickQuiesced();
  }

  /**
   * Returns the number of ticks that are due. Ticks follow the real time since the leader's last message, so that
   * members on busy machines agree on how long it has been silent.
   */
  #dueTicks(most: number): number {
    const nowMs = this.#options.clock.monotonicMs();
    this.#tickedAtMs = Math.max(this.#tickedAtMs, nowMs - MAX_CATCH_UP_TICKS * TICK_MS);
    const due = Math.min(Math.floor((nowMs - this.#tickedAtMs) / TICK_MS), most);
    this.#tickedAtMs += due * TICK_MS;
    return due;
  }

  /**
   * Makes a candidate repeat its campaign early, with randomized exponential backoff. The previous attempt may have
   * failed because a connection was not open yet, a voter had heard from the leader slightly later, or the vote was
   * split.
   */
  #retryVoteRequests(): void {
    const { raftState } = this.#node.status().softState;
    if (raftState !== 'StatePreCandidate' && raftState !== 'StateCandidate') {
      this.#voteRetryTicks = 0;
      this.#voteAttempts = 0;
      return;
    }
    if (this.#voteRetryTicks === 0) {
      const longest = VOTE_RETRY_TICKS * 2 ** Math.min(++this.#voteAttempts, MAX_BACKOFF_EXPONENT);
      this.#voteRetryTicks = VOTE_RETRY_TICKS + this.#options.random.below(longest);
    }
    if (--this.#voteRetryTicks === 0) this.#node.campaign();
  }

  #propose(propose: () => StepOutcome): Promise<void> {
    if (!this.isServingLeader || this.#pendingProposals.size >= MAX_PENDING_PROPOSALS)
      return Promise.reject(notLeaderError());
    if (propose() !== 'ok') return Promise.reject(notLeaderError());
    const { lastIndex, term } = this.#node;
    return new Promise((resolve, reject) => {
      this.#pendingProposals.set(lastIndex, { term, resolve, reject });
      this.#startReadyLoop();
    });
  }

  /** Starts processing Raft's `Ready` batches, unless that is already running. */
  #startReadyLoop(): void {
    if (this.#isReadyLoopRunning || this.#isClosed || !this.#node.hasReady()) return;
    this.#isReadyLoopRunning = true;
    this.#readyLoopDone = this.#processReadyLoop().finally(() => {
      this.#isReadyLoopRunning = false;
      this.#startReadyLoop();
    });
  }

  async #processReadyLoop(): Promise<void> {
    while (!this.#isClosed && this.#node.hasReady()) {
      const ready = this.#node.ready();
      if (ready.softState?.raftState === 'StateLeader') this.#lease.onElected();
      if (ready.softState !== undefined && this.#timerTicks > 1) this.#tickAfter(1);
      this.#send(ready.messages);
      if (!(await this.#write(ready))) return;
      this.#send(ready.messagesAfterAppend);
      this.#apply(ready);
      this.#node.advance();
      this.#notifyListeners();
      if (this.#options.journal.needsRotation) await this.#compactJournal();
    }
  }

  /**
   * Sends messages. A snapshot is reported as finished immediately, because the next append reveals whether it arrived.
   */
  #send(messages: readonly Message[]): void {
    if (messages.length === 0) return;
    this.#options.transport.send(messages, { ...this.health.report, clocks: this.time.read() });
    for (const { type, to } of messages) if (type === 'MsgSnap') this.#node.reportSnapshot(to, 'finished');
  }

  /**
   * Persists a `Ready`. A change of only the commit index is not written, because it can be learned again. Returns
   * false if the member was closed in the meantime.
   */
  async #write({ hardState = this.#hardState, snapshot, entries, mustSync }: Ready): Promise<boolean> {
    this.#hardState = hardState;
    if (!mustSync && snapshot === undefined) return true;
    const isWritten = await this.#writeWithRetry(() => this.#options.journal.append({ hardState, snapshot, entries }));
    if (snapshot !== undefined) this.#storage.applySnapshot(snapshot);
    this.#storage.append(entries);
    return isWritten;
  }

  async #compactJournal(): Promise<void> {
    const { index } = this.#newestSnapshot();
    this.#storage.compact(Math.max(this.#storage.firstIndex() - 1, index - RETAINED_LOG_ENTRIES));
    await this.#writeWithRetry(() => this.#options.journal.rotate(this.#fullStateRecord()));
  }

  /** Returns a snapshot at the applied index. An older one might not include the member that needs it. */
  #newestSnapshot(): Snapshot {
    if (this.#appliedIndex > this.#storage.snapshot().index) {
      this.#storage.createSnapshot(this.#appliedIndex, encodeMap(this.#replicatedState), this.#confState);
    }
    return this.#storage.snapshot();
  }

  #createRaftStorage(): Storage {
    const storage = this.#storage;
    return {
      initialState: () => storage.initialState(),
      entries: (lo, hi, maxSize) => storage.entries(lo, hi, maxSize),
      term: (index) => storage.term(index),
      lastIndex: () => storage.lastIndex(),
      firstIndex: () => storage.firstIndex(),
      snapshot: () => this.#newestSnapshot(),
    };
  }

  /** Returns the full state needed for a restart. */
  #fullStateRecord(): JournalRecord {
    const snapshot = this.#storage.snapshot();
    const from = snapshot.index + 1;
    const to = this.#storage.lastIndex() + 1;
    const entries = from < to ? this.#storage.entries(from, to, Number.POSITIVE_INFINITY) : [];
    return { hardState: this.#hardState, snapshot, entries: typeof entries === 'string' ? [] : entries };
  }

  async #writeWithRetry(write: () => Promise<void>): Promise<boolean> {
    if (this.#pendingDiskProbe !== undefined) await this.#pendingDiskProbe;
    const { timers, logger } = this.#options;
    const attempt = async (): Promise<boolean> => {
      if (this.#isClosed) return false;
      await this.#measureWriteLatency(write);
      return true;
    };
    return retry(attempt, {
      timers,
      intervalMs: WRITE_RETRY_MS,
      shouldRetry: () => true,
      onFirstFailure: (err) => logger?.error({ err }, 'failed to write the PD journal; will retry'),
    });
  }

  async #measureWriteLatency(write: () => Promise<void>): Promise<void> {
    this.health.latency.begin();
    try {
      await write();
    } finally {
      this.health.latency.end();
    }
  }

  #apply({ snapshot, committedEntries, readStates }: Ready): void {
    if (snapshot !== undefined) {
      this.#replicatedState = decodeMap(snapshot.data);
      this.#confState = snapshot.confState;
      this.#appliedIndex = snapshot.index;
    }
    for (const entry of committedEntries) this.#applyEntry(entry);
    for (const { requestContext, extraElectionTicks = 0 } of readStates)
      this.#lease.onRenewalConfirmed(requestContext, extraElectionTicks);
    if (!this.#node.isLeader && this.#pendingProposals.size > 0) this.#rejectPendingProposals('the leader has changed');
  }

  #applyEntry(entry: Entry): void {
    const { index, term, data } = entry;
    const change = decodeConfChange(entry);
    if (change !== undefined) {
      this.#confState = this.#node.applyConfChange(change);
      if (change.context.length > 0) this.#replicatedState = applyChange(this.#replicatedState, change.context);
    } else if (data.length > 0) this.#replicatedState = applyChange(this.#replicatedState, data);
    this.#appliedIndex = index;
    if (this.#node.isLeader && term === this.#node.term && term !== this.#appliedTerm) this.#lease.begin();
    this.#appliedTerm = term;
    const waiter = this.#pendingProposals.get(index);
    if (waiter === undefined) return;
    this.#pendingProposals.delete(index);
    if (waiter.term === term) waiter.resolve();
    else waiter.reject(notLeaderError());
  }

  #rejectPendingProposals(reason: string): void {
    const waiters = [...this.#pendingProposals.values()];
    this.#pendingProposals.clear();
    for (const { reject } of waiters) reject(new PdError('unavailable', `not leader: ${reason}`));
  }

  #notifyListeners(): void {
    for (const listener of this.#listeners) listener();
  }
}

/** Logs Raft's events without the entries and snapshots in them. */
function raftEventLogger(logger: Logger): NonNullable<Config['onEvent']> {
  return (event, { state, term, lead }) => {
    const message =
      'message' in event ? `${event.message.type} of term ${event.message.term} from ${event.message.from}` : undefined;
    const level = event.kind === 'malformed' ? 'error' : 'debug';
    logger[level]({ event: { ...event, message }, state, term, lead }, `raft: ${event.kind}`);
  };
}

export function notLeaderError(): PdError {
  return new PdError('unavailable', 'not leader');
}

/** Loads the journal's records into Raft's storage and returns the last hard state. */
function restoreRaftStorage(storage: MemoryStorage, rounds: readonly JournalRecord[]): HardState {
  let hardState: HardState = { term: 0, vote: 0, commit: 0 };
  for (const round of rounds) {
    if (round.snapshot !== undefined && round.snapshot.index > 0) storage.applySnapshot(round.snapshot);
    storage.append(round.entries);
    hardState = round.hardState;
  }
  storage.setHardState(hardState);
  return hardState;
}
