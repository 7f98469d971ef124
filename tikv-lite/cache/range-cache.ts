/**
 * An ordered in-memory cache of hot key ranges that also records which keys are absent.
 *
 * An entry holds the state of its key and a continuity flag, which means that no key exists between it and the next
 * entry. A point read hits if the key has an entry or the preceding entry is continuous. A range read hits if it
 * crosses no unknown gap. Removing an entry makes the gap around it unknown, so eviction never causes a wrong result.
 *
 * Entries are stored in off-heap pages. Readers get copies, or borrow the entries until the cache changes.
 */

import { type Key, type KeyRange, type KvPair, nextKey } from '../../base/index.ts';
import type { BorrowedPairs } from '../kv/borrowed-pairs.ts';
import type { KeySet } from '../kv/key-set.ts';
import { ABOVE_ALL_KEYS, endOf } from '../kv/key-tree.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import type { SortedBatch } from '../kv/sorted-batch.ts';
import {
  CollectedPairs,
  ENTRY_STATE_MASK,
  HIT_COUNT_MASK,
  HIT_COUNT_UNIT,
  lendEntry,
  NO_KEYS_UNTIL_NEXT_FLAG,
  readValue,
  STATE_INLINE_VALUE,
  STATE_KEY_ABSENT,
  STATE_OVERFLOW_VALUE,
  STATE_RANGE_BOUNDARY,
} from './entries.ts';
import { MAX_INLINE_VALUE_BYTES, PAGE_BYTES, type Page } from './page.ts';
import { PagePool } from './page-pool.ts';
import { PageQueues } from './page-queues.ts';
import { NO_VALUE, PageTree } from './page-tree.ts';
import { SearchKey } from './search-key.ts';
import { UNCACHED_POSITION, VersionCache } from './version-cache.ts';

type Put = Extract<WriteOperation, { kind: 'put' }>;

/** The result of `lookup` on a cache miss. */
export const CACHE_MISS = Symbol('unknown');

/** Most entries are ORDINARY: they have a value and are continuous. */
const STATE_AND_GAP_MASK = ENTRY_STATE_MASK | NO_KEYS_UNTIL_NEXT_FLAG;
const DEFAULT_ENTRY_FLAGS = STATE_INLINE_VALUE | NO_KEYS_UNTIL_NEXT_FLAG;

/** The number of pages that get a second chance in one eviction step. Further pages are evicted unconditionally. */
const MAX_SECOND_CHANCES = 64;
/** This many new keys in one gap are taken for an append to a table. */
const APPEND_DETECTION_KEYS = 16;
/** The largest share of the quota that one value may use. */
const MAX_VALUE_QUOTA_FRACTION = 1 / 32;
/** The memory that a long value needs in addition to its key and bytes. */
const OVERFLOW_VALUE_OVERHEAD_BYTES = 300;
/** The size of the version cache, as a share of the quota and in addition to it. */
const VERSION_CACHE_SHARE = 1 / 32;
const MAX_VERSION_CACHE_BYTES = 2 << 20;

export class RangeCache {
  readonly quotaBytes: number;
  readonly #pool = new PagePool();
  readonly #queues = new PageQueues();
  readonly #tree = new PageTree(this.#pool, this.#queues);
  readonly #probe = new SearchKey();
  readonly #overflowValues = new Map<Key, Uint8Array>();
  #overflowValueBytes = 0;
  /** The tag of an entry is the position of its previous version in this cache. */
  readonly #oldVersions: VersionCache;

  constructor(quotaBytes: number) {
    this.quotaBytes = quotaBytes;
    this.#oldVersions = new VersionCache(
      Math.max(PAGE_BYTES, Math.min(MAX_VERSION_CACHE_BYTES, quotaBytes * VERSION_CACHE_SHARE)),
    );
  }

  get sizeBytes(): number {
    return this.#pool.sizeBytes + this.#overflowValueBytes;
  }

  /** Returns the value of `prefix + key`, undefined if the key is absent, or UNKNOWN on a miss. */
  lookup(key: Key, prefix = ''): Uint8Array | undefined | typeof CACHE_MISS {
    if (!this.#seek(key, prefix)) return this.#isInKnownGap() ? undefined : CACHE_MISS;
    const { page, slot } = this.#tree;
    const state = recordHit(page, slot) & ENTRY_STATE_MASK;
    if (state === STATE_RANGE_BOUNDARY) return CACHE_MISS;
    return state === STATE_KEY_ABSENT ? undefined : readValue(page, slot, this.#overflowValues);
  }

  /** The number of searches that did not find their key's place in the page of the previous one. */
  get descents(): number {
    return this.#tree.descents;
  }

  /** Like `lookup` for many keys. It sets the pairs of `into` at their positions, and returns false on a miss. */
  lendKeys(family: string, { prefix, suffixes, positions }: KeySet, into: BorrowedPairs): boolean {
    const tree = this.#tree;
    const probe = this.#probe.set(prefix as Key, family);
    const prefixLength = probe.length;
    for (const position of positions) {
      if (!tree.seekNext(probe.setSuffix(suffixes[position]!, prefixLength))) {
        if (this.#isInKnownGap()) continue;
        return false;
      }
      const state = recordHit(tree.page, tree.slot) & ENTRY_STATE_MASK;
      if (state === STATE_RANGE_BOUNDARY) return false;
      if (state !== STATE_KEY_ABSENT) lendEntry(tree.page, tree.slot, this.#overflowValues, into, position);
    }
    return true;
  }

  /**
   * Yields the current value and then the cached earlier ones; null means that the key was absent. Must be consumed
   * before the next write.
   */
  *past(key: Key): Generator<Uint8Array | null> {
    if (!this.#seek(key)) return;
    const { page, slot } = this.#tree;
    if ((page.flags(slot) & ENTRY_STATE_MASK) < STATE_INLINE_VALUE) return;
    const before = page.tag(slot);
    yield readValue(page, slot, this.#overflowValues);
    yield* this.#oldVersions.from(before);
  }

  /** Returns an empty collector for `collectRange`. */
  newCollector(): CollectedPairs {
    return new CollectedPairs(this.#overflowValues);
  }

  /**
   * Collects up to `limit` entries of a range under `prefix`. Returns false if part of the range is not cached. With
   * `isPassing`, the entries do not count as read.
   */
  collectRange(prefix: string, range: KeyRange, into: CollectedPairs, limit: number, isPassing = false): boolean {
    const tree = this.#tree;
    const beginsInGap = !this.#seek(range.start, prefix);
    if (beginsInGap && !this.#isInKnownGap()) return false;
    let { page, slot } = tree;
    if (beginsInGap && slot > 0 && !isPassing) recordHit(page, slot - 1);
    const end = this.#probe.set(endOf(range), prefix);
    for (let isKnown = true; ; slot = 0) {
      const behind = page.countBelow(end);
      for (; slot < behind; slot++) {
        const flags = isPassing ? page.flags(slot) : recordHit(page, slot);
        if (!isKnown || (flags & ENTRY_STATE_MASK) === STATE_RANGE_BOUNDARY) return false;
        if ((flags & ENTRY_STATE_MASK) >= STATE_INLINE_VALUE) into.add(page, slot, flags);
        if (into.count >= limit) return true;
        isKnown = (flags & NO_KEYS_UNTIL_NEXT_FLAG) !== 0;
        if ((flags & STATE_AND_GAP_MASK) !== DEFAULT_ENTRY_FLAGS) continue;
        const most = Math.min(behind, slot + limit - into.count);
        const more =
          page.skipEntriesWithFlags(
            slot + 1,
            most,
            STATE_AND_GAP_MASK,
            DEFAULT_ENTRY_FLAGS,
            isPassing ? 0 : HIT_COUNT_UNIT,
          ) -
          slot -
          1;
        into.extend(more);
        slot += more;
      }
      if (behind < page.count || page.next === undefined || !isKnown) return isKnown;
      page = page.next;
    }
  }

  /** Like `collectRange`, in descending order. */
  collectRangeReverse(prefix: string, range: KeyRange, into: CollectedPairs, limit: number): boolean {
    this.#seek(endOf(range), prefix);
    let { slot } = this.#tree;
    const start = this.#probe.set(range.start, prefix);
    for (
      let page: Page | undefined = this.#tree.page;
      page !== undefined;
      page = page.previous, slot = page?.count ?? 0
    ) {
      const found = page.search(start);
      for (const first = found < 0 ? ~found : found; slot-- > 0;) {
        const flags = recordHit(page, slot);
        if ((flags & NO_KEYS_UNTIL_NEXT_FLAG) === 0) return false;
        if (slot < first) return true;
        if ((flags & ENTRY_STATE_MASK) === STATE_RANGE_BOUNDARY) return false;
        if ((flags & ENTRY_STATE_MASK) >= STATE_INLINE_VALUE) into.add(page, slot, flags);
        if (into.count >= limit || slot === found) return true;
      }
    }
    return false;
  }

  /**
   * Caches the result of a point read (undefined if absent). `lookup` must have missed the key, so its gap is unknown
   * too.
   */
  fillPoint(key: Key, value: Uint8Array | undefined): void {
    if (this.#seek(key)) this.#replace(key, value, UNCACHED_POSITION);
    else this.#insert(key, value, 0);
    this.#evict();
  }

  /** The range holds exactly `pairs` (in key order), up to its end or, with `upToLast`, up to and including the last pair. */
  fillRange(range: KeyRange, pairs: readonly KvPair[], upToLast: boolean): void {
    const last = pairs.at(-1);
    if (upToLast && last === undefined) return;
    const end = upToLast && last !== undefined ? nextKey(last.key) : endOf(range);
    let isEndKnown = end === ABOVE_ALL_KEYS || this.#seek(end) || this.#isInKnownGap();
    if (!isEndKnown && !upToLast && !this.#probe.isTooLong) {
      this.#tree.insert(this.#probe, NO_VALUE);
      isEndKnown = true;
    }
    this.#removeRange(range.start, end);
    this.#seek(range.start);
    if (!this.#isInKnownGap() && pairs[0]?.key !== range.start)
      this.#insert(range.start, undefined, NO_KEYS_UNTIL_NEXT_FLAG);
    for (const { key, value } of pairs) {
      this.#seek(key);
      this.#insert(key, value, NO_KEYS_UNTIL_NEXT_FLAG);
    }
    if (!isEndKnown) {
      this.#seek(end);
      this.#markGapUncached();
    }
    this.#evict();
  }

  put(key: Key, value: Uint8Array): void {
    if (!this.#update(key, value)) this.#add(key, value);
    this.#evict();
  }

  /**
   * Applies bulk writes without evicting other data: the put at `from` and the following puts in the same gap. A new
   * key is cached only if its predecessor has been read. Of a long sequence only the last key is kept, to remember that
   * the gap after it is empty. Returns the number of operations consumed.
   */
  putWithoutEvicting(operations: readonly WriteOperation[], from: number): number {
    const { key, value } = operations[from] as Put;
    let count = 1;
    if (!this.#update(key, value)) {
      const below = previousEntryFlags(this.#tree.page, this.#tree.slot);
      const isKnown = (below & NO_KEYS_UNTIL_NEXT_FLAG) !== 0;
      count = this.#countPutsInGap(operations, from);
      if (isKnown && count === 1 && (below & HIT_COUNT_MASK) !== 0) this.#add(key, value);
      else if (isKnown) this.#markGapUncached();
      if (isKnown && count >= APPEND_DETECTION_KEYS) {
        const last = operations[from + count - 1] as Put;
        this.#seek(last.key);
        this.#insert(last.key, last.value, NO_KEYS_UNTIL_NEXT_FLAG);
      }
    }
    this.#evict();
    return count;
  }

  /**
   * Applies a sorted batch that falls into one gap; otherwise returns false and changes nothing. With `isWanted` all
   * pairs are cached. Without it only the last one is, to remember that the gap after it is empty.
   */
  putSortedBatch(run: SortedBatch, isWanted: boolean): boolean {
    // A uniqueness check of the batch may have left an entry at its first key.
    const from = run.count > 1 && this.#seek(run.key) ? 1 : 0;
    if (this.#seek(run.keyAt(from)) || run.lastKey >= this.#gapEnd()) return false;
    if (from > 0) {
      this.#update(run.key, run.valueAt(0));
      this.#seek(run.keyAt(from));
    }
    const flags = this.#isInKnownGap() ? NO_KEYS_UNTIL_NEXT_FLAG : 0;
    const entered = isWanted ? this.#append(run, from, flags) : from;
    if (entered < run.count && flags === NO_KEYS_UNTIL_NEXT_FLAG) {
      this.#markGapUncached();
      this.#seek(run.lastKey);
      this.#insert(run.lastKey, run.valueAt(run.count - 1), NO_KEYS_UNTIL_NEXT_FLAG);
    }
    this.#evict();
    return true;
  }

  /**
   * Inserts pairs, starting with the one sought last, until one is too long for a page. Returns the index of that pair
   * and leaves the tree positioned before it.
   */
  #append(run: SortedBatch, from: number, flags: number): number {
    const tree = this.#tree;
    const past = flags === NO_KEYS_UNTIL_NEXT_FLAG ? this.#oldVersions.addAbsent() : UNCACHED_POSITION;
    for (let pair = from; pair < run.count; pair++) {
      const probe = this.#probe.setFrom(run, pair);
      const value = run.valueAt(pair);
      if (probe.isTooLong || value.length > MAX_INLINE_VALUE_BYTES) return pair;
      tree.insert(probe, value);
      const { page } = tree;
      page.setTag(tree.slot, past);
      page.setFlags(tree.slot++, flags | STATE_INLINE_VALUE);
      if (tree.slot < page.count) continue;
      pair += page.append(run, pair + 1, probe);
      tree.slot = page.count;
    }
    return run.count;
  }

  delete(key: Key): void {
    if (!this.#seek(key)) return;
    const { page, slot } = this.#tree;
    if ((page.flags(slot) & NO_KEYS_UNTIL_NEXT_FLAG) !== 0 && this.#isInKnownGap()) this.#remove(page, slot, slot + 1);
    else this.#replace(key, undefined, UNCACHED_POSITION);
  }

  /** Drops the cached earlier versions of a key, because another write has changed them. */
  dropOldVersions(key: Key): void {
    if (this.#seek(key)) this.#tree.page.setTag(this.#tree.slot, UNCACHED_POSITION);
  }

  /** Invalidates the range. */
  invalidate(range: KeyRange): void {
    this.#seek(range.start);
    this.#markGapUncached();
    this.#removeRange(range.start, endOf(range));
  }

  #seek(key: Key, prefix = ''): boolean {
    return this.#tree.seek(this.#probe.set(key, prefix));
  }

  #isInKnownGap(): boolean {
    return (previousEntryFlags(this.#tree.page, this.#tree.slot) & NO_KEYS_UNTIL_NEXT_FLAG) !== 0;
  }

  #markGapUncached(): void {
    forgetGapBefore(this.#tree.page, this.#tree.slot);
  }

  /** Returns false if the key has no entry. */
  #update(key: Key, value: Uint8Array): boolean {
    if (!this.#seek(key)) return false;
    this.#replace(key, value, this.#saveOldVersion(this.#tree.page, this.#tree.slot));
    return true;
  }

  /** Adds a written key. The last search must have been for this key and failed. */
  #add(key: Key, value: Uint8Array): void {
    if (!this.#isInKnownGap()) this.#insert(key, value, 0);
    else if (this.#insert(key, value, NO_KEYS_UNTIL_NEXT_FLAG))
      this.#tree.page.setTag(this.#tree.slot, this.#oldVersions.addAbsent());
  }

  /** Returns the end of the gap in which the last, failed search ended. */
  #gapEnd(): Key {
    const { page, slot } = this.#tree;
    return slot < page.count ? page.key(slot) : (page.next?.low ?? ABOVE_ALL_KEYS);
  }

  /** Counts the consecutive ascending puts that fall into the gap of the first one, which was sought last. */
  #countPutsInGap(operations: readonly WriteOperation[], from: number): number {
    const end = this.#gapEnd();
    let to = from + 1;
    for (; operations[to]?.kind === 'put'; to++) {
      const { key } = operations[to]!;
      if (key >= end || key <= operations[to - 1]!.key) break;
    }
    return to - from;
  }

  /** Saves the entry's value in the version cache and returns its position there. */
  #saveOldVersion(page: Page, slot: number): number {
    const state = page.flags(slot) & ENTRY_STATE_MASK;
    if (state === STATE_INLINE_VALUE) return this.#oldVersions.add(page, slot);
    return state === STATE_KEY_ABSENT ? this.#oldVersions.addAbsent() : UNCACHED_POSITION;
  }

  /** Requires that the last search was for this key and failed. Returns false if the key is too long to cache. */
  #insert(key: Key, value: Uint8Array | undefined, flags: number): boolean {
    if (this.#probe.isTooLong) {
      if (value !== undefined) this.#markGapUncached();
      return false;
    }
    const tree = this.#tree;
    const state = this.#storeValue(key, value);
    tree.insert(this.#probe, state === STATE_INLINE_VALUE ? value! : NO_VALUE);
    tree.page.setFlags(tree.slot, flags | state);
    return true;
  }

  /** Requires that the last search found this key. */
  #replace(key: Key, value: Uint8Array | undefined, past: number): void {
    const tree = this.#tree;
    const { page, slot } = tree;
    const flags = page.flags(slot);
    if ((flags & ENTRY_STATE_MASK) === STATE_OVERFLOW_VALUE) this.#release(key);
    const state = this.#storeValue(key, value);
    const inPage = state === STATE_INLINE_VALUE ? value! : NO_VALUE;
    if (!page.overwrite(slot, inPage)) {
      page.remove(slot, slot + 1);
      tree.insert(this.#probe, inPage);
    }
    tree.page.setFlags(tree.slot, (flags & ~ENTRY_STATE_MASK) | state);
    tree.page.setTag(tree.slot, past);
  }

  /**
   * Returns the entry state for a value, and stores a long value. A very long value is not cached, because it would
   * evict everything else.
   */
  #storeValue(key: Key, value: Uint8Array | undefined): number {
    if (value === undefined) return STATE_KEY_ABSENT;
    if (value.length <= MAX_INLINE_VALUE_BYTES) return STATE_INLINE_VALUE;
    if (value.length > this.quotaBytes * MAX_VALUE_QUOTA_FRACTION) return STATE_RANGE_BOUNDARY;
    this.#overflowValues.set(key, inOwnBuffer(value));
    this.#overflowValueBytes += OVERFLOW_VALUE_OVERHEAD_BYTES + key.length + value.length;
    return STATE_OVERFLOW_VALUE;
  }

  #release(key: Key): void {
    this.#overflowValueBytes -= OVERFLOW_VALUE_OVERHEAD_BYTES + key.length + this.#overflowValues.get(key)!.length;
    this.#overflowValues.delete(key);
  }

  #remove(page: Page, from: number, to: number): void {
    for (let slot = from; slot < to && this.#overflowValues.size > 0; slot++) {
      if ((page.flags(slot) & ENTRY_STATE_MASK) === STATE_OVERFLOW_VALUE) this.#release(page.key(slot));
    }
    this.#tree.remove(page, from, to);
  }

  #removeRange(start: Key, end: Key): void {
    this.#seek(start);
    const probe = this.#probe.set(end);
    let { slot } = this.#tree;
    for (let page: Page | undefined = this.#tree.page; page !== undefined; slot = 0) {
      const behind: number = page.countBelow(probe);
      const next: Page | undefined = behind < page.count ? undefined : page.next;
      if (slot < behind) this.#remove(page, slot, behind);
      page = next;
    }
  }

  #evict(): void {
    for (let spared = 0; this.sizeBytes > this.quotaBytes; spared++) {
      const { page, wasProtected } = this.#queues.next();
      if (page.count === 0 && this.#queues.count === 1) return;
      if (
        this.#evictUnreadEntries(
          page,
          spared >= MAX_SECOND_CHANCES ? 0 : wasProtected ? HIT_COUNT_MASK : HIT_COUNT_UNIT,
        )
      )
        this.#tree.mergeWithNeighbor(page);
    }
  }

  /**
   * Evicts the unread entries of a page. Read entries stay, with their counter capped at `mostHits` and decremented. A
   * boundary stays while the gap that it ends is known. Returns whether any entry stayed.
   */
  #evictUnreadEntries(page: Page, mostHits: number): boolean {
    for (let slot = 0; slot < page.count;) {
      const hits = hitsOf(page, slot, mostHits);
      if (hits > 0) page.setFlags(slot, (page.flags(slot) & ~HIT_COUNT_MASK) | (hits - HIT_COUNT_UNIT));
      if (hits > 0 || (mostHits > 0 && isCachedRangeEnd(page, slot))) {
        slot++;
        continue;
      }
      let behind = slot + 1;
      while (behind < page.count && hitsOf(page, behind, mostHits) === 0) behind++;
      const isAll = behind - slot === page.count;
      forgetGapBefore(page, slot);
      this.#remove(page, slot, behind);
      if (isAll) return false;
    }
    return page.count > 0;
  }
}

/** Counts a read of the entry and returns its flags. */
function recordHit(page: Page, slot: number): number {
  const flags = page.flags(slot);
  if ((flags & HIT_COUNT_MASK) !== HIT_COUNT_MASK) page.setFlags(slot, flags + HIT_COUNT_UNIT);
  return flags;
}

function hitsOf(page: Page, slot: number, mostHits: number): number {
  return Math.min(page.flags(slot) & HIT_COUNT_MASK, mostHits);
}

function isCachedRangeEnd(page: Page, slot: number): boolean {
  return (
    (page.flags(slot) & ENTRY_STATE_MASK) === STATE_RANGE_BOUNDARY &&
    (previousEntryFlags(page, slot) & NO_KEYS_UNTIL_NEXT_FLAG) !== 0
  );
}

/** Returns the flags of the entry before a slot, or 0 if there is none. */
function previousEntryFlags(page: Page, slot: number): number {
  if (slot > 0) return page.flags(slot - 1);
  const { previous } = page;
  return previous === undefined || previous.count === 0 ? 0 : previous.flags(previous.count - 1);
}

function forgetGapBefore(page: Page, slot: number): void {
  if (slot > 0) page.setFlags(slot - 1, page.flags(slot - 1) & ~NO_KEYS_UNTIL_NEXT_FLAG);
  else if (page.previous !== undefined && page.previous.count > 0) forgetGapBefore(page.previous, page.previous.count);
}

/** A long-lived view into a slab would keep all of it in memory. */
function inOwnBuffer(value: Uint8Array): Uint8Array {
  if (value.buffer.byteLength === value.length) return value;
  const copy = Buffer.allocUnsafeSlow(value.length);
  copy.set(value);
  return copy;
}
