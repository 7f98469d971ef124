/**
 * Encodes values as binary strings for INTO OUTFILE. Strings keep their own character set unless the statement
 * specifies one for the file.
 */

import {
  binaryStringOf,
  type Charset,
  type Datum,
  type FieldType,
  findCharset,
  formatBytesForError,
  isBitString,
  type SqlError,
  sqlErrors,
  validPrefixBytes,
  valueFormatterOf,
} from '../../../engine/index.ts';
import { isCharacterString } from '../../protocol/mysql/messages/column-definition.ts';
import { decimalText, realText } from '../../protocol/mysql/messages/value-text.ts';
import type { ResultColumn } from '../../statement/result.ts';

export type Warn = (error: SqlError) => void;
/** `row` is the row number, for warnings. */
export type ValueFormatter = (value: NonNullable<Datum>, row: number) => string;

/** Formats values as in the text protocol. */
function displayFormatter(type: FieldType): (value: NonNullable<Datum>) => string {
  if (type.class === 'real') return (value) => realText(value as number, type);
  if (type.class === 'decimal') return (value) => decimalText(value, type);
  return valueFormatterOf(type);
}

/**
 * Returns the encoder for a column. A binary value is truncated at its first byte that is invalid in `target`, and an
 * unrepresentable character becomes '?'. Both raise a warning.
 */
export function valueFormatter({ type, name }: ResultColumn, target: Charset | undefined, warn: Warn): ValueFormatter {
  const text = displayFormatter(type);
  const report = (bytes: Uint8Array, row: number): void =>
    warn(sqlErrors.truncatedWrongValueForField('string', formatBytesForError(bytes), name, row));
  if ((type.class === 'bytes' && type.vector === undefined) || isBitString(type)) {
    const bytes = (value: NonNullable<Datum>): Uint8Array =>
      value instanceof Uint8Array ? value : Buffer.from(text(value), 'latin1');
    if (target === undefined) return (value) => binaryStringOf(bytes(value));
    return (value, row) => {
      const all = bytes(value);
      const valid = validPrefixBytes(target, all);
      if (valid < all.length) report(all.subarray(valid), row);
      return binaryStringOf(all.subarray(0, valid));
    };
  }
  if (!isCharacterString(type) && type.class !== 'json') {
    return target === undefined ? text : (value) => binaryStringOf(target.encode(text(value)));
  }
  const own = type.class === 'json' ? (findCharset('utf8mb4') as Charset) : type.charset;
  if (target === undefined) return (value) => binaryStringOf(own.encode(text(value)));
  return (value, row) => {
    const whole = text(value);
    if (!target.canEncode(whole)) report(own.encode(firstUnencodable(whole, target)), row);
    return binaryStringOf(target.encode(whole));
  };
}

/** Returns the text from the first character that the character set cannot represent. */
function firstUnencodable(text: string, charset: Charset): string {
  let at = 0;
  for (const character of text) {
    if (!charset.canEncode(character)) break;
    at += character.length;
  }
  return text.slice(at);
}
