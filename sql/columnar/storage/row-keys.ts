/**
 * The primary keys of a block's rows. A key is the encoded handle, whose bytes sort as the row store's keys do. A single
 * key is passed around as a string with one character for each byte.
 */

import { canonicalInt, HANDLE_START, type PackedRows } from '../../../engine/index.ts';
import { ensureCapacity, growBuffer } from './array-growth.ts';

export const NO_ROW = -1;
/** The key encoding sets this bit for non-negative integers. */
const SIGN_BIT = 1n << 63n;

/** An append-only list of keys. A full array is replaced by a larger one, so the existing keys stay readable. */
export class KeyList {
  length: number;
  /** Entry i + 1 is where key i ends, and the next one starts. */
  ends: Int32Array;
  bytes: Buffer;

  constructor(length = 0, ends: Int32Array = new Int32Array(1), bytes: Buffer = Buffer.alloc(0)) {
    this.length = length;
    this.ends = ends;
    this.bytes = bytes;
  }

  /** The memory size in bytes. */
  get size(): number {
    return this.bytes.length + this.ends.byteLength;
  }

  addRows({ bytes, places, count }: PackedRows): void {
    for (let i = 0; i < count; i++) this.#add(bytes, places[4 * i]! + HANDLE_START, places[4 * i + 1]!);
  }

  addFrom({ bytes, ends }: KeyList, at: number): void {
    this.#add(bytes, ends[at]!, ends[at + 1]!);
  }

  #add(source: Buffer, start: number, end: number): void {
    this.ends = ensureCapacity(this.ends, this.length + 2);
    let to = this.ends[this.length]!;
    if (to + end - start > this.bytes.length) this.bytes = growBuffer(this.bytes, to, end - start);
    const { bytes } = this;
    for (let at = start; at < end; at++) bytes[to++] = source[at]!;
    this.ends[++this.length] = to;
  }

  keyAt(at: number): string {
    return this.bytes.toString('latin1', this.ends[at], this.ends[at + 1]);
  }

  /** Decodes the key of a table that has integer handles. */
  handleAt(at: number): number | bigint {
    return integerHandle(this.bytes, this.ends[at]!);
  }

  hasWideHandles(): boolean {
    for (let at = 0; at < this.length; at++) if (typeof this.handleAt(at) !== 'number') return true;
    return false;
  }

  /** Returns a negative number, 0 or a positive number as key `at` is below, equal to or above `key`. */
  compare(at: number, key: string): number {
    const start = this.ends[at]!;
    const length = this.ends[at + 1]! - start;
    for (let i = 0, common = Math.min(length, key.length); i < common; i++) {
      const difference = this.bytes[start + i]! - key.charCodeAt(i);
      if (difference !== 0) return difference;
    }
    return length - key.length;
  }

  /** Returns the position of the first key that is not below `key`. The list must be sorted. */
  lowerBound(key: string): number {
    let low = 0;
    for (let high = this.length; low < high;) {
      const middle = (low + high) >>> 1;
      if (this.compare(middle, key) < 0) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Returns whether each key is above the one before it. */
  isAscending(): boolean {
    const { bytes, ends } = this;
    for (let at = 1; at < this.length; at++) {
      const start = ends[at]!;
      const end = ends[at + 1]!;
      let before = ends[at - 1]!;
      let own = start;
      for (; before < start && own < end && bytes[before] === bytes[own]; before++) own++;
      if (own === end || (before < start && bytes[before]! > bytes[own]!)) return false;
    }
    return true;
  }
}

export function keyOfRow({ bytes, places }: PackedRows, at: number): string {
  return bytes.toString('latin1', places[4 * at]! + HANDLE_START, places[4 * at + 1]);
}

function integerHandle(bytes: Buffer, start: number): number | bigint {
  return canonicalInt(bytes.readBigUInt64BE(start) - SIGN_BIT);
}

/** Returns whether the key of a table with integer handles is not a safe integer. */
export function exceedsSafeInteger(key: string): boolean {
  return typeof integerHandle(Buffer.from(key, 'latin1'), 0) !== 'number';
}

/** Stored Bloom filters depend on this function. */
export function hashOfKey(key: string): number {
  let hash = 0x811c9dc5;
  for (let at = 0; at < key.length; at++) hash = Math.imul(hash ^ key.charCodeAt(at), 0x01000193);
  return mixHashBits(hash);
}

/** Spreads all bits of a number over the low ones. */
export function mixHashBits(number: number): number {
  let hash = Math.imul(number, 0x85ebca6b);
  hash ^= hash >>> 15;
  return Math.imul(hash, 0xc2b2ae35) ^ (hash >>> 13);
}
