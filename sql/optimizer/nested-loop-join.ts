/** Joins whose right side runs on its own for each left row: where the order of these has to stay, or no equality pairs the rows. */

import { type Expression, fieldTypes } from '../../engine/index.ts';
import type { Join } from '../plan/logical-plan.ts';
import type { PhysicalPlan } from '../plan/physical-plan.ts';
import { select } from '../plan/plan-builders.ts';
import { choosePath } from './access-path.ts';
import { estimateRows } from './cardinality.ts';
import { askedSource, type BuildStep, joinRowByRow } from './physical-index-join.ts';
import { type BuildContext, buildInner } from './physical-inner.ts';
import { pushDownPredicates } from './rules/predicate-pushdown.ts';

/** A row for which the other side runs on its own, beside what it finds there. */
export const APPLIED_ROW = 12;

/** Of all left rows, where each finds its partners by an index merge: `ON b.x = a.id OR b.y = a.id`. */
export function mergedLookupCost(plan: Join): number | undefined {
  const hasAlternatives = plan.conditions.some((condition) => condition.kind === 'call' && condition.name === 'or');
  const asked = hasAlternatives ? askedSource(plan) : undefined;
  const path = asked && asked.lock === undefined ? choosePath(asked, undefined) : undefined;
  return path?.merged && estimateRows(plan.left) * (APPLIED_ROW + path.cost);
}

/** Over its left side as it was built, whose order the rows keep. */
export function buildAppliedJoin(
  plan: Join,
  left: PhysicalPlan,
  context: BuildContext,
  build: BuildStep,
): PhysicalPlan {
  if (plan.type === 'inner' || plan.type === 'left') return joinRowByRow(plan, left, context, build);
  const { columns, estimatedRows } = left;
  const type = fieldTypes.boolean();
  const marked: PhysicalPlan = {
    kind: 'apply',
    mode: { kind: 'exists' },
    columns: [...columns, { uid: -1, type, name: '' }],
    estimatedRows,
    left,
    ...buildInner(pushDownPredicates(select(plan.right, plan.conditions)), left, context, build),
  };
  const mark: Expression = { kind: 'column', index: columns.length, type, name: '' };
  const conditions: Expression[] = [plan.type === 'semi' ? mark : { kind: 'call', name: 'not', args: [mark], type }];
  const child: PhysicalPlan = { kind: 'filter', columns: marked.columns, estimatedRows, child: marked, conditions };
  const expressions = columns.map(({ type, name }, index): Expression => ({ kind: 'column', index, type, name }));
  return { kind: 'project', columns, estimatedRows, child, expressions };
}
