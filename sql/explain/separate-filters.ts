/** Rewrites a plan for EXPLAIN, so that a scan's conditions become a separate filter with its own statistics. */

import type { PhysicalPlan } from '../plan/physical-plan.ts';

export function apartFilters(plan: PhysicalPlan): PhysicalPlan {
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
      return plan.plan === undefined ? plan : { ...plan, plan: apartFilters(plan.plan) };
    case 'hash-join':
    case 'loop-join':
    case 'index-join':
    case 'apply':
      return { ...plan, left: apartFilters(plan.left), right: apartFilters(plan.right) };
    case 'set-operation':
      return { ...plan, children: plan.children.map(apartFilters) };
    case 'recursive-cte':
      return { ...plan, seed: apartFilters(plan.seed), step: apartFilters(plan.step) };
    default:
      return { ...plan, child: apartFilters(plan.child) };
  }
}
