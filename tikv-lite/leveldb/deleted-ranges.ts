/**
 * Where many keys were deleted lately. LevelDB gives the space of deleted data back when it compacts their tables, which it
 * does by itself only as more is written there; and until then a scan passes over every one of them.
 */

import { type Key, type KeyRange, nextKey } from '../../base/index.ts';

/** Fewer are left to LevelDB. */
const MANY_DELETIONS = 10_000;
/** The same for what destroyed ranges held, all together: tables may be small and many. */
const MANY_DESTROYED_BYTES = 8 << 20;
/** Destroyed ranges that wait for a compaction; the first one is left to LevelDB beyond. */
const MAX_DESTROYED = 1000;
/** So many bytes may be rewritten for each deletion: what a large table loses now and then waits for more. */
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
  /** By the first byte of the keys: families are far apart. */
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

  /** Ranges that are worth a compaction, by what `sizeOf` tells of them; their deletions are forgotten. */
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

  /** A whole range went that took `sizeBytes` in tables. */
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
