/**
 * The PD worker of a store. It sends a store heartbeat every ten seconds and whenever a trouble begins or ends. It sends
 * a region heartbeat once a minute and whenever a region's epoch, leadership or follower health changes. It executes PD's
 * operators and gets ids for splits.
 *
 * Any of this may fail and is simply repeated: heartbeats are periodic, PD resends an operator until a heartbeat shows
 * it done, and the split checker asks again.
 */

import {
  assertNever,
  type Clock,
  type Key,
  type Logger,
  PeriodicTask,
  type RegionId,
  reportIfBug,
  type StoreId,
  type Timers,
} from '../../base/index.ts';
import {
  compareEpochs,
  type PdClient,
  PdError,
  type RecoveryOrders,
  type Region,
  type RegionInstruction,
  type StoreDescriptor,
  type StoreHeartbeat,
  type StoreReplicaInventory,
} from '../../pd/index.ts';
import { type RegionAdmin, RegionError, type RegionKv, type RegionObserver } from '../raftstore/region-kv.ts';
import type { StoreHealth } from '../raftstore/store-health.ts';
import type { ActivityMeter } from '../txn/activity-meter.ts';
import { retryUntilPdResponds } from './join-cluster.ts';
import { splitInSteps } from './split-in-steps.ts';
import { type FlowListener, StoreFlowMeter } from './store-flow.ts';

/** What the worker needs of the store it speaks for. */
export interface ReportedStore {
  readonly storeId: StoreId;
  readonly regions: readonly RegionKv[];
  region(regionId: RegionId): RegionAdmin | undefined;
  readonly health?: Pick<StoreHealth, 'faults' | 'syncMs' | 'neighboursWithoutPd'>;
  /** Executes unsafe recovery orders. */
  readonly recovery: { execute(orders: RecoveryOrders): Promise<StoreReplicaInventory> };
}

export type StoreUsage = Omit<StoreHeartbeat, 'storeId' | 'regionCount' | 'leaderCount' | 'flow'>;

export interface PdWorkerOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  readonly pd: PdClient;
  /** How others reach the store. */
  readonly descriptor: StoreDescriptor;
  /** Returns the store's space and load statistics. */
  readonly figures: () => Promise<StoreUsage>;
  readonly activity?: ActivityMeter | undefined;
  readonly onFlow?: FlowListener | undefined;
  /** Chooses the split keys if PD gives none. Returns region keys, or none if the region is too small. */
  readonly findSplitKeys?: (region: RegionKv) => Promise<readonly Key[]>;
  /** The interval of region heartbeats. The default is 60. */
  readonly regionHeartbeatSeconds?: number | undefined;
  /** Called if PD has made the store a tombstone while it was down. The store must stop. */
  readonly expelled?: ((reason: PdError) => void) | undefined;
  readonly logger?: Logger | undefined;
}

const TICK_MS = 1000;
const TICKS_PER_STORE_HEARTBEAT = 10;
const REGION_HEARTBEAT_SECONDS = 60;
/** The number of ticks after a recovery order at which a heartbeat is always sent, because further orders are expected. */
const FREQUENT_HEARTBEAT_TICKS = 60;

export class PdWorker implements RegionObserver {
  readonly #options: PdWorkerOptions;
  readonly #pd: PdClient;
  #store: ReportedStore | undefined;
  readonly #periodicTask: PeriodicTask;
  #ticks = 0;
  #isReporting = false;
  /** PD may have been rebuilt since the last store heartbeat. */
  #hasReconnected = false;
  /** The troubles in the last store heartbeat, as `#healthProblemSummary` gives them. */
  #reportedHealthProblems = '';
  /** Led regions whose next heartbeat goes out at once. */
  readonly #changedRegions = new Set<RegionId>();
  /** The regions with an operator in progress. */
  readonly #regionsRunningOperator = new Set<RegionId>();
  readonly #flow: StoreFlowMeter;
  #isFlushing = false;
  #isRecovering = false;
  /** The result of unsafe recovery orders. It is attached to heartbeats until one is acknowledged. */
  #replicaInventory: StoreReplicaInventory | undefined;
  /** Until this tick, each one sends a store heartbeat. */
  #frequentHeartbeatsUntil = 0;

  constructor(options: PdWorkerOptions) {
    this.#options = options;
    this.#pd = options.pd;
    this.#flow = new StoreFlowMeter(options.clock, options.onFlow);
    this.#periodicTask = new PeriodicTask({ timers: options.timers, intervalMs: TICK_MS, round: () => this.#tick() });
    this.#pd.onInstruction((instruction) => {
      void this.#handleInstruction(instruction);
    });
    this.#pd.onReconnect(() => {
      this.#hasReconnected = true;
      this.#reportedHealthProblems = '';
      this.#reportAllRegions();
    });
  }

  /** Registers the store, waiting for PD if necessary, and starts the heartbeats. Rejects with PdError. */
  async start(store: ReportedStore): Promise<void> {
    const { descriptor } = this.#options;
    await retryUntilPdResponds(this.#options, async () => {
      if (!this.#periodicTask.isClosed) await this.#pd.putStore(descriptor);
    });
    if (this.#periodicTask.isClosed) return;
    this.#store = store;
    await this.#reportStore();
    this.#reportAllRegions();
    this.#periodicTask.start();
  }

  get isClosed(): boolean {
    return this.#periodicTask.isClosed;
  }

  close(): void {
    this.#periodicTask.close();
  }

  becameLeader(region: RegionKv): void {
    this.#reportSoon(region.regionId);
  }

  changed(region: RegionKv): void {
    this.#reportSoon(region.regionId);
  }

  measured(regionId: RegionId): void {
    this.#reportSoon(regionId);
  }

  recovered(region: RegionKv): void {
    this.#reportSoon(region.regionId);
  }

  split(_parent: RegionKv, parts: readonly RegionKv[]): void {
    for (const { regionId } of parts) this.#reportSoon(regionId);
  }

  merged(_source: RegionId, target: RegionKv): void {
    this.#reportSoon(target.regionId);
  }

  /**
   * Splits a local leader region at region keys, a few per step, with ids from PD. Rejects with RegionError or PdError,
   * and the caller retries.
   */
  requestSplit(region: Region, keys: readonly Key[]): Promise<readonly Region[]> {
    const { clock, timers } = this.#options;
    const requests = (): number => this.#store?.region(region.regionId)?.statistics.flow.requests ?? 0;
    return splitInSteps(region, keys, (part, some) => this.#split(part, some), { clock, timers, requests });
  }

  async #split(region: Region, keys: readonly Key[]): Promise<readonly Region[]> {
    const { regionId } = region;
    const replica = this.#store?.region(regionId);
    if (replica === undefined) throw new RegionError('region-not-found', regionId, `region ${regionId} is not here`);
    if (!replica.isLeader) {
      throw new RegionError('not-leader', regionId, `region ${regionId} is led elsewhere`, { leader: replica.leader });
    }
    const ids = await this.#pd.askBatchSplit(region, keys.length);
    const taken = ids.find(({ newRegionId }) => this.#store?.region(newRegionId) !== undefined);
    if (taken !== undefined) {
      throw new RegionError('invalid-change', regionId, `there is a region ${taken.newRegionId} already`);
    }
    const splits = keys.flatMap((splitKey, at) => {
      const one = ids[at];
      return one === undefined ? [] : [{ splitKey, ...one }];
    });
    const parts = await replica.admin.split(splits);
    await this.#pd.reportBatchSplit(parts);
    return parts;
  }

  #tick(): void {
    this.#ticks++;
    this.#options.activity?.tick();
    const isAlert = this.#ticks <= this.#frequentHeartbeatsUntil;
    const hasChanged = this.#healthProblemSummary() !== this.#reportedHealthProblems;
    if (isAlert || hasChanged || this.#ticks % TICKS_PER_STORE_HEARTBEAT === 0) void this.#reportStore();
    this.#reportDueRegions();
  }

  /** Returns a string that changes whenever PD must be informed at once. It is empty if there is no trouble. */
  #healthProblemSummary(): string {
    const { faults: troubles = [], neighboursWithoutPd = [] } = this.#store?.health ?? {};
    const own = troubles.flatMap(({ kind, replicas = [] }) => [kind, ...replicas.map(({ peerId }) => peerId)]);
    return [...own, ...neighboursWithoutPd].join();
  }

  /** Reports a share of the regions at each tick, which spreads the heartbeats over the interval. */
  #reportDueRegions(): void {
    const regions = this.#store?.regions ?? [];
    const { regionHeartbeatSeconds: ticks = REGION_HEARTBEAT_SECONDS } = this.#options;
    for (let at = this.#ticks % ticks; at < regions.length; at += ticks) {
      const region = regions[at];
      if (region !== undefined) this.#reportRegion(region.regionId);
    }
  }

  #reportAllRegions(): void {
    for (const { regionId } of this.#store?.regions ?? []) this.#reportSoon(regionId);
  }

  #reportSoon(regionId: RegionId): void {
    if (this.#periodicTask.isClosed) return;
    this.#changedRegions.add(regionId);
    if (this.#isFlushing) return;
    this.#isFlushing = true;
    this.#options.timers.nextTurn(() => {
      this.#isFlushing = false;
      for (const changed of this.#changedRegions) this.#reportRegion(changed);
      this.#changedRegions.clear();
    });
  }

  #reportRegion(regionId: RegionId): void {
    const replica = this.#store?.region(regionId);
    if (this.#periodicTask.isClosed || replica === undefined || !replica.isLeader) return;
    this.#pd.regionHeartbeat({
      region: replica.region,
      leader: replica.peer,
      term: replica.term,
      ...replica.statistics.report(),
    });
  }

  async #reportStore(): Promise<void> {
    const store = this.#store;
    if (store === undefined || this.#isReporting || this.#periodicTask.isClosed) return;
    this.#isReporting = true;
    try {
      const figures = await this.#options.figures();
      const leaderCount = store.regions.reduce((count, { isLeader }) => count + (isLeader ? 1 : 0), 0);
      const admins = store.regions.flatMap(({ regionId }) => store.region(regionId) ?? []);
      const { faults: troubles = [], neighboursWithoutPd = [], syncMs } = store.health ?? {};
      this.#reportedHealthProblems = this.#healthProblemSummary();
      const heartbeat = {
        storeId: store.storeId,
        regionCount: store.regions.length,
        leaderCount,
        flow: this.#flow.take(admins),
        activity: this.#options.activity?.take(),
        ...figures,
        ...(troubles.length > 0 && { troubles }),
        ...(syncMs !== undefined && { syncMs }),
        ...(neighboursWithoutPd.length > 0 && { storesWithoutPd: neighboursWithoutPd }),
      };
      const inventory = this.#replicaInventory;
      await this.#reregisterIfUnknown(async () => {
        const orders = await this.#pd.storeHeartbeat(heartbeat, inventory);
        if (inventory === this.#replicaInventory) this.#replicaInventory = undefined;
        if (orders !== undefined && !this.#isRecovering) this.#recover(store, orders).catch(reportIfBug);
      });
      if (this.#hasReconnected) await this.#replacePlaceholder();
    } catch (error) {
      if (error instanceof PdError && error.kind === 'store-tombstone') this.#options.expelled?.(error);
      this.#options.logger?.warn({ err: error }, 'failed to send a store heartbeat to PD');
    } finally {
      this.#isReporting = false;
    }
  }

  /** Runs unsafe recovery orders in the background, and reports the result with a heartbeat as soon as it is ready. */
  async #recover(store: ReportedStore, orders: RecoveryOrders): Promise<void> {
    this.#frequentHeartbeatsUntil = this.#ticks + FREQUENT_HEARTBEAT_TICKS;
    this.#isRecovering = true;
    try {
      this.#replicaInventory = await store.recovery.execute(orders);
    } finally {
      this.#isRecovering = false;
      void this.#reportStore();
    }
  }

  /**
   * A PD that was rebuilt from the stores knows only their ids and addresses. Without their versions it activates no
   * features, and without their labels it cannot place replicas.
   */
  async #replacePlaceholder(): Promise<void> {
    const { descriptor } = this.#options;
    const known = await this.#pd.getStore(descriptor.storeId);
    if (known?.startedAtMs === 0) await this.#pd.putStore(descriptor);
    this.#hasReconnected = false;
  }

  /** Registers the store again if a rebuilt or restored PD does not know it. */
  async #reregisterIfUnknown(report: () => Promise<void>): Promise<void> {
    try {
      await report();
    } catch (error) {
      if (!(error instanceof PdError) || error.kind !== 'store-not-found') throw error;
      await this.#pd.putStore(this.#options.descriptor);
      await report();
    }
  }

  async #handleInstruction(instruction: RegionInstruction): Promise<void> {
    const { regionId, epoch, target } = instruction;
    const replica = this.#store?.region(regionId);
    if (this.#periodicTask.isClosed || replica?.isLeader !== true || replica.peer.peerId !== target.peerId) return;
    if (compareEpochs(replica.epoch, epoch) !== 0) {
      this.#reportSoon(regionId);
      return;
    }
    if (this.#regionsRunningOperator.has(regionId)) return;
    this.#regionsRunningOperator.add(regionId);
    try {
      await this.#execute(replica, instruction);
    } catch (error) {
      if (!(error instanceof RegionError) && !(error instanceof PdError)) throw error;
      this.#options.logger?.info(
        { err: error, regionId, kind: instruction.kind },
        'failed to execute a PD operator; PD will retry',
      );
    } finally {
      this.#regionsRunningOperator.delete(regionId);
      this.#reportSoon(regionId);
    }
  }

  async #execute(replica: RegionAdmin, instruction: RegionInstruction): Promise<void> {
    switch (instruction.kind) {
      case 'transfer-leader':
        return await replica.leadership.transfer(instruction.to.peerId);
      case 'change-peers':
        await replica.admin.changePeers(instruction.changes);
        return;
      case 'merge':
        return await replica.merging.prepare(instruction.into);
      case 'split': {
        const keys = instruction.keys.length > 0 ? instruction.keys : await this.#options.findSplitKeys?.(replica);
        if (keys !== undefined && keys.length > 0) await this.requestSplit(replica.region, keys);
        return;
      }
      default:
        assertNever(instruction);
    }
  }
}
