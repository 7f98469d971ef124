/** Reads the pairs of several ranges in sequence. */

import { isPromise, type KeyRange, type KvPair, type ValueOrPromise } from '../../base/index.ts';
import type { Reader, Scanner, ScanOptions } from './storage.ts';

export class RangesScanner implements Scanner {
  readonly #reader: Pick<Reader, 'scan'>;
  readonly #ranges: readonly KeyRange[];
  readonly #options: ScanOptions;
  #rangeIndex = 0;
  #scanner: Scanner | undefined;

  constructor(reader: Pick<Reader, 'scan'>, ranges: readonly KeyRange[], options: ScanOptions) {
    this.#reader = reader;
    this.#ranges = options.reverse === true ? ranges.toReversed() : ranges;
    this.#options = options;
  }

  next(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    for (;;) {
      const range = this.#ranges[this.#rangeIndex];
      if (range === undefined) return [];
      this.#scanner ??= this.#reader.scan(range, this.#options);
      const pairs = this.#scanner.next(maxPairs);
      if (isPromise(pairs)) return pairs.then((late) => (late.length > 0 ? late : this.#advanceRange(maxPairs)));
      if (pairs.length > 0) return pairs;
      this.#endRange();
    }
  }

  #advanceRange(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    this.#endRange();
    return this.next(maxPairs);
  }

  #endRange(): void {
    this.close();
    this.#rangeIndex++;
  }

  close(): void {
    this.#scanner?.close();
    this.#scanner = undefined;
  }
}
