/** Casts from every type class to DATE, DATETIME, TIME and YEAR. An invalid value becomes NULL with warning 1292. */

import { fromUtcOffsetToZone, localTimeAt } from '../../encoding/time-zone-shift.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { DateTime, roundMicros, truncateMicros } from '../../types/date-time.ts';
import { type DateRules, dateTimeFromNumber, LENIENT_DATES, parseDateTime } from '../../types/date-time-parse.ts';
import type { Datum, NonNullDatum } from '../../types/datum.ts';
import { Decimal } from '../../types/decimal.ts';
import type { FieldType } from '../../types/field-type.ts';
import type { Json, JsonTemporal } from '../../types/json.ts';
import { type ParsedTime, parseTime, timeFromNumber, timeOfDay } from '../../types/time-value.ts';
import { reportDataError, reportTruncated } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { jsonToInt, reportInvalidJsonCast } from './json-cast.ts';
import { intOfDecimal, intOfReal } from './number-text.ts';
import { valueFormatterOf } from './text-of.ts';

type Converter = (context: EvaluationContext, value: NonNullDatum) => Datum;

/**
 * Returns the rules for parsing dates from strings and numbers under the session's sql_mode. A zero month or day is
 * left to the functions that cannot accept one.
 */
function dateRules({ sqlMode }: EvaluationContext): DateRules {
  return {
    zeroDate: !sqlMode.noZeroDate,
    zeroInDate: true,
    invalidDates: sqlMode.allowInvalidDates,
    cutsFraction: sqlMode.timeTruncateFractional,
  };
}

function reportIncorrectValue(context: EvaluationContext, text: string): null {
  reportDataError(context, sqlErrors.incorrectTemporal('datetime', text));
  return null;
}

/** Returns the start time of the statement in the session time zone. */
export function statementDateTime(context: EvaluationContext): DateTime {
  return localDateTime(context, context.statementMicros);
}

/** Converts a UTC instant (microseconds since the epoch) to the session time zone. */
export function localDateTime(context: EvaluationContext, utcMicros: number): DateTime {
  context.usesTimeZone = true;
  return localTimeAt(utcMicros, context.timeZone) ?? DateTime.zero;
}

export function datetimeConverter(from: FieldType, to: FieldType): Converter {
  const convert = toDateTime(from, to);
  if (to.name !== 'date') {
    if (from.class !== 'string') return convert;
    return (context, value) => {
      context.usesTimeZone = true;
      return convert(context, value);
    };
  }
  return (context, value) => (convert(context, value) as DateTime | null)?.dateOnly() ?? null;
}

/** A YEAR column converts to January 1 of that year. The result of a cast or of YEAR() converts as a plain number. */
export function isYearColumn(type: FieldType): boolean {
  return type.name === 'year' && type.zerofill;
}

function toDateTime(from: FieldType, to: FieldType): Converter {
  switch (from.class) {
    case 'datetime':
      if (from.name === 'timestamp' && to.name !== 'timestamp')
        return (_context, value) => (value as DateTime).firstOccurrence();
      return (_context, value) => value;
    case 'time':
      return (context, value) => {
        const today = statementDateTime(context).dateOnly();
        return today.plus(0, value as number) ?? null;
      };
    case 'int':
      if (isYearColumn(from)) return (_context, value) => DateTime.of(value as number, 1, 1);
      return (context, value) => numberToDateTime(context, Number(value), 0, String(value));
    case 'real':
      return (context, value) => decimalToDateTime(context, Decimal.fromDouble(value as number));
    case 'decimal':
      return (context, value) => decimalToDateTime(context, value as Decimal);
    case 'json':
      return (context, value) => {
        const { root } = value as Json;
        const temporal = temporalOf(value as Json);
        if (temporal?.value instanceof DateTime) return temporal.value;
        if (typeof root === 'string' && parseDateTime(root, LENIENT_DATES) !== undefined) {
          return textToDateTime(context, root);
        }
        reportInvalidJsonCast(context, TEMPORAL_TYPE_NAMES);
        return null;
      };
    default: {
      const text = valueFormatterOf(from);
      return (context, value) => textToDateTime(context, text(value));
    }
  }
}

/** Warning 3156 does not tell the temporal types apart. */
export const TEMPORAL_TYPE_NAMES = 'DATE/TIME/DATETIME/TIMESTAMP';

export function temporalOf(value: Json): JsonTemporal | undefined {
  const { root } = value;
  return root !== null && typeof root === 'object' && 'kind' in root && 'value' in root
    ? (root as JsonTemporal)
    : undefined;
}

function numberToDateTime(context: EvaluationContext, number: number, micros: number, text: string): DateTime | null {
  const parsed = dateTimeFromNumber(number, dateRules(context));
  if (parsed === undefined) return reportIncorrectValue(context, text);
  // A number without a time of day has no fraction of a second either.
  const { value, hasTime } = parsed;
  return micros > 0 && (hasTime || value.isZero) ? value.withMicros(value.micros + micros) : value;
}

/** Rounds a time to `fsp` fraction digits, or truncates it under TIME_TRUNCATE_FRACTIONAL. */
export function fitTimeFraction({ sqlMode }: EvaluationContext, micros: number, fsp: number): number {
  return sqlMode.timeTruncateFractional ? truncateMicros(micros, fsp) : roundMicros(micros, fsp);
}

/** Splits off the fraction as microseconds. It is rounded half up, or truncated under TIME_TRUNCATE_FRACTIONAL. */
export function splitSecondsFraction(
  { sqlMode }: EvaluationContext,
  value: Decimal,
): { readonly whole: number; readonly micros: number } {
  const rounded = sqlMode.timeTruncateFractional ? value.truncate(6) : value.round(6);
  const whole = rounded.truncate(0);
  return { whole: whole.toNumber(), micros: Math.abs(Number(rounded.sub(whole).coefficient)) };
}

function decimalToDateTime(context: EvaluationContext, value: Decimal): DateTime | null {
  if (value.sign < 0 && value.truncate(9).sign < 0) return reportIncorrectValue(context, value.toString());
  const { whole, micros } = splitSecondsFraction(context, value);
  return numberToDateTime(context, whole, micros, value.toString());
}

export function textToDateTime(
  context: EvaluationContext,
  text: string,
  rules: DateRules = dateRules(context),
): DateTime | null {
  const parsed = parseDateTime(text, rules);
  if (parsed === undefined) return reportIncorrectValue(context, text);
  if (parsed.truncated) reportTruncated(context, 'datetime', text);
  return parsed.offsetSeconds === undefined ? parsed.value : inSessionZone(context, parsed.value, parsed.offsetSeconds);
}

/** Matches a trailing time zone offset, as in `2024-01-01 10:00:00+02:00`. */
const ZONE_OFFSET_SUFFIX = /\d[+-]\d\d:\d\d\s*$/;

function inSessionZone(context: EvaluationContext, value: DateTime, offsetSeconds: number): DateTime {
  context.usesTimeZone = true;
  return fromUtcOffsetToZone(value, offsetSeconds, context.timeZone) ?? DateTime.zero;
}

export function timeConverter(from: FieldType): Converter {
  switch (from.class) {
    case 'time':
      return (_context, value) => value;
    case 'datetime':
      return (_context, value) => (value as DateTime).micros;
    case 'int':
      if (isYearColumn(from)) return () => 0;
      return (context, value) => numberToTime(context, Number(value), String(value));
    case 'real':
      return (context, value) => decimalToTime(context, Decimal.fromDouble(value as number));
    case 'decimal':
      return (context, value) => decimalToTime(context, value as Decimal);
    case 'json':
      return (context, value) => {
        const { root } = value as Json;
        const temporal = temporalOf(value as Json);
        if (temporal !== undefined) {
          return typeof temporal.value === 'number' ? temporal.value : temporal.value.micros;
        }
        if (typeof root === 'string' && parseTime(root) !== undefined) return textToTime(context, root);
        reportInvalidJsonCast(context, TEMPORAL_TYPE_NAMES);
        return null;
      };
    default: {
      const text = valueFormatterOf(from);
      return (context, value) => textToTime(context, text(value));
    }
  }
}

function decimalToTime(context: EvaluationContext, value: Decimal): number | null {
  const { whole, micros } = splitSecondsFraction(context, value);
  const time = numberToTime(context, whole, value.toString());
  return time === null ? null : time + value.sign * micros;
}

function reportTruncatedValue(context: EvaluationContext, text: string): null {
  reportTruncated(context, 'time', text);
  return null;
}

function numberToTime(context: EvaluationContext, number: number, text: string): number | null {
  const parsed = timeFromNumber(number);
  return parsed === undefined || parsed.outOfRange ? reportTruncatedValue(context, text) : parsed.value;
}

/** Parses a time. That of a date and time with an offset is converted to the session time zone. */
export function parseSessionTime(context: EvaluationContext, text: string): ParsedTime | undefined {
  const full = ZONE_OFFSET_SUFFIX.test(text) ? parseDateTime(text, LENIENT_DATES) : undefined;
  if (full?.offsetSeconds === undefined) return parseTime(text, context.sqlMode.timeTruncateFractional);
  return timeOfDay(inSessionZone(context, full.value, full.offsetSeconds));
}

export function textToTime(context: EvaluationContext, text: string): number | null {
  const parsed = parseSessionTime(context, text);
  if (parsed === undefined) return reportTruncatedValue(context, text);
  if (parsed.truncated || parsed.outOfRange) reportTruncated(context, 'time', text);
  return parsed.value;
}

/** CAST(… AS YEAR). */
export function yearConverter(from: FieldType): Converter {
  switch (from.class) {
    case 'datetime':
      return (context, value) => yearOf(context, (value as DateTime).year);
    case 'time':
      return (context, value) =>
        statementDateTime(context)
          .dateOnly()
          .plus(0, value as number)?.year ?? null;
    case 'enum':
    case 'set':
    case 'int':
      return (context, value) => yearOf(context, value as number);
    case 'real':
      return (context, value) => yearOf(context, intOfReal(value as number, false));
    case 'decimal':
      return (context, value) => yearOf(context, intOfDecimal(context, value as Decimal, false));
    case 'json':
      return (context, value) => yearOf(context, jsonToInt(context, value as Json, false));
    default: {
      const text = valueFormatterOf(from);
      return (context, value) => {
        const digits = text(value);
        const [, number, rest = ''] = /^\s*(\+?\d{1,15})(.*)$/s.exec(digits) ?? [];
        if (number === undefined) {
          reportDataError(context, sqlErrors.wrongValue('YEAR', digits));
          return null;
        }
        if (rest.trim() !== '') reportTruncated(context, 'YEAR', digits);
        const year = Number(number);
        return year === 0 ? 2000 : yearOf(context, year);
      };
    }
  }
}

function yearOf(context: EvaluationContext, value: number | bigint): number | null {
  const year = Number(value);
  if (year === 0 || (year >= 1901 && year <= 2155)) return year;
  if (year > 0 && year < 100) return year + (year < 70 ? 2000 : 1900);
  reportTruncated(context, 'YEAR', String(value));
  return null;
}
