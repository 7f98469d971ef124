/**
 * Extracts the value of a numeric literal, with an optional minus sign, for functions whose result type depends on such
 * an argument.
 */

import { Decimal } from '../../types/decimal.ts';
import type { Expression } from '../expression.ts';

/** Returns undefined if the expression is not a numeric literal. NULL counts as 0. */
export function constantNumber(expression: Expression): number | undefined {
  if (expression.kind === 'constant') {
    const { value } = expression;
    if (value === null) return 0;
    if (value instanceof Decimal) return Number(value.round(0).toBigInt());
    return typeof value === 'number' || typeof value === 'bigint' ? Number(value) : undefined;
  }
  if (expression.kind !== 'call' || expression.name !== 'unary -') return undefined;
  const inner = constantNumber(expression.args[0]!);
  return inner === undefined ? undefined : 0 - inner;
}
