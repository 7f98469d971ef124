/** Evaluates constant expressions ahead of execution, for constant folding. */

import { isBug } from '../../base/index.ts';
import type { Datum } from '../types/datum.ts';
import { compileExpression } from './compile.ts';
import { NO_ROW } from './compiled-node.ts';
import { deriveEvaluation } from './derived-evaluation.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import type { Expression } from './expression.ts';

/** Returns the value of an expression without columns, or undefined if it warns or fails. Nothing is reported. */
export function evaluateIfWarningFree(expression: Expression, context: EvaluationContext): Datum | undefined {
  if (expression.kind === 'constant') return expression.value;
  let warned = false;
  const quiet = deriveEvaluation(context, {
    hear: () => {
      warned = true;
    },
  });
  const value = tryEvaluate(expression, quiet);
  return warned ? undefined : value;
}

/** Returns the value of an expression without columns, or undefined if it fails. Warnings go to the context. */
export function tryEvaluate(expression: Expression, context: EvaluationContext): Datum | undefined {
  try {
    return compileExpression(expression).evaluateRow(NO_ROW, context);
  } catch (error) {
    if (isBug(error)) throw error;
    return undefined;
  }
}
