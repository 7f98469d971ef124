/** Properties of expressions that decide when a loop may evaluate them. */

import {
  compileExpression,
  type Datum,
  type EvaluationContext,
  type Expression,
  foldConstants,
  isPure,
} from '../../../engine/index.ts';
import { rewrite } from '../../planning/plan/expressions.ts';

const NO_ROW: readonly Datum[] = [];

/** Returns whether the expression refers to no column and has the same value for all rows. */
export function isRowIndependent(expression: Expression): boolean {
  if (expression.kind === 'column') return false;
  return expression.kind !== 'call' || (expression.args.every(isRowIndependent) && isPure(expression));
}

/** Returns whether the expression can neither warn nor fail for any row. Constant parts are evaluated to find out. */
export function raisesNoWarnings(expression: Expression, evaluation: EvaluationContext): boolean {
  if (compileExpression(expression).quiet) return true;
  const known = rewrite(expression, (node): Expression | undefined => {
    if (node.kind !== 'parameter' || evaluation.parameterErrors?.has(node.index) === true) return undefined;
    return { kind: 'constant', value: compileExpression(node).evaluateRow(NO_ROW, evaluation), type: node.type };
  });
  return compileExpression(rewrite(foldConstants(known, evaluation), withoutLike)).quiet;
}

/**
 * Replaces a column's LIKE with a constant pattern, which cannot warn, by a column of its type. The engine does not mark
 * it as quiet, because it is too slow to evaluate for rows that do not need it.
 */
function withoutLike(node: Expression): Expression | undefined {
  if (node.kind !== 'call' || node.name !== 'like' || node.args.length > 2) return undefined;
  const [text, pattern] = node.args;
  return text?.kind === 'column' && pattern?.kind === 'constant' ? { ...text, type: node.type } : undefined;
}
