/** Finds the periods of time, such as days, within which a function of a DATETIME has only one result. */

import { type CallExpression, DATE_ADD_SIGNS } from '../../../../engine/index.ts';
import type { TermContext } from '../terms/term-code.ts';
import { DAYS } from '../time/calendar.ts';

/** Periods are lengths in seconds. Each one divides the longer ones. */
export const NO_TIME_TRUNCATION = 0;
const [MINUTE, HOUR, DAY] = [60, 3600, 86_400];
/** All months have the same length in the encoding of dates. */
const ENCODED_MONTH_SECONDS = DAYS * DAY;

/** The functions, and the units of EXTRACT and INTERVAL, that read only the year and the month. */
const MONTH_GRANULARITY_NAMES: ReadonlySet<string> = new Set([
  'year',
  'year_month',
  'quarter',
  'month',
  'monthname',
  'last_day',
]);
/** The others that ignore the time of day. */
const DAY_GRANULARITY_NAMES: ReadonlySet<string> = new Set(['date', 'day', 'dayofmonth', 'dayofweek', 'weekday', 'dayofyear', 'dayname', 'to_days', 'week', 'weekofyear', 'yearweek', 'datediff']); // biome-ignore format: a plain list

function granularityOfUnit(unit: unknown): number {
  const name = String(unit);
  if (MONTH_GRANULARITY_NAMES.has(name)) return ENCODED_MONTH_SECONDS;
  if (DAY_GRANULARITY_NAMES.has(name)) return DAY;
  if (name.endsWith('hour')) return HOUR;
  return name.endsWith('minute') ? MINUTE : NO_TIME_TRUNCATION;
}

export function granularityOfDateFormat(format: unknown): number {
  if (typeof format !== 'string' || /%[frSsT]/.test(format)) return NO_TIME_TRUNCATION;
  if (/%i/.test(format)) return MINUTE;
  if (/%[HhIklp]/.test(format)) return HOUR;
  return /%[^YymcbM]/.test(format) ? DAY : ENCODED_MONTH_SECONDS;
}

function granularityOfDatePrefix(length: unknown): number {
  if (typeof length !== 'number' || length > 'YYYY-MM-DD hh:mm:'.length) return NO_TIME_TRUNCATION;
  if (length > 'YYYY-MM-DD hh:'.length) return MINUTE;
  return length > 'YYYY-MM-DD '.length ? HOUR : DAY;
}

/** Returns the period of argument `at` that decides the call's result, if only the period `wanted` of that is read. */
export function granularityOfArgument(context: TermContext, call: CallExpression, at: number, wanted: number): number {
  const { name, args, type } = call;
  const constantAt = (position: number): unknown => args[position] && context.tryFoldConstant(args[position]);
  const arg = args[at]!;
  const isCast = arg.kind === 'call' && arg.name === 'cast' && ['time', 'string'].includes(arg.type.class);
  if ((isCast ? arg.args[0]! : arg).type.class !== 'datetime') return NO_TIME_TRUNCATION;
  if (arg.type.class === 'string') {
    if (name === 'left') return granularityOfDatePrefix(constantAt(1));
    return (name === 'substring' || name === 'substr') && constantAt(1) === 1
      ? granularityOfDatePrefix(constantAt(2))
      : NO_TIME_TRUNCATION;
  }
  if (name === 'date_format' || name === 'time_format') return granularityOfDateFormat(constantAt(1));
  if (name === 'extract') return granularityOfUnit(constantAt(0));
  if (name in DATE_ADD_SIGNS) return Math.min(wanted, DAY, granularityOfUnit(constantAt(2)));
  if (name !== 'cast' && name !== 'cast as') return granularityOfUnit(name);
  if (arg.type.class !== 'datetime') return NO_TIME_TRUNCATION;
  if (type.name === 'date') return DAY;
  return name === 'cast' || type.scale >= arg.type.scale ? Math.min(wanted, DAY) : NO_TIME_TRUNCATION;
}
