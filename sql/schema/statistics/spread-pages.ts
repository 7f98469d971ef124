/**
 * Samples a table during a full scan. It keeps every n-th page of rows, and doubles n whenever the sample reaches its
 * size limit.
 */

import { bytesOfPairs, type Key, type KvPair } from '../../../base/index.ts';
import { bytesOfPacked, type PackedRows } from '../../../engine/index.ts';

/** The memory limit of a sample. */
export const SAMPLE_BYTES = 16 << 20;
const LARGE_BYTES = 1 << 20;

function isLarge({ value }: KvPair): boolean {
  return value.length > LARGE_BYTES;
}

/** Removes very large rows from a page. They are counted but not sampled. */
export function keptRows(page: readonly KvPair[]): readonly KvPair[] {
  return page.some(isLarge) ? page.filter((pair) => !isLarge(pair)) : page;
}

export class SpreadPages {
  readonly #wantedRows: number;
  readonly #perPage: number;
  #pages: (readonly KvPair[])[];
  #keptBytes: number;
  #rows = 0;
  #bytes = 0;
  #number = 0;
  #step = 1;
  /** The last page added, and whether it is already in `#pages`. */
  #end: readonly KvPair[] = [];
  #isEndKept = true;

  /** `first` holds the pages that were already read, and `size` their totals. */
  constructor(
    first: readonly (readonly KvPair[])[],
    size: { readonly rows: number; readonly bytes: number },
    wanted: { readonly rows: number; readonly perPage: number },
  ) {
    this.#pages = [...first];
    this.#rows = size.rows;
    this.#bytes = size.bytes;
    this.#keptBytes = size.bytes;
    this.#wantedRows = wanted.rows;
    this.#perPage = wanted.perPage;
  }

  /** The number of rows added, including those that were not kept. */
  get rows(): number {
    return this.#rows;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** The kept pages in key order, always including the last page. */
  get pages(): readonly (readonly KvPair[])[] {
    return this.#isEndKept ? this.#pages : [...this.#pages, keptRows(this.#end)];
  }

  add(page: readonly KvPair[]): void {
    this.#count(page.length, bytesOfPairs(page));
    this.#take(page);
  }

  /** Adds packed rows, and unpacks only the pages that are kept. */
  addPacked(rows: PackedRows): void {
    const { bytes, places, count } = rows;
    for (let from = 0; from < count; from += this.#perPage) {
      const to = Math.min(count, from + this.#perPage);
      this.#count(to - from, bytesOfPacked(rows, from, to));
      if (to < count && this.#number % this.#step !== 0) {
        this.#number++;
        continue;
      }
      const page: KvPair[] = [];
      for (let at = 4 * from; at < 4 * to; at += 4) {
        const key = bytes.toString('latin1', places[at], places[at + 1]) as Key;
        page.push({ key, value: Uint8Array.prototype.slice.call(bytes, places[at + 2], places[at + 3]) });
      }
      this.#take(page);
    }
  }

  #count(rows: number, bytes: number): void {
    this.#rows += rows;
    this.#bytes += bytes;
  }

  #take(page: readonly KvPair[]): void {
    this.#end = page;
    this.#isEndKept = this.#number++ % this.#step === 0;
    if (!this.#isEndKept) return;
    if (this.#pages.length * this.#perPage >= this.#wantedRows || this.#keptBytes >= SAMPLE_BYTES) {
      this.#pages = this.#pages.filter((_, i) => i % 2 === 0);
      this.#step *= 2;
      this.#keptBytes /= 2;
    }
    this.#pages.push(keptRows(page));
    this.#keptBytes += bytesOfPairs(page);
  }
}
