/** Assignment to BIT, YEAR, ENUM and SET columns, with MySQL's conversions and warnings. */

import { padToCodeUnits } from '../../charset/charset.ts';
import { trimEndSpaces } from '../../charset/weighted-order.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { DateTime } from '../../types/date-time.ts';
import { canonicalInt, type Datum, type NonNullDatum } from '../../types/datum.ts';
import { Decimal, parseDecimalPrefix } from '../../types/decimal.ts';
import type { FieldType } from '../../types/field-type.ts';
import { findMember } from '../../types/members.ts';
import { restIsSpace } from '../../types/number-parse.ts';
import { intOfBytes } from '../cast/cast.ts';
import { valueFormatterOf } from '../cast/text-of.ts';
import { currentLocalDate } from './assign-temporal.ts';
import { type Assignment, type AssignmentSite, formatValueForError, throwOrWarn } from './site.ts';

/** Strings are read as big-endian bit strings, and numbers as their two's complement. */
export function assignBit(from: FieldType): Assignment {
  const bitsOf = bitValueConverter(from);
  return (value, site) => {
    const { length } = site.column.type;
    const bits = bitsOf(value);
    const isBelowZero = from.class === 'decimal' && (value as Decimal).sign < 0;
    if (bits >> BigInt(length) === 0n && !isBelowZero) return canonicalInt(bits);
    const { name } = site.column;
    const isUnsigned = from.class !== 'decimal' || (!isBelowZero && bits >> 64n === 0n);
    const error = site.context.sqlMode.strict && isUnsigned ? sqlErrors.dataTooLong : sqlErrors.warnDataOutOfRange;
    throwOrWarn(site, error(name, site.row));
    return isBelowZero ? 0 : canonicalInt((1n << BigInt(length)) - 1n);
  };
}

function bitValueConverter(from: FieldType): (value: NonNullDatum) => bigint {
  if (from.class === 'string' || from.class === 'bytes' || from.class === 'json') {
    const text = valueFormatterOf(from);
    return (value) => {
      const bytes = value instanceof Uint8Array ? value : Buffer.from(text(value), 'utf8');
      const first = bytes.findIndex((byte) => byte !== 0);
      // Nine significant bytes already overflow every BIT column.
      return first < 0 ? 0n : BigInt(intOfBytes(bytes.subarray(first, first + 9)));
    };
  }
  return (value) => {
    const whole = integerOf(value);
    return whole < 0n ? BigInt.asUintN(64, whole) : whole;
  };
}

/**
 * Converts a numeric or temporal value to an integer. Decimals are rounded half away from zero, and floats are
 * truncated.
 */
function integerOf(value: NonNullDatum): bigint {
  return value instanceof Decimal ? value.toBigInt() : truncateToInteger(value);
}

/** Like `integerOf`, but truncates decimals too. */
function truncateToInteger(value: NonNullDatum): bigint {
  if (value instanceof Decimal) return value.truncate(0).toBigInt();
  if (value instanceof DateTime) return BigInt(value.toNumber());
  if (typeof value === 'bigint') return value;
  return typeof value === 'number' ? saturateToBigint(Math.trunc(value)) : 0n;
}

function saturateToBigint(whole: number): bigint {
  if (whole >= 2 ** 63) return 0x7fff_ffff_ffff_ffffn;
  return whole < -(2 ** 63) ? -(2n ** 63n) : BigInt(whole);
}

const FIRST_YEAR = 1901;
const LAST_YEAR = 2155;

export function assignYear(from: FieldType, isHexLiteral: boolean): Assignment {
  switch (from.class) {
    case 'datetime':
      return (value, site) => yearInRange((value as DateTime).year, false, site) ?? 0;
    case 'time':
      return (_value, site) => currentLocalDate(site.context).year;
    case 'bytes':
      if (isHexLiteral) return (value, site) => yearInRange(Number(intOfBytes(value as Uint8Array)), false, site) ?? 0;
      break;
    case 'int':
    case 'enum':
    case 'set':
    case 'real':
      return (value, site) => yearInRange((value as number) < 0 ? -1 : Number(integerOf(value)), false, site) ?? 0;
    case 'decimal':
      return (value, site) => {
        const number = value as Decimal;
        return yearInRange(number.sign < 0 ? -1 : Number(number.toBigInt()), false, site) ?? 0;
      };
    case 'json':
    case 'null':
    case 'string':
      break;
  }
  const text = valueFormatterOf(from);
  return (value, site) => yearOfText(text(value), (given) => formatValueForError(value, given), site);
}

/**
 * Expands two-digit years, with 70 as the pivot. A zero means 2000 in a string other than '0000', and 0000 as a number.
 * Returns undefined for a year out of range.
 */
function yearInRange(year: number, zeroIs2000: boolean, site: AssignmentSite): number | undefined {
  if (year < 0 || (year >= 100 && year < FIRST_YEAR) || year > LAST_YEAR) {
    throwOrWarn(site, sqlErrors.warnDataOutOfRange(site.column.name, site.row));
    return undefined;
  }
  if (year >= 100 || (year === 0 && !zeroIs2000)) return year;
  return year < 70 ? year + 2000 : year + 1900;
}

function yearOfText(text: string, show: (text: string) => string, site: AssignmentSite): Datum {
  const { value, length } = parseDecimalPrefix(text);
  const { name } = site.column;
  if (value === undefined) {
    throwOrWarn(site, sqlErrors.truncatedWrongValueForField('integer', show(text), name, site.row));
    return 0;
  }
  const year = yearInRange(value.round(0).toNumber(), text.trim().length !== 4, site);
  if (year !== undefined && !restIsSpace(text, length)) reportDataTruncated(site);
  return year ?? 0;
}

/** A string that may stand for the index of an ENUM member or the bits of a SET. */
const UNSIGNED_INTEGER_PATTERN = /^ *(\+?\d+|-0+)$/;
/** MySQL reads a string that names no member of a SET as a number, unless it is longer than this. */
const MAX_SET_NUMBER_LENGTH = 21;
/** The same limit for an ENUM. */
const MAX_ENUM_NUMBER_LENGTH = 5;

/**
 * Matches members under the column's collation, ignoring trailing spaces. A numeric string that matches no member is
 * used as an index.
 */
export function assignEnum(from: FieldType, to: FieldType): Assignment {
  const byText = from.class === 'string' || from.class === 'bytes' || from.class === 'enum' || from.class === 'set';
  if (!byText && from.class !== 'json' && from.class !== 'datetime' && from.class !== 'time') {
    return (value, site) => checkedEnumIndex(truncateToInteger(value), to, site);
  }
  const text = enumOrSetTextConverter(from, to);
  return (value, site) => {
    if (value === 0 && from.class === 'enum') return 0;
    const given = trimEndSpaces(text(value));
    const index = findEnumOrSetMember(given, to);
    if (index > 0) return index;
    if (given.length <= MAX_ENUM_NUMBER_LENGTH && UNSIGNED_INTEGER_PATTERN.test(given))
      return BigInt(given) === 0n ? 0 : checkedEnumIndex(BigInt(given), to, site);
    reportDataTruncated(site);
    return 0;
  };
}

/** Stands in for undecodable bytes, and matches no member. */
const REPLACEMENT_CHARACTER = '\ufffd';

/** Converts the value to the column's character set, in which a character that the set lacks becomes a question mark. */
function enumOrSetTextConverter(from: FieldType, to: FieldType): (value: NonNullDatum) => string {
  const { charset } = to;
  if (from.class === 'bytes')
    return (value) => charset.decode(padToCodeUnits(value as Uint8Array, charset)) ?? REPLACEMENT_CHARACTER;
  const textOf = valueFormatterOf(from);
  return (value) => {
    const text = textOf(value);
    return charset.canEncode(text) ? text : (charset.decode(charset.encode(text)) ?? REPLACEMENT_CHARACTER);
  };
}

function checkedEnumIndex(index: bigint, to: FieldType, site: AssignmentSite): Datum {
  if (index > 0n && index <= BigInt(to.elements.length)) return Number(index);
  reportDataTruncated(site);
  return 0;
}

function reportDataTruncated(site: AssignmentSite): void {
  throwOrWarn(site, sqlErrors.warnDataTruncated(site.column.name, site.row));
}

/** Returns the 1-based index of a member, or 0 if there is none. */
function findEnumOrSetMember(text: string, { elements, collation }: FieldType): number {
  return findMember(elements, text) || findMember(elements, text, collation);
}

export function assignSet(from: FieldType, to: FieldType): Assignment {
  const all = (1n << BigInt(to.elements.length)) - 1n;
  const fit = (mask: bigint, site: AssignmentSite): Datum => {
    if (mask <= all) return canonicalInt(mask);
    reportDataTruncated(site);
    return canonicalInt(mask & all);
  };
  if (from.class === 'int' || from.class === 'decimal' || from.class === 'real') {
    return (value, site) => {
      const whole = truncateToInteger(value);
      const bits = BigInt.asUintN(64, whole);
      const isInRange = whole === bits || whole === BigInt.asIntN(64, whole);
      return fit(isInRange ? bits : (1n << 64n) | (whole < 0n ? 0n : all), site);
    };
  }
  const text = enumOrSetTextConverter(from, to);
  return (value, site) => {
    const given = text(value);
    if (given === '') return 0;
    const members = trimEndSpaces(given);
    const { mask, unknown } = members === '' ? { mask: 0n, unknown: false } : parseSetMask(members, to);
    if (mask === 0n && given.length <= MAX_SET_NUMBER_LENGTH) {
      if (UNSIGNED_INTEGER_PATTERN.test(given) && BigInt(given) <= all) return canonicalInt(BigInt(given));
      reportDataTruncated(site);
      return 0;
    }
    if (unknown) reportDataTruncated(site);
    return canonicalInt(mask);
  };
}

function parseSetMask(text: string, type: FieldType): { readonly mask: bigint; readonly unknown: boolean } {
  let mask = 0n;
  let unknown = false;
  for (const part of text.split(',')) {
    const index = findEnumOrSetMember(part, type);
    if (index > 0) mask |= 1n << BigInt(index - 1);
    else unknown = true;
  }
  return { mask, unknown };
}
