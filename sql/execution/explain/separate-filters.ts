/** Rewrites a plan for EXPLAIN, so that a scan's conditions become a separate filter with its own statistics. */

import { mapPhysicalChildren, type PhysicalPlan } from '../../planning/plan/physical-plan.ts';

export function separateFilters(plan: PhysicalPlan): PhysicalPlan {
  if (plan.kind !== 'scan' && plan.kind !== 'point-get') return mapPhysicalChildren(plan, separateFilters);
  // A locking scan keeps its conditions, because it locks only the rows that pass.
  if (plan.conditions.length === 0 || plan.lock !== undefined) return plan;
  const { columns, conditions } = plan;
  const estimatedRows = plan.passingRows ?? plan.estimatedRows;
  return { kind: 'filter', columns, estimatedRows, child: { ...plan, conditions: [] }, conditions };
}
