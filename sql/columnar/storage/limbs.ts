/**
 * Integers beyond 2^53 as 32-bit limbs in two's complement, least significant first. This is how a replica stores
 * 64-bit integers, the coefficients of wide decimals, and times with microseconds that are far from the present.
 */

import { canonicalInt } from '../../../engine/index.ts';

const LIMB_BITS = 32n;
const scratchInt64 = new BigInt64Array(1);
const scratchInt64Words = new Int32Array(scratchInt64.buffer);
/** The index of the less significant half, which depends on the machine's byte order. */
const LOW_WORD_INDEX = new Uint8Array(Uint16Array.of(1).buffer)[0] === 1 ? 0 : 1;

/** Returns the number of limbs that hold the integer with its sign, at least 2. */
export function limbCountOf(integer: number | bigint): number {
  if (typeof integer === 'number') return 2;
  let count = 2;
  while (BigInt.asIntN(32 * count, integer) !== integer) count++;
  return count;
}

/** Writes the lowest `count` limbs of the integer to `limbs[at]`, `limbs[at + stride]` and so on. */
export function writeLimbs(
  integer: number | bigint,
  count: number,
  limbs: Int32Array,
  at: number,
  stride: number,
): void {
  if (typeof integer === 'number') {
    limbs[at] = integer;
    limbs[at + stride] = Math.floor(integer / 2 ** 32);
    for (let k = 2; k < count; k++) limbs[at + k * stride] = integer < 0 ? -1 : 0;
    return;
  }
  scratchInt64[0] = integer;
  limbs[at] = scratchInt64Words[LOW_WORD_INDEX]!;
  limbs[at + stride] = scratchInt64Words[1 - LOW_WORD_INDEX]!;
  for (let k = 2; k < count; k++) {
    limbs[at + k * stride] = Number(BigInt.asIntN(32, integer >> (LIMB_BITS * BigInt(k))));
  }
}

/** Reverses `writeLimbs`. The result is a number if it is a safe integer. */
export function readLimbs(
  { limbCount, isUnsigned }: { readonly limbCount: number; readonly isUnsigned: boolean },
  limbs: Int32Array,
  at: number,
  stride: number,
): number | bigint {
  const last = limbs[at + (limbCount - 1) * stride]!;
  const top = isUnsigned ? last >>> 0 : last;
  if (limbCount === 2) {
    const number = top * 2 ** 32 + (limbs[at]! >>> 0);
    if (Number.isSafeInteger(number)) return number;
    scratchInt64Words[LOW_WORD_INDEX] = limbs[at]!;
    scratchInt64Words[1 - LOW_WORD_INDEX] = last;
    return isUnsigned ? BigInt.asUintN(64, scratchInt64[0]!) : scratchInt64[0]!;
  }
  let integer = BigInt(top);
  for (let k = limbCount - 2; k >= 0; k--) integer = (integer << LIMB_BITS) + BigInt(limbs[at + k * stride]! >>> 0);
  return canonicalInt(integer);
}

/** Returns a copy of the first `length` rows, with `count` limbs each and room for `capacity` rows. */
export function resizedLimbs(
  { limbs, limbCount }: { readonly limbs: Int32Array; readonly limbCount: number },
  length: number,
  count: number,
  capacity: number,
): Int32Array {
  const stride = limbs.length / limbCount;
  const resized = new Int32Array(count * capacity);
  for (let k = 0; k < limbCount; k++) resized.set(limbs.subarray(k * stride, k * stride + length), k * capacity);
  // The sign is extended into the added limbs.
  for (let k = limbCount; k < count; k++) {
    for (let row = 0; row < length; row++) resized[k * capacity + row] = resized[(k - 1) * capacity + row]! >> 31;
  }
  return resized;
}
