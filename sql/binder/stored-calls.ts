/** Which calls are those of stored functions, and which others wait. */

import { type Expression, findFunction } from '../../engine/index.ts';
import type { FunctionCall } from '../../parser/index.ts';

/** Functions that the binder itself makes something of. */
const OWN_FORMS: ReadonlySet<string> = new Set(['any_value', 'grouping']);

/** A function of the server goes before a stored one of its name. */
export function isStoredCall({ schema, name }: FunctionCall): boolean {
  return schema !== undefined || (findFunction(name) === undefined && !OWN_FORMS.has(name));
}

/** Functions that suspend the statement around them. */
export const WAITING: ReadonlySet<string> = new Set([
  'sleep',
  'benchmark',
  'load_file',
  'get_lock',
  'release_lock',
  'release_all_locks',
  'is_free_lock',
  'is_used_lock',
  'wait_for_executed_gtid_set',
  'master_pos_wait',
  'source_pos_wait',
]);

export function mayWait(expression: Expression): boolean {
  return expression.kind === 'call' && (WAITING.has(expression.name) || expression.args.some(mayWait));
}
