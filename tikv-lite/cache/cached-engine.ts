/**
 * A KvEngine with a RangeCache in front of one column family. Cache hits are synchronous and never reach the underlying
 * engine. The cache is write-through: a write updates it in the same call.
 */

import {
  chain,
  type DiskError,
  type Key,
  type KeyRange,
  type KvPair,
  nextKey,
  type ValueOrPromise,
} from '../../base/index.ts';
import type { BorrowedPairs, BorrowedRanges } from '../kv/borrowed-pairs.ts';
import type { KeySet } from '../kv/key-set.ts';
import { rangeContains } from '../kv/key-tree.ts';
import type {
  EngineMemory,
  EngineStatistics,
  FlushOptions,
  KvCache,
  KvEngine,
  KvEngineState,
  KvSnapshot,
  WriteOperation,
  WriteOptions,
} from '../kv/kv-engine.ts';
import { mergePage, type PendingPair, TOMBSTONE } from '../kv/merge-scan.ts';
import type { PackedPage, PackedPairs } from '../kv/packed-pairs.ts';
import { effectiveLimit, PAGE_BYTES } from '../kv/page-size.ts';
import type { SortedBatch } from '../kv/sorted-batch.ts';
import { TombstoneRanges } from '../kv/tombstone-ranges.ts';
import type { CollectedPairs } from './entries.ts';
import { CACHE_MISS, RangeCache } from './range-cache.ts';

export interface CachedEngineOptions {
  /** Only keys in this range are cached. A sorted batch is entirely inside or entirely outside it. */
  readonly cachedRange: KeyRange;
  readonly quotaBytes: number;
  /** A write of this many operations counts as a bulk load, not as part of the working set. */
  readonly bulkWrites?: number;
  /**
   * Returns the cached key whose `versions` an uncached write invalidates; `next` is the following write. Without this
   * function `versions` returns nothing.
   */
  readonly rewrittenBy?: (operation: WriteOperation, next: WriteOperation | undefined) => Key | undefined;
}

/** A scan of the engine below that will fill the cache, and the keys written in its range meanwhile. */
interface PendingCacheFill {
  readonly range: KeyRange;
  readonly dirtyKeys: Set<Key>;
  isCancelled: boolean;
}

/** Larger pages do not fill the cache: such scans are as fast without it. */
export const MAX_FILL_PAIRS = 512;
/** A larger value is not cached, because it would be copied and would evict thousands of rows. */
const MAX_FILL_BYTES = 4 << 20;
/** Fewer pairs are faster to create one by one. */
const MIN_PAIRS_FOR_BATCHING = 8;
/**
 * Once the cache is full, only one of this many missed reads fills it. A fill and the evictions for it cost as much as the
 * read, and are wasted unless the keys are read again soon. A prime number is unlikely to follow a workload's period.
 */
const MISSES_PER_FILL = 13;
const CACHE_FULL_FRACTION = 0.95;
const MAX_DIRTY_KEYS = 256;
/**
 * A write of this many operations enters the cache only while the cache is less than MAX_CACHE_FILL_FOR_BULK full. Reads fill it
 * with the data that is really needed.
 */
const BULK_WRITE_THRESHOLD = 128;
const MAX_CACHE_FILL_FOR_BULK = 1 / 4;

export class CachedEngine implements KvEngine, KvCache {
  readonly cache: KvCache = this;
  /** Covers cached keys only. */
  readonly tombstones = new TombstoneRanges();
  readonly #inner: KvEngine;
  #cache: RangeCache;
  readonly #range: KeyRange;
  readonly #bulkWrites: number;
  readonly #rewrittenBy: CachedEngineOptions['rewrittenBy'];
  readonly #pendingFills = new Set<PendingCacheFill>();
  #hits = 0;
  #misses = 0;
  /** The number of writes and invalidations so far. */
  #changeCount = 0;
  #missesSinceFill = 0;

  constructor(inner: KvEngine, options: CachedEngineOptions) {
    this.#inner = inner;
    this.#range = options.cachedRange;
    this.#bulkWrites = options.bulkWrites ?? BULK_WRITE_THRESHOLD;
    this.#rewrittenBy = options.rewrittenBy;
    this.#cache = new RangeCache(options.quotaBytes);
  }

  get inner(): KvEngine {
    return this.#inner;
  }

  /** Continues with an empty cache, because the pages of a cache are freed only all together. */
  replaceCache(quotaBytes: number): void {
    if (quotaBytes !== this.#cache.quotaBytes) this.#cache = new RangeCache(quotaBytes);
  }

  get state(): KvEngineState {
    return this.#inner.state;
  }

  get pendingBytes(): number {
    return this.#inner.pendingBytes;
  }

  get failure(): DiskError | undefined {
    return this.#inner.failure;
  }

  get writeRateLimit(): number | undefined {
    return this.#inner.writeRateLimit;
  }

  get statistics(): EngineStatistics | undefined {
    const { statistics } = this.#inner;
    return statistics && { ...statistics, rangeCache: this.cacheStatistics };
  }

  get hasLargeTransaction(): boolean | undefined {
    return this.#inner.hasLargeTransaction;
  }

  get memory(): EngineMemory | undefined {
    const { memory } = this.#inner;
    return memory && { ...memory, rangeCacheBytes: this.#cache.sizeBytes };
  }

  get cacheStatistics(): { readonly hits: number; readonly misses: number; readonly sizeBytes: number } {
    return { hits: this.#hits, misses: this.#misses, sizeBytes: this.#cache.sizeBytes };
  }

  get(key: Key): Uint8Array | undefined {
    return rangeContains(this.#range, key) ? this.#readThrough('', key) : this.#inner.get(key);
  }

  getPrefixed(prefix: string, key: Key): Uint8Array | undefined {
    return this.#isCachedColumnFamily(prefix) ? this.#readThrough(prefix, key) : this.#inner.get((prefix + key) as Key);
  }

  #readThrough(prefix: string, suffix: Key): Uint8Array | undefined {
    const cached = this.#cache.lookup(suffix, prefix);
    if (cached !== CACHE_MISS) {
      this.#hits++;
      return cached;
    }
    const key = (prefix + suffix) as Key;
    return this.#fillAfterMiss(key, this.#inner.get(key));
  }

  /** `value` must be the key's current value. During a fetch, another read may have cached the key. */
  #fillAfterMiss(key: Key, value: Uint8Array | undefined, wasFetched = false): Uint8Array | undefined {
    this.#misses++;
    if (this.#shouldSkipCacheFill()) return value;
    this.#missesSinceFill = 0;
    if (!wasFetched || this.#cache.lookup(key) === CACHE_MISS) this.#cache.fillPoint(key, value);
    return value;
  }

  peek(key: Key, isOneOfMany: boolean): Uint8Array | undefined {
    if (!rangeContains(this.#range, key)) return this.#inner.get(key);
    const cached = this.#cache.lookup(key);
    if (cached !== CACHE_MISS) {
      this.#hits++;
      return cached;
    }
    this.#misses++;
    const value = this.#inner.get(key);
    if (value !== undefined && !isOneOfMany) this.#cache.fillPoint(key, value);
    return value;
  }

  get isSlow(): boolean {
    return this.#inner.isSlow === true;
  }

  /** Fetching a single key fills the cache; fetching several does not. */
  fetch(keys: readonly Key[]): ValueOrPromise<readonly (Uint8Array | undefined)[]> {
    const values = keys.map((key) => this.#cachedValue(key));
    const unknown = keys.filter((_, i) => values[i] === CACHE_MISS);
    this.#hits += keys.length - unknown.length;
    if (unknown.length === 0) return values as readonly (Uint8Array | undefined)[];
    const fetched = this.#inner.fetch?.(unknown) ?? unknown.map((key) => this.#inner.get(key));
    const changesBefore = this.#changeCount;
    return chain(fetched, (found) => {
      const key = keys[0]!;
      // If the key may have been written meanwhile, it is read again now that its block is in memory.
      if (keys.length === 1 && this.state === 'open') {
        if (this.#changeCount !== changesBefore) return [this.get(key)];
        return rangeContains(this.#range, key) ? [this.#fillAfterMiss(key, found[0], true)] : found;
      }
      this.#misses += found.length;
      let at = 0;
      return values.map((value) => (value === CACHE_MISS ? found[at++] : value));
    });
  }

  #cachedValue(key: Key): Uint8Array | undefined | typeof CACHE_MISS {
    return rangeContains(this.#range, key) ? this.#cache.lookup(key) : CACHE_MISS;
  }

  scan(
    range: KeyRange,
    limit: number,
    reverse: boolean,
    maxBytes = Number.POSITIVE_INFINITY,
  ): ValueOrPromise<readonly KvPair[]> {
    if (limit <= 0 || (range.end !== undefined && range.end <= range.start)) return [];
    if (!this.#isCacheable(range)) return this.#inner.scan(range, limit, reverse, maxBytes);
    const cached = this.#collectPage('', range, limit, reverse);
    if (cached !== undefined) return cached.toPairs();
    this.#misses++;
    const answer = this.#inner.scan(range, limit, reverse, maxBytes);
    if (this.#shouldSkipCacheFill()) return answer;
    this.#missesSinceFill = 0;
    if (!(answer instanceof Promise)) {
      this.#fillCache(range, answer, effectiveLimit(answer, limit, maxBytes), reverse, []);
      return answer;
    }
    const fill: PendingCacheFill = { range, dirtyKeys: new Set(), isCancelled: false };
    this.#pendingFills.add(fill);
    return answer.then(
      (pairs) => {
        this.#pendingFills.delete(fill);
        if (!fill.isCancelled)
          this.#fillCache(
            range,
            pairs,
            effectiveLimit(pairs, limit, maxBytes),
            reverse,
            this.#pairsWrittenDuringScan(fill),
          );
        return pairs;
      },
      (error: unknown) => {
        this.#pendingFills.delete(fill);
        throw error;
      },
    );
  }

  #collectPage(
    prefix: string,
    range: KeyRange,
    limit: number,
    reverse: boolean,
    isPassing = false,
  ): CollectedPairs | undefined {
    const cache = this.#cache;
    const cached = cache.newCollector();
    if (
      !(reverse
        ? cache.collectRangeReverse(prefix, range, cached, limit)
        : cache.collectRange(prefix, range, cached, limit, isPassing))
    )
      return undefined;
    this.#hits++;
    return cached;
  }

  borrowPage(prefix: string, range: KeyRange, limit: number, reverse: boolean): BorrowedPairs | undefined {
    if (!this.#isCachedColumnFamily(prefix) || (range.end !== undefined && range.end <= range.start)) return undefined;
    return this.#collectPage(prefix, range, limit, reverse, limit > MAX_FILL_PAIRS)?.toBorrowed();
  }

  borrowRanges(prefix: string, ranges: readonly KeyRange[], limit: number): BorrowedRanges | undefined {
    const known = this.#cache.newCollector();
    const whole = this.#collectWholeRanges(prefix, ranges, limit, known);
    this.#hits += whole.ranges;
    return whole.ranges === 0 ? undefined : { pairs: known.toBorrowed(whole.pairs), ranges: whole.ranges };
  }

  packCached(prefix: string, ranges: readonly KeyRange[], limit: number): PackedPairs | undefined {
    const known = this.#cache.newCollector();
    if (this.#collectWholeRanges(prefix, ranges, limit, known).ranges < ranges.length) return undefined;
    if (known.count < MIN_PAIRS_FOR_BATCHING || known.hasLong) return undefined;
    this.#hits += ranges.length;
    return known.toPacked();
  }

  /** Returns how many ranges were collected to their end, and with how many pairs. `into` may have further pairs. */
  #collectWholeRanges(
    prefix: string,
    ranges: readonly KeyRange[],
    limit: number,
    into: CollectedPairs,
  ): { readonly ranges: number; readonly pairs: number } {
    const whole = { ranges: 0, pairs: 0 };
    if (!this.#isCachedColumnFamily(prefix)) return whole;
    for (const range of ranges) {
      if (!this.#cache.collectRange(prefix, range, into, limit + 1) || into.count > limit) break;
      whole.ranges++;
      whole.pairs = into.count;
    }
    return whole;
  }

  borrowKeys(prefix: string, keys: KeySet, into: BorrowedPairs): boolean {
    if (!this.#isCachedColumnFamily(prefix) || !this.#cache.lendKeys(prefix, keys, into)) return false;
    this.#hits += keys.positions.length;
    return true;
  }

  /**
   * Returns cached pages synchronously. A small uncached page is left to `scan` if it is to fill the cache. Large ones
   * are not cached.
   */
  scanPacked(range: KeyRange, limit: number): ValueOrPromise<PackedPage | undefined> {
    if (range.end !== undefined && range.end <= range.start) return undefined;
    const isLarge = limit > MAX_FILL_PAIRS;
    const cached = this.#cache.newCollector();
    if (!this.#isCacheable(range) || !this.#cache.collectRange('', range, cached, limit, isLarge)) {
      if (isLarge) return this.#inner.scanPacked?.(range, limit);
      if (this.#inner.scanPacked === undefined || !this.#shouldSkipCacheFill()) return undefined;
      this.#misses++;
      return this.#inner.scanPacked(range, limit);
    }
    if (cached.count < MIN_PAIRS_FOR_BATCHING || cached.hasLong) return undefined;
    this.#hits++;
    const pairs = cached.toPacked(PAGE_BYTES);
    if (pairs.count < cached.count) return { pairs, next: nextKey(pairs.key(pairs.count - 1)) };
    return { pairs, next: cached.count < limit ? undefined : nextKey(cached.lastKey) };
  }

  versions(key: Key): Iterable<Uint8Array | null> {
    return this.#rewrittenBy === undefined ? [] : this.#cache.past(key);
  }

  snapshot(): KvSnapshot {
    return this.#inner.snapshot();
  }

  write(operations: readonly WriteOperation[], options: WriteOptions): Promise<void> {
    const { state } = this.#inner;
    this.#changeCount++;
    if (state === 'open' || (options.keep === true && state !== 'closed')) {
      const cached = operations.filter(({ key }) => rangeContains(this.#range, key));
      this.#applyWrites(cached);
      if (cached.length < operations.length) this.#invalidateOldVersions(operations);
      if (this.#pendingFills.size > 0) this.#markDirty(operations);
      this.tombstones.invalidateForWrites(cached);
    }
    return this.#inner.write(operations, options);
  }

  flush(options?: FlushOptions): Promise<void> {
    return this.#inner.flush(options);
  }

  recover(): Promise<boolean> {
    return this.#inner.recover();
  }

  async compactRange(start: Key, end: Key): Promise<void> {
    await this.#inner.compactRange?.(start, end);
  }

  destroyRange(range: KeyRange): Promise<void> {
    this.#changeCount++;
    for (const fill of this.#pendingFills) fill.isCancelled = true;
    this.#cache.invalidate(range);
    return this.#inner.destroyRange(range);
  }

  approximateSizeBytes(range: KeyRange): ValueOrPromise<number> {
    return this.#inner.approximateSizeBytes(range);
  }

  close(): Promise<void> {
    return this.#inner.close();
  }

  #shouldSkipCacheFill(): boolean {
    const cache = this.#cache;
    return cache.sizeBytes >= cache.quotaBytes * CACHE_FULL_FRACTION && ++this.#missesSinceFill < MISSES_PER_FILL;
  }

  /** Either all keys with a prefix are cached or none are. */
  #isCachedColumnFamily(prefix: string): boolean {
    return rangeContains(this.#range, prefix as Key);
  }

  #isCacheable(range: KeyRange): boolean {
    const { start, end } = this.#range;
    return range.start >= start && (end === undefined || (range.end !== undefined && range.end <= end));
  }

  #applyWrites(operations: readonly WriteOperation[]): void {
    const cache = this.#cache;
    const roomBytes =
      operations.length < this.#bulkWrites ? Number.POSITIVE_INFINITY : cache.quotaBytes * MAX_CACHE_FILL_FOR_BULK;
    for (let at = 0; at < operations.length; at++) {
      const operation = operations[at]!;
      if (operation.kind === 'delete') cache.delete(operation.key);
      else if (operation.kind === 'run') this.#applySortedBatch(operation);
      else if (cache.sizeBytes < roomBytes) cache.put(operation.key, operation.value);
      else at += cache.putWithoutEvicting(operations, at) - 1;
    }
  }

  #applySortedBatch(run: SortedBatch): void {
    const cache = this.#cache;
    if (!cache.putSortedBatch(run, cache.sizeBytes < cache.quotaBytes * MAX_CACHE_FILL_FOR_BULK))
      this.#applyWrites(run.puts());
  }

  #invalidateOldVersions(operations: readonly WriteOperation[]): void {
    for (let i = 0; i < operations.length; i++) {
      const key = this.#rewrittenBy?.(operations[i] as WriteOperation, operations[i + 1]);
      if (key !== undefined) this.#cache.dropOldVersions(key);
    }
  }

  #markDirty(operations: readonly WriteOperation[]): void {
    for (const fill of this.#pendingFills) {
      if (fill.isCancelled) continue;
      for (const operation of operations) {
        if (operation.kind === 'run') fill.isCancelled ||= operation.overlaps(fill.range);
        else if (rangeContains(fill.range, operation.key)) fill.dirtyKeys.add(operation.key);
      }
      if (fill.dirtyKeys.size > MAX_DIRTY_KEYS) fill.isCancelled = true;
    }
  }

  /** Returns the current values of the keys that were written during the scan. */
  #pairsWrittenDuringScan(fill: PendingCacheFill): PendingPair[] {
    const pairs: PendingPair[] = [];
    for (const key of fill.dirtyKeys) pairs.push({ key, value: this.#inner.get(key) ?? TOMBSTONE });
    return pairs.sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  #fillCache(
    range: KeyRange,
    page: readonly KvPair[],
    limit: number,
    reverse: boolean,
    dirty: readonly PendingPair[],
  ): void {
    const isFull = page.length >= limit;
    if (page.length > MAX_FILL_PAIRS || page.some(({ value }) => value.length > MAX_FILL_BYTES)) return;
    const edge = page.at(-1)?.key;
    if (edge === undefined && isFull) return;
    const pairs = reverse ? [...page].reverse() : page;
    const upToLast = isFull && !reverse;
    const known: KeyRange = isFull && reverse && edge !== undefined ? { ...range, start: edge } : range;
    const inKnown = dirty.filter(({ key }) => key >= known.start && !(upToLast && edge !== undefined && key > edge));
    const current = mergePage(pairs, inKnown, Number.POSITIVE_INFINITY, false);
    if (upToLast && edge !== undefined && current.at(-1)?.key !== edge) return;
    this.#cache.fillRange(known, current, upToLast);
  }
}
