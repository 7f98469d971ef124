/** Function names that the grammar treats specially. */

import { AGGREGATE_NAMES, type AggregateName } from './ast.ts';

/** Maps the lower-case names of aggregate functions to their canonical names. */
export const AGGREGATES = new Map<string, AggregateName>([
  ...AGGREGATE_NAMES.map((name) => [name, name] as const),
  ['std', 'stddev_pop'],
  ['stddev', 'stddev_pop'],
  ['variance', 'var_pop'],
]);

/** The aggregates whose names are not keywords, so that white space may precede the parenthesis. */
export const NON_KEYWORD_AGGREGATES = new Set(['avg', 'approx_count_distinct', 'approx_percentile']);

/** The subset of IGNORE_SPACE_FUNCTIONS that the AST keeps as calls with the same name. */
const SPACE_SENSITIVE_CALL_NAMES = new Set([
  'curdate',
  'curtime',
  'now',
  'session_user',
  'substring',
  'sysdate',
  'system_user',
]);

/** The function names that are keywords only if the parenthesis follows immediately, or under IGNORE_SPACE. */
export const IGNORE_SPACE_FUNCTIONS = new Set([
  ...SPACE_SENSITIVE_CALL_NAMES,
  'adddate',
  'cast',
  'date_add',
  'date_sub',
  'extract',
  'mid',
  'position',
  'subdate',
  'substr',
  'trim',
]);

const NONRESERVED_FUNCTION_NAMES = new Set(['adddate', 'subdate', 'session_user', 'system_user', 'sysdate']);

/** Returns whether the word cannot be a name if a parenthesis follows immediately. */
export function isFunctionKeyword(word: string): boolean {
  if (IGNORE_SPACE_FUNCTIONS.has(word)) return !NONRESERVED_FUNCTION_NAMES.has(word);
  return AGGREGATES.has(word) && !NON_KEYWORD_AGGREGATES.has(word) && !word.startsWith('json_');
}

/**
 * Returns whether a call by this name would mean something else without a space before the parenthesis, as in `count
 * (a)`.
 */
export function isAffectedByIgnoreSpace(name: string): boolean {
  if (IGNORE_SPACE_FUNCTIONS.has(name)) return !SPACE_SENSITIVE_CALL_NAMES.has(name);
  return AGGREGATES.has(name) && !NON_KEYWORD_AGGREGATES.has(name);
}
