/**
 * A compact batch of key-value pairs whose keys ascend, have equal length and share a prefix, and whose values are all
 * the same. The entries of an index on integer columns have this form. The batch is passed from the sort to the Raft
 * log as bytes, without a string or an object for each key.
 */

import { assert, type Key, type KvPair, readBinary, viewOf } from '../../base/index.ts';

export class FixedWidthPairs {
  readonly count: number;
  readonly prefix: Key;
  /** The key suffixes after the prefix, concatenated. */
  readonly tails: Uint8Array;
  /** The length of one suffix, which is at least four bytes. */
  readonly tailBytes: number;
  readonly value: Uint8Array;

  constructor(prefix: Key, tails: Uint8Array, tailBytes: number, value: Uint8Array) {
    this.count = tails.length / tailBytes;
    this.prefix = prefix;
    this.tails = tails;
    this.tailBytes = tailBytes;
    this.value = value;
    assert(
      this.count >= 1 && areAscending(viewOf(tails), tailBytes),
      'a fixed-width batch must be non-empty and have ascending keys',
    );
  }

  get first(): Key {
    return this.#keyAt(0);
  }

  get last(): Key {
    return this.#keyAt(this.count - 1);
  }

  toPairs(): KvPair[] {
    return Array.from({ length: this.count }, (_, pair) => ({ key: this.#keyAt(pair), value: this.value }));
  }

  #keyAt(pair: number): Key {
    const start = pair * this.tailBytes;
    return (this.prefix + readBinary(this.tails, start, start + this.tailBytes)) as Key;
  }
}

/**
 * Returns whether the suffixes strictly ascend. It compares four bytes at a time; the last word may overlap bytes that
 * already compared equal.
 */
function areAscending(tails: DataView, tailBytes: number): boolean {
  for (let start = tailBytes, end = tails.byteLength; start < end; start += tailBytes) {
    const last = start + tailBytes - 4;
    let at = start;
    while (at < last && tails.getInt32(at) === tails.getInt32(at - tailBytes)) at = Math.min(at + 4, last);
    if (tails.getUint32(at) <= tails.getUint32(at - tailBytes)) return false;
  }
  return true;
}
