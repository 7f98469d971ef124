/**
 * The prefetch cache of one snapshot of remote stores. A caller that is about to read many keys or small ranges one by
 * one fetches them with one request per region, and its reads then find them here. The data at a timestamp never
 * changes, so the cache needs no invalidation. The oldest entries are evicted when it is full.
 */

import { type Key, type KeyRange, LruCache, type ValueOrPromise } from '../../base/index.ts';
import type { EntryLayout } from '../../engine/index.ts';
import { isSingleKey, rangeContains } from '../kv/key-tree.ts';
import type { BypassedLocks, ReadTs, ScanPage } from '../mvcc/read.ts';
import type { RegionService } from '../txn/region-service.ts';
import type { RangesScan, ScanRangesRequest } from '../txn/scan-ranges.ts';
import type { ClientContext } from './client-context.ts';
import { isRetryable, regionFailure } from './failures.ts';
import { inParallel, PARALLEL_REGIONS } from './region-groups.ts';
import type { Prefetcher } from './storage.ts';

/** The limit for the pages, and also for the values. One call of `ranges` fills at most half of it. */
const MAX_BYTES = 2 << 20;
const ENTRY_OVERHEAD_BYTES = 96;
const BYTE_WEIGHTED_CACHE_OPTIONS = { weigh: ({ bytes }: { readonly bytes: number }): number => bytes };

export interface PrefetchSource {
  readonly context: ClientContext;
  readonly at: ReadTs;
  bypass(): BypassedLocks;
  batchGet(keys: readonly Key[], maxBytes?: number): ValueOrPromise<Map<Key, Uint8Array>>;
  /** Waits for `work`, but ends early if the read is interrupted. */
  until<T>(work: ValueOrPromise<T>): ValueOrPromise<T>;
}

/** An entry is usually read once, so reads go through `entries` and do not count as a use. */
function newCache<T extends { readonly bytes: number }>(): LruCache<Key, T> {
  return new LruCache<Key, T>(MAX_BYTES, BYTE_WEIGHTED_CACHE_OPTIONS);
}

interface CachedPage {
  readonly end: Key | undefined;
  readonly reverse: boolean;
  readonly page: ScanPage;
  readonly bytes: number;
}

export class PrefetchedReads implements Prefetcher {
  readonly #source: PrefetchSource;
  readonly #values = newCache<{ readonly value: Uint8Array | undefined; readonly bytes: number }>();
  readonly #pages = newCache<CachedPage>();

  constructor(source: PrefetchSource) {
    this.#source = source;
  }

  get hasRanges(): boolean {
    return this.#source.context.traits.scansRanges;
  }

  /** Returns undefined if the key is not cached. */
  value(key: Key): { readonly value: Uint8Array | undefined } | undefined {
    return this.#values.entries.get(key);
  }

  /** Returns the first page of exactly this range, if it is cached. */
  page({ start, end }: KeyRange, reverse: boolean): ScanPage | undefined {
    const cached = this.#pages.entries.get(start);
    return cached !== undefined && cached.end === end && cached.reverse === reverse ? cached.page : undefined;
  }

  async prefetchKeys(keys: readonly Key[], maxBytes?: number): Promise<ReadonlyMap<Key, Uint8Array>> {
    const found = await this.#source.batchGet(keys, maxBytes);
    for (const key of keys) this.#cacheValue(key, found.get(key));
    return found;
  }

  #cacheValue(key: Key, value: Uint8Array | undefined): void {
    const bytes = ENTRY_OVERHEAD_BYTES + key.length + (value?.length ?? 0);
    if (bytes <= MAX_BYTES) this.#values.set(key, { value, bytes });
  }

  lookUp(
    range: KeyRange,
    limit: number,
    reverse: boolean,
    lookup: EntryLayout | undefined,
    scan?: RangesScan,
  ): Promise<unknown> | undefined {
    const isKey = isSingleKey(range);
    const known = isKey ? this.value(range.start) : this.page(range, reverse);
    if (known !== undefined || !this.hasRanges) return undefined;
    return this.ranges([range], limit, reverse, lookup, scan).then(([page]) => {
      const isRead = page !== undefined && (page.pairs.length > 0 || page.rest === undefined);
      if (isKey && isRead) this.#cacheValue(range.start, page.pairs[0]?.value);
    });
  }

  async ranges(
    ranges: readonly KeyRange[],
    limit: number,
    reverse: boolean,
    lookup?: EntryLayout,
    scan: RangesScan = (region, request) => region.scanRanges(request),
  ): Promise<readonly ScanPage[]> {
    const fetched = await this.#fetch(ranges, { limit, reverse, lookup }, scan);
    const pages: ScanPage[] = [];
    let total = 0;
    for (const range of ranges) {
      const page = fetched.get(range);
      if (page === undefined || total > MAX_BYTES / 2) break;
      let bytes = ENTRY_OVERHEAD_BYTES + 2 * range.start.length;
      for (const { key, value } of page.pairs) bytes += ENTRY_OVERHEAD_BYTES + key.length + value.length;
      total += bytes;
      if (bytes <= MAX_BYTES && (page.pairs.length > 0 || page.rest === undefined))
        this.#pages.set(range.start, { end: range.end, reverse, page, bytes });
      pages.push(page);
    }
    return pages;
  }

  /** Nothing is retried, because the scans themselves handle locks, region errors and ranges that span regions. */
  async #fetch(
    all: readonly KeyRange[],
    options: Pick<ScanRangesRequest, 'limit' | 'reverse' | 'lookup'>,
    scan: RangesScan,
  ): Promise<Map<KeyRange, ScanPage>> {
    const source = this.#source;
    const { context, at } = source;
    context.garbage.require(at.ts);
    const pages = new Map<KeyRange, ScanPage>();
    const groups = new Map<RegionService, KeyRange[]>();
    for (const range of all) {
      const region = await source.until(context.router.locate(range.start));
      const { start, end } = range;
      const isInside = end !== undefined && start < end && (region.range.end ?? end) >= end;
      const group = groups.get(region);
      if (!isInside || !rangeContains(region.range, start)) pages.set(range, { pairs: [], rest: range });
      else if (group !== undefined) group.push(range);
      else if (groups.size < PARALLEL_REGIONS) groups.set(region, [range]);
      else break;
    }
    await inParallel([...groups], PARALLEL_REGIONS, async ([region, ranges]) => {
      try {
        const read = await source.until(scan(region, { ...options, ranges, at, bypass: source.bypass() }));
        for (const [i, page] of read.pages.entries()) pages.set(ranges[i] as KeyRange, page);
        for (const { key, value } of read.records) this.#cacheValue(key, value);
      } catch (error) {
        if (!isRetryable(error)) throw regionFailure(error);
        context.router.onRequestFailed(region, error);
      }
    });
    return pages;
  }
}
