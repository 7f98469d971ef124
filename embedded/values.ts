/**
 * Converts between SQL and JavaScript values as mysql2 does: DECIMAL as a string, dates as Date, and JSON as the parsed
 * value. Integers outside the safe range become bigint, so that they are never rounded.
 */

import {
  canonicalInt,
  type DateTime,
  type Datum,
  type FieldType,
  fieldTypes,
  instantOf,
  type Json,
  localTimeAt,
  type TimeZone,
  unpackVector,
  valueFormatterOf,
} from '../engine/index.ts';
import { type BoundParameter, boundBytes, boundText } from '../sql/index.ts';
import { ArgumentError } from './errors.ts';

const BIGINT = fieldTypes.bigint();
const UNSIGNED_BIGINT = fieldTypes.bigint({ unsigned: true });
const DOUBLE = fieldTypes.double();
const DATETIME = fieldTypes.datetime(3);
const NULL: BoundParameter = { value: null, type: fieldTypes.null() };
const MAX_SIGNED = 2n ** 63n - 1n;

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
      return (value) => value;
    case 'bytes':
      if (type.vector !== undefined) return (value) => unpackVector(value as Uint8Array);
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

/** Converts a JavaScript value to a statement parameter. Throws TypeError if it has no SQL equivalent. */
export function parameterOf(value: unknown, zone: TimeZone): BoundParameter {
  switch (typeof value) {
    case 'string':
      return boundText(value);
    case 'number':
      if (!Number.isFinite(value)) throw new ArgumentError(`${value} is not a valid SQL value; pass null for NULL`);
      return { value, type: Number.isSafeInteger(value) ? BIGINT : DOUBLE };
    case 'bigint':
      return { value: canonicalInt(value), type: value > MAX_SIGNED ? UNSIGNED_BIGINT : BIGINT };
    case 'boolean':
      return { value: Number(value), type: BIGINT };
    case 'object':
      return value === null ? NULL : objectParameter(value, zone);
    default:
      throw new ArgumentError(`${typeof value} is not a valid SQL value; pass null for NULL`);
  }
}

/**
 * Returns an object's built-in type. `instanceof` fails here, because fake timers replace Date and Jest runs tests in
 * another realm.
 */
function objectTypeName(value: object): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

/** Throws TypeError for a Map, Set, Promise, Blob or the like, which JSON.stringify would turn into `{}`. */
function rejectUnserializable(_name: string, value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  const kind = objectTypeName(value);
  const isOpaque = /^(Map|Set|Promise|Error|Blob|File)$/.test(kind) || Object.keys(value).length === 0;
  if (!isOpaque || /^(Object|Array|String|Number|Boolean)$/.test(kind)) return value;
  throw new ArgumentError(`${kind} is not a valid SQL or JSON value; convert it to a plain object, an array or bytes`);
}

function objectParameter(value: object, zone: TimeZone): BoundParameter {
  if (ArrayBuffer.isView(value))
    return boundBytes(new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice());
  const kind = objectTypeName(value);
  if (kind === 'ArrayBuffer' || kind === 'SharedArrayBuffer')
    return boundBytes(new Uint8Array(value as ArrayBuffer).slice());
  if (kind !== 'Date') return boundText(JSON.stringify(value, rejectUnserializable));
  const micros = (value as Date).getTime() * 1000;
  const date = Number.isNaN(micros) ? undefined : localTimeAt(micros, zone);
  if (date === undefined) throw new ArgumentError('an invalid Date is not a valid SQL value; pass null for NULL');
  return { value: date, type: DATETIME };
}
