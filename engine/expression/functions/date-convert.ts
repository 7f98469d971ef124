/**
 * Functions that convert dates and times to and from formatted strings, Unix timestamps, day numbers, seconds and other
 * time zones.
 */

import { instantOf } from '../../encoding/time-zone-shift.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { DateTime, MICROS_PER_SECOND } from '../../types/date-time.ts';
import { lenientDatesIn, parseDateTime } from '../../types/date-time-parse.ts';
import { Decimal } from '../../types/decimal.ts';
import type { FieldType } from '../../types/field-type.ts';
import { clampTime, MAX_TIME_MICROS, timeText } from '../../types/time-value.ts';
import { fixedTimeZone, isObsoleteZoneName, type TimeZone } from '../../types/time-zone.ts';
import { castingToDate, enforceNoZeroInDate, isRejectedZeroDate } from '../cast/explicit-cast.ts';
import { castTo, fractionalSecondsPrecision, numericSecondsPrecision } from '../cast/implicit-cast.ts';
import { localDateTime } from '../cast/temporal-cast.ts';
import { constantNode, nodeFromRowFunction, vectorizeBinary, vectorizeUnary } from '../compiled-node.ts';
import type { FunctionDefinition, ResultTypeInputs } from '../definition.ts';
import { reportDataError, reportTruncated } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { callOf, type Expression } from '../expression.ts';
import { DEPENDS_ON_SETTINGS, IMMUTABLE, STABLE } from '../function-traits.ts';
import {
  bigintType,
  dateType,
  datetimeType,
  decimalType,
  stringType,
  textLength,
  timeType,
  widestIntegerType,
  withNullable,
} from '../result-types.ts';
import { scalar } from '../scalar.ts';
import { formatDateTime, formatTime } from '../temporal/format.ts';
import { dateTimeOfFields, formatKind, microsOfFields, parseWithFormat } from '../temporal/str-to-date.ts';
import { plusTime } from './date-arithmetic.ts';

/** The maximum output length of each format specifier. */
const SPECIFIER_LENGTHS: Readonly<Record<string, number>> = {
  M: 64,
  W: 64,
  D: 4,
  Y: 4,
  x: 4,
  X: 4,
  a: 32,
  b: 32,
  j: 3,
  k: 7,
  H: 7,
  r: 11,
  T: 8,
  f: 6,
};
const TWO_CHARACTER_SPECIFIERS = 'uUvVymdhiIlpSsce';

function formattedLength(format: string): number {
  let length = 0;
  for (const [, mark] of format.matchAll(/%([\s\S])|[\s\S]/gu))
    length += mark === undefined ? 1 : (SPECIFIER_LENGTHS[mark] ?? (TWO_CHARACTER_SPECIFIERS.includes(mark) ? 2 : 1));
  return length;
}

function formatResultType({ originals, options }: ResultTypeInputs): FieldType {
  const format = originals.at(-1)!;
  if (format.kind === 'constant' && typeof format.value === 'string')
    return stringType(formattedLength(format.value), options.collationConnection);
  return stringType(Math.min(textLength(format.type) * 10, 16_383), options.collationConnection);
}

const dateFormat = scalar({
  name: 'date_format',
  traits: IMMUTABLE,
  args: ['datetime', 'text'],
  result: formatResultType,
  evaluate: (context, value, format) => (format === '' ? null : formatDateTime(value, format, context)),
});

const timeFormat = scalar({
  name: 'time_format',
  traits: IMMUTABLE,
  args: ['time', 'text'],
  result: formatResultType,
  evaluate: (_context, value, format) => (format === '' ? null : formatTime(value, format)),
});

function formatTypeOf(format: Expression | undefined): FieldType {
  if (format?.kind !== 'constant' || typeof format.value !== 'string') return datetimeType(6);
  const { kind, fsp } = formatKind(format.value);
  return kind === 'date' ? dateType() : kind === 'time' ? timeType(fsp) : datetimeType(fsp);
}

const strToDate = scalar({
  name: 'str_to_date',
  traits: IMMUTABLE,
  args: ['text', 'text'],
  result: ({ originals }) => withNullable(formatTypeOf(originals[1]), true),
  bind: (call) => (context, text, format) => {
    const parsed = parseWithFormat(text, format);
    const fail = (): null => {
      reportDataError(
        context,
        sqlErrors.wrongValueForFunction(call.type.class === 'time' ? 'time' : 'datetime', text, 'str_to_date'),
      );
      return null;
    };
    if (parsed === undefined) return fail();
    if (parsed.rest !== '') reportTruncated(context, call.type.class, text);
    if (call.type.class === 'time') return microsOfFields(parsed.fields) ?? fail();
    const { allowInvalidDates, noZeroDate, noZeroInDate } = context.sqlMode;
    const value = dateTimeOfFields(parsed.fields, allowInvalidDates);
    if (value === undefined) return fail();
    // NO_ZERO_DATE is stricter here than elsewhere.
    const isRefused =
      (noZeroDate && (value.hasZeroPart || value.year === 0)) ||
      (noZeroInDate && value.hasZeroPart && value.date !== 0);
    return isRefused ? fail() : value;
  },
});

/** In January 3001. Fractions are converted separately, because a double cannot hold that many microseconds. */
export const MAX_UNIX_SECONDS = 32_536_771_199;

/** FROM_UNIXTIME(seconds [, format]). */
const fromUnixTime: FunctionDefinition = {
  name: 'from_unixtime',
  minArgs: 1,
  maxArgs: 2,
  traits: DEPENDS_ON_SETTINGS,
  resolve: ([seconds, format], options) => {
    const args = [castTo(seconds!, 'decimal', options.collationConnection)];
    if (format === undefined) {
      const type = datetimeType(numericSecondsPrecision(seconds!));
      return callOf('from_unixtime', args, type);
    }
    args.push(castTo(format, 'text', options.collationConnection));
    const type = stringType(textLength(format.type) * 10, options.collationConnection);
    return callOf('from_unixtime', args, type);
  },
  compile: (call, args) => {
    const traits = { type: call.type, pure: true };
    if (args.length === 1) {
      return vectorizeUnary(traits, args[0]!, (context, seconds: Decimal) =>
        fromUnixSeconds(context, seconds, call.type.scale),
      );
    }
    return vectorizeBinary(traits, args[0]!, args[1]!, (context, seconds: Decimal, format: string) => {
      const value = fromUnixSeconds(context, seconds, 6);
      return value === null || format === '' ? null : formatDateTime(value, format, context);
    });
  },
};

function fromUnixSeconds(context: EvaluationContext, seconds: Decimal, fsp: number): DateTime | null {
  const rounded = context.sqlMode.timeTruncateFractional ? seconds.truncate(6) : seconds.round(6);
  const whole = rounded.truncate(0);
  if (rounded.sign < 0 || whole.toNumber() > MAX_UNIX_SECONDS) return null;
  const local = localDateTime(context, whole.toNumber() * MICROS_PER_SECOND);
  return local.withMicros(local.micros + Number(rounded.sub(whole).coefficient)).roundTo(fsp) ?? null;
}

/**
 * UNIX_TIMESTAMP() returns the current time. With an argument it returns an integer, or a decimal if the value has a
 * fraction.
 */
const unixTimestamp: FunctionDefinition = {
  name: 'unix_timestamp',
  minArgs: 0,
  maxArgs: 1,
  traits: STABLE,
  resolve: ([value], options) => {
    if (value === undefined) {
      return callOf('unix_timestamp', [], withNullable(widestIntegerType(), false));
    }
    const text = value.kind === 'constant' ? value.value : undefined;
    const isInvalid = typeof text === 'string' && parseDateTime(text, lenientDatesIn(options.sqlMode)) === undefined;
    const fsp = isInvalid ? 6 : fractionalSecondsPrecision(value);
    const type = fsp === 0 ? widestIntegerType() : decimalType(11 + fsp, fsp);
    const args = [castTo(value, 'datetime', options.collationConnection), value];
    return callOf('unix_timestamp', args, withNullable(type, value.type.nullable));
  },
  compile: (call, args) => {
    const traits = { type: call.type, pure: true };
    if (args.length === 0)
      return constantNode(call.type, (_row, context) => Math.floor(context.statementMicros / MICROS_PER_SECOND), false);
    const { row } = args[0]!;
    return nodeFromRowFunction(traits, [args[0]!, args[1]!], (input, context) => {
      if (args[1]!.row(input, context) === null) return null;
      // An invalid date gives 0.
      const value = (row(input, context) as DateTime | null) ?? DateTime.zero;
      context.usesTimeZone = true;
      const micros = value.hasZeroPart ? 0 : instantOf(value.truncateTo(0), context.timeZone);
      const isOutside = value.hasZeroPart || micros < 0 || micros > MAX_UNIX_SECONDS * MICROS_PER_SECOND;
      if (call.type.class === 'int') return isOutside ? 0 : Math.floor(micros / MICROS_PER_SECOND);
      const exact = Decimal.fromInt(micros / MICROS_PER_SECOND).add(new Decimal(value.microsecond, 6));
      return (isOutside ? new Decimal(0, 6) : exact).truncate(call.type.scale);
    });
  },
};

const makeDate = scalar({
  name: 'makedate',
  traits: IMMUTABLE,
  args: ['int', 'int'],
  result: dateType(),
  evaluate: (_context, yearArgument, days) => {
    let year = Number(yearArgument);
    if (year < 0 || year > 9999 || days <= 0) return null;
    if (year < 100) year += year < 70 ? 2000 : 1900;
    return DateTime.of(year, 1, 1).plus(Number(days) - 1, 0) ?? null;
  },
});

const makeTime = scalar({
  name: 'maketime',
  traits: IMMUTABLE,
  args: ['int', 'int', 'decimal'],
  result: ({ originals }) => timeType(numericSecondsPrecision(originals[2]!)),
  evaluate: (context, hour, minute, second) => {
    const rounded = context.sqlMode.timeTruncateFractional ? second.truncate(6) : second.round(6);
    const seconds = rounded.mul(Decimal.fromInt(MICROS_PER_SECOND)).toNumber();
    // MySQL reads the seconds to the nanosecond.
    const isNegative = second.sign < 0 && second.truncate(9).sign < 0;
    if (minute < 0 || minute > 59 || isNegative || second.truncate(0).toNumber() >= 60) return null;
    const hours = Number(hour);
    const magnitude = (Math.abs(hours) * 3600 + Number(minute) * 60) * MICROS_PER_SECOND + seconds;
    const value = hours < 0 ? 0 - magnitude : magnitude;
    if (magnitude > MAX_TIME_MICROS) {
      reportTruncated(context, 'time', timeText(value, 0));
    }
    return clampTime(value);
  },
});

const fromDays = scalar({
  name: 'from_days',
  traits: IMMUTABLE,
  args: ['int'],
  result: dateType(),
  evaluate: (_context, days) => (days <= 365 ? DateTime.zero : (DateTime.fromDayNumber(Number(days)) ?? null)),
});

const secToTime = scalar({
  name: 'sec_to_time',
  traits: IMMUTABLE,
  args: ['decimal'],
  result: ({ originals }) => timeType(numericSecondsPrecision(originals[0]!)),
  bind: (call) => (context, seconds) => {
    const { scale } = call.type;
    const rounded = context.sqlMode.timeTruncateFractional ? seconds.truncate(scale) : seconds.round(scale);
    const micros = rounded.mul(Decimal.fromInt(MICROS_PER_SECOND)).toNumber();
    const value = clampTime(micros);
    if (value !== micros) reportTruncated(context, 'time', seconds.toString());
    return value;
  },
});

const timeToSec = scalar({
  name: 'time_to_sec',
  traits: IMMUTABLE,
  args: ['time'],
  result: bigintType(false, 10),
  evaluate: (_context, micros) => Math.trunc(micros / MICROS_PER_SECOND) + 0,
});

/** TIMESTAMP(value [, time]). */
const timestamp = scalar({
  name: 'timestamp',
  traits: IMMUTABLE,
  args: ['datetime', 'time'],
  optional: 1,
  result: ({ originals }) => datetimeType(Math.max(...originals.map(fractionalSecondsPrecision))),
  bind: (call) => (context: EvaluationContext, value: DateTime, micros?: number) => {
    if (isRejectedZeroDate(context, value, call.args[0]!.type)) return null;
    return micros === undefined ? enforceNoZeroInDate(context, value) : plusTime(context, value, micros);
  },
});

const ZONE_OFFSET_PATTERN = /^([+-])(\d{1,2}):(\d{2})$/;

/** Resolves a time zone given as a fixed offset, as SYSTEM, or by a name that the host knows. */
export function resolveTimeZoneName(context: EvaluationContext, name: string): TimeZone | undefined {
  const offset = ZONE_OFFSET_PATTERN.exec(name);
  if (offset !== null) {
    const seconds = (Number(offset[2]) * 3600 + Number(offset[3]) * 60) * (offset[1] === '-' ? -1 : 1);
    if (Math.abs(seconds) > 14 * 3600) return undefined;
    return fixedTimeZone(name, seconds);
  }
  if (isObsoleteZoneName(name)) return undefined;
  if (name.toUpperCase() === 'SYSTEM') return context.findTimeZone?.(name) ?? context.timeZone;
  return context.findTimeZone?.(name) ?? (/^utc$/i.test(name) ? resolveTimeZoneName(context, '+00:00') : undefined);
}

const convertTz = scalar({
  name: 'convert_tz',
  args: ['datetime', 'text', 'text'],
  traits: DEPENDS_ON_SETTINGS,
  result: ({ originals }) => datetimeType(fractionalSecondsPrecision(originals[0]!)),
  evaluate: (context, value, fromName, toName) => {
    const from = resolveTimeZoneName(context, fromName);
    const to = resolveTimeZoneName(context, toName);
    if (from === undefined || to === undefined || value.hasZeroPart) return null;
    const utc = instantOf(value.truncateTo(0), from);
    if (utc < MICROS_PER_SECOND || utc > MAX_UNIX_SECONDS * MICROS_PER_SECOND) return value;
    return (
      DateTime.fromEpochMicros(utc + to.offsetSecondsAt(utc) * MICROS_PER_SECOND)?.plus(0, value.microsecond) ?? null
    );
  },
});

const GET_FORMAT_STRINGS: Readonly<Record<string, readonly [string, string, string]>> = {
  usa: ['%m.%d.%Y', '%h:%i:%s %p', '%Y-%m-%d %H.%i.%s'],
  jis: ['%Y-%m-%d', '%H:%i:%s', '%Y-%m-%d %H:%i:%s'],
  iso: ['%Y-%m-%d', '%H:%i:%s', '%Y-%m-%d %H:%i:%s'],
  eur: ['%d.%m.%Y', '%H.%i.%s', '%Y-%m-%d %H.%i.%s'],
  internal: ['%Y%m%d', '%H%i%s', '%Y%m%d%H%i%s'],
};

/** GET_FORMAT(DATE | TIME | DATETIME, 'EUR' …). The keyword is passed as a string. */
const getFormat = scalar({
  name: 'get_format',
  traits: IMMUTABLE,
  args: ['text', 'text'],
  result: ({ options }) => stringType(17, options.collationConnection),
  evaluate: (_context, kind, region) => {
    const formats = GET_FORMAT_STRINGS[region.toLowerCase()];
    if (formats === undefined) return null;
    return formats[kind.toLowerCase() === 'date' ? 0 : kind.toLowerCase() === 'time' ? 1 : 2];
  },
});

export const dateConvertFunctions: readonly FunctionDefinition[] = [
  dateFormat,
  timeFormat,
  strToDate,
  fromUnixTime,
  unixTimestamp,
  makeDate,
  makeTime,
  fromDays,
  secToTime,
  timeToSec,
  castingToDate(timestamp),
  convertTz,
  getFormat,
];
