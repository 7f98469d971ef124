/** CRC-32C (Castagnoli), computed eight bytes at a time. Node's `zlib.crc32` uses a different polynomial. */

import { viewOf } from '../../base/index.ts';

const MASK_DELTA = 0xa282ead8;
const POLYNOMIAL = 0x82f63b78;
const TABLE = new Int32Array(8 * 256);
for (let byte = 0; byte < 256; byte++) {
  let crc = byte;
  for (let bit = 0; bit < 8; bit++) crc = (crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
  TABLE[byte] = crc;
}
for (let at = 256; at < TABLE.length; at++) {
  const former = TABLE[at - 256]!;
  TABLE[at] = (former >>> 8) ^ TABLE[former & 0xff]!;
}

/** Returns the unsigned checksum of `bytes` from `start` to `end`. */
export function crc32c(bytes: Uint8Array, start: number, end: number): number {
  let crc = -1;
  let at = start;
  const view = viewOf(bytes);
  for (const last = end - 7; at < last; at += 8) {
    const low = crc ^ view.getInt32(at, true);
    const high = view.getInt32(at + 4, true);
    // The terms that do not depend on the previous step come first.
    crc =
      TABLE[768 + (high & 0xff)]! ^
      TABLE[512 + ((high >>> 8) & 0xff)]! ^
      TABLE[256 + ((high >>> 16) & 0xff)]! ^
      TABLE[high >>> 24]! ^
      TABLE[1792 + (low & 0xff)]! ^
      TABLE[1536 + ((low >>> 8) & 0xff)]! ^
      TABLE[1280 + ((low >>> 16) & 0xff)]! ^
      TABLE[1024 + (low >>> 24)]!;
  }
  for (; at < end; at++) crc = (crc >>> 8) ^ TABLE[(crc ^ bytes[at]!) & 0xff]!;
  return ~crc >>> 0;
}

/** Returns the checksum that LevelDB has stored at `at`, where it is rotated and offset. */
export function storedCrc32c(bytes: Uint8Array, at: number): number {
  const rotated = (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) - MASK_DELTA;
  return ((rotated >>> 17) | (rotated << 15)) >>> 0;
}
