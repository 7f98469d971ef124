import { type Expression, isPure } from '../../../engine/index.ts';

/** Returns whether the expression refers to no column and has the same value for all rows. */
export function isFixed(expression: Expression): boolean {
  if (expression.kind === 'column') return false;
  return expression.kind !== 'call' || (expression.args.every(isFixed) && isPure(expression));
}
