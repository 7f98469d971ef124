/** Assignment to DATE, DATETIME, TIMESTAMP and TIME columns, with MySQL's validation, rounding and warnings. */

import { fromUtcOffsetToZone, instantOf, isInDstGap, localTimeAt } from '../../encoding/time-zone-shift.ts';
import type { SqlError } from '../../errors/sql-error.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { DateTime, MICROS_PER_SECOND, roundMicros } from '../../types/date-time.ts';
import {
  type DateRules,
  dateFollowsRules,
  dateTimeFromNumber,
  LENIENT_DATES,
  parseDateTime,
} from '../../types/date-time-parse.ts';
import type { Datum, NonNullDatum } from '../../types/datum.ts';
import { Decimal } from '../../types/decimal.ts';
import type { FieldType } from '../../types/field-type.ts';
import type { Json } from '../../types/json.ts';
import { clampTime, hasDateTimeForm, type ParsedTime, timeFromNumber, timeText } from '../../types/time-value.ts';
import {
  fitTimeFraction,
  parseSessionTime,
  splitSecondsFraction,
  TEMPORAL_TYPE_NAMES,
  temporalOf,
} from '../cast/temporal-cast.ts';
import { valueFormatterOf } from '../cast/text-of.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { doubleType } from '../result-types.ts';
import {
  type Assignment,
  type AssignmentSite,
  addNote,
  formatValueForError,
  isStrict,
  storableDateRules,
  throwOrWarn,
} from './site.ts';

/** A number with more digits is out of range, and not merely an invalid date. */
const MAX_DATETIME_NUMBER = 99_999_999_999_999;
/** TIMESTAMP's range in UTC: 1970-01-01 00:00:01 … 2038-01-19 03:14:07.999999. */
const MIN_TIMESTAMP = MICROS_PER_SECOND;
const MAX_TIMESTAMP = (2 ** 31 - 1) * MICROS_PER_SECOND + 999_999;

type Fault = 'truncated' | 'out of range';

/** In strict mode every problem is reported as `Incorrect … value`. Otherwise the warning names the kind of problem. */
function temporalProblemError(fault: Fault, text: string, site: AssignmentSite): SqlError {
  const { name, type } = site.column;
  const kind = type.name === 'timestamp' ? 'datetime' : type.name;
  if (isStrict(site.context)) return sqlErrors.incorrectTemporalForColumn(kind, text, name, site.row);
  return fault === 'truncated'
    ? sqlErrors.warnDataTruncated(name, site.row)
    : sqlErrors.warnDataOutOfRange(name, site.row);
}

function reportTemporalProblem(fault: Fault, text: string, site: AssignmentSite): void {
  throwOrWarn(site, temporalProblemError(fault, text, site));
}

export function assignDateTime(from: FieldType, to: FieldType): Assignment {
  switch (from.class) {
    case 'datetime':
      return (value, site) => fitDateTime(value as DateTime, () => textInMessage(value as DateTime, from, site), site);
    case 'time':
      return (value, site) => {
        const today = currentLocalDate(site.context);
        const text = () => timeText(value as number, to.scale);
        return fitDateTime(today.plus(0, value as number) ?? today, text, site);
      };
    case 'int':
    case 'real':
    case 'decimal': {
      const text = numberFormatterOf(from);
      return (value, site) => fromNumber(decimalOf(value, from), text(value), site);
    }
    case 'json':
      return (value, site) => {
        const temporal = temporalOf(value as Json);
        if (temporal?.value instanceof DateTime) return fitDateTime(temporal.value, () => String(value), site);
        const { root } = value as Json;
        if (typeof root === 'string' && parseDateTime(root, LENIENT_DATES) !== undefined) {
          return fromText(root, site);
        }
        throwOrWarn(site, sqlErrors.invalidJsonValueForCast(TEMPORAL_TYPE_NAMES, site.column.name, site.row));
        return DateTime.zero;
      };
    default: {
      const text = valueFormatterOf(from);
      return (value, site) => fromText(formatValueForError(value, text(value)), site);
    }
  }
}

/** A message shows all digits of a FLOAT, because they decide whether it is a date or time. */
function numberFormatterOf(from: FieldType): (value: NonNullDatum) => string {
  return valueFormatterOf(from.name === 'float' ? doubleType() : from);
}

/** MySQL's messages show a DATETIME or TIMESTAMP with the fraction of the column. */
function textInMessage(value: DateTime, from: FieldType, { column: { type: to }, context }: AssignmentSite): string {
  if (from.name === 'date') return valueFormatterOf(from)(value);
  const rounded = context.sqlMode.timeTruncateFractional || value.hasZeroPart ? undefined : value.roundTo(to.scale);
  return (rounded ?? value.truncateTo(to.scale)).toString(to.scale);
}

/** The fields are listed explicitly, because an object spread costs more than parsing the date. */
function dateParsingRules({ context: { sqlMode } }: AssignmentSite): DateRules {
  const { allowInvalidDates: invalidDates, timeTruncateFractional: cutsFraction } = sqlMode;
  return { zeroDate: true, zeroInDate: true, invalidDates, cutsFraction };
}

function fromText(text: string, site: AssignmentSite): Datum {
  const parsed = parseDateTime(text, dateParsingRules(site));
  if (parsed === undefined) {
    reportTemporalProblem(isWellFormedInvalidDate(text) ? 'out of range' : 'truncated', text, site);
    return DateTime.zero;
  }
  let { value } = parsed;
  if (parsed.offsetSeconds !== undefined)
    value = fromUtcOffsetToZone(value, parsed.offsetSeconds, site.context.timeZone) ?? value;
  // MySQL reports only the more serious problem of a string: a refused date, trailing characters, or a lost time of day.
  if (parsed.truncated && !hasRefusedZero(value, site)) reportTemporalProblem('truncated', text, site);
  return fitDateTime(value, () => text, site, !parsed.truncated);
}

function hasRefusedZero({ hasZeroPart, isZero }: DateTime, { context: { sqlMode }, column }: AssignmentSite): boolean {
  return hasZeroPart && (isZero ? sqlMode.noZeroDate : sqlMode.noZeroInDate || column.type.name === 'timestamp');
}

/** Returns whether a rejected string is well formed but not a valid calendar date. */
function isWellFormedInvalidDate(text: string): boolean {
  return /^0[0\p{P}]* *$/u.test(text) || parseDateTime(text, { ...LENIENT_DATES, invalidDates: true }) !== undefined;
}

function fromNumber(number: Decimal, text: string, site: AssignmentSite): Datum {
  const { whole, micros } = splitSecondsFraction(site.context, number);
  const zeroInDate = site.column.type.name !== 'timestamp' && !site.context.sqlMode.noZeroInDate;
  const parsed = number.sign < 0 ? undefined : dateTimeFromNumber(whole, { ...dateParsingRules(site), zeroInDate });
  if (parsed === undefined) {
    reportTemporalProblem(number.sign < 0 || whole > MAX_DATETIME_NUMBER ? 'out of range' : 'truncated', text, site);
    return DateTime.zero;
  }
  if (micros > 0 && whole === 0) {
    reportTemporalProblem('out of range', text, site);
    return DateTime.zero;
  }
  if (micros > 0 && !parsed.hasTime) reportTemporalProblem('truncated', text, site);
  const value = micros === 0 || !parsed.hasTime ? parsed.value : parsed.value.plus(0, micros);
  return fitDateTime(value ?? parsed.value, () => text, site);
}

function decimalOf(value: NonNullDatum, from: FieldType): Decimal {
  if (value instanceof Decimal) return value;
  return from.class === 'real' ? Decimal.fromDouble(value as number) : Decimal.fromInt(value as number | bigint);
}

export function currentLocalDate(context: EvaluationContext): DateTime {
  return (localTimeAt(context.statementMicros, context.timeZone) ?? DateTime.zero).dateOnly();
}

/** Rounds to the column's fraction, checks sql_mode's rules and the range of TIMESTAMP. */
function fitDateTime(value: DateTime, text: () => string, site: AssignmentSite, notesLostTime = true): Datum {
  const to = site.column.type;
  const { context } = site;
  const { sqlMode } = context;
  if (to.name !== 'date') context.usesTimeZone = true;
  const rounded = sqlMode.timeTruncateFractional
    ? value.truncateTo(to.scale)
    : roundToColumnPrecision(value, to, context);
  if (rounded === undefined) {
    throwOrWarn(site, sqlErrors.datetimeFunctionOverflow('datetime'));
    reportTemporalProblem('out of range', text(), site);
    return DateTime.zero;
  }
  const fitted = to.name === 'date' ? rounded.dateOnly() : rounded;
  if (!dateFollowsRules(fitted, storableDateRules(context)) || hasRefusedZero(fitted, site)) {
    reportTemporalProblem('out of range', text(), site);
    return DateTime.zero;
  }
  if (to.name === 'timestamp') return fitTimestamp(fitted, text, site);
  if (notesLostTime && fitted.micros !== rounded.micros) addNote(site, temporalProblemError('truncated', text(), site));
  return fitted.firstOccurrence();
}

/** A TIMESTAMP is rounded as an instant, because the clocks may change at the second to which it rounds up. */
function roundToColumnPrecision(value: DateTime, to: FieldType, { timeZone }: EvaluationContext): DateTime | undefined {
  const rounded = value.roundTo(to.scale);
  if (rounded === value || to.name !== 'timestamp' || timeZone.isFixed) return rounded;
  if (value.epochDay === undefined || isInDstGap(value, timeZone)) return rounded;
  return localTimeAt(roundMicros(instantOf(value, timeZone), to.scale), timeZone);
}

export function isInTimestampRange(utcMicros: number): boolean {
  return utcMicros >= MIN_TIMESTAMP && utcMicros <= MAX_TIMESTAMP;
}

function fitTimestamp(value: DateTime, text: () => string, site: AssignmentSite): Datum {
  if (value.isZero) return value;
  const isMoment = !value.hasZeroPart && dateFollowsRules(value, LENIENT_DATES);
  const { context, column, row } = site;
  const utc = isMoment ? instantOf(value, context.timeZone) : 0;
  if (!isInTimestampRange(utc)) {
    reportTemporalProblem('out of range', text(), site);
    return DateTime.zero;
  }
  if (!isInDstGap(value, context.timeZone)) return value;
  if (isStrict(context)) reportTemporalProblem('out of range', text(), site);
  else throwOrWarn(site, sqlErrors.warnInvalidTimestamp(column.name, row));
  return localTimeAt(utc + value.microsecond, context.timeZone) ?? value;
}

function fitTime(micros: number, { context, column }: AssignmentSite): Datum {
  return clampTime(fitTimeFraction(context, micros, column.type.scale));
}

export function assignTime(from: FieldType): Assignment {
  switch (from.class) {
    case 'time':
      return (value, site) => fitTime(value as number, site);
    case 'datetime':
      return (value, site) => fitTime((value as DateTime).micros, site);
    case 'int':
    case 'real':
    case 'decimal': {
      const text = numberFormatterOf(from);
      return (value, site) => {
        const { whole, micros } = splitSecondsFraction(site.context, decimalOf(value, from));
        const parsed = timeFromNumber(whole);
        const signed = decimalOf(value, from).sign < 0 ? -micros : micros;
        return storeTime(parsed && withMicros(parsed, signed), text(value), site);
      };
    }
    case 'json':
      return (value, site) => {
        const temporal = temporalOf(value as Json);
        if (typeof temporal?.value === 'number') return fitTime(temporal.value, site);
        const { root } = value as Json;
        const parsed = typeof root === 'string' ? parseSessionTime(site.context, root) : undefined;
        if (parsed?.truncated === false) return storeTime(parsed, root as string, site);
        throwOrWarn(site, sqlErrors.invalidJsonValueForCast(TEMPORAL_TYPE_NAMES, site.column.name, site.row));
        return 0;
      };
    default: {
      const text = valueFormatterOf(from);
      return (value, site) => {
        const given = text(value);
        if (given.trim() === '') return 0;
        const parsed = parseSessionTime(site.context, given);
        return storeTime(parsed, formatValueForError(value, given), site);
      };
    }
  }
}

function withMicros(parsed: ParsedTime, micros: number): ParsedTime {
  return parsed.outOfRange ? parsed : { ...parsed, value: parsed.value + micros };
}

function storeTime(parsed: ParsedTime | undefined, text: string, site: AssignmentSite): Datum {
  if (parsed === undefined) {
    const body = text.replace(/^\s*-?/, '');
    const isOutOfRange = hasDateTimeForm(body) ? isWellFormedInvalidDate(body) : /^\d/.test(body);
    reportTemporalProblem(isOutOfRange ? 'out of range' : 'truncated', text, site);
    return 0;
  }
  if (parsed.outOfRange) reportTemporalProblem('out of range', text, site);
  else if (parsed.truncated) reportTemporalProblem('truncated', text, site);
  else if (parsed.hasDate === true) addNote(site, temporalProblemError('truncated', text, site));
  return fitTime(parsed.value, site);
}
