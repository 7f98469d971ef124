/**
 * Tracks ranges with many recent deletions, to trigger manual compactions. LevelDB reclaims deleted data only when it
 * compacts those tables, which it does by itself only as more is written there. Until then scans step over every
 * tombstone.
 */

import { type Key, type KeyRange, nextKey } from '../../base/index.ts';

/** Fewer are left to LevelDB. */
const MANY_DELETIONS = 10_000;
/** The threshold for the total size of destroyed ranges, because SQL tables may be small and many. */
const MANY_DESTROYED_BYTES = 8 << 20;
/** The limit on destroyed ranges that wait for compaction. Beyond it the oldest is left to LevelDB. */
const MAX_DESTROYED = 1000;
/** The bytes that a compaction may rewrite per deletion, so sparse deletions in a large table wait for more. */
const REWRITTEN_PER_DELETION = 1024;

export interface CompactedRange {
  readonly start: Key;
  readonly end: Key;
}

interface Stretch {
  first: Key;
  last: Key;
  count: number;
}

export class Deletions {
  /** Keyed by the first byte of the keys, because column families are far apart. */
  readonly #stretches = new Map<string, Stretch>();
  #destroyed: CompactedRange[] = [];
  #destroyedBytes = 0;

  note(key: Key): void {
    const family = key.charAt(0);
    const stretch = this.#stretches.get(family);
    if (stretch === undefined) {
      this.#stretches.set(family, { first: key, last: key, count: 1 });
      return;
    }
    stretch.count++;
    if (key < stretch.first) stretch.first = key;
    else if (key > stretch.last) stretch.last = key;
  }

  get areMany(): boolean {
    for (const { count } of this.#stretches.values()) if (count >= MANY_DELETIONS) return true;
    return false;
  }

  /** Returns and forgets the ranges that are worth compacting, given their size from `sizeOf`. */
  async take(sizeOf: (range: KeyRange) => Promise<number>): Promise<readonly CompactedRange[]> {
    const ranges: CompactedRange[] = [];
    for (const [family, { first, last, count }] of [...this.#stretches]) {
      if (count < MANY_DELETIONS) continue;
      const range = { start: first, end: nextKey(last) };
      if ((await sizeOf(range)) > count * REWRITTEN_PER_DELETION) continue;
      this.#stretches.delete(family);
      ranges.push(range);
    }
    return ranges;
  }

  /** Records a destroyed range that occupied `sizeBytes` in SSTables. */
  noteDestroyed(range: CompactedRange, sizeBytes: number): void {
    if (sizeBytes === 0) return;
    if (this.#destroyed.length >= MAX_DESTROYED) this.#destroyed.shift();
    this.#destroyed.push(range);
    this.#destroyedBytes += sizeBytes;
  }

  /** Destroyed ranges that are worth a compaction by now. */
  takeDestroyed(): readonly CompactedRange[] {
    if (this.#destroyedBytes < MANY_DESTROYED_BYTES) return [];
    const ranges = this.#destroyed;
    this.#destroyed = [];
    this.#destroyedBytes = 0;
    return ranges;
  }
}
