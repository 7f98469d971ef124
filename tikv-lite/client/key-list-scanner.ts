/** Reads lists of whole keys with batch gets whose results are limited in size. */

import { chain, isPromise, type Key, type KeyRange, type KvPair, type ValueOrPromise } from '../../base/index.ts';
import { PAGE_BYTES, PageSizer } from '../kv/page-size.ts';
import { BatchTooLargeError, type Reader, type Scanner } from './storage.ts';

/** The size that a batch of wide rows should have. A batch get above the maximum is repeated with fewer keys. */
export const BATCH_BYTES = 1.5 * PAGE_BYTES;
export const MAX_BATCH_BYTES = 4 * PAGE_BYTES;

type BatchReader = Pick<Reader, 'batchGet'>;

/** The keys that an operator has yet to read. They are read at once, unless their rows turn out to be wide. */
export class KeyQueue {
  #keys: readonly Key[] = [];
  #nextIndex = 0;
  readonly #sizer: PageSizer;

  /** Queues that read the same table may share `sizer`. */
  constructor(sizer = new PageSizer(BATCH_BYTES)) {
    this.#sizer = sizer;
  }

  get isEmpty(): boolean {
    return this.#nextIndex >= this.#keys.length;
  }

  /** The number of keys that were read since `fill`. */
  get readKeys(): number {
    return this.#nextIndex;
  }

  /** Replaces the keys. */
  fill(keys: readonly Key[]): void {
    this.#keys = keys;
    this.#nextIndex = 0;
  }

  /** Removes at least one key, and returns the pairs of the removed keys that exist, in order. */
  read(reader: BatchReader): ValueOrPromise<readonly KvPair[]> {
    return this.#readKeys(reader, this.#sizer.limit(this.#keys.length));
  }

  #readKeys(reader: BatchReader, count: number): ValueOrPromise<readonly KvPair[]> {
    const isAll = this.#nextIndex === 0 && count === this.#keys.length;
    const keys = isAll ? this.#keys : this.#keys.slice(this.#nextIndex, this.#nextIndex + count);
    const found = reader.batchGet(keys, MAX_BATCH_BYTES);
    if (!isPromise(found)) return this.#collectFoundPairs(keys, found);
    return found.then(
      (late) => this.#collectFoundPairs(keys, late),
      (error: unknown) => {
        if (!(error instanceof BatchTooLargeError)) throw error;
        this.#sizer.record(1, error.bytesPerKey);
        return this.#readKeys(reader, this.#sizer.limit(keys.length >> 1));
      },
    );
  }

  #collectFoundPairs(keys: readonly Key[], found: ReadonlyMap<Key, Uint8Array>): readonly KvPair[] {
    const pairs: KvPair[] = [];
    let bytes = 0;
    for (const key of keys) {
      const value = found.get(key);
      if (value === undefined) continue;
      pairs.push({ key, value });
      bytes += value.length;
    }
    this.#nextIndex += keys.length;
    this.#sizer.record(pairs.length, bytes);
    return pairs;
  }
}

/** Reads a list of keys through the interface of a range scan. */
export class KeyListScanner implements Scanner {
  readonly #reader: BatchReader;
  readonly #ranges: readonly KeyRange[];
  readonly #queue: KeyQueue;
  #nextIndex = 0;

  /** Each range starts at a whole key and holds no other. */
  constructor(reader: BatchReader, ranges: readonly KeyRange[], sizer?: PageSizer) {
    this.#queue = new KeyQueue(sizer);
    this.#reader = reader;
    this.#ranges = ranges;
  }

  next(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    while (this.#nextIndex < this.#ranges.length) {
      this.#queue.fill(this.#ranges.slice(this.#nextIndex, this.#nextIndex + maxPairs).map(({ start }) => start));
      const pairs = chain(this.#queue.read(this.#reader), (read) => {
        this.#nextIndex += this.#queue.readKeys;
        return read;
      });
      if (isPromise(pairs)) return pairs.then((late) => (late.length > 0 ? late : this.next(maxPairs)));
      if (pairs.length > 0) return pairs;
    }
    return [];
  }

  close(): void {}
}
