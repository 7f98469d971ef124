/**
 * The raftstore. It owns the replicas of a store, creates, changes and destroys them, and provides the services that
 * they need. One loop drives all replicas (`store-loop.ts`).
 *
 * At startup, every replica begins at the newest checkpoint (`checkpoint.ts`) and replays its Raft log from there, even
 * if the storage engine already has later writes. Entries are blind writes, so applying them again gives the same
 * state. Recovery therefore does not depend on which of the later writes the engine persisted before a crash.
 */

import {
  type ActiveFeatures,
  assert,
  defined,
  type Env,
  type Key,
  type KeyRange,
  type Logger,
  MIN_KEY,
  type PeerId,
  pause,
  type RegionId,
  type StoreId,
  type Tracer,
} from '../../base/index.ts';
import type { Region } from '../../pd/index.ts';
import { type EntryId, entriesSize, type Message, type Snapshot } from '../../raft/index.ts';
import type { KvEngine } from '../kv/kv-engine.ts';
import type { ComputeHashCommand } from './admin-codec.ts';
import type { RegionCheckpoint } from './checkpoint.ts';
import {
  type CompletedCheckpoint,
  captureReplicas,
  completeCheckpoint,
  isFresh,
  nameOfCheckpoint,
} from './checkpoint-scope.ts';
import { Checkpointer, type CheckpointHost, type GroupPart } from './checkpointer.ts';
import { clearRegionData } from './clear-data.ts';
import type { ProposedCommand } from './command-codec.ts';
import { ConsistencyChecker } from './consistency/consistency-checker.ts';
import { DivergedReplicas } from './consistency/diverged-replicas.ts';
import { makesRoom } from './disk-space.ts';
import { FlowControl, type ProposalLoad, type Refusal } from './flow-control.ts';
import type { GradualWrites } from './gradual-writes.ts';
import { IdleCheckpoint } from './idle-checkpoint.ts';
import { expectedEntryLimit, type LargeEntrySupport, refusalBySize } from './large-entries.ts';
import {
  MAX_CACHED_LARGE_BYTES,
  MAX_CACHED_LOG_BYTES,
  MAX_ENTRY_BYTES,
  MAX_EVACUATED_LEADERS,
  MAX_HELD_MESSAGES,
  MAX_LOG_SEGMENTS,
  MERGE_TRANSFER_TICKS,
  SNAPSHOT_BYTES_PER_SECOND,
  TICK_MS,
} from './limits.ts';
import type { LogItem } from './log/log-items.ts';
import type { RaftLog } from './log/raft-log.ts';
import { hasPassed, sameEpoch } from './merging.ts';
import { answerTo, routeMessage } from './message-routing.ts';
import { Peer } from './peer/peer.ts';
import type { PeerHost } from './peer/peer-host.ts';
import { PeerDestruction } from './peer-destruction.ts';
import { PeerDirectory } from './peer-directory.ts';
import { applyStateWrite, INITIAL_INDEX, INITIAL_TERM } from './region.ts';
import { type RegionAdmin, RegionError, type RegionErrorKind, type RegionObserver } from './region-kv.ts';
import { ReplicaClock } from './replica-clock.ts';
import { ByteRateLimiter } from './snapshot/rate-limiter.ts';
import { SnapshotReceiver } from './snapshot/receiving.ts';
import { SnapshotSender } from './snapshot/sending.ts';
import type { StagingArea } from './snapshot/staging.ts';
import type { CheckedRegion } from './split-checker.ts';
import { StaleReplicas } from './stale-replicas.ts';
import { StoreError } from './store-error.ts';
import { type HealthObservation, StoreHealth } from './store-health.ts';
import { StoreLoop } from './store-loop.ts';
import type { RegionMessage, StoreTransport } from './transport.ts';
import { StoreRecovery } from './unsafe-recovery.ts';

/** What `openStore` puts together. */
export interface StoreParts {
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

const DAMAGED = 'an SSTable of the engine is damaged; the log says which';

export class Store implements PeerHost<Peer>, CheckpointHost {
  readonly storeId: StoreId;
  readonly clusterId: number;
  readonly features: ActiveFeatures;
  readonly reader: KvEngine;
  readonly observers: readonly RegionObserver[];
  readonly #parts: StoreParts;
  readonly #log: RaftLog;
  readonly #peers = new PeerDirectory<Peer>();
  readonly #clock: ReplicaClock<Peer>;
  readonly #stale: StaleReplicas<Peer>;
  readonly #destruction: PeerDestruction<Peer>;
  /** Messages held for replicas that a split is about to create. The oldest are dropped first. */
  #held: RegionMessage[] = [];
  readonly flow: FlowControl;
  readonly health: StoreHealth;
  readonly #loop: StoreLoop<Peer>;
  readonly #checkpointer = new Checkpointer(this);
  readonly #sender: SnapshotSender<Peer>;
  readonly #receiver: SnapshotReceiver<Peer>;
  readonly #idleCheckpoint: IdleCheckpoint;
  /** Unsafe recovery after other stores are permanently lost. */
  readonly recovery: StoreRecovery<Peer>;
  readonly consistency: ConsistencyChecker;
  readonly #diverged: DivergedReplicas;
  #checkpointTriedIn = 0;
  #isClosed = false;

  constructor(parts: StoreParts) {
    this.#parts = parts;
    this.storeId = parts.storeId;
    this.features = parts.features;
    this.clusterId = parts.clusterId;
    this.reader = parts.engine;
    this.observers = parts.observers;
    this.#log = parts.log;
    const { maxProposalBytes } = parts;
    this.flow = new FlowControl({ monotonicMs: () => this.monotonicMs(), log: parts.log, maxProposalBytes });
    this.health = this.#newHealth();
    this.#clock = this.#newClock();
    this.#stale = this.#newStaleReplicas();
    this.#destruction = this.#newDestruction();
    this.#loop = this.#newLoop();
    this.#sender = this.#newSender();
    this.#receiver = this.#newReceiver();
    this.#idleCheckpoint = new IdleCheckpoint({
      timers: parts.env.timers,
      writtenBytes: () => parts.log.writtenBytes,
      makeCheckpoint: () => this.#checkpointNow(),
    });
    this.recovery = this.#newRecovery();
    this.consistency = this.#newConsistencyChecker();
    this.#diverged = new DivergedReplicas(
      { health: this.health, logger: parts.logger, write: (operations) => this.#loop.writeToEngine(operations) },
      parts.divergedPeers,
    );
    const checkpoint = isFresh(parts.replicas) ? undefined : nameOfCheckpoint(parts.replicas);
    for (const observer of parts.observers) observer.opening?.(parts.engine, checkpoint);
    for (const replica of parts.replicas) this.#revive(replica);
    this.#destruction.clearUnclaimed();
    this.#loop.schedule();
  }

  #newHealth(): StoreHealth {
    return new StoreHealth({
      storeId: this.storeId,
      clock: this.#parts.env.clock,
      logger: this.#parts.logger,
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
      send: (messages) => this.#parts.transport.send(messages),
      prepare: (stores) => this.#parts.transport.prepare?.(stores),
      awaken: (peer) => this.#loop.attend(peer),
      driveMerge: (source) => this.#driveMerge(source),
      doubt: (peer) => this.#stale.ask(peer),
      logQuotaBytes: () => MAX_CACHED_LOG_BYTES + (this.#loop.hasLargeEntry ? MAX_CACHED_LARGE_BYTES : 0),
    });
  }

  #newStaleReplicas(): StaleReplicas<Peer> {
    return new StaleReplicas({
      storeId: this.storeId,
      resident: (regionId) => this.#peers.get(regionId),
      residentsIn: (range) => this.#peers.overlapping(range),
      tombstone: (regionId) => this.#destruction.tombstones.entries.get(regionId),
      send: (messages) => this.#parts.transport.send(messages),
      monotonicMs: () => this.monotonicMs(),
      remove: (peer, mergedInto) => this.#removeStale(peer, mergedInto),
    });
  }

  #newDestruction(): PeerDestruction<Peer> {
    const { engine, logger } = this.#parts;
    return new PeerDestruction<Peer>({
      engine,
      logger,
      forget: (peer) => this.#forget(peer),
      regionsIn: (range) => this.regionsIn(range),
      makeCheckpoint: () => this.#checkpointer.run(),
      pause: (ms) => this.pause(ms),
      isOver: () => this.#isOver(),
    });
  }

  #newLoop(): StoreLoop<Peer> {
    return new StoreLoop<Peer>({
      ...this.#parts,
      flow: this.flow,
      health: this.health,
      sendingTo: (storeId) => this.#clock.sent(storeId),
      sender: () => this.#sender,
      receiver: () => this.#receiver,
      peers: () => this.#peers.all(),
      isClosed: () => this.#isClosed,
      beginInstalling: (peer, snapshot, items) => this.#beginInstalling(peer, snapshot, items),
      install: (peer, held) => this.#install(peer, held),
      groupWritten: () => this.#maybeCheckpoint(),
    });
  }

  #newSender(): SnapshotSender<Peer> {
    const { engine, env, transport, logger } = this.#parts;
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
    const { engine, env, staging, logger } = this.#parts;
    return new SnapshotReceiver<Peer>({
      engine,
      timers: env.timers,
      staging,
      logger,
      checkpoint: () => this.#log.checkpoint,
      peer: (regionId) => this.#peers.get(regionId),
      replicasIn: (range) => this.#peers.overlapping(range),
      isBeingCleared: (range) => this.#destruction.isBeingCleared(range),
      replacedBy: (region) => this.#stale.replacedBy(region),
      refused: ({ regionId, range, epoch }) => this.#stale.askWhoeverHolds(range, regionId, epoch),
      deliver: (message) => this.receive([message]),
      makeCheckpoint: () => this.#checkpointer.run(),
      clearData: (range, except) =>
        clearRegionData(engine, range, (part) => this.regionsIn(part).filter((one) => one !== except.region)),
      installed: (peer) => this.#installed(peer),
      wake: (peer) => this.wake(peer),
      pause: (ms) => this.pause(ms),
      isOver: () => this.#isOver(),
    });
  }

  #newRecovery(): StoreRecovery<Peer> {
    return new StoreRecovery<Peer>({
      storeId: this.storeId,
      logger: this.#parts.logger,
      replicas: () => this.#peers.all(),
      replica: (regionId) => this.#peers.get(regionId),
      createBlank: (regionId, to) => this.#createBlank({ regionId, to }),
      install: (header, chunks) => this.receiveSnapshot(header, chunks),
      remove: (peer) => this.removePeer(peer, peer.region),
      wake: (peer) => this.wake(peer),
      monotonicMs: () => this.monotonicMs(),
      pause: (ms) => this.pause(ms),
      isOver: () => this.#isOver(),
    });
  }

  #newConsistencyChecker(): ConsistencyChecker {
    const { env, engine, logger, transport } = this.#parts;
    return new ConsistencyChecker({
      env,
      engine,
      logger,
      isSupported: () => this.features.has('consistency-check'),
      peer: (regionId) => this.#peers.get(regionId),
      send: (messages) => transport.send(messages),
      isOver: () => this.#isOver(),
    });
  }

  /** Restores a replica or a tombstone from the checkpoint. */
  #revive({ state, region, peerId, index, term, merge, mergedInto, installedVersion = 0 }: RegionCheckpoint): void {
    const { regionId } = region;
    if (state === 'tombstone') {
      this.#destruction.tombstones.set(regionId, {
        region,
        peerId,
        applied: { index, term },
        mergedInto,
        installedVersion,
      });
      return;
    }
    const own = region.peers.find((peer) => peer.peerId === peerId);
    assert(own !== undefined, `replica ${peerId} is a member of region ${regionId}`);
    const log = this.#log.region(regionId);
    const applied = { index, term };
    this.#addPeer(new Peer(this, { own, region, log, applied, merge, installedVersion, isNewborn: false }));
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

  /** For the split checker. */
  get checkedRegions(): readonly CheckedRegion[] {
    return this.#peers.inKeyOrder;
  }

  get engine(): KvEngine {
    return this.#parts.engine;
  }

  /** Why the store failed, if it did: a DiskError, or what is wrong with the store itself. Only a restart helps. */
  get failure(): Error | undefined {
    return this.engine.state === 'damaged' ? new StoreError('corrupt', DAMAGED) : this.#loop.cause;
  }

  /** Returns whether the store is closed or has failed. */
  #isOver(): boolean {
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
    if (this.#isOver()) return;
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
    if (this.#isOver()) return;
    const answers: RegionMessage[] = [];
    for (const message of messages) this.#loop.guard(() => this.#arrive(message, answers));
    if (answers.length > 0) this.#parts.transport.send(answers);
    this.#loop.scheduleIfNeeded();
  }

  #arrive(message: RegionMessage, answers: RegionMessage[]): void {
    const { regionId, to } = message;
    if (to.storeId !== this.storeId) return;
    this.#clock.heard(message.from.storeId);
    if (message.health !== undefined) this.health.heard(message.from.storeId, message.health);
    const resident = this.#peers.get(regionId);
    const tombstone = this.#destruction.tombstones.entries.get(regionId);
    const verdict = routeMessage(message, {
      resident,
      tombstone,
      isLeaving: this.#destruction.isLeaving(regionId),
      hasLog: this.#log.isFounded(regionId),
      isCovered: () =>
        this.#peers.overlapping(message.range).some((peer) => !this.#stale.isPartOf(peer, regionId, message.epoch)),
    });
    if (verdict === 'deliver' && resident !== undefined) this.#deliver(resident, message);
    else if (verdict === 'create') this.#deliver(this.#createBlank(message), message);
    else if (verdict === 'hold') this.#hold(message);
    else if (verdict === 'remove-own' && resident !== undefined) this.#removeOutdated(resident, message);
    else if (verdict === 'note-members' && resident !== undefined) {
      if (message.committed !== undefined) resident.raft.learnCommitted(message.committed);
      this.#stale.noteMembers(resident, message);
    } else if (verdict === 'note-merged' && resident !== undefined && message.mergeTarget !== undefined) {
      this.#stale.noteMerged(resident, message.mergeTarget);
    } else {
      const answer = answerTo(
        verdict,
        message,
        resident && { region: resident.region, applied: resident.applier.last },
        tombstone,
      );
      if (answer !== undefined) answers.push(answer);
    }
    if (resident === undefined && verdict !== 'create') {
      this.#stale.noteAbsent(message);
      this.#stale.askWhoeverHolds(message.range, regionId, message.epoch);
    }
  }

  /** Removes a stale replica. An uninitialized one leaves no tombstone, so a later leader can create it again. */
  #removeOutdated(resident: Peer, { to, committed }: RegionMessage): void {
    if (!resident.isReplayed) return;
    if (resident.isInitialised || to.peerId > resident.peerId) this.removePeer(resident, resident.region, committed);
    else {
      resident.remove();
      this.#forget(resident);
    }
  }

  #removeStale(peer: Peer, mergedInto: Region): void {
    this.#destruction.end(peer, { region: peer.region, mergedInto, clearsData: true });
    for (const observer of this.observers) observer.removed?.(peer.regionId);
  }

  #deliver(peer: Peer, arrived: RegionMessage): void {
    const { from, message } = arrived;
    peer.published.cache.meet(from, peer.region.peers);
    this.#clock.heed(peer, arrived);
    if (arrived.signal === 'replica-hash') this.consistency.receive(arrived);
    if (message === undefined || this.#lacksRoomFor(message) || !this.flow.takesEntries(message)) return;
    peer.raft.step(message);
    this.#loop.attend(peer);
  }

  /** A follower with a full disk drops the entries that do not fit into its log, because a failed write would stop it. */
  #lacksRoomFor({ type, entries }: Message): boolean {
    if (type !== 'MsgApp' || this.#log.spareFailure === undefined) return false;
    return (
      entries.some(({ data }) => data.length > 0) && entriesSize(entries) + this.flow.arrivedBytes > this.#log.roomBytes
    );
  }

  /** Creates an uninitialized replica, to which its leader will send a snapshot. */
  #createBlank({ regionId, to }: Pick<RegionMessage, 'regionId' | 'to'>): Peer {
    const log = this.#log.region(regionId);
    const region: Region = { regionId, range: { start: MIN_KEY }, epoch: { confVer: 0, version: 0 }, peers: [] };
    const applied = { index: 0, term: 0 };
    const peer = new Peer(this, { own: to, region, log, applied, isNewborn: log.hardState.term === 0 });
    this.#addPeer(peer);
    return peer;
  }

  #hold(message: RegionMessage): void {
    this.#held.push(message);
    if (this.#held.length > MAX_HELD_MESSAGES) this.#held.splice(0, MAX_HELD_MESSAGES / 2);
  }

  #addPeer(peer: Peer): void {
    this.#diverged.restore(peer);
    this.#peers.add(peer);
    this.#loop.add(peer);
    this.#clock.note(peer);
  }

  membersChanged(peer: Peer, region: Region): void {
    this.#peers.move([], () => peer.publish(region));
    this.#rememberCommit(peer);
    this.#clock.note(peer);
    for (const observer of this.observers) observer.changed?.(peer);
  }

  /**
   * Persists the commit index. A replica that forgot a membership change in a crash would need the votes of removed
   * members.
   */
  #rememberCommit(peer: Peer): void {
    this.#loop.remember(peer);
  }

  regionSplit(parent: Peer, parts: readonly Region[]): void {
    const own = defined(parts.at(-1), 'a split has parts');
    this.#peers.move([parent], () => parent.publish(own));
    const peers: Peer[] = [];
    for (const part of parts) {
      const peer = part === own ? parent : this.#createChild(part);
      if (peer !== undefined) peers.push(peer);
    }
    for (const peer of peers) this.#diverged.inherit(parent, peer);
    this.#rememberCommit(parent);
    for (const observer of this.observers) {
      observer.split?.(parent, peers);
      observer.changed?.(parent);
    }
    this.#tellOfCommit(parent);
    for (const peer of peers) {
      if (peer === parent) continue;
      if (parent.isLeader) peer.raft.campaignAfterSplit();
      const waiting = this.#held.filter(({ regionId }) => regionId === peer.regionId);
      this.#held = this.#held.filter(({ regionId }) => regionId !== peer.regionId);
      for (const message of waiting) if (message.to.peerId === peer.peerId) this.#deliver(peer, message);
    }
  }

  /**
   * Broadcasts the commit index at once, because the new regions cannot elect leaders until the followers have split
   * too.
   */
  #tellOfCommit(parent: Peer): void {
    if (!parent.raft.hasUnsentCommit) return;
    parent.raft.announceCommit();
    this.#loop.wake(parent);
  }

  /**
   * Creates the replica of a region that a split produced, unless it was already removed. Its log begins at the same
   * fixed point as on every store. A vote cast by an earlier uninitialized replica is preserved.
   */
  #createChild(region: Region): Peer | undefined {
    const { regionId } = region;
    const own = defined(
      region.peers.find(({ storeId }) => storeId === this.storeId),
      'a part has a replica where its parent has one',
    );
    const tombstone = this.#destruction.tombstones.entries.get(regionId);
    if (tombstone !== undefined && tombstone.peerId >= own.peerId) return undefined;
    const blank = this.#peers.get(regionId);
    if (blank !== undefined) {
      assert(!blank.isInitialised, `region ${regionId} is split off twice`);
      this.#forget(blank);
      blank.remove();
    }
    const log = this.#log.region(regionId);
    const isNewborn = log.lastIndex === 0;
    if (isNewborn) {
      const { term, vote } = log.hardState;
      log.truncate(INITIAL_INDEX, INITIAL_TERM);
      log.hardState = {
        term: Math.max(term, INITIAL_TERM),
        vote: term > INITIAL_TERM ? vote : 0,
        commit: INITIAL_INDEX,
      };
      const { hardState } = log;
      this.#loop.writeFirst([
        { kind: 'truncated', regionId, index: INITIAL_INDEX, term: INITIAL_TERM },
        { kind: 'hard-state', regionId, hardState },
      ]);
    }
    const applied = { index: INITIAL_INDEX, term: INITIAL_TERM };
    const peer = new Peer(this, { own, region, log, applied, isNewborn: isNewborn && blank === undefined });
    this.#addPeer(peer);
    return peer;
  }

  neighbour(regionId: RegionId): Peer | undefined {
    return this.#peers.get(regionId);
  }

  block(peer: Peer): void {
    this.#loop.block(peer);
  }

  computeHash(peer: Peer, region: Region, command: ComputeHashCommand, isExact: boolean): void {
    this.consistency.computeHash(peer, region, command, isExact);
  }

  markDiverged(peer: Peer): void {
    this.#diverged.mark(peer);
  }

  mergePrepared(source: Peer): void {
    this.#clock.note(source);
    this.#driveMerge(source);
  }

  /**
   * Advances a merge. If the target leads here, it commits the merge. If the source leads here and the target's log has
   * passed the point where it could have merged, the source rolls back. If that cannot be determined here, leadership
   * moves to another store, and the other members are asked whether the merge is already done.
   */
  #driveMerge(source: Peer): void {
    const mergeState = source.merging.state;
    if (mergeState === undefined) return;
    const expected = mergeState.target;
    const target = this.#peers.get(expected.regionId);
    if (target !== undefined && sameEpoch(target.epoch, expected.epoch)) {
      target.merging.commit(source);
      this.#bringTogether(source, target);
      return;
    }
    const end = this.#destruction.tombstones.entries.get(expected.regionId);
    const witness =
      target === undefined
        ? end && { epoch: end.region.epoch, installedVersion: end.installedVersion }
        : { epoch: target.epoch, installedVersion: target.installation.version };
    if (witness !== undefined && hasPassed(expected.epoch, source.epoch, witness)) source.merging.rollBack();
    else if (this.#clock.ticks % MERGE_TRANSFER_TICKS === 0) {
      this.#stale.ask(source);
      source.leadership.transferToAny();
    }
  }

  /**
   * Moves the source's leader to the store of the target's leader, which builds CommitMerge from the local source
   * replica. That replica may have released entries that others lacked, and only a leader knows whether they have them
   * by now. If the local leader cannot supply them, another member may.
   */
  #bringTogether(source: Peer, target: Peer): void {
    if (!source.isLeader || this.#clock.ticks % MERGE_TRANSFER_TICKS !== 0) return;
    const leaderStore = target.leader?.storeId;
    if (leaderStore !== this.storeId || source.merging.missingEntries() === undefined)
      source.leadership.transferToAny(leaderStore);
  }

  regionMerged(source: Peer, target: Peer, region: Region): void {
    const { regionId } = source;
    this.#destruction.end(source, { region: source.region, mergedInto: region, clearsData: false });
    this.#peers.move([target], () => target.publish(region));
    this.#diverged.inherit(source, target);
    for (const observer of this.observers) {
      observer.merged?.(regionId, target);
      observer.changed?.(target);
      observer.removed?.(regionId);
    }
  }

  removePeer(peer: Peer, region: Region, committed?: EntryId): void {
    if (peer.isRemoved) return;
    const { regionId, isInitialised } = peer;
    this.#destruction.end(peer, { region, committed, clearsData: isInitialised });
    if (isInitialised) for (const observer of this.observers) observer.removed?.(regionId);
  }

  #forget(peer: Peer): void {
    this.#peers.remove(peer);
    this.#loop.forget(peer);
    this.#clock.forget(peer);
    this.#sender.forget(peer);
    this.#receiver.forget(peer);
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

  #beginInstalling(peer: Peer, snapshot: Snapshot, items: LogItem[]): void {
    const { replica, replacing } = this.#receiver.begin(peer, snapshot);
    const replaced: RegionCheckpoint[] = [];
    for (const [other, mergedInto] of replacing) {
      const { region, regionId } = other;
      replaced.push({ ...other.checkpoint, state: 'tombstone', merge: undefined, region, mergedInto });
      this.#destruction.end(other, { region, mergedInto, isReplaced: true, clearsData: true });
      for (const observer of this.observers) observer.removed?.(regionId);
    }
    peer.installation.begin(replica);
    items.push({ kind: 'applying', replica, replaced });
  }

  #install(peer: Peer, held: readonly Message[]): void {
    const { region } = peer.checkpoint;
    const formerRange = peer.isInitialised ? peer.region.range : undefined;
    this.#peers.move([peer], () => peer.publish(region));
    peer.installation.hold(held);
    this.#receiver.install(peer, formerRange);
  }

  #installed(peer: Peer): void {
    const applied = peer.applier.last;
    this.#loop.writeToEngine([applyStateWrite(peer.regionId, applied)]);
    this.#loop.send(peer, peer.installation.end());
    this.#parts.logger?.info({ regionId: peer.regionId, index: applied.index }, 'a snapshot was applied');
    for (const observer of this.observers) {
      observer.restored?.(peer);
      observer.changed?.(peer);
    }
    this.wake(peer);
  }

  pause(ms: number): Promise<void> {
    return pause(this.#parts.env.timers, ms);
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
    this.#idleCheckpoint.close();
    this.consistency.close();
    this.#loop.schedule();
    while (this.#loop.failure === undefined && this.#isBusy()) await this.#loop.nextIdle();
    await this.gradualWrites.whenApplied(() => this.#checkpointer.settled());
    if (this.#loop.failure === undefined && this.engine.state === 'open') await this.#checkpointAtEnd();
    this.#sender.close();
    this.#loop.close();
    await this.#log.close();
    await this.engine.close();
    await this.#parts.releaseLock();
  }

  #isBusy(): boolean {
    if (this.#loop.hasWork) return true;
    for (const peer of this.#peers.all()) if (peer.hasUnanswered) return true;
    return false;
  }

  refusal(region: Region, entryBytes: number, load: ProposalLoad, command: ProposedCommand): Refusal | undefined {
    const { failure } = this.#loop;
    if (failure !== undefined) return { kind: 'store-failed', message: failure };
    if (this.#isClosed) return { kind: 'store-failed', message: 'the store is closing' };
    if (this.engine.state === 'damaged') return { kind: 'store-failed', message: DAMAGED };
    const tooLarge = refusalBySize(entryBytes, this.#ordinaryEntryBytes(), this.#parts.largeEntries);
    if (tooLarge !== undefined) return tooLarge;
    const full = this.#loop.spaceProblem ?? this.health.fullFollowersProblem(region);
    const isHelp = makesRoom(command, this.engine.state) && entryBytes <= this.#log.roomBytes / 8;
    if (full === undefined || isHelp) return this.flow.refusal(entryBytes, load);
    if (!this.health.hasMajorityWithSpace(region)) return { kind: 'disk-full', message: full };
    // The client retries while another replica takes over.
    return { kind: 'server-is-busy', message: full, details: { backOffMs: TICK_MS } };
  }

  /** Returns the size up to which every store accepts an entry. */
  #ordinaryEntryBytes(): number {
    return Math.min(MAX_ENTRY_BYTES, this.#log.maxEntryBytes);
  }

  maxEntryBytes(): number {
    return expectedEntryLimit(this.#ordinaryEntryBytes(), this.#parts.largeEntries);
  }

  get gradualWrites(): GradualWrites {
    return this.#loop.gradualWrites;
  }

  untilRoomForMany(): Promise<void> | undefined {
    return this.#loop.room.untilFree();
  }

  readRefusal(): { readonly kind: RegionErrorKind; readonly message: string } | undefined {
    const { state } = this.engine;
    if (state === 'open' || state === 'refusing') return undefined;
    if (state === 'reopening') return { kind: 'server-is-busy', message: 'the engine is being reopened' };
    if (state === 'damaged') return { kind: 'store-failed', message: DAMAGED };
    return { kind: 'store-failed', message: this.#loop.failure ?? 'the store is closed' };
  }

  wake(peer: Peer): void {
    this.#loop.wake(peer);
  }

  send(peer: Peer, message: Message): void {
    this.#loop.send(peer, [message]);
  }

  get tracer(): Tracer | undefined {
    return this.#parts.env.tracer;
  }

  monotonicMs(): number {
    return this.#parts.env.clock.monotonicMs();
  }

  attentiveMs(): number {
    return this.#clock.attentiveMs;
  }

  silenceOf(storeId: StoreId): number {
    return this.#clock.silenceOf(storeId);
  }

  randomBelow(bound: number): number {
    return this.#parts.env.random.below(bound);
  }

  #maybeCheckpoint(): void {
    if (this.#isClosed) return;
    this.#idleCheckpoint.noteWritten();
    if (this.#checkpointer.isRunning) return;
    if (this.#log.segmentsSinceCheckpoint < MAX_LOG_SEGMENTS) return;
    if (this.#checkpointTriedIn === this.#log.currentSegmentId) return;
    this.#checkpointTriedIn = this.#log.currentSegmentId;
    this.#checkpointNow();
  }

  #checkpointNow(): void {
    if (this.#checkpointer.isRunning || this.#isClosed) return;
    this.#checkpointer.run().catch((error: unknown) => {
      this.#parts.logger?.warn(
        { error: String(error) },
        'failed to make a checkpoint; the raft log is kept until the next one',
      );
    });
  }

  captureReplicas(): readonly RegionCheckpoint[] {
    this.#idleCheckpoint.checkpointBegins();
    const replicas = captureReplicas(this.#peers, this.#destruction.tombstones.entries);
    const name = nameOfCheckpoint(replicas);
    const kept = this.observers.flatMap((observer) => observer.checkpoint?.(name, this.#isClosed) ?? []);
    if (kept.length > 0) this.#loop.writeToEngine(kept);
    return replicas;
  }

  async flushEngine(): Promise<void> {
    await this.#loop.rangesDestroyed();
    await this.engine.flush();
  }

  completeCheckpoint(captured: readonly RegionCheckpoint[]): CompletedCheckpoint {
    return completeCheckpoint(captured, this.#peers, this.#destruction.tombstones.entries, this.#log);
  }

  writePart(part: GroupPart): void {
    this.#loop.writePart(part);
  }

  dropDeadSegments(): Promise<unknown> {
    return this.#log.dropDeadSegments();
  }

  async #checkpointAtEnd(): Promise<void> {
    try {
      await this.#checkpointer.run();
    } catch (error) {
      this.#parts.logger?.warn(
        { error: String(error) },
        'failed to make a checkpoint at shutdown; the next start replays the raft log',
      );
    }
    while (this.#loop.isWriting) await this.#loop.nextIdle();
  }

  #tickLater(): void {
    this.#parts.env.timers.after(TICK_MS, () => {
      if (this.#loop.failure !== undefined) return;
      let goesOn = true;
      this.#loop.guard(() => {
        goesOn = this.#clock.tick();
        this.#stale.settle();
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
