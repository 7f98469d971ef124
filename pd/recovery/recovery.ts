/**
 * Online unsafe recovery, as in TiKV's PD: restores regions that have permanently lost their quorum. PD collects
 * reports of the replicas on the surviving stores, and tells the administrator which data may be lost. Once the
 * administrator accepts that, PD sends recovery commands to the stores in rounds, until every key belongs to a working
 * region.
 *
 * The failed stores become tombstones before the first command, so they can never return with their old data. The
 * decision and the progress are durable, so a new PD leader collects the reports again and continues.
 */

import {
  type Key,
  type KeyRange,
  keyToBytes,
  type Logger,
  type PeerId,
  type RegionId,
  type StoreId,
} from '../../base/index.ts';
import { withStoreState } from '../cluster/store-rules.ts';
import { PdError, rejectPdRequest } from '../protocol/messages.ts';
import { compareEpochs, type Region } from '../protocol/meta.ts';
import type { RecoveryOrders, StoreReplicaInventory } from '../protocol/recovery-orders.ts';
import { type LostRegion, MAX_RECORDED_REGIONS, type RecoveryRecord, withStep } from '../protocol/recovery-record.ts';
import type { ClusterView } from '../schedule/cluster-view.ts';
import { isStoreUnavailable, regionsWithoutMajority } from '../schedule/quorum.ts';
import type { DurableState } from '../state/durable-state.ts';
import {
  type Inventories,
  isRangeOccupied,
  type KeyRangeGap,
  planRecovery,
  type RecoveryPlan,
  regionIdsOn,
  type SurvivingRegion,
} from './plan.ts';

export interface RecoveryDependencies {
  readonly logger: Logger | undefined;
  state(): DurableState;
  view(): ClusterView;
  change(change: (state: DurableState) => DurableState): Promise<DurableState>;
  allocateIds(count: number): Promise<number>;
  /** Returns the wall-clock time. */
  nowMs(): number;
}

/** The response to a 'losses' request. */
export interface DataLossReport {
  readonly lostStores: readonly { readonly storeId: number; readonly address: string }[];
  /** The stores that have not reported their replicas yet. No regions are listed until all have. */
  readonly waitingFor: readonly { readonly storeId: number; readonly address: string; readonly isSilent: boolean }[];
  readonly regionCount: number;
  readonly regions: readonly LostRegion[];
}

/** One round of orders to all surviving stores, with their responses. */
interface RecoveryRound {
  readonly number: number;
  readonly orders: ReadonlyMap<StoreId, RecoveryOrders>;
  readonly inventories: Map<StoreId, StoreReplicaInventory>;
  readonly beganAtMs: number;
}

interface DataLossAssessment {
  readonly lost: readonly StoreId[];
  readonly round: RecoveryRound;
}

/** The timeout of a round. A store reports within ten seconds and needs about as long to execute an order. */
const ROUND_TIMEOUT_MS = 120_000;
/** The timeout for a recovery without progress, such as when regions wait for each other. Each new step restarts it. */
const NO_PROGRESS_TIMEOUT_MS = 300_000;
/** Reports older than this are collected again before a decision is based on them. */
const LOSS_ASSESSMENT_TTL_MS = 120_000;
const FULL_KEY_RANGE: KeyRange = { start: '' as Key };

/** Abandons the stores, and records a recovery that the PD leader carries out. */
export function withRecoveryBegun(
  state: DurableState,
  lostStores: readonly StoreId[],
  startedAtMs: number,
  assessed?: Pick<RecoveryRecord, 'lastVersion' | 'regionCount' | 'regions'>,
): DurableState {
  const recovery: RecoveryRecord = {
    lostStores,
    startedAtMs,
    endedAtMs: null,
    problem: null,
    steps: [{ atMs: startedAtMs, text: `abandoned ${storesText(lostStores)}` }],
    ...(assessed ?? { lastVersion: 0, regionCount: 0, regions: [] }),
    fork: state.recovery?.fork,
  };
  const known = lostStores.filter((storeId) => state.stores.has(storeId));
  const stores = known.reduce((left, storeId) => withStoreState(left, storeId, 'tombstone'), state.stores);
  return { ...state, recovery, stores };
}

export class Recovery {
  readonly #host: RecoveryDependencies;
  #lastRoundId = 0;
  #lossAssessment: DataLossAssessment | undefined;
  #round: RecoveryRound | undefined;
  #isPlanning = false;
  #lastProgressAtMs = 0;

  constructor(host: RecoveryDependencies) {
    this.#host = host;
    if (!this.isRunning) return;
    // The descriptors known to PD may be newer than the surviving replicas.
    host.view().regions.removeRange(FULL_KEY_RANGE);
    this.#lastProgressAtMs = host.nowMs();
    this.#round = this.#newRound(this.#liveStoreIds());
  }

  get record(): RecoveryRecord | undefined {
    return this.#host.state().recovery;
  }

  get isRunning(): boolean {
    return this.record?.endedAtMs === null;
  }

  /** The regions that currently have no quorum. */
  get regionsWithoutMajority(): readonly Region[] {
    return regionsWithoutMajority(this.#host.view(), this.#host.state().stores.keys());
  }

  /** Handles a store heartbeat. Returns the store's orders, unless it has already responded in this round. */
  onStoreHeartbeat(storeId: StoreId, inventory: StoreReplicaInventory | undefined): RecoveryOrders | undefined {
    const round = this.#round ?? this.#lossAssessment?.round;
    if (round === undefined || !round.orders.has(storeId)) return undefined;
    if (inventory?.round === round.number) round.inventories.set(storeId, inventory);
    if (round === this.#round && pendingStores(round).length === 0) this.#planNextRound(round);
    return round.inventories.has(storeId) ? undefined : round.orders.get(storeId);
  }

  tick(): void {
    const round = this.#round;
    if (round === undefined || this.#isPlanning || !this.isRunning) return;
    if (this.#host.nowMs() - round.beganAtMs < ROUND_TIMEOUT_MS) return;
    const silent = pendingStores(round);
    this.#finishRecovery(`${storesText(silent)} did not answer in time`).catch((error: unknown) => {
      this.#host.logger?.warn({ err: error }, 'unsafe recovery: failed to persist the final state');
    });
  }

  /**
   * Reports what abandoning these stores would lose. An empty list selects the unreachable stores that regions need for
   * a quorum. Throws PdError 'invalid-value' if a store is alive.
   */
  assessDataLoss(storeIds: readonly StoreId[]): DataLossReport {
    if (this.isRunning) rejectPdRequest('a recovery is in progress: `recover --status` shows it');
    const lost = this.#validateLostStores(storeIds);
    const { stores } = this.#host.state();
    const describe = (storeId: StoreId): { storeId: number; address: string } => ({
      storeId,
      address: stores.get(storeId)?.address ?? '',
    });
    const none = { lostStores: lost.map(describe), waitingFor: [], regionCount: 0, regions: [] };
    if (lost.length === 0) return none;
    const { round } = this.#lossAssessmentFor(lost);
    const view = this.#host.view();
    const waiting = pendingStores(round);
    if (waiting.length > 0) {
      const waitingFor = waiting.map((storeId) => ({
        ...describe(storeId),
        isSilent: isStoreUnavailable(view, storeId),
      }));
      return { ...none, waitingFor };
    }
    const regions = this.#lostRegions(planRecovery(round.inventories));
    return { ...none, regionCount: regions.length, regions: regions.slice(0, MAX_RECORDED_REGIONS) };
  }

  /**
   * Abandons the stores and starts the recovery. Throws PdError unless `assessDataLoss` has recently completed for the same
   * stores.
   */
  async begin(storeIds: readonly StoreId[]): Promise<void> {
    const answer = this.assessDataLoss(storeIds);
    const lost = answer.lostStores.map(({ storeId }) => storeId as StoreId);
    if (lost.length === 0) rejectPdRequest('there is nothing to recover: no store is lost');
    if (answer.waitingFor.length > 0) {
      const waiting = answer.waitingFor.map(({ storeId }) => storeId);
      throw new PdError(
        'unavailable',
        `${storesText(waiting)} did not report replicas to PD yet, so unsafe recovery cannot start; run 'shoal ctl recover' again`,
      );
    }
    const startedAtMs = this.#host.nowMs();
    const { regionCount, regions } = answer;
    const assessed = { lastVersion: this.#highestEpochVersion(this.#lossAssessment?.round), regionCount, regions };
    await this.#host.change((state) => {
      if (state.recovery?.endedAtMs === null) rejectPdRequest('a recovery is in progress');
      return withRecoveryBegun(state, lost, startedAtMs, assessed);
    });
    this.#host.logger?.warn(
      { lostStores: lost, regionCount },
      'unsafe recovery started: the lost stores are permanently removed',
    );
    this.#lossAssessment = undefined;
    this.#lastProgressAtMs = startedAtMs;
    this.#round = this.#newRound(this.#liveStoreIds());
  }

  #validateLostStores(storeIds: readonly StoreId[]): readonly StoreId[] {
    const { stores } = this.#host.state();
    const view = this.#host.view();
    const unheard = [...view.stores.keys()].filter((storeId) => lacksHeartbeat(view, storeId));
    if (unheard.length > 0) {
      const text = `the new PD leader has no heartbeat from ${storesText(unheard)} yet; try again shortly`;
      throw new PdError('unavailable', text);
    }
    for (const storeId of storeIds) {
      if (!stores.has(storeId)) throw new PdError('store-not-found', `store ${storeId} is not known`);
      if (isStoreUnavailable(view, storeId)) continue;
      rejectPdRequest(`store ${storeId} is alive; unsafe recovery can remove only permanently lost stores`);
    }
    if (storeIds.length > 0) return [...new Set(storeIds)];
    const missed = new Set(this.regionsWithoutMajority.flatMap(({ peers }) => peers.map(({ storeId }) => storeId)));
    return [...missed].filter((storeId) => stores.has(storeId) && isStoreUnavailable(view, storeId));
  }

  #lossAssessmentFor(lost: readonly StoreId[]): DataLossAssessment {
    const known = this.#lossAssessment;
    const isSame = known?.lost.length === lost.length && known.lost.every((storeId) => lost.includes(storeId));
    if (isSame && this.#host.nowMs() - known.round.beganAtMs < LOSS_ASSESSMENT_TTL_MS) return known;
    const live = this.#liveStoreIds().filter((storeId) => !lost.includes(storeId));
    this.#lossAssessment = { lost, round: this.#newRound(live) };
    return this.#lossAssessment;
  }

  /** Returns the stores that are not tombstones. */
  #liveStoreIds(): readonly StoreId[] {
    return [...this.#host.view().stores.keys()];
  }

  #newRound(stores: readonly StoreId[], ordersFor?: (storeId: StoreId) => Partial<RecoveryOrders>): RecoveryRound {
    const beganAtMs = this.#host.nowMs();
    // Round numbers must exceed those of earlier PD leaders, whose orders may still be in flight.
    this.#lastRoundId = Math.max(this.#lastRoundId + 1, beganAtMs);
    const none = { round: this.#lastRoundId, lost: [], lead: [], shrink: [], remove: [], create: [] };
    const orders = new Map(stores.map((storeId) => [storeId, { ...none, ...ordersFor?.(storeId) }]));
    return { number: this.#lastRoundId, orders, inventories: new Map(), beganAtMs };
  }

  #planNextRound(round: RecoveryRound): void {
    if (this.#isPlanning) return;
    this.#isPlanning = true;
    this.#plan(round)
      .catch((error: unknown) => {
        // Repeat the round without orders, so that the stores report the same state again.
        this.#host.logger?.warn({ err: error }, 'unsafe recovery: failed to plan the next step; will retry');
        this.#round = this.#newRound([...round.orders.keys()]);
      })
      .finally(() => {
        this.#isPlanning = false;
      });
  }

  async #plan(round: RecoveryRound): Promise<void> {
    const plan = planRecovery(round.inventories);
    if (plan.isDone) {
      await this.#finishRecovery(null);
      return;
    }
    const { lead, shrink, remove } = plan;
    const isLast = lead.length + shrink.length + remove.length === 0;
    await this.#recordFork(plan, round, isLast);
    const create = isLast ? await this.#emptyRegions(plan.gaps, round.inventories) : [];
    await this.#recordStep(describeRecoveryPlan(plan, create));
    if (this.#host.nowMs() - this.#lastProgressAtMs > NO_PROGRESS_TIMEOUT_MS) {
      await this.#finishRecovery('some regions are making no progress; see the logs of the stores');
      return;
    }
    const { regions } = this.#host.view();
    for (const { region, from } of [...lead, ...shrink]) {
      regions.removeRange(region.range);
      regions.removeRange(from.region.range);
    }
    const lost = lostStoresOf([...lead, ...shrink], round.inventories);
    this.#round = this.#newRound([...round.orders.keys()], (storeId) => ({
      lost,
      lead: regionIdsOn(storeId, lead),
      shrink: regionIdsOn(storeId, shrink),
      remove: remove.flatMap((one) => (one.storeId === storeId ? [one.region.regionId] : [])),
      create: create.filter(({ peers }) => peers[0]?.storeId === storeId),
    }));
  }

  /** The fork is durable before any order that can lose data. A recovery that began unassessed learns its regions here. */
  async #recordFork(plan: RecoveryPlan, round: RecoveryRound, createsRegions: boolean): Promise<void> {
    const { startedAtMs: id = 0, fork } = this.record ?? {};
    if (fork?.id === id && (fork.hasLostRegions || !createsRegions)) return;
    const regions = this.#lostRegions(plan);
    await this.#changeRecord((record) => ({
      ...record,
      ...(record.regionCount === 0 && { regionCount: regions.length, regions: regions.slice(0, MAX_RECORDED_REGIONS) }),
      lastVersion: Math.max(record.lastVersion, this.#highestEpochVersion(round)),
      fork: { id, hasLostRegions: createsRegions },
    }));
  }

  async #emptyRegions(gaps: readonly KeyRangeGap[], inventories: Inventories): Promise<readonly Region[]> {
    const free = gaps.filter(({ range }) => !isRangeOccupied(range, inventories));
    if (free.length === 0) return [];
    const firstId = await this.#host.allocateIds(2 * free.length);
    const version = (this.record?.lastVersion ?? 0) + 1;
    return free.map(({ range, storeId }, at): Region => {
      const peer = { peerId: (firstId + 2 * at + 1) as PeerId, storeId, role: 'voter' as const };
      return { regionId: (firstId + 2 * at) as RegionId, range, epoch: { confVer: 1, version }, peers: [peer] };
    });
  }

  #highestEpochVersion(round: RecoveryRound | undefined): number {
    let last = 0;
    for (const { region } of this.#host.view().regions.values()) last = Math.max(last, region.epoch.version);
    for (const { replicas } of round?.inventories.values() ?? [])
      for (const { region } of replicas) last = Math.max(last, region.epoch.version);
    return last;
  }

  /** Records a step, unless it is the same as the previous one. */
  async #recordStep(text: string): Promise<void> {
    if (this.record?.steps.at(-1)?.text === text) return;
    this.#lastProgressAtMs = this.#host.nowMs();
    this.#host.logger?.warn({ step: text }, 'unsafe recovery: starting the next step');
    await this.#changeRecord((record) => withStep(record, this.#lastProgressAtMs, text));
  }

  async #finishRecovery(problem: string | null): Promise<void> {
    this.#round = undefined;
    const endedAtMs = this.#host.nowMs();
    this.#host.logger?.warn({ problem }, 'unsafe recovery ended');
    await this.#changeRecord((record) => ({ ...record, endedAtMs, problem }));
  }

  async #changeRecord(change: (record: RecoveryRecord) => RecoveryRecord): Promise<void> {
    await this.#host.change((state) =>
      state.recovery === undefined ? state : { ...state, recovery: change(state.recovery) },
    );
  }

  #lostRegions({ lead, gaps }: RecoveryPlan): readonly LostRegion[] {
    const { regions } = this.#host.view();
    const survivors = lead.map(({ region, from }): LostRegion => {
      const known = regions.get(region.regionId);
      const isOlder = known !== undefined && compareEpochs(from.region.epoch, known.region.epoch) < 0;
      const hasLed = known?.leader?.storeId === from.storeId && known.term === from.lastTerm;
      const loss = isOlder ? 'later-writes' : hasLed ? 'nothing' : 'last-writes';
      const { regionId, range } = region;
      return { regionId, ...hexKeysOf(range), storeId: from.storeId, lastIndex: from.lastIndex, loss };
    });
    const empty = gaps.map(
      ({ range }): LostRegion => ({
        regionId: null,
        ...hexKeysOf(range),
        storeId: null,
        lastIndex: null,
        loss: 'everything',
      }),
    );
    return [...empty, ...survivors];
  }
}

/** Returns whether the store has sent no heartbeat to this PD leader but has not timed out yet. */
function lacksHeartbeat(view: ClusterView, storeId: StoreId): boolean {
  return view.stores.get(storeId)?.heartbeat === undefined && !isStoreUnavailable(view, storeId);
}

/** Returns the stores that have not responded in the round yet. */
function pendingStores({ orders, inventories }: RecoveryRound): readonly StoreId[] {
  return [...orders.keys()].filter((storeId) => !inventories.has(storeId));
}

/** Returns the stores that have a peer in these regions but did not survive, including those abandoned earlier. */
function lostStoresOf(survivals: readonly SurvivingRegion[], inventories: Inventories): readonly StoreId[] {
  const members = survivals.flatMap(({ region, from }) => [...region.peers, ...from.region.peers]);
  return [...new Set(members.map(({ storeId }) => storeId))].filter((storeId) => !inventories.has(storeId));
}

function describeRecoveryPlan({ lead, shrink, remove, gaps }: RecoveryPlan, create: readonly Region[]): string {
  const parts: readonly (readonly [readonly unknown[], string])[] = [
    [lead, 'elect a leader without a quorum'],
    [shrink, 'remove their lost peers'],
    [remove, 'destroy a stale replica'],
    [create, 'are created empty'],
  ];
  const texts = parts.flatMap(([list, what]) => (list.length === 0 ? [] : [`${list.length} regions ${what}`]));
  return texts.length > 0 ? texts.join(', ') : `${gaps.length} ranges wait for stale replicas to be destroyed`;
}

export function storesText(storeIds: readonly number[]): string {
  return `${storeIds.length === 1 ? 'store' : 'stores'} ${storeIds.join(', ')}`;
}

export function hexKeysOf({ start, end }: KeyRange): { readonly startKey: string; readonly endKey: string } {
  const hex = (key: Key): string => Buffer.from(keyToBytes(key)).toString('hex').toUpperCase();
  return { startKey: hex(start), endKey: end === undefined ? '' : hex(end) };
}
