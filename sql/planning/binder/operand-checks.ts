/** Checks fixed operands when a statement starts, so that the outcome depends neither on the plan nor on the rows. */

import {
  compileExpression,
  type Expression,
  functionTraits,
  NO_ROW,
  type OperandCheck,
  withoutWarnings,
} from '../../../engine/index.ts';
import type { CheckedStatement } from './string-checks.ts';

/** Subqueries have the slots after the statement's parameters. */
function isKnownAtStart(operand: Expression, parameterCount: number): boolean {
  if (operand.kind === 'parameter') return operand.index < parameterCount;
  if (operand.kind !== 'call') return operand.kind === 'constant';
  const isStable = functionTraits(operand.name).volatility !== 'volatile';
  return isStable && operand.args.every((arg) => isKnownAtStart(arg, parameterCount));
}

export function addOperandCheck(statement: CheckedStatement, operand: Expression, check: OperandCheck): void {
  const { checks, parameterTypes } = statement;
  if (checks === undefined || !isKnownAtStart(operand, parameterTypes.length)) return;
  const { evaluateRow } = compileExpression(operand);
  checks.set(`operand ${checks.size}`, ({ evaluation }) => {
    // The operand raises its own warnings when the statement evaluates it.
    const value = evaluateRow(NO_ROW, operand.kind === 'call' ? withoutWarnings(evaluation) : evaluation);
    if (value !== null) check(evaluation, value);
  });
}
