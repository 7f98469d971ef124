/** The PD client of a simulated process. It reaches the PD members over the simulated network. */

import {
  isPromise,
  type Key,
  type KeyRange,
  type RegionId,
  reportIfBug,
  type StoreId,
  type Ts,
  type ValueOrPromise,
} from '../../../base/index.ts';
import {
  type AdminRequest,
  type AdminResponse,
  type GcState,
  longPollMsOf,
  type PdClient,
  PdError,
  type RecoveryOrders,
  type Region,
  type RegionHeartbeat,
  type RegionInstruction,
  type RegionWithLeader,
  type SequenceRequest,
  type SequenceResponse,
  type SplitIds,
  type StoreDescriptor,
  type StoreHeartbeat,
  type StoreReplicaInventory,
  type TimestampOracle,
} from '../../../pd/index.ts';
import type { TimestampOrder } from '../check/timestamps.ts';
import { CallLost, type Fabric } from './fabric.ts';
import type { Host } from './host.ts';
import { LeaderLink } from './leader-link.ts';
import type { PdProcesses } from './pd-processes.ts';

const RECONNECT_MS = 300;

export class RemotePd implements PdClient {
  readonly clusterId: bigint;
  readonly host: Host;
  readonly #fabric: Fabric;
  readonly #pd: PdProcesses;
  readonly #leader: LeaderLink;
  readonly #life: number;
  readonly #oracle: TimestampOracle;
  /** Identifies the leader and its term of leadership. */
  #connectedTo: string;
  #heartbeats = 0;
  #majorityTimeMs: number | undefined;
  /** The youngest heartbeat of each region. */
  readonly #arrived = new Map<RegionId, number>();
  readonly #instructionListeners: ((instruction: RegionInstruction) => void)[] = [];
  readonly #reconnectListeners: (() => void)[] = [];

  /** `order` sees every timestamp. */
  constructor(fabric: Fabric, host: Host, pd: PdProcesses, order: TimestampOrder) {
    this.#fabric = fabric;
    this.host = host;
    this.#pd = pd;
    this.#life = host.life;
    this.#leader = new LeaderLink(fabric, host, pd.machines, () => this.#connect());
    this.#connectedTo = this.#reign;
    this.clusterId = pd.clusterId;
    this.#oracle = order.watch({ getTs: () => this.#fetchTs() });
    this.#watch();
  }

  getTs(): ValueOrPromise<Ts> {
    return this.#oracle.getTs();
  }

  majorityTimeMs(): number | undefined {
    return this.#majorityTimeMs;
  }

  /** Calls the PD leader directly if it is on the same node and need not wait, as the gRPC client does. */
  #fetchTs(): ValueOrPromise<Ts> {
    const driver = this.#pd.memberOn(this.host)?.driver;
    const ts = driver?.getTs();
    if (driver !== undefined) this.#majorityTimeMs = driver.majorityTimeMs();
    if (isPromise(ts)) ts.catch(reportIfBug);
    else if (ts !== undefined) return ts;
    return this.#call(async (connection) => {
      const issued = await connection.getTs();
      return { issued, majorityTimeMs: this.#pd.driver?.majorityTimeMs() };
    }).then(({ issued, majorityTimeMs }) => {
      this.#majorityTimeMs = majorityTimeMs;
      return issued;
    });
  }

  isBootstrapped(): Promise<boolean> {
    return this.#call((pd) => pd.isBootstrapped());
  }

  bootstrap(store: StoreDescriptor, region: Region): Promise<void> {
    return this.#call((pd) => pd.bootstrap(store, region));
  }

  allocateIds(count: number): Promise<number> {
    return this.#call((pd) => pd.allocateIds(count));
  }

  sequence(request: SequenceRequest): Promise<SequenceResponse> {
    return this.#call((pd) => pd.sequence(request));
  }

  putStore(store: StoreDescriptor): Promise<void> {
    return this.#call((pd) => pd.putStore(store));
  }

  getStore(storeId: StoreId): Promise<StoreDescriptor | undefined> {
    return this.#call((pd) => pd.getStore(storeId));
  }

  getAllStores(options?: { readonly includeTombstones: boolean }): Promise<readonly StoreDescriptor[]> {
    return this.#call((pd) => pd.getAllStores(options));
  }

  ask<Question extends AdminRequest>(question: Question): Promise<AdminResponse<Question['kind']>> {
    return this.#call((pd) => pd.ask(question), longPollMsOf(question));
  }

  storeHeartbeat(heartbeat: StoreHeartbeat, inventory?: StoreReplicaInventory): Promise<RecoveryOrders | undefined> {
    return this.#call((pd) => pd.storeHeartbeat(heartbeat, inventory));
  }

  getStoreReport(storeId: StoreId): Promise<StoreHeartbeat | undefined> {
    return this.#call((pd) => pd.getStoreReport(storeId));
  }

  /** Preserves stream order by dropping a heartbeat that a newer one of the same region has overtaken. */
  regionHeartbeat(heartbeat: RegionHeartbeat): void {
    const { regionId } = heartbeat.region;
    const number = ++this.#heartbeats;
    const { current } = this.#leader;
    this.#fabric.send(this.host, current.host, () => {
      if (number < (this.#arrived.get(regionId) ?? 0)) return;
      this.#arrived.set(regionId, number);
      this.#pd.connection(current, this)?.regionHeartbeat(heartbeat);
    });
  }

  onInstruction(listener: (instruction: RegionInstruction) => void): void {
    this.#instructionListeners.push(listener);
  }

  onReconnect(listener: () => void): void {
    this.#reconnectListeners.push(listener);
  }

  askBatchSplit(region: Region, count: number): Promise<readonly SplitIds[]> {
    return this.#call((pd) => pd.askBatchSplit(region, count));
  }

  reportBatchSplit(regions: readonly Region[]): Promise<void> {
    return this.#call((pd) => pd.reportBatchSplit(regions));
  }

  getRegion(regionKey: Key): Promise<RegionWithLeader | undefined> {
    return this.#call((pd) => pd.getRegion(regionKey));
  }

  getRegionById(regionId: RegionId): Promise<RegionWithLeader | undefined> {
    return this.#call((pd) => pd.getRegionById(regionId));
  }

  scanRegions(range: KeyRange, limit: number): Promise<readonly RegionWithLeader[]> {
    return this.#call((pd) => pd.scanRegions(range, limit));
  }

  splitRegions(keys: readonly Key[]): ReturnType<PdClient['splitRegions']> {
    return this.#call((pd) => pd.splitRegions(keys));
  }

  scatterRegions(regionIds: readonly RegionId[]): Promise<void> {
    return this.#call((pd) => pd.scatterRegions(regionIds));
  }

  getGcState(): Promise<GcState> {
    return this.#call((pd) => pd.getGcState());
  }

  advanceTxnSafePoint(target: Ts): Promise<Ts> {
    return this.#call((pd) => pd.advanceTxnSafePoint(target));
  }

  advanceGcSafePoint(target: Ts): Promise<Ts> {
    return this.#call((pd) => pd.advanceGcSafePoint(target));
  }

  setGcBarrier(name: string, ts: Ts, ttlSeconds: number): Promise<void> {
    return this.#call((pd) => pd.setGcBarrier(name, ts, ttlSeconds));
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  /** Delivers an instruction from PD. */
  instruct(from: Host, instruction: RegionInstruction): void {
    this.#fabric.send(from, this.host, () => {
      if (this.host.life !== this.#life) return;
      for (const listener of this.#instructionListeners) listener(instruction);
    });
  }

  async #call<T>(request: (pd: PdClient) => Promise<T>, longPollMs = 0): Promise<T> {
    try {
      return await this.#leader.call((machine) => {
        const connection = this.#pd.connection(machine, this);
        if (connection === undefined) return Promise.reject(new CallLost('the placement driver is starting', false));
        return request(connection);
      }, longPollMs);
    } catch (error) {
      if (error instanceof CallLost) throw new PdError('unavailable', error.message);
      throw error;
    }
  }

  get #reign(): string {
    const { host, reign } = this.#leader.current;
    return `${host.name} ${reign}`;
  }

  /** The stream to PD breaks when that member dies or loses leadership, and is reopened to the new leader. */
  #watch(): void {
    this.host.machine.timers.after(RECONNECT_MS, () => {
      const { current } = this.#leader;
      const { host, driver } = current;
      const isReachable = host.isUp && !this.#fabric.isCut(this.host, host) && !this.#fabric.isCut(host, this.host);
      if (isReachable && driver !== undefined) this.#connect();
      else void this.#leader.suspect(current);
      this.#watch();
    });
  }

  #connect(): void {
    if (this.#reign === this.#connectedTo) return;
    this.#connectedTo = this.#reign;
    for (const listener of this.#reconnectListeners) listener();
  }
}
