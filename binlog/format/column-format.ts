/**
 * The encoding of column values in row events: MySQL's type byte, the type metadata, and a function that writes one
 * value. Values are those of `engine/types/datum.ts`, with TIMESTAMP in UTC.
 */

import { assertNever } from '../../base/index.ts';
import {
  type DateTime,
  type Datum,
  type Decimal,
  encodeDecimalBinary,
  encodeMysqlJson,
  type FieldType,
  type Json,
  MICROS_PER_SECOND,
  packTimeOfDay,
} from '../../engine/index.ts';
import type { EventBuffer } from './event-buffer.ts';

export const MYSQL_TYPE = {
  tiny: 1,
  short: 2,
  long: 3,
  float: 4,
  double: 5,
  longLong: 8,
  int24: 9,
  date: 10,
  year: 13,
  varchar: 15,
  bit: 16,
  timestamp: 17,
  datetime: 18,
  time: 19,
  json: 245,
  decimal: 246,
  enum: 247,
  set: 248,
  blob: 252,
  string: 254,
  geometry: 255,
} as const;

/**
 * The type and metadata of a column in a TABLE_MAP event. Writers and readers classify columns with the predicates
 * below.
 */
export interface FieldCode {
  readonly type: number;
  readonly metadata: readonly number[];
}

/** The SQL names of the integer and floating-point types. Each family is ordered from its narrowest type up. */
export const NUMBER_TYPE_NAMES: ReadonlyMap<number, keyof typeof INTEGER_FORMATS | 'bigint' | 'float' | 'double'> =
  new Map([
    [MYSQL_TYPE.tiny, 'tinyint'],
    [MYSQL_TYPE.short, 'smallint'],
    [MYSQL_TYPE.int24, 'mediumint'],
    [MYSQL_TYPE.long, 'int'],
    [MYSQL_TYPE.longLong, 'bigint'],
    [MYSQL_TYPE.float, 'float'],
    [MYSQL_TYPE.double, 'double'],
  ]);

export function isNumeric({ type }: FieldCode): boolean {
  return NUMBER_TYPE_NAMES.has(type) || type === MYSQL_TYPE.decimal || type === MYSQL_TYPE.year;
}

export function isEnum({ type, metadata }: FieldCode): boolean {
  return type === MYSQL_TYPE.string && metadata[0] === MYSQL_TYPE.enum;
}

export function isSet({ type, metadata }: FieldCode): boolean {
  return type === MYSQL_TYPE.string && metadata[0] === MYSQL_TYPE.set;
}

export function isEnumOrSet(code: FieldCode): boolean {
  return isEnum(code) || isSet(code);
}

/** Returns the maximum size of a value of a column for which `isText` is true. */
export function maxBytesOf({ type, metadata: [first = 0, second = 0] }: FieldCode): number {
  if (type === MYSQL_TYPE.blob) return 256 ** first - 1;
  return type === MYSQL_TYPE.varchar ? first + second * 256 : second + (((first ^ MYSQL_TYPE.string) & 0x30) << 4);
}

/** Returns whether the column is a character or binary string. */
export function isText(code: FieldCode): boolean {
  const { type } = code;
  return type === MYSQL_TYPE.varchar || type === MYSQL_TYPE.blob || (type === MYSQL_TYPE.string && !isEnumOrSet(code));
}

export type ValueWriter = (out: EventBuffer, value: NonNullable<Datum>) => void;

export interface ColumnFormat extends FieldCode {
  readonly write: ValueWriter;
}

const INTEGER_FORMATS = {
  tinyint: [MYSQL_TYPE.tiny, 1],
  smallint: [MYSQL_TYPE.short, 2],
  mediumint: [MYSQL_TYPE.int24, 3],
  int: [MYSQL_TYPE.long, 4],
} as const;

/** The BLOB types by the size of their length prefix, from one to four bytes. The TEXT types are like them. */
export const BLOB_TYPE_NAMES = ['tinyblob', 'blob', 'mediumblob', 'longblob'];

export const TWO_24 = 2 ** 24;
/** Added to TIME and DATETIME values, so that their bytes sort like the values. */
export const TIME_OFFSET = 0x80_0000;
export const DATETIME_OFFSET = 0x80_0000_0000;

/** Returns the format of a column. `declared` is set for types that are stored as plain bytes (VECTOR and geometry). */
export function columnFormat(type: FieldType, declared?: string): ColumnFormat {
  if (declared !== undefined)
    return lengthPrefixedFormat(declared === 'vector' ? MYSQL_TYPE.blob : MYSQL_TYPE.geometry);
  switch (type.name) {
    case 'tinyint':
    case 'smallint':
    case 'mediumint':
    case 'int': {
      const [code, size] = INTEGER_FORMATS[type.name];
      return { type: code, metadata: [], write: integerWriter(size) };
    }
    case 'bigint':
      return { type: MYSQL_TYPE.longLong, metadata: [], write: (out, value) => void out.u64(value as number | bigint) };
    case 'year':
      return {
        type: MYSQL_TYPE.year,
        metadata: [],
        write: (out, value) => void out.u8(Math.max(0, (value as number) - 1900)),
      };
    case 'float':
      return { type: MYSQL_TYPE.float, metadata: [4], write: (out, value) => void out.f32(value as number) };
    case 'double':
      return { type: MYSQL_TYPE.double, metadata: [8], write: (out, value) => void out.f64(value as number) };
    case 'decimal': {
      const { length, scale } = type;
      const write: ValueWriter = (out, value) =>
        void out.binaryString(encodeDecimalBinary(value as Decimal, length, scale));
      return { type: MYSQL_TYPE.decimal, metadata: [length, scale], write };
    }
    case 'bit': {
      const size = (type.length + 7) >> 3;
      return { type: MYSQL_TYPE.bit, metadata: [type.length & 7, type.length >> 3], write: bitWriter(size) };
    }
    case 'date':
      return { type: MYSQL_TYPE.date, metadata: [], write: writeDate };
    case 'datetime':
      return { type: MYSQL_TYPE.datetime, metadata: [type.scale], write: datetimeWriter(type.scale) };
    case 'timestamp':
      return { type: MYSQL_TYPE.timestamp, metadata: [type.scale], write: timestampWriter(type.scale) };
    case 'time':
      return { type: MYSQL_TYPE.time, metadata: [type.scale], write: timeWriter(type.scale) };
    case 'char':
    case 'binary':
      return fixedLengthStringFormat(type);
    case 'varchar':
    case 'varbinary': {
      const maxBytes = type.length * type.charset.maxBytes;
      const metadata = [maxBytes & 255, maxBytes >> 8];
      return { type: MYSQL_TYPE.varchar, metadata, write: textWriter(type, maxBytes > 255 ? 2 : 1) };
    }
    case 'tinytext':
    case 'text':
    case 'mediumtext':
    case 'longtext':
    case 'tinyblob':
    case 'blob':
    case 'mediumblob':
    case 'longblob': {
      const size = BLOB_TYPE_NAMES.indexOf(type.name.replace('text', 'blob')) + 1;
      return { type: MYSQL_TYPE.blob, metadata: [size], write: textWriter(type, size) };
    }
    case 'enum': {
      const size = type.elements.length > 255 ? 2 : 1;
      return { type: MYSQL_TYPE.string, metadata: [MYSQL_TYPE.enum, size], write: integerWriter(size) };
    }
    case 'set': {
      const bytes = (type.elements.length + 7) >> 3;
      const size = bytes > 4 ? 8 : bytes;
      const write: ValueWriter =
        size === 8 ? (out, value) => void out.u64(value as number | bigint) : integerWriter(size);
      return { type: MYSQL_TYPE.string, metadata: [MYSQL_TYPE.set, size], write };
    }
    case 'json':
      return {
        type: MYSQL_TYPE.json,
        metadata: [4],
        write: (out, value) => void out.sizedBytes(encodeMysqlJson(value as Json), 4),
      };
    case 'null':
      throw new TypeError('a column cannot have type NULL');
    default:
      return assertNever(type.name);
  }
}

function lengthPrefixedFormat(type: number): ColumnFormat {
  return { type, metadata: [4], write: (out, value) => void out.sizedBytes(value as Uint8Array, 4) };
}

/** Negative values are written in two's complement. */
function integerWriter(size: number): ValueWriter {
  if (size === 1) return (out, value) => void out.u8((value as number) & 255);
  if (size === 2) return (out, value) => void out.u16(value as number);
  if (size === 3) return (out, value) => void out.u24(value as number);
  return (out, value) => void out.u32(value as number);
}

function bitWriter(size: number): ValueWriter {
  return (out, value) => {
    if (typeof value === 'number') out.uintBe(value, size);
    else
      for (let shift = (size - 1) * 8; shift >= 0; shift -= 8)
        out.u8(Number(((value as bigint) >> BigInt(shift)) & 255n));
  };
}

// ---- text and bytes -----------------------------------------------------------------------------------------------------

/** Returns the format of CHAR and BINARY, whose trailing padding is not written. */
function fixedLengthStringFormat(type: FieldType): ColumnFormat {
  const maxBytes = type.length * type.charset.maxBytes;
  const metadata = [MYSQL_TYPE.string ^ ((maxBytes & 0x300) >> 4), maxBytes & 255];
  const lengthBytes = maxBytes > 255 ? 2 : 1;
  const write = textWriter(type, lengthBytes);
  if (type.class !== 'bytes') return { type: MYSQL_TYPE.string, metadata, write };
  const writeStripped: ValueWriter = (out, value) => {
    const bytes = value as Uint8Array;
    let end = bytes.length;
    while (end > 0 && bytes[end - 1] === 0) end--;
    out.sizedBytes(end === bytes.length ? bytes : bytes.subarray(0, end), lengthBytes);
  };
  return { type: MYSQL_TYPE.string, metadata, write: writeStripped };
}

function textWriter({ class: kind, charset }: FieldType, lengthBytes: number): ValueWriter {
  if (kind === 'bytes') return (out, value) => void out.sizedBytes(value as Uint8Array, lengthBytes);
  const isUtf8 = charset.name === 'utf8mb4' || charset.name === 'utf8mb3';
  if (isUtf8) return (out, value) => void out.sizedText(value as string, lengthBytes);
  return (out, value) => void out.sizedBytes(charset.encode(value as string), lengthBytes);
}

// ---- dates and times ----------------------------------------------------------------------------------------------------

function writeDate(out: EventBuffer, value: NonNullable<Datum>): void {
  const { year, month, day } = value as DateTime;
  out.u24(day | (month << 5) | (year << 9));
}

function datetimeWriter(scale: number): ValueWriter {
  return (out, value) => {
    const { date, micros } = value as DateTime;
    out.uintBe(DATETIME_OFFSET + date * 0x2_0000 + packTimeOfDay(micros), 5);
    writeFraction(out, micros % MICROS_PER_SECOND, scale);
  };
}

function timestampWriter(scale: number): ValueWriter {
  return (out, value) => {
    const micros = (value as DateTime).isZero ? 0 : (value as DateTime).toEpochMicros();
    out.uintBe(Math.floor(micros / MICROS_PER_SECOND), 4);
    writeFraction(out, micros % MICROS_PER_SECOND, scale);
  };
}

function timeWriter(scale: number): ValueWriter {
  return (out, value) => {
    const micros = value as number;
    const magnitude = Math.abs(micros);
    const packed = packTimeOfDay(magnitude) * TWO_24 + (magnitude % MICROS_PER_SECOND);
    const signed = micros < 0 ? -packed : packed;
    if (scale > 4) out.uintBe(signed + TIME_OFFSET * TWO_24, 6);
    else {
      out.uintBe(Math.floor(signed / TWO_24) + TIME_OFFSET, 3);
      writeFraction(out, signed % TWO_24, scale);
    }
  };
}

/** Writes fractional seconds, two decimal digits per byte. The fraction of a negative TIME is negative too. */
function writeFraction(out: EventBuffer, micros: number, scale: number): void {
  if (scale === 0) return;
  if (scale <= 2) out.u8((micros / 10_000) & 255);
  else if (scale <= 4) out.uintBe((micros / 100) & 0xffff, 2);
  else out.uintBe(micros, 3);
}
