/** Reads lists of whole keys with batch gets whose results are limited in size. */

import { chain, isPromise, type Key, type KeyRange, type KvPair, type ValueOrPromise } from '../../base/index.ts';
import { BatchTooLargeError, type Reader, type Scanner } from './storage.ts';

/** The size that a batch of wide rows should have. A batch get of twice this size is repeated with fewer keys. */
export const BATCH_BYTES = 4 << 20;
export const MAX_BATCH_BYTES = 2 * BATCH_BYTES;

type BatchReader = Pick<Reader, 'batchGet'>;

/** The keys that an operator has yet to read. They are read at once, unless their rows turn out to be wide. */
export class KeyQueue {
  #keys: readonly Key[] = [];
  #nextIndex = 0;
  #maxBatchKeys = Number.POSITIVE_INFINITY;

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
    const isAll = this.#nextIndex === 0 && this.#keys.length <= this.#maxBatchKeys;
    const keys = isAll ? this.#keys : this.#keys.slice(this.#nextIndex, this.#nextIndex + this.#maxBatchKeys);
    const found = reader.batchGet(keys, MAX_BATCH_BYTES);
    if (!isPromise(found)) return this.#collectFoundPairs(keys, found);
    return found.then(
      (late) => this.#collectFoundPairs(keys, late),
      (error: unknown) => {
        if (!(error instanceof BatchTooLargeError)) throw error;
        this.#maxBatchKeys = keysPerBatch(error.bytesPerKey, keys.length >> 1);
        return this.read(reader);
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
    if (keys.length === this.#maxBatchKeys) this.#maxBatchKeys = keysPerBatch(bytes / keys.length, 2 * keys.length);
    return pairs;
  }
}

function keysPerBatch(bytesPerKey: number, atMost: number): number {
  return Math.max(1, Math.min(atMost, Math.floor(BATCH_BYTES / bytesPerKey)));
}

/** Reads a list of keys through the interface of a range scan. */
export class KeyListScanner implements Scanner {
  readonly #reader: BatchReader;
  readonly #ranges: readonly KeyRange[];
  readonly #queue = new KeyQueue();
  #nextIndex = 0;

  /** Each range starts at a whole key and holds no other. */
  constructor(reader: BatchReader, ranges: readonly KeyRange[]) {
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
