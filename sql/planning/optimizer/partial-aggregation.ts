/**
 * Splits an aggregation into a partial phase, which runs where the data is, and a final phase, which merges the partial
 * groups. The result has the same values and types as the unsplit aggregation.
 */

import { pushAll } from '../../../base/index.ts';
import {
  type AggregateDescriptor,
  type Expression,
  type ResolveOptions,
  splitAggregate,
} from '../../../engine/index.ts';
import { columnAt } from '../plan/expressions.ts';
import type { AggregateCall, PlanColumn } from '../plan/logical-plan.ts';
import type { PhysicalAggregate, PhysicalPlan } from '../plan/physical-plan.ts';

export interface SplitAggregation {
  /** The grouping expressions of the partial phase. */
  readonly groupBy: readonly Expression[];
  readonly aggregates: readonly AggregateDescriptor[];
  readonly columns: readonly PlanColumn[];
  /** Builds the final phase over the partial results. */
  final(partials: PhysicalPlan): PhysicalAggregate;
}

/** The capabilities of the node that runs the partial phase. */
export interface PartialAggregationTarget {
  readonly resolve: ResolveOptions;
  /** Rewrites expressions for that node. Returns undefined if it cannot evaluate one of them. */
  all(expressions: readonly Expression[]): Expression[] | undefined;
  computes(aggregate: AggregateDescriptor): boolean;
  /** No two nodes see the same argument of a DISTINCT aggregate, so their results can be merged like any others. */
  readonly hasOwnValues?: boolean;
}

/** Returns undefined if an aggregate cannot be split. */
export function splitAggregation(
  plan: PhysicalAggregate,
  target: PartialAggregationTarget,
): SplitAggregation | undefined {
  const groupBy = target.all(plan.groupBy);
  if (groupBy === undefined) return undefined;
  const hasDistinct = plan.aggregates.some(({ descriptor }) => descriptor.distinct);
  if (hasDistinct && target.hasOwnValues !== true) return splitDistinctAggregation(plan, groupBy, target);
  const partials: AggregateDescriptor[] = [];
  const finals: AggregateCall[] = [];
  for (const { uid, descriptor } of plan.aggregates) {
    const split = splitAggregate({ ...descriptor, distinct: false }, target.resolve);
    if (split === undefined) return undefined;
    const [start, name] = [groupBy.length + partials.length, `partial ${descriptor.name}`];
    const inputs = split.partial.map(({ type }, i) => columnAt({ type, name }, start + i));
    finals.push({ uid, descriptor: split.final(inputs) });
    for (const partial of split.partial) {
      const args = target.all(partial.args);
      if (args === undefined || !target.computes({ ...partial, args })) return undefined;
      partials.push({ ...partial, args, distinct: descriptor.distinct });
    }
  }
  return phasesOf(plan, groupBy, partials, finals);
}

/** Aggregates whose result is unaffected by duplicate inputs. */
const IDEMPOTENT_AGGREGATES: ReadonlySet<string> = new Set(['min', 'max', 'any_value', 'bit_and', 'bit_or']);

/**
 * Splits an aggregation whose aggregates are all DISTINCT or unaffected by duplicates. The partial phase only
 * deduplicates the combinations of group and arguments, in first-seen order, and the final phase computes the
 * aggregates.
 */
function splitDistinctAggregation(
  plan: PhysicalAggregate,
  groupBy: readonly Expression[],
  target: PartialAggregationTarget,
): SplitAggregation | undefined {
  const keys = [...groupBy];
  const calls: AggregateCall[] = [];
  for (const call of plan.aggregates) {
    const { name, distinct: isDistinct, orderBy } = call.descriptor;
    if ((!isDistinct && !IDEMPOTENT_AGGREGATES.has(name)) || orderBy.length > 0) return undefined;
    const args = target.all(call.descriptor.args);
    if (args === undefined || args.some(({ type }) => type.class === 'json')) return undefined;
    const inputs = args.map(({ type }, i) => columnAt({ type, name: `argument of ${name}` }, keys.length + i));
    pushAll(keys, args);
    calls.push({ ...call, descriptor: { ...call.descriptor, args: inputs } });
  }
  return phasesOf(plan, keys, [], calls);
}

/** `keys` begin with the groups of `plan`. */
function phasesOf(
  plan: PhysicalAggregate,
  keys: readonly Expression[],
  partials: readonly AggregateDescriptor[],
  finals: readonly AggregateCall[],
): SplitAggregation {
  const groupBy = plan.groupBy.map((_, i) => columnAt({ type: keys[i]!.type, name: plan.columns[i]?.name ?? '' }, i));
  return {
    groupBy: keys,
    aggregates: partials,
    columns: [...keys, ...partials].map(({ type }) => ({ uid: -1, type, name: '' })),
    final: (child) => ({ ...plan, child, groupBy, aggregates: finals }),
  };
}
