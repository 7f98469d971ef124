/** Limits the pages of scans by bytes, so that the memory of a reader does not depend on the width of its rows. */

import type { KvPair } from '../../base/index.ts';

/** A page ends with the pair at which its keys and values reach this size. */
export const PAGE_BYTES = 256 << 10;

/**
 * Returns the limit that a scan with `maxBytes` really had: the number of pairs with which the page reaches that size,
 * or else `limit`. A page with fewer pairs than the result is the last one.
 */
export function effectiveLimit(pairs: readonly KvPair[], limit: number, maxBytes = PAGE_BYTES): number {
  for (let count = 0, bytes = 0; count < pairs.length;) {
    const { key, value } = pairs[count++]!;
    bytes += key.length + value.length;
    if (bytes >= maxBytes) return count;
  }
  return limit;
}

/** Learns from one page how many pairs to ask for next, for reads that cannot stop at a size. */
export class PageSizer {
  readonly #pageBytes: number;
  #maxPairs = Number.POSITIVE_INFINITY;

  constructor(pageBytes = PAGE_BYTES) {
    this.#pageBytes = pageBytes;
  }

  limit(wantedPairs: number): number {
    return Math.min(wantedPairs, this.#maxPairs);
  }

  record(pairs: number, bytes: number): void {
    if (pairs > 0) this.#maxPairs = Math.ceil((this.#pageBytes * pairs) / bytes);
  }
}
