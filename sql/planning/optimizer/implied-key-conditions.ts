/**
 * Filters the left side of a join by what the join implies for its keys, so that rows that it would drop are not read or
 * looked up. This happens after the join order is chosen, because the estimates would count such a condition twice.
 */

import type { Expression } from '../../../engine/index.ts';
import { isNotNull, sameExpression } from '../plan/expressions.ts';
import type { Join, SortItem } from '../plan/logical-plan.ts';
import { select } from '../plan/plan-builders.ts';
import { hasSideEffects } from '../plan/plan-walk.ts';
import { equiKeys } from './equi-keys.ts';
import { transitiveComparisons } from './rules/equal-values.ts';
import { pushDownPredicates } from './rules/predicate-pushdown.ts';

/** Excludes the keys outside the ranges that the right side's conditions allow. */
export function withRangesImpliedByRight(plan: Join): Join {
  const hasConditions = plan.right.kind === 'data-source' && plan.right.conditions.length > 0;
  return hasConditions ? withImpliedKeyConditions(plan, (_, compared) => compared) : plan;
}

/**
 * Also excludes NULLs, with which an index scan would begin. With an order, only its first column can narrow the scan.
 */
export function withNarrowedKeys(plan: Join, [first]: readonly SortItem[]): Join {
  return withImpliedKeyConditions(plan, (key, compared) => {
    if (first !== undefined && !sameExpression(first.expression, key)) return [];
    const isNullable = plan.left.columns.find(({ uid }) => uid === key.index)?.type.nullable === true;
    return isNullable && compared.length === 0 ? [isNotNull(key)] : compared;
  });
}

type KeyColumn = Extract<Expression, { kind: 'column' }>;

/** `choose` receives each left key, and the right side's comparisons with that key in place of their column. */
function withImpliedKeyConditions(
  plan: Join,
  choose: (key: KeyColumn, compared: Expression[]) => readonly Expression[],
): Join {
  if (plan.type !== 'inner' && plan.type !== 'semi') return plan;
  const { left: keys, right: others, nullSafe } = equiKeys(plan);
  const ofRight = plan.right.kind === 'data-source' ? plan.right.conditions : [];
  const implied = keys.flatMap((key, i) =>
    key.kind !== 'column' || nullSafe[i] === true
      ? []
      : choose(key, transitiveComparisons(ofRight, others[i] as Expression, key)),
  );
  if (implied.length === 0 || hasSideEffects(plan.left)) return plan;
  return { ...plan, left: pushDownPredicates(select(plan.left, implied)) };
}
