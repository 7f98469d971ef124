/** Finds the periods of time, such as days, within which a function of a DATETIME has only one result. */

import { type CallExpression, DATE_SUM_SIGNS } from '../../../../engine/index.ts';
import type { TermContext } from '../terms/term-code.ts';
import { DAYS } from '../time/calendar.ts';

/** Periods are lengths in seconds. Each one divides the longer ones. */
export const EXACT_TIME = 0;
const [MINUTE, HOUR, DAY] = [60, 3600, 86_400];
/** All months have the same length in the encoding of dates. */
const MONTH = DAYS * DAY;

/** The functions, and the units of EXTRACT and INTERVAL, that read only the year and the month. */
const MONTH_ONLY: ReadonlySet<string> = new Set(['year', 'year_month', 'quarter', 'month', 'monthname', 'last_day']);
/** The others that ignore the time of day. */
const DATE_ONLY: ReadonlySet<string> = new Set(['date', 'day', 'dayofmonth', 'dayofweek', 'weekday', 'dayofyear', 'dayname', 'to_days', 'week', 'weekofyear', 'yearweek', 'datediff']); // biome-ignore format: a plain list

function periodOfUnit(unit: unknown): number {
  const name = String(unit);
  if (MONTH_ONLY.has(name)) return MONTH;
  if (DATE_ONLY.has(name)) return DAY;
  if (name.endsWith('hour')) return HOUR;
  return name.endsWith('minute') ? MINUTE : EXACT_TIME;
}

export function periodOfFormat(format: unknown): number {
  if (typeof format !== 'string' || /%[frSsT]/.test(format)) return EXACT_TIME;
  if (/%i/.test(format)) return MINUTE;
  if (/%[HhIklp]/.test(format)) return HOUR;
  return /%[^YymcbM]/.test(format) ? DAY : MONTH;
}

function periodOfPrefix(length: unknown): number {
  if (typeof length !== 'number' || length > 'YYYY-MM-DD hh:mm:'.length) return EXACT_TIME;
  if (length > 'YYYY-MM-DD hh:'.length) return MINUTE;
  return length > 'YYYY-MM-DD '.length ? HOUR : DAY;
}

/** Returns the period of argument `at` that decides the call's result, if only the period `wanted` of that is read. */
export function periodOfArgument(context: TermContext, call: CallExpression, at: number, wanted: number): number {
  const { name, args, type } = call;
  const constantAt = (position: number): unknown => args[position] && context.quietValue(args[position]);
  const arg = args[at]!;
  const isCast = arg.kind === 'call' && arg.name === 'cast' && ['time', 'string'].includes(arg.type.class);
  if ((isCast ? arg.args[0]! : arg).type.class !== 'datetime') return EXACT_TIME;
  if (arg.type.class === 'string') {
    if (name === 'left') return periodOfPrefix(constantAt(1));
    return (name === 'substring' || name === 'substr') && constantAt(1) === 1
      ? periodOfPrefix(constantAt(2))
      : EXACT_TIME;
  }
  if (name === 'date_format' || name === 'time_format') return periodOfFormat(constantAt(1));
  if (name === 'extract') return periodOfUnit(constantAt(0));
  if (name in DATE_SUM_SIGNS) return Math.min(wanted, DAY, periodOfUnit(constantAt(2)));
  if (name !== 'cast' && name !== 'cast as') return periodOfUnit(name);
  if (arg.type.class !== 'datetime') return EXACT_TIME;
  if (type.name === 'date') return DAY;
  return name === 'cast' || type.scale >= arg.type.scale ? Math.min(wanted, DAY) : EXACT_TIME;
}
