/**
 * RawNode, the interface through which an application (the "host") drives a Raft node. The host calls `tick`, `step`
 * and `propose`, fetches the resulting work with `ready`, and calls `advance` when that work is done. There are no
 * timers, promises or I/O, and calls must not be concurrent.
 *
 * A node also acknowledges its own appends, votes and applied entries. By default, those acknowledgements are not part
 * of `ready`, and are processed in `advance`. With async storage writes, they are instead attached to the storage
 * messages as responses.
 */
import { assert } from '../base/index.ts';
import { type ConfChange, type ConfChangeV2, encodeConfChange } from './confchange/conf-change.ts';
import type { Config } from './config.ts';
import type { EntryId } from './log/raft-log.ts';
import {
  blankMessage,
  type ConfState,
  type Entry,
  entriesSize,
  type HardState,
  isLocalMessage,
  isLocalTarget,
  isResponseMessage,
  LOCAL_APPEND_THREAD,
  LOCAL_APPLY_THREAD,
  type Message,
  NO_MESSAGES,
  NO_NODE_ID,
  newEntry,
  newMessage,
  type ReadState,
  type Snapshot,
  type SoftState,
  type StepOutcome,
} from './message.ts';
import { Raft } from './raft.ts';
import type { Ready } from './ready.ts';
import type { Progress } from './tracker/progress.ts';
import type { TrackerConfig } from './tracker/tracker.ts';

function newReadRequest(context: Uint8Array): Message {
  return newMessage('MsgReadIndex', NO_NODE_ID, { entries: [newEntry('EntryNormal', context)] });
}

const NO_READS: readonly ReadState[] = Object.freeze([]);

/** A summary of a node's state. */
export interface Status {
  readonly id: number;
  readonly hardState: HardState;
  readonly softState: SoftState;
  readonly applied: number;
  readonly lastIndex: number;
  readonly leadTransferee: number;
  readonly config: TrackerConfig;
  /** The followers' progress, as copies; empty unless this node leads. */
  readonly progress: ReadonlyMap<number, Progress>;
}

export class RawNode {
  readonly id: number;
  readonly #raft: Raft;
  readonly #asyncStorageWrites: boolean;
  #previousSoftState: SoftState;
  #previousHardState: HardState;
  #messagesToStepOnAdvance: Message[] = [];

  /** Throws AssertionError if the configuration or the stored state is inconsistent. */
  constructor(config: Config) {
    this.id = config.id;
    this.#raft = new Raft(config);
    this.#asyncStorageWrites = config.asyncStorageWrites === true;
    this.#previousSoftState = { lead: this.#raft.lead, raftState: this.#raft.state };
    this.#previousHardState = this.#hardState();
  }

  /** Advances the logical clock. Call it at regular intervals, which are the unit of electionTick and heartbeatTick. */
  tick(): void {
    this.#raft.tick();
  }

  /** Advances the clock of a hibernating group, without triggering an election or a heartbeat. */
  tickQuiesced(): void {
    this.#raft.elections.tickQuiesced();
  }

  /** Handles a message from another node, or the response of a local storage thread. */
  step(message: Message): StepOutcome {
    if (!isLocalTarget(message.from)) {
      if (isLocalMessage(message.type)) return 'localMessage';
      if (isResponseMessage(message.type) && this.#raft.tracker.get(message.from) === undefined) return 'unknownPeer';
    }
    return this.#raft.step(message);
  }

  /** Starts an election (a pre-election with preVote) unless this node leads or cannot be elected. */
  campaign(): void {
    this.#raft.elections.campaign();
  }

  /**
   * Campaigns without pre-vote. Use it when it is known that there is no leader and that the others will vote for this
   * node.
   */
  campaignWithoutPreVote(): void {
    this.#raft.elections.campaign('election');
  }

  /**
   * Unsafe recovery: declares the voters in `gone` permanently lost. The others then elect and commit without them,
   * although they remain members. Entries that only they had are lost. If several nodes survive, their hosts must
   * choose one to lead.
   */
  excludeLostVoters(gone: ReadonlySet<number>): void {
    const raft = this.#raft;
    raft.tracker.excludeVoters(gone, this.id);
    if (raft.state === 'StateLeader' && raft.maybeCommit()) raft.replication.broadcastAppend();
  }

  /** Proposes to append `data`. A follower forwards the proposal. `ok` does not guarantee that it will be committed. */
  propose(data: Uint8Array): StepOutcome {
    return this.#propose(newEntry('EntryNormal', data));
  }

  /** Proposes a conf change. If another one is pending, the leader appends an empty entry instead. */
  proposeConfChange(change: ConfChange | ConfChangeV2): StepOutcome {
    const { type, data } = encodeConfChange(change);
    return this.#propose(newEntry(type, data));
  }

  /** Applies a committed conf change. Call it when its entry is applied. Returns the ConfState for later snapshots. */
  applyConfChange(change: ConfChange | ConfChangeV2): ConfState {
    return this.#raft.applyConfChange(change);
  }

  /**
   * Requests an index at which a linearizable read may be served. The result is a ReadState with this context, which
   * must be unique among the pending reads. The request may be lost, so the caller must retry after a timeout.
   */
  readIndex(requestContext: Uint8Array): StepOutcome {
    return this.#raft.step(newReadRequest(requestContext));
  }

  /**
   * Like `readIndex`, for the leader of several voters, but sends no message: the next heartbeat confirms the read.
   * Returns 'readDropped' before the first commit of the term.
   */
  readIndexWithHeartbeat(requestContext: Uint8Array): StepOutcome {
    return this.isLeader ? this.#raft.reads.queueForNextHeartbeat(newReadRequest(requestContext)) : 'readDropped';
  }

  /** Whether the next tick of this leader broadcasts a heartbeat. */
  get isHeartbeatDue(): boolean {
    return this.#raft.beatsNext;
  }

  /**
   * Transfers the leadership to `transferee`. The transfer is aborted after an election timeout, and proposals are
   * dropped in the meantime.
   */
  transferLeader(transferee: number): void {
    this.#raft.step(newMessage('MsgTransferLeader', NO_NODE_ID, { from: transferee }));
  }

  /** The target of the running leader transfer, or 0. */
  get leadTransferee(): number {
    return this.#raft.elections.leadTransferee;
  }

  /**
   * Makes a leader step down and immediately campaign in a new term, ignoring leases. Use it after a failed transfer,
   * so that a delayed MsgTimeoutNow of the old term has no effect.
   */
  campaignInNewTerm(): void {
    const other = [...this.#raft.tracker.ids].find((id) => id !== this.id);
    if (this.#raft.state !== 'StateLeader' || other === undefined) return;
    const term = this.#raft.term + 1;
    this.#raft.step(newMessage('MsgHeartbeatResp', this.id, { from: other, term }));
    this.#raft.step(newMessage('MsgTimeoutNow', this.id, { from: other, term }));
  }

  /** Lets a follower that knows that its leader is gone vote for another node before the lease expires. */
  forgetLeader(): void {
    this.#raft.forgetLeader();
  }

  /** Reports that a message to `id` could not be delivered. The leader stops streaming to it and probes it instead. */
  reportUnreachable(id: number): void {
    this.#raft.reportUnreachable(id);
  }

  /**
   * Reports the outcome of a MsgSnap. It must be called for every failed one, because the follower receives no entries
   * until then.
   */
  reportSnapshot(id: number, outcome: 'finished' | 'failed'): void {
    this.#raft.reportSnapshot(id, outcome);
  }

  /** Overrides the randomized election timeout until it is next reset. */
  setRandomizedElectionTimeout(ticks: number): void {
    this.#raft.elections.setRandomizedTimeout(ticks);
  }

  /** Sends a heartbeat immediately, to wake a hibernating group or renew a lease. */
  ping(): void {
    if (this.#raft.state === 'StateLeader') this.#raft.replication.broadcastHeartbeat();
  }

  /** Returns the pending heartbeats and responses to heartbeats, for a host that is still busy with the last `Ready`. */
  takeHeartbeats(): readonly Message[] {
    return this.#raft.outbox.takeHeartbeats();
  }

  /** Sends the commit index to the followers with the next `ready`, with or without entries. */
  announceCommit(): void {
    this.#raft.replication.announceCommit();
  }

  /** True if sending the commit index would let a follower commit more. */
  get hasUnsentCommit(): boolean {
    return this.#raft.replication.hasUnsentCommit;
  }

  get isLeader(): boolean {
    return this.#raft.state === 'StateLeader';
  }

  /**
   * Marks an entry as committed because another node has applied it. Returns whether the commit index advanced. If the
   * entry is in this log, log matching implies that all earlier entries are committed too.
   */
  learnCommitted(id: EntryId): boolean {
    return this.#raft.state !== 'StateLeader' && this.#raft.log.maybeCommit(id);
  }

  /** True while this node is in the pre-vote phase. */
  get isPreCandidate(): boolean {
    return this.#raft.state === 'StatePreCandidate';
  }

  get lead(): number {
    return this.#raft.lead;
  }

  get term(): number {
    return this.#raft.term;
  }

  get committed(): number {
    return this.#raft.log.committed;
  }

  get applied(): number {
    return this.#raft.log.applied;
  }

  get lastIndex(): number {
    return this.#raft.log.lastIndex;
  }

  /** True once the leader has committed an entry in its own term. Before that, its commit index may be stale. */
  get committedInCurrentTerm(): boolean {
    return this.#raft.committedInCurrentTerm;
  }

  /** True if a snapshot was received and the `Ready` that contains it has not been advanced yet. */
  get hasPendingSnapshot(): boolean {
    return this.#raft.log.hasPendingSnapshot;
  }

  /** Whether a conf change is in the log and not applied, so that another one would be refused. */
  get hasPendingConfChange(): boolean {
    return this.#raft.pendingConfIndex > this.#raft.log.applied;
  }

  status(): Status {
    const { id, log, tracker } = this.#raft;
    const progress = new Map<number, Progress>();
    if (this.isLeader) for (const [peer, one] of tracker.progress) progress.set(peer, one.clone());
    return {
      id,
      hardState: this.#hardState(),
      softState: { lead: this.#raft.lead, raftState: this.#raft.state },
      applied: log.applied,
      lastIndex: log.lastIndex,
      leadTransferee: this.leadTransferee,
      config: tracker.config,
      progress,
    };
  }

  hasReady(): boolean {
    const raft = this.#raft;
    return (
      !raft.outbox.isEmpty ||
      raft.replication.hasAppendsToSend ||
      raft.reads.states.length > 0 ||
      raft.log.hasNextUnstableEntries ||
      raft.log.hasNextCommittedEntries(!this.#asyncStorageWrites) ||
      raft.log.nextUnstableSnapshot !== undefined ||
      this.#softStateChanged() ||
      this.#hardStateChanged()
    );
  }

  /** Returns all pending work. The host is then responsible for it; see `Ready`. */
  ready(): Ready {
    assert(this.#messagesToStepOnAdvance.length === 0, 'the previous Ready has not been advanced');
    const raft = this.#raft;
    const { log } = raft;
    raft.replication.sendDueAppends();
    const entries = log.nextUnstableEntries();
    const committedEntries = log.nextCommittedEntries(!this.#asyncStorageWrites);
    const hardState = this.#hardStateChanged() ? this.#hardState() : undefined;
    const snapshot = log.nextUnstableSnapshot;
    const softState = this.#softStateChanged() ? { lead: raft.lead, raftState: raft.state } : undefined;
    const readStates = raft.reads.states.length > 0 ? raft.reads.states : NO_READS;
    const mustSync =
      entries.length > 0 ||
      (hardState !== undefined &&
        (hardState.term !== this.#previousHardState.term || hardState.vote !== this.#previousHardState.vote));
    const { messages } = raft.outbox;
    let messagesAfterAppend = NO_MESSAGES;
    if (this.#asyncStorageWrites) this.#addStorageMessages(messages, entries, committedEntries, hardState, snapshot);
    else messagesAfterAppend = this.#deferMessagesToSelf(committedEntries, snapshot);
    this.#acceptReady(softState, hardState, committedEntries);
    return {
      softState,
      hardState,
      readStates,
      entries,
      snapshot,
      committedEntries,
      messages,
      messagesAfterAppend,
      mustSync,
    };
  }

  /** Reports that the host has completed the last `Ready`. Do not call it with asyncStorageWrites. */
  advance(): void {
    assert(!this.#asyncStorageWrites, 'with asyncStorageWrites, the storage responses take the place of advance');
    const steps = this.#messagesToStepOnAdvance;
    this.#messagesToStepOnAdvance = [];
    for (const message of steps) this.#raft.step(message);
  }

  #propose(entry: Entry): StepOutcome {
    const draft = blankMessage('MsgProp', NO_NODE_ID, this.id, 0);
    draft.entries = [entry];
    return this.#raft.step(draft);
  }

  #hardState(): HardState {
    return { term: this.#raft.term, vote: this.#raft.vote, commit: this.#raft.log.committed };
  }

  #hardStateChanged(): boolean {
    const { term, vote, commit } = this.#previousHardState;
    const raft = this.#raft;
    return raft.term !== term || raft.vote !== vote || raft.log.committed !== commit;
  }

  #softStateChanged(): boolean {
    return this.#raft.lead !== this.#previousSoftState.lead || this.#raft.state !== this.#previousSoftState.raftState;
  }

  #acceptReady(softState: SoftState | undefined, hardState: HardState | undefined, committed: readonly Entry[]): void {
    const raft = this.#raft;
    if (softState !== undefined) this.#previousSoftState = softState;
    if (hardState !== undefined) this.#previousHardState = hardState;
    if (raft.reads.states.length > 0) raft.reads.states = [];
    raft.outbox.messages = [];
    raft.outbox.messagesAfterAppend = [];
    raft.log.acceptUnstable();
    const last = committed.at(-1);
    if (last !== undefined) raft.log.acceptApplying(last.index, entriesSize(committed), !this.#asyncStorageWrites);
  }

  /** Keeps this node's messages to itself for `advance`, and returns the others, which only wait for durability. */
  #deferMessagesToSelf(committed: readonly Entry[], snapshot: Snapshot | undefined): readonly Message[] {
    const others: Message[] = [];
    for (const message of this.#raft.outbox.messagesAfterAppend) {
      (message.to === this.id ? this.#messagesToStepOnAdvance : others).push(message);
    }
    const durable = this.#storageAppendResponse(snapshot);
    if (durable !== undefined) this.#messagesToStepOnAdvance.push(durable);
    if (committed.length > 0) this.#messagesToStepOnAdvance.push(this.#storageApplyResponse(committed));
    return others;
  }

  #addStorageMessages(
    messages: Message[],
    entries: readonly Entry[],
    committed: readonly Entry[],
    hardState: HardState | undefined,
    snapshot: Snapshot | undefined,
  ): void {
    const promised = this.#raft.outbox.messagesAfterAppend;
    if (entries.length > 0 || hardState !== undefined || snapshot !== undefined || promised.length > 0) {
      // The durability acknowledgement follows the append responses, so that the leader commits only once.
      const durable = this.#storageAppendResponse(snapshot);
      const responses = durable === undefined ? promised : [...promised, durable];
      messages.push(
        newMessage('MsgStorageAppend', LOCAL_APPEND_THREAD, {
          ...hardState,
          from: this.id,
          entries,
          snapshot,
          responses,
        }),
      );
    }
    if (committed.length > 0) {
      const responses = [this.#storageApplyResponse(committed)];
      messages.push(
        newMessage('MsgStorageApply', LOCAL_APPLY_THREAD, { from: this.id, entries: committed, responses }),
      );
    }
  }

  /**
   * Returns the message that marks the log as durable up to its last entry, and any snapshot as applied. It names the
   * last unstable entry even if this `Ready` wrote none, because writes complete in order.
   *
   * It carries the current term and is ignored in a later one. The same index and term may by then have been
   * overwritten and written again, with the second write still in flight (ABA). A new term forces a new append with its
   * own acknowledgement.
   */
  #storageAppendResponse(snapshot: Snapshot | undefined): Message | undefined {
    const { log, term } = this.#raft;
    if (!log.hasUnstableEntries && snapshot === undefined) return undefined;
    const last: EntryId = log.hasUnstableEntries ? log.lastEntryId : { term: 0, index: 0 };
    const draft = blankMessage('MsgStorageAppendResp', this.id, LOCAL_APPEND_THREAD, term);
    draft.index = last.index;
    draft.logTerm = last.term;
    draft.snapshot = snapshot;
    return draft;
  }

  #storageApplyResponse(committed: readonly Entry[]): Message {
    const draft = blankMessage('MsgStorageApplyResp', this.id, LOCAL_APPLY_THREAD, 0);
    draft.entries = committed;
    return draft;
  }
}
