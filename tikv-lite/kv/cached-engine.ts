/**
 * A KvEngine with a RangeCache in front of one family of keys. Reads that the cache answers are synchronous and never
 * enter the engine below; writes update the cache in the same call.
 */

import { type Key, type KeyRange, type KvPair, nextKey, type ValueOrPromise } from '../../base/index.ts';
import { packedPairs } from './files/packed-pairs.ts';
import type { PackedPage } from './files/read-page.ts';
import { rangeContains } from './key-tree.ts';
import type { KvEngine, KvEngineState, KvSnapshot, WriteOperation, WriteOptions } from './kv-engine.ts';
import { mergePage, type PendingPair, TOMBSTONE } from './merge-scan.ts';
import { NewKeys } from './new-keys.ts';
import { type PastOfKeys, RangeCache, UNKNOWN } from './range-cache.ts';
import { RecentRecords } from './recent-records.ts';
import { Stretches } from './stretches.ts';

export interface CachedEngineOptions {
  /** Only keys in here are cached. */
  readonly cachedRange: KeyRange;
  readonly quotaBytes: number;
  /** So many writes at once are a load, not somebody's working set. */
  readonly bulkWrites?: number;
  /** Given where reads want to know what lay at a key before its last write. */
  readonly past?: PastOfKeys;
}

/** A scan of the engine below that will fill the cache, and the keys written in its range meanwhile. */
interface Fill {
  readonly range: KeyRange;
  readonly dirtyKeys: Set<Key>;
  isCancelled: boolean;
}

/** Larger pages belong to scans that are as fast without the cache, and do not fill it. */
const LARGEST_FILL_PAIRS = 512;
/** Of one value: it would be copied, and push out thousands of rows. */
const LARGEST_FILL_BYTES = 4 << 20;
/** What a pair takes in the cache, roughly. */
const PAIR_BYTES = 700;
const MAX_DIRTY_KEYS = 256;
/** So many writes at once enter the cache only while less of it than this share is taken: reads fill it as well, with what they need. */
const BULK_WRITES = 128;
const BULK_SHARE = 1 / 8;
/** Of the quota, beside it: what tells that a new key is free. */
const NEW_KEYS_SHARE = 1 / 8;

/** Entries of an index come in the order of the records. */
function byKey(a: WriteOperation, b: WriteOperation): number {
  return a.key < b.key ? -1 : a.key === b.key ? 0 : 1;
}

export class CachedEngine implements KvEngine {
  /** Of cached keys only. */
  readonly stretches = new Stretches();
  readonly #inner: KvEngine;
  readonly #cache: RangeCache;
  readonly #range: KeyRange;
  readonly #bulkWrites: number;
  readonly #past: PastOfKeys | undefined;
  readonly #fills = new Set<Fill>();
  readonly #recent = new RecentRecords();
  #newKeys: NewKeys | undefined;
  #hits = 0;
  #misses = 0;

  constructor(inner: KvEngine, options: CachedEngineOptions) {
    this.#inner = inner;
    this.#range = options.cachedRange;
    this.#bulkWrites = options.bulkWrites ?? BULK_WRITES;
    this.#past = options.past;
    this.#cache = new RangeCache(options.quotaBytes, options.past);
  }

  /** From now on keys behind the greatest one of today are known to be free, as long as nobody has put them. */
  async watchNewKeys(): Promise<void> {
    const newKeys = new NewKeys(this.#cache.quotaBytes * NEW_KEYS_SHARE);
    this.#newKeys = newKeys;
    const [greatest] = await this.#inner.scan(this.#range, 1, true);
    newKeys.beginBehind(greatest?.key ?? this.#range.start);
  }

  get state(): KvEngineState {
    return this.#inner.state;
  }

  get pendingBytes(): number {
    return this.#inner.pendingBytes;
  }

  /** For the status port. */
  get cacheStatistics(): { readonly hits: number; readonly misses: number; readonly sizeBytes: number } {
    return { hits: this.#hits, misses: this.#misses, sizeBytes: this.#cache.sizeBytes };
  }

  get(key: Key): Uint8Array | undefined {
    if (!rangeContains(this.#range, key)) return this.#inner.get(key);
    const cached = this.#cache.lookup(key);
    if (cached !== UNKNOWN) {
      this.#hits++;
      return cached;
    }
    this.#misses++;
    const value = this.#inner.get(key);
    this.#cache.fillPoint(key, value);
    return value;
  }

  peek(key: Key, isOneOfMany: boolean): Uint8Array | undefined {
    if (!rangeContains(this.#range, key)) return this.#inner.get(key);
    // A single key is mostly in the cache, one of many mostly new.
    let cached: ReturnType<RangeCache['held']> = isOneOfMany ? UNKNOWN : this.#cache.held(key);
    if (cached === UNKNOWN) {
      if (this.#newKeys?.isAbsent(key) === true) return undefined;
      // That there is nothing costs the engine less than finding the gap among many others.
      cached = isOneOfMany ? (this.#recent.get(key) ?? this.#cache.held(key)) : this.#cache.lookup(key);
    }
    if (cached !== UNKNOWN) {
      this.#hits++;
      return cached;
    }
    this.#misses++;
    const value = this.#inner.get(key);
    if (value !== undefined && !isOneOfMany) this.#cache.fillPoint(key, value);
    return value;
  }

  scan(range: KeyRange, limit: number, reverse: boolean): ValueOrPromise<readonly KvPair[]> {
    if (range.end !== undefined && range.end <= range.start) return [];
    if (!this.#isCacheable(range)) return this.#inner.scan(range, limit, reverse);
    const cached = this.#cache.scan(range, limit, reverse);
    if (cached !== undefined) {
      this.#hits++;
      return cached;
    }
    this.#misses++;
    const answer = this.#inner.scan(range, limit, reverse);
    if (!(answer instanceof Promise)) {
      this.#fill(range, answer, limit, reverse, []);
      return answer;
    }
    const fill: Fill = { range, dirtyKeys: new Set(), isCancelled: false };
    this.#fills.add(fill);
    return answer.then(
      (pairs) => {
        this.#fills.delete(fill);
        if (!fill.isCancelled) this.#fill(range, pairs, limit, reverse, this.#dirtyPairs(fill));
        return pairs;
      },
      (error: unknown) => {
        this.#fills.delete(fill);
        throw error;
      },
    );
  }

  scanKnown(prefix: string, ranges: readonly KeyRange[], limit: number): readonly KvPair[] | undefined {
    if (!this.#isCachedFamily(prefix)) return undefined;
    const page: KvPair[] = [];
    for (const { start, end } of ranges) {
      if (end === undefined) return undefined;
      if (!this.#cache.collect((prefix + start) as Key, (prefix + end) as Key, page, limit)) return undefined;
    }
    this.#hits += ranges.length;
    return page;
  }

  getKnown(prefix: string, keys: readonly Key[]): readonly KvPair[] | undefined {
    if (!this.#isCachedFamily(prefix)) return undefined;
    const pairs: KvPair[] = [];
    for (const key of keys) {
      const pair = this.#cache.pairOf((prefix + key) as Key);
      if (pair === UNKNOWN) return undefined;
      if (pair !== undefined) pairs.push(pair);
    }
    this.#hits += keys.length;
    return pairs;
  }

  /** What the cache knows comes fast from there; what it does not is not worth remembering. */
  scanPacked(range: KeyRange, limit: number): Promise<PackedPage | undefined> | undefined {
    if (this.#inner.scanPacked === undefined || (range.end !== undefined && range.end <= range.start)) return undefined;
    const cached = this.#cache.scan(range, limit, false);
    if (cached === undefined) return this.#inner.scanPacked(range, limit);
    this.#hits++;
    const last = cached[limit - 1];
    return Promise.resolve({ pairs: packedPairs(cached), next: last === undefined ? undefined : nextKey(last.key) });
  }

  snapshot(): KvSnapshot {
    return this.#inner.snapshot();
  }

  #hasRoomFor(pairs: number): boolean {
    return this.#cache.sizeBytes + pairs * PAIR_BYTES <= this.#cache.quotaBytes * BULK_SHARE;
  }

  write(operations: readonly WriteOperation[], options: WriteOptions): Promise<void> {
    const { state } = this.#inner;
    if (state === 'open' || (options.keep === true && state !== 'closed')) {
      const cached = operations.filter(({ key }) => rangeContains(this.#range, key));
      for (const { kind, key } of cached) if (kind === 'put') this.#newKeys?.note(key);
      if (cached.length >= this.#bulkWrites && !this.#hasRoomFor(cached.length))
        this.#cache.applyMany(cached.sort(byKey));
      else for (const operation of cached) this.#cache.apply(operation);
      if (cached.length >= this.#bulkWrites) this.#recent.clear();
      else for (const operation of cached) this.#recent.written(operation);
      if (this.#past !== undefined && cached.length < operations.length) this.#forgetPast(operations, this.#past);
      if (this.#fills.size > 0) this.#markDirty(operations);
      this.stretches.written(cached);
    }
    return this.#inner.write(operations, options);
  }

  flush(): Promise<void> {
    return this.#inner.flush();
  }

  recover(): Promise<boolean> {
    return this.#inner.recover();
  }

  async destroyRange(range: KeyRange): Promise<void> {
    this.#forget(range);
    try {
      await this.#inner.destroyRange(range);
    } finally {
      this.#forget(range);
    }
  }

  approximateSizeBytes(range: KeyRange): ValueOrPromise<number> {
    return this.#inner.approximateSizeBytes(range);
  }

  close(): Promise<void> {
    return this.#inner.close();
  }

  /** All keys behind a prefix are cached, or none. */
  #isCachedFamily(prefix: string): boolean {
    return rangeContains(this.#range, prefix as Key);
  }

  #isCacheable(range: KeyRange): boolean {
    const { start, end } = this.#range;
    return range.start >= start && (end === undefined || (range.end !== undefined && range.end <= end));
  }

  #forget(range: KeyRange): void {
    for (const fill of this.#fills) fill.isCancelled = true;
    this.#cache.forget(range);
    this.#recent.clear();
  }

  #forgetPast(operations: readonly WriteOperation[], past: PastOfKeys): void {
    for (let i = 0; i < operations.length; i++) {
      const key = past.rewrittenBy(operations[i] as WriteOperation, operations[i + 1]);
      if (key !== undefined) this.#cache.forgetPast(key);
    }
  }

  #markDirty(operations: readonly WriteOperation[]): void {
    for (const fill of this.#fills) {
      if (fill.isCancelled) continue;
      for (const { key } of operations) if (rangeContains(fill.range, key)) fill.dirtyKeys.add(key);
      if (fill.dirtyKeys.size > MAX_DIRTY_KEYS) fill.isCancelled = true;
    }
  }

  /** What the written keys hold now. */
  #dirtyPairs(fill: Fill): PendingPair[] {
    const pairs: PendingPair[] = [];
    for (const key of fill.dirtyKeys) pairs.push({ key, value: this.#inner.get(key) ?? TOMBSTONE });
    return pairs.sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  #fill(
    range: KeyRange,
    page: readonly KvPair[],
    limit: number,
    reverse: boolean,
    dirty: readonly PendingPair[],
  ): void {
    const isFull = page.length >= limit;
    if (page.length > LARGEST_FILL_PAIRS || page.some(({ value }) => value.length > LARGEST_FILL_BYTES)) return;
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
