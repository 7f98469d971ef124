/** Reads a list of whole keys with batch gets, through the interface of a range scan. */

import { chain, isPromise, type Key, type KeyRange, type KvPair, type ValueOrPromise } from '../../base/index.ts';
import type { Reader, Scanner } from '../../tikv-lite/index.ts';

/** Returns the pairs of the keys that exist, in the order of `keys`. */
export function getPairs(reader: Pick<Reader, 'batchGet'>, keys: readonly Key[]): ValueOrPromise<readonly KvPair[]> {
  return chain(reader.batchGet(keys), (found) => {
    const pairs: KvPair[] = [];
    for (const key of keys) {
      const value = found.get(key);
      if (value !== undefined) pairs.push({ key, value });
    }
    return pairs;
  });
}

export class KeyListScanner implements Scanner {
  readonly #reader: Pick<Reader, 'batchGet'>;
  readonly #ranges: readonly KeyRange[];
  #at = 0;

  /** Each range starts at a whole key and holds no other. */
  constructor(reader: Pick<Reader, 'batchGet'>, ranges: readonly KeyRange[]) {
    this.#reader = reader;
    this.#ranges = ranges;
  }

  next(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    while (this.#at < this.#ranges.length) {
      const keys = this.#ranges.slice(this.#at, this.#at + maxPairs).map(({ start }) => start);
      this.#at += keys.length;
      const pairs = getPairs(this.#reader, keys);
      if (isPromise(pairs)) return pairs.then((late) => (late.length > 0 ? late : this.next(maxPairs)));
      if (pairs.length > 0) return pairs;
    }
    return [];
  }

  close(): void {}
}
