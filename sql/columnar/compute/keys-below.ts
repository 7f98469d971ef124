/**
 * Keys of a join that are keys of groups below it: groups that have no partner need not be made. So a join with few rows on its
 * right side spares most of an aggregation on its left, as in `x > (SELECT AVG(x) … WHERE key = outer.key)`.
 */

import type { Expression } from '../../../engine/index.ts';
import type { PhysicalAggregate, PhysicalHashJoin, PhysicalPlan } from '../../plan/physical-plan.ts';

export interface KeysBelow {
  readonly groups: PhysicalAggregate;
  /** Over the columns of what is grouped. */
  readonly keys: readonly Expression[];
}

/** Undefined where a key is no column of its own, or none that tells groups apart. */
export function keysBelow({ left, leftKeys }: PhysicalHashJoin): KeysBelow | undefined {
  let plan: PhysicalPlan = left;
  let keys = leftKeys;
  while (plan.kind === 'project' || plan.kind === 'filter') {
    if (plan.kind === 'project') {
      const found = columnsOf(keys, plan.expressions);
      if (found === undefined) return undefined;
      keys = found;
    }
    plan = plan.child;
  }
  if (plan.kind !== 'aggregate') return undefined;
  const found = columnsOf(keys, plan.groupBy);
  return found && { groups: plan, keys: found };
}

function columnsOf(keys: readonly Expression[], below: readonly Expression[]): readonly Expression[] | undefined {
  const found = keys.map((key) => (key.kind === 'column' ? below[key.index] : undefined));
  return found.every((expression) => expression !== undefined) ? found : undefined;
}
