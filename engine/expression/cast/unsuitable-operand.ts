/**
 * Reports a fixed operand of a comparison that is no value of the other operand's type, such as a Unix timestamp beside
 * a date column. Such a condition is mostly a mistake that holds for all rows or for none, so as in MySQL it raises
 * 1292, which fails a change in strict mode. Strings that cannot be parsed at all are reported by their casts.
 */

import { instantOf } from '../../encoding/time-zone-shift.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { dateFollowsRules, LENIENT_DATES } from '../../types/date-time-parse.ts';
import { MAX_TIME_MICROS, parseTime, timeFromNumber } from '../../types/time-value.ts';
import { isInTimestampRange } from '../assignment/assign-temporal.ts';
import type { ResolveOptions } from '../definition.ts';
import { reportDataError, reportTruncated } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { type ColumnExpression, callOf, type Expression } from '../expression.ts';
import { isNumeric, isTemporal } from '../functions/type-groups.ts';
import { booleanType, withNullable } from '../result-types.ts';
import { comparedDateOf, isPlaceholder, isRuntimeConstant, isVariable } from './operand-cast.ts';
import { timeConverter } from './temporal-cast.ts';
import { valueFormatterOf } from './text-of.ts';

/** Has each fixed value that is compared with a temporal column checked when the statement starts. */
export function checkTemporalOperands(args: readonly Expression[], options: ResolveOptions): void {
  const column = (args.length === 2 ? args : args.slice(0, 1)).find(isTemporalColumn);
  if (column === undefined) return;
  const { name } = column.type;
  for (const arg of args) {
    // MySQL converts no variable to the type of the column.
    if (isVariable(arg)) continue;
    if (name === 'time' && arg.type.class === 'json') options.checkAtStart?.(arg, timeConverter(arg.type));
    if (!isNumeric(arg.type.class) && !(name === 'time' && isString(arg))) continue;
    options.checkAtStart?.(arg, (context, value) => {
      const isSuitable =
        typeof value === 'string'
          ? parseTime(value)?.outOfRange !== true
          : isTemporalNumber(context, Number(String(value)), name);
      if (isSuitable) return;
      const [kind, text] = [name === 'timestamp' ? 'datetime' : name, valueFormatterOf(arg.type)(value)];
      reportDataError(context, sqlErrors.incorrectTemporalForColumn(kind, text, column.name, 1));
    });
  }
}

/** Reports a blank string as a bound of a TIME column. MySQL reads it as an integer if the other bound is a time. */
export function checkTimeBounds([value, ...bounds]: readonly Expression[], options: ResolveOptions): void {
  if (value === undefined || !isTemporalColumn(value) || value.type.class !== 'time') return;
  const isWritten = (bound: Expression): boolean => isString(bound) || isNumeric(bound.type.class);
  if (!bounds.every((bound) => isWritten(bound) && isRuntimeConstant(bound) && !isVariable(bound))) return;
  const areEqual = bounds.every(isString) ? callOf('=', bounds, booleanType()) : undefined;
  for (const bound of bounds.filter(isString)) {
    const type = withNullable(bound.type, true);
    const operand = areEqual ? callOf('if', [areEqual, { kind: 'constant', value: null, type }, bound], type) : bound;
    options.checkAtStart?.(operand, (context, text) => {
      if ((text as string).trim() === '') reportTruncated(context, 'INTEGER', text as string);
    });
  }
}

/** Does the same for a string that is compared with a DECIMAL of a row. A blank string is a DOUBLE, but no DECIMAL. */
export function checkDecimalOperands(args: readonly Expression[], options: ResolveOptions): void {
  const text = args.find(isString);
  if (text === undefined || !args.some((arg) => arg.type.class === 'decimal' && readsColumn(arg))) return;
  // A TEXT variable becomes a DOUBLE without a warning, whatever it holds.
  const isSilent = text.kind === 'parameter' && text.origin === 'variable' && text.type.name.endsWith('text');
  options.checkAtStart?.(text, (context, value) => {
    const isInvalid = (value as string).trim() === '' || (isSilent && Number.isNaN(Number(value)));
    if (isInvalid) reportTruncated(context, 'DECIMAL', value as string);
  });
}

function isTemporalColumn(expression: Expression): expression is ColumnExpression {
  return expression.kind === 'column' && expression.isStored === true && isTemporal(expression.type.class);
}

/** A placeholder does not count, because it takes the type of the other operand. */
function isString(expression: Expression): boolean {
  return expression.type.class === 'string' && !isPlaceholder(expression);
}

function readsColumn(expression: Expression): boolean {
  if (expression.kind === 'column' || isVariable(expression)) return true;
  return expression.kind === 'call' && expression.args.some(readsColumn);
}

/** The largest number that is a date without a time of day. */
const LAST_DATE_NUMBER = 99_991_231;

function isDateNumber(context: EvaluationContext, number: number, isTimestamp: boolean): boolean {
  if (number === 0) return true;
  const date = number < 1 ? undefined : comparedDateOf(context, Math.trunc(number));
  if (date === undefined || (number < LAST_DATE_NUMBER + 1 && !Number.isInteger(number))) return false;
  if (!isTimestamp) return true;
  if (date.hasZeroPart) return false;
  return !dateFollowsRules(date, LENIENT_DATES) || isInTimestampRange(instantOf(date, context.timeZone));
}

function isTimeNumber(number: number): boolean {
  const time = timeFromNumber(Math.trunc(number));
  if (time === undefined || time.outOfRange) return false;
  return Math.abs(time.value) < MAX_TIME_MICROS || Number.isInteger(number);
}

function isTemporalNumber(context: EvaluationContext, number: number, typeName: string): boolean {
  return typeName === 'time' ? isTimeNumber(number) : isDateNumber(context, number, typeName === 'timestamp');
}
