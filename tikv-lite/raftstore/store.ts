/**
 * The raftstore. It assembles the components of a store, starts and closes them, and provides the services that the
 * replicas need. One loop drives all replicas (`store-loop.ts`).
 *
 * At startup, every replica begins at the newest checkpoint (`checkpoint.ts`) and replays its Raft log from there, even
 * if the storage engine already has later writes. Entries are blind writes, so applying them again gives the same
 * state. Recovery therefore does not depend on which of the later writes the engine persisted before a crash.
 */

import {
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
import type { KvEngine } from '../kv/kv-engine.ts';
import { DAMAGED_ENGINE_MESSAGE, ProposalAdmission } from './admission.ts';
import type { RegionCheckpoint } from './checkpoint.ts';
import { hasNothingApplied, nameOfCheckpoint } from './checkpoint-scope.ts';
import { Checkpointer } from './checkpointer.ts';
import { ConsistencyChecker } from './consistency/consistency-checker.ts';
import { DivergedReplicas } from './consistency/diverged-replicas.ts';
import { FlowControl, type ProposalLoad } from './flow-control.ts';
import { Inbox } from './inbox.ts';
import { MAX_EVACUATED_LEADERS } from './limits.ts';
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
import { SnapshotReceiver } from './snapshot/receiving.ts';
import { SnapshotSender } from './snapshot/sending.ts';
import type { StagingArea } from './snapshot/staging.ts';
import { StaleReplicas } from './stale-replicas.ts';
import type { StoreContext } from './store-context.ts';
import { StoreError } from './store-error.ts';
import { type HealthObservation, StoreHealth } from './store-health.ts';
import { StoreLoop } from './store-loop.ts';
import type { TableTraffic } from './table-traffic.ts';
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
  readonly traffic?: TableTraffic | undefined;
  readonly logger: Logger | undefined;
  readonly maxProposalBytes?: number | undefined;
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

export class Store implements StoreContext, PeerHost<Peer> {
  readonly storeId: StoreId;
  readonly clusterId: number;
  readonly env: Env;
  readonly directory: string;
  readonly engine: KvEngine;
  readonly log: RaftLog;
  readonly transport: StoreTransport;
  readonly logger: Logger | undefined;
  readonly observers: readonly RegionObserver[];
  readonly traffic: TableTraffic | undefined;
  readonly peers = new PeerDirectory();
  readonly clock: ReplicaClock;
  readonly stale: StaleReplicas = new StaleReplicas(this);
  readonly destruction: PeerDestruction = new PeerDestruction(this);
  readonly flow: FlowControl;
  readonly health: StoreHealth;
  readonly loop: StoreLoop;
  readonly sender: SnapshotSender;
  readonly receiver: SnapshotReceiver;
  /** Unsafe recovery after other stores are permanently lost. */
  readonly recovery: StoreRecovery = new StoreRecovery(this);
  readonly consistency: ConsistencyChecker;
  readonly diverged: DivergedReplicas;
  readonly checkpointer: Checkpointer;
  readonly admission: ProposalAdmission;
  readonly registry: PeerRegistry = new PeerRegistry(this);
  readonly changes: RegionChanges = new RegionChanges(this);
  readonly inbox: Inbox = new Inbox(this);
  readonly #releaseLock: () => Promise<void>;
  #isClosed = false;

  constructor(parts: StoreDependencies) {
    this.storeId = parts.storeId;
    this.clusterId = parts.clusterId;
    this.env = parts.env;
    this.directory = parts.directory;
    this.engine = parts.engine;
    this.transport = parts.transport;
    this.logger = parts.logger;
    this.#releaseLock = parts.releaseLock;
    this.observers = parts.observers;
    this.traffic = parts.traffic;
    this.log = parts.log;
    const { maxProposalBytes } = parts;
    this.flow = new FlowControl({ monotonicMs: () => this.monotonicMs(), log: parts.log, maxProposalBytes });
    this.health = new StoreHealth({
      storeId: this.storeId,
      clock: this.env.clock,
      logger: this.logger,
      failure: () => this.failure,
      spaceProblem: () => this.loop.spaceProblem,
      hasReplica: ({ regionId, peerId }) => this.peers.get(regionId)?.peerId === peerId,
    });
    this.clock = new ReplicaClock(this);
    this.loop = new StoreLoop(this);
    this.sender = new SnapshotSender(this);
    this.receiver = new SnapshotReceiver(this, parts.staging);
    this.consistency = new ConsistencyChecker(this);
    this.diverged = new DivergedReplicas(this, parts.divergedPeers);
    this.checkpointer = new Checkpointer(this);
    this.admission = new ProposalAdmission(this);
    const checkpoint = hasNothingApplied(parts.replicas) ? undefined : nameOfCheckpoint(parts.replicas);
    for (const observer of parts.observers) observer.opening?.(parts.engine, checkpoint);
    for (const replica of parts.replicas) this.registry.restore(replica);
    this.destruction.clearOrphanedRanges();
    this.loop.schedule();
  }

  region(regionId: RegionId): RegionAdmin | undefined {
    return this.peers.get(regionId);
  }

  /** The region of this store that a user key belongs to. */
  regionOf(key: Key): RegionAdmin | undefined {
    return this.peers.atUserKey(key);
  }

  /** The initialized replicas in key order. The list is live. */
  get regions(): readonly RegionAdmin[] {
    return this.peers.inKeyOrder;
  }

  /** Why the store failed, if it did: a DiskError, or what is wrong with the store itself. Only a restart helps. */
  get failure(): Error | undefined {
    return this.engine.state === 'damaged' ? new StoreError('corrupt', DAMAGED_ENGINE_MESSAGE) : this.loop.cause;
  }

  isClosed(): boolean {
    return this.#isClosed;
  }

  isStopped(): boolean {
    return this.#isClosed || this.loop.failure !== undefined;
  }

  get statistics(): StoreStatistics {
    return {
      regions: this.peers.size,
      hibernatedRegions: this.clock.hibernatedCount,
      logBytes: this.log.usedBytes,
      enginePendingBytes: this.engine.pendingBytes,
      proposals: { count: this.flow.underWay.count, bytes: this.flow.underWay.bytes },
      refusedProposals: this.flow.refusals,
      arrivedBytes: this.flow.unloggedReceivedBytes,
      logWrites: this.loop.logWrites,
      appliedEntries: this.loop.appliedEntries,
    };
  }

  /** Judges the health of the store, and hands over its leaders if it is unfit. Call it once a second. */
  checkHealth(observation: HealthObservation): void {
    this.health.update(observation);
    if (this.isStopped()) return;
    this.loop.checkSpace();
    if (observation.judgesDisk && this.health.needsProbe) this.#probeDisk();
    if (this.health.leaderHealthProblem === undefined) return;
    let evacuated = 0;
    for (const peer of this.peers.inKeyOrder) {
      if (peer.leadership.evacuate() && ++evacuated >= MAX_EVACUATED_LEADERS) return;
    }
  }

  /** Writes a hard state again, which changes nothing but measures a sync. */
  #probeDisk(): void {
    if (this.loop.spaceProblem !== undefined) return;
    const items = (): readonly LogItem[] =>
      this.peers.inKeyOrder
        .slice(0, 1)
        .map(({ regionId }) => ({ kind: 'hard-state', regionId, hardState: this.log.region(regionId).hardState }));
    this.loop.writeAtomically({ items, written: () => undefined, failed: () => undefined });
  }

  /** Messages from other stores. */
  receive(messages: readonly RegionMessage[]): void {
    if (this.isStopped()) return;
    const responses: RegionMessage[] = [];
    for (const message of messages) this.loop.runOrFailStore(() => this.inbox.receive(message, responses));
    if (responses.length > 0) this.transport.send(responses);
    this.loop.scheduleIfNeeded();
  }

  /**
   * Receives a snapshot from another store. Resolves when it is durable and has been passed to Raft. Otherwise it
   * rejects with RegionError ('server-is-busy', 'store-failed') or DiskError, and the sender retries later.
   */
  receiveSnapshot(header: RegionMessage, chunks: AsyncIterable<Uint8Array>): Promise<void> {
    const problem = this.loop.failure ?? (this.#isClosed ? 'the store is closing' : this.loop.spaceProblem);
    if (problem !== undefined) return Promise.reject(new RegionError('store-failed', header.regionId, problem));
    return this.receiver.receive(header, chunks);
  }

  pause(ms: number): Promise<void> {
    return pause(this.env.timers, ms);
  }

  regionsIn(range: KeyRange): readonly Region[] {
    return this.peers.overlapping(range).map(({ region }) => region);
  }

  /** Resolves once every single-voter region leads and has applied its whole log. Rejects if the store fails. */
  async untilServing(): Promise<void> {
    const isServing = (): boolean =>
      this.peers.inKeyOrder.every((peer) => !peer.published.isSoleVoter || peer.isServing);
    while (!isServing()) {
      const { cause } = this.loop;
      if (cause !== undefined) throw cause;
      await this.loop.nextIdle();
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
    this.loop.schedule();
    while (this.loop.failure === undefined && this.#isBusy()) await this.loop.nextIdle();
    await this.checkpointer.waitUntilIdle();
    if (this.loop.failure === undefined && this.engine.state === 'open') await this.checkpointer.runAtShutdown();
    this.sender.close();
    this.loop.close();
    await this.log.close();
    await this.engine.close();
    await this.#releaseLock();
  }

  #isBusy(): boolean {
    return this.loop.hasWork || [...this.peers.all()].some((peer) => peer.hasUnanswered);
  }

  wake(peer: Peer): void {
    this.loop.wake(peer);
  }

  get tracer(): Tracer | undefined {
    return this.env.tracer;
  }

  monotonicMs(): number {
    return this.env.clock.monotonicMs();
  }

  randomBelow(bound: number): number {
    return this.env.random.below(bound);
  }

  wakeFromHibernation(peer: Peer): void {
    this.clock.wakeFromHibernation(peer);
    this.loop.schedule();
  }
}
