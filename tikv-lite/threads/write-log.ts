/**
 * The log through which the store's thread shows its unflushed writes and its locks to other threads. It is a ring buffer in
 * shared memory with one writer. A record never changes, and readers see the records up to the published head.
 *
 * A record is aligned to four bytes. It has three words and a payload:
 *
 *   kind        second word      third word                 payload
 *   ENTRY       key length       value length, or −1        the key and the value
 *   any other   payload length   a number, see `RecordKind` a timestamp and a list of keys
 */

import { type Key, NO_TS, readBinary, type Ts, viewOf, writeBinary } from '../../base/index.ts';
import { ENTRY_OFFSETS, type PackedEntries } from '../kv/entries.ts';

export const RecordKind = {
  /** A write to the engine. */
  entry: 0,
  /** The following entries belong to the memtable with this number. The current locks and ranges follow again. */
  segment: 1,
  /** The prewrite with this number may commit the ranges at the timestamp or later. */
  prewrite: 2,
  /** The prewrite with this number has ended. */
  prewriteEnd: 3,
  /** All ranges of user keys that have stored locks. */
  lockedRanges: 4,
  /** All ranges of engine keys whose deletion is unfinished. */
  maskedRanges: 5,
  /** The next record is at the beginning of the buffer. */
  wrap: 6,
} as const;
export type RecordKind = (typeof RecordKind)[keyof typeof RecordKind];

export const HEADER_BYTES = 12;
const TS_BYTES = 8;
const LENGTH_BYTES = 4;
/** Comparisons and copies read whole words, so they may pass the end of the last record. */
const PADDING_BYTES = 8;
/** The cells lie in different cache lines. */
const [HEAD_CELL, EPOCH_CELL, MAX_TS_OFFSET, CELL_BYTES] = [0, 16, 128, 192];

export interface LogMemory {
  readonly records: SharedArrayBuffer;
  readonly cells: SharedArrayBuffer;
}

export function newLogMemory(capacityBytes: number): LogMemory {
  return {
    records: new SharedArrayBuffer(aligned(capacityBytes) + PADDING_BYTES),
    cells: new SharedArrayBuffer(CELL_BYTES),
  };
}

function aligned(length: number): number {
  return (length + 3) & ~3;
}

/** One thread's access to the log. */
export class WriteLog {
  readonly bytes: Buffer;
  readonly view: DataView;
  readonly words: Int32Array;
  /** The largest timestamp at which another thread than the store's has read. */
  readonly maxTs: BigUint64Array;
  protected readonly cells: Int32Array;

  constructor({ records, cells }: LogMemory) {
    this.bytes = Buffer.from(records);
    this.view = viewOf(this.bytes);
    this.words = new Int32Array(records);
    this.cells = new Int32Array(cells);
    this.maxTs = new BigUint64Array(cells, MAX_TS_OFFSET, 1);
  }

  /** The offset after the last published record. */
  get head(): number {
    return Atomics.load(this.cells, HEAD_CELL);
  }

  /** Increases when the log begins to miss records. */
  get epoch(): number {
    return Atomics.load(this.cells, EPOCH_CELL);
  }

  /** Returns the offset of the record that follows the one at `offset`. */
  after(offset: number): number {
    const { words } = this;
    const at = offset >> 2;
    if (words[at] === RecordKind.wrap) return 0;
    const valueLength = words[at] === RecordKind.entry ? Math.max(0, words[at + 2]!) : 0;
    return offset + HEADER_BYTES + aligned(words[at + 1]! + valueLength);
  }

  tsAt(offset: number): Ts {
    return this.view.getBigUint64(offset + HEADER_BYTES) as Ts;
  }

  keysAt(offset: number): readonly Key[] {
    const keys: Key[] = [];
    const end = offset + HEADER_BYTES + this.words[(offset >> 2) + 1]!;
    for (let at = offset + HEADER_BYTES + TS_BYTES; at < end;) {
      const start = at + LENGTH_BYTES;
      at = start + this.view.getInt32(at);
      keys.push(readBinary(this.bytes, start, at) as Key);
    }
    return keys;
  }
}

/** A method that adds a record returns false if the buffer has no room for it. */
export class WriteLogWriter extends WriteLog {
  /** The number of bytes that have ever been written or skipped. */
  position = 0;
  /** The position from which on records must stay. */
  pinnedFrom = 0;
  readonly #capacity = this.bytes.length - PADDING_BYTES;

  offsetOf(position: number): number {
    return position % this.#capacity;
  }

  addEntry({ bytes, places }: PackedEntries, entry: number): boolean {
    const at = ENTRY_OFFSETS * entry;
    const keyStart = places[at]!;
    const keyLength = places[at + 1]! - keyStart;
    const valueStart = places[at + 2]!;
    const valueLength = valueStart < 0 ? -1 : places[at + 3]! - valueStart;
    const start = this.#addHeader(RecordKind.entry, keyLength, valueLength, keyLength + Math.max(0, valueLength));
    if (start < 0) return false;
    if (valueStart < 0 || valueStart === keyStart + keyLength)
      bytes.copy(this.bytes, start, keyStart, keyStart + keyLength + Math.max(0, valueLength));
    else {
      bytes.copy(this.bytes, start, keyStart, keyStart + keyLength);
      bytes.copy(this.bytes, start + keyLength, valueStart, valueStart + valueLength);
    }
    return true;
  }

  add(kind: RecordKind, number: number, keys: readonly Key[] = [], ts = NO_TS): boolean {
    let length = TS_BYTES;
    for (const key of keys) length += LENGTH_BYTES + key.length;
    let at = this.#addHeader(kind, length, number, length);
    if (at < 0) return false;
    this.view.setBigUint64(at, ts);
    at += TS_BYTES;
    for (const key of keys) {
      this.view.setInt32(at, key.length);
      at += LENGTH_BYTES + writeBinary(this.bytes, at + LENGTH_BYTES, key);
    }
    return true;
  }

  /** Shows the added records to the readers, all at once. */
  publish(): void {
    Atomics.store(this.cells, HEAD_CELL, this.offsetOf(this.position));
  }

  /** Makes the readers stop using the records. Returns the new epoch. */
  invalidate(): number {
    return Atomics.add(this.cells, EPOCH_CELL, 1) + 1;
  }

  /** Returns the offset of the payload, or −1. There is always room for a 'wrap' after a record. */
  #addHeader(kind: RecordKind, second: number, third: number, payloadBytes: number): number {
    const length = HEADER_BYTES + aligned(payloadBytes);
    let offset = this.offsetOf(this.position);
    const skipped = offset + length + HEADER_BYTES > this.#capacity ? this.#capacity - offset : 0;
    if (this.position + skipped + length + HEADER_BYTES - this.pinnedFrom > this.#capacity) return -1;
    if (skipped > 0) {
      this.words[offset >> 2] = RecordKind.wrap;
      offset = 0;
    }
    this.position += skipped + length;
    this.words[offset >> 2] = kind;
    this.words[(offset >> 2) + 1] = second;
    this.words[(offset >> 2) + 2] = third;
    return offset + HEADER_BYTES;
  }
}
