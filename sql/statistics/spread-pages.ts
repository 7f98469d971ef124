/** Pages from all over a table that is read from end to end: one of so many, the more of them are left out the longer it gets. */

import { bytesOfPairs, type Key, type KvPair } from '../../base/index.ts';
import { bytesOfPacked, type PackedRows } from '../../engine/index.ts';

/** What a sample may hold in memory. */
export const SAMPLE_BYTES = 16 << 20;
const LARGE_BYTES = 1 << 20;

function isLarge({ value }: KvPair): boolean {
  return value.length > LARGE_BYTES;
}

/** Rows that are larger than a whole page should be are counted, but not looked into. */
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
  /** The last page, and whether it is among the others. */
  #end: readonly KvPair[] = [];
  #isEndKept = true;

  /** `first`: pages that are there already, with so many rows and bytes. */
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

  /** Of the whole table, when all of it has been added. */
  get rows(): number {
    return this.#rows;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** In key order. The last rows are there. */
  get pages(): readonly (readonly KvPair[])[] {
    return this.#isEndKept ? this.#pages : [...this.#pages, keptRows(this.#end)];
  }

  add(page: readonly KvPair[]): void {
    this.#count(page.length, bytesOfPairs(page));
    this.#take(page);
  }

  /** The rows become pairs only where they are wanted. */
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
