/**
 * Samples a table during a full scan. It keeps every n-th page of rows, and doubles n whenever the sample reaches its
 * size limit.
 */

import { bytesOfPairs, type Key, type KvPair } from '../../../base/index.ts';
import { type PackedRows, packedRowsBytes } from '../../../engine/index.ts';

/** The memory limit of a sample. */
export const SAMPLE_BYTES = 16 << 20;
const LARGE_ROW_BYTES = 1 << 20;

function isLarge({ value }: KvPair): boolean {
  return value.length > LARGE_ROW_BYTES;
}

/** Removes very large rows from a page. They are counted but not sampled. */
export function withoutLargeRows(page: readonly KvPair[]): readonly KvPair[] {
  return page.some(isLarge) ? page.filter((pair) => !isLarge(pair)) : page;
}

export class EvenPageSampler {
  readonly #wantedRows: number;
  readonly rowsPerPage: number;
  #pages: (readonly KvPair[])[];
  #sampledBytes: number;
  /** The number of rows added, including those that were not kept. */
  rows: number;
  bytes: number;
  #pageNumber = 0;
  #pageStride = 1;
  /** The last page added, and whether it is already in `#pages`. */
  #lastPage: readonly KvPair[] = [];
  #isLastPageSampled = true;

  /** `first` holds the pages that were already read, and `size` their totals. */
  constructor(
    first: readonly (readonly KvPair[])[],
    size: { readonly rows: number; readonly bytes: number },
    wanted: { readonly rows: number; readonly perPage: number },
  ) {
    this.#pages = [...first];
    this.rows = size.rows;
    this.bytes = size.bytes;
    this.#sampledBytes = size.bytes;
    this.#wantedRows = wanted.rows;
    this.rowsPerPage = wanted.perPage;
  }

  /** The kept pages in key order, always including the last page. */
  get pages(): readonly (readonly KvPair[])[] {
    return this.#isLastPageSampled ? this.#pages : [...this.#pages, withoutLargeRows(this.#lastPage)];
  }

  add(page: readonly KvPair[]): void {
    this.rows += page.length;
    this.bytes += bytesOfPairs(page);
    this.#samplePage(page);
  }

  /** Adds packed rows, and unpacks only the pages that are kept. */
  addPacked(rows: PackedRows): void {
    const { bytes, places, count } = rows;
    for (let from = 0; from < count; from += this.rowsPerPage) {
      const to = Math.min(count, from + this.rowsPerPage);
      this.rows += to - from;
      this.bytes += packedRowsBytes(rows, from, to);
      if (to < count && this.#pageNumber % this.#pageStride !== 0) {
        this.#pageNumber++;
        continue;
      }
      const page: KvPair[] = [];
      for (let at = 4 * from; at < 4 * to; at += 4) {
        const key = bytes.toString('latin1', places[at], places[at + 1]) as Key;
        page.push({ key, value: Uint8Array.prototype.slice.call(bytes, places[at + 2], places[at + 3]) });
      }
      this.#samplePage(page);
    }
  }

  #samplePage(page: readonly KvPair[]): void {
    this.#lastPage = page;
    this.#isLastPageSampled = this.#pageNumber++ % this.#pageStride === 0;
    if (!this.#isLastPageSampled) return;
    if (this.#pages.length * this.rowsPerPage >= this.#wantedRows || this.#sampledBytes >= SAMPLE_BYTES) {
      this.#pages = this.#pages.filter((_, i) => i % 2 === 0);
      this.#pageStride *= 2;
      this.#sampledBytes /= 2;
    }
    this.#pages.push(withoutLargeRows(page));
    this.#sampledBytes += bytesOfPairs(page);
  }
}
