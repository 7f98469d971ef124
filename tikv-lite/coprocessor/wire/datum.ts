/**
 * The encoding of one value in a coprocessor response: a flag and a payload that is not memcomparable (TiDB's default
 * encoding of rows and constants). Integers are LEB128, and strings and bytes are length-prefixed. The reader knows the
 * type, and the flag marks NULL.
 */

import {
  AssertionError,
  type ByteReader,
  type ByteWriter,
  decodeBytes,
  decodeDouble,
  decodeInt64,
  decodeUint64,
  decodeUint64PreferNumber,
  encodeDouble,
  encodeInt64,
  encodeUint64,
} from '../../../base/index.ts';
import {
  DateTime,
  type Datum,
  type Decimal,
  decimalBinarySize,
  decodeDecimalBinary,
  decodeJson,
  encodeDecimalBinary,
  encodeJson,
  type FieldType,
  type Json,
} from '../../../engine/index.ts';

const NULL_FLAG = 0;
/** A memcomparable string, which TiKV returns as it finds it in a key. */
const BYTES_FLAG = 1;
const COMPACT_BYTES_FLAG = 2;
const INT_FLAG = 3;
const UINT_FLAG = 4;
const FLOAT_FLAG = 5;
const DECIMAL_FLAG = 6;
const DURATION_FLAG = 7;
const VARINT_FLAG = 8;
const UVARINT_FLAG = 9;
const JSON_FLAG = 10;
/** Shoal's extension: `DateTime.repeatSeconds`, followed by the packed local time. */
const DST_FOLD_TIME_FLAG = 128;
const NANOS_PER_MICRO = 1000;

export function writeDatum(writer: ByteWriter, value: Datum, type: FieldType, omitsRepeatMarks = false): void {
  if (value === null) {
    writer.u8(NULL_FLAG);
    return;
  }
  switch (type.class) {
    case 'int':
      if (type.unsigned) writer.u8(UVARINT_FLAG).uvarint(value as number | bigint);
      else writer.u8(VARINT_FLAG).varint(value as number | bigint);
      return;
    case 'enum':
    case 'set':
      writer.u8(UVARINT_FLAG).uvarint(value as number | bigint);
      return;
    case 'real':
      writer.u8(FLOAT_FLAG).binaryString(doubleBytes(value as number));
      return;
    case 'decimal':
      writer.u8(DECIMAL_FLAG).binaryString(decimalBytes(value as Decimal));
      return;
    case 'string':
      writer.u8(COMPACT_BYTES_FLAG).compactBytes(Buffer.from(value as string, 'utf8'));
      return;
    case 'bytes':
      writer.u8(COMPACT_BYTES_FLAG).compactBytes(value as Uint8Array);
      return;
    case 'datetime': {
      const time = value as DateTime;
      if (time.repeatSeconds === 0 || omitsRepeatMarks) writer.u8(UVARINT_FLAG);
      else writer.u8(DST_FOLD_TIME_FLAG).uvarint(time.repeatSeconds);
      writer.uvarint(time.toPacked());
      return;
    }
    case 'time':
      writer.u8(DURATION_FLAG).binaryString(encodeInt64(BigInt(value as number) * BigInt(NANOS_PER_MICRO)));
      return;
    case 'json':
      writer.u8(JSON_FLAG).compactBytes(encodeJson(value as Json));
      return;
    default:
      throw new AssertionError(`a coprocessor response cannot contain a value of type ${type.name}`);
  }
}

/** Encodes a double as in a key, except that negative zero is preserved. */
export function doubleBytes(value: number): string {
  return Object.is(value, -0) ? `\x7f${'\xff'.repeat(7)}` : encodeDouble(value);
}

/** Precision, scale and digits, just wide enough for the value. */
export function decimalBytes(value: Decimal): string {
  const { scale } = value;
  const precision = Math.max(1, value.integerDigits) + scale;
  return String.fromCharCode(precision, scale) + encodeDecimalBinary(value, precision, scale);
}

export function decimalFromBytes(bytes: string): Decimal {
  const precision = bytes.charCodeAt(0);
  const scale = bytes.charCodeAt(1);
  return decodeDecimalBinary((at) => bytes.charCodeAt(at), 2, precision, scale);
}

export function readDatum(reader: ByteReader, type: FieldType): Datum {
  const flag = reader.u8();
  switch (flag) {
    case NULL_FLAG:
      return null;
    case VARINT_FLAG:
      return reader.varint();
    case UVARINT_FLAG:
      return datumFromUnsigned(reader.uvarint(), type);
    case DST_FOLD_TIME_FLAG: {
      const repeatSeconds = Number(reader.uvarint());
      return DateTime.unpack(BigInt(reader.uvarint())).withRepeatSeconds(repeatSeconds);
    }
    case INT_FLAG:
      return decodeInt64(reader.binaryString(8));
    case UINT_FLAG:
      return datumFromUnsigned(decodeUint64PreferNumber(reader.binaryString(8)), type);
    case FLOAT_FLAG:
      return decodeDouble(reader.binaryString(8));
    case DURATION_FLAG:
      return Number(BigInt(decodeInt64(reader.binaryString(8))) / BigInt(NANOS_PER_MICRO));
    case BYTES_FLAG:
      return stringDatumOf(memcomparableBytes(reader), type);
    case COMPACT_BYTES_FLAG:
      return stringDatumOf(reader.compactBytes(), type);
    case DECIMAL_FLAG: {
      const [precision, scale] = [reader.u8(), reader.u8()];
      const digits = reader.binaryString(decimalBinarySize(precision, scale));
      return decodeDecimalBinary((at) => digits.charCodeAt(at), 0, precision, scale);
    }
    case JSON_FLAG:
      return decodeJson(new Uint8Array(reader.compactBytes()));
    default:
      throw new AssertionError(`unknown datum type flag ${flag}`);
  }
}

function memcomparableBytes(reader: ByteReader): Buffer {
  let groups = '';
  do groups += reader.binaryString(9);
  while (groups.endsWith('\xff'));
  return Buffer.from(decodeBytes(groups, 0).value, 'latin1');
}

/** TiKV is told that a JSON column is a binary string. */
function stringDatumOf(bytes: Buffer, type: FieldType): Datum {
  if (type.class === 'json') return decodeJson(new Uint8Array(bytes));
  return type.class === 'bytes' ? new Uint8Array(bytes) : bytes.toString('utf8');
}

function datumFromUnsigned(value: number | bigint, type: FieldType): Datum {
  return type.class === 'datetime' ? DateTime.unpack(BigInt(value)) : value;
}

/** Encodes a constant. A store that does not know the mark of a repeated time ignores the bytes after the first eight. */
export function dateTimeBytes(value: DateTime): string {
  return encodeUint64(value.toPacked()) + (value.repeatSeconds === 0 ? '' : encodeUint64(value.repeatSeconds));
}

export function dateTimeFromBytes(bytes: string): DateTime {
  return DateTime.unpack(decodeUint64(bytes)).withRepeatSeconds(bytes.length > 8 ? Number(decodeUint64(bytes, 8)) : 0);
}
