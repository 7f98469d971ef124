/** Lossless compression of typed arrays by their element type. A Buffer holds text, and a Uint8Array holds flags. */

import type { ChunkReader } from './chunk-reader.ts';
import { decodeGaps, decodeIntegers, encodeIntegers, encodePositions } from './integer-codec.ts';
import { compress } from './lz4.ts';
import type { WordWriter } from './word-writer.ts';

export type StoredArray = Int32Array | Uint32Array | Uint8Array | Float64Array;

const INT32 = 0;
const UINT32 = 1;
const UINT8 = 2;
/** A Uint8Array of zeros with a few ones, stored as their positions. */
const SPARSE_FLAGS_ENCODING = 3;
/** Doubles that are integers after a multiplication by a power of ten, stored as the halves of those integers. */
const SCALED_DOUBLES_ENCODING = 4;
/** Other doubles, stored as the halves of their bits. */
const RAW_DOUBLES_ENCODING = 5;
const RAW_TEXT = 6;
const LZ4_TEXT = 7;

const MAX_SPARSE_DENSITY = 1 / 8;
/** Text is stored uncompressed unless LZ4 reduces it to this share. */
const MAX_COMPRESSED_RATIO = 0.8;
const DECIMAL_FACTORS = [1, 10, 100, 1000, 10_000];
const UINT32_RANGE = 2 ** 32;

export function isStoredArray(value: unknown): value is StoredArray {
  if (!ArrayBuffer.isView(value)) return false;
  if ([Int32Array, Uint32Array, Uint8Array, Float64Array].some((type) => value instanceof type)) return true;
  throw new Error(`a segment cannot store a ${value.constructor.name}`);
}

export function encodeArray(writer: WordWriter, array: StoredArray): void {
  writer.put(array.length);
  if (Buffer.isBuffer(array)) encodeText(writer, array);
  else if (array instanceof Uint8Array) encodeFlags(writer, new Int32Array(array));
  else if (array instanceof Float64Array) encodeDoubles(writer, array);
  else {
    writer.put(array instanceof Int32Array ? INT32 : UINT32);
    encodeIntegers(writer, new Int32Array(array.buffer, array.byteOffset, array.length));
  }
}

function encodeText(writer: WordWriter, text: Buffer): void {
  // The compressor's loops see one kind of array, which keeps them fast.
  const compressed = compress(new Uint8Array(text.buffer, text.byteOffset, text.length));
  const isSmaller = compressed.length <= text.length * MAX_COMPRESSED_RATIO;
  writer.put(isSmaller ? LZ4_TEXT : RAW_TEXT);
  writer.putBytes(isSmaller ? compressed : text);
}

function encodeFlags(writer: WordWriter, flags: Int32Array): void {
  let sum = 0;
  let bits = 0;
  for (let i = 0; i < flags.length; i++) {
    sum += flags[i]!;
    bits |= flags[i]!;
  }
  const areFew = bits <= 1 && sum <= flags.length * MAX_SPARSE_DENSITY;
  writer.put(areFew ? SPARSE_FLAGS_ENCODING : UINT8);
  if (areFew) encodePositions(writer, flags, 1);
  else encodeIntegers(writer, flags);
}

function areIntegersWhenScaled(values: Float64Array, factor: number): boolean {
  for (let i = 0; i < values.length; i++) {
    // Adding 0 turns -0 into 0, as the decoder would.
    const integer = Math.round(values[i]! * factor) + 0;
    if (!Number.isSafeInteger(integer) || !Object.is(integer / factor, values[i])) return false;
  }
  return true;
}

function encodeDoubles(writer: WordWriter, values: Float64Array): void {
  const { length } = values;
  const [highs, lows] = [new Int32Array(length), new Int32Array(length)];
  const factor = DECIMAL_FACTORS.find((candidate) => areIntegersWhenScaled(values, candidate));
  if (factor === undefined) {
    const halves = new Int32Array(values.buffer, values.byteOffset, 2 * length);
    for (let i = 0; i < length; i++) {
      lows[i] = halves[2 * i]!;
      highs[i] = halves[2 * i + 1]!;
    }
    writer.put(RAW_DOUBLES_ENCODING);
  } else {
    for (let i = 0; i < length; i++) {
      // The low half is signed, so the high half of a small number is 0 whatever its sign.
      const integer = Math.round(values[i]! * factor);
      lows[i] = integer;
      highs[i] = (integer - lows[i]!) / UINT32_RANGE;
    }
    writer.put(SCALED_DOUBLES_ENCODING, factor);
  }
  encodeIntegers(writer, highs);
  encodeIntegers(writer, lows);
}

export function decodeArray(reader: ChunkReader): StoredArray {
  const start = reader.allocate(0);
  const array = decodeElements(reader, reader.next());
  reader.release(start);
  return array;
}

function decodeElements(reader: ChunkReader, length: number): StoredArray {
  const encoding = reader.next();
  switch (encoding) {
    case INT32:
      return new Int32Array(reader.copyOf(decodeIntegers(reader, length), 4 * length));
    case UINT32:
      return new Uint32Array(reader.copyOf(decodeIntegers(reader, length), 4 * length));
    case UINT8:
      return new Uint8Array(reader.integersAt(decodeIntegers(reader, length), length));
    case SPARSE_FLAGS_ENCODING: {
      const [gaps, count] = decodeGaps(reader);
      const to = reader.allocate(length);
      reader.bytesAt(to, length).fill(0);
      reader.kernels.flagAt(gaps, count, to);
      return new Uint8Array(reader.copyOf(to, length));
    }
    case SCALED_DOUBLES_ENCODING:
    case RAW_DOUBLES_ENCODING: {
      const factor = encoding === SCALED_DOUBLES_ENCODING ? reader.next() : undefined;
      const [highs, lows] = [decodeIntegers(reader, length), decodeIntegers(reader, length)];
      const to = reader.allocate(8 * length);
      if (factor === undefined) reader.kernels.joinDoubles(highs, lows, length, to);
      else reader.kernels.joinDecimals(highs, lows, length, factor, to);
      return new Float64Array(reader.copyOf(to, 8 * length));
    }
    case RAW_TEXT:
    case LZ4_TEXT: {
      const size = reader.next();
      const from = reader.take(Math.ceil(size / 4));
      if (encoding === RAW_TEXT) return Buffer.from(reader.copyOf(from, length));
      const to = reader.allocate(length);
      reader.kernels.decompress(from, size, to);
      return Buffer.from(reader.copyOf(to, length));
    }
    default:
      throw new Error(`unknown array encoding ${encoding}`);
  }
}
