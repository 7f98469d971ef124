/**
 * Maps MySQL types to Arrow types, and builds Arrow columns. Invalid dates (0000-00-00, 2024-02-00) cannot be
 * represented and become NULL. A TIME may exceed a day, so it is a duration.
 */

import type { DataType } from 'apache-arrow';
import {
  type DateTime,
  type Datum,
  type Decimal,
  type FieldType,
  FLOAT_BYTES,
  unpackVector,
  valueFormatterOf,
} from '../../../engine/index.ts';

export type Arrow = typeof import('apache-arrow');
export type ArrowData = ReturnType<Arrow['makeData']>;

export interface ArrowColumn {
  readonly type: DataType;
  data(values: readonly Datum[]): ArrowData;
}

type Value = Exclude<Datum, null>;

const MICROS_PER_DAY = 86_400_000_000n;
/** The precision that fits in 128 bits. MySQL's DECIMAL has up to 65 digits. */
const MAX_DECIMAL128_DIGITS = 38;

export function arrowColumn(arrow: Arrow, type: FieldType): ArrowColumn {
  switch (type.class) {
    case 'int':
      return integerColumn(arrow, type);
    case 'real':
      return type.name === 'float'
        ? numberColumn(arrow, new arrow.Float32(), Float32Array)
        : numberColumn(arrow, new arrow.Float64(), Float64Array);
    case 'decimal':
      return decimalColumn(arrow, type);
    case 'datetime':
      return type.name === 'date' ? dateColumn(arrow) : timestampColumn(arrow);
    case 'time':
      return int64Column(arrow, new arrow.DurationMicrosecond(), (value) => BigInt(value as number));
    case 'bytes':
      if (type.vector !== undefined) return vectorColumn(arrow);
      return stringOrBinaryColumn(arrow, new arrow.Binary(), (value) => value as Uint8Array);
    case 'null':
      return { type: new arrow.Null(), data: ({ length }) => arrow.makeData({ type: new arrow.Null(), length }) };
    default: {
      const textOf = valueFormatterOf(type);
      return stringOrBinaryColumn(arrow, new arrow.Utf8(), (value) => Buffer.from(textOf(value), 'utf8'));
    }
  }
}

function integerColumn(arrow: Arrow, { name, unsigned }: FieldType): ArrowColumn {
  switch (name) {
    case 'tinyint':
      return unsigned
        ? numberColumn(arrow, new arrow.Uint8(), Uint8Array)
        : numberColumn(arrow, new arrow.Int8(), Int8Array);
    case 'smallint':
    case 'year':
      return unsigned
        ? numberColumn(arrow, new arrow.Uint16(), Uint16Array)
        : numberColumn(arrow, new arrow.Int16(), Int16Array);
    case 'mediumint':
    case 'int':
      return unsigned
        ? numberColumn(arrow, new arrow.Uint32(), Uint32Array)
        : numberColumn(arrow, new arrow.Int32(), Int32Array);
    default:
      return int64Column(arrow, unsigned ? new arrow.Uint64() : new arrow.Int64(), (value) => BigInt(value as number));
  }
}

/** Arrow's validity bitmap: bit i is set if row i is not NULL. */
class ValidityBitmap {
  readonly nullBitmap: Uint8Array;
  nullCount: number;

  constructor(rows: number) {
    this.nullBitmap = new Uint8Array(Math.ceil(rows / 64) * 8);
    this.nullCount = rows;
  }

  set(row: number): void {
    this.nullBitmap[row >> 3]! |= 1 << (row & 7);
    this.nullCount--;
  }
}

function numberColumn(
  arrow: Arrow,
  type: DataType,
  NumberArray: new (length: number) => Record<number, number | bigint>,
  numberOf: (value: Value) => number | bigint | undefined = Number,
): ArrowColumn {
  return {
    type,
    data: (values) => {
      const data = new NumberArray(values.length);
      const presence = new ValidityBitmap(values.length);
      for (let row = 0; row < values.length; row++) {
        const value = values[row] ?? null;
        const number = value === null ? undefined : numberOf(value);
        if (number === undefined) continue;
        data[row] = number;
        presence.set(row);
      }
      return arrow.makeData({ type, length: values.length, data, ...presence } as never);
    },
  };
}

function int64Column(arrow: Arrow, type: DataType, longOf: (value: Value) => bigint | undefined): ArrowColumn {
  return numberColumn(arrow, type, type instanceof arrow.Uint64 ? BigUint64Array : BigInt64Array, longOf);
}

function dateColumn(arrow: Arrow): ArrowColumn {
  return numberColumn(arrow, new arrow.DateDay(), Int32Array, (value) => (value as DateTime).epochDay);
}

function timestampColumn(arrow: Arrow): ArrowColumn {
  return int64Column(arrow, new arrow.TimestampMicrosecond(), (value) => {
    const { epochDay, micros } = value as DateTime;
    return epochDay === undefined ? undefined : BigInt(epochDay) * MICROS_PER_DAY + BigInt(micros);
  });
}

function decimalColumn(arrow: Arrow, { length: digits, scale }: FieldType): ArrowColumn {
  const isShort = digits <= MAX_DECIMAL128_DIGITS;
  const type = new arrow.Decimal(scale, digits, isShort ? 128 : 256);
  const words = isShort ? 2 : 4;
  return {
    type,
    data: (values) => {
      const data = new BigInt64Array(values.length * words);
      const presence = new ValidityBitmap(values.length);
      for (let row = 0; row < values.length; row++) {
        const value = values[row] ?? null;
        if (value === null) continue;
        let rest = BigInt((value as Decimal).round(scale).coefficient);
        for (let word = 0; word < words; word++) {
          data[row * words + word] = rest;
          rest >>= 64n;
        }
        presence.set(row);
      }
      return arrow.makeData({ type, length: values.length, data: new Uint32Array(data.buffer), ...presence } as never);
    },
  };
}

/** A list of floats has the layout of a binary column, with offsets that count elements instead of bytes. */
function vectorColumn(arrow: Arrow): ArrowColumn {
  const element = new arrow.Float32();
  const type = new arrow.List(new arrow.Field('item', element, true));
  const packed = stringOrBinaryColumn(arrow, new arrow.Binary(), (value) => value as Uint8Array);
  return {
    type,
    data: (values) => {
      const { length, nullBitmap, nullCount, valueOffsets: byteOffsets, values: bytes } = packed.data(values);
      const valueOffsets = (byteOffsets as Int32Array).map((offset) => offset / FLOAT_BYTES);
      const child = arrow.makeData({ type: element, data: unpackVector(bytes as Uint8Array) });
      return arrow.makeData({ type, length, nullBitmap, nullCount, valueOffsets, child } as never);
    },
  };
}

function stringOrBinaryColumn(arrow: Arrow, type: DataType, bytesOf: (value: Value) => Uint8Array): ArrowColumn {
  return {
    type,
    data: (values) => {
      const valueOffsets = new Int32Array(values.length + 1);
      const presence = new ValidityBitmap(values.length);
      const parts: Uint8Array[] = [];
      let end = 0;
      for (let row = 0; row < values.length; row++) {
        const value = values[row] ?? null;
        if (value !== null) {
          const bytes = bytesOf(value);
          parts.push(bytes);
          end += bytes.length;
          presence.set(row);
        }
        valueOffsets[row + 1] = end;
      }
      const data = Buffer.concat(parts, end);
      return arrow.makeData({ type, length: values.length, valueOffsets, data, ...presence } as never);
    },
  };
}
