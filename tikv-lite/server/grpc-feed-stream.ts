/**
 * The gRPC client for a store's change feed (cdcpb.ChangeData), which works with both Shoal's stores and TiKV.
 *
 * On TiKV it calls EventFeedV2 with stream multiplexing. Without that feature, TiKV's resolved timestamps carry no
 * request id, and would be ambiguous while two parts of one region are registered.
 */

import { PeriodicTask, type RegionId, type StoreId, type Ts } from '../../base/index.ts';
import { cdcpb, type GrpcChannel, kvrpcpb, type MessageStream, RpcError } from '../../base/rpc/index.ts';
import type { PdClient } from '../../pd/index.ts';
import type { ClusterStorage } from '../client/cluster-storage.ts';
import type { ChangeFeed } from '../feed/change-feed.ts';
import { feedOfCluster } from '../feed/cluster-feed.ts';
import { MAX_PREWRITE_MEMORY_BYTES } from '../feed/limits.ts';
import type { FeedEvent, FeedRegistration, FeedStream, FeedSubscriber } from '../feed/region-feed.ts';
import { regionRangeOf } from '../raftstore/region-keys.ts';
import type { PushedTransaction } from '../txn/pushed-transactions.ts';
import { rangeToProto } from './convert/basics.ts';
import { errorFromProto, eventsFromEntries, transactionFromProto } from './convert/feed-events.ts';
import { ResolvedTsDeltas } from './resolved-ts-deltas.ts';
import { channelToStore, liveStore, type StoreConnections } from './store-addresses.ts';
import type { StoreNode } from './store-node.ts';

export interface GrpcFeedOptions extends StoreConnections {
  readonly pd: Pick<PdClient, 'getStore' | 'scanRegions' | 'getGcState' | 'clusterId'>;
  /** The storage of the same cluster. */
  readonly storage: Pick<ClusterStorage, 'resolveLocks' | 'hasLocks' | 'isTikv'>;
  /** The store in this process, which is called directly. */
  readonly ownStore?: Pick<StoreNode, 'storeId' | 'feeds'> | undefined;
}

/** The change feed of a cluster, with a connection to each store for each subscription. */
export function openGrpcFeed(options: GrpcFeedOptions): ChangeFeed {
  const { pd, timers, storage, logger, ownStore } = options;
  const connect = (storeId: StoreId, subscriber: FeedSubscriber): FeedStream =>
    storeId === ownStore?.storeId
      ? ownStore.feeds.connect(subscriber)
      : new GrpcFeedStream(options, storeId, subscriber);
  return feedOfCluster({
    pd,
    timers,
    connect,
    logger,
    settleLocks: (range, upTo, isWanted) => storage.resolveLocks(range, upTo, isWanted),
    tikv: storage.isTikv
      ? { pendingBytes: MAX_PREWRITE_MEMORY_BYTES, hasLocks: (range, upTo) => storage.hasLocks(range, upTo) }
      : undefined,
  });
}

type Stream = MessageStream<cdcpb.ChangeDataEvent, cdcpb.ChangeDataRequest>;

interface SentRegistration {
  readonly request: FeedRegistration;
  readonly wireId: bigint;
}

const PING_MS = 1000;

const REQUEST_DEFAULTS = { extraOp: kvrpcpb.ExtraOp.ReadOldValue, kvApi: cdcpb.ChangeDataRequest_KvAPI.TiDB };
const EMPTY_REQUEST = cdcpb.ChangeDataRequest.create(REQUEST_DEFAULTS);

class GrpcFeedStream implements FeedStream {
  readonly #header: cdcpb.Header;
  readonly #subscriber: FeedSubscriber;
  /** By request id and region on the wire. */
  readonly #registrations = new Map<string, SentRegistration>();
  /** On TiKV, the last request id of each region. Rows of a scan may follow its error, so an id is not used again. */
  readonly #lastWireIds = new Map<RegionId, bigint>();
  readonly #deltas = new ResolvedTsDeltas();
  readonly #options: GrpcFeedOptions;
  readonly #storeId: StoreId;
  #channel: GrpcChannel | undefined;
  #stream: Stream | undefined;
  /** Requests queued until the connection is open. */
  #unsent: cdcpb.ChangeDataRequest[] = [];
  /** A direct stream notices a dead store only after it has sent something. */
  readonly #pings: PeriodicTask;
  #isClosed = false;

  constructor(options: GrpcFeedOptions, storeId: StoreId, subscriber: FeedSubscriber) {
    // TiKV enables batched resolved timestamps and the check of the cluster id by this version.
    this.#header = { clusterId: options.pd.clusterId, ticdcVersion: '8.5.0' };
    this.#options = options;
    this.#storeId = storeId;
    this.#subscriber = subscriber;
    const round = (): void => this.#notifyTxnStatus([], { hurry: false });
    this.#pings = new PeriodicTask({ timers: options.timers, intervalMs: PING_MS, round });
    this.#open(options, storeId).catch((error: unknown) => this.#onStreamError(error));
  }

  register(request: FeedRegistration): void {
    const { regionId, epochVersion, range, after, withoutIndexes } = request;
    let wireId = (this.#lastWireIds.get(regionId) ?? 0n) + 1n;
    while (this.#registrations.has(registrationKey(wireId, regionId))) wireId++;
    this.#registrations.set(registrationKey(wireId, regionId), { request, wireId });
    if (this.#options.storage.isTikv) this.#lastWireIds.set(regionId, wireId);
    this.#send({
      regionId: BigInt(regionId),
      regionEpoch: { confVer: 0n, version: BigInt(epochVersion) },
      checkpointTs: after,
      ...rangeToProto(regionRangeOf(range)),
      requestId: wireId,
      request: { $case: 'register', value: {} },
      withoutIndexes,
      acceptsResolvedBatch: !this.#options.storage.isTikv,
    });
  }

  deregister(requestId: number): void {
    for (const [name, { request, wireId }] of this.#registrations) {
      if (request.requestId !== requestId) continue;
      this.#registrations.delete(name);
      const regionId = BigInt(request.regionId);
      const deregister = { $case: 'deregister', value: {} } as const;
      this.#send({ regionId, requestId: wireId, request: deregister });
    }
  }

  requestResolvedTs(): void {
    this.#notifyTxnStatus([]);
  }

  notifyMinCommitTsPushed(transactions: readonly PushedTransaction[]): void {
    this.#notifyTxnStatus(transactions.map((transaction) => cdcpb.TxnStatus.create(transaction)));
  }

  #notifyTxnStatus(txnStatus: cdcpb.TxnStatus[], { hurry = true } = {}): void {
    // TiKV panics when it receives this request.
    if (this.#stream === undefined || this.#options.storage.isTikv) return;
    this.#send({ request: { $case: 'notifyTxnStatus', value: { txnStatus, hurry } } });
  }

  close(): void {
    this.#isClosed = true;
    this.#pings.close();
    this.#stream?.cancel();
    this.#channel?.close();
  }

  #send(fields: Partial<cdcpb.ChangeDataRequest>): void {
    const request = { ...EMPTY_REQUEST, header: this.#header, ...fields };
    if (this.#stream === undefined) this.#unsent.push(request);
    else this.#stream.send(request);
  }

  async #open(options: StoreConnections, storeId: StoreId): Promise<void> {
    const { address } = await liveStore(options, storeId);
    if (this.#isClosed) return;
    this.#channel = channelToStore(options, { address, storeId });
    const client = this.#channel.client(cdcpb.ChangeDataDefinition);
    const stream = this.#options.storage.isTikv
      ? client.eventFeedV2({ features: 'stream-multiplexing' })
      : this.#channel.directCall(cdcpb.ChangeDataDefinition, 'eventFeed', options.timers);
    if (!this.#options.storage.isTikv) this.#pings.start();
    this.#stream = stream;
    stream.onMessage((message) => this.#receive(stream, message));
    stream.onClose((error) => this.#onStreamError(error ?? new Error('the store ended the stream')));
    for (const request of this.#unsent.splice(0)) stream.send(request);
  }

  #onStreamError(error: unknown): void {
    if (this.#isClosed) return;
    this.close();
    if (error instanceof RpcError && error.code === 'unimplemented')
      this.#options.logger?.error(
        { storeId: this.#storeId },
        'the store does not serve the change feed, which requires TiKV 7.5 or later; will retry',
      );
    this.#subscriber.onStreamLost(error);
  }

  #receive(stream: Stream, message: cdcpb.ChangeDataEvent): void {
    if (this.#isClosed) return;
    try {
      const taken = this.#subscriber.take(this.#eventsOf(message));
      if (taken === undefined) return;
      stream.pause();
      taken.then(
        () => stream.resume(),
        (error: unknown) => this.#onStreamError(error),
      );
    } catch (error) {
      this.#onStreamError(error);
    }
  }

  #eventsOf({ events, resolvedTs, resolvedBatch }: cdcpb.ChangeDataEvent): readonly FeedEvent[] {
    const converted: FeedEvent[] = [];
    for (const { regionId, requestId, event } of events) {
      const name = registrationKey(requestId, regionId);
      const asked = this.#registrations.get(name);
      if (asked === undefined || event === undefined) continue;
      const { request } = asked;
      const own = { requestId: request.requestId };
      if (event.$case === 'error') {
        this.#registrations.delete(name);
        converted.push({ kind: 'failed', ...own, error: errorFromProto(event.value, request.regionId) });
      } else if (event.$case === 'longTxn') {
        converted.push({ kind: 'held-up', ...own, transaction: transactionFromProto(event.value) });
      } else if (event.$case === 'resolvedTs') {
        converted.push({ kind: 'resolved', requestIds: [request.requestId], ts: event.value as Ts });
      } else converted.push(...eventsFromEntries(request.requestId, event.value.entries, this.#options.storage.isTikv));
    }
    if (resolvedTs !== undefined) converted.push(this.#toResolvedTsEvent(resolvedTs));
    for (const part of resolvedBatch) converted.push(this.#toResolvedTsEvent(this.#deltas.decode(part)));
    return converted;
  }

  #toResolvedTsEvent({ regions, ts, requestId }: cdcpb.ResolvedTs): FeedEvent {
    const requestIds = regions.flatMap(
      (regionId) => this.#registrations.get(registrationKey(requestId, regionId))?.request.requestId ?? [],
    );
    return { kind: 'resolved', requestIds, ts: ts as Ts };
  }
}

function registrationKey(wireId: bigint, regionId: RegionId | bigint): string {
  return `${wireId} ${regionId}`;
}
