/**
 * Unnests correlated scalar subqueries into left joins. For example, `x = (SELECT MAX(y) FROM t WHERE t.k = outer.k)`
 * becomes a join with t grouped by k. An EXISTS that cannot become a semi join is joined with the subquery's distinct
 * keys. A subquery that has at most one row per key is joined as it is.
 *
 * The rule applies only if every outer reference is an equality with a subquery column, and if the join is cheaper than
 * running the subquery for each outer row.
 */

import { type Expression, type FieldType, fieldTypes } from '../../../../engine/index.ts';
import { columnOf, coveredBy, touches, uidsOf } from '../../plan/expressions.ts';
import { hasOneRowPerKey } from '../../plan/functional-dependency.ts';
import type { Aggregation, Apply, LogicalPlan, PlanColumn, Projection } from '../../plan/logical-plan.ts';
import { join, project, select } from '../../plan/plan-builders.ts';
import { hasSideEffects, mapChildren, refersTo } from '../../plan/plan-walk.ts';
import { usesAnyColumnar, usesOnlyColumnar } from '../access-path.ts';
import { estimateRows } from '../cardinality.ts';
import { readCost } from '../cost.ts';
import { SUBPLAN_START_COST } from '../cost-units.ts';
import type { OptimizerContext } from '../optimizer-context.ts';
import { findLookup } from '../physical-index-join.ts';
import { decorrelate, findUse, stripForExists } from './decorrelate.ts';
import { factorise, pushDownPredicates } from './predicate-pushdown.ts';

/** `conditions` are the filters directly above `plan`. */
export function unnestScalars(
  plan: LogicalPlan,
  context: OptimizerContext,
  conditions: readonly Expression[] = [],
): LogicalPlan {
  const next = plan.kind === 'selection' ? plan.conditions : plan.kind === 'apply' ? conditions : [];
  const rebuilt = mapChildren(plan, (child) => unnestScalars(child, context, next));
  if (rebuilt.kind !== 'apply' || hasSideEffects(rebuilt.right)) return rebuilt;
  const groups = rebuilt.mode.kind === 'scalar' ? unnestAggregate(rebuilt, context) : undefined;
  if (groups !== undefined && canUseIndexLookups(groups)) return groups;
  const plain = groups ?? unnestRow(rebuilt, context) ?? unnestExists(rebuilt, conditions, context);
  return plain === undefined || isApplyCheaper(rebuilt, conditions) ? rebuilt : plain;
}

/** Returns whether the needed groups can be fetched by batched index lookups. */
function canUseIndexLookups({ child }: Projection): boolean {
  return child.kind === 'join' && findLookup(child) !== undefined;
}

/** The cost of reading and hashing all rows, as a multiple of the cost of reading them. */
const GROUPING_COST_FACTOR = 2;

/** Returns whether running the subquery per row is cheaper, because there are few outer rows and an index serves it. */
function isApplyCheaper(apply: Apply, conditions: readonly Expression[]): boolean {
  // A columnar replica has no indexes for fetching a few rows.
  if (usesAnyColumnar(apply.right) || usesOnlyColumnar(apply.right)) return false;
  const left = uidsOf(apply.left.columns);
  const before = conditions.filter((condition) => coveredBy(condition, left));
  const asking = estimateRows(decorrelate(pushDownPredicates(select(apply.left, before))));
  const perRow = SUBPLAN_START_COST + readCost(pushDownPredicates(apply.right));
  const whole = readCost(pushDownPredicates(withoutConditions(apply.right, (condition) => touches(condition, left))));
  return asking * perRow < whole * GROUPING_COST_FACTOR;
}

function withoutConditions(plan: LogicalPlan, isLeftOut: (condition: Expression) => boolean): LogicalPlan {
  const rebuilt = mapChildren(plan, (child) => withoutConditions(child, isLeftOut));
  if (rebuilt.kind !== 'selection') return rebuilt;
  return select(
    rebuilt.child,
    rebuilt.conditions.filter((condition) => !isLeftOut(condition)),
  );
}

interface Correlation {
  readonly pairs: readonly KeyPair[];
  /** The subquery without the correlated conditions. */
  readonly child: LogicalPlan;
}

function correlationOf({ left }: Apply, source: LogicalPlan): Correlation | undefined {
  const outer = uidsOf(left.columns);
  if (source.kind !== 'selection' || refersTo(source.child, outer)) return undefined;
  const conditions = source.conditions.flatMap(factorise);
  const correlated = conditions.filter((condition) => touches(condition, outer));
  const own = uidsOf(source.columns);
  const keys = correlated.map((condition) => equality(condition, outer, own));
  if (keys.length === 0 || keys.includes(undefined)) return undefined;
  const kept = conditions.filter((condition) => !correlated.includes(condition));
  return { pairs: keys as readonly KeyPair[], child: select(source.child, kept) };
}

function unnestAggregate(apply: Apply, context: OptimizerContext): Projection | undefined {
  const projection = apply.right.kind === 'projection' ? apply.right : undefined;
  const aggregation = projection?.child ?? apply.right;
  if (aggregation.kind !== 'aggregation' || aggregation.groupBy.length > 0) return undefined;
  const { aggregates } = aggregation;
  const outer = uidsOf(apply.left.columns);
  if (aggregates.some(({ descriptor }) => descriptor.args.some((arg) => touches(arg, outer)))) return undefined;
  const value = projection?.expressions[0] ?? columnOf(aggregation.columns[0] as PlanColumn);
  const isCount = aggregates.some(
    ({ uid, descriptor }) => descriptor.name === 'count' && value.kind === 'column' && value.index === uid,
  );
  const found = isCount || isNullOfNulls(value, aggregation) ? correlationOf(apply, aggregation.child) : undefined;
  if (found === undefined || touches(value, outer)) return undefined;
  const answer = (column: Expression): Expression => (isCount ? context.call('ifnull', [column, ZERO]) : column);
  return joined(apply, grouped(found, aggregation, context), value, answer, context);
}

function unnestRow(apply: Apply, context: OptimizerContext): Projection | undefined {
  const { right, mode } = apply;
  const [value] = mode.kind === 'scalar' && right.kind === 'projection' ? right.expressions : [];
  if (right.kind !== 'projection' || value?.kind !== 'column') return undefined;
  const found = correlationOf(apply, right.child);
  if (found === undefined || !uidsOf(found.child.columns).has(value.index)) return undefined;
  const isUnique = hasOneRowPerKey(found.child, equalities(found.pairs, context));
  return isUnique ? joined(apply, found, value, (column) => column, context) : undefined;
}

function unnestExists(
  apply: Apply,
  conditions: readonly Expression[],
  context: OptimizerContext,
): Projection | undefined {
  if (apply.mode.kind !== 'exists' || findUse(conditions, apply.columns.at(-1)?.uid ?? -1) !== undefined)
    return undefined;
  const found = correlationOf(apply, stripForExists(apply.right));
  const answer = (column: Expression): Expression => context.call('not', [context.call('is null', [column])]);
  const keys = found && grouped(found, { columns: [], aggregates: [] }, context);
  return keys && joined(apply, keys, (keys.pairs[0] as KeyPair).inner, answer, context);
}

const ZERO: Expression = { kind: 'constant', value: 0, type: fieldTypes.bigint() };

interface KeyPair {
  readonly inner: Extract<Expression, { kind: 'column' }>;
  readonly outer: Expression;
}

/** Matches a condition of the form `inner column = outer expression`. */
function equality(condition: Expression, outer: ReadonlySet<number>, own: ReadonlySet<number>): KeyPair | undefined {
  if (condition.kind !== 'call' || condition.name !== '=') return undefined;
  const [left, right] = condition.args;
  if (left === undefined || right === undefined) return undefined;
  const pair = (inner: Expression, other: Expression): KeyPair | undefined => {
    const isOutside = touches(other, outer) && !touches(other, own);
    const isPair = inner.kind === 'column' && !outer.has(inner.index) && isOutside;
    return isPair && groupsLikeEquality(inner.type, other.type) ? { inner, outer: other } : undefined;
  };
  return pair(left, right) ?? pair(right, left);
}

/**
 * Returns whether grouping and the comparison agree on equality. Only then does each outer row match at most one group.
 */
function groupsLikeEquality(inner: FieldType, other: FieldType): boolean {
  return inner.class === other.class && inner.collation === other.collation;
}

function equalities(pairs: readonly KeyPair[], context: OptimizerContext): Expression[] {
  return pairs.map(({ inner, outer }) => context.call('=', [inner, outer]));
}

function grouped(
  { pairs, child }: Correlation,
  { columns, aggregates }: Pick<Aggregation, 'columns' | 'aggregates'>,
  context: OptimizerContext,
): Correlation {
  const groups = pairs.map(({ inner }): PlanColumn => ({ uid: context.nextUid(), type: inner.type, name: inner.name }));
  const over = pairs.map(({ outer }, i) => ({ inner: columnOf(groups[i] as PlanColumn), outer }));
  const groupBy = pairs.map(({ inner }) => inner);
  return { pairs: over, child: { kind: 'aggregation', child, columns: [...groups, ...columns], groupBy, aggregates } };
}

/**
 * Builds the left join. `child` has one row per key. `answer` computes the subquery's result from `value`, which is
 * NULL if no row matches.
 */
function joined(
  apply: Apply,
  { pairs, child }: Correlation,
  value: Expression,
  answer: (column: Expression) => Expression,
  context: OptimizerContext,
): Projection {
  const keys = new Set(pairs.map(({ inner }) => inner.index));
  const kept = child.columns.filter(({ uid }) => keys.has(uid));
  const name = apply.columns.at(-1)?.name ?? '';
  const found: PlanColumn = { uid: context.nextUid(), type: { ...value.type, nullable: true }, name };
  const inner = project(child, [...kept, found], [...kept.map(columnOf), value]);
  const plan = join('left', apply.left, inner, equalities(pairs, context));
  return project(plan, apply.columns, [...apply.left.columns.map(columnOf), answer(columnOf(found))]);
}

/**
 * Returns whether the value is NULL for an empty input, because it is a strict function of aggregates that are NULL
 * then.
 */
function isNullOfNulls(value: Expression, aggregation: Aggregation): boolean {
  const isNull = new Set(
    aggregation.aggregates.filter(({ descriptor }) => NULL_WITHOUT_ROWS.has(descriptor.name)).map(({ uid }) => uid),
  );
  const visit = (node: Expression): boolean => {
    if (node.kind === 'column') return isNull.has(node.index);
    return node.kind === 'call' && STRICT.has(node.name) && node.args.some(visit);
  };
  return visit(value);
}

const NULL_WITHOUT_ROWS: ReadonlySet<string> = new Set(['sum', 'avg', 'min', 'max']);
const STRICT: ReadonlySet<string> = new Set(['+', '-', '*', '/', 'cast', 'to decimal', 'round', 'unary -']);
