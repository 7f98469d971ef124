/**
 * Reports a number that is compared with a date column but is no date, such as a Unix timestamp. Such a condition holds
 * for all rows or for none, so as in MySQL it raises 1292, which fails a change in strict mode.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';
import type { DateTime } from '../../types/date-time.ts';
import { dateTimeFromNumber, lenientDatesIn } from '../../types/date-time-parse.ts';
import { vectorizeUnary } from '../compiled-node.ts';
import { type FunctionDefinition, identityFunction, type ResolveOptions } from '../definition.ts';
import { reportDataError } from '../diagnostics.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import { type ColumnExpression, type ConstantExpression, callOf, type Expression } from '../expression.ts';
import { isNumeric } from '../functions/type-groups.ts';
import { textConstant } from '../result-types.ts';
import { valueFormatterOf } from './text-of.ts';

/** Returns the operands of a comparison, with a check around each fixed number that is compared with a date column. */
export function reportingInvalidDates(args: readonly Expression[], options: ResolveOptions): readonly Expression[] {
  const column = (args.length === 2 ? args : args.slice(0, 1)).find(isDateColumn);
  // Stored definitions must stay usable.
  if (column === undefined || options.strings?.isEnabled !== true) return args;
  const names = [column.type.name === 'date' ? 'date' : 'datetime', column.name];
  const constants = names.map((name) => textConstant(name, options.collationConnection));
  return args.map((arg) =>
    isNumeric(arg.type.class) && !readsColumn(arg) ? callOf('checked date number', [arg, ...constants], arg.type) : arg,
  );
}

/** The source of a table's column is its quoted name, unlike that of an aggregate. */
function isDateColumn(expression: Expression): expression is ColumnExpression {
  if (expression.kind !== 'column') return false;
  return expression.type.class === 'datetime' && expression.source?.endsWith('`') === true;
}

function readsColumn(expression: Expression): boolean {
  return expression.kind === 'call' ? expression.args.some(readsColumn) : expression.kind === 'column';
}

/** Under NO_ZERO_IN_DATE, a number such as 100000 is not read as 2010-00-00. */
export function comparedDateOf({ sqlMode }: EvaluationContext, number: number): DateTime | undefined {
  return dateTimeFromNumber(number, { ...lenientDatesIn(sqlMode), zeroInDate: !sqlMode.noZeroInDate })?.value;
}

export const checkedDateNumber: FunctionDefinition = {
  ...identityFunction('checked date number'),
  maxArgs: 3,
  compile: (call, [number]) => {
    const [kind, column] = call.args.slice(1).map((name) => String((name as ConstantExpression).value));
    const print = valueFormatterOf(call.type);
    return vectorizeUnary({ type: call.type, pure: true }, number!, (context, value) => {
      const real = Number(String(value));
      if (real !== 0 && (real < 1 || comparedDateOf(context, Math.trunc(real)) === undefined))
        reportDataError(context, sqlErrors.incorrectTemporalForColumn(kind!, print(value), column!, 1));
      return value;
    });
  },
};
