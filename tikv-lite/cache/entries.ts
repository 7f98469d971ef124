/** The flag bits of the entries in `RangeCache`, and a helper that collects the entries that a range read finds. */

import type { Key, KvPair } from '../../base/index.ts';
import { PackedPairs } from '../kv/packed-pairs.ts';
import type { Page } from './page.ts';

/**
 * The states of an entry: BOUNDARY only ends a gap, ABSENT means that the key does not exist, PRESENT has the value in
 * the page, and LONG has it outside the page.
 */
export const BOUNDARY = 0;
export const ABSENT = 1;
export const PRESENT = 2;
export const LONG = 3;
export const STATE = 3;
/** No key exists between this entry and the next. */
export const CONTINUOUS = 4;
/** A saturating read counter from 0 to 3. */
export const HIT = 8;
export const HITS = 3 * HIT;

/** Values that do not fit into pages, by their keys. */
export type LongValues = ReadonlyMap<Key, Uint8Array>;

/** Returns a value that the caller may keep. */
export function readValue(page: Page, slot: number, long: LongValues): Uint8Array {
  return (page.flags(slot) & STATE) === LONG ? long.get(page.key(slot))! : page.value(slot);
}

/** Adjacent entries of one page. */
interface Run {
  readonly page: Page;
  readonly from: number;
  to: number;
}

/** The entries with values that a read has found. They are valid until the cache changes. */
export class CollectedPairs {
  count = 0;
  /** Whether one of them has its value outside of its page. */
  hasLong = false;
  readonly #longValues: LongValues;
  readonly #runs: Run[] = [];
  #last: Run | undefined;

  constructor(long: LongValues) {
    this.#longValues = long;
  }

  get lastKey(): Key {
    return this.#last!.page.key(this.#last!.to - 1);
  }

  add(page: Page, slot: number, flags: number): void {
    if (this.#last?.page === page && this.#last.to === slot) this.#last.to++;
    else {
      this.#last = { page, from: slot, to: slot + 1 };
      this.#runs.push(this.#last);
    }
    this.count++;
    if ((flags & STATE) === LONG) this.hasLong = true;
  }

  /** Adds the `count` entries that follow the last one added. None of them may be LONG. */
  extend(count: number): void {
    this.#last!.to += count;
    this.count += count;
  }

  toPairs(): KvPair[] {
    const pairs: KvPair[] = [];
    for (const { page, from, to } of this.#runs) {
      for (let slot = from; slot < to; slot++)
        pairs.push({ key: page.key(slot), value: readValue(page, slot, this.#longValues) });
    }
    return pairs;
  }

  /** Requires that no entry is LONG. */
  toPacked(): PackedPairs {
    const packed = new PackedPairs(this.count);
    for (const { page, from, to } of this.#runs) page.pack(from, to, packed);
    return packed;
  }
}
