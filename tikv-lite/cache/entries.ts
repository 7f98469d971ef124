/** What the flags of the cache's entries say, and entries that a read has gathered. */

import type { Key, KvPair } from '../../base/index.ts';
import { PackedPairs } from '../kv/packed-pairs.ts';
import type { Page } from './page.ts';

/** What an entry knows of its key: nothing (it only ends a gap), that there is none, the value, that the value lies outside. */
export const BOUNDARY = 0;
export const ABSENT = 1;
export const PRESENT = 2;
export const LONG = 3;
export const STATE = 3;
/** No key exists between this entry and the next. */
export const CONTINUOUS = 4;
/** How often it was read, up to three times. */
export const HIT = 8;
export const HITS = 3 * HIT;

/** Values that do not fit into pages, by their keys. */
export type LongValues = ReadonlyMap<Key, Uint8Array>;

/** The caller's to keep. */
export function readValue(page: Page, slot: number, long: LongValues): Uint8Array {
  return (page.flags(slot) & STATE) === LONG ? long.get(page.key(slot))! : page.value(slot);
}

/** Neighbours in a page. */
interface Run {
  readonly page: Page;
  readonly from: number;
  to: number;
}

/** Entries with values. Good until the cache changes. */
export class Gathered {
  count = 0;
  /** Whether one of them has its value outside of its page. */
  hasLong = false;
  readonly #long: LongValues;
  readonly #runs: Run[] = [];
  #last: Run | undefined;

  constructor(long: LongValues) {
    this.#long = long;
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

  /** So many entries behind the one that was added last; none is long. */
  extend(count: number): void {
    this.#last!.to += count;
    this.count += count;
  }

  toPairs(): KvPair[] {
    const pairs: KvPair[] = [];
    for (const { page, from, to } of this.#runs) {
      for (let slot = from; slot < to; slot++)
        pairs.push({ key: page.key(slot), value: readValue(page, slot, this.#long) });
    }
    return pairs;
  }

  /** None of them is long. */
  toPacked(): PackedPairs {
    const packed = new PackedPairs(this.count);
    for (const { page, from, to } of this.#runs) page.pack(from, to, packed);
    return packed;
  }
}
