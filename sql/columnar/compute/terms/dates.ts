/** Compiles the parts of dates and times to arithmetic on their numeric encodings. */

import { type CallExpression, type Expression, localTimeOperand } from '../../../../engine/index.ts';
import { dateOrigin, unitsPerDay } from '../../storage/number-form.ts';
import { MAX_DIVIDEND } from '../wide/long-division.ts';
import { exactTerm, INT, magnitudeOf, rangeOf, type Term, type TermContext, withValues } from './term-code.ts';

/** `DateTime.date` is (year × 13 + month) × 32 + day. */
const [MONTHS, DAYS] = [13, 32];
const MAX_DATE = 10_000 * MONTHS * DAYS;
const SECONDS: Readonly<Record<string, number>> = { hour: 3600, minute: 60, second: 1 };
const MAX_DAY_NUMBER = 3_652_424;

export function dateCall(context: TermContext, call: CallExpression): Term | undefined {
  const { name, args } = call;
  const timestamp = localTimeOperand(call);
  if (timestamp !== undefined) return localTime(context.tryTerm(timestamp));
  if (name === 'datediff') return dayDifference(context, call);
  const [unit, value] =
    name === 'extract' && args[0]?.kind === 'constant' ? [String(args[0].value), args[1]!] : [name, args[0]];
  if (value === undefined) return undefined;
  if (unit in SECONDS) return clockPart(context, unit, value, name === 'extract');
  if (!['year', 'quarter', 'month', 'day', 'dayofmonth'].includes(unit)) return undefined;
  const date = dateOf(context.operand(value));
  if (date === undefined) return undefined;
  if (unit === 'year') return divided(date, MONTHS * DAYS);
  if (unit === 'day' || unit === 'dayofmonth') return remainder(context, date, DAYS);
  const month = remainder(context, divided(date, DAYS), MONTHS);
  return unit === 'month' ? month : exactTerm(`Math.ceil(${month.code} / 3)`, INT, month.nullable, [0, 4]);
}

/** The numeric encoding of a TIMESTAMP already is its local time. */
function localTime(timestamp: Term | undefined): Term | undefined {
  return timestamp?.form.kind === 'datetime' ? timestamp : undefined;
}

/** Returns the quotient, rounded down. It is exact for the sizes that callers allow. */
function divided(term: Term, divisor: number): Term {
  if (divisor === 1) return { ...term, form: INT };
  const [least, greatest] = rangeOf(term).map((bound) => Math.floor(bound / divisor)) as [number, number];
  return { code: `Math.floor(${term.code} / ${divisor})`, form: INT, nullable: term.nullable, least, greatest };
}

function remainder({ writer }: TermContext, term: Term, divisor: number): Term {
  const code = withValues(writer, [term.code], (x) => `${x} - Math.floor(${x} / ${divisor}) * ${divisor}`);
  return { code, form: INT, nullable: term.nullable, least: 0, greatest: divisor - 1 };
}

/** Returns whether the term is a DATETIME that can be divided exactly. Up to four fraction digits, all can. */
function isDivisible(term: Term): term is Term & { form: { kind: 'datetime' } } {
  return term.form.kind === 'datetime' && (dateOrigin(term.form.digits) === 0 || magnitudeOf(term) <= MAX_DIVIDEND);
}

/** Returns the `DateTime.date` of a date or a time of day. */
function dateOf(term: Term | undefined): Term | undefined {
  if (term === undefined || (term.form.kind !== 'date' && !isDivisible(term))) return undefined;
  const digits = term.form.kind === 'datetime' ? term.form.digits : undefined;
  const origin = dateOrigin(digits ?? 0);
  const { code, nullable, least, greatest } = divided(term, digits === undefined ? 1 : unitsPerDay(digits));
  const bounds = [Math.max(0, least + origin), Math.min(MAX_DATE, greatest + origin)];
  return exactTerm(origin === 0 ? code : `${code} + ${origin}`, INT, nullable, bounds);
}

function clockPart(context: TermContext, unit: string, value: Expression, isExtract: boolean): Term | undefined {
  const isCast = value.kind === 'call' && value.name === 'cast' && value.args[0]!.type.class === 'datetime';
  if (!isCast && !(isExtract && value.type.class === 'datetime')) return undefined;
  const term = context.operand(isCast && value.type.class === 'time' ? value.args[0]! : value);
  if (term === undefined || !isDivisible(term)) return undefined;
  return remainder(context, divided(term, SECONDS[unit]! * 10 ** term.form.digits), unit === 'hour' ? 24 : 60);
}

/** Splits DATEDIFF into two calls of TO_DAYS, each of which depends on one column and can be memoized. */
function dayDifference(context: TermContext, call: CallExpression): Term | undefined {
  const days = context.shared(call, 'days', () =>
    call.args.map((arg): Expression => ({ ...call, name: 'to_days', args: [arg] })),
  );
  const [left, right] = days.map((day) => context.operand(day));
  if (left?.form.kind !== 'int' || right?.form.kind !== 'int') return undefined;
  return exactTerm(`${left.code} - ${right.code}`, INT, true, [-MAX_DAY_NUMBER, MAX_DAY_NUMBER]);
}

/** Converts a DATE to the form of a DATETIME with these fraction digits. */
export function atMidnight(term: Term, digits: number): Term | undefined {
  const [origin, day] = [dateOrigin(digits), unitsPerDay(digits)];
  const bounds = rangeOf(term).map((date) => (Math.min(Math.max(date, 0), MAX_DATE) - origin) * day);
  return exactTerm(`(${term.code} - ${origin}) * ${day}`, { kind: 'datetime', digits }, term.nullable, bounds);
}

const DATE_ONLY_FUNCTIONS: ReadonlySet<string> = new Set(['date', 'year', 'quarter', 'month', 'day', 'dayofmonth', 'dayofweek', 'weekday', 'dayofyear', 'dayname', 'monthname', 'to_days', 'last_day', 'week', 'weekofyear', 'yearweek', 'datediff']); // biome-ignore format: a plain list
const [DAY, HOUR, MINUTE] = [86_400, 3600, 60];

/**
 * Returns the length in seconds of the periods in which a function of one DATETIME column is constant, or 0 if it may
 * depend on the exact time.
 */
export function periodOf(context: TermContext, expression: Expression): number {
  if (expression.kind === 'column') return 0;
  if (expression.kind !== 'call') return DAY;
  const { name, args } = expression;
  const format =
    name === 'date_format' && args[1]?.kind !== 'column' && args[1]?.kind !== 'call'
      ? context.fixedValue(args[1]!)
      : undefined;
  const own = typeof format === 'string' ? periodOfFormat(format) : DATE_ONLY_FUNCTIONS.has(name) ? DAY : 0;
  return Math.min(DAY, ...args.map((arg, at) => (arg.kind === 'column' && at === 0 ? own : periodOf(context, arg))));
}

function periodOfFormat(format: string): number {
  if (/%[frSsT]/.test(format)) return 0;
  if (/%i/.test(format)) return MINUTE;
  return /%[HhIklp]/.test(format) ? HOUR : DAY;
}
