/**
 * Reads from memtables over SSTables. This is the only read path: LevelDB itself only writes and compacts.
 *
 * The tables must have every write that is older than the memtables. They may also have newer ones, which the memtables
 * then hide. A read does all that it can synchronously, and returns a promise only if it has to wait or to yield.
 */

import {
  chain,
  isPromise,
  type Key,
  type KeyRange,
  type KvPair,
  reportIfBug,
  type Timers,
  type ValueOrPromise,
  yieldNow,
} from '../../../base/index.ts';
import { compareEntry, findEntry, type KeySlice, type PackedEntries } from '../../kv/entries.ts';
import { type PackedPage, PackedPairs } from '../../kv/packed-pairs.ts';
import { PAGE_BYTES } from '../../kv/page-size.ts';
import { type Memtable, NO_ENTRY } from '../memtable.ts';
import type { ReadLatency } from '../read-latency.ts';
import { bloomHash } from '../sstable/bloom-filter.ts';
import type { Slab } from './block-cache.ts';
import { type Cursor, type PairSink, ScanRequest } from './cursor.ts';
import { scratchSliceOf } from './key-slice.ts';
import { LevelCursor } from './level-cursor.ts';
import { MemtableCursor } from './memtable-cursor.ts';
import { type MergeStepResult, MergingIterator } from './merge.ts';
import { PairList, valueAt } from './pair-list.ts';
import type { RangeMask, RangeTombstone } from './range-mask.ts';
import { allReads, releaseBlocks, type SstableReader, type StoredBlocks } from './table.ts';
import { firstTableFrom, tablesIn, type Version } from './version.ts';

export interface ViewContext {
  readonly latency: ReadLatency;
  readonly timers: Timers;
}

const MAX_EXPECTED_PAIRS = 1024;
/** The keys of one `fetch` that wait for the disk at a time. */
const MAX_PARALLEL_LOOKUPS = 32;

/** A lookup that has to read a block before it can continue at `level`. */
class CacheMiss {
  readonly level: number;
  readonly table: SstableReader;
  readonly block: number;

  constructor(level: number, table: SstableReader, block: number) {
    this.level = level;
    this.table = table;
    this.block = block;
  }
}

type LookupResult = Uint8Array | undefined | CacheMiss;

type EntryReader = (entries: PackedEntries, entry: number) => Uint8Array | undefined;

/** A lookup of `fetch`, with the position of its key. */
type WaitingLookup = readonly [at: number, miss: CacheMiss];

export class LsmReadView {
  /** The newest first. */
  readonly memtables: readonly Memtable[];
  readonly version: Version;
  readonly #context: ViewContext;
  /** Defined while range deletions are unfinished. */
  readonly #mask: RangeMask | undefined;
  /** In a snapshot, the number of entries that it sees of each memtable. */
  readonly #visibleEntryCounts: readonly number[] | undefined;

  constructor(
    context: ViewContext,
    memtables: readonly Memtable[],
    version: Version,
    mask?: RangeMask,
    visible?: readonly number[],
  ) {
    this.#context = context;
    this.memtables = memtables;
    this.version = version;
    this.#mask = mask;
    this.#visibleEntryCounts = visible;
  }

  /** Returns a view that sees no later writes. The caller must hold its version. */
  frozen(): LsmReadView {
    return new LsmReadView(
      this.#context,
      this.memtables,
      this.version,
      this.#mask?.frozen(),
      this.memtables.map((_, age) => this.#visibleMemtableEntries(age)),
    );
  }

  /** Returns a view that also sees the keys under range tombstones. */
  unmasked(): LsmReadView {
    return new LsmReadView(this.#context, this.memtables, this.version, undefined, this.#visibleEntryCounts);
  }

  get(key: Key): Uint8Array | undefined {
    return this.find(key, valueAt);
  }

  /** Passes the key's newest entry, which may be a deletion, to `take`. The entry is valid only during that call. */
  find(key: Key, take: EntryReader): Uint8Array | undefined {
    let found = this.#lookUp(key, take);
    while (found instanceof CacheMiss) {
      const stored = found.table.readNow(found.block, found.block + 1);
      found = this.#resumeLookup(key, found, stored, take);
      releaseBlocks(stored);
    }
    return found;
  }

  /** Like `get` for each key, but reads blocks in the thread pool. The caller must hold the version meanwhile. */
  fetch(keys: readonly Key[], values: (Uint8Array | undefined)[]): ValueOrPromise<(Uint8Array | undefined)[]> {
    while (values.length < keys.length) {
      const found = this.#lookUp(keys[values.length]!);
      if (found instanceof CacheMiss)
        return values.length === keys.length - 1
          ? this.#fetchLastKey(keys[values.length]!, values, found)
          : this.#fetchRemainingKeys(keys, values, found);
      values.push(found);
    }
    return values;
  }

  /** The caller must hold the version until the result is there, as for `scanPacked`. */
  scan(
    range: KeyRange,
    limit: number,
    reverse: boolean,
    maxBytes = Number.POSITIVE_INFINITY,
  ): ValueOrPromise<readonly KvPair[]> {
    const list = new PairList();
    if (this.#mask !== undefined) return this.frozen().#scanParts(range, limit, reverse, maxBytes, list);
    return chain(this.#mergeScan(new ScanRequest(range, limit, reverse, maxBytes), list, false), () => list.pairs);
  }

  scanPacked(range: KeyRange, limit: number): ValueOrPromise<PackedPage> {
    const pairs = new PackedPairs(Math.min(limit, MAX_EXPECTED_PAIRS));
    const part = this.#mask?.firstPartOf(range, false);
    const request = new ScanRequest(part?.range ?? range, limit, false, PAGE_BYTES);
    const scanned = this.#mergeScan(request, pairs, true, part?.tombstone);
    return chain(scanned, (next) => ({ pairs, next: next ?? part?.rest?.start }));
  }

  /** Scans until the sink has `limit` pairs. Returns false if that needs a wait or `maxBytes`. The view must have no mask. */
  scanNow(range: KeyRange, limit: number, reverse: boolean, maxBytes: number, sink: PairSink): boolean {
    if (range.end !== undefined && range.end <= range.start) return true;
    const request = new ScanRequest(range, limit, reverse, maxBytes);
    const merge = new MergingIterator(request, sink, this.#cursorsFor(request));
    const result = merge.run(false);
    if (result instanceof Promise) {
      this.version.hold();
      void result.catch(reportIfBug).then(() => {
        merge.close();
        this.version.release();
      });
    } else merge.close();
    return result === 'complete' && sink.size < maxBytes;
  }

  /** Continues a scan of a view with range tombstones. */
  #scanParts(
    range: KeyRange | undefined,
    limit: number,
    reverse: boolean,
    maxBytes: number,
    list: PairList,
  ): ValueOrPromise<readonly KvPair[]> {
    for (let rest = range; rest !== undefined && list.count < limit && list.size < maxBytes;) {
      const part = this.#mask!.firstPartOf(rest, reverse);
      const scanned = this.#mergeScan(
        new ScanRequest(part.range, limit, reverse, maxBytes),
        list,
        false,
        part.tombstone,
      );
      if (isPromise(scanned)) return scanned.then(() => this.#scanParts(part.rest, limit, reverse, maxBytes, list));
      rest = part.rest;
    }
    return list.pairs;
  }

  #visibleMemtableEntries(age: number): number {
    return this.#visibleEntryCounts?.[age] ?? this.memtables[age]!.count;
  }

  #lookUp(key: Key, take: EntryReader = valueAt): LookupResult {
    const masked = this.#mask?.find(key);
    if (masked === NO_ENTRY) return undefined;
    if (masked !== undefined) return take(this.#mask!.laterWrites.chunkOf(masked), masked);
    const slice = scratchSliceOf(key);
    for (let age = 0; age < this.memtables.length; age++) {
      const memtable = this.memtables[age]!;
      const entry = memtable.find(key, slice, this.#visibleMemtableEntries(age));
      if (entry !== NO_ENTRY) return take(memtable.chunkOf(entry), entry);
    }
    return this.#lookUpFrom(0, key, slice, take);
  }

  #lookUpFrom(firstLevel: number, key: Key, slice: KeySlice, take: EntryReader): LookupResult {
    const { levels } = this.version;
    const hash = bloomHash(slice);
    for (let level = firstLevel; level < levels.length; level++) {
      const tables = levels[level]!;
      const at = firstTableFrom(tables, key);
      if (at === tables.length || key < tables[at]!.smallestKey) continue;
      const table = tables[at]!;
      const block = table.blockOf(key, slice);
      if (!table.mayContain(block, hash)) continue;
      const slab = table.cachedSlab(block);
      if (slab === undefined) return new CacheMiss(level, table, block);
      const value = findValueInBlock(slab, table, block, slice, take);
      if (value !== null) return value;
    }
    return undefined;
  }

  #resumeLookup(
    key: Key,
    { level, table, block }: CacheMiss,
    stored: StoredBlocks,
    take: EntryReader = valueAt,
  ): LookupResult {
    const slab = table.cachedSlab(block) ?? table.load(stored, block, false);
    const slice = scratchSliceOf(key);
    const value = findValueInBlock(slab, table, block, slice, take);
    return value === null ? this.#lookUpFrom(level + 1, key, slice, take) : value;
  }

  async #fetchLastKey(
    key: Key,
    values: (Uint8Array | undefined)[],
    miss: CacheMiss,
  ): Promise<(Uint8Array | undefined)[]> {
    let found: LookupResult = miss;
    while (found instanceof CacheMiss) {
      const stored: StoredBlocks = await found.table.read(found.block, found.block + 1);
      found = this.#resumeLookup(key, found, stored);
      releaseBlocks(stored);
    }
    values.push(found);
    return values;
  }

  /** `miss` is the result for the first key that has no value yet. */
  async #fetchRemainingKeys(
    keys: readonly Key[],
    values: (Uint8Array | undefined)[],
    miss: CacheMiss,
  ): Promise<(Uint8Array | undefined)[]> {
    let waiting: WaitingLookup[] = [[values.length, miss]];
    values.push(undefined);
    const settle = (at: number, found: LookupResult): void => {
      values[at] = found instanceof CacheMiss ? undefined : found;
      if (found instanceof CacheMiss) waiting.push([at, found]);
    };
    const readBlock = async (lookups: readonly WaitingLookup[]): Promise<void> => {
      const { table, block } = lookups[0]![1];
      const stored = await table.read(block, block + 1);
      for (const [at, each] of lookups) settle(at, this.#resumeLookup(keys[at]!, each, stored));
      releaseBlocks(stored);
    };
    while (waiting.length > 0 || values.length < keys.length) {
      while (waiting.length < MAX_PARALLEL_LOOKUPS && values.length < keys.length)
        settle(values.length, this.#lookUp(keys[values.length]!));
      const lookups = waiting;
      waiting = [];
      await (lookups.length === 1 ? readBlock(lookups) : allReads(groupByBlock(lookups).map(readBlock)));
    }
    return values;
  }

  /** A page ends after one run of the merge, and the result is the key at which the next page begins. */
  #mergeScan(
    request: ScanRequest,
    sink: PairSink,
    isPage: boolean,
    tombstone?: RangeTombstone,
  ): ValueOrPromise<Key | undefined> {
    const { start, end } = request;
    if (end !== undefined && end <= start) return undefined;
    const cursors = tombstone === undefined ? this.#cursorsFor(request) : [this.#cursorUnder(tombstone, request)];
    const merge = new MergingIterator(request, sink, cursors);
    const result = merge.run(isPage);
    return result instanceof Promise || (result === 'paused' && !isPage)
      ? this.#finishMerge(merge, result, isPage)
      : closeMerge(merge, isPage);
  }

  #cursorsFor(request: ScanRequest): readonly Cursor[] {
    const cursors: Cursor[] = [];
    for (const [age, memtable] of this.memtables.entries())
      if (memtable.count > 0)
        cursors.push(new MemtableCursor(request, cursors.length, memtable, this.#visibleMemtableEntries(age)));
    for (const level of this.version.levels) {
      const tables = tablesIn(level, request);
      if (tables !== undefined) cursors.push(new LevelCursor(request, cursors.length, tables, this.#context.latency));
    }
    return cursors;
  }

  #cursorUnder({ firstEntry }: RangeTombstone, request: ScanRequest): Cursor {
    const { laterWrites, visibleEntryCount } = this.#mask!;
    return new MemtableCursor(request, 0, laterWrites, visibleEntryCount, firstEntry);
  }

  async #finishMerge(merge: MergingIterator, first: MergeStepResult, isPage: boolean): Promise<Key | undefined> {
    for (let result = first; ; result = merge.run(isPage)) {
      if (result instanceof Promise) await result;
      else if (result === 'paused' && !isPage) await yieldNow(this.#context.timers);
      else return closeMerge(merge, isPage);
    }
  }
}

function groupByBlock(lookups: readonly WaitingLookup[]): readonly (readonly WaitingLookup[])[] {
  const groups = new Map<string, WaitingLookup[]>();
  for (const lookup of lookups) {
    const name = `${lookup[1].table.name} ${lookup[1].block}`;
    groups.set(name, [...(groups.get(name) ?? []), lookup]);
  }
  return [...groups.values()];
}

/** Returns undefined for a deletion, and null if the block does not have the key. */
function findValueInBlock(
  cached: Slab,
  table: SstableReader,
  block: number,
  key: KeySlice,
  take: EntryReader,
): Uint8Array | undefined | null {
  const { slab, first, end } = table.entries(block, cached, key, key);
  const entry = findEntry(slab, key, first, end);
  return entry < end && compareEntry(slab, entry, key, 0) === 0 ? take(slab, entry) : null;
}

function closeMerge(merge: MergingIterator, isPage: boolean): Key | undefined {
  const next = isPage ? merge.nextKey : undefined;
  merge.close();
  return next;
}
