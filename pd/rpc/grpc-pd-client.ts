/** The gRPC client of PD. Timestamps and region heartbeats use streams, and all other requests are unary calls. */

import {
  isPromise,
  type Key,
  type KeyRange,
  keyToBytes,
  type PeerId,
  type RegionId,
  recoverWith,
  reportIfBug,
  type StoreId,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import { pdpb, RpcError } from '../../base/rpc/index.ts';
import type { AdminRequest } from '../client/admin-requests.ts';
import { type AdminResponse, longPollMsOf } from '../client/pd-admin.ts';
import type { PdClient } from '../client/pd-client.ts';
import type { SequenceRequest, SequenceResponse } from '../cluster/sequencer.ts';
import {
  type GcState,
  PdError,
  type RegionHeartbeat,
  type RegionInstruction,
  type RegionStatistics,
  type RegionWithLeader,
  type SplitIds,
  type SplitResult,
  type StoreHeartbeat,
} from '../protocol/messages.ts';
import type { Region, StoreDescriptor } from '../protocol/meta.ts';
import type { RecoveryOrders, StoreReplicaInventory } from '../protocol/recovery-orders.ts';
import { downPeersFromProto, storeHeartbeatFromProto, storeHeartbeatToProto } from './convert-heartbeat.ts';
import { recoveryOrdersFromProto, replicaInventoryToProto } from './convert-recovery.ts';
import { checkHeader } from './errors.ts';
import { HeartbeatStream } from './heartbeat-stream.ts';
import { CALL_TIMEOUT_MS, LeaderFinder, type LeaderFinderOptions } from './leader-finder.ts';
import { endToProto, peerFromProto, regionFromProto, regionToProto, storeFromProto, storeToProto } from './metapb.ts';
import { type PdCall, pdCallOf } from './pd-calls.ts';
import { GcStateApiClient, type SafePoints } from './safe-points.ts';
import { ServiceSafePoints } from './service-safe-points.ts';
import { TsoStream } from './tso-stream.ts';

export type GrpcPdClientOptions = LeaderFinderOptions;

const SPLIT_TIMEOUT_MS = 30_000;
/** TiKV's PD skips a region that is being moved or lacks replicas. With this many retries it waits 1.5 s for it. */
const SPLIT_RETRIES = 3n;
/** Signals to PD members that this client finds the leader by itself, so that they do not forward its calls. */
const CALLER_COMPONENT_NAME = 'shoal';

export class GrpcPdClient implements PdClient {
  readonly clusterId: bigint;
  readonly #leader: LeaderFinder;
  readonly #call: PdCall;
  readonly #ownMember: GrpcPdClientOptions['ownMember'];
  readonly #tso: TsoStream;
  readonly #heartbeats: HeartbeatStream;
  #safePoints: SafePoints;

  private constructor(leader: LeaderFinder, { timers, ownMember }: GrpcPdClientOptions) {
    this.#ownMember = ownMember;
    this.clusterId = leader.clusterId;
    this.#leader = leader;
    const header = pdpb.RequestHeader.create({ clusterId: leader.clusterId, callerComponent: CALLER_COMPONENT_NAME });
    this.#call = pdCallOf(leader, header);
    this.#safePoints = new GcStateApiClient(this.#call);
    this.#tso = new TsoStream(leader, timers, header);
    this.#heartbeats = new HeartbeatStream({
      open: () => leader.leaderConnection.service.regionHeartbeat(),
      isThere: () =>
        this.isBootstrapped().then(
          () => true,
          recoverWith(() => false),
        ),
      timers,
      header,
    });
    leader.onLeaderChange(() => this.#heartbeats.onLeaderChange());
  }

  /** Tries all endpoints until one responds, without a time limit. Rejects if a server is not a PD. */
  static async connect(options: GrpcPdClientOptions): Promise<GrpcPdClient> {
    return new GrpcPdClient(await LeaderFinder.connect(options), options);
  }

  /** The host:port of the last known leader. */
  get leaderAddress(): string {
    return this.#leader.leaderConnection.address;
  }

  /** Calls the PD leader directly if it is in this process. */
  getTs(): ValueOrPromise<Ts> {
    const driver = this.#ownMember?.placementDriver;
    if (driver === undefined) return this.#tso.getTs();
    const ts = driver.getTs();
    this.#tso.majorityTimeMs = driver.majorityTimeMs();
    if (!isPromise(ts)) return ts;
    // The leader has to save a new bound first. The stream has the timeout for that wait, and follows a new leader.
    ts.catch(reportIfBug);
    return this.#tso.getTs();
  }

  majorityTimeMs(): number | undefined {
    return this.#tso.majorityTimeMs;
  }

  /** Leaves `gap` timestamps unused below each one that `getTs` returns. Call it before the first `getTs`. */
  spaceTimestamps(gap: number): void {
    this.#tso.stride = gap + 1;
  }

  async sequence(request: SequenceRequest): Promise<SequenceResponse> {
    const driver = this.#ownMember?.placementDriver;
    const ts = driver?.getTs();
    if (isPromise(ts)) ts.catch(reportIfBug);
    else if (driver !== undefined && ts !== undefined) return driver.sequencer.handle(request, ts);
    return this.#tso.sequence(request);
  }

  /** Returns the members as the leader knows them. TiKV's PD does not support this. */
  members(): Promise<pdpb.GetMembersResponse> {
    return this.#leader.call(async (pd, options) => {
      const response = await pd.getMembers(pdpb.GetMembersRequest.create(), options);
      const isLeader = response.leader?.memberId === response.memberId && response.header?.clusterId === this.clusterId;
      if (!isLeader) throw new RpcError('unavailable', 'not leader');
      checkHeader(response.header);
      return response;
    }, CALL_TIMEOUT_MS);
  }

  async isBootstrapped(): Promise<boolean> {
    return (await this.#call('isBootstrapped', {})).bootstrapped;
  }

  async bootstrap(store: StoreDescriptor, region: Region): Promise<void> {
    await this.#call('bootstrap', { store: storeToProto(store), region: regionToProto(region) });
  }

  async allocateIds(count: number): Promise<number> {
    const { id } = await this.#call('allocID', { count });
    return Number(id) - count + 1;
  }

  async putStore(store: StoreDescriptor): Promise<void> {
    await this.#call('putStore', { store: storeToProto(store) });
  }

  async getStore(storeId: StoreId): Promise<StoreDescriptor | undefined> {
    try {
      const { store } = await this.#call('getStore', { storeId: BigInt(storeId) });
      return store === undefined ? undefined : storeFromProto(store);
    } catch (error) {
      // pdpb has no error type for an unknown store.
      if (error instanceof PdError && error.kind === 'store-not-found') return undefined;
      throw error;
    }
  }

  async getAllStores(options?: { readonly includeTombstones: boolean }): Promise<readonly StoreDescriptor[]> {
    const excludeTombstoneStores = options?.includeTombstones !== true;
    return (await this.#call('getAllStores', { excludeTombstoneStores })).stores.map(storeFromProto);
  }

  async storeHeartbeat(
    heartbeat: StoreHeartbeat,
    inventory?: StoreReplicaInventory,
  ): Promise<RecoveryOrders | undefined> {
    this.#heartbeats.openForStore(heartbeat.storeId);
    const stats = storeHeartbeatToProto(heartbeat);
    const storeReport = inventory && replicaInventoryToProto(inventory);
    const { recoveryPlan } = await this.#call('storeHeartbeat', { stats, storeReport });
    return recoveryPlan && recoveryOrdersFromProto(recoveryPlan);
  }

  /** The leader count in the result is 0, because pdpb does not carry it. */
  async getStoreReport(storeId: StoreId): Promise<StoreHeartbeat | undefined> {
    const { stats } = await this.#call('getStore', { storeId: BigInt(storeId) });
    return stats === undefined ? undefined : storeHeartbeatFromProto(stats);
  }

  regionHeartbeat(heartbeat: RegionHeartbeat): void {
    this.#heartbeats.send(heartbeat);
  }

  onInstruction(listener: (instruction: RegionInstruction) => void): void {
    this.#heartbeats.onInstruction(listener);
  }

  onReconnect(listener: () => void): void {
    this.#heartbeats.onReconnect(listener);
  }

  async askBatchSplit(region: Region, count: number): Promise<readonly SplitIds[]> {
    const { ids } = await this.#call('askBatchSplit', { region: regionToProto(region), splitCount: count });
    return ids.map(({ newRegionId, newPeerIds }) => ({
      newRegionId: Number(newRegionId) as RegionId,
      newPeerIds: newPeerIds.map((id) => Number(id) as PeerId),
    }));
  }

  async reportBatchSplit(regions: readonly Region[]): Promise<void> {
    await this.#call('reportBatchSplit', { regions: regions.map(regionToProto) });
  }

  async getRegion(regionKey: Key): Promise<RegionWithLeader | undefined> {
    return regionWithLeaderFromProto(await this.#call('getRegion', { regionKey: keyToBytes(regionKey) }));
  }

  async getPrevRegion(regionKey: Key): Promise<RegionWithLeader | undefined> {
    return regionWithLeaderFromProto(await this.#call('getPrevRegion', { regionKey: keyToBytes(regionKey) }));
  }

  async getRegionById(regionId: RegionId): Promise<RegionWithLeader | undefined> {
    return regionWithLeaderFromProto(await this.#call('getRegionByID', { regionId: BigInt(regionId) }));
  }

  async scanRegions(range: KeyRange, limit: number): Promise<readonly RegionWithLeader[]> {
    const { start, end } = range;
    const request = { startKey: keyToBytes(start), endKey: endToProto(end), limit };
    const { regions } = await this.#call('scanRegions', request);
    return regions.flatMap((one) => {
      const known = regionWithLeaderFromProto(one);
      return known === undefined ? [] : [{ ...known, statistics: statisticsFromProto(one) }];
    });
  }

  async splitRegions(keys: readonly Key[]): Promise<SplitResult> {
    const splitKeys = keys.map(keyToBytes);
    const response = await this.#call('splitRegions', { splitKeys, retryLimit: SPLIT_RETRIES }, SPLIT_TIMEOUT_MS);
    return {
      regionIds: response.regionsId.map((id) => Number(id) as RegionId),
      isComplete: response.finishedPercentage >= 100n,
    };
  }

  async scatterRegions(regionIds: readonly RegionId[]): Promise<void> {
    await this.#call('scatterRegion', { regionsId: regionIds.map(BigInt) });
  }

  getGcState(): Promise<GcState> {
    return this.#withSafePoints((points) => points.state());
  }

  /** Returns the names of the GC barriers. */
  gcBarriers(): Promise<readonly string[]> {
    return this.#withSafePoints((points) => points.barriers());
  }

  advanceTxnSafePoint(target: Ts): Promise<Ts> {
    return this.#withSafePoints((points) => points.advanceTxn(target));
  }

  advanceGcSafePoint(target: Ts): Promise<Ts> {
    return this.#withSafePoints((points) => points.advanceGc(target));
  }

  setGcBarrier(barrierId: string, ts: Ts, ttlSeconds: number): Promise<void> {
    return this.#withSafePoints((points) => points.setBarrier(barrierId, ts, ttlSeconds));
  }

  /** TiKV's PD 8.5 does not support this. */
  async deleteGcBarrier(barrierId: string): Promise<void> {
    await this.#call('deleteGCBarrier', { barrierId });
  }

  async ask<Question extends AdminRequest>(question: Question): Promise<AdminResponse<Question['kind']>> {
    const fields = { question: JSON.stringify(question) };
    try {
      const { answer } = await this.#call('administer', fields, CALL_TIMEOUT_MS, longPollMsOf(question));
      return JSON.parse(answer) as AdminResponse<Question['kind']>;
    } catch (error) {
      if (!(error instanceof PdError) || error.kind !== 'unsupported') throw error;
      throw new PdError(
        'unsupported',
        'this PD does not support the administration API: it is an older version of Shoal, or TiKV PD (use pd-ctl)',
      );
    }
  }

  close(): Promise<void> {
    this.#tso.close();
    this.#heartbeats.close();
    this.#leader.close();
    return Promise.resolve();
  }

  async #withSafePoints<T>(use: (points: SafePoints) => Promise<T>): Promise<T> {
    const points = this.#safePoints;
    try {
      return await use(points);
    } catch (error) {
      const isOlder = error instanceof PdError && error.kind === 'unsupported' && points instanceof GcStateApiClient;
      if (!isOlder) throw error;
      this.#safePoints = new ServiceSafePoints(this.#leader, this.#call);
      return await use(this.#safePoints);
    }
  }
}

function statisticsFromProto(region: pdpb.Region): RegionStatistics {
  return {
    approximateBytes: Number(region.approximateSize),
    approximateKeys: Number(region.approximateKeys),
    bytesWritten: Number(region.bytesWritten),
    bytesRead: Number(region.bytesRead),
    downPeers: downPeersFromProto(region.downPeers),
    pendingPeers: region.pendingPeers.map(peerFromProto),
    isScheduling: region.isScheduling,
  };
}

function regionWithLeaderFromProto({
  region,
  leader,
}: pdpb.RegionResponse | pdpb.GetRegionResponse): RegionWithLeader | undefined {
  if (region === undefined) return undefined;
  const isLed = leader !== undefined && leader.id !== 0n;
  return { region: regionFromProto(region), leader: isLed ? peerFromProto(leader) : undefined };
}
