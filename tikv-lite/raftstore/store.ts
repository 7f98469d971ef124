/**
 * The raftstore. It assembles the components of a store, starts and closes them, and provides the services that the
 * replicas need. One loop drives all replicas (`store-loop.ts`).
 *
 * At startup, every replica begins at the newest checkpoint (`checkpoint.ts`) and replays its Raft log from there, even
 * if the storage engine already has later writes. Entries are blind writes, so applying them again gives the same
 * state. Recovery therefore does not depend on which of the later writes the engine persisted before a crash.
 */

import {
  type ActiveFeatures,
  type Env,
  type Key,
  type KeyRange,
  type Logger,
  type PeerId,
  pause,
  type RegionId,
  type StoreId,
  type Tracer,
} from '../../base/index.ts';
import type { Region } from '../../pd/index.ts';
import type { Message, Snapshot } from '../../raft/index.ts';
import type { KvEngine } from '../kv/kv-engine.ts';
import { DAMAGED_ENGINE_MESSAGE, ProposalAdmission } from './admission.ts';
import type { RegionCheckpoint } from './checkpoint.ts';
import { hasNothingApplied, nameOfCheckpoint } from './checkpoint-scope.ts';
import { Checkpointer } from './checkpointer.ts';
import { clearRegionData } from './clear-data.ts';
import { ConsistencyChecker } from './consistency/consistency-checker.ts';
import { DivergedReplicas } from './consistency/diverged-replicas.ts';
import { FlowControl, type ProposalLoad } from './flow-control.ts';
import type { GradualWrites } from './gradual-writes.ts';
import { Inbox } from './inbox.ts';
import type { LargeEntrySupport } from './large-entries.ts';
import {
  MAX_CACHED_LARGE_BYTES,
  MAX_CACHED_LOG_BYTES,
  MAX_EVACUATED_LEADERS,
  SNAPSHOT_BYTES_PER_SECOND,
  TICK_MS,
} from './limits.ts';
import type { LogItem } from './log/log-items.ts';
import type { RaftLog } from './log/raft-log.ts';
import type { Peer } from './peer/peer.ts';
import type { PeerHost } from './peer/peer-host.ts';
import { PeerDestruction } from './peer-destruction.ts';
import { PeerDirectory } from './peer-directory.ts';
import { PeerRegistry } from './peer-registry.ts';
import { RegionChanges } from './region-changes.ts';
import { type RegionAdmin, RegionError, type RegionObserver } from './region-kv.ts';
import { ReplicaClock } from './replica-clock.ts';
import { ByteRateLimiter } from './snapshot/rate-limiter.ts';
import { SnapshotReceiver } from './snapshot/receiving.ts';
import { SnapshotSender } from './snapshot/sending.ts';
import type { StagingArea } from './snapshot/staging.ts';
import { StaleReplicas } from './stale-replicas.ts';
import { StoreError } from './store-error.ts';
import { type HealthObservation, StoreHealth } from './store-health.ts';
import { type AtomicLogWrite, StoreLoop } from './store-loop.ts';
import type { RegionMessage, StoreTransport } from './transport.ts';
import { StoreRecovery } from './unsafe-recovery.ts';

/** What `openStore` puts together. */
export interface StoreDependencies {
  readonly env: Env;
  readonly directory: string;
  readonly storeId: StoreId;
  readonly clusterId: number;
  readonly engine: KvEngine;
  readonly log: RaftLog;
  /** The staging files of incoming snapshots. */
  readonly staging: StagingArea;
  /** The replicas of the newest checkpoint, after interrupted snapshot installations were completed. */
  readonly replicas: readonly RegionCheckpoint[];
  /** The replicas that a consistency check has marked, by region. */
  readonly divergedPeers: ReadonlyMap<RegionId, PeerId>;
  readonly transport: StoreTransport;
  readonly observers: readonly RegionObserver[];
  readonly logger: Logger | undefined;
  readonly maxProposalBytes?: number | undefined;
  readonly largeEntries?: LargeEntrySupport | undefined;
  readonly features: ActiveFeatures;
  readonly releaseLock: () => Promise<void>;
}

export interface StoreStatistics {
  readonly regions: number;
  /** The number of hibernated replicas. */
  readonly hibernatedRegions: number;
  readonly logBytes: number;
  readonly enginePendingBytes: number;
  /** The proposals in flight. */
  readonly proposals: ProposalLoad;
  /** The total number of proposals that flow control has rejected. */
  readonly refusedProposals: number;
  /** Bytes of entries from other stores that are not in the log yet. */
  readonly arrivedBytes: number;
  readonly logWrites: number;
  readonly appliedEntries: number;
}

export class Store implements PeerHost<Peer> {
  readonly storeId: StoreId;
  readonly clusterId: number;
  readonly features: ActiveFeatures;
  readonly reader: KvEngine;
  readonly observers: readonly RegionObserver[];
  readonly #dependencies: StoreDependencies;
  readonly #log: RaftLog;
  readonly #peers = new PeerDirectory<Peer>();
  readonly #clock: ReplicaClock<Peer>;
  readonly #staleReplicas: StaleReplicas<Peer>;
  readonly #destruction: PeerDestruction<Peer>;
  readonly flow: FlowControl;
  readonly health: StoreHealth;
  readonly #loop: StoreLoop<Peer>;
  readonly #sender: SnapshotSender<Peer>;
  readonly #receiver: SnapshotReceiver<Peer>;
  /** Unsafe recovery after other stores are permanently lost. */
  readonly recovery: StoreRecovery<Peer>;
  readonly consistency: ConsistencyChecker;
  readonly diverged: DivergedReplicas;
  readonly checkpointer: Checkpointer;
  readonly admission: ProposalAdmission;
  readonly registry: PeerRegistry;
  readonly changes: RegionChanges;
  readonly #inbox: Inbox;
  #isClosed = false;

  constructor(parts: StoreDependencies) {
    this.#dependencies = parts;
    this.storeId = parts.storeId;
    this.features = parts.features;
    this.clusterId = parts.clusterId;
    this.reader = parts.engine;
    this.observers = parts.observers;
    this.#log = parts.log;
    const { maxProposalBytes } = parts;
    this.flow = new FlowControl({ monotonicMs: () => this.monotonicMs(), log: parts.log, maxProposalBytes });
    this.health = this.#newHealthTracker();
    this.#clock = this.#newClock();
    this.#staleReplicas = this.#newStaleReplicas();
    this.#destruction = this.#newDestruction();
    this.#loop = this.#newLoop();
    this.#sender = this.#newSender();
    this.#receiver = this.#newReceiver();
    this.recovery = this.#newRecovery();
    this.consistency = this.#newConsistencyChecker();
    this.diverged = new DivergedReplicas(
      { health: this.health, logger: parts.logger, write: (operations) => this.#loop.writeToEngine(operations) },
      parts.divergedPeers,
    );
    const shared = {
      ...parts,
      peers: this.#peers,
      loop: this.#loop,
      clock: this.#clock,
      destruction: this.#destruction,
      stale: this.#staleReplicas,
      diverged: this.diverged,
      receiver: this.#receiver,
      flow: this.flow,
      health: this.health,
      isClosed: () => this.#isClosed,
    };
    this.checkpointer = new Checkpointer({ ...shared, timers: parts.env.timers });
    this.admission = new ProposalAdmission({ ...shared, largeEntries: parts.largeEntries });
    this.registry = new PeerRegistry({ ...shared, host: this, sender: this.#sender });
    this.#inbox = new Inbox({ ...shared, registry: this.registry, consistency: this.consistency });
    this.changes = new RegionChanges({ ...shared, registry: this.registry, inbox: this.#inbox });
    const checkpoint = hasNothingApplied(parts.replicas) ? undefined : nameOfCheckpoint(parts.replicas);
    for (const observer of parts.observers) observer.opening?.(parts.engine, checkpoint);
    for (const replica of parts.replicas) this.registry.restore(replica);
    this.#destruction.clearUnclaimed();
    this.#loop.schedule();
  }

  #newHealthTracker(): StoreHealth {
    return new StoreHealth({
      storeId: this.storeId,
      clock: this.#dependencies.env.clock,
      logger: this.#dependencies.logger,
      failure: () => this.failure,
      spaceProblem: () => this.#loop.spaceProblem,
      hasReplica: ({ regionId, peerId }) => this.#peers.get(regionId)?.peerId === peerId,
    });
  }

  #newClock(): ReplicaClock<Peer> {
    return new ReplicaClock<Peer>({
      peers: this.#peers,
      monotonicMs: () => this.monotonicMs(),
      startClock: () => this.#tickLater(),
      send: (messages) => this.#dependencies.transport.send(messages),
      prepare: (stores) => this.#dependencies.transport.prepare?.(stores),
      awaken: (peer) => this.#loop.attend(peer),
      driveMerge: (source) => this.changes.driveMerge(source),
      doubt: (peer) => this.#staleReplicas.ask(peer),
      logQuotaBytes: () => MAX_CACHED_LOG_BYTES + (this.#loop.hasLargeEntry ? MAX_CACHED_LARGE_BYTES : 0),
    });
  }

  #newStaleReplicas(): StaleReplicas<Peer> {
    return new StaleReplicas({
      storeId: this.storeId,
      resident: (regionId) => this.#peers.get(regionId),
      residentsIn: (range) => this.#peers.overlapping(range),
      tombstone: (regionId) => this.#destruction.tombstones.entries.get(regionId),
      send: (messages) => this.#dependencies.transport.send(messages),
      monotonicMs: () => this.monotonicMs(),
      remove: (peer, mergedInto) => this.registry.removeMerged(peer, mergedInto),
    });
  }

  #newDestruction(): PeerDestruction<Peer> {
    const { engine, logger } = this.#dependencies;
    return new PeerDestruction<Peer>({
      engine,
      logger,
      forget: (peer) => this.registry.forget(peer),
      regionsIn: (range) => this.regionsIn(range),
      makeCheckpoint: () => this.checkpointer.run(),
      pause: (ms) => this.pause(ms),
      isOver: () => this.#isStopped(),
    });
  }

  #newLoop(): StoreLoop<Peer> {
    return new StoreLoop<Peer>({
      ...this.#dependencies,
      flow: this.flow,
      health: this.health,
      sendingTo: (storeId) => this.#clock.sent(storeId),
      sender: () => this.#sender,
      receiver: () => this.#receiver,
      peers: () => this.#peers.all(),
      isClosed: () => this.#isClosed,
      beginInstalling: (peer, snapshot, items) => this.changes.beginInstalling(peer, snapshot, items),
      install: (peer, held) => this.changes.install(peer, held),
      groupWritten: () => this.checkpointer.logWritten(),
    });
  }

  #newSender(): SnapshotSender<Peer> {
    const { engine, env, transport, logger } = this.#dependencies;
    return new SnapshotSender<Peer>({
      engine,
      timers: env.timers,
      transport,
      pacer: new ByteRateLimiter(env.clock, env.timers, SNAPSHOT_BYTES_PER_SECOND),
      logger,
      isSettled: () => this.#loop.isSettled,
      wake: (peer) => this.wake(peer),
    });
  }

  #newReceiver(): SnapshotReceiver<Peer> {
    const { engine, env, staging, logger } = this.#dependencies;
    return new SnapshotReceiver<Peer>({
      engine,
      timers: env.timers,
      staging,
      logger,
      checkpoint: () => this.#log.checkpoint,
      peer: (regionId) => this.#peers.get(regionId),
      replicasIn: (range) => this.#peers.overlapping(range),
      isBeingCleared: (range) => this.#destruction.isBeingCleared(range),
      replacedBy: (region) => this.#staleReplicas.replacedBy(region),
      refused: ({ regionId, range, epoch }) => this.#staleReplicas.checkOverlapping(range, regionId, epoch),
      deliver: (message) => this.receive([message]),
      makeCheckpoint: () => this.checkpointer.run(),
      clearData: (range, except) =>
        clearRegionData(engine, range, (part) => this.regionsIn(part).filter((one) => one !== except.region)),
      installed: (peer) => this.changes.installed(peer),
      wake: (peer) => this.wake(peer),
      pause: (ms) => this.pause(ms),
      isOver: () => this.#isStopped(),
    });
  }

  #newRecovery(): StoreRecovery<Peer> {
    return new StoreRecovery<Peer>({
      storeId: this.storeId,
      logger: this.#dependencies.logger,
      replicas: () => this.#peers.all(),
      replica: (regionId) => this.#peers.get(regionId),
      createBlank: (regionId, to) => this.registry.createBlank({ regionId, to }),
      install: (header, chunks) => this.receiveSnapshot(header, chunks),
      remove: (peer) => this.registry.remove(peer, peer.region),
      wake: (peer) => this.wake(peer),
      monotonicMs: () => this.monotonicMs(),
      pause: (ms) => this.pause(ms),
      isOver: () => this.#isStopped(),
    });
  }

  #newConsistencyChecker(): ConsistencyChecker {
    const { env, engine, logger, transport } = this.#dependencies;
    return new ConsistencyChecker({
      env,
      engine,
      logger,
      isSupported: () => this.features.has('consistency-check'),
      peer: (regionId) => this.#peers.get(regionId),
      send: (messages) => transport.send(messages),
      isOver: () => this.#isStopped(),
    });
  }

  region(regionId: RegionId): RegionAdmin | undefined {
    return this.#peers.get(regionId);
  }

  /** The region of this store that a user key belongs to. */
  regionOf(key: Key): RegionAdmin | undefined {
    return this.#peers.atUserKey(key);
  }

  /** The initialized replicas in key order. The list is live. */
  get regions(): readonly RegionAdmin[] {
    return this.#peers.inKeyOrder;
  }

  get engine(): KvEngine {
    return this.#dependencies.engine;
  }

  /** Why the store failed, if it did: a DiskError, or what is wrong with the store itself. Only a restart helps. */
  get failure(): Error | undefined {
    return this.engine.state === 'damaged' ? new StoreError('corrupt', DAMAGED_ENGINE_MESSAGE) : this.#loop.cause;
  }

  /** Returns whether the store is closed or has failed. */
  #isStopped(): boolean {
    return this.#isClosed || this.#loop.failure !== undefined;
  }

  get statistics(): StoreStatistics {
    return {
      regions: this.#peers.size,
      hibernatedRegions: this.#clock.sleepers,
      logBytes: this.#log.usedBytes,
      enginePendingBytes: this.engine.pendingBytes,
      proposals: { count: this.flow.underWay.count, bytes: this.flow.underWay.bytes },
      refusedProposals: this.flow.refusals,
      arrivedBytes: this.flow.arrivedBytes,
      logWrites: this.#loop.logWrites,
      appliedEntries: this.#loop.appliedEntries,
    };
  }

  /** Judges the health of the store, and hands over its leaders if it is unfit. Call it once a second. */
  checkHealth(observation: HealthObservation): void {
    this.health.update(observation);
    if (this.#isStopped()) return;
    this.#loop.checkSpace();
    if (observation.judgesDisk && this.health.needsProbe) this.#probeDisk();
    if (this.health.leaderTrouble === undefined) return;
    let evacuated = 0;
    for (const peer of this.#peers.inKeyOrder) {
      if (peer.leadership.evacuate() && ++evacuated >= MAX_EVACUATED_LEADERS) return;
    }
  }

  /** Writes a hard state again, which changes nothing but measures a sync. */
  #probeDisk(): void {
    if (this.#loop.spaceProblem !== undefined) return;
    const items = (): readonly LogItem[] =>
      this.#peers.inKeyOrder
        .slice(0, 1)
        .map(({ regionId }) => ({ kind: 'hard-state', regionId, hardState: this.#log.region(regionId).hardState }));
    this.#loop.writePart({ items, written: () => undefined, failed: () => undefined });
  }

  /** Messages from other stores. */
  receive(messages: readonly RegionMessage[]): void {
    if (this.#isStopped()) return;
    const responses: RegionMessage[] = [];
    for (const message of messages) this.#loop.guard(() => this.#inbox.receive(message, responses));
    if (responses.length > 0) this.#dependencies.transport.send(responses);
    this.#loop.scheduleIfNeeded();
  }

  neighbour(regionId: RegionId): Peer | undefined {
    return this.#peers.get(regionId);
  }

  block(peer: Peer): void {
    this.#loop.block(peer);
  }

  takeSnapshot(peer: Peer): Snapshot | undefined {
    return this.#sender.take(peer);
  }

  /**
   * Receives a snapshot from another store. Resolves when it is durable and has been passed to Raft. Otherwise it
   * rejects with RegionError ('server-is-busy', 'store-failed') or DiskError, and the sender retries later.
   */
  receiveSnapshot(header: RegionMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const problem = this.#loop.failure ?? (this.#isClosed ? 'the store is closing' : this.#loop.spaceProblem);
    if (problem !== undefined) return Promise.reject(new RegionError('store-failed', header.regionId, problem));
    return this.#receiver.receive(header, chunks);
  }

  pause(ms: number): Promise<void> {
    return pause(this.#dependencies.env.timers, ms);
  }

  regionsIn(range: KeyRange): readonly Region[] {
    return this.#peers.overlapping(range).map(({ region }) => region);
  }

  /** Resolves once every single-voter region leads and has applied its whole log. Rejects if the store fails. */
  async untilServing(): Promise<void> {
    const isServing = (): boolean =>
      this.#peers.inKeyOrder.every((peer) => !peer.published.isSoleVoter || peer.isServing);
    while (!isServing()) {
      const { cause } = this.#loop;
      if (cause !== undefined) throw cause;
      await this.#loop.nextIdle();
    }
  }

  /**
   * Completes pending requests (a leader without a quorum gives up soon), makes a checkpoint so that the next start
   * replays nothing, and closes the files. Later proposals and reads are rejected with 'store-failed'.
   */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.checkpointer.idle.close();
    this.consistency.close();
    this.#loop.schedule();
    while (this.#loop.failure === undefined && this.#isBusy()) await this.#loop.nextIdle();
    await this.gradualWrites.whenApplied(() => this.checkpointer.settled());
    if (this.#loop.failure === undefined && this.engine.state === 'open') await this.checkpointer.runAtShutdown();
    this.#sender.close();
    this.#loop.close();
    await this.#log.close();
    await this.engine.close();
    await this.#dependencies.releaseLock();
  }

  #isBusy(): boolean {
    if (this.#loop.hasWork) return true;
    for (const peer of this.#peers.all()) if (peer.hasUnanswered) return true;
    return false;
  }

  get gradualWrites(): GradualWrites {
    return this.#loop.gradualWrites;
  }

  untilRoomForMany(): Promise<void> | undefined {
    return this.#loop.room.untilFree();
  }

  wake(peer: Peer): void {
    this.#loop.wake(peer);
  }

  send(peer: Peer, message: Message): void {
    this.#loop.send(peer, [message]);
  }

  get tracer(): Tracer | undefined {
    return this.#dependencies.env.tracer;
  }

  monotonicMs(): number {
    return this.#dependencies.env.clock.monotonicMs();
  }

  attentiveMs(): number {
    return this.#clock.attentiveMs;
  }

  silenceOf(storeId: StoreId): number {
    return this.#clock.silenceOf(storeId);
  }

  randomBelow(bound: number): number {
    return this.#dependencies.env.random.below(bound);
  }

  writePart(part: AtomicLogWrite): void {
    this.#loop.writePart(part);
  }

  #tickLater(): void {
    this.#dependencies.env.timers.after(TICK_MS, () => {
      if (this.#loop.failure !== undefined) return;
      let goesOn = true;
      this.#loop.guard(() => {
        goesOn = this.#clock.tick();
        this.#staleReplicas.settle();
      });
      if (this.#isClosed) this.#loop.schedule();
      else this.#loop.scheduleIfNeeded();
      if (goesOn) this.#tickLater();
    });
  }

  rouse(peer: Peer): void {
    this.#clock.rouse(peer);
    this.#loop.schedule();
  }
}
