/** Distinguishes calls of stored functions from calls of built-in ones. */

import { findFunction } from '../../engine/index.ts';
import type { FunctionCall } from '../../parser/index.ts';

/** Functions that the binder itself makes something of. */
const OWN_FORMS: ReadonlySet<string> = new Set(['any_value', 'grouping']);

/** A function of the server goes before a stored one of its name. */
export function isStoredCall({ schema, name }: FunctionCall): boolean {
  return schema !== undefined || (findFunction(name) === undefined && !OWN_FORMS.has(name));
}
