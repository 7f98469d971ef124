/**
 * A highly available PD: a member of PD's Raft group, which runs a PlacementDriver while it is the leader.
 *
 * Before a new leader serves requests, it only has to wait until its clock has reached the upper bound for timestamps, and
 * to persist a new one. It starts with its cached list of regions, and updates that list from region heartbeats.
 */

import {
  ConfigError,
  DiskError,
  type Env,
  type Logger,
  NEWEST_FEATURE_VERSION,
  PeriodicTask,
  type ProcessVersion,
  recoverWith,
  reportIfBug,
  whyTooNew,
} from '../../base/index.ts';
import type { Message } from '../../raft/index.ts';
import { untilClockReaches } from '../cluster/tso.ts';
import { rejectPdRequest } from '../protocol/messages.ts';
import type { ScheduleConfig } from '../schedule/config.ts';
import { PlacementDriver } from '../server/placement-driver.ts';
import { newClusterId, newClusterState } from '../state/durable-state.ts';
import { RegionFile } from '../state/region-file.ts';
import { outlastEarlierLeases } from './earlier-leases.ts';
import { LeaderTimestampOracle, replicatedState } from './leading.ts';
import { LEADER_TRANSFER_RETRY_MS, MAX_MEMBERS, MIN_LEADER_TENURE_MS } from './limits.ts';
import { type Member, newMemberId } from './member.ts';
import type { MemberHealthReport } from './member-health.ts';
import { type MemberMove, movedMembers, readMemberMoves } from './member-moves.ts';
import { type MemberInit, openMember, recordFeatureVersion } from './open-member.ts';
import { type MemberTransport, notLeaderError, Replica } from './replica.ts';
import {
  clusterIdInMap,
  decodePdState,
  encodePdState,
  featureVersionInMap,
  hasStarted,
  isRemoved,
  memberAddition,
  memberRemoval,
  memberStartedChange,
  membersInMap,
  tsoBoundInMap,
} from './shared-state.ts';

export interface ReplicatedPdOptions {
  readonly env: Env;
  /** The directory is created if it does not exist. */
  readonly directory: string;
  readonly name: string;
  /** How to initialize a directory that does not hold a member yet. */
  readonly beginning: MemberInit;
  /** Creates the transport to the other members. `addressOf` resolves their addresses. */
  readonly connect: (addressOf: (memberId: number) => string | undefined) => MemberTransport;
  /** See `ReplicaOptions.isOnNode`. */
  readonly isOnNode?: boolean | undefined;
  readonly logger?: Logger | undefined;
  readonly schedule?: Partial<ScheduleConfig> | undefined;
}

export interface MemberState extends Member {
  /** True while the member is joining and has not caught up, so that it has no vote. */
  readonly isLearner: boolean;
  /** False until the member has first responded to a leader. */
  readonly hasStarted: boolean;
}

const MAINTENANCE_MS = 500;
const HEALTH_CHECK_MS = 1000;

export class ReplicatedPd {
  readonly self: Member;
  readonly #options: ReplicatedPdOptions;
  readonly replica: Replica;
  readonly #moves: readonly MemberMove[];
  /** The sender addresses of received messages, for members that are not in this member's log yet. */
  readonly #observedAddresses: Map<number, string>;
  /** The feature versions that the other members announced with their latest messages. */
  readonly #featureVersionByMember = new Map<number, number>();
  /** The feature version that is known to be in the member file. */
  #persistedFeatureVersion = 0;
  readonly #maintenance: PeriodicTask;
  readonly #healthChecks: PeriodicTask;
  /** The free disk space when it was last measured. */
  #freeBytes = Number.POSITIVE_INFINITY;
  #isMeasuringSpace = false;
  readonly #listeners: ((driver: PlacementDriver | undefined) => void)[] = [];
  #pd: PlacementDriver | undefined;
  /** The term of the running or starting PlacementDriver, or 0. */
  #term = 0;
  #pendingStepDown: Promise<void> = Promise.resolve();
  /** The current address of this member. */
  #address: string;
  /** The earliest time at which this member hands over to the node with the clients. */
  #nextAffinityMoveMs = 0;
  /** The target of such a handover, until it is seen to lead. */
  #leaderTransferTarget: number | undefined;
  #isClosed = false;

  private constructor(
    options: ReplicatedPdOptions,
    self: Member,
    replica: Replica,
    heardAt: Map<number, string>,
    moves: readonly MemberMove[],
  ) {
    this.#moves = moves;
    this.#options = options;
    this.self = self;
    this.#address = self.address;
    this.replica = replica;
    this.#observedAddresses = heardAt;
    replica.onChange(() => this.#onLeadershipChange());
    const { timers } = options.env;
    this.#maintenance = new PeriodicTask({ timers, intervalMs: MAINTENANCE_MS, round: () => this.#runMaintenance() });
    this.#maintenance.start();
    this.#healthChecks = new PeriodicTask({ timers, intervalMs: HEALTH_CHECK_MS, round: () => this.#checkHealth() });
    this.#healthChecks.start();
    this.#onLeadershipChange();
  }

  /** Rejects with ConfigError, DiskError, or an error thrown by a callback of `beginning`. */
  static async open(options: ReplicatedPdOptions): Promise<ReplicatedPd> {
    const { env, directory, name, beginning, connect, isOnNode, logger } = options;
    const { clock, timers, random, disk } = env;
    await disk.makeDirectory(directory);
    const moves = await readMemberMoves(disk, directory);
    const { self, journal, rounds } = await openMember(env, directory, name, beginning);
    let replica: Replica | undefined;
    const heardAt = new Map<number, string>();
    const transport = connect(
      (id) =>
        movedMembers(membersInMap(replica?.replicatedState ?? new Map()), moves).find((one) => one.memberId === id)
          ?.address ?? heardAt.get(id),
    );
    await outlastEarlierLeases(env, directory, transport.failureDetector, logger);
    const { memberId } = self;
    replica = await Replica.start({ clock, timers, random, memberId, journal, rounds, transport, isOnNode, logger });
    return new ReplicatedPd(options, self, replica, heardAt, moves);
  }

  /** Undefined until the group's first leader has created the cluster and this member has applied that entry. */
  get clusterId(): bigint | undefined {
    return clusterIdInMap(this.replica.replicatedState);
  }

  /** The PlacementDriver, or undefined if this member is not the leader. */
  get placementDriver(): PlacementDriver | undefined {
    return this.#pd !== undefined && this.replica.term === this.#term && this.replica.isServingLeader
      ? this.#pd
      : undefined;
  }

  /** The active feature version, or 0 while none is stored. */
  get featureVersion(): number {
    return featureVersionInMap(this.replica.replicatedState);
  }

  /** Handles Raft messages from the member at `address`, which supports `featureVersion`. */
  receive(
    messages: readonly Message[],
    address: string,
    health?: MemberHealthReport,
    featureVersion = NEWEST_FEATURE_VERSION,
  ): void {
    const [first] = messages;
    if (first !== undefined) this.#observedAddresses.set(first.from, address);
    if (first !== undefined) this.#featureVersionByMember.set(first.from, featureVersion);
    this.replica.receive(messages, health);
  }

  /** Sets this member's address. The change is replicated when this member is the leader. */
  setAddress(address: string): void {
    this.#address = address;
  }

  /** Registers a listener that is called when this member gains or loses the leadership. */
  onLeadershipChange(listener: (driver: PlacementDriver | undefined) => void): void {
    this.#listeners.push(listener);
  }

  get members(): readonly MemberState[] {
    const { replicatedState: map, members } = this.replica;
    return movedMembers(membersInMap(map), this.#moves).map((member) => {
      const { memberId } = member;
      const isKnown = memberId === this.self.memberId || hasStarted(map, memberId);
      return { ...member, isLearner: !members.voters.includes(memberId), hasStarted: isKnown };
    });
  }

  /** The leader known to this member. */
  get leader(): MemberState | undefined {
    const { leaderId } = this.replica;
    return leaderId === 0 ? undefined : this.members.find(({ memberId }) => memberId === leaderId);
  }

  /** Returns whether a member was permanently removed. */
  isRemoved(memberId: number): boolean {
    return isRemoved(this.replica.replicatedState, memberId);
  }

  /**
   * Adds a member as a learner, replacing any learner with the same name or address. Rejects with PdError 'unavailable'
   * if this member is not the leader, and 'invalid-value' if a voter has the name or address.
   */
  async addMember(name: string, address: string): Promise<Member> {
    if (this.placementDriver === undefined) throw notLeaderError();
    const { members } = this;
    const taken = members.find((member) => member.name === name || member.address === address);
    if (taken !== undefined && !taken.isLearner) {
      const what = taken.name === name ? `is called ${name}` : `has the address ${address}`;
      rejectPdRequest(`member ${taken.memberId} ${what} already; remove it first if it is gone`);
    }
    if (taken !== undefined) await this.removeMember(taken.memberId);
    if (members.length >= MAX_MEMBERS)
      rejectPdRequest(`cannot add a PD member: there are ${members.length} members already, which is the maximum`);
    const member = { memberId: newMemberId(this.#options.env.random), name, address };
    await this.replica.changeMember('AddLearnerNode', member.memberId, memberAddition(member));
    this.#options.logger?.info(member, 'added a PD member as a learner');
    return member;
  }

  /**
   * Removes a member. Rejects with PdError like `addMember`. If the leader itself is to be removed, it transfers the
   * leadership and rejects, so that the caller retries on the new leader.
   */
  async removeMember(memberId: number): Promise<void> {
    if (this.placementDriver === undefined) throw notLeaderError();
    const { members } = this;
    const member = members.find((one) => one.memberId === memberId);
    if (member === undefined) rejectPdRequest(`no member has the id ${memberId}`);
    if (!member.isLearner && members.filter(({ isLearner }) => !isLearner).length === 1)
      rejectPdRequest(`cannot remove ${member.name}: it is the only placement driver`);
    if (memberId === this.self.memberId) {
      await this.transferLeadership();
      throw notLeaderError();
    }
    await this.replica.changeMember('RemoveNode', memberId, memberRemoval(memberId));
    this.#options.logger?.info(member, 'removed a PD member');
  }

  /** Tries to transfer the leadership. Rejects with PdError 'invalid-value' if `memberId` is not a fit voter. */
  async transferLeadership(memberId?: number): Promise<void> {
    const isFit = ({ memberId: id, isLearner }: MemberState): boolean => id === memberId && !isLearner;
    if (memberId !== undefined && !this.members.some(isFit))
      rejectPdRequest(`cannot transfer the PD leadership: no voting member has the id ${memberId}`);
    const trouble = memberId === undefined ? undefined : this.replica.health.worseFaultOf(memberId);
    if (trouble !== undefined)
      rejectPdRequest(`cannot transfer the PD leadership: member ${memberId} is unfit to lead (${trouble})`);
    await this.replica.transferLeadership(memberId);
  }

  /** Transfers the leadership, if this member has it, and stops the member. */
  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    await this.replica.transferLeadership();
    this.#maintenance.close();
    this.#healthChecks.close();
    this.#stopLeading();
    await this.#pendingStepDown;
    await this.replica.close();
  }

  /** Does not wait for the disk, which may be the problem. */
  #checkHealth(): void {
    if (this.replica.members.voters.length < 2) return;
    this.replica.checkHealth(this.#freeBytes);
    void this.#measureFreeDiskSpace();
  }

  /** Hands over to the member on the node whose clients make most requests. A node's store has the same address. */
  async #moveLeaderNearClients(): Promise<void> {
    const { env, logger } = this.#options;
    const nowMs = env.clock.monotonicMs();
    if (this.replica.leaderId === this.#leaderTransferTarget)
      [this.#leaderTransferTarget, this.#nextAffinityMoveMs] = [undefined, 0];
    const home = this.placementDriver?.admin.preferredPdLeader;
    if (home === undefined || home === this.#address || nowMs < this.#nextAffinityMoveMs) return;
    const member = this.members.find(({ address, isLearner }) => address === home && !isLearner);
    if (member === undefined || !this.replica.activeMembers.includes(member.memberId)) return;
    if (this.replica.health.worseFaultOf(member.memberId) !== undefined) return;
    logger?.info({ to: member.name }, 'transferring the PD leadership to the node whose clients make most requests');
    this.#nextAffinityMoveMs = nowMs + LEADER_TRANSFER_RETRY_MS;
    this.#leaderTransferTarget = member.memberId;
    await this.replica.transferLeadership(member.memberId);
  }

  async #measureFreeDiskSpace(): Promise<void> {
    if (this.#isMeasuringSpace) return;
    this.#isMeasuringSpace = true;
    const { env, directory } = this.#options;
    this.#freeBytes = await env.disk.freeBytes(directory).catch(recoverWith(() => this.#freeBytes));
    this.#isMeasuringSpace = false;
  }

  #onLeadershipChange(): void {
    const { isServingLeader: leads, term } = this.replica;
    if (this.#term !== 0 && (term !== this.#term || !this.replica.isLeader)) this.#stopLeading();
    if (!leads || this.#term !== 0 || this.#isClosed) return;
    this.#term = term;
    this.#startLeading(term).catch((error: unknown) => {
      this.#options.logger?.warn({ err: error }, 'failed to start serving as PD leader; will retry');
      if (this.#term === term) this.#term = 0;
    });
  }

  async #startLeading(term: number): Promise<void> {
    const { logger, schedule } = this.#options;
    const replica = this.replica;
    const env = { ...this.#options.env, clock: replica.time.clock };
    let state = decodePdState(replica.replicatedState);
    if (state === undefined) {
      state = newClusterState(newClusterId(env.random), env.clock.nowMs());
      await replica.write({ put: Object.fromEntries(encodePdState(state)) });
    }
    const tooNew = whyTooNew('the cluster', state.featureVersion);
    if (tooNew !== undefined) throw new ConfigError(tooNew);
    await untilClockReaches(env, tsoBoundInMap(replica.replicatedState));
    if (this.#term !== term || this.#isClosed) return;
    const oracle = new LeaderTimestampOracle(replica, env.clock);
    replica.beforeTransfer = () => oracle.stop();
    await oracle.extendUpperBound();
    await this.#pendingStepDown;
    if (this.#term !== term || this.#isClosed) return;
    const file = new RegionFile(env.disk, env.timers, `${this.#options.directory}/regions`, state.bootstrapRegion);
    const driver = new PlacementDriver({
      env,
      logger,
      schedule,
      state: replicatedState(replica, state),
      oracle,
      regions: file,
      majorityTimeMs: () => replica.time.majorityTimeMs(),
      memberVersions: () => this.#memberVersions(),
    });
    this.#pd = driver;
    this.#nextAffinityMoveMs = Math.max(this.#nextAffinityMoveMs, env.clock.monotonicMs() + MIN_LEADER_TENURE_MS);
    // A single member has no leader changes that an operator needs to know of.
    logger?.[this.members.length > 1 ? 'warn' : 'info'](
      { name: this.self.name, term },
      'this member is now the PD leader',
    );
    for (const listener of this.#listeners) listener(driver);
    // The file is only a cache. Heartbeats report the regions again.
    await file.load().catch((error: unknown) => {
      logger?.warn({ err: error }, 'failed to load the region cache file; waiting for region heartbeats');
    });
  }

  #memberVersions(): readonly ProcessVersion[] {
    return this.members
      .filter(({ memberId }) => memberId !== this.self.memberId)
      .map(({ memberId, name }) => ({
        process: `PD member ${name}`,
        version: this.#featureVersionByMember.get(memberId) ?? 0,
      }));
  }

  async #recordFeatureVersion(): Promise<void> {
    const { env, directory, logger } = this.#options;
    const version = this.featureVersion;
    if (version <= this.#persistedFeatureVersion) return;
    try {
      await recordFeatureVersion(env.disk, directory, version);
      this.#persistedFeatureVersion = version;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logger?.warn({ err: error }, 'failed to record the feature version in the member file; will retry');
    }
  }

  #stopLeading(): void {
    const driver = this.#pd;
    this.#pd = undefined;
    this.#term = 0;
    if (driver === undefined) return;
    this.#options.logger?.info({ name: this.self.name }, 'this member is no longer the PD leader');
    for (const listener of this.#listeners) listener(undefined);
    this.#pendingStepDown = driver.close().catch((error: unknown) => {
      this.#options.logger?.warn({ err: error }, 'failed to shut down cleanly after losing the PD leadership');
    });
  }

  /**
   * The periodic task. Every member records a new feature version. The leader also promotes one learner that has caught
   * up, marks active members as started, and replicates changes of addresses.
   */
  async #runMaintenance(): Promise<void> {
    this.#onLeadershipChange();
    await this.#recordFeatureVersion();
    await this.#moveLeaderNearClients();
    if (this.placementDriver === undefined) return;
    const [learner] = this.replica.readyLearners;
    if (learner !== undefined) await this.replica.changeMember('AddNode', learner, {}).catch(reportIfBug);
    const { members } = this;
    for (const memberId of this.replica.activeMembers) {
      const isNew =
        !hasStarted(this.replica.replicatedState, memberId) && members.some((one) => one.memberId === memberId);
      if (isNew) await this.replica.write(memberStartedChange(memberId)).catch(reportIfBug);
    }
    const stored = membersInMap(this.replica.replicatedState);
    const changed = movedMembers(stored, this.#moves)
      .map((member) => (member.memberId === this.self.memberId ? { ...member, address: this.#address } : member))
      .find(({ address }, at) => address !== stored[at]?.address);
    if (changed !== undefined) await this.replica.write(memberAddition(changed)).catch(reportIfBug);
  }
}
