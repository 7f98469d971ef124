/**
 * Splits an aggregation into a partial phase, which runs where the data is, and a final phase, which merges the partial
 * groups. The result has the same values and types as the unsplit aggregation.
 */

import {
  type AggregateDescriptor,
  type ColumnExpression,
  type Expression,
  type ResolveOptions,
  splitAggregate,
} from '../../../engine/index.ts';
import { columnAt } from '../plan/expressions.ts';
import type { PlanColumn } from '../plan/logical-plan.ts';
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
  const finals: ((columns: readonly Expression[]) => AggregateDescriptor)[] = [];
  const starts: number[] = [];
  for (const { descriptor } of plan.aggregates) {
    const split = splitAggregate({ ...descriptor, distinct: false }, target.resolve);
    if (split === undefined) return undefined;
    starts.push(groupBy.length + partials.length);
    finals.push(split.final);
    for (const partial of split.partial) {
      const args = target.all(partial.args);
      if (args === undefined || !target.computes({ ...partial, args })) return undefined;
      partials.push({ ...partial, args, distinct: descriptor.distinct });
    }
  }
  const columns = columnsOf([...groupBy, ...partials]);
  return {
    groupBy,
    aggregates: partials,
    columns,
    final: (child) => ({
      ...plan,
      child,
      groupBy: groupColumns(plan, groupBy),
      aggregates: plan.aggregates.map(({ uid, descriptor }, i) => {
        const start = starts[i] as number;
        const end = starts[i + 1] ?? columns.length;
        const inputs = columns
          .slice(start, end)
          .map(({ type }, k) => columnAt({ type, name: `partial ${descriptor.name}` }, start + k));
        return { uid, descriptor: (finals[i] as (typeof finals)[number])(inputs) };
      }),
    }),
  };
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
  const calls: PhysicalAggregate['aggregates'][number][] = [];
  for (const call of plan.aggregates) {
    const { name, distinct: isDistinct, orderBy } = call.descriptor;
    if ((!isDistinct && !IDEMPOTENT_AGGREGATES.has(name)) || orderBy.length > 0) return undefined;
    const args = target.all(call.descriptor.args);
    if (args === undefined || args.some(({ type }) => type.class === 'json')) return undefined;
    const inputs = args.map(({ type }, i) => columnAt({ type, name: `argument of ${name}` }, keys.length + i));
    keys.push(...args);
    calls.push({ ...call, descriptor: { ...call.descriptor, args: inputs } });
  }
  return {
    groupBy: keys,
    aggregates: [],
    columns: columnsOf(keys),
    final: (child) => ({ ...plan, child, groupBy: groupColumns(plan, groupBy), aggregates: calls }),
  };
}

function groupColumns(plan: PhysicalAggregate, groupBy: readonly Expression[]): ColumnExpression[] {
  return groupBy.map(({ type }, index) => columnAt({ type, name: plan.columns[index]?.name ?? '' }, index));
}

function columnsOf(parts: readonly Pick<Expression, 'type'>[]): readonly PlanColumn[] {
  return parts.map(({ type }) => ({ uid: -1, type, name: '' }));
}
