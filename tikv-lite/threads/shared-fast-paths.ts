/** The reads that the store's thread serves from its range cache, served from the memtables and blocks instead. */

import { type Key, type KeyRange, MEGABYTE } from '../../base/index.ts';
import { BorrowedPairs, type BorrowedRanges } from '../kv/borrowed-pairs.ts';
import type { KeySet } from '../kv/key-set.ts';
import type { KvCache, KvReader } from '../kv/kv-engine.ts';
import { BorrowedSink } from '../leveldb/read/borrowed-sink.ts';
import type { LsmReadView } from '../leveldb/read/view.ts';

/** Larger results are left to the ordinary reads, which divide them into pages. */
const MAX_BORROWED_BYTES = MEGABYTE;

export interface ViewSource extends Pick<KvReader, 'get' | 'isSlow'> {
  /** Throws NotSharedError. */
  viewOf(range: KeyRange): LsmReadView;
}

function withPrefix(prefix: string, { start, end }: KeyRange): KeyRange {
  const prefixEnd = String.fromCharCode(prefix.charCodeAt(0) + 1);
  return { start: (prefix + start) as Key, end: (end === undefined ? prefixEnd : prefix + end) as Key };
}

/** A prefix is the one byte of a column family. */
export class SharedFastPaths implements KvCache {
  readonly #engine: ViewSource;

  constructor(engine: ViewSource) {
    this.#engine = engine;
  }

  getPrefixed(prefix: string, key: Key): Uint8Array | undefined {
    return this.#engine.get((prefix + key) as Key);
  }

  peek(key: Key): Uint8Array | undefined {
    return this.#engine.get(key);
  }

  borrowRanges(prefix: string, ranges: readonly KeyRange[], limit: number): BorrowedRanges | undefined {
    const sink = new BorrowedSink(new BorrowedPairs(0));
    let whole = { ranges: 0, pairs: 0 };
    for (const range of ranges) {
      if (!this.#scan(withPrefix(prefix, range), limit + 1, false, sink) || sink.count > limit) break;
      whole = { ranges: whole.ranges + 1, pairs: sink.count };
    }
    sink.pairs.count = whole.pairs;
    return whole.ranges === 0 ? undefined : { pairs: sink.pairs, ranges: whole.ranges };
  }

  borrowPage(prefix: string, range: KeyRange, limit: number, reverse: boolean): BorrowedPairs | undefined {
    const sink = new BorrowedSink(new BorrowedPairs(0));
    return this.#scan(withPrefix(prefix, range), limit, reverse, sink) ? sink.pairs : undefined;
  }

  #scan(range: KeyRange, limit: number, reverse: boolean, sink: BorrowedSink): boolean {
    if (this.#engine.isSlow === true) return false;
    return this.#engine.viewOf(range).scanNow(range, limit, reverse, MAX_BORROWED_BYTES, sink);
  }

  borrowKeys(family: string, { prefix, suffixes, positions, range }: KeySet, into: BorrowedPairs): boolean {
    if (this.#engine.isSlow === true) return false;
    const view = this.#engine.viewOf(withPrefix(family, range));
    const sink = new BorrowedSink(into);
    const keyPrefix = family + prefix;
    let position = 0;
    const take: Parameters<LsmReadView['find']>[1] = (entries, entry) => void sink.set(position, entries, entry);
    for (position of positions) {
      view.find((keyPrefix + suffixes[position]!) as Key, take);
      if (sink.size > MAX_BORROWED_BYTES) return false;
    }
    return true;
  }

  packCached(): undefined {}

  versions(): Iterable<Uint8Array | null> {
    return [];
  }
}
