/**
 * The precondition for pushing a filter below an operator that treats rows with equal keys as one group: aggregation,
 * DISTINCT, window partitions and set operations. Equal keys need not be identical. 'Malmo' equals 'MALMÖ' in the
 * default collation, but LENGTH, LIKE and REGEXP tell them apart.
 */

import type { Expression, FieldType } from '../../../../engine/index.ts';
import { ExpressionIndex } from '../../plan/expression-index.ts';
import { COMPARISON_OPERATORS, isVolatile } from '../../plan/expressions.ts';

/** These compare an operand as grouping does. An operand that is compared in another way is wrapped in a cast. */
const COMPARISONS: ReadonlySet<string> = new Set([...COMPARISON_OPERATORS, 'in', 'is null', 'is not null']);

/** Strings have collations, floating-point numbers have two zeros, and JSON has both 1 and 1.0. */
function areEqualValuesIdentical(type: FieldType): boolean {
  return type.class !== 'string' && type.class !== 'real' && type.class !== 'json';
}

/**
 * Returns a test of whether a condition has the same result for all rows with equal `keys`. Columns that are not in
 * `own` belong to an outer query, and are the same for all rows.
 */
export function keepsWholeGroups(
  keys: readonly Expression[],
  own: ReadonlySet<number>,
): (condition: Expression) => boolean {
  let index: ExpressionIndex<Expression> | undefined;
  const isKey = (expression: Expression): boolean => {
    index ??= ExpressionIndex.of(keys, (key) => key);
    return index.find([expression]) !== undefined;
  };
  const isUniform = (expression: Expression): boolean => {
    if (areEqualValuesIdentical(expression.type) && isKey(expression)) return true;
    if (expression.kind !== 'call') return expression.kind !== 'column' || !own.has(expression.index);
    const isComparison = COMPARISONS.has(expression.name);
    return expression.args.every((arg) => (isComparison && isKey(arg)) || isUniform(arg));
  };
  return (condition) => !isVolatile(condition) && isUniform(condition);
}
