/** Binds calls of the vector functions. */

import { type Expression, INDEX_FUNCTIONS, isVectorFunction, isVectorIndex } from '../../../engine/index.ts';
import type { FunctionCall } from '../../../parser/index.ts';
import type { ExpressionBinder } from './bind-expression.ts';
import { columnNamed } from './bind-match.ts';
import { tableOfOrigin } from './result-columns.ts';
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
  return binder.call(node.name === 'vec_distance' ? indexedFunction(binder, node) : node.name, args);
}

/** Returns the distance function of the arguments' vector index, or the call's own name unless there is exactly one. */
function indexedFunction(binder: ExpressionBinder, { name, args }: FunctionCall): string {
  const functions = args.flatMap((arg) => {
    const named = arg.kind === 'column' ? columnNamed(binder, arg)?.origin : undefined;
    const origin = named?.stored ?? named;
    const table = origin && tableOfOrigin(binder.context.environment, origin);
    return (table?.indexes ?? [])
      .filter(isVectorIndex)
      .filter(({ columns }) => table?.columns[columns[0]!.columnOffset]?.name === origin?.column)
      .map(({ metric }) => INDEX_FUNCTIONS[metric]);
  });
  return new Set(functions).size === 1 ? functions[0]! : name;
}

/** Lets DISTANCE report an unknown metric, instead of a missing function. */
function isDistanceWithoutStoredFunction({ context }: ExpressionBinder, { name, args }: FunctionCall): boolean {
  const { catalog, currentDatabase } = context.environment;
  return args.length === METRIC_POSITION + 1 && catalog.program('function', currentDatabase ?? '', name) === undefined;
}
