/** Compiles sums of dates and intervals, and differences between dates. */

import {
  type CallExpression,
  DATE_ADD_SIGNS,
  type Expression,
  type Interval,
  MICROS_PER_SECOND,
  simpleInterval,
} from '../../../../engine/index.ts';
import { unitsPerDay } from '../../storage/number-form.ts';
import { withInterpreterFallback } from '../terms/boxed.ts';
import {
  type CompiledTerm,
  callCode,
  exactTerm,
  INT,
  magnitudeOf,
  multiplyByConstant,
  rangeOf,
  scaleOf,
  type TermContext,
} from '../terms/term-code.ts';
import { MAX_DIVIDEND } from '../wide/long-division.ts';
import { DAY_SECONDS, DAYS, MAX_DATE, monthsBetween, plusMonths } from './calendar.ts';
import {
  calendarArguments,
  dateOf,
  epochDaysOf,
  epochToPackedTime,
  fractionDigitsOf,
  localTimeOperand,
  packedTimeToEpoch,
  withExactDivisionBounds,
  withFractionDigits,
} from './time-code.ts';

export function dateArithmeticCall(context: TermContext, call: CallExpression): CompiledTerm | undefined {
  if (call.name in DATE_ADD_SIGNS) return compileDateAdd(context, call);
  if (call.name === 'timestampdiff') return timestampDifference(context, call);
  if (call.name !== 'datediff') return undefined;
  const [later, earlier] = call.args.map((arg) => localTimeOperand(context, arg));
  return later && earlier && difference(epochDaysOf(context.writer, later), epochDaysOf(context.writer, earlier));
}

/** Returns the length of the unit that a constant names. It is empty for a composite unit. */
function unitOf(context: TermContext, name: Expression): Interval {
  return simpleInterval(String(context.constantValue(name)).toLowerCase(), 1);
}

/** Returns the length of an interval without months, in the units of a time with these fraction digits. */
function intervalInTimeUnits({ days, micros }: Interval, digits: number): number {
  return days * DAY_SECONDS * 10 ** digits + (micros * 10 ** digits) / MICROS_PER_SECOND;
}

function difference(left: CompiledTerm, right: CompiledTerm): CompiledTerm | undefined {
  return exactTerm(`${left.code} - ${right.code}`, INT, true, [
    left.least - right.greatest,
    left.greatest - right.least,
  ]);
}

function compileDateAdd(context: TermContext, call: CallExpression): CompiledTerm | undefined {
  const { name, args, type } = call;
  const { writer, effects } = context;
  if (type.class !== 'datetime') return undefined;
  const digits = type.scale;
  const start = withExactDivisionBounds(withFractionDigits(localTimeOperand(context, args[0]!), digits));
  const amount = start && context.operand(args[1]!);
  if (start === undefined || (amount?.form.kind !== 'int' && amount?.form.kind !== 'decimal')) return undefined;
  const unit = unitOf(context, args[2]!);
  const factor = (DATE_ADD_SIGNS[name]! * (unit.months || intervalInTimeUnits(unit, digits))) / 10 ** scaleOf(amount);
  const step = multiplyByConstant(amount, factor, INT);
  if (step === undefined || !Number.isInteger(factor) || magnitudeOf(step) > MAX_DIVIDEND / 2) return undefined;
  const add = (term: CompiledTerm): CompiledTerm => {
    const epoch = packedTimeToEpoch(writer, term);
    const reach = unit.months === 0 ? 1 : DAYS * unitsPerDay(digits);
    const least = epoch.least + Math.min(0, step.least) * reach;
    const greatest = epoch.greatest + Math.max(0, step.greatest) * reach;
    const end = epochToPackedTime(writer, { ...epoch, code: `${epoch.code} + ${step.code}`, least, greatest }, digits);
    const code =
      unit.months === 0 ? end.code : callCode(writer, plusMonths, term.code, step.code, calendarArguments(digits));
    return type.name === 'date' ? dateOf({ ...end, code }) : { ...end, code };
  };
  const result = withExactDivisionBounds(add(start));
  if (result === undefined || (dateOf(result).least > 0 && dateOf(result).greatest < MAX_DATE)) return result;
  if (context.effects !== effects) return undefined;
  // The row engine warns about a sum that is out of range.
  context.effects++;
  return withInterpreterFallback(context, call, start, result, (term) => add(term).code);
}

function timestampDifference(context: TermContext, { args }: CallExpression): CompiledTerm | undefined {
  const { writer } = context;
  const digits = Math.max(args[1]!.type.scale, args[2]!.type.scale);
  const [from, to] = args
    .slice(1)
    .map((arg) => withExactDivisionBounds(withFractionDigits(localTimeOperand(context, arg), digits)));
  if (from === undefined || to === undefined || args[0]!.kind !== 'constant') return undefined;
  const unit = unitOf(context, args[0]!);
  const elapsed = difference(packedTimeToEpoch(writer, to), packedTimeToEpoch(writer, from));
  if (elapsed === undefined || magnitudeOf(elapsed) > MAX_DIVIDEND) return undefined;
  if (unit.months > 0) {
    const months = callCode(writer, monthsBetween, from.code, to.code, calendarArguments(digits));
    const most = Math.ceil(magnitudeOf(elapsed) / (SHORTEST_MONTH_DAYS * unitsPerDay(digits) * unit.months));
    return exactTerm(`Math.trunc(${months} / ${unit.months}) + 0`, INT, true, [-most, most]);
  }
  if (unit.micros === 1) return multiplyByConstant(elapsed, MICROS_PER_SECOND / 10 ** fractionDigitsOf(from), INT);
  const divisor = intervalInTimeUnits(unit, digits);
  const bounds = rangeOf(elapsed).map((bound) => Math.trunc(bound / divisor) + 0);
  return exactTerm(`Math.trunc(${elapsed.code} / ${divisor}) + 0`, INT, true, bounds);
}

const SHORTEST_MONTH_DAYS = 28;
