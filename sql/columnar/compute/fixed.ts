/** Properties of expressions that decide when a loop may evaluate them. */

import {
  compileExpression,
  type Datum,
  type EvaluationContext,
  type Expression,
  foldConstants,
  isPure,
} from '../../../engine/index.ts';
import { rewrite } from '../../plan/expressions.ts';

const NO_ROW: readonly Datum[] = [];

/** Returns whether the expression refers to no column and has the same value for all rows. */
export function isFixed(expression: Expression): boolean {
  if (expression.kind === 'column') return false;
  return expression.kind !== 'call' || (expression.args.every(isFixed) && isPure(expression));
}

/** Returns whether the expression can neither warn nor fail for any row. Constant parts are evaluated to find out. */
export function isQuiet(expression: Expression, evaluation: EvaluationContext): boolean {
  if (compileExpression(expression).quiet) return true;
  const known = rewrite(expression, (node): Expression | undefined => {
    if (node.kind !== 'parameter' || evaluation.parameterErrors?.has(node.index) === true) return undefined;
    return { kind: 'constant', value: compileExpression(node).evaluateRow(NO_ROW, evaluation), type: node.type };
  });
  return compileExpression(foldConstants(known, evaluation)).quiet;
}
