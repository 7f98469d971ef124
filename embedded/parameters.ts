/** Converts JavaScript values to statement parameters. A value that would lose its meaning is a TypeError. */

import { canonicalInt, Decimal, fieldTypes, localTimeAt, type TimeZone } from '../engine/index.ts';
import { type BoundParameter, boundBytes, boundText } from '../sql/index.ts';
import { ArgumentError } from './errors.ts';

const BIGINT = fieldTypes.bigint();
const UNSIGNED_BIGINT = fieldTypes.bigint({ unsigned: true });
const DECIMAL = fieldTypes.decimal(65, 0);
const DOUBLE = fieldTypes.double();
const DATETIME = fieldTypes.datetime(3);
const NULL: BoundParameter = { value: null, type: fieldTypes.null() };
const DECIMAL_LIMIT = 10n ** BigInt(DECIMAL.length);
/** This is MySQL's limit. It also ends the recursion in a cyclic object. */
const MAX_JSON_DEPTH = 100;
const ISO_INSTANT = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{1,3})?(Z|[+-]\d\d:\d\d)$/;

/** A copy of the caller's value. A date stays an instant until the session's time zone is known. */
export type CapturedParameter = BoundParameter | { readonly epochMs: number };

export function bindInZone(values: readonly CapturedParameter[], zone: TimeZone): BoundParameter[] {
  return values.map((captured) => {
    if (!('epochMs' in captured)) return captured;
    const value = localTimeAt(captured.epochMs * 1000, zone);
    if (value === undefined) throw invalidValue('a Date outside the years 0 to 9999');
    return { value, type: DATETIME };
  });
}

/** The inverse of `captureParameter`. */
export function plainValueOf(captured: CapturedParameter): unknown {
  if ('epochMs' in captured) return new Date(captured.epochMs);
  return captured.value instanceof Decimal ? BigInt(String(captured.value)) : captured.value;
}

function invalidValue(what: string): ArgumentError {
  return new ArgumentError(`${what} is not a valid SQL value; pass null for NULL`);
}

/** Throws TypeError if the value has no SQL equivalent. */
export function captureParameter(value: unknown): CapturedParameter {
  switch (typeof value) {
    case 'string':
      return boundText(value);
    case 'number':
      if (!Number.isFinite(value)) throw invalidValue(String(value));
      return { value, type: Number.isSafeInteger(value) ? BIGINT : DOUBLE };
    case 'bigint':
      return bigintParameter(value);
    case 'boolean':
      return { value: Number(value), type: BIGINT };
    case 'object':
      return value === null ? NULL : objectParameter(value);
    default:
      throw invalidValue(typeof value);
  }
}

function integerTypeOf(value: bigint): BoundParameter['type'] | undefined {
  if (BigInt.asIntN(64, value) === value) return BIGINT;
  return BigInt.asUintN(64, value) === value ? UNSIGNED_BIGINT : undefined;
}

function bigintParameter(value: bigint): BoundParameter {
  const type = integerTypeOf(value);
  if (type !== undefined) return { value: canonicalInt(value), type };
  if (value >= DECIMAL_LIMIT || -value >= DECIMAL_LIMIT)
    throw new ArgumentError(`a bigint of more than ${DECIMAL.length} digits is not a valid SQL value`);
  return { value: Decimal.fromInt(value), type: DECIMAL };
}

/**
 * Returns a value's built-in type. `instanceof` fails here, because fake timers replace Date and Jest runs tests in
 * another realm.
 */
export function builtInTypeOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice('[object '.length, -1);
}

function objectParameter(value: object): CapturedParameter {
  if (ArrayBuffer.isView(value))
    return boundBytes(new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice());
  const kind = builtInTypeOf(value);
  if (kind === 'ArrayBuffer' || kind === 'SharedArrayBuffer')
    return boundBytes(new Uint8Array(value as ArrayBuffer).slice());
  if (kind === 'Date') return instantParameter((value as Date).getTime());
  const plain = unwrapped(value, '');
  // This is how Day.js, Luxon and Moment serialize their dates.
  if (kind !== 'String' && typeof plain === 'string' && ISO_INSTANT.test(plain))
    return instantParameter(Date.parse(plain));
  return typeof plain === 'object' && plain !== null ? boundText(containerJson(plain, 1)) : captureParameter(plain);
}

function instantParameter(epochMs: number): CapturedParameter {
  if (Number.isNaN(epochMs)) throw invalidValue('an invalid Date');
  return { epochMs };
}

/** Applies `toJSON` and unboxes primitives, as JSON.stringify does. */
function unwrapped(value: unknown, key: string): unknown {
  if ((typeof value !== 'object' && typeof value !== 'bigint') || value === null) return value;
  const { toJSON } = value as { readonly toJSON?: unknown };
  if (typeof toJSON !== 'function')
    return /^(String|Number|Boolean|BigInt)$/.test(builtInTypeOf(value)) ? value.valueOf() : value;
  const plain: unknown = toJSON.call(value, key);
  if (plain === null && Number.isNaN(value.valueOf())) throw invalidValue('an invalid Date');
  return plain;
}

/** Returns undefined for what JSON omits. Unlike JSON.stringify, it writes bigints and does not turn NaN into null. */
function memberJson(member: unknown, key: string, depth: number): string | undefined {
  const value = unwrapped(member, key);
  if (typeof value === 'object' && value !== null) return containerJson(value, depth + 1);
  if (typeof value === 'number' && !Number.isFinite(value)) throw invalidValue(String(value));
  if (typeof value !== 'bigint') return JSON.stringify(value);
  if (integerTypeOf(value) === undefined) throw new ArgumentError('JSON cannot hold a bigint of more than 64 bits');
  return String(value);
}

function containerJson(value: object, depth: number): string {
  if (depth > MAX_JSON_DEPTH)
    throw new ArgumentError(`a JSON value is circular, or has more than ${MAX_JSON_DEPTH} levels`);
  if (Array.isArray(value))
    return `[${Array.from(value, (item, i) => memberJson(item, String(i), depth) ?? 'null').join(',')}]`;
  if ((JSON as { isRawJSON?(value: unknown): boolean }).isRawJSON?.(value)) return JSON.stringify(value);
  rejectOpaque(value);
  const members = Object.entries(value).flatMap(([key, member]) => {
    const json = memberJson(member, key, depth);
    return json === undefined ? [] : [`${JSON.stringify(key)}:${json}`];
  });
  return `{${members.join(',')}}`;
}

/** Throws for an object whose contents are not in its properties, such as a Map or a class with private fields. */
function rejectOpaque(value: object): void {
  if ('toSqlString' in value && typeof value.toSqlString === 'function')
    throw new ArgumentError('a parameter cannot be SQL text, so toSqlString is not supported');
  const kind = builtInTypeOf(value);
  const prototype: unknown = Object.getPrototypeOf(value);
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null;
  if (!/^(Map|Set|Promise|Error|Blob|File)$/.test(kind) && (isPlain || Object.keys(value).length > 0)) return;
  const name = kind === 'Object' ? 'an instance without public fields' : kind;
  throw new ArgumentError(`${name} is not a valid SQL or JSON value; convert it to a plain object, an array or bytes`);
}
