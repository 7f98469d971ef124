/** Rejects geometry arguments for functions that need a number or an ordering, as MySQL does. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import type { Expression } from '../expression.ts';

const ORDERING_FUNCTIONS: ReadonlySet<string> = new Set('< <= > >= between greatest least min max'.split(' '));
const NUMERIC_FUNCTIONS: ReadonlySet<string> = new Set(
  `+ - * / % div mod | & ^ ~ << >> abs sign round truncate floor ceil ceiling sqrt pow power
  exp ln log log2 log10 sin cos tan cot asin acos atan atan2 degrees radians rand conv
  sum avg std stddev_pop stddev_samp var_pop var_samp variance`.split(/\s+/),
);
const NAMES_IN_ERRORS: Readonly<Record<string, string>> = {
  'unary -': '-',
  div: 'DIV',
  mod: '%',
  power: 'pow',
  ceil: 'ceiling',
};

export function requiresNumericArguments(name: string): boolean {
  return NUMERIC_FUNCTIONS.has(name) || name === 'unary -';
}

/** Throws error 1210. */
export function refuseGeometries(name: string, args: readonly Expression[]): void {
  if (!args.some(({ type }) => type.geometry !== undefined)) return;
  if (requiresNumericArguments(name) || ORDERING_FUNCTIONS.has(name))
    throw sqlErrors.wrongArguments(NAMES_IN_ERRORS[name] ?? name);
}
