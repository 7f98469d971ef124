/**
 * Encodes timestamps in MVCC records as 8 bytes, big-endian. A bigint would cost an allocation or a slow operation for
 * each row. Hot loops therefore split the read timestamp once into two unsigned 32-bit halves, and compare the stored
 * bytes with those.
 */

import { assert, type Ts } from '../../base/index.ts';

const scratchUint64 = new BigUint64Array(1);
const scratchUint32Halves = new Uint32Array(scratchUint64.buffer);
scratchUint64[0] = 1n;
assert(scratchUint32Halves[0] === 1, 'records are written on little-endian machines');

/** Upper 32 bits. */
export function tsHigh(ts: Ts): number {
  scratchUint64[0] = ts;
  return scratchUint32Halves[1]!;
}

/** Lower 32 bits. */
export function tsLow(ts: Ts): number {
  scratchUint64[0] = ts;
  return scratchUint32Halves[0]!;
}

export function tsFromHalves(high: number, low: number): Ts {
  scratchUint32Halves[1] = high;
  scratchUint32Halves[0] = low;
  return scratchUint64[0]! as Ts;
}

/** Writes `ts` big-endian into `bytes[at … at + 8)`. */
export function writeTs(bytes: Uint8Array, at: number, ts: Ts): void {
  scratchUint64[0] = ts;
  writeUint32(bytes, at, scratchUint32Halves[1]!);
  writeUint32(bytes, at + 4, scratchUint32Halves[0]!);
}

/** Reads the 8 big-endian bytes at `at`. */
export function readTs(bytes: Uint8Array, at: number): Ts {
  scratchUint32Halves[1] = readUint32(bytes, at);
  scratchUint32Halves[0] = readUint32(bytes, at + 4);
  return scratchUint64[0]! as Ts;
}

/** Whether the timestamp at `at` is greater than (`high`, `low`). */
export function isTsAbove(bytes: Uint8Array, at: number, high: number, low: number): boolean {
  const recordHigh = readUint32(bytes, at);
  return recordHigh > high || (recordHigh === high && readUint32(bytes, at + 4) > low);
}

export function writeUint32(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >>> 24;
  bytes[at + 1] = value >>> 16;
  bytes[at + 2] = value >>> 8;
  bytes[at + 3] = value;
}

export function readUint32(bytes: Uint8Array, at: number): number {
  return ((bytes[at]! << 24) | (bytes[at + 1]! << 16) | (bytes[at + 2]! << 8) | bytes[at + 3]!) >>> 0;
}

/** The 8 bytes of ~ts as a binary string: ascending strings are descending timestamps. */
export function descendingTs(ts: Ts): string {
  scratchUint64[0] = ts;
  return encodeInvertedUint32(scratchUint32Halves[1]!) + encodeInvertedUint32(scratchUint32Halves[0]!);
}

/** Like `descendingTs`, for a timestamp stored in a record. */
export function descendingTsAt(bytes: Uint8Array, at: number): string {
  return encodeInvertedUint32(readUint32(bytes, at)) + encodeInvertedUint32(readUint32(bytes, at + 4));
}

/** Decodes the timestamp in the last 8 characters of a versioned key. */
export function tsOfSuffix(text: string): Ts {
  const at = text.length - 8;
  scratchUint32Halves[1] = ~charsToUint32(text, at);
  scratchUint32Halves[0] = ~charsToUint32(text, at + 4);
  return scratchUint64[0]! as Ts;
}

function encodeInvertedUint32(half: number): string {
  const bits = ~half;
  return String.fromCharCode(bits >>> 24, (bits >>> 16) & 0xff, (bits >>> 8) & 0xff, bits & 0xff);
}

function charsToUint32(text: string, at: number): number {
  return (
    (text.charCodeAt(at) << 24) |
    (text.charCodeAt(at + 1) << 16) |
    (text.charCodeAt(at + 2) << 8) |
    text.charCodeAt(at + 3)
  );
}
