/** Implements max_join_size and sql_big_selects, which `mysql --safe-updates` sets. */

import { sqlErrors } from '../../engine/index.ts';
import type { PlanEnvironment } from '../planning/binder/bind-context.ts';
import { type PhysicalPlan, physicalChildren } from '../planning/plan/physical-plan.ts';

/** Returns whether some operator of a query is expected to produce more rows than the session allows. */
export function exceedsJoinSize(plan: PhysicalPlan, environment: PlanEnvironment): boolean {
  if (environment.variable('session', 'sql_big_selects').value === 1) return false;
  const limit = Number(environment.variable('session', 'max_join_size').value);
  const nodes = [plan];
  for (const node of nodes) nodes.push(...physicalChildren(node));
  return nodes.some(({ estimatedRows }) => estimatedRows > limit);
}

/** It runs when the plan is executed, so that EXPLAIN can show the plan. */
export function refuseBigSelect(): never {
  throw sqlErrors.tooBigSelect();
}
