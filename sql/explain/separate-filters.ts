/** Plans for EXPLAIN: conditions that a scan checks itself become steps of their own, with figures of their own. */

import type { PhysicalPlan } from '../plan/physical-plan.ts';

export function apartFilters(plan: PhysicalPlan): PhysicalPlan {
  switch (plan.kind) {
    case 'scan':
    case 'point-get': {
      // Rows are locked once they have passed.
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
