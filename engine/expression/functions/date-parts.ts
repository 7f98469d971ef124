/** The current-time functions such as NOW, and the functions that extract parts of dates and times. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import {
  DateTime,
  daysInMonth,
  MICROS_PER_HOUR,
  MICROS_PER_MINUTE,
  MICROS_PER_SECOND,
  truncateMicros,
} from '../../types/date-time.ts';
import type { Datum, Int } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import { timeToNumber } from '../../types/time-value.ts';
import { castingToDate, enforceNoZeroInDate } from '../cast/explicit-cast.ts';
import { castTo, fractionalSecondsPrecision } from '../cast/implicit-cast.ts';
import { localDateTime, statementDateTime } from '../cast/temporal-cast.ts';
import { nullaryNode } from '../compiled-node.ts';
import { type FunctionDefinition, immutableBinary, type ResultTypeRule } from '../definition.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { callOf, constantText } from '../expression.ts';
import { IMMUTABLE, STABLE, VOLATILE } from '../function-traits.ts';
import {
  bigintType,
  dateType,
  datetimeType,
  stringType,
  textConstant,
  timeType,
  withNullable,
} from '../result-types.ts';
import { scalar } from '../scalar.ts';
import { timeNamesIn } from '../temporal/names.ts';
import { weekFlags, weekOf, yearWeekFlags } from '../temporal/week.ts';

/** Defines a current-time function. Its only argument is the fractional seconds precision. */
function defineCurrentTimeFunction(
  name: string,
  typeOf: (fsp: number) => FieldType,
  evaluate: (context: EvaluationContext, fsp: number) => Datum,
  isFixed = true,
): FunctionDefinition {
  return {
    name,
    minArgs: 0,
    maxArgs: 1,
    traits: isFixed ? STABLE : VOLATILE,
    resolve: ([digits]) => {
      const fsp = digits?.kind === 'constant' ? Number(digits.value ?? 0) : 0;
      if (fsp > 6) throw sqlErrors.tooBigPrecision(fsp, name, 6);
      return callOf(name, [], withNullable(typeOf(fsp), false));
    },
    compile: (call) => {
      const { scale } = call.type;
      const node = nullaryNode({ type: call.type, pure: false, quiet: true }, (context) => evaluate(context, scale));
      return isFixed ? { ...node, constant: true } : node;
    },
  };
}

function utcDateTime(context: EvaluationContext): DateTime {
  return DateTime.fromEpochMicros(context.statementMicros) ?? DateTime.zero;
}

const now = (context: EvaluationContext, fsp: number) => statementDateTime(context).truncateTo(fsp);
const today = (context: EvaluationContext) => statementDateTime(context).dateOnly();
const currentTime = (context: EvaluationContext, fsp: number) => now(context, fsp).micros;

/** Defines a function that extracts a value from a date or datetime. */
function datePart(
  name: string,
  result: ResultTypeRule,
  evaluate: (value: DateTime, context: EvaluationContext) => Datum,
): FunctionDefinition {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['datetime'],
    result,
    evaluate: (context, value) => evaluate(value, context),
  });
}

/** Defines DAYNAME or MONTHNAME. A locale that is fixed when the call is bound becomes a second, hidden argument. */
function dateName(
  name: string,
  nameOf: (value: DateTime, locale: string | undefined) => string | undefined,
): FunctionDefinition {
  const definition = scalar({
    name,
    traits: IMMUTABLE,
    args: ['datetime', 'text'],
    optional: 1,
    result: ({ options }) => stringType(9, options.collationConnection),
    evaluate: (context, value: DateTime, locale?: string) => nameOf(value, locale ?? context.timeLocale) ?? null,
  });
  return {
    ...definition,
    maxArgs: 1,
    resolve: (args, options) => {
      const { timeLocale: value, collationConnection } = options;
      if (value === undefined) return definition.resolve(args, options);
      return definition.resolve([...args, textConstant(value, collationConnection)], options);
    },
  };
}

function timePart(name: string, length: number, evaluate: (magnitude: number) => number): FunctionDefinition {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['time'],
    result: bigintType(false, length),
    evaluate: (_context, micros) => evaluate(Math.abs(micros)),
  });
}

/** Defines an integer function that returns NULL for dates with zero parts. */
function calendarPart(name: string, length: number, evaluate: (value: DateTime) => number): FunctionDefinition {
  return datePart(name, integerResultType(length), (value) => (value.hasZeroPart ? null : evaluate(value)));
}

const integerResultType = (length: number) => bigintType(false, length);

/** A mode of NULL counts as 0. */
function withWeekMode(definition: FunctionDefinition): FunctionDefinition {
  return {
    ...definition,
    resolve: ([date, mode], options) => {
      if (mode === undefined) return definition.resolve([date!], options);
      if (!mode.type.nullable) return definition.resolve([date!, mode], options);
      const number = castTo(mode, 'int', options.collationConnection);
      const type = withNullable(number.type, false);
      const args = [number, { kind: 'constant', value: 0, type } as const];
      return definition.resolve([date!, callOf('ifnull', args, type)], options);
    },
  };
}

const week = scalar({
  name: 'week',
  traits: IMMUTABLE,
  args: ['datetime', 'int'],
  optional: 1,
  result: integerResultType(3),
  evaluate: (context: EvaluationContext, value: DateTime, mode?: Int) =>
    value.hasZeroPart
      ? null
      : weekOf(value, weekFlags(mode === undefined ? defaultWeekMode(context) : lowestModeBits(mode))).week,
});

function lowestModeBits(mode: Int): number {
  return typeof mode === 'number' ? mode & 7 : Number(mode & 7n);
}

function defaultWeekMode(context: EvaluationContext): number {
  return Number(context.session.systemVariable(undefined, 'default_week_format').value ?? 0);
}

const yearWeek = scalar({
  name: 'yearweek',
  traits: IMMUTABLE,
  args: ['datetime', 'int'],
  optional: 1,
  result: integerResultType(7),
  evaluate: (_context: EvaluationContext, value: DateTime, mode: Int = 0) => {
    if (value.hasZeroPart) return null;
    const { year, week: number } = weekOf(value, yearWeekFlags(lowestModeBits(mode)));
    return year * 100 + number;
  },
});

const hourOf = (micros: number): number => Math.floor(micros / MICROS_PER_HOUR);
const minuteOf = (micros: number): number => Math.floor(micros / MICROS_PER_MINUTE) % 60;
const secondOf = (micros: number): number => Math.floor(micros / MICROS_PER_SECOND) % 60;
const microsecondOf = (micros: number): number => micros % MICROS_PER_SECOND;
const hourToMinute = (micros: number): number => hourOf(micros) * 100 + minuteOf(micros);
const hourToMicrosecond = (micros: number): number => timeToNumber(micros) * MICROS_PER_SECOND + microsecondOf(micros);

/** The result of EXTRACT is the sum of a unit's date digits and time digits. */
interface ExtractUnit {
  /** The display length, including a sign. */
  readonly length: number;
  readonly date?: (value: DateTime) => number | null;
  readonly time?: (micros: number) => number;
}

const EXTRACT_UNITS: Readonly<Record<string, ExtractUnit>> = {
  year: { length: 5, date: ({ year }) => year },
  quarter: { length: 2, date: ({ month }) => Math.ceil(month / 3) },
  month: { length: 3, date: ({ month }) => month },
  week: { length: 3, date: (value) => (value.hasZeroPart ? null : weekOf(value, weekFlags(0)).week) },
  day: { length: 3, date: ({ day }) => day },
  hour: { length: 4, time: hourOf },
  minute: { length: 3, time: minuteOf },
  second: { length: 3, time: secondOf },
  microsecond: { length: 7, time: microsecondOf },
  year_month: { length: 7, date: ({ year, month }) => year * 100 + month },
  day_hour: { length: 9, date: ({ day }) => day * 100, time: hourOf },
  day_minute: { length: 11, date: ({ day }) => day * 1e4, time: hourToMinute },
  day_second: { length: 13, date: ({ day }) => day * 1e6, time: timeToNumber },
  day_microsecond: { length: 20, date: ({ day }) => day * 1e12, time: hourToMicrosecond },
  hour_minute: { length: 6, time: hourToMinute },
  hour_second: { length: 8, time: timeToNumber },
  hour_microsecond: { length: 14, time: hourToMicrosecond },
  minute_second: { length: 5, time: (micros) => timeToNumber(micros % MICROS_PER_HOUR) },
  minute_microsecond: { length: 11, time: (micros) => hourToMicrosecond(micros % MICROS_PER_HOUR) },
  second_microsecond: { length: 9, time: (micros) => micros % MICROS_PER_MINUTE },
};

/** EXTRACT(unit FROM value). The unit is passed as a constant first argument. */
const extract = immutableBinary('extract', {
  resolve: ([unit, value], options) => {
    const { length = 21, date, time } = EXTRACT_UNITS[constantText(unit)] ?? {};
    const { class: typeClass } = value.type;
    const asTime = time !== undefined && (date === undefined ? typeClass !== 'datetime' : typeClass === 'time');
    const converted = castTo(value, asTime ? 'time' : 'datetime', options.collationConnection);
    return callOf('extract', [unit, converted], integerResultType(length));
  },
  bind: ({ args: [unit, value] }) => {
    const { date = () => 0, time = () => 0 } = EXTRACT_UNITS[constantText(unit)] ?? {};
    if (value!.type.class === 'time')
      return (_context, _unit, micros: number) => (micros < 0 ? 0 - time(-micros) : time(Math.abs(micros)));
    return (_context, _unit, at: DateTime) => {
      const digits = date(at);
      return digits === null ? null : digits + time(at.micros);
    };
  },
});

export const datePartFunctions: readonly FunctionDefinition[] = [
  defineCurrentTimeFunction('now', datetimeType, now),
  defineCurrentTimeFunction('current_timestamp', datetimeType, now),
  defineCurrentTimeFunction('localtime', datetimeType, now),
  defineCurrentTimeFunction('localtimestamp', datetimeType, now),
  defineCurrentTimeFunction(
    'sysdate',
    datetimeType,
    (context, fsp) => localDateTime(context, context.currentMicros()).truncateTo(fsp),
    false,
  ),
  defineCurrentTimeFunction('curdate', dateType, today),
  defineCurrentTimeFunction('current_date', dateType, today),
  defineCurrentTimeFunction('curtime', timeType, currentTime),
  defineCurrentTimeFunction('current_time', timeType, currentTime),
  defineCurrentTimeFunction('utc_timestamp', datetimeType, (context, fsp) => utcDateTime(context).truncateTo(fsp)),
  defineCurrentTimeFunction('utc_date', dateType, (context) => utcDateTime(context).dateOnly()),
  defineCurrentTimeFunction('utc_time', timeType, (context, fsp) => truncateMicros(utcDateTime(context).micros, fsp)),
  castingToDate(
    datePart('date', dateType(), (value, context) => enforceNoZeroInDate(context, value)?.dateOnly() ?? null),
  ),
  scalar({
    name: 'time',
    traits: IMMUTABLE,
    args: ['time'],
    result: ({ originals }) => timeType(fractionalSecondsPrecision(originals[0]!)),
    evaluate: (_context, value) => value,
  }),
  datePart('year', integerResultType(5), (value) => value.year),
  datePart('quarter', integerResultType(2), (value) => Math.ceil(value.month / 3)),
  datePart('month', integerResultType(3), (value) => value.month),
  datePart('day', integerResultType(3), (value) => value.day),
  datePart('dayofmonth', integerResultType(3), (value) => value.day),
  calendarPart('dayofweek', 2, (value) => ((value.weekday + 1) % 7) + 1),
  calendarPart('weekday', 2, (value) => value.weekday),
  calendarPart('dayofyear', 4, (value) => value.dayOfYear),
  dateName('dayname', (value, locale) => (value.hasZeroPart ? undefined : timeNamesIn(locale).days[value.weekday])),
  dateName('monthname', (value, locale) => timeNamesIn(locale).months[value.month - 1]),
  calendarPart('to_days', 8, (value) => value.dayNumber),
  calendarPart('to_seconds', 21, (value) => value.dayNumber * 86_400 + Math.floor(value.micros / MICROS_PER_SECOND)),
  datePart('last_day', dateType(), (value) => {
    if (value.month === 0) return null;
    return DateTime.of(value.year, value.month, daysInMonth(value.year, value.month));
  }),
  withWeekMode(week),
  calendarPart('weekofyear', 3, (value) => weekOf(value, weekFlags(3)).week),
  withWeekMode(yearWeek),
  timePart('hour', 4, hourOf),
  timePart('minute', 3, minuteOf),
  timePart('second', 3, secondOf),
  timePart('microsecond', 21, microsecondOf),
  extract,
];
