/** The flag bits of the entries in `RangeCache`, and a helper that collects the entries that a range read finds. */

import { type Key, type KvPair, partOf } from '../../base/index.ts';
import { BorrowedPairs } from '../kv/borrowed-pairs.ts';
import { PackedPairs } from '../kv/packed-pairs.ts';
import type { Page } from './page.ts';

/**
 * The states of an entry: BOUNDARY only ends a gap, ABSENT means that the key does not exist, PRESENT has the value in
 * the page, and LONG has it outside the page.
 */
export const STATE_RANGE_BOUNDARY = 0;
export const STATE_KEY_ABSENT = 1;
export const STATE_INLINE_VALUE = 2;
export const STATE_OVERFLOW_VALUE = 3;
export const ENTRY_STATE_MASK = 3;
/** No key exists between this entry and the next. */
export const NO_KEYS_UNTIL_NEXT_FLAG = 4;
/** A saturating read counter from 0 to 3. */
export const HIT_COUNT_UNIT = 8;
export const HIT_COUNT_MASK = 3 * HIT_COUNT_UNIT;

/** Values that do not fit into pages, by their keys. */
export type OverflowValues = ReadonlyMap<Key, Uint8Array>;

/** Returns a value that the caller may keep. */
export function readValue(page: Page, slot: number, long: OverflowValues): Uint8Array {
  return (page.flags(slot) & ENTRY_STATE_MASK) === STATE_OVERFLOW_VALUE ? long.get(page.key(slot))! : page.value(slot);
}

/** Makes a pair of `into` refer to an entry that has a value. */
export function lendEntry(page: Page, slot: number, long: OverflowValues, into: BorrowedPairs, pair: number): void {
  page.lend(slot, into, pair);
  if ((page.flags(slot) & ENTRY_STATE_MASK) !== STATE_OVERFLOW_VALUE) return;
  const value = long.get(page.key(slot))!;
  into.setValue(pair, partOf(value, 0, value.length), 0, value.length);
}

/** Adjacent entries of one page. */
interface AdjacentEntries {
  readonly page: Page;
  readonly from: number;
  to: number;
}

/** The entries with values that a read has found. They are valid until the cache changes. */
export class CollectedPairs {
  count = 0;
  /** Whether one of them has its value outside of its page. */
  hasLong = false;
  readonly #overflowValues: OverflowValues;
  readonly #entrySpans: AdjacentEntries[] = [];
  #lastEntrySpan: AdjacentEntries | undefined;

  constructor(long: OverflowValues) {
    this.#overflowValues = long;
  }

  get lastKey(): Key {
    return this.#lastEntrySpan!.page.key(this.#lastEntrySpan!.to - 1);
  }

  add(page: Page, slot: number, flags: number): void {
    if (this.#lastEntrySpan?.page === page && this.#lastEntrySpan.to === slot) this.#lastEntrySpan.to++;
    else {
      this.#lastEntrySpan = { page, from: slot, to: slot + 1 };
      this.#entrySpans.push(this.#lastEntrySpan);
    }
    this.count++;
    if ((flags & ENTRY_STATE_MASK) === STATE_OVERFLOW_VALUE) this.hasLong = true;
  }

  /** Adds the `count` entries that follow the last one added. None of them may be LONG. */
  extend(count: number): void {
    this.#lastEntrySpan!.to += count;
    this.count += count;
  }

  toPairs(): KvPair[] {
    const pairs: KvPair[] = [];
    for (const { page, from, to } of this.#entrySpans) {
      for (let slot = from; slot < to; slot++)
        pairs.push({ key: page.key(slot), value: readValue(page, slot, this.#overflowValues) });
    }
    return pairs;
  }

  /** Returns the first `count` entries without copying them. */
  toBorrowed(count = this.count): BorrowedPairs {
    const pairs = new BorrowedPairs(count);
    let pair = 0;
    for (const { page, from, to } of this.#entrySpans)
      for (let slot = from; slot < to && pair < count; slot++)
        lendEntry(page, slot, this.#overflowValues, pairs, pair++);
    return pairs;
  }

  /** Requires that no entry is LONG. The result may end once it has `maxBytes`. */
  toPacked(maxBytes = Number.POSITIVE_INFINITY): PackedPairs {
    const packed = new PackedPairs(this.count);
    for (const { page, from, to } of this.#entrySpans) if (packed.size < maxBytes) page.pack(from, to, packed);
    return packed;
  }
}
