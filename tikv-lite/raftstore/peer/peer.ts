/**
 * One replica (peer) of a region on this store. It combines the components in this folder, each of which owns its own
 * state. The transaction layer and the PD worker use it through the `RegionAdmin` interface.
 *
 * The store's Raft loop calls the components directly. `proposals.submitWaiting` passes proposals to Raft, `raft.ready` and
 * `raft.finish` begin and end the handling of a `Ready`, and `applier.apply` turns committed entries into storage
 * engine writes. None of these calls does I/O.
 */

import type { Key, KeyRange, PeerId, RegionId, Ts } from '../../../base/index.ts';
import type { PeerDescriptor, Region, RegionEpoch } from '../../../pd/index.ts';
import { type Entry, type EntryId, electionTiming, mapFailureDetector, RawNode } from '../../../raft/index.ts';
import type { KvReader, WriteOperation } from '../../kv/kv-engine.ts';
import type { RegionCheckpoint } from '../checkpoint.ts';
import { ELECTION_SPREAD_TICKS, ELECTION_TICKS, HEARTBEAT_TICKS, RAFT_LIMITS, TICK_MS } from '../limits.ts';
import type { RegionLog } from '../log/region-log.ts';
import { confStateOf } from '../membership.ts';
import type { RegionAdmin } from '../region-kv.ts';
import type { WriteThrottle } from '../write-throttle.ts';
import { Applier } from './applier.ts';
import type { ApplyBatch } from './apply-batch.ts';
import { ForceLeader } from './force-leader.ts';
import { Leadership } from './leadership.ts';
import { LogRetention } from './log-retention.ts';
import { PeerAdmin } from './peer-admin.ts';
import { PeerErrors } from './peer-errors.ts';
import type { PeerHost, PeerInitialState } from './peer-host.ts';
import { PeerMerge } from './peer-merge.ts';
import { PeerRegion } from './peer-region.ts';
import { PeerHibernation } from './peer-sleep.ts';
import { PeerStatistics } from './peer-statistics.ts';
import { PeerStorage } from './peer-storage.ts';
import type { PeerView } from './peer-view.ts';
import { Proposals } from './proposals.ts';
import { RaftDriver } from './raft-driver.ts';
import { ReadIndex } from './read-index.ts';
import { SnapshotInstallation } from './snapshot-installation.ts';

export class Peer implements RegionAdmin, PeerView {
  readonly peerId: PeerId;
  readonly regionId: RegionId;
  readonly published: PeerRegion;
  readonly errors: PeerErrors;
  readonly raft: RaftDriver<Peer>;
  readonly leadership: Leadership<Peer>;
  readonly proposals: Proposals<Peer>;
  readonly applier: Applier<Peer>;
  readonly admin: PeerAdmin = new PeerAdmin(this);
  readonly merging: PeerMerge;
  readonly installation: SnapshotInstallation;
  readonly log: LogRetention;
  readonly sleep: PeerHibernation;
  readonly statistics: PeerStatistics;
  readonly forceLeader: ForceLeader;
  readonly #host: PeerHost<Peer>;
  readonly #node: RawNode;
  readonly #readIndex: ReadIndex<Peer>;
  /** The commit index when the peer was created or restarted. */
  readonly #initialCommitIndex: number;
  #isRemoved = false;
  #isMarkedDiverged = false;
  #hasResigned = false;

  constructor(host: PeerHost<Peer>, birth: PeerInitialState) {
    const { own, region, log, applied, installedVersion = 0, isNewborn } = birth;
    this.#host = host;
    this.peerId = own.peerId;
    this.regionId = region.regionId;
    this.#initialCommitIndex = log.hardState.commit;
    this.published = new PeerRegion(own, region);
    this.errors = new PeerErrors(this, host);
    const detector = mapFailureDetector(
      host.transport.failureDetector,
      (id: number) => this.published.member(id)?.storeId,
    );
    const timing = electionTiming(detector, { electionTick: ELECTION_TICKS, tickMs: TICK_MS });
    const node = new RawNode({
      id: own.peerId,
      ...timing,
      heartbeatTick: HEARTBEAT_TICKS,
      storage: new PeerStorage(log, confStateOf(region), applied.index, () =>
        this.isMerging || this.isDiverged ? undefined : host.sender.take(this),
      ),
      randomBelow: () => 1 + host.randomBelow(ELECTION_SPREAD_TICKS),
      applied: applied.index,
      ...RAFT_LIMITS,
      checkQuorum: true,
      preVote: true,
      disableProposalForwarding: true,
      stepDownOnRemoval: true,
    });
    this.#node = node;
    this.leadership = new Leadership<Peer>(this, host, node, log);
    const { lease } = this.leadership;
    this.proposals = new Proposals<Peer>(this, host, node, log, lease);
    this.applier = new Applier<Peer>(this, host, birth, {
      node,
      log,
      lease,
      proposals: this.proposals,
      applied: (last, batch) => this.#onEntriesApplied(last, batch, log),
    });
    this.merging = new PeerMerge(this, host, node, log);
    this.log = new LogRetention(this, node, log);
    this.sleep = new PeerHibernation(this, node);
    this.statistics = new PeerStatistics(this, host, node, log);
    this.forceLeader = new ForceLeader(this, node);
    const readIndex = new ReadIndex<Peer>(this, node, host);
    this.#readIndex = readIndex;
    this.installation = new SnapshotInstallation({ applier: this.applier, readIndex }, installedVersion);
    const steppedDown = (): void => this.#onSteppedDown();
    this.raft = new RaftDriver<Peer>(this, host, {
      extraElectionTicks: timing.extraElectionTicks,
      node,
      lease,
      readIndex,
      isNewborn,
      steppedDown,
    });
    if (this.published.isSoleVoter) node.campaign();
  }

  // `RegionAdmin`, which documents these members.

  get peer(): PeerDescriptor {
    return this.published.localPeer;
  }

  get region(): Region {
    return this.published.region;
  }

  get epoch(): RegionEpoch {
    return this.published.region.epoch;
  }

  get regionRange(): KeyRange {
    return this.published.userRange;
  }

  get term(): number {
    return this.#node.term;
  }

  get leader(): PeerDescriptor | undefined {
    return this.#hasResigned ? undefined : this.published.member(this.#node.lead);
  }

  get isLeader(): boolean {
    return this.#node.isLeader && !this.#isRemoved && !this.#hasResigned;
  }

  get hasLease(): boolean {
    return this.published.isSoleVoter || this.leadership.lease.isHeld;
  }

  get appliedIndex(): number {
    return this.applier.index;
  }

  get lastApplied(): EntryId {
    return this.applier.last;
  }

  get isInstalling(): boolean {
    return this.installation.isActive;
  }

  get isMerging(): boolean {
    return this.applier.mergeState !== undefined || this.proposals.stoppingFrom !== undefined;
  }

  read(): KvReader {
    const refusal = this.#host.admission.readRefusal();
    if (refusal !== undefined) throw this.errors.regionError(refusal.kind, refusal.message);
    if (this.sleep.noteRead()) this.#onHibernationEnded();
    if (this.isDiverged) throw this.errors.diverged();
    if (this.isMerging) throw this.errors.proposalInMergingMode();
    if (!this.isServing || !this.hasLease) throw this.errors.notLeader();
    return this.#host.engine;
  }

  readIndex(readTs?: Ts): Promise<KvReader> {
    return this.#readIndex.read(readTs);
  }

  readApplied(): KvReader {
    return this.#readIndex.readApplied();
  }

  learnCommitted(id: EntryId): void {
    this.raft.learnCommitted(id);
  }

  untilApplied(id: EntryId): Promise<void> | undefined {
    this.learnCommitted(id);
    return this.#readIndex.untilApplied(id.index);
  }

  confirmLeadership(): Promise<void> | undefined {
    if (this.hasLease || !this.isServing) return undefined;
    if (this.sleep.noteRead()) this.#onHibernationEnded();
    return this.leadership.renewLease();
  }

  noteRead(from: Key, keys: number, bytes: number): void {
    this.statistics.noteRead(from, keys, bytes);
  }

  noteLock(from: Key, keys: number): void {
    this.statistics.noteLock(from, keys);
  }

  propose(operations: readonly WriteOperation[], onApplied?: () => void): Promise<void> {
    const { tracer } = this.#host;
    if (tracer?.carried() === undefined) return this.proposals.write(operations, onApplied);
    const propose = (): Promise<void> => this.proposals.write(operations, onApplied);
    const attributes = () => ({ 'shoal.region': this.regionId, 'shoal.operations': operations.length });
    return Promise.resolve(tracer.span('raft.propose', { attributes }, propose));
  }

  get activeThrottle(): WriteThrottle | undefined {
    const { throttle } = this.#host.loop;
    return throttle.isActive ? throttle : undefined;
  }

  waitForBulkCapacity(): Promise<void> | undefined {
    return this.#host.loop.room.waitForCapacity();
  }

  async destroyRange(range: KeyRange): Promise<void> {
    await this.proposals.destroyRange(range);
    this.statistics.flow.forgetSize();
  }

  // The life cycle of the peer, which concerns several parts.

  /** A peer that was created by a message has no range and no members until it receives a snapshot. */
  get isInitialised(): boolean {
    return this.region.peers.length > 0;
  }

  /** The peer has applied and published everything that it knew to be committed when it started. */
  get isReplayed(): boolean {
    return this.appliedIndex >= this.#initialCommitIndex && this.applier.region === this.region;
  }

  get isServing(): boolean {
    return this.leadership.isServing;
  }

  get isRemoved(): boolean {
    return this.#isRemoved;
  }

  /** The replica differs from the majority and must not serve, unless an unsafe recovery has left no other. */
  get isDiverged(): boolean {
    return this.#isMarkedDiverged && !this.published.isSoleVoter && !this.forceLeader.isActive;
  }

  markDiverged(): void {
    this.#isMarkedDiverged = true;
    if (!this.isDiverged) return;
    this.#readIndex.rejectAll('read-index-not-ready', 'the replica differs from the others');
    if (!this.isLeader) return;
    this.leadership.stopServing();
    this.recordActivity();
  }

  get hasUnanswered(): boolean {
    return this.proposals.hasPending || this.applier.isBlocked || this.#readIndex.isWaiting;
  }

  /** What a checkpoint records for this peer once everything applied so far is durable. */
  get checkpoint(): RegionCheckpoint {
    const { region, index, term, mergeState: merge } = this.applier;
    const state = this.isInstalling ? 'applying' : merge === undefined ? 'normal' : 'merging';
    return { state, region, merge, installedVersion: this.installation.version, peerId: this.peerId, index, term };
  }

  /** Makes an applied change of the region visible. The caller updates the store's index of ranges. */
  publishRegion(region: Region): void {
    const { isResized, hasNewMembers } = this.published.replace(region);
    if (isResized) this.statistics.rangeChanged();
    this.forceLeader.membersChanged();
    if (this.published.isSoleVoter) this.leadership.lease.resolveWaiters(true);
    if (!this.published.isOnlyReplica) this.#host.wake(this);
    if (!this.#node.isLeader) return;
    this.raft.announceCommit();
    if (hasNewMembers) this.#node.ping();
  }

  /** Reports activity: a hibernating peer wakes up, and an idle one stays awake for longer. */
  recordActivity(): void {
    if (this.sleep.recordActivity()) this.#onHibernationEnded();
  }

  remove(): void {
    if (this.#isRemoved) return;
    this.#isRemoved = true;
    this.proposals.rejectAll('stale-command', 'the replica was removed while the proposal was under way');
    this.#readIndex.rejectAll('region-not-found', 'the replica was removed');
    this.leadership.lease.revoke();
    this.leadership.stopServing();
  }

  /** Fails everything that waits for this peer, because the store has failed. */
  failPendingRequests(message: string): void {
    this.proposals.rejectAll('store-failed', message);
    this.#readIndex.rejectAll('read-index-not-ready', message);
    this.leadership.lease.resolveWaiters(false);
  }

  /** Stops claiming to be or to know the leader, because the store has failed. Clients then try the other replicas. */
  resign(): void {
    if (this.published.isSoleVoter) return;
    this.#hasResigned = true;
    this.leadership.lease.revoke();
    this.leadership.stopServing();
  }

  #onHibernationEnded(): void {
    this.statistics.forgetFollowers();
    this.#host.wakeFromHibernation(this);
  }

  #onEntriesApplied(last: Entry, batch: ApplyBatch, log: RegionLog): void {
    if (this.published.isOnlyReplica) log.evictUpTo(last.index);
    if (this.#readIndex.isWaiting) batch.effects.push(() => this.#readIndex.applied());
    if (this.isServing || !this.#node.isLeader || last.term !== this.#node.term) return;
    batch.effects.push(() => {
      if (this.leadership.startServing(this.applier.last)) this.#readIndex.onLeaderServing();
    });
  }

  #onSteppedDown(): void {
    this.proposals.steppedDown();
    this.leadership.lease.steppedDown();
    this.statistics.forgetFollowers();
    this.leadership.stopServing();
  }
}
