/**
 * A segment holds the entries of several consecutive SSTable blocks, decompressed and with their key prefixes expanded,
 * so that scans can read hundreds of entries at a time. In its buffer, each key is followed by its value and then by
 * the next key.
 */

import { bufferOver, readUvarint, uvarintLength, viewOf } from '../../../base/index.ts';
import { giveBackMemory, takeMemory } from '../../kv/buffer-pool.ts';
import { type Entries, PLACES } from '../../kv/entries.ts';
import { KEY_SUFFIX_BYTES } from '../sstable/sstable.ts';

const PUT = 1;
/** Longer runs are worth a native call. */
const LONG_RUN = 96;
/** A copy may read and write this many bytes past its end. */
export const COPY_SLACK = 8;
const FIRST_BYTES = 512 << 10;
const FIRST_ENTRIES = 4096;

export class Segment implements Entries {
  readonly bytes: Buffer;
  readonly view: DataView;
  readonly places: Int32Array;
  readonly count: number;
  /** Cache state: the time of the last read, the eviction callback, and whether the segment was rarely read. */
  usedAt = 0;
  leave: () => void = () => {};
  isPassing = false;
  readonly #memory: ArrayBuffer;
  #holders = 0;

  /** Copies both arguments. */
  constructor(bytes: Buffer, places: Int32Array) {
    this.#memory = takeMemory(places.byteLength + bytes.length);
    this.places = new Int32Array(this.#memory, 0, places.length);
    this.places.set(places);
    this.bytes = Buffer.from(this.#memory, places.byteLength, bytes.length);
    this.bytes.set(bytes);
    this.view = viewOf(this.bytes);
    this.count = places.length / PLACES;
  }

  get sizeBytes(): number {
    return this.#memory.byteLength;
  }

  /** Keeps the bytes valid until `release`, which is optional. */
  hold(): void {
    this.#holders++;
  }

  release(): void {
    if (--this.#holders === 0) giveBackMemory(this.#memory);
  }

  /** Returns whether the first entry has the same key as the last entry of `before`, which supersedes it. */
  beginsLike({ bytes, places, count }: Entries): boolean {
    const last = PLACES * (count - 1);
    return isSame(this.bytes, this.places[0]!, this.places[1]!, bytes, places[last]!, places[last + 1]!);
  }
}

/** Builds segments one after another, reusing its buffers. */
export class SegmentBuilder {
  #bytes = Buffer.allocUnsafeSlow(FIRST_BYTES);
  #view = viewOf(this.#bytes);
  #filled = 0;
  #places = new Int32Array(PLACES * FIRST_ENTRIES);
  #count = 0;
  /** Where the block is being read. */
  #at = 0;

  /** Adds the entries of one block, from `start` to `end` in `source`, which must have slack after them. */
  add(source: Uint8Array, view: DataView, start: number, end: number): void {
    const { buffer, byteOffset } = source;
    this.#at = start;
    // Keys are prefix-compressed, and the shared prefix may include the previous key's suffix.
    let before = 0;
    let beforeLength = 0;
    while (this.#at < end) {
      const shared = this.#number(source);
      const own = this.#number(source);
      const rest = own + this.#number(source);
      const restAt = this.#at;
      this.#at += rest;
      if (this.#at > end) throw new RangeError('corrupt SSTable block: an entry exceeds it');
      if (shared > beforeLength || shared + own < KEY_SUFFIX_BYTES)
        throw new RangeError('corrupt SSTable block: invalid key prefix');
      this.#reserve(shared + rest + COPY_SLACK);
      const keyStart = this.#filled;
      copyWords(this.#view, before, this.#view, keyStart, shared);
      if (rest > LONG_RUN) this.#bytes.set(bufferOver(buffer, byteOffset + restAt, rest), keyStart + shared);
      else copyWords(view, restAt, this.#view, keyStart + shared, rest);
      before = keyStart;
      beforeLength = shared + own;
      this.#addEntry(keyStart, keyStart + beforeLength, keyStart + shared + rest);
    }
  }

  #addEntry(keyStart: number, valueStart: number, end: number): void {
    const keyEnd = valueStart - KEY_SUFFIX_BYTES;
    if (this.#isLast(keyStart, keyEnd)) return;
    this.#filled = end;
    let at = PLACES * this.#count++;
    if (at === this.#places.length) {
      const more = new Int32Array(2 * at);
      more.set(this.#places);
      this.#places = more;
    }
    const places = this.#places;
    places[at++] = keyStart;
    places[at++] = keyEnd;
    places[at++] = this.#bytes[keyEnd] === PUT ? valueStart : -1;
    places[at] = end;
  }

  /** Returns whether the key equals the previous one, in which case the entry is older and is skipped. */
  #isLast(start: number, end: number): boolean {
    if (this.#count === 0) return false;
    const at = PLACES * (this.#count - 1);
    return isSame(this.#bytes, start, end, this.#bytes, this.#places[at]!, this.#places[at + 1]!);
  }

  #number(source: Uint8Array): number {
    const first = source[this.#at]!;
    const value = first < 0x80 ? first : readUvarint(source, this.#at);
    this.#at += uvarintLength(value);
    return value;
  }

  #reserve(length: number): void {
    if (this.#filled + length <= this.#bytes.length) return;
    const larger = Buffer.allocUnsafeSlow(Math.max(2 * this.#bytes.length, this.#filled + length));
    larger.set(this.#bytes);
    this.#bytes = larger;
    this.#view = viewOf(larger);
  }

  finish(): Segment {
    const segment = new Segment(this.#bytes.subarray(0, this.#filled), this.#places.subarray(0, PLACES * this.#count));
    this.clear();
    return segment;
  }

  /** Resets the builder, also after a corrupt block. */
  clear(): void {
    this.#filled = 0;
    this.#count = 0;
    if (this.#bytes.length <= 4 * FIRST_BYTES) return;
    this.#bytes = Buffer.allocUnsafeSlow(FIRST_BYTES);
    this.#view = viewOf(this.#bytes);
  }
}

/** Eight bytes a step, in two words. */
function copyWords(source: DataView, from: number, target: DataView, to: number, length: number): void {
  for (let i = 0; i < length; i += 8) {
    target.setInt32(to + i, source.getInt32(from + i, true), true);
    target.setInt32(to + i + 4, source.getInt32(from + i + 4, true), true);
  }
}

/** Compares from the end, where adjacent keys differ. */
function isSame(
  bytes: Uint8Array,
  start: number,
  end: number,
  others: Uint8Array,
  otherStart: number,
  otherEnd: number,
): boolean {
  if (end - start !== otherEnd - otherStart) return false;
  for (let i = end - start - 1; i >= 0; i--) if (bytes[start + i] !== others[otherStart + i]) return false;
  return true;
}
