/**
 * Fetches read indexes from one store. The reads of one event-loop iteration share a request. It names all regions that
 * the node has recently read, so the later reads of a transaction rarely need another.
 */

import { LruCache, NO_TS, type RegionId, type Timers, type Ts, yieldNow } from '../../../base/index.ts';
import type { RequestContext, StoreClient } from '../../txn/kv-service.ts';
import type { LocalReplica } from '../../txn/local-replica.ts';
import { MAX_READ_INDEX_REGIONS } from '../../txn/read-indexes.ts';
import { CALL_TIMEOUT_MS } from '../remote-region.ts';

/** A region is left out once it has not been read during this many requests. */
const MAX_UNUSED_REQUESTS = 32;

export interface ReadIndexBatcherOptions {
  readonly stores: Pick<StoreClient, 'call'>;
  readonly timers: Timers;
  /** Returns the highest timestamp at which any session has begun to read. */
  newestTs(): Ts;
}

interface RecentRegion {
  readonly replica: LocalReplica;
  /** The numbers of requests before the region was added, and before its last read. */
  readonly addedAt: number;
  usedAt: number;
}

export class ReadIndexBatcher {
  readonly #options: ReadIndexBatcherOptions;
  readonly #regions = new LruCache<RegionId, RecentRegion>(MAX_READ_INDEX_REGIONS);
  #requestCount = 0;
  #next: Promise<void> | undefined;
  /** The last request, until its response arrives. */
  #inFlight: Promise<void> | undefined;
  #inFlightTs = NO_TS;

  constructor(options: ReadIndexBatcherOptions) {
    this.#options = options;
  }

  noteRead(regionId: RegionId, replica: LocalReplica): void {
    const known = this.#regions.entries.get(regionId);
    if (known?.replica === replica) known.usedAt = this.#requestCount;
    else this.#regions.set(regionId, { replica, addedAt: this.#requestCount, usedAt: this.#requestCount });
  }

  /** Resolves when the replica of a noted region has got its read index, if the store had one. Rejects like a call. */
  fetch(context: RequestContext, ts: Ts): Promise<void> {
    const wasRequested = (this.#regions.get(context.regionId)?.addedAt ?? this.#requestCount) < this.#requestCount;
    if (this.#inFlight !== undefined && this.#inFlightTs >= ts && wasRequested) return this.#inFlight;
    this.#next ??= yieldNow(this.#options.timers).then(() => this.#send(context));
    return this.#next;
  }

  async #send(context: RequestContext): Promise<void> {
    const count = ++this.#requestCount;
    const ts = this.#options.newestTs();
    this.#inFlight = this.#next;
    this.#inFlightTs = ts;
    this.#next = undefined;
    const regionIds: RegionId[] = [];
    for (const [regionId, { usedAt }] of this.#regions.entries) {
      if (count - usedAt > MAX_UNUSED_REQUESTS) this.#regions.delete(regionId);
      else regionIds.push(regionId);
    }
    try {
      const indexes = await this.#options.stores.call(
        context.peer.storeId,
        context,
        'readIndexes',
        [{ ts, regionIds }],
        {
          timeoutMs: CALL_TIMEOUT_MS,
        },
      );
      for (const index of indexes) this.#regions.entries.get(index.regionId)?.replica.addReadIndex(index);
    } finally {
      if (count === this.#requestCount) this.#inFlight = undefined;
    }
  }
}
