/**
 * Reads many short key ranges of one index without locking them. While the ranges lie close together, one scan passes
 * over all of them, as in a merge join. The remaining ranges are looked up one by one.
 */

import { isPromise, type Key, type KvPair, type YieldPoint } from '../../../base/index.ts';
import type { Reader } from '../../../tikv-lite/index.ts';

/** A lookup costs about as much as scanning this many pairs. */
const SKIPPED_PAIRS_PER_RANGE = 8;
/** After a scan that has served this many ranges, another one starts behind the pairs that have stopped it. */
const MIN_RANGES_PER_SCAN = 16;
const FIRST_PAGE_PAIRS = 64;
const PAGE_PAIRS = 256;

/** A range, and what `readSortedRanges` has found in it. */
export interface WantedRange {
  readonly start: Key;
  readonly end: Key;
  pairs: KvPair[] | undefined;
  /** It is known that no key lies between the previous range and this one. */
  adjoinsPrevious: boolean;
}

/** What the reads may still return. Both become negative when it is used up. */
export interface ReadAllowance {
  pairs: number;
  bytes: number;
}

export function isUsedUp({ pairs, bytes }: ReadAllowance): boolean {
  return pairs < 0 || bytes < 0;
}

/** Fills in disjoint ranges that are in key order. It stops early if the allowance is used up. */
export async function readSortedRanges(
  reader: Reader,
  ranges: readonly WantedRange[],
  allowance: ReadAllowance,
  pause: YieldPoint,
): Promise<void> {
  let rest = ranges;
  for (let read = MIN_RANGES_PER_SCAN; read >= MIN_RANGES_PER_SCAN; rest = rest.slice(read))
    read = await scanAcross(reader, rest, allowance, pause);
  if (rest.length === 0 || isUsedUp(allowance)) return;
  await reader.prefetcher?.ranges(rest, FIRST_PAGE_PAIRS, false);
  for (const range of rest) {
    const scanner = reader.scan(range, {});
    try {
      for (;;) {
        const next = scanner.next(PAGE_PAIRS);
        const page = isPromise(next) ? await next : next;
        if (page.length === 0) break;
        for (const pair of page) addPair(range, pair, allowance);
        if (isUsedUp(allowance)) return;
      }
    } finally {
      scanner.close();
    }
    const paused = pause();
    if (paused !== undefined) await paused;
  }
}

/** Reads the leading ranges with one scan, and returns their number. */
async function scanAcross(
  reader: Reader,
  ranges: readonly WantedRange[],
  allowance: ReadAllowance,
  pause: YieldPoint,
): Promise<number> {
  let [range] = ranges;
  if (range === undefined) return 0;
  const span = { start: range.start, end: ranges.at(-1)!.end };
  // The scan would pass over all rows that the transaction has deleted there, and could not count them.
  if (reader.hasWritesIn?.(span) !== false) return 0;
  const scanner = reader.scan(span, { limit: FIRST_PAGE_PAIRS });
  let at = 0;
  try {
    for (let skipped = 0, size = FIRST_PAGE_PAIRS; !isUsedUp(allowance); size = PAGE_PAIRS) {
      const page = await scanner.next(size);
      if (page.length === 0) {
        while (++at < ranges.length) ranges[at]!.adjoinsPrevious = true;
        return at;
      }
      for (const pair of page) {
        while (pair.key >= range.end) {
          range = ranges[++at]!;
          range.adjoinsPrevious = true;
        }
        if (pair.key >= range.start) addPair(range, pair, allowance);
        else {
          range.adjoinsPrevious = false;
          skipped++;
        }
      }
      if (skipped > SKIPPED_PAIRS_PER_RANGE * (at + 1)) break;
      await pause();
    }
  } finally {
    scanner.close();
  }
  range.pairs = undefined;
  range.adjoinsPrevious = false;
  return at;
}

function addPair(range: WantedRange, pair: KvPair, allowance: ReadAllowance): void {
  range.pairs ??= [];
  range.pairs.push(pair);
  allowance.pairs--;
  allowance.bytes -= pair.value.length;
}
