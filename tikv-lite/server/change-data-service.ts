/**
 * The gRPC service cdcpb.ChangeData, the store's CDC endpoint. A stream may register many regions; a request id may
 * cover several regions, and a region may have several request ids. All commits are sent as COMMITTED rows, whatever
 * their commit protocol.
 */

import { NO_TS, type RegionId, type Ts } from '../../base/index.ts';
import { cdcpb, type GrpcServer, kvrpcpb, type MessageStream } from '../../base/rpc/index.ts';
import { rangeFromProto } from '../../pd/rpc/index.ts';
import type { FeedEvent, FeedStream, FeedSubscriber } from '../feed/region-feed.ts';
import type { RegionFeeds } from '../feed/region-feeds.ts';
import { userRangeOf } from '../raftstore/region-keys.ts';
import type { PushedTransaction } from '../txn/pushed-transactions.ts';
import { feedEventsToProto, type WireRegistration } from './convert/feed-events.ts';
import { ResolvedTsDeltas } from './resolved-ts-deltas.ts';

export interface ChangeDataServiceOptions {
  readonly feeds: Pick<RegionFeeds, 'connect'>;
  readonly clusterId: bigint;
}

type Stream = MessageStream<cdcpb.ChangeDataRequest, cdcpb.ChangeDataEvent>;

export function addChangeDataService(server: GrpcServer, options: ChangeDataServiceOptions): void {
  const serve = (stream: Stream): void => {
    // The conversation refuses a foreign request in the way that subscribers expect. This only logs it.
    stream.onMessage(({ header }) => server.guard?.checkClusterId(header?.clusterId ?? 0n, stream.peer));
    new FeedConnection(stream, options);
  };
  server.add(cdcpb.ChangeDataDefinition, { eventFeed: serve, eventFeedV2: serve });
}

class FeedConnection implements FeedSubscriber {
  readonly #stream: Stream;
  readonly #clusterId: bigint;
  readonly #feed: FeedStream;
  readonly #wireRegistrations = new Map<number, WireRegistration>();
  readonly #requestIdsByName = new Map<string, number>();
  #lastRequestId = 0;
  /** Set if the subscriber accepts batches of resolved timestamps. */
  #deltas: ResolvedTsDeltas | undefined;
  #onStreamDrained: (() => void) | undefined;

  constructor(stream: Stream, { feeds, clusterId }: ChangeDataServiceOptions) {
    this.#stream = stream;
    this.#clusterId = clusterId;
    this.#feed = feeds.connect(this);
    stream.onMessage((request) => this.#handleRequest(request));
    stream.onDrain(() => this.#onStreamDrained?.());
    stream.onEnd(() => stream.end());
    stream.onClose(() => {
      this.#feed.close();
      this.#onStreamDrained?.();
    });
  }

  take(events: readonly FeedEvent[]): void | Promise<void> {
    let isTaken = true;
    for (const message of feedEventsToProto(
      events,
      (requestId) => this.#wireRegistrations.get(requestId),
      this.#deltas,
    ))
      isTaken = this.#stream.send(message);
    for (const event of events) if (event.kind === 'failed') this.#removeRegistration(event.requestId);
    if (isTaken) return undefined;
    return new Promise((resolve) => {
      this.#onStreamDrained = resolve;
    });
  }

  onStreamLost(): void {
    this.#stream.end();
  }

  #handleRequest(request: cdcpb.ChangeDataRequest): void {
    const { regionId, requestId, header } = request;
    const name = `${requestId} ${regionId}`;
    switch (request.request?.$case) {
      case 'notifyTxnStatus':
        this.#onTxnStatusNotification(request.request.value);
        return;
      case 'deregister': {
        const known = this.#requestIdsByName.get(name);
        if (known === undefined) return;
        this.#feed.deregister(known);
        this.#removeRegistration(known);
        return;
      }
      default:
        if (header !== undefined && header.clusterId !== 0n && header.clusterId !== this.#clusterId)
          this.#rejectRegistration(request, {
            clusterIdMismatch: { current: this.#clusterId, request: header.clusterId },
          });
        else if (this.#requestIdsByName.has(name))
          this.#rejectRegistration(request, { duplicateRequest: { regionId } });
        else this.#register(request, name);
    }
  }

  #onTxnStatusNotification({ txnStatus, hurry }: cdcpb.ChangeDataRequest_NotifyTxnStatus): void {
    const pushed = txnStatus.flatMap(({ startTs, minCommitTs }): PushedTransaction[] =>
      minCommitTs > NO_TS ? [{ startTs: startTs as Ts, minCommitTs: minCommitTs as Ts }] : [],
    );
    if (pushed.length > 0) this.#feed.notifyMinCommitTsPushed(pushed);
    else if (hurry) this.#feed.requestResolvedTs();
  }

  #register(request: cdcpb.ChangeDataRequest, name: string): void {
    const { regionId, startKey, endKey, regionEpoch, checkpointTs, extraOp, withoutIndexes } = request;
    if (request.acceptsResolvedBatch) this.#deltas ??= new ResolvedTsDeltas();
    const requestId = ++this.#lastRequestId;
    const region = Number(regionId) as RegionId;
    const withOldValues = extraOp === kvrpcpb.ExtraOp.ReadOldValue;
    this.#wireRegistrations.set(requestId, { wireId: request.requestId, regionId: region, withOldValues });
    this.#requestIdsByName.set(name, requestId);
    this.#feed.register({
      requestId,
      regionId: region,
      epochVersion: Number(regionEpoch?.version ?? 0n),
      range: userRangeOf(rangeFromProto(startKey, endKey)),
      after: checkpointTs as Ts,
      withoutIndexes,
    });
  }

  #removeRegistration(requestId: number): void {
    const name = this.#wireRegistrations.get(requestId);
    if (name === undefined) return;
    this.#wireRegistrations.delete(requestId);
    this.#requestIdsByName.delete(`${name.wireId} ${name.regionId}`);
  }

  #rejectRegistration({ regionId, requestId }: cdcpb.ChangeDataRequest, error: cdcpb.Error): void {
    this.#stream.send({
      events: [{ regionId, index: 0n, requestId, event: { $case: 'error', value: error } }],
      resolvedTs: undefined,
      resolvedBatch: [],
    });
  }
}
