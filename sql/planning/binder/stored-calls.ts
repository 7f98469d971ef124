/** Distinguishes calls of stored functions from calls of built-in functions. */

import { findFunction } from '../../../engine/index.ts';
import type { FunctionCall } from '../../../parser/index.ts';
import { containsNode } from './ast-walk.ts';

/** Functions that the binder implements itself. */
const SPECIAL_FORMS: ReadonlySet<string> = new Set(['any_value', 'grouping']);

/** A built-in function takes precedence over a stored function of the same name. */
export function isStoredCall({ schema, name }: FunctionCall): boolean {
  return schema !== undefined || (findFunction(name) === undefined && !SPECIAL_FORMS.has(name));
}

export function containsStoredCall(tree: unknown): boolean {
  return containsNode(
    tree,
    (node) => node.kind === 'call' && ('procedure' in node || isStoredCall(node as FunctionCall)),
  );
}
