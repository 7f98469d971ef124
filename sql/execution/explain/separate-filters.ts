/** Rewrites a plan for EXPLAIN, so that a scan's conditions become a separate filter with its own statistics. */

import type { PhysicalPlan } from '../../planning/plan/physical-plan.ts';

export function separateFilters(plan: PhysicalPlan): PhysicalPlan {
  switch (plan.kind) {
    case 'scan':
    case 'point-get': {
      // A locking scan keeps its conditions, because it locks only the rows that pass.
      if (plan.conditions.length === 0 || plan.lock !== undefined) return plan;
      const { columns, conditions } = plan;
      const estimatedRows = plan.passingRows ?? plan.estimatedRows;
      return { kind: 'filter', columns, estimatedRows, child: { ...plan, conditions: [] }, conditions };
    }
    case 'reader':
    case 'virtual-scan':
    case 'json-table':
    case 'stored-call':
    case 'text-search':
    case 'values':
      return plan;
    case 'cte-scan':
      return plan.plan === undefined ? plan : { ...plan, plan: separateFilters(plan.plan) };
    case 'hash-join':
    case 'loop-join':
    case 'index-join':
    case 'apply':
      return { ...plan, left: separateFilters(plan.left), right: separateFilters(plan.right) };
    case 'set-operation':
      return { ...plan, children: plan.children.map(separateFilters) };
    case 'recursive-cte':
      return { ...plan, seed: separateFilters(plan.seed), step: separateFilters(plan.step) };
    default:
      return { ...plan, child: separateFilters(plan.child) };
  }
}
