/**
 * Serializes batches for spill files, query threads and columnar nodes. Only the build that wrote them reads them, so
 * the format has no version. It uses native byte order, which is little-endian wherever columnar replicas run.
 *
 * The layout is `u32 rows ‖ u32 columns ‖ columns`. A column is a list of sections (`u32 length ‖ 4 unused bytes ‖
 * contents`, padded to a multiple of eight bytes), and its first section names its encoding. Values round-trip exactly,
 * including decimal scales, −0 and lone surrogates.
 */

import { assert, defined } from '../../base/index.ts';
import { DateTime } from '../types/date-time.ts';
import { canonicalInt, type Datum } from '../types/datum.ts';
import { Decimal } from '../types/decimal.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Json } from '../types/json.ts';
import type { Batch } from '../vector/batch.ts';
import { plainVector } from '../vector/row-store.ts';
import { decodeJson, encodeJson } from './json-binary.ts';

const HEADER_BYTES = 8;

/** The column encodings. */
const ENCODING_ALL_NULL = 0;
const ENCODING_INT32 = 1;
const ENCODING_FLOAT64 = 2;
const ENCODING_INTEGERS = 3;
const ENCODING_STRINGS = 4;
const ENCODING_BYTES = 5;
const ENCODING_DECIMALS = 6;
const ENCODING_LONG_DECIMALS = 7;
const ENCODING_DATETIMES = 8;
const ENCODING_JSON = 9;
/** Strings of which some are bytes, because a client sent text that is invalid in its character set. */
const ENCODING_STRINGS_AND_BYTES = 10;

/** The scale that stands for NULL. */
const NULL_DECIMAL_MARKER = 255;

class SectionWriter {
  readonly #sections: Uint8Array[] = [];
  #bytes = HEADER_BYTES;

  writeEncodingTag(form: number): void {
    this.section(Uint8Array.of(form));
  }

  section(contents: ArrayBufferView): void {
    const bytes = new Uint8Array(contents.buffer, contents.byteOffset, contents.byteLength);
    this.#sections.push(bytes);
    this.#bytes += HEADER_BYTES + alignTo8Bytes(bytes.byteLength);
  }

  finish(rows: number, columns: number): Uint8Array {
    const result = new Uint8Array(this.#bytes);
    const view = new DataView(result.buffer);
    view.setUint32(0, rows, true);
    view.setUint32(4, columns, true);
    let at = HEADER_BYTES;
    for (const section of this.#sections) {
      view.setUint32(at, section.byteLength, true);
      result.set(section, at + HEADER_BYTES);
      at += HEADER_BYTES + alignTo8Bytes(section.byteLength);
    }
    return result;
  }
}

class SectionReader {
  readonly #bytes: Uint8Array;
  readonly #view: DataView;
  #readOffset = HEADER_BYTES;

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes.byteOffset % 8 === 0 ? bytes : new Uint8Array(bytes);
    this.#view = new DataView(this.#bytes.buffer, this.#bytes.byteOffset, this.#bytes.byteLength);
  }

  get rows(): number {
    return this.#view.getUint32(0, true);
  }

  get columns(): number {
    return this.#view.getUint32(4, true);
  }

  section(): Buffer {
    const length = this.#view.getUint32(this.#readOffset, true);
    const start = this.#bytes.byteOffset + this.#readOffset + HEADER_BYTES;
    this.#readOffset += HEADER_BYTES + alignTo8Bytes(length);
    return Buffer.from(this.#bytes.buffer, start, length);
  }

  int32(): Int32Array {
    const { buffer, byteOffset, byteLength } = this.section();
    return new Int32Array(buffer, byteOffset, byteLength / 4);
  }

  float64(): Float64Array {
    const { buffer, byteOffset, byteLength } = this.section();
    return new Float64Array(buffer, byteOffset, byteLength / 8);
  }
}

function alignTo8Bytes(bytes: number): number {
  return Math.ceil(bytes / 8) * 8;
}

export function encodeBatch(batch: Batch): Uint8Array {
  const writer = new SectionWriter();
  for (const { type, values } of batch.columns) {
    assert(values.length === batch.length, 'each column of a batch has one value for each row');
    if (values.every((value) => value === null)) writer.writeEncodingTag(ENCODING_ALL_NULL);
    else encodeColumn(type, values, writer);
  }
  return writer.finish(batch.length, batch.columns.length);
}

/** `types` must be the column types of the encoded batch. */
export function decodeBatch(bytes: Uint8Array, types: readonly FieldType[]): Batch {
  const reader = new SectionReader(bytes);
  assert(reader.columns === types.length, 'an encoded batch has the expected columns');
  const length = reader.rows;
  return { length, columns: types.map((type) => plainVector(type, decodeColumn(reader, length))) };
}

function encodeColumn(type: FieldType, values: readonly Datum[], writer: SectionWriter): void {
  switch (type.class) {
    case 'string':
      encodeStrings(values, writer);
      break;
    case 'bytes':
      writer.writeEncodingTag(ENCODING_BYTES);
      encodeBytes(values as readonly (Uint8Array | null)[], writer);
      break;
    case 'decimal':
      encodeDecimals(values as readonly (Decimal | null)[], writer);
      break;
    case 'datetime':
      encodeDateTimes(values as readonly (DateTime | null)[], writer);
      break;
    case 'json':
      writer.writeEncodingTag(ENCODING_JSON);
      encodeBytes(
        values.map((value) => (value === null ? null : encodeJson(value as Json))),
        writer,
      );
      break;
    default:
      encodeNumbers(values as readonly (number | bigint | null)[], writer);
      break;
  }
}

function decodeColumn(reader: SectionReader, length: number): Datum[] {
  const form = reader.section()[0];
  switch (form) {
    case ENCODING_ALL_NULL:
      return new Array<Datum>(length).fill(null);
    case ENCODING_STRINGS:
      return decodeTexts(reader);
    case ENCODING_STRINGS_AND_BYTES: {
      const texts = decodeTexts(reader);
      return decodeBytes(reader).map((bytes, i) => bytes ?? texts[i]!);
    }
    case ENCODING_BYTES:
      return decodeBytes(reader);
    case ENCODING_JSON:
      return decodeBytes(reader).map((bytes) => (bytes === null ? null : decodeJson(bytes)));
    case ENCODING_DECIMALS:
    case ENCODING_LONG_DECIMALS:
      return decodeDecimals(reader, form === ENCODING_LONG_DECIMALS);
    case ENCODING_DATETIMES:
      return decodeDateTimes(reader);
    default:
      return decodeNumbers(reader, defined(form, 'a column has a form'));
  }
}

/* ------------------------------------------------------------------ numbers */

function encodeNumbers(values: readonly (number | bigint | null)[], writer: SectionWriter): void {
  const nulls = new Uint8Array(values.length);
  let hasNull = false;
  let form = ENCODING_INT32;
  for (let i = 0; i < values.length; i++) {
    const value = values[i]!;
    if (value === null) {
      nulls[i] = 1;
      hasNull = true;
    } else if (typeof value === 'bigint') form = ENCODING_INTEGERS;
    else {
      assert(typeof value === 'number', 'a numeric column must hold numbers');
      if (form === ENCODING_INT32 && !Object.is(value | 0, value)) form = ENCODING_FLOAT64;
    }
  }
  writer.writeEncodingTag(form);
  writer.section(hasNull ? nulls : new Uint8Array(0));
  if (form === ENCODING_INTEGERS) {
    encodeIntegers(values, writer);
    return;
  }
  const numbers = form === ENCODING_INT32 ? new Int32Array(values.length) : new Float64Array(values.length);
  for (let i = 0; i < values.length; i++) numbers[i] = (values[i] ?? 0) as number;
  writer.section(numbers);
}

/** Writes 64 bits for each value, and a flag for unsigned values above the signed range. */
function encodeIntegers(values: readonly (number | bigint | null)[], writer: SectionWriter): void {
  const bits = new BigInt64Array(values.length);
  const isLarge = new Uint8Array(values.length);
  for (let i = 0; i < values.length; i++) {
    const value = BigInt(values[i] ?? 0);
    bits[i] = BigInt.asIntN(64, value);
    isLarge[i] = value > 0n && bits[i]! < 0n ? 1 : 0;
  }
  writer.section(bits);
  writer.section(isLarge);
}

function decodeNumbers(reader: SectionReader, form: number): Datum[] {
  const nulls = reader.section();
  const result: Datum[] =
    form === ENCODING_INTEGERS
      ? decodeIntegers(reader)
      : toPlainArray(form === ENCODING_INT32 ? reader.int32() : reader.float64());
  for (let i = 0; i < nulls.length; i++) if (nulls[i] === 1) result[i] = null;
  return result;
}

/** `Array.from` would use an iterator and take ten times as long. */
function toPlainArray(numbers: Int32Array | Float64Array): number[] {
  const list = new Array<number>(numbers.length);
  for (let i = 0; i < numbers.length; i++) list[i] = numbers[i]!;
  return list;
}

function decodeIntegers(reader: SectionReader): Datum[] {
  const { buffer, byteOffset, byteLength } = reader.section();
  const bits = new BigInt64Array(buffer, byteOffset, byteLength / 8);
  const isLarge = reader.section();
  return Array.from(bits, (value, i) => canonicalInt(isLarge[i] === 1 ? BigInt.asUintN(64, value) : value));
}

/* ------------------------------------------------------------------ strings and bytes */

const TWO_BYTE_CHARACTER = /[^\u0000-\u00ff]/;

/** Longer strings are decoded individually, because in V8 a longer substring keeps its whole parent string alive. */
const V8_MAX_COPIED_SUBSTRING = 12;

function encodeStrings(values: readonly Datum[], writer: SectionWriter): void {
  const hasBytes = values.some((value) => value instanceof Uint8Array);
  writer.writeEncodingTag(hasBytes ? ENCODING_STRINGS_AND_BYTES : ENCODING_STRINGS);
  const texts = hasBytes ? values.map((value) => (value instanceof Uint8Array ? null : value)) : values;
  encodeTexts(texts as readonly (string | null)[], writer);
  if (!hasBytes) return;
  const bytes = values.map((value) => (value instanceof Uint8Array ? value : null));
  encodeBytes(bytes, writer);
}

function encodeTexts(values: readonly (string | null)[], writer: SectionWriter): void {
  const lengths = new Int32Array(values.length);
  for (let i = 0; i < values.length; i++) lengths[i] = values[i]?.length ?? -1;
  const all = values.join('');
  const isWide = TWO_BYTE_CHARACTER.test(all);
  writer.section(lengths);
  writer.section(Uint8Array.of(isWide ? 2 : 1));
  writer.section(Buffer.from(all, isWide ? 'utf16le' : 'latin1'));
}

function decodeTexts(reader: SectionReader): Datum[] {
  const lengths = reader.int32();
  const width = defined(reader.section()[0], 'texts have a width');
  const bytes = reader.section();
  const encoding = width === 2 ? 'utf16le' : 'latin1';
  const result = new Array<Datum>(lengths.length);
  const all = bytes.length <= lengths.length * V8_MAX_COPIED_SUBSTRING ? bytes.toString(encoding) : undefined;
  let at = 0;
  for (let i = 0; i < lengths.length; i++) {
    const length = lengths[i]!;
    if (length < 0) {
      result[i] = null;
      continue;
    }
    result[i] =
      all !== undefined && length <= V8_MAX_COPIED_SUBSTRING
        ? all.substring(at, at + length)
        : bytes.toString(encoding, at * width, (at + length) * width);
    at += length;
  }
  return result;
}

function encodeBytes(values: readonly (Uint8Array | null)[], writer: SectionWriter): void {
  const lengths = new Int32Array(values.length);
  for (let i = 0; i < values.length; i++) lengths[i] = values[i]?.byteLength ?? -1;
  writer.section(lengths);
  writer.section(Buffer.concat(values.filter((value) => value !== null)));
}

function decodeBytes(reader: SectionReader): (Uint8Array | null)[] {
  const lengths = reader.int32();
  const bytes = reader.section();
  let at = 0;
  return Array.from(lengths, (length) => {
    if (length < 0) return null;
    at += length;
    return Uint8Array.prototype.slice.call(bytes, at - length, at);
  });
}

/* ------------------------------------------------------------------ decimals and dates */

function encodeDecimals(values: readonly (Decimal | null)[], writer: SectionWriter): void {
  const scales = new Uint8Array(values.length);
  let isLong = false;
  for (let i = 0; i < values.length; i++) {
    const value = values[i]!;
    scales[i] = value === null ? NULL_DECIMAL_MARKER : value.scale;
    if (value !== null && (typeof value.coefficient === 'bigint' || value.scale >= NULL_DECIMAL_MARKER)) isLong = true;
  }
  writer.writeEncodingTag(isLong ? ENCODING_LONG_DECIMALS : ENCODING_DECIMALS);
  if (isLong) {
    encodeTexts(
      values.map((value) => (value === null ? null : `${value.coefficient}e${value.scale}`)),
      writer,
    );
    return;
  }
  writer.section(scales);
  writer.section(new Float64Array(values.map((value) => (value === null ? 0 : Number(value.coefficient)))));
}

function decodeDecimals(reader: SectionReader, isLong: boolean): Datum[] {
  if (isLong) {
    return decodeTexts(reader).map((text) => {
      if (text === null) return null;
      const [digits = '', scale = ''] = (text as string).split('e');
      return new Decimal(canonicalInt(BigInt(digits)), Number(scale));
    });
  }
  const scales = reader.section();
  return toPlainArray(reader.float64()).map((coefficient, i) =>
    scales[i] === NULL_DECIMAL_MARKER ? null : new Decimal(coefficient, scales[i]!),
  );
}

function encodeDateTimes(values: readonly (DateTime | null)[], writer: SectionWriter): void {
  writer.writeEncodingTag(ENCODING_DATETIMES);
  writer.section(new Int32Array(values.map((value) => value?.date ?? -1)));
  writer.section(new Int32Array(values.map((value) => value?.repeatSeconds ?? 0)));
  writer.section(new Float64Array(values.map((value) => value?.micros ?? 0)));
}

function decodeDateTimes(reader: SectionReader): Datum[] {
  const dates = reader.int32();
  const repeatSeconds = reader.int32();
  return toPlainArray(reader.float64()).map((micros, i) =>
    dates[i] === -1 ? null : new DateTime(dates[i]!, micros, repeatSeconds[i]),
  );
}
