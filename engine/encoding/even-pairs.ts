/**
 * Pairs with one value, whose keys have one length, begin alike and rise: the entries of an index over integers. They get from the
 * sort to the store's log as bytes, without a string or an object for each.
 */

import { assert, type Key, type KvPair, readBinary, viewOf } from '../../base/index.ts';

export class EvenPairs {
  readonly count: number;
  readonly prefix: Key;
  /** What follows the prefix in each key, one behind the other. */
  readonly tails: Uint8Array;
  /** Of one of them; four at least. */
  readonly tailBytes: number;
  readonly value: Uint8Array;

  constructor(prefix: Key, tails: Uint8Array, tailBytes: number, value: Uint8Array) {
    this.count = tails.length / tailBytes;
    this.prefix = prefix;
    this.tails = tails;
    this.tailBytes = tailBytes;
    this.value = value;
    assert(this.count >= 1 && areRising(viewOf(tails), tailBytes), 'there are pairs, and their keys rise');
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

/** Four bytes at a time; the last four may overlap those before, which are equal. */
function areRising(tails: DataView, tailBytes: number): boolean {
  for (let start = tailBytes, end = tails.byteLength; start < end; start += tailBytes) {
    const last = start + tailBytes - 4;
    let at = start;
    while (at < last && tails.getInt32(at) === tails.getInt32(at - tailBytes)) at = Math.min(at + 4, last);
    if (tails.getUint32(at) <= tails.getUint32(at - tailBytes)) return false;
  }
  return true;
}
