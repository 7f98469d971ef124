/**
 * Converts SQL values to JavaScript values as mysql2 does: DECIMAL as a string, dates as Date, and JSON as the parsed
 * value. Integers outside the safe range become bigint, so that they are never rounded.
 */

import {
  type DateTime,
  type Datum,
  type FieldType,
  instantOf,
  type Json,
  type TimeZone,
  unpackVector,
  valueFormatterOf,
} from '../engine/index.ts';

/** A stored point has an SRID (4 bytes), a byte order (1), a type (4), and two little-endian doubles. */
const POINT = { typeAt: 5, type: 1, xAt: 9, yAt: 17, bytes: 25 };

export type JsValueConverter = (value: Exclude<Datum, null>) => unknown;

/** Returns the function that converts a column's values to JavaScript values. */
export function jsValueConverter(type: FieldType, zone: TimeZone): JsValueConverter {
  const textOf = valueFormatterOf(type);
  switch (type.class) {
    case 'int':
      return type.name === 'bit' && type.inDigits !== true
        ? (value) => Buffer.from(textOf(value), 'latin1')
        : (value) => value;
    case 'real':
      // The text of a FLOAT lacks the digits that widening it to a double would add.
      return type.name === 'float' ? (value) => Number(textOf(value)) : (value) => value;
    case 'bytes':
      if (type.vector !== undefined) return (value) => unpackVector(value as Uint8Array);
      if (type.geometry !== undefined) return (value) => withCoordinates(Buffer.from(value as Uint8Array));
      return type.charset.name === 'binary' ? (value) => Buffer.from(value as Uint8Array) : textOf;
    case 'datetime':
      return (value) => dateOf(value as DateTime, zone);
    case 'json':
      return (value) => JSON.parse(String(value as Json));
    default:
      return textOf;
  }
}

/** Returns an invalid Date for a value with a zero part, such as 0000-00-00 or 2024-02-00. */
function dateOf(value: DateTime, zone: TimeZone): Date {
  const { year, month, day } = value;
  if (month === 0 || day === 0) return new Date(Number.NaN);
  if (value.repeatSeconds > 0) return new Date(Math.floor(instantOf(value, zone) / 1000));
  const midnight = new Date(0).setUTCFullYear(year, month - 1, day);
  return new Date(Math.floor(zone.toUtcMicros(midnight * 1000 + value.micros) / 1000));
}

/** A geometry is its bytes, which are valid as a parameter. This adds mysql2's `x` and `y` to those of a point. */
export function withCoordinates(bytes: Buffer): Buffer {
  if (bytes.length !== POINT.bytes || bytes.readUInt32LE(POINT.typeAt) !== POINT.type) return bytes;
  return Object.defineProperties(bytes, {
    x: { value: bytes.readDoubleLE(POINT.xAt) },
    y: { value: bytes.readDoubleLE(POINT.yAt) },
  });
}
