/**
 * CHECKSUM TABLE as MySQL computes it: the sum of the CRC-32 of every row in MySQL's in-memory record format. Tables
 * with equal rows therefore have equal checksums in Shoal and MySQL, regardless of row order.
 */

import { crc32 } from 'node:zlib';
import {
  type ColumnInfo,
  DateTime,
  type Datum,
  Decimal,
  encodeDecimalBinary,
  type FieldType,
  type Json,
  type TableInfo,
} from '../../../engine/index.ts';

type Image = (value: NonNullable<Datum>) => Uint8Array;

const MICROS_PER_SECOND = 1_000_000;
const TWO_24 = 2 ** 24;
/** Added to TIME and DATETIME values, so that their bytes sort in value order. */
const TIME_OFFSET = 0x80_0000;
const DATETIME_OFFSET = 0x80_0000_0000;
const INTEGER_BYTES: Readonly<Record<string, number>> = { tinyint: 1, smallint: 2, mediumint: 3, int: 4, bigint: 8 };
const NO_BYTES = new Uint8Array(0);
/** The variable-length types. In a row without them, MySQL reserves the first NULL bit as a "row exists" flag. */
const VARIABLE = new Set(['varchar', 'varbinary', 'json']);

export class RecordChecksum {
  readonly #columns: readonly { readonly column: ColumnInfo; readonly image: Image; readonly absent: Uint8Array }[];
  readonly #isFixed: boolean;
  readonly #nullBytes: number;
  #sum = 0;

  constructor(table: TableInfo) {
    const columns = table.columns.filter(
      ({ state, isIndexExpression }) => state === 'public' && isIndexExpression !== true,
    );
    this.#columns = columns.map((column) => {
      const image = imageOf(column.type, column.declaredType);
      return { column, image, absent: absentImage(column, image) };
    });
    this.#isFixed = columns.every(({ type, declaredType }) => declaredType === undefined && isFixed(type));
    const nullable = columns.filter(({ type }) => type.nullable).length;
    this.#nullBytes = (nullable + (this.#isFixed ? 1 : 0) + 7) >> 3;
  }

  /** `row[i]` is the value of table column i, a TIMESTAMP in UTC. */
  add(row: readonly Datum[]): void {
    let crc = this.#nullBytes === 0 ? 0 : crc32(this.#nullBits(row));
    for (const { column, image, absent } of this.#columns) {
      const value = row[column.offset] ?? null;
      crc = crc32(value === null ? absent : image(value), crc);
    }
    this.#sum = (this.#sum + crc) % 2 ** 32;
  }

  get value(): number {
    return this.#sum;
  }

  /** Returns the NULL bitmap. Unused bits are set. */
  #nullBits(row: readonly Datum[]): Uint8Array {
    const bits = new Uint8Array(this.#nullBytes);
    let at = 0;
    const put = (isSet: boolean): void => {
      if (isSet) bits[at >> 3] = (bits[at >> 3] as number) | (1 << (at & 7));
      at++;
    };
    if (this.#isFixed) put(true);
    for (const { column } of this.#columns) if (column.type.nullable) put((row[column.offset] ?? null) === null);
    while (at < 8 * this.#nullBytes) put(true);
    return bits;
  }
}

function isFixed({ name }: FieldType): boolean {
  return !VARIABLE.has(name) && !/text$|blob$/.test(name);
}

/** Returns the bytes that represent NULL: the column's default, or else the type's zero value. */
function absentImage({ type, default: usual }: ColumnInfo, image: Image): Uint8Array {
  if (type.name === 'json') return Buffer.from('null');
  if (!isFixed(type)) return NO_BYTES;
  if (usual.kind === 'value' && usual.value !== null) return image(usual.value);
  switch (type.name) {
    case 'char':
      return image('');
    case 'binary':
      return new Uint8Array(type.length);
    case 'decimal':
      return image(Decimal.zero);
    case 'datetime':
      return image(DateTime.zero);
    case 'time':
    case 'bit':
      return image(0);
    default:
      return new Uint8Array(sizeOf(type));
  }
}

function sizeOf(type: FieldType): number {
  const integer = INTEGER_BYTES[type.name];
  if (integer !== undefined) return integer;
  const fraction = (type.scale + 1) >> 1;
  switch (type.name) {
    case 'year':
      return 1;
    case 'date':
      return 3;
    case 'float':
      return 4;
    case 'double':
      return 8;
    case 'time':
      return 3 + fraction;
    case 'timestamp':
      return 4 + fraction;
    case 'datetime':
      return 5 + fraction;
    case 'enum':
      return enumBytes(type);
    case 'set':
      return setBytes(type);
    case 'decimal':
      return decimalBytes(type.length - type.scale) + decimalBytes(type.scale);
    default:
      return 0;
  }
}

/** Nine digits take four bytes. */
function decimalBytes(digits: number): number {
  return 4 * Math.floor(digits / 9) + (((digits % 9) + 1) >> 1);
}

function enumBytes({ elements }: FieldType): number {
  return elements.length > 255 ? 2 : 1;
}

function setBytes({ elements }: FieldType): number {
  const bytes = (elements.length + 7) >> 3;
  return bytes > 4 ? 8 : bytes;
}

/** `declared` is set for types that are stored as plain bytes. */
function imageOf(type: FieldType, declared: string | undefined): Image {
  if (declared !== undefined) return (value) => value as Uint8Array;
  const integer = INTEGER_BYTES[type.name];
  if (integer !== undefined) return (value) => littleEndian(value as number | bigint, integer);
  switch (type.name) {
    case 'year':
      return (value) => Uint8Array.of(Math.max(0, (value as number) - 1900));
    case 'float':
      return (value) => new Uint8Array(Float32Array.of(value as number).buffer);
    case 'double':
      return (value) => new Uint8Array(Float64Array.of(value as number).buffer);
    case 'decimal':
      return (value) => Buffer.from(encodeDecimalBinary(value as Decimal, type.length, type.scale), 'latin1');
    case 'bit':
      return (value) => littleEndian(value as number | bigint, (type.length + 7) >> 3).reverse();
    case 'date':
      return (value) => {
        const { year, month, day } = value as DateTime;
        return littleEndian(day | (month << 5) | (year << 9), 3);
      };
    case 'datetime':
      return (value) => {
        const { date, micros } = value as DateTime;
        const packed = DATETIME_OFFSET + date * 0x2_0000 + packClock(micros);
        return Buffer.concat([bigEndian(packed, 5), fraction(micros % MICROS_PER_SECOND, type.scale)]);
      };
    case 'timestamp':
      return (value) => {
        const micros = (value as DateTime).isZero ? 0 : (value as DateTime).toEpochMicros();
        const seconds = bigEndian(Math.floor(micros / MICROS_PER_SECOND), 4);
        return Buffer.concat([seconds, fraction(micros % MICROS_PER_SECOND, type.scale)]);
      };
    case 'time':
      return (value) => timeImage(value as number, type.scale);
    case 'enum':
      return (value) => littleEndian(value as number, enumBytes(type));
    case 'set':
      return (value) => littleEndian(value as number | bigint, setBytes(type));
    case 'json':
      return (value) => Buffer.from((value as Json).toString());
    case 'char':
      return (value) => padded(textBytes(type, value), type.length * type.charset.maxBytes, 0x20);
    case 'binary':
      return (value) => padded(value as Uint8Array, type.length, 0);
    default:
      return (value) => textBytes(type, value);
  }
}

function textBytes({ class: kind, charset }: FieldType, value: NonNullable<Datum>): Uint8Array {
  return kind === 'bytes' ? (value as Uint8Array) : charset.encode(value as string);
}

function padded(bytes: Uint8Array, length: number, filler: number): Uint8Array {
  if (bytes.length >= length) return bytes;
  const whole = new Uint8Array(length).fill(filler, bytes.length);
  whole.set(bytes);
  return whole;
}

/** Negative values are encoded in two's complement. */
function littleEndian(value: number | bigint, size: number): Uint8Array {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64LE(BigInt.asUintN(64, BigInt(value)));
  return bytes.subarray(0, size);
}

function bigEndian(value: number, size: number): Uint8Array {
  const bytes = Buffer.alloc(8);
  bytes.writeBigUInt64BE(BigInt.asUintN(64, BigInt(value)));
  return bytes.subarray(8 - size);
}

function timeImage(micros: number, scale: number): Uint8Array {
  const magnitude = Math.abs(micros);
  const packed = packClock(magnitude) * TWO_24 + (magnitude % MICROS_PER_SECOND);
  const signed = micros < 0 ? -packed : packed;
  if (scale > 4) return bigEndian(signed + TIME_OFFSET * TWO_24, 6);
  return Buffer.concat([bigEndian(Math.floor(signed / TWO_24) + TIME_OFFSET, 3), fraction(signed % TWO_24, scale)]);
}

/** hour << 12 | minute << 6 | second */
function packClock(micros: number): number {
  const seconds = Math.floor(micros / MICROS_PER_SECOND);
  const minutes = Math.floor(seconds / 60);
  return (Math.floor(minutes / 60) << 12) | ((minutes % 60) << 6) | (seconds % 60);
}

/** Encodes fractional seconds with two digits per byte. The fraction of a negative time is negative too. */
function fraction(micros: number, scale: number): Uint8Array {
  if (scale === 0) return NO_BYTES;
  if (scale <= 2) return bigEndian(Math.trunc(micros / 10_000), 1);
  return scale <= 4 ? bigEndian(Math.trunc(micros / 100), 2) : bigEndian(micros, 3);
}
