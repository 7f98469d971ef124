/**
 * Summarizes a large, unsorted set of keys as a few key ranges, grouped by column family and table. A scan that
 * overlaps none of these ranges can skip the set without sorting it.
 */

import type { Key, KeyRange } from '../../base/index.ts';
import { endOf } from '../kv/key-tree.ts';

/**
 * The key bytes that hold the column family, the low bytes of the table id, and the row or index marker. Any other
 * bytes would be correct, but less selective.
 */
const BUCKET_BYTES = [0, 8, 9, 11];
const KINDS = 251;

export class KeySpans {
  readonly #spans = new Map<number, { first: Key; last: Key }>();

  constructor(keys: Iterable<Key>) {
    for (const key of keys) this.add(key);
  }

  add(key: Key): void {
    let kind = 0;
    for (const at of BUCKET_BYTES) if (at < key.length) kind = (kind * 31 + key.charCodeAt(at)) % KINDS;
    const span = this.#spans.get(kind);
    if (span === undefined) this.#spans.set(kind, { first: key, last: key });
    else if (key > span.last) span.last = key;
    else if (key < span.first) span.first = key;
  }

  meets(range: KeyRange): boolean {
    const end = endOf(range);
    for (const { first, last } of this.#spans.values()) if (first < end && last >= range.start) return true;
    return false;
  }
}
