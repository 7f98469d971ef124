/** Carries the comparisons of a column with constants over to a value that equals the column. */

import { flatMap } from '../../../../base/index.ts';
import type { Expression } from '../../../../engine/index.ts';
import { argumentsOf, isExecutionConstant, readsFallibleParameter, substituteColumns } from '../../plan/expressions.ts';
import type { DataSource } from '../../plan/logical-plan.ts';

const COMPARISONS: ReadonlySet<string> = new Set(['=', '<>', '<', '<=', '>', '>=', 'in']);
/** Conditions are compared in pairs, so a longer list is not searched for contradictions. */
const MAX_CONDITIONS = 16;

/** Returns whether two values that are equal also compare alike with all others. */
function haveSameComparisonType({ type: one }: Expression, { type: other }: Expression): boolean {
  if (one.class !== other.class) return false;
  return one.class === 'int' || (one.class === 'string' && one.collation === other.collation);
}

function isPlainConstant(value: Expression, column: Expression): boolean {
  return haveSameComparisonType(value, column) && isExecutionConstant(value) && !readsFallibleParameter(value);
}

/** Returns the comparisons of `column` with constants among `conditions`, with `equal` in its place. */
export function transitiveComparisons(
  conditions: readonly Expression[],
  column: Expression,
  equal: Expression,
): Expression[] {
  if (column.kind !== 'column' || !haveSameComparisonType(column, equal)) return [];
  return flatMap(conditions, (condition) => {
    if (condition.kind !== 'call' || !COMPARISONS.has(condition.name)) return [];
    const [first, ...values] = condition.args;
    const isOnColumn = first?.kind === 'column' && first.index === column.index;
    if (!isOnColumn || !values.every((value) => isPlainConstant(value, column))) return [];
    return substituteColumns(condition, new Map([[column.index, equal]]));
  });
}

/** Returns whether the table's conditions allow only values of the column that sort as equal. */
export function hasOneValue({ conditions }: DataSource, column: Expression): boolean {
  return transitiveComparisons(conditions, column, column).some(
    (comparison) => comparison.kind === 'call' && comparison.name === '=',
  );
}

/** Returns a constant condition that the table's conditions imply and that is false, as in `a = 1 AND a = 2`. */
export function contradictionOf({ conditions, figures }: DataSource): Expression | undefined {
  if (conditions.length < 2 || conditions.length > MAX_CONDITIONS) return undefined;
  for (const condition of conditions) {
    const [column, value] = argumentsOf(condition, '=');
    if (column?.kind !== 'column' || value === undefined || !isPlainConstant(value, column)) continue;
    const others = conditions.filter((other) => other !== condition);
    const found = transitiveComparisons(others, column, value).find((implied) => figures.isFalse(implied));
    if (found !== undefined) return found;
  }
  return undefined;
}
