/** Constant folding: calls whose arguments are all constants become constants. */

import { convertsQuietly, isBeyondBigint } from './cast/cast.ts';
import { coercibilityOf } from './collation-aggregation.ts';
import { compileExpression } from './compile.ts';
import { NO_ROW } from './compiled-node.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import type { CallExpression, Expression } from './expression.ts';
import { functionTraits } from './registry.ts';

/**
 * Replaces constant sub-trees by their values. Parameters are not constants: their values change between executions.
 * A sub-tree whose evaluation warns or throws stays as it is, so that the message appears when (and if) a row needs it.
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
  let warned = false;
  const quiet: EvaluationContext = Object.create(context, {
    warn: { value: () => (warned = true) },
    warnError: { value: () => (warned = true) },
  });
  try {
    const value = compileExpression(call).evaluateRow(NO_ROW, quiet);
    if (warned) return call;
    return { kind: 'constant', value, type: call.type, coercibility: coercibilityOf(call) };
  } catch {
    return call;
  }
}

/** A cast to an integer refuses such a value of a function, but not the same literal. */
function overflowsCast({ name, type }: CallExpression, arg: Expression): boolean {
  const isReal = arg.kind === 'constant' && arg.type.class === 'real';
  return isReal && type.class === 'int' && name.startsWith('cast') && isBeyondBigint(arg.value as number);
}

/** The same string as a literal would raise a warning. */
function isQuietCast({ name, type }: CallExpression, arg: Expression): boolean {
  return name.startsWith('cast') && type.class === 'real' && arg.type.class === 'string' && convertsQuietly(arg);
}
