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
  #at = 0;
  #maxBatchKeys = Number.POSITIVE_INFINITY;

  get isEmpty(): boolean {
    return this.#at >= this.#keys.length;
  }

  /** The number of keys that were read since `fill`. */
  get readKeys(): number {
    return this.#at;
  }

  /** Replaces the keys. */
  fill(keys: readonly Key[]): void {
    this.#keys = keys;
    this.#at = 0;
  }

  /** Removes at least one key, and returns the pairs of the removed keys that exist, in order. */
  read(reader: BatchReader): ValueOrPromise<readonly KvPair[]> {
    const isAll = this.#at === 0 && this.#keys.length <= this.#maxBatchKeys;
    const keys = isAll ? this.#keys : this.#keys.slice(this.#at, this.#at + this.#maxBatchKeys);
    const found = reader.batchGet(keys, MAX_BATCH_BYTES);
    if (!isPromise(found)) return this.#take(keys, found);
    return found.then(
      (late) => this.#take(keys, late),
      (error: unknown) => {
        if (!(error instanceof BatchTooLargeError)) throw error;
        this.#maxBatchKeys = fittingKeys(error.bytesPerKey, keys.length >> 1);
        return this.read(reader);
      },
    );
  }

  #take(keys: readonly Key[], found: ReadonlyMap<Key, Uint8Array>): readonly KvPair[] {
    const pairs: KvPair[] = [];
    let bytes = 0;
    for (const key of keys) {
      const value = found.get(key);
      if (value === undefined) continue;
      pairs.push({ key, value });
      bytes += value.length;
    }
    this.#at += keys.length;
    if (keys.length === this.#maxBatchKeys) this.#maxBatchKeys = fittingKeys(bytes / keys.length, 2 * keys.length);
    return pairs;
  }
}

function fittingKeys(bytesPerKey: number, atMost: number): number {
  return Math.max(1, Math.min(atMost, Math.floor(BATCH_BYTES / bytesPerKey)));
}

/** Reads a list of keys through the interface of a range scan. */
export class KeyListScanner implements Scanner {
  readonly #reader: BatchReader;
  readonly #ranges: readonly KeyRange[];
  readonly #queue = new KeyQueue();
  #at = 0;

  /** Each range starts at a whole key and holds no other. */
  constructor(reader: BatchReader, ranges: readonly KeyRange[]) {
    this.#reader = reader;
    this.#ranges = ranges;
  }

  next(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    while (this.#at < this.#ranges.length) {
      this.#queue.fill(this.#ranges.slice(this.#at, this.#at + maxPairs).map(({ start }) => start));
      const pairs = chain(this.#queue.read(this.#reader), (read) => {
        this.#at += this.#queue.readKeys;
        return read;
      });
      if (isPromise(pairs)) return pairs.then((late) => (late.length > 0 ? late : this.next(maxPairs)));
      if (pairs.length > 0) return pairs;
    }
    return [];
  }

  close(): void {}
}
