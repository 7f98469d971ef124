/**
 * Semi-join reduction below an aggregation. When a join's left input is an aggregation that groups by the join keys,
 * the groups that match no right row are not needed. Filtering the aggregation's input by the keys of a small right
 * side then saves most of the work, as in `x > (SELECT AVG(x) … WHERE key = outer.key)`.
 */

import type { Expression } from '../../../engine/index.ts';
import type { PhysicalAggregate, PhysicalHashJoin, PhysicalPlan } from '../../plan/physical-plan.ts';

export interface KeysBelow {
  readonly groups: PhysicalAggregate;
  /** The join keys, expressed over the aggregation's input. */
  readonly keys: readonly Expression[];
}

/** Returns undefined unless every join key is a plain column that maps to a group key. */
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
