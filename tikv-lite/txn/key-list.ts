/**
 * An unordered list of keys that can be searched by range. Every transaction adds keys to such a list and few are ever
 * searched, so nothing is sorted. The keys are kept in chunks with their bounds instead, which a search can skip.
 */

import type { Key } from '../../base/index.ts';
import { ABOVE_ALL_KEYS, newKeyTree } from '../kv/key-tree.ts';

const CHUNK_KEYS = 256;

interface Chunk {
  keys: Key[];
  least: Key;
  greatest: Key;
}

export class KeyList {
  readonly #chunks: Chunk[] = [];
  #length = 0;
  #least = ABOVE_ALL_KEYS;
  #greatest = '' as Key;

  /** The number of keys that were added, including those that `page` has dropped. */
  get length(): number {
    return this.#length;
  }

  /** Returns false only if there is no key from `first` to `last`. */
  overlaps(first: Key, last: Key): boolean {
    return first <= this.#greatest && last >= this.#least;
  }

  add(key: Key): void {
    if (key > this.#greatest) this.#greatest = key;
    if (key < this.#least) this.#least = key;
    const chunk = this.#length++ % CHUNK_KEYS === 0 ? undefined : this.#chunks.at(-1);
    if (chunk === undefined) {
      this.#chunks.push({ keys: [key], least: key, greatest: key });
      return;
    }
    chunk.keys.push(key);
    if (key > chunk.greatest) chunk.greatest = key;
    else if (key < chunk.least) chunk.least = key;
  }

  has(key: Key): boolean {
    return this.#chunks.some(({ keys, least, greatest }) => least <= key && key <= greatest && keys.includes(key));
  }

  /** Returns the least key from `start` to below `end` for which `counts` is true. */
  first(start: Key, end: Key, counts?: (key: Key) => boolean): Key | undefined {
    let below = end;
    for (const { keys, least, greatest } of this.#chunks) {
      if (least >= below || greatest < start) continue;
      for (const key of keys) if (key >= start && key < below && counts?.(key) !== false) below = key;
    }
    return below === end ? undefined : below;
  }

  /**
   * Returns the `limit` least keys from `start` to below `end` that are still held, in order. It drops the released keys
   * that it meets, so that the next call need not look them up again.
   */
  page(start: Key, end: Key, limit: number, isHeld: (key: Key) => boolean): Key[] {
    const found = newKeyTree<true>();
    let below = end;
    const isCandidate = (key: Key): boolean => key < below && key >= start;
    for (const chunk of this.#chunks.toSorted((a, b) => (a.least < b.least ? -1 : 1))) {
      if (chunk.least >= below || chunk.greatest < start || !chunk.keys.some(isCandidate)) continue;
      chunk.keys = chunk.keys.filter((key) => {
        if (!isCandidate(key)) return true;
        if (!isHeld(key)) return false;
        found.set(key, true);
        if (found.size > limit) {
          below = found.maxKey()!;
          found.delete(below);
        }
        return true;
      });
    }
    return found.keysArray();
  }

  keys(): Key[] {
    return this.#chunks.flatMap(({ keys }) => keys);
  }
}
