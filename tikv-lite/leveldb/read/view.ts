/**
 * Reads from memtables over SSTables. This is the only read path: LevelDB itself only writes and compacts.
 *
 * The tables must have every write that is older than the memtables. They may also have newer ones, which the memtables
 * then hide. A read does all that it can synchronously, and returns a promise only if it has to wait or to yield.
 */

import {
  chain,
  type Key,
  type KeyRange,
  type KvPair,
  type Timers,
  type ValueOrPromise,
  yieldNow,
} from '../../../base/index.ts';
import { compareEntry, findEntry, type KeySlice } from '../../kv/entries.ts';
import { type PackedPage, PackedPairs } from '../../kv/packed-pairs.ts';
import { type Memtable, NO_ENTRY } from '../memtable.ts';
import type { ReadLatency } from '../read-latency.ts';
import { bloomHash } from '../sstable/bloom-filter.ts';
import type { Slab } from './block-cache.ts';
import { type Cursor, type PairSink, ScanRequest } from './cursor.ts';
import { scratchSliceOf } from './key-place.ts';
import { LevelCursor } from './level-cursor.ts';
import { MemtableCursor } from './memtable-cursor.ts';
import { Merge, type RunResult } from './merge.ts';
import { PairList, valueAt } from './pair-list.ts';
import { releaseBlocks, type StoredBlocks, type Table } from './table.ts';
import { firstTableFrom, tablesIn, type Version } from './version.ts';

export interface ViewContext {
  readonly latency: ReadLatency;
  readonly timers: Timers;
}

const ALL_ENTRIES = 2 ** 30 - 1;
const MAX_EXPECTED_PAIRS = 1024;

/** A lookup that has to read a block before it can continue at `level`. */
class CacheMiss {
  readonly level: number;
  readonly table: Table;
  readonly block: number;

  constructor(level: number, table: Table, block: number) {
    this.level = level;
    this.table = table;
    this.block = block;
  }
}

type Lookup = Uint8Array | undefined | CacheMiss;

export class View {
  /** The newest first. Only that one can receive writes. */
  readonly memtables: readonly Memtable[];
  readonly version: Version;
  readonly #context: ViewContext;
  /** The number of entries of the newest memtable that this view sees. */
  readonly #visible: number;

  constructor(context: ViewContext, memtables: readonly Memtable[], version: Version, visible = ALL_ENTRIES) {
    this.#context = context;
    this.memtables = memtables;
    this.version = version;
    this.#visible = visible;
  }

  /** Returns a view that sees no later writes. The caller must hold its version. */
  frozen(): View {
    return new View(this.#context, this.memtables, this.version, this.#visibleIn(0));
  }

  get(key: Key): Uint8Array | undefined {
    let found = this.#lookUp(key);
    while (found instanceof CacheMiss)
      found = this.#resume(key, found, found.table.readNow(found.block, found.block + 1));
    return found;
  }

  /** Like `get` for each key, but reads blocks in the thread pool. The caller must hold the version meanwhile. */
  fetch(keys: readonly Key[], values: (Uint8Array | undefined)[]): ValueOrPromise<(Uint8Array | undefined)[]> {
    while (values.length < keys.length) {
      const found = this.#lookUp(keys[values.length]!);
      if (found instanceof CacheMiss) return this.#fetchRest(keys, values, found);
      values.push(found);
    }
    return values;
  }

  /** The caller must hold the version until the result is there, as for `scanPacked`. */
  scan(range: KeyRange, limit: number, reverse: boolean): ValueOrPromise<readonly KvPair[]> {
    const list = new PairList();
    return chain(this.#merge(new ScanRequest(range, limit, reverse), list, false), () => list.pairs);
  }

  scanPacked(range: KeyRange, limit: number): ValueOrPromise<PackedPage> {
    const pairs = new PackedPairs(Math.min(limit, MAX_EXPECTED_PAIRS));
    return chain(this.#merge(new ScanRequest(range, limit, false), pairs, true), (next) => ({ pairs, next }));
  }

  #visibleIn(age: number): number {
    return Math.min(this.memtables[age]?.count ?? 0, age === 0 ? this.#visible : ALL_ENTRIES);
  }

  #lookUp(key: Key): Lookup {
    const place = scratchSliceOf(key);
    for (let age = 0; age < this.memtables.length; age++) {
      const memtable = this.memtables[age]!;
      const entry = memtable.find(key, place, this.#visibleIn(age));
      if (entry !== NO_ENTRY) return valueAt(memtable.chunkOf(entry), entry);
    }
    return this.#lookUpFrom(0, key, place);
  }

  #lookUpFrom(firstLevel: number, key: Key, place: KeySlice): Lookup {
    const { levels } = this.version;
    const hash = bloomHash(place);
    for (let level = firstLevel; level < levels.length; level++) {
      const tables = levels[level]!;
      const at = firstTableFrom(tables, key);
      if (at === tables.length || key < tables[at]!.smallestKey) continue;
      const table = tables[at]!;
      const block = table.blockOf(key, place);
      if (!table.mayHold(block, hash)) continue;
      const slab = table.cached(block);
      if (slab === undefined) return new CacheMiss(level, table, block);
      const value = valueIn(slab, table, block, place);
      if (value !== null) return value;
    }
    return undefined;
  }

  #resume(key: Key, { level, table, block }: CacheMiss, stored: StoredBlocks): Lookup {
    const slab = table.cached(block) ?? table.load(stored, block, false);
    releaseBlocks(stored);
    const place = scratchSliceOf(key);
    const value = valueIn(slab, table, block, place);
    return value === null ? this.#lookUpFrom(level + 1, key, place) : value;
  }

  /** `miss` is the result for the first key that has no value yet. */
  async #fetchRest(
    keys: readonly Key[],
    values: (Uint8Array | undefined)[],
    miss: CacheMiss,
  ): Promise<(Uint8Array | undefined)[]> {
    for (const [at, key] of keys.slice(values.length).entries()) {
      let found = at === 0 ? miss : this.#lookUp(key);
      while (found instanceof CacheMiss)
        found = this.#resume(key, found, await found.table.read(found.block, found.block + 1));
      values.push(found);
    }
    return values;
  }

  /** A page ends after one run of the merge, and the result is the key at which the next page begins. */
  #merge(request: ScanRequest, sink: PairSink, isPage: boolean): ValueOrPromise<Key | undefined> {
    const { start, end } = request;
    if (end !== undefined && end <= start) return undefined;
    const cursors: Cursor[] = [];
    for (const [age, memtable] of this.memtables.entries())
      if (memtable.count > 0) cursors.push(new MemtableCursor(request, cursors.length, memtable, this.#visibleIn(age)));
    for (const level of this.version.levels) {
      const tables = tablesIn(level, request);
      if (tables !== undefined) cursors.push(new LevelCursor(request, cursors.length, tables, this.#context.latency));
    }
    const merge = new Merge(request, sink, cursors);
    const result = merge.run(isPage);
    return result instanceof Promise || (result === 'paused' && !isPage)
      ? this.#finish(merge, result, isPage)
      : close(merge, isPage);
  }

  async #finish(merge: Merge, first: RunResult, isPage: boolean): Promise<Key | undefined> {
    for (let result = first; ; result = merge.run(isPage)) {
      if (result instanceof Promise) await result;
      else if (result === 'paused' && !isPage) await yieldNow(this.#context.timers);
      else return close(merge, isPage);
    }
  }
}

/** Returns undefined for a deletion, and null if the block does not have the key. */
function valueIn(cached: Slab, table: Table, block: number, key: KeySlice): Uint8Array | undefined | null {
  const { slab, first, end } = table.entries(block, cached, key, key);
  const entry = findEntry(slab, key, first, end);
  return entry < end && compareEntry(slab, entry, key, 0) === 0 ? valueAt(slab, entry) : null;
}

function close(merge: Merge, isPage: boolean): Key | undefined {
  const next = isPage ? merge.nextKey : undefined;
  merge.close();
  return next;
}
