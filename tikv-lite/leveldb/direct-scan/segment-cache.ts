/**
 * Segments that scans read lately, of all tables. A scan of more than fits leaves those that are there in their place, or the
 * next one like it would find none; what nobody reads any more goes first.
 */

import type { Segment } from './segment.ts';

/** The newest ones stay until the scan that wants them has gone on. */
const NEWEST = 16;
const NEWEST_BYTES = 8 << 20;
/** Passing ones stay only while less of the quota is taken. */
const PASSING_SHARE = 1 / 8;
/** Ages without a read after which a segment makes room. */
const LONG_AGES = 2;

/** Segments of a table by their number. */
export type Shelf = (Segment | undefined)[];

export class Segments {
  readonly #quotaBytes: number;
  /** Those read last at the end. */
  readonly #all = new Set<Segment>();
  readonly #newest: Segment[] = [];
  #newestBytes = 0;
  #sizeBytes = 0;
  #age = 0;

  constructor(quotaBytes: number) {
    this.#quotaBytes = quotaBytes;
  }

  /** It was read again. */
  touch(segment: Segment): void {
    if (segment.usedAt === this.#age) return;
    segment.usedAt = this.#age;
    this.#all.delete(segment);
    this.#all.add(segment);
  }

  /** It stands at `number` of `shelf` for as long as it is kept. */
  keep(segment: Segment, shelf: Shelf, number: number, isPassing = false): void {
    segment.isPassing = isPassing;
    shelf[number] = segment;
    segment.hold();
    segment.leave = () => {
      shelf[number] = undefined;
      segment.release();
    };
    segment.usedAt = this.#age;
    this.#all.add(segment);
    this.#sizeBytes += segment.sizeBytes;
    this.#newest.push(segment);
    this.#newestBytes += segment.sizeBytes;
    while (this.#newest.length > NEWEST || (this.#newestBytes > NEWEST_BYTES && this.#newest.length > 1)) {
      const settled = this.#newest.shift()!;
      this.#newestBytes -= settled.sizeBytes;
      this.#makeRoom(settled);
    }
  }

  /** Called now and then: what is not read meanwhile grows old. */
  growOlder(): void {
    this.#age++;
  }

  clear(): void {
    for (const segment of this.#all) segment.leave();
    this.#all.clear();
    this.#newest.length = 0;
    this.#newestBytes = 0;
    this.#sizeBytes = 0;
  }

  #makeRoom(settled: Segment): void {
    if (settled.isPassing && this.#sizeBytes - this.#newestBytes > this.#quotaBytes * PASSING_SHARE)
      this.#drop(settled);
    while (this.#sizeBytes - this.#newestBytes > this.#quotaBytes) {
      const [oldest] = this.#all;
      const isUnused = oldest !== undefined && this.#age - oldest.usedAt >= LONG_AGES;
      if (!this.#drop(isUnused ? oldest : settled)) return;
    }
  }

  /** False where it has gone already. */
  #drop(segment: Segment): boolean {
    if (!this.#all.delete(segment)) return false;
    this.#sizeBytes -= segment.sizeBytes;
    segment.leave();
    return true;
  }
}
