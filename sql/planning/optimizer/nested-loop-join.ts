/**
 * Correlated nested-loop joins, which run the right side once per left row. They are used when the left order must be
 * preserved or when the join has no equality.
 */

import { type Expression, fieldTypes } from '../../../engine/index.ts';
import { columnAt } from '../plan/expressions.ts';
import type { Join } from '../plan/logical-plan.ts';
import type { PhysicalPlan } from '../plan/physical-plan.ts';
import { firstRow, select } from '../plan/plan-builders.ts';
import { estimateRows } from './cardinality.ts';
import { APPLY_ROW_COST } from './cost-units.ts';
import { choosePath } from './path-choice.ts';
import { joinRowByRow, lookupSource } from './physical-index-join.ts';
import { type BuildContext, buildInnerPlan } from './physical-inner.ts';
import { pushDownPredicates } from './rules/predicate-pushdown.ts';
import { spatialRelation } from './spatial-conditions.ts';

/**
 * Returns the total cost of finding each left row's matches by index merge, as in `ON b.x = a.id OR b.y = a.id`, or in a
 * spatial index.
 */
export function indexMergeLookupCost(plan: Join): number | undefined {
  const hasAlternatives = plan.conditions.some((condition) => condition.kind === 'call' && condition.name === 'or');
  const isSpatial = plan.conditions.some((condition) => spatialRelation(condition) !== undefined);
  const asked = hasAlternatives || isSpatial ? lookupSource(plan) : undefined;
  const path = asked && asked.lock === undefined ? choosePath(asked) : undefined;
  if (path?.merged === undefined && path?.window === undefined) return undefined;
  return estimateRows(plan.left) * (APPLY_ROW_COST + path.cost);
}

/** Builds the join over an already built left side, and preserves its order. */
export function buildNestedLoopJoin(plan: Join, left: PhysicalPlan, context: BuildContext): PhysicalPlan {
  if (plan.type === 'inner' || plan.type === 'left') return joinRowByRow(plan, left, context);
  const { columns, estimatedRows } = left;
  const type = fieldTypes.boolean();
  const marked: PhysicalPlan = {
    kind: 'apply',
    mode: { kind: 'exists' },
    columns: [...columns, { uid: -1, type, name: '' }],
    estimatedRows,
    left,
    ...buildInnerPlan(firstRow(pushDownPredicates(select(plan.right, plan.conditions))), left, context),
  };
  const mark: Expression = { kind: 'column', index: columns.length, type, name: '' };
  const conditions: Expression[] = [plan.type === 'semi' ? mark : { kind: 'call', name: 'not', args: [mark], type }];
  const child: PhysicalPlan = { kind: 'filter', columns: marked.columns, estimatedRows, child: marked, conditions };
  const expressions = columns.map(columnAt);
  return { kind: 'project', columns, estimatedRows, child, expressions };
}
