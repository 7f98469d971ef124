/**
 * Parameters of COM_STMT_EXECUTE: a NULL bitmap, types (sent with the first execution and whenever they change), values.
 * A parameter that came through COM_STMT_SEND_LONG_DATA takes no space among the values.
 */

import {
  type Charset,
  DateTime,
  type Datum,
  Decimal,
  type FieldType,
  fieldTypes,
  MICROS_PER_DAY,
  MICROS_PER_HOUR,
  MICROS_PER_MINUTE,
  MICROS_PER_SECOND,
} from '../../../../engine/index.ts';
import type { BoundParameter } from '../session-port.ts';
import { WireType } from '../wire/constants.ts';
import { MalformedPacketError, type PayloadReader } from '../wire/payload-reader.ts';

const UNSIGNED_FLAG = 0x80;

/** As sent: two bytes for each parameter, its code and its flags. */
export type ParameterTypes = Uint8Array;

export interface ParameterSet {
  /** Undefined until the client sends types. It may omit them while every value is NULL. */
  readonly types: ParameterTypes | undefined;
  readonly values: readonly BoundParameter[];
}

const NO_PARAMETERS: ParameterSet = { types: undefined, values: [] };
const NULL_PARAMETER: BoundParameter = { value: null, type: fieldTypes.null() };

const BIGINT = fieldTypes.bigint();
const UNSIGNED_BIGINT = fieldTypes.bigint({ unsigned: true });
const DOUBLE = fieldTypes.double();
const DATE = fieldTypes.date();
const DATETIME = fieldTypes.datetime(6);
const TIME = fieldTypes.time(6);
const BINARY = fieldTypes.longblob();

/**
 * `types` are those of the previous execution, and `charset` is the client's. Throws MalformedPacketError, including
 * for a non-NULL value whose type was never sent.
 */
export function readParameters(
  reader: PayloadReader,
  count: number,
  types: ParameterTypes | undefined,
  longData: ReadonlyMap<number, readonly Buffer[]> | undefined,
  charset: Charset,
): ParameterSet {
  if (count === 0) return NO_PARAMETERS;
  const nullsAt = reader.skip((count + 7) >> 3);
  const newTypes = reader.u8() === 1;
  const bound = newTypes ? new Uint8Array(reader.bytes(2 * count)) : types;
  const values: BoundParameter[] = [];
  for (let i = 0; i < count; i++) {
    const long = longData?.get(i);
    if (long === undefined && reader.isBitSet(nullsAt, i)) {
      values.push(NULL_PARAMETER);
      continue;
    }
    if (bound === undefined) throw new MalformedPacketError('a parameter value was sent without a type');
    const code = bound[2 * i]!;
    if (long !== undefined) values.push(longDataParameter(Buffer.concat(long), code, charset));
    else values.push(readValue(reader, code, (bound[2 * i + 1]! & UNSIGNED_FLAG) !== 0, charset));
  }
  return { types: bound, values };
}

function readValue(reader: PayloadReader, code: number, unsigned: boolean, charset: Charset): BoundParameter {
  switch (code) {
    case WireType.TINY:
      return integerParameter(unsigned ? reader.u8() : reader.i8(), unsigned);
    case WireType.SHORT:
    case WireType.YEAR:
      return integerParameter(unsigned ? reader.u16() : reader.i16(), unsigned);
    case WireType.LONG:
    case WireType.INT24:
      return integerParameter(unsigned ? reader.u32() : reader.i32(), unsigned);
    case WireType.LONGLONG:
      return integerParameter(reader.int64(unsigned), unsigned);
    case WireType.FLOAT:
      return { value: finiteOrZero(reader.float()), type: DOUBLE };
    case WireType.DOUBLE:
      return { value: finiteOrZero(reader.double()), type: DOUBLE };
    case WireType.DATE:
      return { value: readDateTime(reader), type: DATE };
    case WireType.DATETIME:
    case WireType.TIMESTAMP:
      return { value: readDateTime(reader), type: DATETIME };
    case WireType.TIME:
      return { value: readTime(reader), type: TIME };
    case WireType.NULL:
      return NULL_PARAMETER;
    case WireType.DECIMAL:
    case WireType.NEWDECIMAL:
      return decimalParameter(reader.lenencBytes());
    default:
      return longDataParameter(reader.lenencBytes(), code, charset);
  }
}

function integerParameter(value: number | bigint, unsigned: boolean): BoundParameter {
  return { value, type: unsigned ? UNSIGNED_BIGINT : BIGINT };
}

/** NaN and infinities have no SQL value; MySQL reads them as 0. */
function finiteOrZero(value: number): number {
  return Number.isFinite(value) ? value : 0;
}

function decimalParameter(bytes: Buffer): BoundParameter {
  const value = Decimal.parse(bytes.toString('latin1')) ?? Decimal.zero;
  return { value, type: fieldTypes.decimal(Math.max(value.integerDigits + value.scale, 1), value.scale) };
}

function isBlob(code: number): boolean {
  return code >= WireType.TINY_BLOB && code <= WireType.BLOB;
}

/**
 * Decodes a string in the client's character set. It stays binary if it was sent as a BLOB or is invalid in that set.
 */
function longDataParameter(bytes: Buffer, code: number, charset: Charset): BoundParameter {
  const text = isBlob(code) ? undefined : charset.decode(bytes);
  return text === undefined ? boundBytes(new Uint8Array(bytes)) : boundText(text);
}

export function boundBytes(value: Uint8Array): BoundParameter {
  return { value, type: BINARY };
}

export function boundText(value: string): BoundParameter {
  return { value, type: textType(value.length) };
}

/** String types by length, one object per power of two: plans are cached by parameter types. */
const textTypeCache: FieldType[] = [];

function textType(length: number): FieldType {
  const size = length === 0 ? 0 : 32 - Math.clz32(length - 1 || 1);
  return (textTypeCache[size] ??= fieldTypes.varchar(2 ** size));
}

function readDateTime(reader: PayloadReader): Datum {
  const length = reader.u8();
  if (length === 0) return DateTime.zero;
  if (length !== 4 && length !== 7 && length !== 11)
    throw new MalformedPacketError(`a date parameter has an invalid length of ${length} bytes`);
  const year = reader.u16();
  const month = reader.u8();
  const day = reader.u8();
  const hour = length > 4 ? reader.u8() : 0;
  const minute = length > 4 ? reader.u8() : 0;
  const second = length > 4 ? reader.u8() : 0;
  const micros = length > 7 ? reader.u32() : 0;
  const inRange =
    year <= 9999 && month <= 12 && day <= 31 && hour < 24 && minute < 60 && second < 60 && micros < MICROS_PER_SECOND;
  return inRange ? DateTime.of(year, month, day, hour, minute, second, micros) : DateTime.zero;
}

function readTime(reader: PayloadReader): Datum {
  const length = reader.u8();
  if (length === 0) return 0;
  if (length !== 8 && length !== 12)
    throw new MalformedPacketError(`a time parameter has an invalid length of ${length} bytes`);
  const negative = reader.u8() !== 0;
  const micros =
    reader.u32() * MICROS_PER_DAY +
    reader.u8() * MICROS_PER_HOUR +
    reader.u8() * MICROS_PER_MINUTE +
    reader.u8() * MICROS_PER_SECOND +
    (length > 8 ? reader.u32() : 0);
  return negative ? -micros : micros;
}
