/**
 * What a plan costs, in the units that MySQL's EXPLAIN shows: about one for ten rows that are read in order. For people
 * who compare plans; the planner weighs access paths and joins itself.
 */

import { type PhysicalPlan, physicalChildren } from '../plan/physical-plan.ts';

const ROW = 0.1;
const SEEK = 0.25;
const KEPT_ROW = 0.05;

const costs = new WeakMap<PhysicalPlan, number>();

export function planCost(plan: PhysicalPlan): number {
  let cost = costs.get(plan);
  if (cost === undefined) {
    cost = costOf(plan);
    costs.set(plan, cost);
  }
  return cost;
}

function costOf(plan: PhysicalPlan): number {
  const below = physicalChildren(plan).reduce((sum, child) => sum + planCost(child), 0);
  switch (plan.kind) {
    case 'point-get':
      return SEEK;
    case 'scan':
      return SEEK + plan.estimatedRows * (plan.index === undefined || plan.covering ? ROW : ROW + SEEK);
    case 'reader':
      return SEEK + plan.scan.estimatedRows * (plan.lookup === undefined ? ROW : ROW + SEEK);
    case 'virtual-scan':
      return plan.estimatedRows * ROW;
    case 'hash-join':
      return below + (plan.right.estimatedRows + plan.estimatedRows) * KEPT_ROW;
    case 'loop-join':
      return below + plan.left.estimatedRows * plan.right.estimatedRows * KEPT_ROW;
    case 'apply':
    case 'index-join':
      if (plan.kind === 'apply' && plan.keys !== undefined) return below + plan.right.estimatedRows * KEPT_ROW;
      return planCost(plan.left) + Math.max(1, plan.left.estimatedRows) * planCost(plan.right);
    case 'aggregate':
    case 'distinct':
    case 'sort':
    case 'top-n':
    case 'window':
      return below + physicalChildren(plan).reduce((rows, child) => rows + child.estimatedRows, 0) * KEPT_ROW;
    case 'limit': {
      const [child] = physicalChildren(plan);
      const share = child === undefined || child.estimatedRows <= 0 ? 1 : plan.estimatedRows / child.estimatedRows;
      return below * Math.min(1, share);
    }
    default:
      return below;
  }
}
