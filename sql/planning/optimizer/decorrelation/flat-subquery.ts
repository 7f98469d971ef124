/** The form of a correlated subquery from which a join can be built, and the operations on it that need no domain. */

import { type Expression, resolveAggregate } from '../../../../engine/index.ts';
import { COMPARISON_OPERATORS, columnOf, readsAnyColumn, SWAPPED_OPERATORS, uidsOf } from '../../plan/expressions.ts';
import { haveSameOrdering } from '../../plan/functional-dependency.ts';
import type { AggregateCall, Limit, LogicalPlan, PlanColumn, WindowCall } from '../../plan/logical-plan.ts';
import type { OptimizerContext } from '../optimizer-context.ts';

/** For each outer row, the subquery has the rows of `plan` that satisfy `conditions`, extended by `values`. */
export interface FlatSubquery {
  /** It reads no outer column. */
  readonly plan: LogicalPlan;
  readonly conditions: readonly Expression[];
  /** By uid, the columns that are computed after the join, because they read the outer row or may fail. */
  readonly values: ReadonlyMap<number, Expression>;
  /**
   * Present for an aggregation without GROUP BY, which has a row even if nothing matches. It needs an outer join, and
   * these conditions then decide whether the row counts.
   */
  readonly having?: readonly Expression[] | undefined;
  /** No outer row has more than one match. */
  readonly isSingleRow?: boolean | undefined;
}

export function flatSubquery(plan: LogicalPlan, conditions: readonly Expression[] = []): FlatSubquery {
  return { plan, conditions, values: new Map() };
}

/** A comparison of a value of the subquery with one of the outer row. */
export interface Correlation {
  readonly inner: Expression;
  readonly outer: Expression;
  /** The operator, for `inner` on its left. */
  readonly operator: string;
  /** Returns the comparison with another inner value. */
  withInner(value: Expression): Expression;
}

/** Matches only comparisons that agree with grouping and sorting on which values are equal. */
export function correlationOf(
  condition: Expression,
  plan: LogicalPlan,
  outerUids: ReadonlySet<number>,
): Correlation | undefined {
  if (condition.kind !== 'call' || !COMPARISON_OPERATORS.includes(condition.name)) return undefined;
  const { name, args } = condition;
  const own = uidsOf(plan.columns);
  const side = args.findIndex((arg) => readsAnyColumn(arg, own));
  const [inner, outer] = [args[side], args[1 - side]];
  if (inner === undefined || outer === undefined) return undefined;
  if (readsAnyColumn(inner, outerUids) || readsAnyColumn(outer, own) || !readsAnyColumn(outer, outerUids))
    return undefined;
  if (!haveSameOrdering(inner, outer) || inner.type.class === 'json') return undefined;
  const operator = side === 0 ? name : (SWAPPED_OPERATORS[name] ?? name);
  return { inner, outer, operator, withInner: (value) => ({ ...condition, args: args.with(side, value) }) };
}

export function isEqualityCorrelation(correlation: Correlation | undefined): boolean {
  return correlation?.operator === '=' || correlation?.operator === '<=>';
}

export function aggregateCall(name: string, args: readonly Expression[], context: OptimizerContext): AggregateCall {
  return { uid: context.nextUid(), descriptor: resolveAggregate(name, args, {}, context.resolveOptions) };
}

/** Returns the column of an aggregate or window function, as it is after an outer join. */
export function resultColumn({ uid, descriptor: { name, type } }: AggregateCall | WindowCall): PlanColumn {
  return { uid, name, type: { ...type, nullable: true } };
}

/** The results of the aggregates that are not NULL for an empty input. */
const EMPTY_INPUT_RESULTS: Readonly<Record<string, number | bigint>> = {
  count: 0,
  bit_or: 0,
  bit_xor: 0,
  bit_and: 2n ** 64n - 1n,
};

/**
 * Returns the values of the aggregates for which a missing group does not mean NULL. Ignoring those is known as the
 * COUNT bug. Returns undefined if such a value is not known.
 */
export function withEmptyInputResults(aggregates: readonly AggregateCall[]): FlatSubquery['values'] | undefined {
  const values = new Map<number, Expression>();
  for (const call of aggregates) {
    const { name, type } = call.descriptor;
    const value = EMPTY_INPUT_RESULTS[name];
    if (value === undefined && type.nullable) continue;
    if (value === undefined || type.class !== 'int') return undefined;
    const args: Expression[] = [columnOf(resultColumn(call)), { kind: 'constant', value, type }];
    values.set(call.uid, { kind: 'call', name: 'ifnull', args, type });
  }
  return values;
}

/** Returns the conditions on a row's number within its partition that correspond to a LIMIT. */
export function limitConditions(
  { count, offset }: Limit,
  rowNumber: Expression,
  context: OptimizerContext,
): Expression[] {
  const checked = (value: Expression): Expression =>
    value.kind === 'constant' && typeof value.value === 'number' ? value : context.call('limit value', [value]);
  if (offset === undefined) return [context.call('<=', [rowNumber, checked(count)])];
  const last = context.call('+', [checked(offset), checked(count)]);
  return [context.call('>', [rowNumber, checked(offset)]), context.call('<=', [rowNumber, last])];
}
