/**
 * The memcomparable encodings that TiKV and TiDB use in keys: encoded values sort bytewise in the order of the values.
 * They work on binary strings (one character per byte). TiDB's type flag is not written here; the caller adds it.
 */

import { AssertionError } from '../assert.ts';

const GROUP_BYTES = 8;
const PADS = ['', '\0', '\0\0', '\0\0\0', '\0\0\0\0', '\0\0\0\0\0', '\0\0\0\0\0\0', '\0\0\0\0\0\0\0'];
const GROUP_END_MARKERS = Array.from({ length: GROUP_BYTES + 1 }, (_, count) =>
  String.fromCharCode(0xff - (GROUP_BYTES - count)),
);
const LAST_GROUP = '\0\0\0\0\0\0\0\0\xf7';
const SIGN_BIT = 0x80000000;
const TWO_32 = 0x1_0000_0000;

/**
 * Encodes bytes as groups of 8, the last one padded with zeros, each followed by the marker 0xFF − pad count. The
 * encoding preserves order, and no encoded value is a prefix of another.
 */
export function encodeBytes(value: string): string {
  let encoded = '';
  let at = 0;
  for (; at + GROUP_BYTES <= value.length; at += GROUP_BYTES) encoded += `${value.slice(at, at + GROUP_BYTES)}\xff`;
  const rest = value.length - at;
  if (rest === 0) return encoded + LAST_GROUP;
  return encoded + value.slice(at) + PADS[GROUP_BYTES - rest] + GROUP_END_MARKERS[rest];
}

/** A decoded value and the offset where the next one starts. */
export interface Decoded<T> {
  readonly value: T;
  readonly end: number;
}

/** Throws AssertionError if the bytes at `at` are not a valid result of `encodeBytes`. */
export function decodeBytes(encoded: string, at = 0): Decoded<string> {
  let value = '';
  for (let group = at; ; group += GROUP_BYTES + 1) {
    const used = encoded.charCodeAt(group + GROUP_BYTES) - (0xff - GROUP_BYTES);
    // A missing marker is NaN, which fails this comparison as well.
    if (!(used >= 0)) throw new AssertionError('malformed group of bytes in a key');
    value += encoded.slice(group, group + used);
    if (used < GROUP_BYTES) return { value, end: group + GROUP_BYTES + 1 };
  }
}

/** Returns the end offset of the `encodeBytes` value that starts at `at`, without decoding it. */
export function skipBytes(encoded: string, at: number): number {
  let end = at + GROUP_BYTES + 1;
  while (encoded.charCodeAt(end - 1) === 0xff) end += GROUP_BYTES + 1;
  return end;
}

/** Inverts every byte, which reverses the sort order. */
export function invertBytes(encoded: string): string {
  let inverted = '';
  for (let i = 0; i < encoded.length; i++) inverted += String.fromCharCode(255 - encoded.charCodeAt(i));
  return inverted;
}

/** Encodes two unsigned 32-bit halves as 8 bytes, big-endian. */
export function encodeUint64Halves(high: number, low: number): string {
  return String.fromCharCode(
    high >>> 24,
    (high >>> 16) & 255,
    (high >>> 8) & 255,
    high & 255,
    low >>> 24,
    (low >>> 16) & 255,
    (low >>> 8) & 255,
    low & 255,
  );
}

export function readWord(encoded: string, at: number): number {
  return (
    ((encoded.charCodeAt(at) << 24) |
      (encoded.charCodeAt(at + 1) << 16) |
      (encoded.charCodeAt(at + 2) << 8) |
      encoded.charCodeAt(at + 3)) >>>
    0
  );
}

function checkLength(encoded: string, at: number): void {
  if (encoded.length < at + 8) throw new AssertionError('truncated 64-bit integer in a key');
}

/** Encodes 0 ≤ value < 2^64 as 8 bytes, big-endian. */
export function encodeUint64(value: number | bigint): string {
  if (typeof value === 'number') return encodeUint64Halves(Math.floor(value / TWO_32), value >>> 0);
  return encodeUint64Halves(Number((value >> 32n) & 0xffff_ffffn), Number(value & 0xffff_ffffn));
}

export function decodeUint64(encoded: string, at = 0): bigint {
  checkLength(encoded, at);
  return (BigInt(readWord(encoded, at)) << 32n) | BigInt(readWord(encoded, at + 4));
}

/** Returns a number if the value is a safe integer, and a bigint otherwise. */
export function decodeUint64PreferNumber(encoded: string, at = 0): number | bigint {
  checkLength(encoded, at);
  const high = readWord(encoded, at);
  if (high < 0x200000) return high * TWO_32 + readWord(encoded, at + 4);
  return decodeUint64(encoded, at);
}

/** Encodes −2^63 ≤ value < 2^63 as 8 bytes, big-endian, with the sign bit inverted. */
export function encodeInt64(value: number | bigint): string {
  if (typeof value === 'number') {
    const high = Math.floor(value / TWO_32);
    return encodeUint64Halves((high ^ SIGN_BIT) >>> 0, value >>> 0);
  }
  const bits = BigInt.asUintN(64, value);
  return encodeUint64Halves((Number(bits >> 32n) ^ SIGN_BIT) >>> 0, Number(bits & 0xffff_ffffn));
}

/** Returns a number if the value is a safe integer, and a bigint otherwise. */
export function decodeInt64(encoded: string, at = 0): number | bigint {
  checkLength(encoded, at);
  const high = (readWord(encoded, at) ^ SIGN_BIT) | 0;
  const low = readWord(encoded, at + 4);
  // Keeps small values as V8 small integers (Smi). The multiplication below gives a heap-allocated double.
  if (high === 0 && (low | 0) >= 0) return low | 0;
  if (high >= -0x200000 && high < 0x200000) {
    const value = high * TWO_32 + low;
    if (value >= -Number.MAX_SAFE_INTEGER) return value;
  }
  return (BigInt(high) << 32n) | BigInt(low);
}

const scratch = new DataView(new ArrayBuffer(8));

/**
 * Encodes the bits of a double, with the sign bit set for v ≥ 0 and all bits inverted for v < 0. −0 is encoded as 0.
 */
export function encodeDouble(value: number): string {
  scratch.setFloat64(0, value + 0);
  const high = scratch.getUint32(0);
  const low = scratch.getUint32(4);
  if (high < SIGN_BIT) return encodeUint64Halves((high | SIGN_BIT) >>> 0, low);
  return encodeUint64Halves(~high >>> 0, ~low >>> 0);
}

export function decodeDouble(encoded: string, at = 0): number {
  checkLength(encoded, at);
  const high = readWord(encoded, at);
  const low = readWord(encoded, at + 4);
  const positive = high >= SIGN_BIT;
  scratch.setUint32(0, positive ? high ^ SIGN_BIT : ~high);
  scratch.setUint32(4, positive ? low : ~low);
  return scratch.getFloat64(0);
}
