/**
 * Lossless compression of 32-bit integers. Encodings cascade: the deltas, run lengths or positions that one produces
 * are compressed again. Each level starts with a word that names its encoding. The reader knows the number of values.
 *
 * Decoding speed comes before size, so an encoding that needs a second pass is chosen only if it saves much.
 */

import { bitWidthOf, laneCountFor, packBits } from './bit-packing.ts';
import type { ChunkReader } from './chunk-reader.ts';
import type { WordWriter } from './word-writer.ts';

/** Every value is the same. */
const CONSTANT_ENCODING = 0;
/** Frame of reference and bit packing. */
const BIT_PACKED_ENCODING = 1;
/** The first value, and the differences between neighbors. */
const DELTA_ENCODING = 2;
/** Run-length encoding: the values and the lengths of the runs. */
const RUN_LENGTH_ENCODING = 3;
/** The positions of the zeros, and the values without them. A NULL is stored as 0, which may be far from the rest. */
const ZERO_SUPPRESSED_ENCODING = 4;
/** The least value, a common factor of the distances from it, and the quotients. */
const COMMON_FACTOR_ENCODING = 5;

const MAX_CASCADE_DEPTH = 3;
/** Shorter arrays are only packed. */
const MIN_CASCADE_VALUES = 64;
/** A cascade is used if its estimated size is at most this share of the packed size. */
const MAX_CASCADE_SIZE_RATIO = 0.6;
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
  return { least, greatest, zeros, leastNonZero, runs, deltaWidth: bitWidthOf(greatestDelta - leastDelta), deltaRuns };
}

/** Estimates the bits for the gaps between `count` positions among `length`. */
function estimatePositionGapBits(count: number, length: number): number {
  return count * (bitWidthOf(length / count) + 3);
}

export function encodeIntegers(writer: WordWriter, values: Int32Array, depth = 0): void {
  const statistics = statisticsOf(values);
  const { least, greatest } = statistics;
  const width = bitWidthOf(greatest - least);
  const mayCascade = values.length >= MIN_CASCADE_VALUES && depth < MAX_CASCADE_DEPTH;
  if (width === 0) writer.put(CONSTANT_ENCODING, least);
  else if (!mayCascade || !encodeCascade(writer, values, statistics, depth + 1)) {
    writer.put(BIT_PACKED_ENCODING, least, width);
    packBits(values, least, width, writer.reserve(laneCountFor(values.length) * width));
  }
}

/** Writes the values in an encoding that is much smaller than bit packing. Returns false if there is none. */
function encodeCascade(writer: WordWriter, values: Int32Array, statistics: Statistics, depth: number): boolean {
  const { length } = values;
  const { least, greatest, zeros, leastNonZero, runs, deltaWidth, deltaRuns } = statistics;
  const width = bitWidthOf(greatest - least);
  const packedBits = length * width;
  const runBits = runs * width + estimatePositionGapBits(runs, length);
  const deltaBits = Math.min(length * deltaWidth, deltaRuns * deltaWidth + estimatePositionGapBits(deltaRuns, length));
  const zeroBits =
    least === 0 ? length * bitWidthOf(greatest - leastNonZero) + estimatePositionGapBits(zeros, length) : Infinity;
  const fewest = Math.min(runBits, deltaBits, zeroBits);
  // Restoring zeros touches only their positions, so a smaller saving justifies it.
  const mostBits = fewest === zeroBits ? packedBits - 2 * length : packedBits * MAX_CASCADE_SIZE_RATIO;
  if (fewest <= mostBits) {
    if (fewest === zeroBits) encodeZeros(writer, values, depth);
    else if (fewest === runBits) encodeRuns(writer, values, runs, depth);
    else encodeDeltas(writer, values, depth);
    return true;
  }
  const factor = commonFactor(values, least);
  if (bitWidthOf((greatest - least) / factor) > width * MAX_CASCADE_SIZE_RATIO) return false;
  writer.put(COMMON_FACTOR_ENCODING, least, factor);
  const quotients = new Int32Array(length);
  for (let i = 0; i < length; i++) quotients[i] = (values[i]! - least) / factor;
  encodeIntegers(writer, quotients, depth);
  return true;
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

function deltasOf(values: Int32Array): Int32Array {
  const deltas = new Int32Array(values.length - 1);
  for (let i = 0; i < deltas.length; i++) deltas[i] = (values[i + 1]! - values[i]!) | 0;
  return deltas;
}

function encodeDeltas(writer: WordWriter, values: Int32Array, depth: number): void {
  writer.put(DELTA_ENCODING, values[0]!);
  encodeIntegers(writer, deltasOf(values), depth);
}

function encodeRuns(writer: WordWriter, values: Int32Array, count: number, depth: number): void {
  const firsts = new Int32Array(count);
  const lengths = new Int32Array(count);
  for (let i = 0, run = -1; i < values.length; i++) {
    if (i === 0 || values[i] !== values[i - 1]) firsts[++run] = values[i]!;
    lengths[run]!++;
  }
  writer.put(RUN_LENGTH_ENCODING, count);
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
  writer.put(ZERO_SUPPRESSED_ENCODING);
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
  encodeIntegers(writer, gaps.subarray(0, count), MAX_CASCADE_DEPTH - 1);
}

/** Returns the address and the number of the gaps that `encodePositions` wrote. */
export function decodeGaps(reader: ChunkReader): readonly [address: number, count: number] {
  const count = reader.next();
  return [decodeIntegers(reader, count), count];
}

/** Decodes into newly allocated memory of the workspace, and returns its address. */
export function decodeIntegers(reader: ChunkReader, length: number): number {
  const address = reader.allocate(4 * length);
  decodeInto(reader, length, address);
  return address;
}

function decodeInto(reader: ChunkReader, length: number, to: number): void {
  const encoding = reader.next();
  switch (encoding) {
    case CONSTANT_ENCODING:
      reader.integersAt(to, length).fill(reader.next());
      return;
    case BIT_PACKED_ENCODING: {
      const [base, width, lanes] = [reader.next(), reader.next(), laneCountFor(length)];
      reader.kernels.unpack(reader.take(lanes * width), lanes, width, base, to);
      return;
    }
    case DELTA_ENCODING:
      reader.integersAt(to, 1)[0] = reader.next();
      decodeInto(reader, length - 1, to + 4);
      reader.kernels.accumulate(to, length);
      return;
    case RUN_LENGTH_ENCODING: {
      const count = reader.next();
      const [values, lengths] = [decodeIntegers(reader, count), decodeIntegers(reader, count)];
      reader.kernels.expandRuns(values, lengths, count, to);
      return;
    }
    case ZERO_SUPPRESSED_ENCODING: {
      decodeInto(reader, length, to);
      const [gaps, count] = decodeGaps(reader);
      reader.kernels.clearAt(gaps, count, to);
      return;
    }
    case COMMON_FACTOR_ENCODING: {
      const [least, factor] = [reader.next(), reader.next()];
      decodeInto(reader, length, to);
      reader.kernels.scale(to, length, factor, least);
      return;
    }
    default:
      throw new Error(`unknown integer encoding ${encoding}`);
  }
}
