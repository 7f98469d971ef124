/**
 * Decides which of the literals that the plan cache has extracted become parameters.
 *
 * A constant argument often makes a better plan, so an argument becomes a parameter only after the server has seen it vary.
 * Some arguments decide the type or the form of the result, such as the digits of ROUND or a format. They stay constants,
 * like those of every function that is not listed here.
 */

import type * as ast from '../../../parser/index.ts';
import { nodesOfKind } from '../../../parser/index.ts';

/** With 'typed if varied', a parameter has the exact type of its literal, because that shows in the result's metadata. */
export type LiteralMode = 'parameter' | 'if varied' | 'typed if varied' | 'constant';

const ALL = Number.POSITIVE_INFINITY;

/** The number of leading arguments that may be parameters, by function. */
const VARIABLE_ARGUMENTS: ReadonlyMap<string, number> = new Map(
  (
    [
      [ALL, 'coalesce field greatest if ifnull least nullif'],
      [ALL, 'abs ceil ceiling floor mod pow power radians sqrt'],
      [ALL, 'concat concat_ws find_in_set instr lcase locate lower replace ucase upper'],
      [ALL, 'from_base64 hex inet6_aton inet_aton md5 sha sha1 unhex'],
      [ALL, 'json_array json_array_append json_array_insert json_contains json_contains_path json_extract json_insert'],
      [ALL, 'json_merge_patch json_merge_preserve json_object json_overlaps json_remove json_replace json_set'],
      [ALL, 'date datediff from_unixtime month to_days year'],
      [ALL, 'point st_contains st_distance_sphere st_geomfromtext st_within'],
      [1, 'left right round sha2 str_to_date substr substring truncate uuid_to_bin'],
    ] as const
  ).flatMap(([count, names]) => names.split(' ').map((name) => [name, count] as const)),
);

/** The kinds of syntax whose operands may all be parameters. */
const VARIABLE_SYNTAX: ReadonlySet<ast.Expression['kind']> = new Set([
  'aggregate',
  'case',
  'cast',
  'convert-using',
  'date-arithmetic',
  'match',
  'timestamp-function',
  'trim',
]);

/** Beside a date, these functions return as many fraction digits as a constant string has. */
export function takesFractionDigits(name: string): boolean {
  return name === 'greatest' || name === 'least';
}

function isComputedFromStrings(node: ast.Expression | undefined): boolean {
  if (node === undefined || node.kind === 'string') return false;
  return nodesOfKind(node, 'string').length > 0 && nodesOfKind(node, 'column').length === 0;
}

/** Returns the mode for an argument of `node`, which is bound in the mode `outer`. */
export function argumentMode(outer: LiteralMode, node: ast.Expression, position: number): LiteralMode {
  const mayVary =
    node.kind === 'call' ? position < (VARIABLE_ARGUMENTS.get(node.name) ?? 0) : VARIABLE_SYNTAX.has(node.kind);
  if (!mayVary) return 'constant';
  if (node.kind === 'call' && takesFractionDigits(node.name) && isComputedFromStrings(node.args[position]))
    return 'constant';
  return outer === 'parameter' ? 'if varied' : outer;
}

/** The expressions of a select list keep their constants if GROUP BY or DISTINCT needs them to equal other expressions. */
export function selectListMode({ groupBy, distinct }: ast.Select, orderBy: readonly ast.OrderItem[]): LiteralMode {
  const isReference = ({ expression }: { readonly expression: ast.Expression }): boolean =>
    expression.kind === 'column' || expression.kind === 'integer';
  if (groupBy !== undefined && (groupBy.rollup || groupBy.sets !== undefined || !groupBy.items.every(isReference)))
    return 'constant';
  return distinct && !orderBy.every(isReference) ? 'constant' : 'typed if varied';
}
