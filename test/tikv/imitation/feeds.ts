/**
 * The change feed of a store in the TiKV-only mode. It behaves like TiKV's (`components/cdc` in its source), so that
 * subscribers can be tested without a TiKV cluster:
 *
 * - Every registration begins with an incremental scan, whose rows are interleaved with those of new writes.
 * - The resolved ts is sent once a second, and never passes the start_ts of a lock, whatever its min_commit_ts.
 * - The store does not report the transactions that hold the resolved ts back, and accepts no notifications.
 * - A range without a start or end key stands for the whole region.
 *
 * Admission, region errors and the proof of leadership come from a registration with `RegionFeeds` for an empty range.
 */

import {
  appendTo,
  type KeyRange,
  NO_TS,
  type RegionId,
  type TimerHandle,
  type Timers,
  type Ts,
  yieldNow,
} from '../../../base/index.ts';
import { MAX_SUBSCRIBER_QUEUE_BYTES } from '../../../tikv-lite/feed/limits.ts';
import type {
  FeedEvent,
  FeedRegistration,
  FeedRow,
  FeedStream,
  FeedSubscriber,
} from '../../../tikv-lite/feed/region-feed.ts';
import type { FeedSourceStore, RegionFeeds } from '../../../tikv-lite/feed/region-feeds.ts';
import { congestedError } from '../../../tikv-lite/feed/store-stream.ts';
import type { KvSnapshot, WriteOperation } from '../../../tikv-lite/kv/kv-engine.ts';
import type { RegionObserver } from '../../../tikv-lite/raftstore/region-kv.ts';
import { type LockedKeys, lockedKeysIn, rowsOfWrite, scannedRows } from './feed-rows.ts';

/** TiKV's `cdc.min-ts-interval`. */
const RESOLVED_TS_INTERVAL_MS = 1000;
/** The part of that interval in which `RegionFeeds` computes the next resolved ts. */
const RESOLVED_TS_ADVANCE_MS = 100;

export interface TikvOnlyFeedsOptions {
  readonly feeds: Pick<RegionFeeds, 'connect'>;
  readonly timers: Timers;
  store(): FeedSourceStore;
}

export class TikvOnlyFeeds implements RegionObserver {
  readonly #options: TikvOnlyFeedsOptions;
  readonly #streams = new Set<TikvOnlyStream>();

  constructor(options: TikvOnlyFeedsOptions) {
    this.#options = options;
  }

  connect(subscriber: FeedSubscriber): FeedStream {
    const stream = new TikvOnlyStream(this.#options, subscriber, () => this.#streams.delete(stream));
    this.#streams.add(stream);
    return stream;
  }

  applied(regionId: RegionId, operations: readonly WriteOperation[], entry: Uint8Array): void {
    for (const stream of this.#streams) stream.applied(regionId, operations, entry.length);
  }

  close(): void {
    for (const stream of [...this.#streams]) stream.close();
  }
}

/** An admitted registration, which TiKV calls a downstream. */
interface Downstream {
  readonly request: FeedRegistration;
  readonly range: KeyRange;
  readonly snapshot: KvSnapshot;
  /** The locks as of the last write that was sent. */
  locks: LockedKeys;
  /** The resolved ts of `RegionFeeds` as of the last write that was sent. */
  safeTs: Ts;
  resolvedTs: Ts;
  isInitialized: boolean;
  isOver: boolean;
}

/** Produces the next events of a stream. Steps run one at a time, in the order in which they were queued. */
type EventProducer = () => readonly FeedEvent[] | Promise<readonly FeedEvent[]>;

class TikvOnlyStream implements FeedStream {
  readonly #options: TikvOnlyFeedsOptions;
  readonly #subscriber: FeedSubscriber;
  readonly #onClose: () => void;
  readonly #innerStream: FeedStream;
  readonly #requests = new Map<number, FeedRegistration>();
  readonly #downstreams = new Map<number, Downstream>();
  readonly #eventProducers: EventProducer[] = [];
  #waitingBytes = 0;
  #timer: TimerHandle;
  #isRunning = false;
  #isClosed = false;

  constructor(options: TikvOnlyFeedsOptions, subscriber: FeedSubscriber, onClose: () => void) {
    this.#options = options;
    this.#subscriber = subscriber;
    this.#onClose = onClose;
    this.#innerStream = options.feeds.connect({
      take: (events) => {
        for (const event of events) this.#onInnerStreamEvent(event);
      },
      onStreamLost: (error) => this.#failStream(error),
    });
    this.#timer = this.#scheduleResolvedTs();
  }

  register(request: FeedRegistration): void {
    const { start } = request.range;
    this.#requests.set(request.requestId, request);
    this.#innerStream.register({
      ...request,
      range: { start, end: start },
      withoutIndexes: true,
    });
  }

  deregister(requestId: number): void {
    this.#requests.delete(requestId);
    this.#innerStream.deregister(requestId);
    const downstream = this.#downstreams.get(requestId);
    if (downstream === undefined) return;
    this.#downstreams.delete(requestId);
    downstream.isOver = true;
    if (!downstream.isInitialized) this.#enqueueProducer(() => this.#releaseSnapshot(downstream));
  }

  /** TiKV panics when it receives a NotifyTxnStatus request. This store only ends the stream. */
  requestResolvedTs(): void {
    this.#failStream(new Error('a store in the TiKV-only mode accepts no NotifyTxnStatus request'));
  }

  notifyMinCommitTsPushed(): void {
    this.requestResolvedTs();
  }

  close(): void {
    if (this.#isClosed) return;
    for (const requestId of [...this.#requests.keys()]) this.deregister(requestId);
    this.#isClosed = true;
    this.#timer.cancel();
    this.#innerStream.close();
    this.#onClose();
  }

  applied(regionId: RegionId, operations: readonly WriteOperation[], bytes: number): void {
    for (const downstream of this.#downstreams.values()) {
      const { requestId } = downstream.request;
      if (downstream.request.regionId !== regionId) continue;
      if (this.#waitingBytes > MAX_SUBSCRIBER_QUEUE_BYTES) {
        this.#fail({ kind: 'failed', requestId, error: congestedError(regionId) });
        continue;
      }
      this.#waitingBytes += bytes;
      this.#enqueueProducer(async () => {
        this.#waitingBytes -= bytes;
        if (downstream.isOver) return [];
        return eventsOf(downstream, await rowsOfWrite(this.#options.store().engine, downstream, operations));
      });
    }
  }

  #failStream(error: unknown): void {
    if (this.#isClosed) return;
    this.close();
    this.#subscriber.onStreamLost(error);
  }

  #onInnerStreamEvent(event: FeedEvent): void {
    if (event.kind === 'initialized') this.#startRegistration(event.requestId);
    else if (event.kind === 'failed') this.#fail(event);
    else if (event.kind === 'resolved') {
      const downstreams = event.requestIds.flatMap((requestId) => this.#downstreams.get(requestId) ?? []);
      this.#enqueueProducer(() => {
        for (const downstream of downstreams) downstream.safeTs = event.ts;
        return [];
      });
    }
  }

  #fail(event: Extract<FeedEvent, { kind: 'failed' }>): void {
    if (!this.#requests.has(event.requestId)) return;
    this.deregister(event.requestId);
    this.#enqueueProducer(() => [event]);
  }

  /** The snapshot holds every write before this call, and `applied` sees every later one. */
  #startRegistration(requestId: number): void {
    const request = this.#requests.get(requestId);
    const store = this.#options.store();
    const region = request && store.region(request.regionId);
    if (request === undefined || region === undefined) return;
    const isOpenEnded = request.range.start === '' || request.range.end === undefined;
    const downstream: Downstream = {
      request,
      range: isOpenEnded ? region.regionRange : request.range,
      snapshot: store.engine.snapshot(),
      locks: new Map(),
      safeTs: NO_TS,
      resolvedTs: NO_TS,
      isInitialized: false,
      isOver: false,
    };
    this.#downstreams.set(requestId, downstream);
    this.#enqueueProducer(async () => {
      const { snapshot, range } = downstream;
      if (!downstream.isOver) downstream.locks = await lockedKeysIn(snapshot, range);
      this.#enqueueProducer(() => this.#scanStep(downstream, scannedRows(snapshot, range, request.after)));
      return [];
    });
  }

  async #scanStep(
    downstream: Downstream,
    scan: AsyncIterator<readonly FeedRow[], void>,
  ): Promise<readonly FeedEvent[]> {
    if (downstream.isOver) return [];
    const { done, value } = await scan.next();
    if (downstream.isOver) return [];
    if (done !== true) {
      this.#enqueueProducer(() => this.#scanStep(downstream, scan));
      return eventsOf(downstream, value);
    }
    downstream.isInitialized = true;
    this.#releaseSnapshot(downstream);
    return [{ kind: 'initialized', requestId: downstream.request.requestId }];
  }

  #releaseSnapshot({ snapshot }: Downstream): readonly FeedEvent[] {
    snapshot.release();
    return [];
  }

  #scheduleResolvedTs(): TimerHandle {
    const { timers } = this.#options;
    return timers.after(RESOLVED_TS_INTERVAL_MS - RESOLVED_TS_ADVANCE_MS, () => {
      this.#innerStream.requestResolvedTs();
      this.#timer = timers.after(RESOLVED_TS_ADVANCE_MS, () => {
        this.#enqueueProducer(() => this.#resolvedEvents());
        this.#timer = this.#scheduleResolvedTs();
      });
    });
  }

  #resolvedEvents(): readonly FeedEvent[] {
    const byTs = new Map<Ts, number[]>();
    for (const [requestId, downstream] of this.#downstreams) {
      if (!downstream.isInitialized) continue;
      let ts = downstream.safeTs;
      for (const startTs of downstream.locks.values()) if (startTs < ts) ts = startTs;
      if (ts > downstream.resolvedTs) downstream.resolvedTs = ts;
      appendTo(byTs, downstream.resolvedTs, requestId);
    }
    return Array.from(byTs, ([ts, requestIds]) => ({ kind: 'resolved', requestIds, ts }));
  }

  #enqueueProducer(step: EventProducer): void {
    this.#eventProducers.push(step);
    if (this.#isRunning) return;
    this.#isRunning = true;
    void this.#drainProducers();
  }

  async #drainProducers(): Promise<void> {
    while (this.#eventProducers.length > 0) {
      await yieldNow(this.#options.timers);
      const events: FeedEvent[] = [];
      for (const step of this.#eventProducers.splice(0))
        await this.#runOrFailStream(async () => void events.push(...(await step())));
      if (events.length > 0 && !this.#isClosed) await this.#runOrFailStream(async () => this.#subscriber.take(events));
    }
    this.#isRunning = false;
  }

  /** A failure ends the stream. The remaining steps still run, because they release snapshots. */
  #runOrFailStream(work: () => Promise<void>): Promise<void> {
    return work().catch((error: unknown) => this.#failStream(error));
  }
}

/** Returns nothing if the registration has ended meanwhile, because the region's data may have been removed. */
function eventsOf({ request, isOver }: Downstream, rows: readonly FeedRow[]): readonly FeedEvent[] {
  return isOver || rows.length === 0 ? [] : [{ kind: 'rows', requestId: request.requestId, rows }];
}
