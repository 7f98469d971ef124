/**
 * Scans keys with PAD SPACE strings in the order of their values. That order differs from key order only within a run
 * (`KeyRun`), so the scanner holds back the last run of each page and sorts the others. A run that fills a whole page is
 * read again as a merge of two scans: one of its shortest string, and one of the extensions of that string. The work and
 * the memory therefore depend on the page size, and not on the number of equal strings.
 *
 * Each nested scan has a longer string or a later key part than its parent, so the key length limits their depth.
 */

import { chain, isPromise, type Key, type KeyRange, type KvPair, type ValueOrPromise } from '../../../base/index.ts';
import { BATCH_BYTES, type Scanner } from '../../../tikv-lite/index.ts';
import { clampRanges } from './key-limits.ts';
import type { KeyRun, PaddedKeyOrder } from './padded-key-order.ts';

export interface PaddedScan {
  readonly order: PaddedKeyOrder;
  readonly reverse: boolean;
  /** How many pairs to read beyond a page, which usually shows that its last run has ended. */
  readonly lookahead: number;
  open(range: KeyRange, limit: number): Scanner;
}

export class PaddedOrderScanner implements Scanner {
  readonly #scan: PaddedScan;
  /** The first padded part in which the keys can differ, and the least length of its weights. */
  readonly #partIndex: number;
  readonly #minLength: number;
  #ranges: readonly KeyRange[];
  #rangeIndex = 0;
  #source: Scanner | undefined;
  #sorted: readonly KvPair[] = [];
  /** The pairs of the last run so far, in key order. */
  #held: readonly KvPair[] = [];
  #longRun: Scanner | undefined;

  /** The ranges belong to one partition, and are in the direction of the scan. */
  constructor(scan: PaddedScan, ranges: readonly KeyRange[], partIndex = 0, minLength = 0) {
    this.#scan = scan;
    this.#ranges = ranges;
    this.#partIndex = partIndex;
    this.#minLength = minLength;
  }

  next(maxPairs: number): ValueOrPromise<readonly KvPair[]> {
    while (this.#sorted.length === 0 && !this.#isAtEnd()) {
      const step = this.#advance(maxPairs);
      if (isPromise(step)) return step.then(() => this.next(maxPairs));
    }
    const page = this.#sorted.slice(0, maxPairs);
    this.#sorted = this.#sorted.slice(maxPairs);
    return page;
  }

  close(): void {
    this.#source?.close();
    this.#longRun?.close();
    this.#source = undefined;
    this.#longRun = undefined;
  }

  #isAtEnd(): boolean {
    return this.#longRun === undefined && this.#rangeIndex === this.#ranges.length;
  }

  #advance(maxPairs: number): ValueOrPromise<void> {
    if (this.#longRun !== undefined) {
      return chain(this.#longRun.next(maxPairs), (page) => {
        this.#sorted = page;
        if (page.length === 0) this.close();
      });
    }
    const wanted = maxPairs + this.#scan.lookahead - this.#held.length;
    if (wanted <= 0 || this.#held.reduce((bytes, { value }) => bytes + value.length, 0) > BATCH_BYTES)
      return this.#splitRun();
    this.#source ??= this.#scan.open(this.#ranges[this.#rangeIndex] as KeyRange, wanted);
    return chain(this.#source.next(wanted), (page) => this.#receive(page));
  }

  #receive(page: readonly KvPair[]): void {
    const { order, reverse } = this.#scan;
    if (page.length === 0) {
      this.close();
      this.#rangeIndex++;
    }
    if (this.#partIndex === order.partCount) {
      this.#sorted = page;
      return;
    }
    const pairs = this.#held.concat(page);
    if (pairs.length > 0 && !this.#isAtEnd()) {
      const { start, end } = this.#lastRunOf(pairs).whole;
      this.#held = pairs.splice(pairs.findLastIndex(({ key }) => key < start || key >= (end as Key)) + 1);
    }
    this.#sorted = order.sort(pairs, ({ key }) => key, reverse);
  }

  #lastRunOf(pairs: readonly KvPair[]): KeyRun {
    return this.#scan.order.runOf((pairs.at(-1) as KvPair).key, this.#partIndex, this.#minLength);
  }

  #splitRun(): void {
    const scan = this.#scan;
    const { whole, shortest, extensions } = this.#lastRunOf(this.#held);
    const extended = extensions === undefined ? [] : clampRanges(this.#ranges, extensions.range);
    this.close();
    this.#longRun = new MergingScanner(scan, [
      new PaddedOrderScanner(scan, clampRanges(this.#ranges, shortest), this.#partIndex + 1),
      new PaddedOrderScanner(scan, extended, this.#partIndex, extensions?.minLength),
    ]);
    const beyond = scan.reverse ? { start: '' as Key, end: whole.start } : { start: whole.end as Key, end: undefined };
    this.#ranges = clampRanges(this.#ranges, beyond);
    this.#rangeIndex = 0;
    this.#held = [];
  }
}

interface MergeInput {
  readonly scanner: Scanner;
  pairs: KvPair[];
}

/** Merges two scans that are in value order. */
class MergingScanner implements Scanner {
  readonly #scan: PaddedScan;
  readonly #inputs: readonly [MergeInput, MergeInput];

  constructor(scan: PaddedScan, [one, other]: readonly [Scanner, Scanner]) {
    this.#scan = scan;
    this.#inputs = [
      { scanner: one, pairs: [] },
      { scanner: other, pairs: [] },
    ];
  }

  async next(maxPairs: number): Promise<readonly KvPair[]> {
    // Awaiting the first input even if it has pairs keeps the nested scans of the second one off the call stack.
    for (const input of this.#inputs)
      input.pairs = [...(await (input.pairs.length > 0 ? input.pairs : input.scanner.next(maxPairs)))];
    const [{ pairs: one }, { pairs: other }] = this.#inputs;
    if (one.length === 0 || other.length === 0) return (one.length === 0 ? other : one).splice(0, maxPairs);
    const { order, reverse } = this.#scan;
    const page: KvPair[] = [];
    while (page.length < maxPairs && one[0] !== undefined && other[0] !== undefined) {
      const isLess = order.sortKey(one[0].key) < order.sortKey(other[0].key);
      page.push((isLess === reverse ? other : one).shift() as KvPair);
    }
    return page;
  }

  close(): void {
    for (const { scanner } of this.#inputs) scanner.close();
  }
}
