/**
 * The main loop of a store, which drives the Raft groups of all its regions in batches (group commit).
 *
 * Each round passes the waiting proposals to Raft and takes every region's Ready. It applies the committed entries that
 * are already durable in one storage engine write. It then makes the new entries and hard states of all regions durable
 * with one log write and one sync. Proposals that arrive meanwhile share the next sync.
 *
 * A write is acknowledged as soon as it is in the Raft log and visible to reads. The engine need not have persisted it,
 * because recovery replays the log. After a broken invariant or a failed log write, the loop stops and the store
 * rejects everything but reads of regions that have no other replica.
 */

import { type KeyRange, memoryShares, reportIfBug, type StoreId } from '../../base/index.ts';
import type { Entry, Message, Ready, Snapshot } from '../../raft/index.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import { CommitBroadcast } from './commit-broadcast.ts';
import { DiskSpace } from './disk-space.ts';
import { afterGroupCommitDelay, ProposalGate } from './group-commit.ts';
import { hasLargeEntry } from './large-entries.ts';
import { LARGE_ENTRY_MS, MAX_ENGINE_PENDING_BYTES, MAX_ROUNDS_PER_ITERATION } from './limits.ts';
import { type LogItem, maxLogBytesForEntry } from './log/log-items.ts';
import { ApplyBatch } from './peer/apply-batch.ts';
import type { Peer } from './peer/peer.ts';
import { PendingLogItems, withNewestHardStates } from './pending-items.ts';
import type { SnapshotReceiver } from './snapshot/receiving.ts';
import type { SnapshotSender } from './snapshot/sending.ts';
import type { StoreContext } from './store-context.ts';
import { StoreError } from './store-error.ts';
import { noTransport, type RegionMessage } from './transport.ts';
import { WriteBackpressure } from './write-backpressure.ts';
import { WriteThrottle } from './write-throttle.ts';

/** Log items that must be written in one group, with their completion callbacks. */
export interface AtomicLogWrite {
  /** Called when the group is put together. */
  items(): readonly LogItem[];
  written(): void;
  failed(error: Error): void;
}

/** What the loop needs of its store. */
export interface LoopHost extends StoreContext {
  /** `sent` is called for each Raft message to another store. */
  readonly clock: { sent(storeId: StoreId): void };
  readonly sender: SnapshotSender;
  readonly receiver: SnapshotReceiver;
  readonly changes: {
    /** Starts to replace the peer's log by a snapshot, and appends the log record to `items`. */
    beginInstalling(peer: Peer, snapshot: Snapshot, items: LogItem[]): void;
    /** Installs a snapshot that the log has recorded. The `held` messages go to the leader once the engine has the data. */
    install(peer: Peer, held: readonly Message[]): void;
  };
}

/** One region's part of a group that is being written. */
interface PeerReady {
  readonly peer: Peer;
  readonly ready: Ready;
  /** Committed entries that had to wait for the log write. */
  readonly unapplied: readonly Entry[];
}

const NO_ENTRIES: readonly Entry[] = Object.freeze([]);

export class StoreLoop {
  readonly room: WriteBackpressure;
  readonly throttle: WriteThrottle;
  readonly #host: LoopHost;
  readonly #space: DiskSpace;
  readonly #commitBroadcast: CommitBroadcast<Peer>;
  readonly #groupCommitGate: ProposalGate;
  readonly #peersToProcess = new Set<Peer>();
  /** The peers that wait for another replica to be created during log replay. */
  readonly #peersBlockedInReplay = new Set<Peer>();
  readonly #pending = new PendingLogItems();
  /** The items that go at the end of the next log group. */
  #atomicLogWrites: AtomicLogWrite[] = [];
  #isScheduled = false;
  #isWriting = false;
  #lastEngineWrite: Promise<void> | undefined;
  #waitsForEngine = false;
  #engineRejectsWrites = false;
  /** Bytes accepted into raft whose log write has not ended. */
  #unwrittenBytes = 0;
  /** Rounds whose log write is done but which cannot be applied while the engine takes no writes. */
  #suspendedReadies: readonly PeerReady[] | undefined;
  #failure: string | undefined;
  #failureCause: Error | undefined;
  readonly #idleWaiters: (() => void)[] = [];
  /** When the time for the last large entry ends, or undefined if it has ended. */
  #largeEntryDeadlineMs: number | undefined;
  logWrites = 0;
  appliedEntries = 0;

  constructor(host: LoopHost) {
    this.#host = host;
    this.throttle = new WriteThrottle(host.engine, host.env);
    this.room = new WriteBackpressure(host.engine, host.env.timers, memoryShares(host.env.host).bufferBytes);
    this.#commitBroadcast = new CommitBroadcast(host.env.timers, (peer) => this.wake(peer));
    this.#groupCommitGate = new ProposalGate({
      clock: host.env.clock,
      timers: host.env.timers,
      waiting: () => [...this.#peersToProcess].reduce((sum, { proposals }) => sum + proposals.waitingCount, 0),
      opened: () => this.runOrFailStore(() => this.#runIteration()),
    });
    this.#space = new DiskSpace(host, {
      unwrittenBytes: () => this.#unwrittenBytes,
      recovered: () => {
        this.#engineRejectsWrites = false;
        host.logger?.info({}, 'the storage engine has recovered and accepts writes again');
        this.#resume();
      },
      failed: (error) => this.#fail(String(error), error),
    });
  }

  /** The reason why the loop has stopped, if it has. */
  get failure(): string | undefined {
    return this.#failure;
  }

  /** The disk error or assertion failure that stopped it. */
  get cause(): Error | undefined {
    return this.#failureCause;
  }

  /** Why the disk takes no writes; undefined when it does. */
  get spaceProblem(): string | undefined {
    return this.#space.problem;
  }

  get freeDiskBytes(): number {
    return this.#space.freeBytes;
  }

  /** Starts a check of the free disk space. */
  checkSpace(): void {
    this.#space.checkNow();
  }

  get isWriting(): boolean {
    return this.#isWriting;
  }

  /** Whether a log write is in progress or pending. */
  get hasWork(): boolean {
    return this.#isWriting || this.#atomicLogWrites.length > 0 || !this.#pending.isEmpty;
  }

  /** Whether a large entry was written so recently that this store or another may still be busy with it. */
  get hasLargeEntry(): boolean {
    if (this.#largeEntryDeadlineMs === undefined) return false;
    if (this.#host.env.clock.monotonicMs() > this.#largeEntryDeadlineMs) this.#largeEntryDeadlineMs = undefined;
    return this.#largeEntryDeadlineMs !== undefined;
  }

  /** The engine holds what is applied. */
  get isSettled(): boolean {
    return this.#suspendedReadies === undefined;
  }

  /** Adds a replica to the loop. */
  add(peer: Peer): void {
    this.#peersToProcess.add(peer);
  }

  forget(peer: Peer): void {
    this.#peersToProcess.delete(peer);
    this.#peersBlockedInReplay.delete(peer);
  }

  /** Retries applying the peer's entries in every round. */
  block(peer: Peer): void {
    this.#peersBlockedInReplay.add(peer);
  }

  /**
   * Schedules the peer for the next round. Removed peers are ignored, because pending work may still try to wake them.
   */
  wake(peer: Peer): void {
    if (peer.isRemoved) return;
    this.#peersToProcess.add(peer);
    this.schedule();
    this.#space.watch();
  }

  /** Items that have to be in the log before anything else that happens. */
  queuePriorityLogItems(items: readonly LogItem[]): void {
    this.#pending.add(items);
    this.schedule();
  }

  /** The replica's hard state goes into the next group. */
  persistHardState(peer: Peer): void {
    this.#pending.queueHardState(peer);
    this.schedule();
  }

  writeAtomically(part: AtomicLogWrite): void {
    if (this.#failure !== undefined) {
      part.failed(new Error(this.#failure));
      return;
    }
    this.#atomicLogWrites.push(part);
    this.schedule();
  }

  /** Includes the peer in the next round if it has work. */
  enqueueIfReady(peer: Peer): void {
    if (!peer.isRemoved && (peer.raft.hasReady || peer.proposals.areWaiting)) this.#peersToProcess.add(peer);
  }

  /** Schedules a round only if there is work, which most messages and ticks do not cause. */
  scheduleIfNeeded(): void {
    const hasItems = !this.#pending.isEmpty || this.#atomicLogWrites.length > 0;
    if (this.#peersToProcess.size > 0 || hasItems || this.#host.sender.hasPendingRequests) this.schedule();
  }

  /**
   * A loop that waits for its disk sends nothing, so that a store with a hung disk loses its leaders. A large entry can
   * take longer than an election timeout on a healthy disk, so heartbeats and their responses do not wait for it.
   */
  #sendHeartbeats(): void {
    const messages: RegionMessage[] = [];
    for (const peer of this.#peersToProcess) this.#addressMessages(peer, peer.raft.node.takeHeartbeats(), messages);
    if (messages.length > 0) this.#host.transport.send(messages);
  }

  schedule(): void {
    if ((this.#isWriting || this.#waitsForEngine) && this.hasLargeEntry) this.#sendHeartbeats();
    if (this.#isScheduled || this.#isWriting) return;
    this.#isScheduled = true;
    const { clock, timers } = this.#host.env;
    // In a cluster, a delay of the whole round would hold back Raft messages, so the gate delays only proposals.
    if (this.#host.transport === noTransport) afterGroupCommitDelay(clock, timers, this.#onScheduledIteration);
    else timers.nextTurn(this.#onScheduledIteration);
  }

  readonly #onScheduledIteration = (): void => {
    this.#isScheduled = false;
    this.runOrFailStore(() => this.#runIteration());
  };

  /** Runs a step, and stops the store if it throws. */
  runOrFailStore(step: () => void): void {
    try {
      step();
    } catch (error) {
      const detail = error instanceof Error ? (error.stack ?? error.message) : String(error);
      this.#fail(error instanceof StoreError ? error.message : `the store's loop stopped: ${detail}`, error);
    }
  }

  #runIteration(): void {
    let rounds = 0;
    this.#host.sender.prepare();
    const admitsProposals =
      this.#host.transport === noTransport || (this.#canProceed() && this.#groupCommitGate.mayProposeNow());
    while (this.#canProceed() && this.#processReadyPeers({ admitsProposals })) {
      if (++rounds < MAX_ROUNDS_PER_ITERATION) continue;
      this.schedule();
      break;
    }
    this.#notifyIdleWaiters();
  }

  #canProceed(): boolean {
    if (this.#isWriting || this.#failure !== undefined || this.#suspendedReadies !== undefined) return false;
    return this.#engineTakesWrites();
  }

  /** One Ready of every awake region; false when there was nothing to do. */
  #processReadyPeers(options: { readonly admitsProposals: boolean }): boolean {
    const rounds: PeerReady[] = [];
    const items: LogItem[] = [];
    const batch = new ApplyBatch();
    const messages: RegionMessage[] = [];
    let mustSync = false;
    if (this.#peersBlockedInReplay.size > 0) this.#applyBlockedPeers(batch);
    for (const peer of this.#peersToProcess) {
      if (options.admitsProposals) this.#admitProposals(peer);
      if (this.#host.receiver.hasReceivedSnapshots && !this.#host.receiver.mayApply(peer)) continue;
      if (!peer.raft.hasReady) {
        if (!peer.proposals.areWaiting) this.#peersToProcess.delete(peer);
        continue;
      }
      const ready = peer.raft.ready();
      if (ready.snapshot !== undefined) this.#host.changes.beginInstalling(peer, ready.snapshot, items);
      else if (this.#host.receiver.hasReceivedSnapshots) this.#host.receiver.forget(peer);
      mustSync ||= ready.mustSync || ready.snapshot !== undefined;
      this.#addressMessages(peer, ready.messages, messages);
      rounds.push({ peer, ready, unapplied: this.#applyDurableEntries(peer, ready, batch) });
    }
    if (messages.length > 0) this.#host.transport.send(messages);
    const parts = this.#atomicLogWrites;
    if (rounds.length === 0 && parts.length === 0 && this.#pending.isEmpty && batch.isEmpty) {
      this.#unwrittenBytes = 0;
      this.#host.flow.onLogIdle();
      return false;
    }
    this.#commit(batch);
    items.push(...this.#pending.takeInitialItems());
    for (const { peer, ready } of rounds) {
      if (ready.entries.length > 0) items.push({ kind: 'entries', regionId: peer.regionId, entries: ready.entries });
      if (hasLargeEntry(ready.entries))
        this.#largeEntryDeadlineMs = this.#host.env.clock.monotonicMs() + LARGE_ENTRY_MS;
      if (mustSync) this.#pending.queueHardState(peer);
    }
    const hardStates = this.#pending.takeHardStates();
    items.push(...hardStates);
    for (const part of parts) items.push(...withNewestHardStates(part.items(), hardStates));
    this.#atomicLogWrites = [];
    if (items.length > 0) this.#writeRaftLog(items, rounds, parts);
    else this.#finishReadies(rounds);
    return true;
  }

  #admitProposals(peer: Peer): void {
    if (!peer.proposals.areWaiting) return;
    peer.proposals.submitWaiting((entryBytes) => {
      if (this.#unwrittenBytes + maxLogBytesForEntry(entryBytes) > this.#host.log.availableBytes) return false;
      this.#unwrittenBytes += maxLogBytesForEntry(entryBytes);
      return true;
    });
    const full = peer.proposals.areWaiting ? (this.#space.problem ?? this.#host.log.spareFailure?.message) : undefined;
    if (full !== undefined) peer.proposals.refuseWaiting('disk-full', full);
    else if (peer.proposals.areWaiting && this.#unwrittenBytes === 0 && this.#host.log.hasSpare) {
      if (this.#host.log.enlargeSpare(maxLogBytesForEntry(peer.proposals.nextProposalBytes))) {
        this.#waitForLogSpace();
        return;
      }
      peer.proposals.refuseWaiting(
        'raft-entry-too-large',
        `the log has room for ${this.#host.log.availableBytes} bytes`,
        1,
      );
      this.schedule();
    } else if (peer.proposals.areWaiting) this.#waitForLogSpace();
  }

  #applyBlockedPeers(batch: ApplyBatch): void {
    const peers = [...this.#peersBlockedInReplay];
    this.#peersBlockedInReplay.clear();
    for (const peer of peers) peer.applier.apply([], batch);
  }

  /**
   * Applies committed entries that an earlier round has made durable, and returns those that must wait for this round's
   * write.
   */
  #applyDurableEntries(peer: Peer, ready: Ready, batch: ApplyBatch): readonly Entry[] {
    const last = ready.committedEntries.at(-1);
    const first = ready.entries[0];
    if (last === undefined || (first !== undefined && last.index >= first.index)) return ready.committedEntries;
    peer.applier.apply(ready.committedEntries, batch);
    this.appliedEntries += ready.committedEntries.length;
    return NO_ENTRIES;
  }

  /** Makes a batch visible and resolves its proposals. */
  #commit(batch: ApplyBatch): void {
    if (batch.isEmpty) return;
    const { operations } = batch;
    let written = 0;
    for (const { operationCount, run } of batch.barriers) {
      if (operationCount > written) this.writeToEngine(operations.slice(written, operationCount));
      written = operationCount;
      run();
    }
    if (operations.length > written) this.writeToEngine(written === 0 ? operations : operations.slice(written));
    for (const effect of batch.effects) effect();
  }

  writeToEngine(operations: readonly WriteOperation[]): void {
    const written = this.#host.engine.write(operations, { sync: false, keep: true });
    // The writes of one engine batch share their promise.
    if (written === this.#lastEngineWrite) return;
    this.#lastEngineWrite = written;
    written.then(
      () => this.#onEngineProgress(),
      (error: unknown) => this.#engineFailed(error),
    );
  }

  /** Deletes a range at once. `done` is called when the engine has removed its keys, or has failed to. */
  destroyRange(range: KeyRange, done: (error: unknown) => void): void {
    this.#host.engine.destroyRange(range).then(
      () => {
        done(undefined);
        this.#onEngineProgress();
      },
      (error: unknown) => {
        done(error);
        this.#engineFailed(error);
      },
    );
  }

  #writeRaftLog(items: readonly LogItem[], rounds: readonly PeerReady[], parts: readonly AtomicLogWrite[]): void {
    this.#isWriting = true;
    this.#host.flow.logWriteBegins();
    this.#host.health.latency.begin();
    this.logWrites++;
    this.#host.log.write(items).then(
      () => {
        this.#isWriting = false;
        this.#host.flow.logWriteEnded();
        this.#host.health.latency.end();
        this.runOrFailStore(() => {
          for (const part of parts) part.written();
          this.#onRaftLogWritten(rounds);
        });
      },
      (error: unknown) => {
        this.#isWriting = false;
        this.#host.flow.logWriteEnded();
        this.#host.health.latency.end();
        for (const part of parts) part.failed(error instanceof Error ? error : new Error(String(error)));
        this.#fail(`the raft log cannot be written: ${String(error)}`, error);
      },
    );
  }

  /** Resolves proposals first, so that follow-up proposals in this event-loop iteration still join the next group. */
  #onRaftLogWritten(rounds: readonly PeerReady[]): void {
    for (const { ready } of rounds) {
      for (const { data } of ready.entries) this.#unwrittenBytes -= maxLogBytesForEntry(data.length);
    }
    this.#unwrittenBytes = Math.max(0, this.#unwrittenBytes);
    if (!this.#engineTakesWrites()) {
      this.#suspendedReadies = rounds;
      return;
    }
    this.#finishReadies(rounds);
    this.#host.checkpointer.logWritten();
    if (this.#canProceed()) this.#processReadyPeers({ admitsProposals: false });
    this.scheduleIfNeeded();
    this.#notifyIdleWaiters();
  }

  #finishReadies(rounds: readonly PeerReady[]): void {
    const batch = new ApplyBatch();
    const messages: RegionMessage[] = [];
    for (const { peer, ready, unapplied } of rounds) {
      if (peer.isRemoved) continue;
      if (ready.snapshot === undefined) this.#addressMessages(peer, ready.messagesAfterAppend, messages);
      else this.#host.changes.install(peer, ready.messagesAfterAppend);
      peer.applier.apply(unapplied, batch);
      this.appliedEntries += unapplied.length;
      peer.raft.finish();
      this.#commitBroadcast.note(peer, ready.entries.length > 0);
      this.enqueueIfReady(peer);
    }
    if (messages.length > 0) this.#host.transport.send(messages);
    this.#commit(batch);
  }

  #addressMessages(peer: Peer, messages: Ready['messages'], into: RegionMessage[]): void {
    const { regionId, epoch, region } = peer;
    for (const message of messages) {
      const to = peer.published.findPeer(message.to);
      if (to === undefined) continue;
      const outgoing = { regionId, epoch, range: region.range, from: peer.peer, to, message };
      if (message.type === 'MsgSnap') this.#host.sender.dispatch(peer, outgoing);
      else {
        const health = this.#host.health.takeReportFor(to.storeId);
        into.push(health === undefined ? outgoing : { ...outgoing, health });
        this.#host.clock.sent(to.storeId);
      }
    }
  }

  #engineTakesWrites(): boolean {
    if (this.#host.engine.pendingBytes <= MAX_ENGINE_PENDING_BYTES) return true;
    this.#host.flow.onEngineStalled();
    this.#waitsForEngine = true;
    return false;
  }

  #onEngineProgress(): void {
    this.room.onEngineProgress();
    if (!this.#waitsForEngine || this.#host.engine.pendingBytes > MAX_ENGINE_PENDING_BYTES / 2) return;
    this.#waitsForEngine = false;
    this.#host.flow.onEngineResumed();
    this.#resume();
  }

  #resume(): void {
    const rounds = this.#suspendedReadies;
    this.#suspendedReadies = undefined;
    if (rounds !== undefined) this.runOrFailStore(() => this.#finishReadies(rounds));
    for (const peer of this.#host.peers.all()) this.#peersToProcess.add(peer);
    this.schedule();
  }

  #engineFailed(error: unknown): void {
    if (this.#host.isClosed() || this.#engineRejectsWrites) return;
    this.#engineRejectsWrites = true;
    this.#host.logger?.error(
      { error: String(error) },
      'the storage engine refuses writes; the disk may be full or failing',
    );
    this.#space.watch();
  }

  /** Admission waits for the spare log segment that is being prepared. */
  #waitForLogSpace(): void {
    this.#host.log.prepareSpare();
    this.#host.log.settled().then(() => this.schedule(), reportIfBug);
  }

  /** Sends a replica's messages to the stores of their recipients. */
  send(peer: Peer, messages: readonly Message[]): void {
    const addressed: RegionMessage[] = [];
    this.#addressMessages(peer, messages, addressed);
    if (addressed.length > 0) this.#host.transport.send(addressed);
  }

  /** Stops the loop and fails all pending proposals. */
  close(): void {
    this.#failure ??= 'the store is closed';
    this.#failPendingWork(this.#failure);
  }

  /** Resolves at the end of a loop iteration. */
  nextIdle(): Promise<void> {
    return new Promise((resolve) => {
      this.#idleWaiters.push(resolve);
    });
  }

  /** Called at the end of each loop iteration. */
  #notifyIdleWaiters(): void {
    if (this.#idleWaiters.length === 0) return;
    for (const waiter of this.#idleWaiters.splice(0)) waiter();
  }

  #fail(message: string, error: unknown): void {
    if (this.#failure !== undefined) return;
    this.#failure = message;
    this.#failureCause = error instanceof Error ? error : new Error(message);
    this.#host.logger?.fatal({ error: message }, 'the store failed');
    this.#failPendingWork(message);
    this.#host.env.timers.nextTurn(() => {
      for (const peer of this.#host.peers.all()) peer.resign();
    });
    this.#notifyIdleWaiters();
  }

  #failPendingWork(message: string): void {
    for (const part of this.#atomicLogWrites.splice(0)) part.failed(new Error(message));
    for (const peer of this.#host.peers.all()) peer.failPendingRequests(message);
  }
}
