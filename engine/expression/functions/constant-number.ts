/**
 * Extracts the value of a numeric literal, with an optional minus sign, for functions whose result type depends on such
 * an argument.
 */

import { Decimal } from '../../types/decimal.ts';
import { roundHalfEven } from '../cast/number-text.ts';
import type { Expression } from '../expression.ts';

/** Returns the value as an integer, or undefined if the expression is not a numeric literal. NULL counts as 0. */
export function constantNumber(expression: Expression): number | undefined {
  if (expression.kind === 'constant') {
    const { value } = expression;
    if (value === null) return 0;
    if (expression.type.class === 'real') return roundHalfEven(value as number);
    if (value instanceof Decimal) return Number(value.round(0).toBigInt());
    return typeof value === 'number' || typeof value === 'bigint' ? Number(value) : undefined;
  }
  if (expression.kind !== 'call' || expression.name !== 'unary -') return undefined;
  const inner = constantNumber(expression.args[0]!);
  return inner === undefined ? undefined : 0 - inner;
}
