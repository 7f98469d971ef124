/**
 * A scan-resistant cache of segments, which are runs of decompressed SSTable blocks. Segments that are no longer read
 * are evicted first. A scan that is larger than the cache does not evict the segments already cached, because a
 * repetition of that scan would then get no cache hits at all.
 */

import type { Segment } from './segment.ts';

/** The newest segments are kept until the scan that needs them has moved on. */
const NEWEST = 16;
const NEWEST_BYTES = 8 << 20;
/** Rarely read segments are kept only while less than this share of the quota is used. */
const PASSING_SHARE = 1 / 8;
/** The number of aging periods without a read after which a segment may be evicted. */
const LONG_AGES = 2;

/** Segments of a table by their number. */
export type Shelf = (Segment | undefined)[];

export class Segments {
  readonly #quotaBytes: number;
  /** Ordered from least to most recently read. */
  readonly #all = new Set<Segment>();
  readonly #newest: Segment[] = [];
  #newestBytes = 0;
  #sizeBytes = 0;
  #age = 0;

  constructor(quotaBytes: number) {
    this.#quotaBytes = quotaBytes;
  }

  /** Records a cache hit. */
  touch(segment: Segment): void {
    if (segment.usedAt === this.#age) return;
    segment.usedAt = this.#age;
    this.#all.delete(segment);
    this.#all.add(segment);
  }

  /** Adds a segment, which stays in `shelf[number]` until it is evicted. */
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

  /** Called periodically to age the segments. */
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

  /** Returns false if the segment was already evicted. */
  #drop(segment: Segment): boolean {
    if (!this.#all.delete(segment)) return false;
    this.#sizeBytes -= segment.sizeBytes;
    segment.leave();
    return true;
  }
}
