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
import type { Datum } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import { enforceNoZeroInDate } from '../cast/explicit-cast.ts';
import { castTo, fractionalSecondsPrecision } from '../cast/implicit-cast.ts';
import { localDateTime, statementDateTime } from '../cast/temporal-cast.ts';
import { liftNullary } from '../compiled-node.ts';
import type { FunctionDefinition, ResultTypeRule } from '../definition.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import type { Expression } from '../expression.ts';
import { IMMUTABLE, STABLE, VOLATILE } from '../function-traits.ts';
import { bigintType, dateType, datetimeType, stringType, timeType, withNullable } from '../result-types.ts';
import { scalar } from '../scalar.ts';
import { hasMicroseconds } from '../temporal/interval.ts';
import { timeNamesIn } from '../temporal/names.ts';
import { weekFlags, weekOf, yearWeekFlags } from '../temporal/week.ts';

type Int = number | bigint;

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
      return { kind: 'call', name, args: [], type: withNullable(typeOf(fsp), false) };
    },
    compile: (call) => {
      const { scale } = call.type;
      const node = liftNullary({ type: call.type, pure: false, quiet: true }, (context) => evaluate(context, scale));
      return isFixed ? { ...node, constant: true } : node;
    },
  };
}

function utcDateTime(context: EvaluationContext): DateTime {
  return DateTime.fromEpochMicros(context.statementMicros) ?? DateTime.zero;
}

const now = (context: EvaluationContext, fsp: number) => statementDateTime(context).truncateTo(fsp);
const dateResultType = () => dateType();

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
    result: typeof result === 'function' ? result : withNullable(result, true),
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
    result: ({ options }) => withNullable(stringType(9, options.collationConnection), true),
    evaluate: (context, value: DateTime, locale?: string) => nameOf(value, locale ?? context.timeLocale) ?? null,
  });
  return {
    ...definition,
    maxArgs: 1,
    resolve: (args, options) => {
      const { timeLocale: value, collationConnection } = options;
      if (value === undefined) return definition.resolve(args, options);
      return definition.resolve(
        [...args, { kind: 'constant', value, type: stringType(value.length, collationConnection) }],
        options,
      );
    },
  };
}

function timePart(name: string, length: number, evaluate: (magnitude: number) => number): FunctionDefinition {
  return scalar({
    name,
    traits: IMMUTABLE,
    args: ['time'],
    result: withNullable(bigintType(false, length), true),
    evaluate: (_context, micros) => evaluate(Math.abs(micros)),
  });
}

/** Wraps `evaluate` to return NULL for dates with zero parts. */
function nullIfZeroInDate(evaluate: (value: DateTime, context: EvaluationContext) => Datum): typeof evaluate {
  return (value, context) => (value.hasZeroPart ? null : evaluate(value, context));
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
      return definition.resolve([date!, { kind: 'call', name: 'ifnull', args, type }], options);
    },
  };
}

const week = scalar({
  name: 'week',
  traits: IMMUTABLE,
  args: ['datetime', 'int'],
  optional: 1,
  result: withNullable(integerResultType(3), true),
  evaluate: (context: EvaluationContext, value: DateTime, mode?: Int) =>
    value.hasZeroPart
      ? null
      : weekOf(value, weekFlags(mode === undefined ? defaultWeekMode(context) : Number(mode) & 7)).week,
});

function defaultWeekMode(context: EvaluationContext): number {
  return Number(context.session.systemVariable(undefined, 'default_week_format').value ?? 0);
}

const yearWeek = scalar({
  name: 'yearweek',
  traits: IMMUTABLE,
  args: ['datetime', 'int'],
  optional: 1,
  result: withNullable(integerResultType(7), true),
  evaluate: (_context: EvaluationContext, value: DateTime, mode: Int = 0) => {
    if (value.hasZeroPart) return null;
    const { year, week: number } = weekOf(value, yearWeekFlags(Number(mode) & 7));
    return year * 100 + number;
  },
});

/** The display length of EXTRACT's result for each unit, including a sign. */
const EXTRACT_RESULT_LENGTHS: Readonly<Record<string, number>> = {
  year: 5,
  quarter: 2,
  month: 3,
  week: 3,
  day: 3,
  hour: 4,
  minute: 3,
  second: 3,
  microsecond: 7,
  year_month: 7,
  day_hour: 9,
  day_minute: 11,
  day_second: 13,
  day_microsecond: 20,
  hour_minute: 6,
  hour_second: 8,
  hour_microsecond: 14,
  minute_second: 5,
  minute_microsecond: 11,
  second_microsecond: 9,
};

/** EXTRACT(unit FROM value). The unit is passed as a constant first argument. */
const extract: FunctionDefinition = {
  ...scalar({
    name: 'extract',
    traits: IMMUTABLE,
    args: ['any', 'any'],
    result: withNullable(integerResultType(21), true),
    bind: (call) => {
      const [unit, value] = call.args as [Expression, Expression];
      const name = unit.kind === 'constant' ? String(unit.value) : '';
      if (value.type.class === 'time') {
        return (_context, _unit, micros) => {
          const magnitude = extractTimePart(name, Math.abs(micros as number));
          return (micros as number) < 0 ? 0 - magnitude : magnitude;
        };
      }
      return (_context, _unit, at) => extractDate(name, at as DateTime);
    },
  }),
  resolve: ([unit, value], options) => {
    const name = unit!.kind === 'constant' ? String(unit!.value) : '';
    const isClock = /^(hour|minute|second|microsecond)/.test(name);
    const isDay = name.startsWith('day');
    const { class: typeClass } = value!.type;
    const asTime = isClock || (isDay && name !== 'day' && typeClass === 'time');
    const converted = castTo(
      value!,
      asTime && typeClass !== 'datetime' ? 'time' : 'datetime',
      options.collationConnection,
    );
    return {
      kind: 'call',
      name: 'extract',
      args: [unit!, converted],
      type: withNullable(integerResultType(EXTRACT_RESULT_LENGTHS[name] ?? 21), true),
    };
  },
};

function extractDate(unit: string, value: DateTime): number | null {
  switch (unit) {
    case 'year':
      return value.year;
    case 'year_month':
      return value.year * 100 + value.month;
    case 'quarter':
      return Math.ceil(value.month / 3);
    case 'month':
      return value.month;
    case 'week':
      return value.hasZeroPart ? null : weekOf(value, weekFlags(0)).week;
    case 'day':
      return value.day;
    default: {
      const clockValue = extractTimePart(unit, value.micros);
      return unit.startsWith('day_') ? value.day * dayMultiplier(unit) + clockValue : clockValue;
    }
  }
}

/** Returns the multiplier of the day in the result of a DAY_… unit. */
function dayMultiplier(unit: string): number {
  switch (unit) {
    case 'day_hour':
      return 100;
    case 'day_minute':
      return 10_000;
    case 'day_second':
      return 1_000_000;
    default:
      return 1_000_000_000_000;
  }
}

function extractTimePart(unit: string, micros: number): number {
  const hour = Math.floor(micros / MICROS_PER_HOUR);
  const minute = Math.floor(micros / MICROS_PER_MINUTE) % 60;
  const second = Math.floor(micros / MICROS_PER_SECOND) % 60;
  const fraction = micros % MICROS_PER_SECOND;
  const seconds = hour * 10_000 + minute * 100 + second;
  switch (unit) {
    case 'hour':
    case 'day_hour':
      return hour;
    case 'minute':
      return minute;
    case 'second':
      return second;
    case 'microsecond':
      return fraction;
    case 'hour_minute':
    case 'day_minute':
      return hour * 100 + minute;
    case 'hour_second':
    case 'day_second':
      return seconds;
    case 'minute_second':
      return minute * 100 + second;
    case 'minute_microsecond':
      return (minute * 100 + second) * MICROS_PER_SECOND + fraction;
    case 'second_microsecond':
      return second * MICROS_PER_SECOND + fraction;
    default:
      return hasMicroseconds(unit) ? seconds * MICROS_PER_SECOND + fraction : 0;
  }
}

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
  defineCurrentTimeFunction('curdate', dateResultType, (context) => statementDateTime(context).dateOnly()),
  defineCurrentTimeFunction('current_date', dateResultType, (context) => statementDateTime(context).dateOnly()),
  defineCurrentTimeFunction('curtime', timeType, (context, fsp) =>
    truncateMicros(statementDateTime(context).micros, fsp),
  ),
  defineCurrentTimeFunction('current_time', timeType, (context, fsp) =>
    truncateMicros(statementDateTime(context).micros, fsp),
  ),
  defineCurrentTimeFunction('utc_timestamp', datetimeType, (context, fsp) => utcDateTime(context).truncateTo(fsp)),
  defineCurrentTimeFunction('utc_date', dateResultType, (context) => utcDateTime(context).dateOnly()),
  defineCurrentTimeFunction('utc_time', timeType, (context, fsp) => truncateMicros(utcDateTime(context).micros, fsp)),
  scalar({
    name: 'date',
    traits: IMMUTABLE,
    args: ['datetime'],
    result: withNullable(dateType(), true),
    evaluate: (context, value) => enforceNoZeroInDate(context, value)?.dateOnly() ?? null,
  }),
  scalar({
    name: 'time',
    traits: IMMUTABLE,
    args: ['time'],
    result: ({ originals }) => withNullable(timeType(fractionalSecondsPrecision(originals[0]!)), true),
    evaluate: (_context, value) => value,
  }),
  datePart('year', integerResultType(5), (value) => value.year),
  datePart('quarter', integerResultType(2), (value) => Math.ceil(value.month / 3)),
  datePart('month', integerResultType(3), (value) => value.month),
  datePart('day', integerResultType(3), (value) => value.day),
  datePart('dayofmonth', integerResultType(3), (value) => value.day),
  datePart(
    'dayofweek',
    integerResultType(2),
    nullIfZeroInDate((value) => ((value.weekday + 1) % 7) + 1),
  ),
  datePart(
    'weekday',
    integerResultType(2),
    nullIfZeroInDate((value) => value.weekday),
  ),
  datePart(
    'dayofyear',
    integerResultType(4),
    nullIfZeroInDate((value) => value.dayOfYear),
  ),
  dateName('dayname', (value, locale) => (value.hasZeroPart ? undefined : timeNamesIn(locale).days[value.weekday])),
  dateName('monthname', (value, locale) => timeNamesIn(locale).months[value.month - 1]),
  datePart(
    'to_days',
    integerResultType(8),
    nullIfZeroInDate((value) => value.dayNumber),
  ),
  datePart(
    'to_seconds',
    integerResultType(21),
    nullIfZeroInDate((value) => value.dayNumber * 86_400 + Math.floor(value.micros / MICROS_PER_SECOND)),
  ),
  datePart('last_day', dateType(), (value) => {
    if (value.month === 0) return null;
    return DateTime.of(value.year, value.month, daysInMonth(value.year, value.month));
  }),
  withWeekMode(week),
  scalar({
    name: 'weekofyear',
    traits: IMMUTABLE,
    args: ['datetime'],
    result: withNullable(integerResultType(3), true),
    evaluate: (_context, value) => (value.hasZeroPart ? null : weekOf(value, weekFlags(3)).week),
  }),
  withWeekMode(yearWeek),
  timePart('hour', 4, (micros) => Math.floor(micros / MICROS_PER_HOUR)),
  timePart('minute', 3, (micros) => Math.floor(micros / MICROS_PER_MINUTE) % 60),
  timePart('second', 3, (micros) => Math.floor(micros / MICROS_PER_SECOND) % 60),
  timePart('microsecond', 21, (micros) => micros % MICROS_PER_SECOND),
  extract,
];
