/**
 * Encodes one SQL value in a key, as a type flag and a memcomparable payload (TiDB's codec). NULL sorts first. A
 * descending index part is the same bytes inverted, including the flag, which exactly reverses the order.
 *
 * A string is written as UTF-8 if its collation compares bytes or is the `_bin` collation of a Unicode character set
 * (without trailing spaces under PAD SPACE). Otherwise its sort key is written, from which the string cannot be
 * recovered. TIMESTAMP values must be in UTC.
 */

import {
  AssertionError,
  type Decoded,
  decodeBytes,
  decodeDouble,
  decodeInt64,
  decodeUint64PreferNumber,
  encodeBytes,
  encodeDouble,
  encodeInt64,
  encodeUint64,
  encodeUint64Halves,
  invertBytes,
  readWord,
  skipBytes,
} from '../../base/index.ts';
import { DateTime } from '../types/date-time.ts';
import type { Datum } from '../types/datum.ts';
import type { Decimal } from '../types/decimal.ts';
import type { FieldType } from '../types/field-type.ts';
import { decimalBinarySize, decodeDecimalBinary, encodeDecimalBinary } from './decimal-binary.ts';
import { NANOS_PER_MICRO } from './row-format.ts';
import { binaryStringOf, binaryToText, bytesOfBinaryString, textToBinary } from './text-bytes.ts';

export const NULL_FLAG = '\x00';
export const BYTES_FLAG = '\x01';
const INT_FLAG = '\x03';
const UINT_FLAG = '\x04';
const FLOAT_FLAG = '\x05';
const DECIMAL_FLAG = '\x06';
const DURATION_FLAG = '\x07';
/** A flag and eight bytes. */
export const INT_PART_BYTES = 9;

/** Returns whether strings of this type cannot be recovered from a key, and must also be stored in the value. */
export function needsRestoredData(type: FieldType): boolean {
  return type.class === 'string' && (type.collation.padSpace || !keyPreservesString(type));
}

function keyPreservesString(type: FieldType): boolean {
  const { collation } = type;
  return collation.isBinary || (collation.name.endsWith('_bin') && collation.charset.startsWith('utf8mb'));
}

/** Returns the key bytes of a string under its collation, before memcomparable encoding. */
export function stringSortKey(text: string, type: FieldType): string {
  return type.collation.isBinary ? textToBinary(text) : type.collation.sortKey(text);
}

/** The number of the format of strings in keys. */
export const STRING_KEY_FORMAT = 2;

export function encodeKeyDatum(value: Datum, type: FieldType): string {
  if (value === null) return NULL_FLAG;
  switch (type.class) {
    case 'int':
      return type.unsigned && type.name !== 'year'
        ? UINT_FLAG + encodeUint64(value as number | bigint)
        : INT_FLAG + encodeInt64(value as number | bigint);
    case 'string':
      return BYTES_FLAG + encodeBytes(stringSortKey(value as string, type));
    case 'bytes':
      return BYTES_FLAG + encodeBytes(binaryStringOf(value as Uint8Array));
    case 'datetime': {
      const time = value as DateTime;
      return UINT_FLAG + encodeUint64Halves(time.packedHigh, time.packedLow);
    }
    case 'decimal':
      return DECIMAL_FLAG + encodeDecimalKey(value as Decimal, type);
    case 'real':
      return FLOAT_FLAG + encodeDouble(value as number);
    case 'time':
      return DURATION_FLAG + encodeInt64((value as number) * NANOS_PER_MICRO);
    case 'enum':
    case 'set':
      return UINT_FLAG + encodeUint64(value as number | bigint);
    default:
      throw new AssertionError(`a ${type.name} cannot be part of a key`);
  }
}

/** Encodes one index part in ascending or descending order. */
export function encodeKeyPart(value: Datum, type: FieldType, descending: boolean): string {
  const encoded = encodeKeyDatum(value, type);
  return descending ? invertBytes(encoded) : encoded;
}

function encodeDecimalKey(value: Decimal, type: FieldType): string {
  const precision = type.length > 0 ? type.length : 65;
  const scale = Math.max(0, type.scale);
  return String.fromCharCode(precision, scale) + encodeDecimalBinary(value, precision, scale);
}

/**
 * Decodes what `encodeKeyDatum` wrote. For a string, the result is the original only if the type needs no restored
 * data.
 */
export function decodeKeyDatum(key: string, at: number, type: FieldType): Decoded<Datum> {
  const flag = key[at];
  const body = at + 1;
  switch (flag) {
    case NULL_FLAG:
      return { value: null, end: body };
    case INT_FLAG:
      return { value: decodeInt64(key, body), end: body + 8 };
    case UINT_FLAG:
      return { value: decodeUnsigned(key, body, type), end: body + 8 };
    case FLOAT_FLAG:
      return { value: decodeDouble(key, body), end: body + 8 };
    case DURATION_FLAG:
      return { value: Number(decodeInt64(key, body)) / NANOS_PER_MICRO, end: body + 8 };
    case BYTES_FLAG: {
      const { value, end } = decodeBytes(key, body);
      return { value: type.class === 'bytes' ? bytesOfBinaryString(value) : binaryToText(value), end };
    }
    case DECIMAL_FLAG: {
      const precision = key.charCodeAt(body);
      const scale = key.charCodeAt(body + 1);
      const value = decodeDecimalBinary((index) => key.charCodeAt(index), body + 2, precision, scale);
      return { value, end: body + 2 + decimalBinarySize(precision, scale) };
    }
    default:
      throw new AssertionError(`unknown type flag ${flag?.charCodeAt(0)} in a key`);
  }
}

function decodeUnsigned(key: string, at: number, type: FieldType): Datum {
  if (type.class !== 'datetime') return decodeUint64PreferNumber(key, at);
  return DateTime.fromPacked(readWord(key, at), readWord(key, at + 4));
}

/** Decodes one index part, and returns it with its end offset in `key`. */
export function decodeKeyPart(key: string, at: number, type: FieldType, descending: boolean): Decoded<Datum> {
  if (!descending) return decodeKeyDatum(key, at, type);
  const end = skipKeyPart(key, at, true);
  return { value: decodeKeyDatum(invertBytes(key.slice(at, end)), 0, type).value, end };
}

/** Returns the end offset of the part at `at`. */
export function skipKeyPart(key: string, at: number, descending: boolean): number {
  if (descending) return at + skipKeyPart(invertBytes(key.slice(at)), 0, false);
  switch (key[at]) {
    case NULL_FLAG:
      return at + 1;
    case BYTES_FLAG:
      return skipBytes(key, at + 1);
    case DECIMAL_FLAG:
      return at + 3 + decimalBinarySize(key.charCodeAt(at + 1), key.charCodeAt(at + 2));
    case INT_FLAG:
    case UINT_FLAG:
    case FLOAT_FLAG:
    case DURATION_FLAG:
      return at + 9;
    default:
      throw new AssertionError(`unknown type flag ${key.charCodeAt(at)} in a key`);
  }
}
