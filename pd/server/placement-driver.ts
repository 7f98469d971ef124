/**
 * The placement driver (PD) of a cluster. It allocates timestamps and ids, tracks stores and regions, schedules
 * replicas, and keeps the GC safe points.
 *
 * Ids, timestamps, stores and safe points are durable before a response is sent. Regions come from heartbeats and are
 * persisted only as a cache. All I/O goes through `env`, so the simulator runs the same code. A standalone PD keeps its
 * state in files, and the leader of a PD group keeps it in the Raft log (`replica/`).
 */

import {
  commonVersion,
  DiskError,
  type Env,
  type Key,
  type KeyRange,
  type Logger,
  type PeerId,
  PeriodicTask,
  type ProcessVersion,
  pause,
  type RegionId,
  type StoreId,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import { admitStore, storeVersions, withActiveVersion } from '../cluster/features.ts';
import {
  advanceGcSafePoint,
  advanceTxnSafePoint,
  type FullGcState,
  type GcBarrier,
  liveBarriers,
  setBarrier,
  withoutBarrier,
} from '../cluster/gc.ts';
import { HotRegions } from '../cluster/hot-regions.ts';
import { infoOfHeartbeat, infoWithoutHeartbeat, peerOnStore, type RegionInfo } from '../cluster/region-info.ts';
import type { RegionTree } from '../cluster/region-tree.ts';
import { Sequencer } from '../cluster/sequencer.ts';
import { StoreReports } from '../cluster/store-reports.ts';
import {
  checkBootstrap,
  checkRemoval,
  clusterVersion,
  isRegisteredAtAddress,
  requireStore,
  withRegisteredStore,
  withStoreState,
} from '../cluster/store-rules.ts';
import {
  PdError,
  type RegionHeartbeat,
  type RegionInstruction,
  rejectPdRequest,
  type SplitIds,
  type SplitResult,
  type StoreHeartbeat,
} from '../protocol/messages.ts';
import { compareEpochs, type Region, type StoreDescriptor } from '../protocol/meta.ts';
import type { RecoveryOrders, StoreReplicaInventory } from '../protocol/recovery-orders.ts';
import { Recovery, type RecoveryDependencies } from '../recovery/recovery.ts';
import type { ClusterView, StoreView } from '../schedule/cluster-view.ts';
import { DEFAULT_SCHEDULE, type ScheduleConfig } from '../schedule/config.ts';
import { Coordinator } from '../schedule/coordinator.ts';
import type { OperatorRecord } from '../schedule/operator-controller.ts';
import { isStoreUnavailable } from '../schedule/quorum.ts';
import { defaultRule, type RuleGroups } from '../schedule/rules/placement-rule.ts';
import { PlacementRuleIndex } from '../schedule/rules/rule-book.ts';
import { applyScheduleSettings, type Settings } from '../schedule/settings.ts';
import { conditionOf, type StoreCondition } from '../schedule/store-condition.ts';
import { AddressClaims } from '../schedule/store-replacement.ts';
import {
  type DurableState,
  type DurableStateStore,
  newClusterId,
  newClusterState,
  openStateFile,
} from '../state/durable-state.ts';
import { RegionFile } from '../state/region-file.ts';
import { GcBarrierExpiryClock } from './barrier-clock.ts';
import type { DurableTimestampOracle } from './bounded-oracle.ts';
import { ClusterAdmin } from './cluster-admin.ts';
import { IdAllocator } from './id-allocator.ts';
import { LocalTimestampOracle } from './local-oracle.ts';
import { TopicNotifier } from './notice-board.ts';
import { StoreFaultLog } from './trouble-log.ts';

export interface PlacementDriverOptions {
  readonly env: Env;
  /** The directory is created if needed. It holds the files `cluster`, `regions` and `tso`. */
  readonly directory: string;
  readonly logger?: Logger | undefined;
  /** The id for a new cluster. The default is a random one. */
  readonly clusterId?: bigint | undefined;
  /** Overrides of the default scheduling configuration. */
  readonly schedule?: Partial<ScheduleConfig>;
}

/** Receives the instructions for the regions that one store leads. */
export type InstructionListener = (instruction: RegionInstruction) => void;

/** The dependencies of a PlacementDriver. */
export interface PdDependencies {
  readonly env: Pick<Env, 'clock' | 'timers'>;
  readonly logger?: Logger | undefined;
  readonly schedule?: Partial<ScheduleConfig> | undefined;
  readonly state: DurableStateStore;
  /** The PlacementDriver closes the oracle. */
  readonly oracle: DurableTimestampOracle;
  /** See `MajorityClock`. A standalone PD has none. */
  readonly majorityTimeMs?: () => number | undefined;
  /** The previously known regions, none of which has sent a heartbeat yet. The PlacementDriver closes the file. */
  readonly regions: RegionFile;
  /** Returns the feature versions of the other PD members. It is 0 for a member that has not been heard from. */
  readonly memberVersions?: () => readonly ProcessVersion[];
}

const MAX_SCANNED_REGIONS = 100_000;
const MAX_SPLITS_PER_REQUEST = 10_000;
const MAX_IDS_PER_REQUEST = 1_000_000;
/**
 * The assumed upper bound on ids used per second. Each start of PD reserves a whole window of ids, which outweighs
 * splits, peer moves and new stores.
 */
const MAX_IDS_PER_SECOND = 1000;
const TICK_MS = 500;
const RESCHEDULE_DELAY_MS = 50;
const SPLIT_WAIT_MS = 20_000;
const SPLIT_POLL_MS = 50;
const MAX_SPLIT_POLL_MS = 400;

/** How far timestamps may be raised above the wall clock. TiKV's PD has the same limit for reset-ts. */
const MAX_TSO_AHEAD_MS = 24 * 3_600_000;

export class PlacementDriver {
  readonly clusterId: bigint;
  readonly #env: PdDependencies['env'];
  readonly #logger: Logger | undefined;
  readonly #stateKeeper: DurableStateStore;
  readonly #ids: IdAllocator;
  readonly #oracle: DurableTimestampOracle;
  readonly #tree: RegionTree;
  readonly #dependencies: PdDependencies;
  readonly #reports = new StoreReports();
  readonly #hotRegions = new HotRegions();
  readonly #listeners = new Map<StoreId, InstructionListener>();
  /** The startup configuration, which stored settings override. */
  readonly #initialScheduleConfig: ScheduleConfig;
  #cachedScheduleConfig: { readonly settings: Settings; readonly config: ScheduleConfig } | undefined;
  /** The state of each store at the last tick. */
  #previousStoreStates: ReadonlyMap<StoreId, StoreCondition> = new Map();
  readonly #storeFaultLog: StoreFaultLog;
  readonly #addressClaims = new AddressClaims();
  readonly admin: ClusterAdmin;
  readonly recovery: Recovery;
  /** Each request needs a new timestamp as its epoch, which also proves that this member is still the leader. */
  readonly sequencer = new Sequencer();
  readonly #coordinator = new Coordinator();
  #cachedPlacementRules:
    | { readonly groups: RuleGroups; readonly config: ScheduleConfig; readonly book: PlacementRuleIndex }
    | undefined;
  readonly #topicNotifier: TopicNotifier;
  readonly #ticks: PeriodicTask;
  readonly #barrierClock: GcBarrierExpiryClock;
  #isReschedulePending = false;
  #isClosed = false;

  constructor(parts: PdDependencies) {
    const { env, logger, state, oracle, regions, schedule } = parts;
    this.#dependencies = parts;
    this.#env = env;
    this.#logger = logger;
    this.#stateKeeper = state;
    this.#barrierClock = new GcBarrierExpiryClock(env.clock);
    this.#ids = new IdAllocator(state);
    this.#ids.skipTo(maxIdsAllocatedAt(env.clock.nowMs(), state.state));
    this.#oracle = oracle;
    this.#tree = regions.tree;
    this.#initialScheduleConfig = { ...DEFAULT_SCHEDULE, ...schedule };
    this.#oracle.slewFraction = () => this.#scheduleConfig.clockSlewPercent / 100;
    const host: RecoveryDependencies = {
      logger,
      state: () => this.#state,
      view: () => this.#buildClusterView(),
      change: (change) => this.#updateDurableState(change),
      allocateIds: (count) => this.allocateIds(count),
      nowMs: () => env.clock.nowMs(),
    };
    this.recovery = new Recovery(host);
    this.#topicNotifier = new TopicNotifier(env);
    this.#storeFaultLog = new StoreFaultLog(logger);
    this.admin = this.#newAdmin(host);
    this.clusterId = state.state.clusterId;
    this.#ticks = new PeriodicTask({ timers: env.timers, intervalMs: TICK_MS, round: () => this.#tick() });
    this.#ticks.start();
  }

  /** Opens or creates the state in the directory. Rejects with DiskError, or if the state is unreadable. */
  static async open(options: PlacementDriverOptions): Promise<PlacementDriver> {
    const { env, directory, logger, schedule } = options;
    const { clock, disk, random, timers } = env;
    await disk.makeDirectory(directory);
    const newState = (): DurableState => newClusterState(options.clusterId ?? newClusterId(random), clock.nowMs());
    const state = await openStateFile(disk, `${directory}/cluster`, newState);
    const oracle = await LocalTimestampOracle.open({
      clock,
      timers,
      disk,
      path: `${directory}/tso`,
      wasUsed: options.clusterId !== undefined,
    });
    const regions = new RegionFile(disk, timers, `${directory}/regions`, state.state.bootstrapRegion);
    await regions.load();
    return new PlacementDriver({ env, logger, schedule, state, oracle, regions });
  }

  getTs(): ValueOrPromise<Ts> {
    return this.#oracle.getTs();
  }

  /** Allocates `count` consecutive timestamps and returns the last. */
  getTsBatch(count: number): ValueOrPromise<Ts> {
    return this.#oracle.getTsBatch(count);
  }

  shareTimestamps(): BigUint64Array {
    return this.#oracle.share();
  }

  majorityTimeMs(): number | undefined {
    return this.#dependencies.majorityTimeMs?.();
  }

  get isBootstrapped(): boolean {
    return this.#state.bootstrapRegion !== undefined;
  }

  /**
   * Throws PdError 'already-bootstrapped' except on the first call, and 'invalid-value' if the region is not a valid
   * first region.
   */
  async bootstrap(store: StoreDescriptor, region: Region): Promise<void> {
    checkBootstrap(store, region);
    const highestId = Math.max(store.storeId, highestIdOf(region));
    await this.#updateDurableState((state) => {
      if (state.bootstrapRegion !== undefined) {
        throw new PdError('already-bootstrapped', `cluster ${state.clusterId} has been bootstrapped already`);
      }
      const idBound = Math.max(state.idBound, highestId + 1);
      const stores = withRegisteredStore(state.stores, store, () => undefined);
      // A new cluster has no earlier release to go back to, so it does not wait for members that have yet to start.
      const members = this.#memberVersions().filter(({ version }) => version > 0);
      const version = commonVersion([...members, ...storeVersions([store])]);
      return withActiveVersion({ ...state, idBound, bootstrapRegion: region, stores }, version, members);
    });
    this.#ids.skipTo(highestId + 1);
    this.#putRegion(infoWithoutHeartbeat(region, region.peers[0]));
    this.#logger?.info(
      { storeId: store.storeId, regionId: region.regionId },
      'created the cluster with its first store and region',
    );
  }

  async allocateIds(count: number): Promise<number> {
    checkCount(count, MAX_IDS_PER_REQUEST, 'ids');
    return await withRetryableWriteErrors(() => this.#ids.allocate(count));
  }

  async putStore(store: StoreDescriptor): Promise<void> {
    this.#checkBootstrapped();
    this.#ids.skipTo(store.storeId + 1);
    const started = { ...store, lastHeartbeatMs: 0 };
    const change = (state: DurableState): DurableState => {
      const admitted = admitStore(state, store);
      const stores = withRegisteredStore(state.stores, started, (former) => this.#checkAddressTakeover(former, store));
      return { ...admitted, stores };
    };
    await withRetryableWriteErrors(() =>
      this.#stateKeeper.change(change).catch((error: unknown) => {
        // Accept a known store despite the disk error. Otherwise, a server that shares a full disk with PD could not
        // start.
        if (!(error instanceof DiskError && isRegisteredAtAddress(this.#state.stores, store))) throw error;
        this.#logger?.warn(
          { err: error, storeId: store.storeId },
          'failed to persist the registration of a known store; accepting it anyway',
        );
      }),
    );
    this.#addressClaims.removeClaim(store.storeId);
    this.#reports.getOrCreate(store.storeId, this.#nowMs);
  }

  getStore(storeId: StoreId): StoreDescriptor | undefined {
    this.#checkBootstrapped();
    const store = this.#state.stores.get(storeId);
    return store === undefined ? undefined : this.#withHeartbeat(store);
  }

  getAllStores(options: { readonly includeTombstones: boolean } = { includeTombstones: false }): StoreDescriptor[] {
    this.#checkBootstrapped();
    return [...this.#state.stores.values()]
      .filter(({ state }) => state !== 'tombstone' || options.includeTombstones)
      .map((store) => this.#withHeartbeat(store));
  }

  /** Returns the store's last heartbeat, if this PD instance has received one. */
  storeReport(storeId: StoreId): StoreHeartbeat | undefined {
    const { heartbeat } = this.#reports.getOrCreate(storeId, this.#nowMs);
    return heartbeat === undefined ? undefined : { ...heartbeat, leaderCount: this.#tree.loadOf(storeId).leaderCount };
  }

  /**
   * Marks a store as offline. It is drained and then becomes a tombstone. Throws PdError 'store-not-found', or
   * 'invalid-value' if too few stores would remain.
   */
  async removeStore(storeId: StoreId): Promise<void> {
    await this.#updateDurableState((state) => {
      checkRemoval(state.stores, storeId, this.#scheduleConfig.maxReplicas);
      return { ...state, stores: withStoreState(state.stores, storeId, 'offline') };
    });
  }

  /** Cancels the removal of an offline store. Throws PdError 'store-not-found' or 'store-tombstone'. */
  async cancelStoreRemoval(storeId: StoreId): Promise<void> {
    await this.#updateDurableState((state) => ({ ...state, stores: withStoreState(state.stores, storeId, 'up') }));
  }

  /** Throws PdError 'invalid-value' if the time is more than a day ahead, which indicates a wrong clock. */
  async #raiseTimestamps(toMs: number): Promise<void> {
    const nowMs = this.#env.clock.nowMs();
    if (toMs - nowMs > MAX_TSO_AHEAD_MS) {
      const [wanted, now] = [toMs, nowMs].map((ms) => new Date(ms).toISOString());
      rejectPdRequest(
        `cannot raise timestamps to ${wanted}, more than a day ahead of PD's clock (${now}); correct the clock`,
      );
    }
    await this.#oracle.advanceTo(toMs);
  }

  /** Handles a store heartbeat. During unsafe recovery, returns the store's orders. */
  storeHeartbeat(heartbeat: StoreHeartbeat, inventory?: StoreReplicaInventory): RecoveryOrders | undefined {
    this.#checkBootstrapped();
    const { storeId } = heartbeat;
    const store = requireStore(this.#state.stores, storeId);
    if (store.state === 'tombstone') throw new PdError('store-tombstone', `store ${storeId} was permanently removed`);
    this.#reports.recordHeartbeat(heartbeat, this.#nowMs, this.#env.clock.nowMs());
    this.#coordinator.onStoreHeartbeat(heartbeat, this.#nowMs);
    this.#hotRegions.recordHeartbeat(heartbeat, this.#tree);
    return this.recovery.onStoreHeartbeat(storeId, inventory);
  }

  #memberVersions(): readonly ProcessVersion[] {
    return this.#dependencies.memberVersions?.() ?? [];
  }

  get maxReplicas(): number {
    return this.#scheduleConfig.maxReplicas;
  }

  /** The version of the oldest store, or '' if there are no stores. */
  get clusterVersion(): string {
    const version = clusterVersion(this.#state.stores);
    return version === undefined ? '' : `${version.major}.${version.minor}.${version.patch}`;
  }

  /** Removes a listener whose connection has closed. */
  dropListener(listener: InstructionListener): void {
    for (const [storeId, known] of this.#listeners) {
      if (known !== listener) continue;
      this.#listeners.delete(storeId);
      this.#reports.markDisconnected(storeId, this.#nowMs);
    }
  }

  /**
   * Associates a store with its connection, even if it leads no region. Dropping the listener then indicates that the
   * store may have failed.
   */
  registerListener(storeId: StoreId, listener: InstructionListener): void {
    this.#listeners.set(storeId, listener);
    this.#reports.markConnected(storeId);
  }

  /**
   * Handles a region heartbeat, and returns false if it is stale. Ids in the heartbeat are never allocated again, even
   * if PD's state was restored from an old backup. Instructions for the regions that this store leads are delivered to
   * `listener` asynchronously.
   */
  regionHeartbeat(heartbeat: RegionHeartbeat, listener: InstructionListener): boolean {
    if (!this.isBootstrapped || this.#isTombstoneStore(heartbeat.leader.storeId)) return false;
    this.registerListener(heartbeat.leader.storeId, listener);
    const nowMs = this.#nowMs;
    const known = this.#tree.get(heartbeat.region.regionId);
    const info = infoOfHeartbeat(heartbeat, nowMs, known);
    if (!this.#putRegion(info, known)) return false;
    const isChanged = known === undefined || !known.isHeard || shouldPersistRegion(known, info);
    if (isChanged) {
      this.#ids.skipTo(highestIdOf(heartbeat.region) + 1);
      this.#hotRegions.updatePlacement(info);
    }
    const instruction = this.#coordinator.onRegionHeartbeat(info, isChanged, this.#scheduleConfig, nowMs);
    if (instruction !== undefined && !this.recovery.isRunning) this.#send(instruction);
    if (this.#coordinator.hasMoreWork) this.#rescheduleSoon();
    return true;
  }

  /**
   * Runs the busy schedulers shortly. Otherwise, each batch of operators that take milliseconds would wait for the next
   * tick.
   */
  #rescheduleSoon(): void {
    if (this.#isReschedulePending) return;
    this.#isReschedulePending = true;
    this.#env.timers.after(RESCHEDULE_DELAY_MS, () => {
      this.#isReschedulePending = false;
      if (this.#isClosed || this.recovery.isRunning) return;
      for (const instruction of this.#coordinator.runBusySchedulers(this.#buildClusterView())) this.#send(instruction);
    });
  }

  /** Returns whether a store is a tombstone, whose heartbeats must be ignored. */
  #isTombstoneStore(storeId: StoreId): boolean {
    return this.#state.stores.get(storeId)?.state === 'tombstone';
  }

  /**
   * Allocates the ids for a split. Throws PdError 'region-not-found', or 'invalid-value' if the region's epoch is
   * stale.
   */
  async askBatchSplit(region: Region, count: number): Promise<readonly SplitIds[]> {
    this.#checkBootstrapped();
    checkCount(count, MAX_SPLITS_PER_REQUEST, 'splits');
    if (this.recovery.isRunning) throw new PdError('unavailable', 'regions cannot be split during unsafe recovery');
    const known = this.#tree.get(region.regionId);
    if (known === undefined) throw new PdError('region-not-found', `region ${region.regionId} is not known`);
    if (compareEpochs(region.epoch, known.region.epoch) < 0) {
      rejectPdRequest(`region ${region.regionId} has a newer epoch than the split request`);
    }
    const peerCount = region.peers.length;
    let next = await this.allocateIds(count * (1 + peerCount));
    return Array.from({ length: count }, () => {
      const newRegionId = next++ as RegionId;
      return { newRegionId, newPeerIds: Array.from({ length: peerCount }, () => next++ as PeerId) };
    });
  }

  /**
   * Records the regions of a split before their first heartbeats. Their leaders are assumed to be on the store of the
   * parent's leader.
   */
  reportBatchSplit(regions: readonly Region[]): void {
    this.#checkBootstrapped();
    this.#coordinator.onRegionsSplit(regions, this.#nowMs);
    this.#hotRegions.splitRegionRates(regions);
    const first = regions[0];
    const parent = first === undefined ? undefined : this.#tree.find(first.range.start);
    const storeId = parent?.leader?.storeId;
    for (const region of regions) {
      const known = this.#tree.get(region.regionId);
      if (known !== undefined && compareEpochs(region.epoch, known.region.epoch) <= 0) continue;
      const leader = storeId === undefined ? undefined : peerOnStore(region, storeId);
      this.#putRegion({ ...infoWithoutHeartbeat(region, leader), term: known?.term ?? 0 });
    }
  }

  getRegion(regionKey: Key): RegionInfo | undefined {
    this.#checkBootstrapped();
    return this.#tree.find(regionKey);
  }

  getPrevRegion(regionKey: Key): RegionInfo | undefined {
    this.#checkBootstrapped();
    return this.#tree.findPrevious(regionKey);
  }

  getRegionById(regionId: RegionId): RegionInfo | undefined {
    this.#checkBootstrapped();
    return this.#tree.get(regionId);
  }

  /** A limit of 0 or less means the maximum, MAX_SCANNED_REGIONS. */
  scanRegions(range: KeyRange, limit: number): readonly RegionInfo[] {
    this.#checkBootstrapped();
    return this.#tree.scan(range, limit > 0 ? Math.min(limit, MAX_SCANNED_REGIONS) : MAX_SCANNED_REGIONS);
  }

  /** Spreads the peers and leaders of regions over the stores. Returns the regions that cannot be moved now. */
  async scatterRegions(regionIds: readonly RegionId[]): Promise<readonly RegionId[]> {
    this.#checkBootstrapped();
    await withRetryableWriteErrors(() => this.#ids.reserveIds(regionIds.length * this.#scheduleConfig.maxReplicas));
    return this.#coordinator.scatter(regionIds, this.#buildClusterView());
  }

  /** See `PdClient.splitRegions`. */
  async splitRegions(keys: readonly Key[]): Promise<SplitResult> {
    this.#checkBootstrapped();
    const untilMs = this.#nowMs + SPLIT_WAIT_MS;
    let missing = keys;
    for (let pauseMs = SPLIT_POLL_MS; ; pauseMs = Math.min(2 * pauseMs, MAX_SPLIT_POLL_MS)) {
      missing = missing.filter((key) => this.#regionAt(key) === undefined);
      if (missing.length === 0 || this.#nowMs >= untilMs || this.#isClosed) {
        const regionIds = keys.flatMap((key) => this.#regionAt(key) ?? []);
        return { regionIds, isComplete: regionIds.length === keys.length };
      }
      const view = this.#buildClusterView();
      this.#coordinator.split(missing, view);
      for (const instruction of this.#coordinator.operators.tick(view)) this.#send(instruction);
      await pause(this.#env.timers, pauseMs);
    }
  }

  /** Returns the region that starts at the key. */
  #regionAt(key: Key): RegionId | undefined {
    const region = this.#tree.find(key)?.region;
    return region?.range.start === key ? region.regionId : undefined;
  }

  isScheduling(regionId: RegionId): boolean {
    return this.#coordinator.operators.has(regionId);
  }

  /** Returns the region's running operator, or else its last finished one. */
  getOperator(regionId: RegionId): OperatorRecord | undefined {
    this.#checkBootstrapped();
    return this.#coordinator.operators.find(regionId);
  }

  /** The GC state without expired barriers. */
  get gcState(): FullGcState {
    const gc = this.#barrierClock.adjustForClockJumps(this.#state.gc);
    return { ...gc, barriers: liveBarriers(gc, this.#env.clock.nowMs()) };
  }

  async advanceTxnSafePoint(target: Ts): Promise<FullGcState> {
    return await this.#changeGc((gc) => advanceTxnSafePoint(gc, target, this.#env.clock.nowMs()));
  }

  async advanceGcSafePoint(target: Ts): Promise<FullGcState> {
    return await this.#changeGc((gc) => advanceGcSafePoint(gc, target));
  }

  /** Throws PdError 'invalid-value' if the barrier is below the transaction safe point. */
  async setGcBarrier(barrier: GcBarrier): Promise<FullGcState> {
    this.#barrierClock.recordClockOffset(barrier);
    return await this.#changeGc((gc) => {
      const next = setBarrier(gc, barrier, this.#env.clock.nowMs());
      if (next !== undefined) return next;
      rejectPdRequest(`barrier ${barrier.barrierId} is below the transaction safe point`);
    });
  }

  async setGcBarrierWithTtl(barrierId: string, ts: Ts, ttlSeconds: number): Promise<void> {
    await this.setGcBarrier({ barrierId, ts, expiresAtMs: this.#env.clock.nowMs() + ttlSeconds * 1000 });
  }

  async deleteGcBarrier(barrierId: string): Promise<FullGcState> {
    return await this.#changeGc((gc) => withoutBarrier(gc, barrierId));
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#ticks.close();
    this.#topicNotifier.close();
    await this.#dependencies.regions.close();
    await this.#oracle.close();
  }

  get #state(): DurableState {
    return this.#stateKeeper.state;
  }

  get #nowMs(): number {
    return this.#env.clock.monotonicMs();
  }

  get #scheduleConfig(): ScheduleConfig {
    const { settings } = this.#state;
    if (this.#cachedScheduleConfig?.settings !== settings) {
      this.#cachedScheduleConfig = { settings, config: applyScheduleSettings(this.#initialScheduleConfig, settings) };
    }
    return this.#cachedScheduleConfig.config;
  }

  /** The resolved placement rules. They are rebuilt only when the rule groups or the scheduling configuration change. */
  get #rules(): PlacementRuleIndex {
    const [groups, config] = [this.#state.rules, this.#scheduleConfig];
    if (this.#cachedPlacementRules?.groups !== groups || this.#cachedPlacementRules.config !== config)
      this.#cachedPlacementRules = { groups, config, book: new PlacementRuleIndex(groups, defaultRule(config)) };
    return this.#cachedPlacementRules.book;
  }

  #newAdmin(host: RecoveryDependencies): ClusterAdmin {
    return new ClusterAdmin({
      ...host,
      coordinator: this.#coordinator,
      recovery: this.recovery,
      notices: this.#topicNotifier,
      troubles: this.#storeFaultLog,
      view: () => {
        this.#checkBootstrapped();
        return this.#buildClusterView();
      },
      driver: this,
      memberVersions: () => this.#memberVersions(),
      raiseTimestamps: (toMs: number) => this.#raiseTimestamps(toMs),
      prepareIds: (count) => withRetryableWriteErrors(() => this.#ids.reserveIds(count)),
    });
  }

  /** Throws PdError unless `claimant` may take the address of `former`. */
  #checkAddressTakeover(former: StoreDescriptor, claimant: StoreDescriptor): void {
    this.#addressClaims.check(this.#buildClusterView(), former, claimant);
    this.#logger?.warn(
      { storeId: former.storeId, newcomer: claimant.storeId, address: former.address },
      this.#state.stores.has(claimant.storeId)
        ? 'a store has moved to the address of a disconnected store'
        : 'replacing a lost store with a new store that has the same address',
    );
  }

  /** The state of every store, including tombstones. */
  get conditions(): ReadonlyMap<StoreId, StoreCondition> {
    const { stores } = this.#buildClusterView();
    return new Map(
      [...this.#state.stores.values()].map(({ storeId, state }) => {
        const seen = stores.get(storeId);
        return [storeId, seen === undefined ? state : conditionOf(seen, this.#scheduleConfig)];
      }),
    );
  }

  #logStoreChanges(): void {
    const { conditions } = this;
    for (const [storeId, condition] of conditions) {
      const former = this.#previousStoreStates.get(storeId);
      if (former === condition || (former === undefined && condition === 'up')) continue;
      const details = { storeId, address: this.#state.stores.get(storeId)?.address, state: condition, former };
      const isBad = condition === 'disconnected' || condition === 'down';
      this.#logger?.[isBad ? 'warn' : 'info'](details, 'the state of a store changed');
    }
    this.#previousStoreStates = conditions;
  }

  #tick(): void {
    if (!this.isBootstrapped) return;
    this.#logStoreChanges();
    const view = this.#buildClusterView();
    this.#storeFaultLog.update(view);
    this.recovery.tick();
    if (this.recovery.isRunning) return;
    for (const instruction of this.#coordinator.tick(view)) this.#send(instruction);
    this.#tombstoneEmptyStores();
  }

  #send(instruction: RegionInstruction): void {
    const listener = this.#listeners.get(instruction.target.storeId);
    if (listener !== undefined) this.#env.timers.nextTurn(() => listener(instruction));
  }

  #buildClusterView(): ClusterView {
    const nowMs = this.#nowMs;
    const stores = new Map<StoreId, StoreView>();
    const withoutPd = this.#reports.storesUnableToReachPd(nowMs, this.#scheduleConfig.storeDisconnectedMs);
    for (const store of this.#state.stores.values()) {
      if (store.state === 'tombstone') continue;
      const { storeId } = store;
      const { heartbeat, heardAtMs } = this.#reports.getOrCreate(storeId, nowMs);
      const isCutOff = this.#reports.isDisconnected(storeId, nowMs);
      const silentMs = Math.max(0, nowMs - heardAtMs);
      stores.set(storeId, { store, heartbeat, silentMs, isCutOff, isReportedWithoutPd: withoutPd.has(storeId) });
    }
    return this.#coordinator.withSchedulingState({
      config: this.#scheduleConfig,
      nowMs,
      regions: this.#tree,
      rules: this.#rules,
      hot: this.#hotRegions,
      stores,
      takePeerId: () => this.#ids.tryAllocate() as PeerId | undefined,
    });
  }

  /** Turns offline stores without any peers into tombstones. */
  #tombstoneEmptyStores(): void {
    for (const { storeId, state } of this.#state.stores.values()) {
      if (state !== 'offline' || this.#tree.loadOf(storeId).peerCount > 0 || this.#stillReportsRegions(storeId))
        continue;
      // A running operator may already have created a learner there and would promote it.
      if (this.#coordinator.operators.influenceOn(storeId).peers > 0) continue;
      // A new PD leader does not know yet which regions the store has.
      if (this.#tree.reportedCount < this.#tree.size || !this.#tree.coversKeySpace) continue;
      this.#updateDurableState((now) => ({ ...now, stores: withStoreState(now.stores, storeId, 'tombstone') })).catch(
        (error: unknown) =>
          this.#logger?.warn({ err: error, storeId }, 'failed to mark a drained store as tombstone; will retry'),
      );
    }
  }

  /** Returns whether a working store still reports regions. It learns last that its peers were removed. */
  #stillReportsRegions(storeId: StoreId): boolean {
    const { heartbeat } = this.#reports.getOrCreate(storeId, this.#nowMs);
    return !isStoreUnavailable(this.#buildClusterView(), storeId) && (heartbeat?.regionCount ?? 0) > 0;
  }

  #checkBootstrapped(): void {
    if (this.isBootstrapped) return;
    throw new PdError('not-bootstrapped', `cluster ${this.clusterId} is not bootstrapped`);
  }

  #withHeartbeat(store: StoreDescriptor): StoreDescriptor {
    return { ...store, lastHeartbeatMs: this.#reports.getOrCreate(store.storeId, this.#nowMs).heardAtWallMs };
  }

  #putRegion(info: RegionInfo, known = this.#tree.get(info.region.regionId)): boolean {
    if (!this.#tree.put(info)) return false;
    if (known === undefined || shouldPersistRegion(known, info)) this.#dependencies.regions.changed();
    return true;
  }

  async #changeGc(change: (gc: FullGcState) => FullGcState): Promise<FullGcState> {
    const { gc } = await this.#updateDurableState((state) => ({
      ...state,
      gc: change(this.#barrierClock.adjustForClockJumps(state.gc)),
    }));
    return gc;
  }

  #updateDurableState(change: (state: DurableState) => DurableState): Promise<DurableState> {
    return withRetryableWriteErrors(() => this.#stateKeeper.change(change));
  }
}

/**
 * Returns an upper bound on the ids allocated since the cluster was created, based on the clock. A state restored from
 * a backup does not know about later allocations, so PD starts above this bound.
 */
function maxIdsAllocatedAt(nowMs: number, { createdAtMs }: DurableState): number {
  return createdAtMs === 0 ? 0 : Math.floor(Math.max(0, nowMs - createdAtMs) / 1000) * MAX_IDS_PER_SECOND;
}

function highestIdOf({ regionId, peers }: Region): number {
  return Math.max(regionId, ...peers.map(({ peerId }) => peerId));
}

function shouldPersistRegion(known: RegionInfo, info: RegionInfo): boolean {
  return compareEpochs(known.region.epoch, info.region.epoch) !== 0 || known.leader?.peerId !== info.leader?.peerId;
}

function checkCount(count: number, limit: number, what: string): void {
  if (Number.isSafeInteger(count) && count > 0 && count <= limit) return;
  rejectPdRequest(`cannot request ${count} ${what} at once; the limit is ${limit}`);
}

/** Reports a failed write as PdError 'unavailable', so that callers retry. */
async function withRetryableWriteErrors<T>(action: () => Promise<T>): Promise<T> {
  try {
    return await action();
  } catch (error) {
    if (error instanceof PdError) throw error;
    throw new PdError('unavailable', `the placement driver cannot write its state: ${String(error)}`);
  }
}
