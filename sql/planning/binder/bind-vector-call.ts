/** Binds calls of the vector functions. */

import { type Expression, isVectorFunction } from '../../../engine/index.ts';
import type { FunctionCall } from '../../../parser/index.ts';
import type { ExpressionBinder } from './bind-expression.ts';
import { isStoredCall } from './stored-calls.ts';

const METRIC_POSITION = 2;

/**
 * Returns undefined for any other function. Vector literals do not affect the result type, so they stay parameters, and
 * all searches of one form share a cached plan.
 */
export function bindVectorCall(binder: ExpressionBinder, node: FunctionCall): Expression | undefined {
  if (node.schema !== undefined || !isVectorFunction(node.name)) return undefined;
  if (isStoredCall(node) && !isDistanceWithoutStoredFunction(binder, node)) return undefined;
  const args = node.args.map((arg, i) =>
    (i === METRIC_POSITION ? binder.with({ fixLiterals: true }) : binder).bind(arg),
  );
  return binder.call(node.name, args);
}

/** Lets DISTANCE report an unknown metric, instead of a missing function. */
function isDistanceWithoutStoredFunction({ context }: ExpressionBinder, { name, args }: FunctionCall): boolean {
  const { catalog, currentDatabase } = context.environment;
  return args.length === METRIC_POSITION + 1 && catalog.program('function', currentDatabase ?? '', name) === undefined;
}
