/** Assignment to integer, DECIMAL and floating-point columns, with MySQL's rounding, clamping and warnings. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import type { DateTime } from '../../types/date-time.ts';
import { canonicalInt, type Datum, type NonNullDatum } from '../../types/datum.ts';
import { Decimal, parseDecimalPrefix } from '../../types/decimal.ts';
import type { FieldType } from '../../types/field-type.ts';
import { INTEGER_BYTES, type IntegerName, UNSPECIFIED_SCALE } from '../../types/field-types.ts';
import type { Json } from '../../types/json.ts';
import { DOUBLE_PREFIX, restIsSpace } from '../../types/number-parse.ts';
import { correctlyRoundedPower } from '../../types/power.ts';
import { timeToNumber } from '../../types/time-value.ts';
import { intOfBytes, temporalToDecimal } from '../cast/cast.ts';
import { decimalOfJsonNumber } from '../cast/json-cast.ts';
import { roundHalfEven } from '../cast/number-text.ts';
import { fitTimeFraction } from '../cast/temporal-cast.ts';
import { valueFormatterOf } from '../cast/text-of.ts';
import {
  type Assignment,
  type AssignmentSite,
  formatValueForError,
  isStrict,
  noteTruncation,
  throwOrWarn,
} from './site.ts';

const MAX_FLOAT = 3.4028234663852886e38;

/** Returns the smallest and largest value of an integer type. */
export function integerRange(type: FieldType): { readonly min: number | bigint; readonly max: number | bigint } {
  const bits = BigInt(INTEGER_BYTES[type.name as IntegerName] * 8);
  if (type.unsigned) return { min: 0, max: canonicalInt((1n << bits) - 1n) };
  return { min: canonicalInt(-(1n << (bits - 1n))), max: canonicalInt((1n << (bits - 1n)) - 1n) };
}

export function assignInt(from: FieldType, to: FieldType, isHexLiteral: boolean): Assignment {
  const { min, max } = integerRange(to);
  const clamp = (value: number | bigint, site: AssignmentSite): Datum => {
    if (value >= min && value <= max) return value;
    throwOrWarn(site, sqlErrors.warnDataOutOfRange(site.column.name, site.row));
    return value < min ? min : max;
  };
  if (isHexLiteral) return (value, site) => clamp(intOfBytes(value as Uint8Array), site);
  switch (from.class) {
    case 'int':
    case 'enum':
    case 'set':
      return (value, site) => clamp(value as number | bigint, site);
    case 'real':
      return (value, site) => clamp(integerOfReal(value as number), site);
    case 'string':
    case 'bytes': {
      const text = valueFormatterOf(from);
      return (value, site) => {
        const given = text(value);
        const { value: number, length } = parseDecimalPrefix(given);
        if (number === undefined) return reportInvalidNumber('integer', formatValueForError(value, given), site, 0);
        const whole = clamp(number.round(0).coefficient, site);
        if (whole === number.round(0).coefficient && !restIsSpace(given, length)) {
          throwOrWarn(site, sqlErrors.warnDataTruncated(site.column.name, site.row));
        }
        return whole;
      };
    }
    // Rounding carries into the minutes: 10:10:59.5 becomes 101100.
    case 'time':
      return (value, site) => clamp(timeToNumber(fitTimeFraction(site.context, value as number, 0)), site);
    case 'datetime':
      if (from.name === 'date') return (value, site) => clamp((value as DateTime).toDateNumber(), site);
      return (value, site) => {
        const time = value as DateTime;
        const rounded = site.context.sqlMode.timeTruncateFractional ? time.truncateTo(0) : time.roundTo(0);
        return clamp((rounded ?? time).toNumber(), site);
      };
    default: {
      const exact = decimalConverter(from);
      return (value, site) => {
        const root = from.class === 'json' ? (value as Json).root : undefined;
        if (typeof root === 'number') return clamp(integerOfReal(root), site);
        const number = exact(value, site);
        const whole = number.round(0).coefficient;
        return clamp(to.unsigned && whole === 0 && number.sign < 0 ? -1 : whole, site);
      };
    }
  }
}

/** Rounds half to even. A double beyond 64 bits becomes an integer outside the range of every column. */
function integerOfReal(value: number): number | bigint {
  const whole = roundHalfEven(value);
  return Number.isSafeInteger(whole) ? whole + 0 : BigInt(whole);
}

/** Reports error 1366 and returns `zero`, which is stored instead. */
function reportInvalidNumber(kind: string, text: string, site: AssignmentSite, zero: Datum): Datum {
  throwOrWarn(site, sqlErrors.truncatedWrongValueForField(kind, text, site.column.name, site.row));
  return zero;
}

/** Returns a function that converts numeric, temporal and JSON values to exact decimals. */
function decimalConverter(from: FieldType): (value: NonNullDatum, site: AssignmentSite) => Decimal {
  switch (from.class) {
    case 'decimal':
      return (value) => value as Decimal;
    case 'real':
      return (value) => Decimal.fromDouble(value as number);
    case 'datetime':
    case 'time':
      return temporalToDecimal(from);
    case 'json':
      return jsonNumber;
    default:
      return (value) => Decimal.fromInt(value as number | bigint);
  }
}

function jsonNumber(value: NonNullDatum, site: AssignmentSite): Decimal {
  const { root } = value as Json;
  const isParsed = typeof root === 'string' && (site.column.type.class !== 'int' || /^\s*[+-]?\d+$/.test(root));
  const number = isParsed ? Decimal.parse(root.trimStart()) : decimalOfJsonNumber(root);
  if (number !== undefined) return number;
  const { name, type } = site.column;
  const target = type.class === 'int' ? 'INTEGER' : type.class === 'decimal' ? 'DECIMAL' : 'DOUBLE';
  throwOrWarn(site, sqlErrors.invalidJsonValueForCast(target, name, site.row));
  if (typeof root !== 'string') return Decimal.zero;
  // As in CAST, a string counts up to the first character that does not belong to the number.
  const prefix = type.class === 'int' ? (/^\s*[+-]?\d+/.exec(root)?.[0] ?? '') : root;
  return parseDecimalPrefix(prefix).value ?? Decimal.zero;
}

export function assignDecimal(from: FieldType, to: FieldType, isHexLiteral: boolean): Assignment {
  const precision = to.length;
  const { scale } = to;
  const fit = (value: Decimal, site: AssignmentSite): Datum => {
    const rounded = value.round(scale);
    if (to.unsigned && value.sign < 0) {
      throwOrWarn(site, sqlErrors.warnDataOutOfRange(site.column.name, site.row));
      return Decimal.zero.round(scale);
    }
    if (rounded.integerDigits > precision - scale) {
      throwOrWarn(site, sqlErrors.warnDataOutOfRange(site.column.name, site.row));
      return Decimal.limit(precision, scale, value.sign < 0);
    }
    if (value.scale > scale && rounded.compare(value) !== 0) {
      noteTruncation(site);
    }
    return rounded;
  };
  if (isHexLiteral) return (value, site) => fit(Decimal.fromInt(intOfBytes(value as Uint8Array)), site);
  if (from.class === 'string' || from.class === 'bytes') {
    const text = valueFormatterOf(from);
    return (value, site) => {
      const given = text(value);
      const { value: number, length } = parseDecimalPrefix(given);
      if (number === undefined)
        return reportInvalidNumber('decimal', formatValueForError(value, given), site, Decimal.zero.round(scale));
      if (!restIsSpace(given, length)) {
        if (isStrict(site.context)) reportInvalidNumber('decimal', formatValueForError(value, given), site, null);
        noteTruncation(site);
      }
      return fit(number, site);
    };
  }
  const exact = decimalConverter(from);
  return (value, site) => {
    const number = exact(value, site);
    // A tiny double has become zero before it is rounded to the column's scale.
    if (from.class === 'real' && value !== 0 && number.sign === 0) noteTruncation(site);
    return fit(number, site);
  };
}

export function assignReal(from: FieldType, to: FieldType, isHexLiteral: boolean): Assignment {
  const limit = maxRealValue(to);
  const scaled = to.scale < UNSPECIFIED_SCALE;
  const fit = (value: number, site: AssignmentSite): Datum => {
    const rounded = scaled ? roundReal(value, to.scale) : value;
    if ((to.unsigned && rounded < 0) || Math.abs(rounded) > limit) {
      throwOrWarn(site, sqlErrors.warnDataOutOfRange(site.column.name, site.row));
      if (rounded < 0) return to.unsigned ? 0 : -limit;
      return limit;
    }
    return to.name === 'float' ? Math.fround(rounded) : rounded;
  };
  if (isHexLiteral) return (value, site) => fit(Number(intOfBytes(value as Uint8Array)), site);
  switch (from.class) {
    case 'int':
    case 'enum':
    case 'set':
      return (value, site) => fit(Number(value), site);
    case 'real':
      return (value, site) => fit(value as number, site);
    case 'string':
    case 'bytes': {
      const text = valueFormatterOf(from);
      return (value, site) => fit(realOfText(text(value), site), site);
    }
    default: {
      const exact = decimalConverter(from);
      return (value, site) => {
        // A DECIMAL has too few digits for a tiny double.
        const root = from.class === 'json' ? (value as Json).root : undefined;
        return fit(typeof root === 'number' ? root + 0 : exact(value, site).toNumber(), site);
      };
    }
  }
}

function maxRealValue(type: FieldType): number {
  const widest = type.name === 'float' ? MAX_FLOAT : Number.MAX_VALUE;
  if (type.scale >= UNSPECIFIED_SCALE) return widest;
  return Math.min(widest, Decimal.limit(type.length, type.scale, false).toNumber());
}

function roundReal(value: number, scale: number): number {
  const factor = correctlyRoundedPower(10, scale);
  const shifted = value * factor;
  if (!Number.isFinite(shifted)) return value;
  const floor = Math.floor(shifted);
  const rest = shifted - floor;
  return (rest > 0.5 || (rest === 0.5 && floor % 2 !== 0) ? floor + 1 : floor) / factor;
}

function realOfText(text: string, site: AssignmentSite): number {
  const match = DOUBLE_PREFIX.exec(text);
  const value = match === null ? 0 : Number(match[0]);
  if (!Number.isFinite(value)) {
    throwOrWarn(site, sqlErrors.warnDataOutOfRange(site.column.name, site.row));
    return value < 0 ? -Number.MAX_VALUE : Number.MAX_VALUE;
  }
  if (match === null || !restIsSpace(text, match[0].length)) {
    throwOrWarn(site, sqlErrors.warnDataTruncated(site.column.name, site.row));
  }
  return value + 0;
}
