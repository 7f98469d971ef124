/** Compiles the parts of dates and times, and the casts between their types, to arithmetic on their encodings. */

import { type CallExpression, EPOCH_DAY_NUMBER, type Expression, MICROS_PER_DAY } from '../../../../engine/index.ts';
import { unitsPerDay } from '../../storage/number-form.ts';
import { withInterpreterFallback } from '../terms/boxed.ts';
import { type CompiledTerm, exactTerm, INT, type TermContext, withTemporaries } from '../terms/term-code.ts';
import { DAY_SECONDS, DAYS, MONTHS } from './calendar.ts';
import {
  dateOf,
  epochDaysOf,
  floorDivideTerm,
  fractionDigitsOf,
  localTimeOperand,
  mayBeZeroDate,
  packedTimeToEpoch,
  remainder,
  withFractionDigits,
} from './time-code.ts';

type DatePartCompiler = (context: TermContext, local: CompiledTerm) => CompiledTerm | undefined;

function plus(term: CompiledTerm, addend: number): CompiledTerm {
  return { ...term, code: `(${term.code} + ${addend})`, least: term.least + addend, greatest: term.greatest + addend };
}

function monthOf({ writer }: TermContext, local: CompiledTerm): CompiledTerm {
  return remainder(writer, floorDivideTerm(dateOf(local), DAYS), MONTHS);
}

function timeOfDayPart(seconds: number, count: number): DatePartCompiler {
  return ({ writer }, local) =>
    local.form.kind === 'date'
      ? undefined
      : remainder(writer, floorDivideTerm(local, seconds * 10 ** fractionDigitsOf(local)), count);
}

const dayOfMonth: DatePartCompiler = ({ writer }, local) => remainder(writer, dateOf(local), DAYS);

/** WEEKDAY('1970-01-01'). */
const EPOCH_WEEKDAY = 3;

/** The parts, by the name of their function or of their unit in EXTRACT. */
const DATE_PART_COMPILERS: Readonly<Record<string, DatePartCompiler>> = {
  year: (_, local) => floorDivideTerm(dateOf(local), MONTHS * DAYS),
  quarter: (context, local) => floorDivideTerm(plus(monthOf(context, local), 2), 3),
  month: monthOf,
  day: dayOfMonth,
  dayofmonth: dayOfMonth,
  weekday: ({ writer }, local) => remainder(writer, plus(epochDaysOf(writer, local), EPOCH_WEEKDAY), 7),
  dayofweek: ({ writer }, local) => plus(remainder(writer, plus(epochDaysOf(writer, local), EPOCH_WEEKDAY + 1), 7), 1),
  to_days: ({ writer }, local) => plus(epochDaysOf(writer, local), EPOCH_DAY_NUMBER),
  to_seconds: ({ writer }, local) => {
    const time = withFractionDigits(local, fractionDigitsOf(local));
    return (
      time &&
      plus(
        floorDivideTerm(packedTimeToEpoch(writer, time), 10 ** fractionDigitsOf(time)),
        EPOCH_DAY_NUMBER * DAY_SECONDS,
      )
    );
  },
  hour: timeOfDayPart(3600, 24),
  minute: timeOfDayPart(60, 60),
  second: timeOfDayPart(1, 60),
  time_to_sec: timeOfDayPart(1, DAY_SECONDS),
};

export function datePartCall(context: TermContext, call: CallExpression): CompiledTerm | undefined {
  const { name, args } = call;
  const [first] = args;
  if (first === undefined) return undefined;
  if (name === 'time') return context.tryTerm(first);
  if (name === 'date' || name === 'cast' || name === 'cast as') return compileTemporalCast(context, call);
  const [unit, value] =
    name === 'extract' && first.kind === 'constant' ? [String(first.value), args[1]!] : [name, first];
  const part = DATE_PART_COMPILERS[unit];
  const local = part && localTimeOperand(context, withoutCastToTime(value));
  return local && part?.(context, local);
}

function withoutCastToTime(value: Expression): Expression {
  return value.kind === 'call' && value.name === 'cast' && value.type.class === 'time' ? value.args[0]! : value;
}

function compileTemporalCast(context: TermContext, call: CallExpression): CompiledTerm | undefined {
  const { name, args, type } = call;
  const { writer, effects } = context;
  const local = ['date', 'datetime', 'time'].includes(type.name) ? localTimeOperand(context, args[0]!) : undefined;
  if (local === undefined) return undefined;
  if (type.name === 'time') return timeOfDay(context, local, type.scale);
  const convert = (term: CompiledTerm): CompiledTerm | undefined =>
    type.name === 'date' ? dateOf(term) : withFractionDigits(term, type.scale);
  const result = convert(local);
  const hasNoZeroPart = args[0]!.kind === 'column' && args[0]!.type.name === 'timestamp' && !mayBeZeroDate(local);
  if (result === undefined || name === 'cast' || hasNoZeroPart) return result;
  if (context.effects !== effects) return undefined;
  // The SQL mode decides whether a date with a zero part is kept, or becomes NULL with a warning.
  context.effects++;
  return withInterpreterFallback(context, call, local, result, (term) =>
    withTemporaries(
      writer,
      [epochDaysOf(writer, term).code],
      (days) => `${days} === ${days} ? ${convert(term)!.code} : NaN`,
    ),
  );
}

/** A TIME is encoded in microseconds. */
function timeOfDay({ writer }: TermContext, local: CompiledTerm, scale: number): CompiledTerm | undefined {
  if (local.form.kind === 'date' || fractionDigitsOf(local) > scale) return undefined;
  const day = unitsPerDay(fractionDigitsOf(local));
  return exactTerm(`${remainder(writer, local, day).code} * ${MICROS_PER_DAY / day}`, INT, local.nullable, [
    0,
    MICROS_PER_DAY,
  ]);
}
