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
import { type CallOptions, pdpb, RpcError } from '../../base/rpc/index.ts';
import type { AdminAnswer, AdminQuestion } from '../client/pd-admin.ts';
import { longPollMsOf } from '../client/pd-admin.ts';
import type { PdClient } from '../client/pd-client.ts';
import {
  type GcState,
  PdError,
  type RegionHeartbeat,
  type RegionInstruction,
  type RegionStatistics,
  type RegionWithLeader,
  type SplitIds,
  type StoreHeartbeat,
} from '../protocol/messages.ts';
import type { Region, StoreDescriptor } from '../protocol/meta.ts';
import type { Inventory, RecoveryOrders } from '../protocol/recovery-orders.ts';
import { downPeersFromProto, storeHeartbeatFromProto, storeHeartbeatToProto } from './convert-heartbeat.ts';
import { inventoryToProto, ordersFromProto } from './convert-recovery.ts';
import { checkHeader } from './errors.ts';
import { HeartbeatStream } from './heartbeat-stream.ts';
import { CALL_TIMEOUT_MS, LeaderFinder, type LeaderFinderOptions, type PdService } from './leader-finder.ts';
import { endToProto, peerFromProto, regionFromProto, regionToProto, storeFromProto, storeToProto } from './metapb.ts';
import { GcStates, type SafePoints } from './safe-points.ts';
import { ServiceSafePoints } from './service-safe-points.ts';
import { TsoStream } from './tso-stream.ts';

export type GrpcPdClientOptions = LeaderFinderOptions;

const SPLIT_TIMEOUT_MS = 30_000;
/** TiKV's PD skips a region that is being moved or lacks replicas. With this many retries it waits 1.5 s for it. */
const SPLIT_RETRIES = 3n;
/** Signals to PD members that this client finds the leader by itself, so that they do not forward its calls. */
const COMPONENT = 'shoal';

interface Headed {
  readonly header?: pdpb.ResponseHeader | undefined;
}

export class GrpcPdClient implements PdClient {
  readonly clusterId: bigint;
  readonly #leader: LeaderFinder;
  readonly #header: pdpb.RequestHeader;
  readonly #ownMember: GrpcPdClientOptions['ownMember'];
  readonly #tso: TsoStream;
  readonly #heartbeats: HeartbeatStream;
  #safePoints: SafePoints;

  private constructor(leader: LeaderFinder, { timers, ownMember }: GrpcPdClientOptions) {
    this.#ownMember = ownMember;
    this.clusterId = leader.clusterId;
    this.#leader = leader;
    this.#header = pdpb.RequestHeader.create({ clusterId: leader.clusterId, callerComponent: COMPONENT });
    this.#safePoints = new GcStates(leader, this.#header);
    this.#tso = new TsoStream({ leader, timers, header: this.#header });
    this.#heartbeats = new HeartbeatStream({
      open: () => leader.current.service.regionHeartbeat(),
      isThere: () =>
        this.isBootstrapped().then(
          () => true,
          recoverWith(() => false),
        ),
      timers,
      header: this.#header,
    });
    leader.onMove(() => this.#heartbeats.moved());
  }

  /** Tries all endpoints until one responds, without a time limit. Rejects if a server is not a PD. */
  static async connect(options: GrpcPdClientOptions): Promise<GrpcPdClient> {
    return new GrpcPdClient(await LeaderFinder.connect(options), options);
  }

  /** The host:port of the last known leader. */
  get leaderAddress(): string {
    return this.#leader.current.address;
  }

  /** Calls the PD leader directly if it is in this process. */
  getTs(): ValueOrPromise<Ts> {
    const ts = this.#ownMember?.driver?.getTs();
    if (ts === undefined) return this.#tso.getTs();
    if (!isPromise(ts)) return ts;
    // The leader has to save a new bound first. The stream has the timeout for that wait, and follows a new leader.
    ts.catch(reportIfBug);
    return this.#tso.getTs();
  }

  /** Returns the members as the leader knows them. TiKV's PD does not support this. */
  members(): Promise<pdpb.GetMembersResponse> {
    return this.#ask(async (pd, options) => {
      const response = await pd.getMembers(pdpb.GetMembersRequest.create(), options);
      const isLeader = response.leader?.memberId === response.memberId && response.header?.clusterId === this.clusterId;
      if (!isLeader) throw new RpcError('unavailable', 'not leader');
      return response;
    });
  }

  async isBootstrapped(): Promise<boolean> {
    return (await this.#ask((pd, options) => pd.isBootstrapped({ header: this.#header }, options))).bootstrapped;
  }

  async bootstrap(store: StoreDescriptor, region: Region): Promise<void> {
    const request = { header: this.#header, store: storeToProto(store), region: regionToProto(region) };
    await this.#ask((pd, options) => pd.bootstrap(request, options));
  }

  async allocateIds(count: number): Promise<number> {
    const { id } = await this.#ask((pd, options) => pd.allocID({ header: this.#header, count }, options));
    return Number(id) - count + 1;
  }

  async putStore(store: StoreDescriptor): Promise<void> {
    await this.#ask((pd, options) => pd.putStore({ header: this.#header, store: storeToProto(store) }, options));
  }

  async getStore(storeId: StoreId): Promise<StoreDescriptor | undefined> {
    try {
      const request = { header: this.#header, storeId: BigInt(storeId) };
      const { store } = await this.#ask((pd, options) => pd.getStore(request, options));
      return store === undefined ? undefined : storeFromProto(store);
    } catch (error) {
      // pdpb has no error type for an unknown store.
      if (error instanceof PdError && error.kind === 'store-not-found') return undefined;
      throw error;
    }
  }

  async getAllStores(options?: { readonly includeTombstones: boolean }): Promise<readonly StoreDescriptor[]> {
    const request = { header: this.#header, excludeTombstoneStores: options?.includeTombstones !== true };
    return (await this.#ask((pd, options) => pd.getAllStores(request, options))).stores.map(storeFromProto);
  }

  async storeHeartbeat(heartbeat: StoreHeartbeat, inventory?: Inventory): Promise<RecoveryOrders | undefined> {
    this.#heartbeats.greet(heartbeat.storeId);
    const stats = storeHeartbeatToProto(heartbeat);
    const storeReport = inventory && inventoryToProto(inventory);
    const { recoveryPlan } = await this.#ask((pd, options) =>
      pd.storeHeartbeat(pdpb.StoreHeartbeatRequest.create({ header: this.#header, stats, storeReport }), options),
    );
    return recoveryPlan && ordersFromProto(recoveryPlan);
  }

  /** The leader count in the result is 0, because pdpb does not carry it. */
  async getStoreReport(storeId: StoreId): Promise<StoreHeartbeat | undefined> {
    const request = { header: this.#header, storeId: BigInt(storeId) };
    const { stats } = await this.#ask((pd, options) => pd.getStore(request, options));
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
    const request = { header: this.#header, region: regionToProto(region), splitCount: count };
    const { ids } = await this.#ask((pd, options) =>
      pd.askBatchSplit(pdpb.AskBatchSplitRequest.create(request), options),
    );
    return ids.map(({ newRegionId, newPeerIds }) => ({
      newRegionId: Number(newRegionId) as RegionId,
      newPeerIds: newPeerIds.map((id) => Number(id) as PeerId),
    }));
  }

  async reportBatchSplit(regions: readonly Region[]): Promise<void> {
    const request = { header: this.#header, regions: regions.map(regionToProto) };
    await this.#ask((pd, options) => pd.reportBatchSplit(request, options));
  }

  async getRegion(regionKey: Key): Promise<RegionWithLeader | undefined> {
    const request = { header: this.#header, regionKey: keyToBytes(regionKey), needBuckets: false };
    return withLeader(await this.#ask((pd, options) => pd.getRegion(request, options)));
  }

  async getPrevRegion(regionKey: Key): Promise<RegionWithLeader | undefined> {
    const request = { header: this.#header, regionKey: keyToBytes(regionKey), needBuckets: false };
    return withLeader(await this.#ask((pd, options) => pd.getPrevRegion(request, options)));
  }

  async getRegionById(regionId: RegionId): Promise<RegionWithLeader | undefined> {
    const request = { header: this.#header, regionId: BigInt(regionId), needBuckets: false };
    return withLeader(await this.#ask((pd, options) => pd.getRegionByID(request, options)));
  }

  async scanRegions(range: KeyRange, limit: number): Promise<readonly RegionWithLeader[]> {
    const { start, end } = range;
    const request = { header: this.#header, startKey: keyToBytes(start), endKey: endToProto(end), limit };
    const { regions } = await this.#ask((pd, options) =>
      pd.scanRegions({ ...request, endKey: Buffer.from(request.endKey) }, options),
    );
    return regions.flatMap((one) => {
      const known = withLeader(one);
      return known === undefined ? [] : [{ ...known, statistics: statisticsFromProto(one) }];
    });
  }

  async splitRegions(keys: readonly Key[]): ReturnType<PdClient['splitRegions']> {
    const splitKeys = keys.map(keyToBytes);
    const request = pdpb.SplitRegionsRequest.create({ header: this.#header, splitKeys, retryLimit: SPLIT_RETRIES });
    const response = await this.#ask((pd, options) => pd.splitRegions(request, options), SPLIT_TIMEOUT_MS);
    return {
      regionIds: response.regionsId.map((id) => Number(id) as RegionId),
      isComplete: response.finishedPercentage >= 100n,
    };
  }

  async scatterRegions(regionIds: readonly RegionId[]): Promise<void> {
    const request = pdpb.ScatterRegionRequest.create({ header: this.#header, regionsId: regionIds.map(BigInt) });
    await this.#ask((pd, options) => pd.scatterRegion(request, options));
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
    const request = pdpb.DeleteGCBarrierRequest.create({ header: this.#header, barrierId });
    await this.#ask((pd, options) => pd.deleteGCBarrier(request, options));
  }

  async ask<Question extends AdminQuestion>(question: Question): Promise<AdminAnswer<Question['kind']>> {
    const request = { header: this.#header, question: JSON.stringify(question) };
    try {
      const { answer } = await this.#ask(
        (pd, options) => pd.administer(request, options),
        CALL_TIMEOUT_MS,
        longPollMsOf(question),
      );
      return JSON.parse(answer) as AdminAnswer<Question['kind']>;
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

  async #ask<Response extends Headed>(
    request: (pd: PdService, options: CallOptions) => Promise<Response>,
    timeoutMs = CALL_TIMEOUT_MS,
    longPollMs = 0,
  ): Promise<Response> {
    const response = await this.#leader.call(request, timeoutMs, longPollMs);
    checkHeader(response.header);
    return response;
  }

  async #withSafePoints<T>(use: (points: SafePoints) => Promise<T>): Promise<T> {
    const points = this.#safePoints;
    try {
      return await use(points);
    } catch (error) {
      const isOlder = error instanceof PdError && error.kind === 'unsupported' && points instanceof GcStates;
      if (!isOlder) throw error;
      this.#safePoints = new ServiceSafePoints(this.#leader, this.#header);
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

function withLeader({ region, leader }: pdpb.RegionResponse | pdpb.GetRegionResponse): RegionWithLeader | undefined {
  if (region === undefined) return undefined;
  const isLed = leader !== undefined && leader.id !== 0n;
  return { region: regionFromProto(region), leader: isLed ? peerFromProto(leader) : undefined };
}
