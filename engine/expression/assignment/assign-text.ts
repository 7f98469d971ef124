/** Assignment to character and binary string columns, with character set checks, truncation and padding. */

import { TextBuilder } from '../../../base/index.ts';
import { codeUnitBytes, padToCodeUnits } from '../../charset/charset.ts';
import { replaceUnmappedCodes } from '../../charset/unmapped-codes.ts';
import { formatBytesForError, validPrefixBytes } from '../../charset/valid-prefix.ts';
import { trimEndSpaces } from '../../charset/weighted-order.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { type FieldType, isBitString } from '../../types/field-type.ts';
import { characterCount, TEXT_BYTES } from '../../types/field-types.ts';
import { doubleTextInWidth } from '../../types/number-text.ts';
import { valueFormatterOf } from '../cast/text-of.ts';
import { takeCodePoints } from '../text/code-points.ts';
import { type Assignment, type AssignmentSite, isStrict, noteTruncation, throwOrWarn } from './site.ts';

/** Returns the capacity of a TEXT or BLOB type in bytes, or undefined for the types with a declared length. */
function byteLimit(type: FieldType): number | undefined {
  switch (type.name) {
    case 'tinytext':
    case 'tinyblob':
      return TEXT_BYTES.tiny;
    case 'text':
    case 'blob':
      return type.length > 0 ? Math.min(declaredLengthInBytes(type), TEXT_BYTES.plain) : TEXT_BYTES.plain;
    case 'mediumtext':
    case 'mediumblob':
      return TEXT_BYTES.medium;
    case 'longtext':
    case 'longblob':
      return TEXT_BYTES.long;
    default:
      return undefined;
  }
}

function declaredLengthInBytes(type: FieldType): number {
  return type.class === 'string' ? (type.length + 1) * type.charset.maxBytes : type.length;
}

export function assignText(from: FieldType, to: FieldType): Assignment {
  const bytesAllowed = byteLimit(to);
  if (from.class === 'real' && bytesAllowed === undefined)
    return (value, site) => realText(value as number, to.length, site);
  const text = from.class === 'bytes' || isBitString(from) ? undefined : valueFormatterOf(from);
  const binary = valueFormatterOf(from);
  const leavesCharset = from.charset.hasOwnCodes && from.charset !== to.charset;
  return (value, site) => {
    const given = text === undefined ? decodeInColumnCharset(binary(value), to, site) : text(value);
    const whole = leavesCharset ? replaceUnmappedCodes(given, from.charset) : given;
    const { replaced, firstMissing } = fitToCharset(whole, to);
    const kept = bytesAllowed === undefined ? firstCharacters(replaced, to) : firstBytes(replaced, to, bytesAllowed);
    // Only the first problem of a string is reported.
    if (firstMissing < kept.length) reportMissingCharacter(whole.slice(firstMissing), from, site);
    else if (kept.length < replaced.length) reportTruncation(replaced.slice(kept.length), to, site);
    return to.name === 'char' ? trimEndSpaces(kept) : kept;
  };
}

/** A double is printed with fewer digits until it fits the column. */
function realText(value: number, width: number, site: AssignmentSite): string {
  const { text, overflows } = doubleTextInWidth(value, width);
  if (overflows) reportTooLong(site);
  return text.slice(0, width);
}

/** Decodes a binary string in the character set of the column. */
function decodeInColumnCharset(binary: string, to: FieldType, site: AssignmentSite): string {
  const bytes = padToCodeUnits(Buffer.from(binary, 'latin1'), to.charset);
  const text = to.charset.decodeExactly(bytes);
  if (text !== undefined) return text;
  const valid = validPrefixBytes(to.charset, bytes);
  const prefix = to.charset.decode(bytes.subarray(0, valid)) ?? '';
  // Bytes beyond the column's length are only too many. The appended character makes the caller report that.
  if (byteLimit(to) === undefined && characterCount(prefix) >= to.length) return `${prefix}?`;
  reportBadString(bytes.subarray(valid), site);
  return prefix;
}

/**
 * Handles string values that arrive as bytes, because a client or a file sent invalid text. Binary columns store them
 * whole, and other columns only up to the first invalid byte.
 */
export function withBinaryInput(from: FieldType, to: FieldType, ofText: Assignment): Assignment {
  if (to.class === 'bytes') return ofText;
  return (value, site) => {
    if (!(value instanceof Uint8Array)) return ofText(value, site);
    const valid = validPrefixBytes(from.charset, value);
    if (to.class === 'string') reportBadString(value.subarray(valid), site);
    return ofText(from.charset.decode(value.subarray(0, valid)) ?? '', site);
  };
}

/** Replaces the characters that the column's character set lacks with '?'. `firstMissing` is the offset of the first. */
function fitToCharset(
  text: string,
  { charset }: FieldType,
): { readonly replaced: string; readonly firstMissing: number } {
  let firstMissing = text.length;
  if (charset.name === 'utf8mb4' || charset.canEncode(text)) return { replaced: text, firstMissing };
  const result = new TextBuilder();
  let at = 0;
  for (const character of text) {
    const fits = charset.canEncode(character);
    if (!fits) firstMissing = Math.min(firstMissing, at);
    result.add(fits ? character : '?');
    at += character.length;
  }
  return { replaced: result.toString(), firstMissing };
}

/** The message shows the bytes of `rest` in the character set of the source. */
function reportMissingCharacter(rest: string, from: FieldType, site: AssignmentSite): void {
  if (from.class === 'string' && from.charset.canEncode(rest))
    reportBadString(from.charset.encode(rest), site, codeUnitBytes(from.charset) > 1);
  else reportBadString(Buffer.from(rest), site);
}

function reportBadString(bytes: Uint8Array, site: AssignmentSite, isWide = false): void {
  const shown = formatBytesForError(bytes, isWide);
  throwOrWarn(site, sqlErrors.truncatedWrongValueForField('string', shown, site.column.name, site.row));
}

function firstCharacters(value: string, { length }: FieldType): string {
  return value.length <= length || characterCount(value) <= length ? value : takeCodePoints(value, length);
}

function firstBytes(value: string, to: FieldType, limit: number): string {
  if (value.length * to.charset.maxBytes <= limit || to.charset.encode(value).length <= limit) return value;
  let kept = to.charset.decode(to.charset.encode(value).subarray(0, limit));
  for (let end = limit - 1; kept === undefined && end > limit - 4; end--) {
    kept = to.charset.decode(to.charset.encode(value).subarray(0, end));
  }
  return kept ?? '';
}

/**
 * Reports a truncation. Losing only white space gives a note, or nothing for CHAR. Anything else is an error in strict mode
 * and warning 1265 otherwise.
 */
function reportTruncation(lost: string, to: FieldType, site: AssignmentSite): void {
  const spaces = codeUnitBytes(to.charset) === 1 ? /^[ \t-\r]*$/ : /^ *$/;
  if (!spaces.test(lost)) reportTooLong(site);
  else if (to.name !== 'char') noteTruncation(site);
}

function reportTooLong(site: AssignmentSite): void {
  const error = isStrict(site.context) ? sqlErrors.dataTooLong : sqlErrors.warnDataTruncated;
  throwOrWarn(site, error(site.column.name, site.row));
}

export function assignBytes(from: FieldType, to: FieldType): Assignment {
  const limit = byteLimit(to) ?? to.length;
  const isFitted = from.class === 'real' && byteLimit(to) === undefined;
  const text = valueFormatterOf(from);
  const bytesOf = (value: Parameters<Assignment>[0]): Uint8Array => {
    if (value instanceof Uint8Array) return value;
    if (from.class === 'json') return Buffer.from(text(value), 'utf8');
    return isBitString(from) ? Buffer.from(text(value), 'latin1') : from.charset.encode(text(value));
  };
  return (value, site) => {
    let bytes = isFitted ? Buffer.from(realText(value as number, limit, site)) : bytesOf(value);
    if (bytes.length > limit) {
      reportTooLong(site);
      bytes = bytes.slice(0, limit);
    }
    if (to.name !== 'binary' || bytes.length === limit) return bytes;
    const padded = new Uint8Array(limit);
    padded.set(bytes);
    return padded;
  };
}
