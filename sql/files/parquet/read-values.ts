/**
 * Converts Parquet values to LOAD DATA fields, which are binary strings that are later converted to the column types.
 * Numbers are decoded from their physical form rather than by the library, so nothing is rounded.
 */

import { isUtf8 } from 'node:buffer';
import type { SchemaElement } from 'hyparquet';
import { parseFloat16 } from 'hyparquet/src/convert.js';
import {
  canonicalInt,
  DateTime,
  Decimal,
  type FieldType,
  fieldTypes,
  sqlErrors,
  type TimeZone,
  textFunction,
} from '../../../engine/index.ts';

/** Converts a non-null value. Returns null if MySQL has no equivalent. */
export type FieldOf = (value: unknown) => string | Uint8Array | null;

const MICROS_PER_DAY = 86_400_000_000n;
const EPOCH_DAY = DateTime.of(1970, 1, 1).dayNumber;
const UUID = /^(.{8})(.{4})(.{4})(.{4})(.{12})$/;

/** Converters from each time unit to microseconds. */
const MICROS: Readonly<Record<string, (value: bigint) => bigint>> = {
  MILLIS: (value) => value * 1000n,
  MICROS: (value) => value,
  NANOS: (value) => floor(value, 1000n),
};

function floor(value: bigint, divisor: bigint): bigint {
  const quotient = value / divisor;
  return value < 0n && quotient * divisor !== value ? quotient - 1n : quotient;
}

function bufferOf(value: unknown): Buffer {
  const bytes = value as Uint8Array;
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Strings are not always annotated, so any valid UTF-8 is treated as a string. */
function textOrBytes(value: unknown): string | Uint8Array {
  const bytes = bufferOf(value);
  return isUtf8(bytes) ? bytes.toString('latin1') : bytes;
}

/** Returns the converter for a primitive column. Throws 1235 for unsupported types. */
export function fieldOf(element: SchemaElement, zone: TimeZone): FieldOf {
  const { type, converted_type: converted, logical_type: logical, scale = 0 } = element;
  const unit = logical?.type === 'TIMESTAMP' || logical?.type === 'TIME' ? logical.unit : undefined;
  if (converted === 'DECIMAL' || logical?.type === 'DECIMAL') {
    return (value) => new Decimal(canonicalInt(unscaled(value)), scale).toString();
  }
  if (converted === 'DATE') return (value) => moment(BigInt(value as number) * MICROS_PER_DAY, fieldTypes.date());
  if (logical?.type === 'TIMESTAMP')
    return moments(MICROS[unit ?? 'MICROS']!, logical.isAdjustedToUTC ? zone : undefined);
  if (converted === 'TIMESTAMP_MILLIS') return moments(MICROS['MILLIS']!, zone);
  if (converted === 'TIMESTAMP_MICROS') return moments(MICROS['MICROS']!, zone);
  // The legacy timestamp type of Spark and Impala.
  if (type === 'INT96') return moments(MICROS['NANOS']!, zone);
  if (converted === 'TIME_MILLIS' || converted === 'TIME_MICROS' || logical?.type === 'TIME') {
    const toMicros = MICROS[unit ?? (converted === 'TIME_MILLIS' ? 'MILLIS' : 'MICROS')]!;
    const text = textFunction(fieldTypes.time(6));
    return (value) => text(Number(toMicros(BigInt(value as number | bigint))));
  }
  if (logical?.type === 'UUID') return (value) => bufferOf(value).toString('hex').replace(UUID, '$1-$2-$3-$4-$5');
  if (logical?.type === 'FLOAT16') return (value) => floatText(parseFloat16(value as Uint8Array));
  if (converted === 'INTERVAL' || converted === 'BSON' || logical?.type === 'VARIANT') {
    throw refused(element, `of type ${logical?.type ?? converted}`);
  }
  switch (type) {
    case 'BOOLEAN':
      return (value) => (value === true ? '1' : '0');
    case 'INT32':
    case 'INT64':
      return integers(element);
    case 'FLOAT':
    case 'DOUBLE':
      return floatText;
    default:
      return textOrBytes;
  }
}

/** NaN is how pandas writes a missing value. */
function floatText(value: unknown): string | null {
  return Number.isNaN(value) ? null : String(value);
}

function integers({ type, converted_type: converted, logical_type: logical }: SchemaElement): FieldOf {
  const isUnsigned = converted?.startsWith('UINT_') === true || (logical?.type === 'INTEGER' && !logical.isSigned);
  if (!isUnsigned) return String;
  return type === 'INT32'
    ? (value) => String((value as number) >>> 0)
    : (value) => String(BigInt.asUintN(64, value as bigint));
}

/** `zone` is the session's time zone if the timestamps are stored in UTC. */
function moments(toMicros: (value: bigint) => bigint, zone: TimeZone | undefined): FieldOf {
  const type = fieldTypes.datetime(6);
  return (value) => {
    const micros = toMicros(BigInt(value as number | bigint));
    const offset = zone === undefined ? 0 : zone.offsetSecondsAt(Number(micros));
    return moment(micros + BigInt(offset) * 1_000_000n, type);
  };
}

/** A date outside MySQL's range becomes a string that no date column accepts. */
function moment(micros: bigint, type: FieldType): string {
  const day = floor(micros, MICROS_PER_DAY);
  const date = DateTime.fromDayNumber(Number(day) + EPOCH_DAY, Number(micros - day * MICROS_PER_DAY));
  return date === undefined ? `day ${day} since 1970-01-01` : textFunction(type)(date);
}

/** Returns the unscaled value of a decimal. Bytes are big-endian two's complement. */
function unscaled(value: unknown): bigint {
  if (typeof value === 'bigint' || typeof value === 'number') return BigInt(value);
  const bytes = bufferOf(value);
  return bytes.length === 0 ? 0n : BigInt.asIntN(bytes.length * 8, BigInt(`0x${bytes.toString('hex')}`));
}

function refused({ name }: SchemaElement, what: string): Error {
  return sqlErrors.notSupportedYet(`column ${name} of the Parquet file, which is ${what}`);
}
