/** Distinguishes calls of stored functions from calls of built-in functions. */

import { findFunction, isMetricName } from '../../../engine/index.ts';
import type { FunctionCall } from '../../../parser/index.ts';
import { containsNode } from './ast-walk.ts';

/** Functions that the binder implements itself. */
const BINDER_HANDLED_FUNCTIONS: ReadonlySet<string> = new Set(['any_value', 'grouping']);

/**
 * A built-in function takes precedence over a stored function of the same name. Many schemas for MySQL 8.0 have a function
 * `distance`, so that name is built in only if a metric follows two arguments.
 */
export function isStoredCall({ schema, name, args }: FunctionCall): boolean {
  if (schema === undefined && name === 'distance')
    return !(args.length === 3 && args[2]?.kind === 'string' && isMetricName(args[2].value));
  return schema !== undefined || (findFunction(name) === undefined && !BINDER_HANDLED_FUNCTIONS.has(name));
}

export function containsStoredCall(tree: unknown): boolean {
  return containsNode(
    tree,
    (node) => node.kind === 'call' && ('procedure' in node || isStoredCall(node as FunctionCall)),
  );
}
