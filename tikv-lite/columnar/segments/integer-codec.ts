/**
 * Lossless compression of 32-bit integers. Encodings cascade: the deltas, run lengths or positions that one produces
 * are compressed again. Each level starts with a word that names its encoding. The reader knows the number of values.
 *
 * Decoding speed comes before size, so an encoding that needs a second pass is chosen only if it saves much.
 */

import { packBits, packedWords, unpackBits, widthOf } from './bit-packing.ts';
import { bytesOfWords, type WordReader, type WordWriter } from './words.ts';

/** Every value is the same. */
const CONSTANT = 0;
/** Frame of reference and bit packing. */
const PACKED = 1;
/** Unsigned 8-bit, unsigned 16-bit and 32-bit integers, which a native copy decodes. */
const BYTES = 2;
const SHORTS = 3;
const WORDS = 4;
/** The first value, and the differences between neighbors. */
const DELTA = 5;
/** Run-length encoding: the values and the lengths of the runs. */
const RUNS = 6;
/** The positions of the zeros, and the values without them. A NULL is stored as 0, which may be far from the rest. */
const ZEROS = 7;
/** The least value, a common factor of the distances from it, and the quotients. */
const SCALED = 8;

const MAX_DEPTH = 3;
/** Shorter arrays are only packed. */
const FEW_VALUES = 64;
/** A cascade is used if its estimated size is at most this share of the packed size. */
const WORTH_SHARE = 0.6;
/** The least widths that are rounded up to 8, 16 and 32 bits. */
const NEAR_BYTE = 6;
const NEAR_SHORT = 13;
const NEAR_WORD = 28;
const MAX_INT32 = 2 ** 31 - 1;

interface Statistics {
  readonly least: number;
  readonly greatest: number;
  readonly zeros: number;
  readonly leastNonZero: number;
  readonly runs: number;
  readonly deltaWidth: number;
  readonly deltaRuns: number;
}

function statisticsOf(values: Int32Array): Statistics {
  let previous = values[0] ?? 0;
  let previousDelta = 0;
  let least = previous;
  let greatest = previous;
  let leastNonZero = MAX_INT32;
  let leastDelta = MAX_INT32;
  let greatestDelta = -MAX_INT32;
  let zeros = previous === 0 ? 1 : 0;
  let runs = 1;
  let deltaRuns = 1;
  if (previous !== 0) leastNonZero = previous;
  for (let i = 1; i < values.length; i++) {
    const value = values[i]!;
    const delta = (value - previous) | 0;
    if (value < least) least = value;
    if (value > greatest) greatest = value;
    if (value < leastNonZero && value !== 0) leastNonZero = value;
    if (delta < leastDelta) leastDelta = delta;
    if (delta > greatestDelta) greatestDelta = delta;
    zeros += +(value === 0);
    runs += +(delta !== 0);
    deltaRuns += +(delta !== previousDelta);
    previous = value;
    previousDelta = delta;
  }
  return { least, greatest, zeros, leastNonZero, runs, deltaWidth: widthOf(greatestDelta - leastDelta), deltaRuns };
}

/** Estimates the bits for the gaps between `count` positions among `length`. */
function gapBits(count: number, length: number): number {
  return count * (widthOf(length / count) + 3);
}

export function encodeIntegers(writer: WordWriter, values: Int32Array, depth = 0): void {
  const { length } = values;
  const { least, greatest, zeros, leastNonZero, runs, deltaWidth, deltaRuns } = statisticsOf(values);
  const width = widthOf(greatest - least);
  if (width > 0 && length >= FEW_VALUES && depth < MAX_DEPTH) {
    const packedBits = length * width;
    const runBits = runs * width + gapBits(runs, length);
    const deltaBits = Math.min(length * deltaWidth, deltaRuns * deltaWidth + gapBits(deltaRuns, length));
    const zeroBits = least === 0 ? length * widthOf(greatest - leastNonZero) + gapBits(zeros, length) : Infinity;
    const fewest = Math.min(runBits, deltaBits, zeroBits);
    // Restoring zeros touches only their positions, so a smaller saving justifies it.
    if (fewest === zeroBits && zeroBits <= packedBits - 2 * length) return encodeZeros(writer, values, depth + 1);
    if (fewest <= packedBits * WORTH_SHARE && fewest !== zeroBits) {
      return fewest === runBits ? encodeRuns(writer, values, runs, depth + 1) : encodeDeltas(writer, values, depth + 1);
    }
    const factor = commonFactor(values, least);
    if (widthOf((greatest - least) / factor) <= width * WORTH_SHARE) {
      writer.put(SCALED, least, factor);
      const quotients = values.map((value) => (value - least) / factor);
      return encodeIntegers(writer, quotients, depth + 1);
    }
  }
  encodePlain(writer, values, least, greatest);
}

function encodePlain(writer: WordWriter, values: Int32Array, least: number, greatest: number): void {
  const { length } = values;
  const width = widthOf(greatest - least);
  if (width === 0) {
    writer.put(CONSTANT, least);
  } else if (width >= NEAR_WORD) {
    writer.put(WORDS);
    writer.reserve(length).set(values);
  } else if (least >= 0 && greatest <= 0xff && width >= NEAR_BYTE) {
    writer.put(BYTES);
    bytesOfWords(writer.reserve(Math.ceil(length / 4))).set(values);
  } else if (least >= 0 && greatest <= 0xffff && width >= NEAR_SHORT) {
    writer.put(SHORTS);
    shortsOf(writer.reserve(Math.ceil(length / 2)), length).set(values);
  } else {
    writer.put(PACKED, least, width);
    packBits(values, least, width, writer.reserve(packedWords(length, width)));
  }
}

function shortsOf({ buffer, byteOffset }: Int32Array, length: number): Uint16Array {
  return new Uint16Array(buffer, byteOffset, length);
}

/** Returns the greatest common divisor of the distances from `least`, of which one must be positive. */
function commonFactor(values: Int32Array, least: number): number {
  let factor = 0;
  for (let i = 0; i < values.length && factor !== 1; i++) {
    let rest = values[i]! - least;
    if (factor !== 0 && rest % factor === 0) continue;
    while (rest !== 0) [factor, rest] = [rest, factor % rest];
  }
  return factor;
}

function encodeDeltas(writer: WordWriter, values: Int32Array, depth: number): void {
  const deltas = new Int32Array(values.length - 1);
  for (let i = 0; i < deltas.length; i++) deltas[i] = values[i + 1]! - values[i]!;
  writer.put(DELTA, values[0]!);
  encodeIntegers(writer, deltas, depth);
}

function encodeRuns(writer: WordWriter, values: Int32Array, count: number, depth: number): void {
  const firsts = new Int32Array(count);
  const lengths = new Int32Array(count);
  for (let i = 0, run = -1; i < values.length; i++) {
    if (i === 0 || values[i] !== values[i - 1]) firsts[++run] = values[i]!;
    lengths[run]!++;
  }
  writer.put(RUNS, count);
  encodeIntegers(writer, firsts, depth);
  encodeIntegers(writer, lengths, depth);
}

function encodeZeros(writer: WordWriter, values: Int32Array, depth: number): void {
  const others = new Int32Array(values.length);
  let previous = values.find((value) => value !== 0)!;
  for (let i = 0; i < values.length; i++) {
    if (values[i] !== 0) previous = values[i]!;
    others[i] = previous;
  }
  writer.put(ZEROS);
  encodeIntegers(writer, others, depth);
  encodePositions(writer, values, 0);
}

/** Encodes the positions at which `values` has `wanted`. */
export function encodePositions(writer: WordWriter, values: Int32Array, wanted: number): void {
  const gaps = new Int32Array(values.length);
  let count = 0;
  for (let i = 0, last = 0; i < values.length; i++) {
    if (values[i] !== wanted) continue;
    gaps[count++] = i - last;
    last = i;
  }
  writer.put(count);
  encodeIntegers(writer, gaps.subarray(0, count), MAX_DEPTH - 1);
}

/** Returns the distance of each position from the one before it, or from 0. */
export function decodeGaps(reader: WordReader): Int32Array {
  return decodeIntegers(reader, new Int32Array(reader.next()));
}

/** Sets every element of `values`, and returns it. */
export function decodeIntegers(reader: WordReader, values: Int32Array): Int32Array {
  const { length } = values;
  const encoding = reader.next();
  switch (encoding) {
    case CONSTANT:
      return values.fill(reader.next());
    case PACKED: {
      const base = reader.next();
      const width = reader.next();
      unpackBits(reader.take(packedWords(length, width)), base, width, values);
      return values;
    }
    case BYTES:
      values.set(bytesOfWords(reader.take(Math.ceil(length / 4))).subarray(0, length));
      return values;
    case SHORTS:
      values.set(shortsOf(reader.take(Math.ceil(length / 2)), length));
      return values;
    case WORDS:
      values.set(reader.take(length));
      return values;
    case DELTA:
      values[0] = reader.next();
      decodeIntegers(reader, values.subarray(1));
      return accumulate(values);
    case RUNS: {
      const count = reader.next();
      const firsts = decodeIntegers(reader, new Int32Array(count));
      return expandRuns(firsts, decodeIntegers(reader, new Int32Array(count)), values);
    }
    case ZEROS:
      decodeIntegers(reader, values);
      return restoreZeros(decodeGaps(reader), values);
    case SCALED: {
      const least = reader.next();
      const factor = reader.next();
      return scale(decodeIntegers(reader, values), least, factor);
    }
    default:
      throw new Error(`unknown integer encoding ${encoding}`);
  }
}

function accumulate(values: Int32Array): Int32Array {
  let sum = 0;
  for (let i = 0; i < values.length; i++) {
    sum = (sum + values[i]!) | 0;
    values[i] = sum;
  }
  return values;
}

/** From this length on, the native `fill` is faster than a loop. */
const LONG_RUN = 48;

function expandRuns(firsts: Int32Array, lengths: Int32Array, values: Int32Array): Int32Array {
  let at = 0;
  if (values.length >= firsts.length * LONG_RUN) {
    for (let run = 0; run < firsts.length; at += lengths[run++]!) values.fill(firsts[run]!, at, at + lengths[run]!);
    return values;
  }
  // A loop for each short run would be mispredicted, so the runs become deltas.
  values.fill(0);
  for (let run = 0, previous = 0; run < firsts.length; at += lengths[run++]!) {
    values[at] = firsts[run]! - previous;
    previous = firsts[run]!;
  }
  return accumulate(values);
}

function restoreZeros(gaps: Int32Array, values: Int32Array): Int32Array {
  for (let i = 0, at = 0; i < gaps.length; i++) {
    at += gaps[i]!;
    values[at] = 0;
  }
  return values;
}

function scale(values: Int32Array, least: number, factor: number): Int32Array {
  for (let i = 0; i < values.length; i++) values[i] = Math.imul(values[i]!, factor) + least;
  return values;
}
