/** Constant folding: calls whose arguments are all constants become constants. */

import { isBug } from '../../base/index.ts';
import type { Datum } from '../types/datum.ts';
import { convertsWithoutWarning, isBeyondBigint } from './cast/cast.ts';
import { coercibilityOf } from './collation-aggregation.ts';
import { compileExpression } from './compile.ts';
import { NO_ROW } from './compiled-node.ts';
import { deriveEvaluation } from './derived-evaluation.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import type { CallExpression, Expression } from './expression.ts';
import { functionTraits } from './registry.ts';

/**
 * Replaces constant subtrees with their values. Parameters are not folded, because they change between executions. A
 * subtree that warns or throws is kept, so that the message appears only if a row evaluates it.
 */
export function foldConstants(expression: Expression, context: EvaluationContext): Expression {
  if (expression.kind !== 'call') return expression;
  let changed = false;
  const args = expression.args.map((arg) => {
    const folded = foldConstants(arg, context);
    if (overflowsCast(expression, folded) || (folded.kind === 'constant' && isQuietCast(expression, arg))) return arg;
    if (folded !== arg) changed = true;
    return folded;
  });
  const call = changed ? { ...expression, args } : expression;
  if (functionTraits(call.name).volatility !== 'immutable' || !args.every((arg) => arg.kind === 'constant'))
    return call;
  const value = evaluateIfWarningFree(call, context);
  return value === undefined ? call : { kind: 'constant', value, type: call.type, coercibility: coercibilityOf(call) };
}

/** Returns the value of an expression without columns, or undefined if it warns or fails. Nothing is reported. */
export function evaluateIfWarningFree(expression: Expression, context: EvaluationContext): Datum | undefined {
  if (expression.kind === 'constant') return expression.value;
  let warned = false;
  const quiet = deriveEvaluation(context, {
    hear: () => {
      warned = true;
    },
  });
  try {
    const value = compileExpression(expression).evaluateRow(NO_ROW, quiet);
    return warned ? undefined : value;
  } catch (error) {
    if (isBug(error)) throw error;
    return undefined;
  }
}

/**
 * Returns whether folding would hide an error: a cast to an integer rejects an out-of-range function result, but clamps
 * the same literal.
 */
function overflowsCast({ name, type }: CallExpression, arg: Expression): boolean {
  const isReal = arg.kind === 'constant' && arg.type.class === 'real';
  return isReal && type.class === 'int' && name.startsWith('cast') && isBeyondBigint(arg.value as number);
}

/** Returns whether folding would add a warning, because the same string as a literal converts with one. */
function isQuietCast({ name, type }: CallExpression, arg: Expression): boolean {
  return name.startsWith('cast') && type.class === 'real' && arg.type.class === 'string' && convertsWithoutWarning(arg);
}
