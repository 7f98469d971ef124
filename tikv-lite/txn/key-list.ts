/**
 * An unordered list of keys that can be searched by range. Every transaction adds keys to such a list and few are ever
 * searched, so nothing is sorted. The keys are kept in chunks with their bounds instead, which a search can skip.
 */

import type { Key } from '../../base/index.ts';

const CHUNK_KEYS = 256;

interface Chunk {
  readonly keys: Key[];
  least: Key;
  greatest: Key;
}

export class KeyList {
  readonly #chunks: Chunk[] = [];
  #length = 0;

  get length(): number {
    return this.#length;
  }

  add(key: Key): void {
    const chunk = this.#length++ % CHUNK_KEYS === 0 ? undefined : this.#chunks.at(-1);
    if (chunk === undefined) {
      this.#chunks.push({ keys: [key], least: key, greatest: key });
      return;
    }
    chunk.keys.push(key);
    if (key > chunk.greatest) chunk.greatest = key;
    else if (key < chunk.least) chunk.least = key;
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

  keys(): Key[] {
    return this.#chunks.flatMap(({ keys }) => keys);
  }
}
