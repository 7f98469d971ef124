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
  EPOCH_DAY_NUMBER,
  type FieldType,
  fieldTypes,
  sqlErrors,
  type TimeZone,
  valueFormatterOf,
} from '../../../../engine/index.ts';

/** Converts a non-null value. Returns null if MySQL has no equivalent. */
export type FieldConverter = (value: unknown) => string | Uint8Array | null;

export interface ConversionContext {
  /** The session's time zone. */
  readonly zone: TimeZone;
  /** The type of the column that receives the values. It is undefined for a user variable. */
  readonly target: FieldType | undefined;
  /** The largest count of nanoseconds means infinity, as in DuckDB. In pandas it is a time. */
  readonly hasInfiniteNanos: boolean;
  /** Records that a value was changed, for a warning. */
  report(change: string): void;
  /** Handles a value that the column cannot hold. Throws 1264, unless the statement asks for NULL. */
  outOfRange(value: string): null;
}

export const NANOS_TRUNCATED_WARNING = 'nanoseconds were cut to microseconds';

type TimeUnit = 'MILLIS' | 'MICROS' | 'NANOS';

export const MICROS_PER_DAY = 86_400_000_000n;
/** DuckDB writes its infinite dates and timestamps as the largest integers. */
const INFINITE_MICROS = [(2n ** 31n - 1n) * MICROS_PER_DAY, 2n ** 63n - 1n];
const DATE = fieldTypes.date();
const DATETIME = fieldTypes.datetime(6);
const UUID = /^(.{8})(.{4})(.{4})(.{4})(.{12})$/;

/** YEAR and BIT give a number another meaning. */
export function isNumberColumn(type: FieldType | undefined): boolean {
  return /^(int|real|decimal)$/.test(type?.class ?? '') && type?.name !== 'year' && type?.name !== 'bit';
}

export function toMicros(value: unknown, unit: TimeUnit, { report, hasInfiniteNanos }: ConversionContext): bigint {
  const count = BigInt(value as number | bigint);
  if (unit !== 'NANOS') return unit === 'MILLIS' ? count * 1000n : count;
  if (hasInfiniteNanos && INFINITE_MICROS.includes(count < 0n ? -count : count)) return count;
  if (count % 1000n !== 0n) report(NANOS_TRUNCATED_WARNING);
  return floorDivide(count, 1000n);
}

export function floorDivide(value: bigint, divisor: bigint): bigint {
  const quotient = value / divisor;
  return value < 0n && quotient * divisor !== value ? quotient - 1n : quotient;
}

/** Strings are not always annotated, so any valid UTF-8 is treated as a string. */
function textOrBytes(value: unknown): string | Uint8Array {
  const bytes = value as Buffer;
  return isUtf8(bytes) ? bytes.toString('latin1') : bytes;
}

/** Returns the converter for a primitive column. Throws 1235 for unsupported types. */
export function fieldConverter(element: SchemaElement, conversion: ConversionContext): FieldConverter {
  const { type, converted_type: converted, logical_type: logical, scale = 0 } = element;
  const legacyUnit = converted?.endsWith('_MILLIS') === true ? 'MILLIS' : 'MICROS';
  const unit = logical?.type === 'TIMESTAMP' || logical?.type === 'TIME' ? logical.unit : legacyUnit;
  if (converted === 'DECIMAL' || logical?.type === 'DECIMAL') {
    return (value) => new Decimal(canonicalInt(unscaledDecimal(value)), scale).toString();
  }
  if (converted === 'DATE') return (value) => dateTimeText(BigInt(value as number) * MICROS_PER_DAY, DATE, conversion);
  if (logical?.type === 'TIMESTAMP' && !logical.isAdjustedToUTC)
    return (value) => dateTimeText(toMicros(value, unit, conversion), DATETIME, conversion);
  if (logical?.type === 'TIMESTAMP' || converted?.startsWith('TIMESTAMP_') === true)
    return timestampConverter(unit, conversion);
  // The legacy timestamp type of Spark and Impala.
  if (type === 'INT96') return timestampConverter('NANOS', conversion);
  if (converted === 'TIME_MILLIS' || converted === 'TIME_MICROS' || logical?.type === 'TIME') {
    const text = valueFormatterOf(fieldTypes.time(6));
    return (value) => text(Number(toMicros(value, unit, conversion)));
  }
  if (logical?.type === 'UUID') return (value) => (value as Buffer).toString('hex').replace(UUID, '$1-$2-$3-$4-$5');
  if (logical?.type === 'FLOAT16') return (value) => floatText(parseFloat16(value as Uint8Array), conversion);
  if (converted === 'BSON')
    throw sqlErrors.notSupportedYet(`column ${element.name} of the Parquet file, which is of type BSON`);
  switch (type) {
    case 'BOOLEAN':
      return (value) => (value === true ? '1' : '0');
    case 'INT32':
    case 'INT64':
      return integerConverter(element);
    case 'FLOAT':
    case 'DOUBLE':
      return (value) => floatText(value, conversion);
    default:
      return textOrBytes;
  }
}

/** NaN is how pandas writes a missing value. */
function floatText(value: unknown, { target, report, outOfRange }: ConversionContext): string | null {
  if (Number.isFinite(value)) return target?.class === 'real' && Object.is(value, -0) ? '-0' : String(value);
  if (!Number.isNaN(value)) return isNumberColumn(target) ? outOfRange(String(value)) : String(value);
  report('NaN became NULL');
  return null;
}

function integerConverter({ type, converted_type: converted, logical_type: logical }: SchemaElement): FieldConverter {
  const isUnsigned = converted?.startsWith('UINT_') === true || (logical?.type === 'INTEGER' && !logical.isSigned);
  if (!isUnsigned) return String;
  return type === 'INT32'
    ? (value) => String((value as number) >>> 0)
    : (value) => String(BigInt.asUintN(64, value as bigint));
}

/** Converts timestamps that are stored in UTC. A TIMESTAMP column gets them with their offset, because a local time can be ambiguous. */
function timestampConverter(unit: TimeUnit, conversion: ConversionContext): FieldConverter {
  const { zone, target, report } = conversion;
  if (target?.name === 'timestamp') {
    return (value) => {
      const text = dateTimeText(toMicros(value, unit, conversion), DATETIME, conversion);
      return text === null ? null : `${text}+00:00`;
    };
  }
  const change = `times in UTC were converted to the time zone ${zone.name}`;
  return (value) => {
    const micros = toMicros(value, unit, conversion);
    const offset = dateTimeAt(micros) === undefined ? 0 : zone.offsetSecondsAt(Number(micros));
    if (offset !== 0) report(change);
    return dateTimeText(micros + BigInt(offset) * 1_000_000n, DATETIME, conversion);
  };
}

function dateTimeAt(micros: bigint): DateTime | undefined {
  const day = floorDivide(micros, MICROS_PER_DAY);
  return DateTime.fromDayNumber(Number(day) + EPOCH_DAY_NUMBER, Number(micros - day * MICROS_PER_DAY));
}

/** Only a column that is not temporal takes a date outside MySQL's range. */
export function dateTimeText(
  micros: bigint,
  type: FieldType,
  { target, outOfRange }: ConversionContext,
): string | null {
  const date = dateTimeAt(micros);
  if (date !== undefined) return valueFormatterOf(type)(date);
  const text = distantDateText(micros, type);
  return target?.class === 'datetime' || target?.name === 'year' ? outOfRange(text) : text;
}

/** Returns ISO 8601's notation for any year, such as +012000-01-02. */
function distantDateText(micros: bigint, type: FieldType): string {
  if (INFINITE_MICROS.includes(micros)) return 'infinity';
  if (INFINITE_MICROS.includes(-micros)) return '-infinity';
  const millis = floorDivide(micros, 1000n);
  const date = new Date(Number(millis));
  if (Number.isNaN(date.getTime())) return `${micros} microseconds since 1970-01-01`;
  const [day = '', time] = date.toISOString().split(/[TZ]/);
  return type.name === 'date' ? day : `${day} ${time}${String(micros - millis * 1000n).padStart(3, '0')}`;
}

/** Returns the unscaled value of a decimal. Bytes are big-endian two's complement. */
function unscaledDecimal(value: unknown): bigint {
  if (typeof value === 'bigint' || typeof value === 'number') return BigInt(value);
  const bytes = value as Buffer;
  return bytes.length === 0 ? 0n : BigInt.asIntN(bytes.length * 8, BigInt(`0x${bytes.toString('hex')}`));
}
