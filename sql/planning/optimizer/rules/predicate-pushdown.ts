/**
 * Predicate pushdown. It moves conditions as close to the tables as possible, converts outer joins under null-rejecting
 * conditions to inner joins, and factors common conjuncts out of ORs to expose join conditions.
 */

import { flatMap } from '../../../../base/index.ts';
import { type Expression, operandsOf } from '../../../../engine/index.ts';
import { nodeCount } from '../../plan/expansion-limit.ts';
import { ExpressionIndex } from '../../plan/expression-index.ts';
import {
  argumentsOf,
  columnOf,
  combineConditions,
  conjuncts,
  forEachColumn,
  isExecutionConstant,
  isNotNull,
  isVolatile,
  readsAnyColumn,
  readsFallibleParameter,
  sameExpression,
  sameTypedExpression,
  substituteColumns,
  uidsOf,
  uidsReadBy,
} from '../../plan/expressions.ts';
import type {
  Aggregation,
  Apply,
  Distinct,
  Join,
  LogicalPlan,
  Projection,
  SetOperation,
  WindowPlan,
} from '../../plan/logical-plan.ts';
import { rejectsNull } from '../../plan/null-rejection.ts';
import { join, pinnedSelect, select } from '../../plan/plan-builders.ts';
import { addedColumns, computedColumns, firstSource, hasSideEffects, mapChildren } from '../../plan/plan-walk.ts';
import { usesOnlyColumnar } from '../access-path.ts';
import { contradictionOf, transitiveComparisons } from './equal-values.ts';
import { impliedByOr, withoutDuplicateOrs } from './implied-conditions.ts';
import { keepsWholeGroups } from './whole-groups.ts';

type Conditions = readonly Expression[];
type ConditionTest = (condition: Expression) => boolean;

export function pushDownPredicates(plan: LogicalPlan): LogicalPlan {
  return pushConditions(plan, []);
}

/** Pushes conditions into the input of a node, after replacing the node's columns by their expressions. */
function pushSubstituted(plan: LogicalPlan, above: Conditions, byUid: ReadonlyMap<number, Expression>): LogicalPlan {
  const conditions = above.map((condition) => substituteColumns(condition, byUid));
  return pushConditions(plan, conditions);
}

/** Returns the test for conditions that can move to the side with the columns `own`. */
function readsOnlySide(own: ReadonlySet<number>, other: ReadonlySet<number>): ConditionTest {
  return (condition) => !isVolatile(condition) && !readsAnyColumn(condition, other) && readsAnyColumn(condition, own);
}

function pushConditions(plan: LogicalPlan, conditions: readonly Expression[]): LogicalPlan {
  if (conditions.length === 0 && plan.kind === 'data-source') return plan;
  const [constant, others] = partitionItems(conditions, (condition) => mayRejectAll(condition, plan));
  if (constant.length === 0) return pushIntoNode(plan, conditions);
  return pinnedSelect(pushIntoNode(plan, others), constant);
}

function pushIntoNode(plan: LogicalPlan, conditions: readonly Expression[]): LogicalPlan {
  switch (plan.kind) {
    case 'selection':
      if (plan.isFixed === true) return mapChildren(plan, (child) => pushConditions(child, conditions));
      return pushConditions(plan.child, [...flatMap(plan.conditions, factorCommonConjuncts), ...conditions]);
    case 'data-source': {
      const [fixed, movable] = partitionItems(conditions, isVolatile);
      const all = withoutDuplicateOrs([...plan.conditions, ...movable]);
      const source = { ...plan, conditions: all };
      const contradiction = movable.length === 0 ? undefined : contradictionOf(source);
      return select(contradiction === undefined ? source : pinnedSelect(source, [contradiction]), fixed);
    }
    case 'projection':
      return pushThroughProjection(plan, conditions);
    case 'join':
      return pushIntoJoin(plan, conditions);
    case 'apply':
      return pushIntoApply(plan, conditions);
    case 'aggregation':
      return pushThroughAggregation(plan, conditions);
    case 'window':
      // Conditions on the PARTITION BY expressions keep or drop whole partitions.
      return pushMovableConditions(plan, conditions, keepsWholeGroups(plan.partitionBy, uidsOf(plan.columns)));
    case 'sort':
      return mapChildren(plan, (child) => pushConditions(child, conditions));
    case 'distinct':
      return pushMovableConditions(plan, conditions, treatsEqualRowsAlike(plan));
    case 'set-operation':
      return pushIntoBranches(plan, conditions);
    default:
      return select(mapChildren(plan, pushDownPredicates), conditions);
  }
}

/** Factors out common conjuncts: (a AND b) OR (a AND c) becomes a, and b OR c. */
export function factorCommonConjuncts(condition: Expression): readonly Expression[] {
  if (condition.kind !== 'call' || condition.name !== 'or') return conjuncts(condition);
  const branches = operandsOf('or', condition).map((branch) => conjuncts(branch));
  const [first = [], ...others] = branches;
  let common = first;
  for (const branch of others) if (common.length > 0) common = common.filter(isAmong(branch));
  if (common.length === 0 || isVolatile(condition)) return [condition];
  const isCommon = isAmong(common);
  const rests = branches.map((branch) => branch.filter((part) => !isCommon(part)));
  if (rests.some((rest) => rest.length === 0)) return common;
  const alternatives = rests.map((rest) => combineConditions('and', rest));
  return [...common, combineConditions('or', alternatives)];
}

const MAX_SCANNED_PARTS = 16;

function isAmong(parts: readonly Expression[]): ConditionTest {
  if (parts.length <= MAX_SCANNED_PARTS)
    return (part) => parts.some((candidate) => sameTypedExpression(candidate, part));
  const index = ExpressionIndex.of(parts, (part) => part);
  return (part) => index.find([part], (candidate) => sameTypedExpression(candidate, part)) !== undefined;
}

function partitionItems<T>(items: readonly T[], test: (item: T) => boolean): readonly [readonly T[], readonly T[]] {
  const [passing, failing]: [T[], T[]] = [[], []];
  for (const item of items) (test(item) ? passing : failing).push(item);
  return [passing, failing];
}

/** The maximum growth of a condition in one substitution. Pushing it below `a + a AS a` doubles its size. */
const MAX_ADDED_EXPRESSION_NODES = 2048;

function isSmallAfterSubstitution(condition: Expression, byUid: ReadonlyMap<number, Expression>): boolean {
  let added = 0;
  forEachColumn(condition, (column) => {
    added += nodeCount(byUid.get(column.index) ?? column) - 1;
  });
  return added <= MAX_ADDED_EXPRESSION_NODES;
}

function pushThroughProjection(plan: Projection, conditions: readonly Expression[]): LogicalPlan {
  if (conditions.length === 0) return mapChildren(plan, pushDownPredicates);
  const byUid = new Map(computedColumns(plan));
  const staysHere = (value: Expression): boolean => (plan.isFixed === true ? value.kind === 'call' : isVolatile(value));
  const computed = uidsOf(plan.columns.filter((_, i) => staysHere(plan.expressions[i] as Expression)));
  const [movable, fixed] = partitionItems(
    conditions,
    (condition) =>
      !isVolatile(condition) && !readsAnyColumn(condition, computed) && isSmallAfterSubstitution(condition, byUid),
  );
  return select({ ...plan, child: pushSubstituted(plan.child, movable, byUid) }, fixed);
}

/* ------------------------------------------------------------------ joins */

function pushIntoJoin(plan: Join, conditions: readonly Expression[]): LogicalPlan {
  if (plan.type === 'inner') return pushIntoInnerJoin(plan, conditions);
  if (plan.type !== 'left') return pushIntoSemiJoin(plan, conditions);
  const right = uidsOf(plan.right.columns);
  const becomesInner = conditions.some((condition) => rejectsNull(condition, right));
  return becomesInner ? pushIntoInnerJoin(plan, conditions) : pushIntoLeftJoin(plan, conditions);
}

function pushIntoInnerJoin(plan: Join, conditions: readonly Expression[]): LogicalPlan {
  const left = uidsReadBy(plan.left.columns, plan.conditions, conditions);
  const right = uidsReadBy(plan.right.columns, plan.conditions, conditions);
  const toLeft: Expression[] = [];
  const toRight: Expression[] = [];
  const between: Expression[] = [];
  const above: Expression[] = [];
  for (const condition of [...flatMap(plan.conditions, factorCommonConjuncts), ...conditions]) {
    const usesLeft = readsAnyColumn(condition, left);
    const usesRight = readsAnyColumn(condition, right);
    if (isVolatile(condition)) above.push(condition);
    else if (usesLeft && usesRight) {
      between.push(condition);
      toLeft.push(...impliedByOr(condition, left, right));
      toRight.push(...impliedByOr(condition, right, left));
    } else if (usesRight) toRight.push(condition);
    else toLeft.push(condition);
  }
  const side = (input: LogicalPlan, own: readonly Expression[]): LogicalPlan =>
    pushConditions(
      simplifyOuterJoins(input, between),
      flatMap(own, (condition) => withoutNullKeys(condition, between)),
    );
  const ofLeft = [...toLeft, ...transitiveConditions(toRight, between, plan.left, toLeft)];
  const ofRight = [...toRight, ...transitiveConditions(toLeft, between, plan.right, toRight)];
  const joined = join('inner', side(plan.left, ofLeft), side(plan.right, ofRight), between, plan.straight);
  return select(joined, above);
}

/**
 * Narrows a filter of a join's input that asks for NULL in a key whose NULLs the join rejects. `OR key IS NULL` is
 * removed, and a plain `key IS NULL` is joined by its opposite, which leaves an empty range.
 */
function withoutNullKeys(condition: Expression, between: readonly Expression[]): readonly Expression[] {
  if (condition.kind !== 'call' || (condition.name !== 'or' && condition.name !== 'is null')) return [condition];
  const rejectedKeys = (branch: Expression): readonly Expression[] =>
    argumentsOf(branch, 'is null').filter(
      (key) => key.kind === 'column' && between.some((other) => rejectsNull(other, new Set([key.index]))),
    );
  const branches = operandsOf('or', condition);
  const keys = branches.flatMap(rejectedKeys);
  if (keys.length === 0) return [condition];
  const kept = branches.filter((branch) => rejectedKeys(branch).length === 0);
  return kept.length === 0 ? [condition, ...keys.map(isNotNull)] : [combineConditions('or', kept)];
}

function pushIntoLeftJoin(plan: Join, conditions: readonly Expression[]): LogicalPlan {
  const left = uidsReadBy(plan.left.columns, plan.conditions, conditions);
  const right = uidsReadBy(plan.right.columns, plan.conditions, conditions);
  const [toLeft, above] = partitionItems(conditions, readsOnlySide(left, right));
  const [toRight, on] = partitionItems(
    flatMap(plan.conditions, (condition) => conjuncts(condition)),
    (condition) => !isVolatile(condition) && !readsAnyColumn(condition, left),
  );
  const ofRight = [...toRight, ...transitiveConditions(toLeft, on, plan.right, toRight)];
  return select(join('left', pushConditions(plan.left, toLeft), pushConditions(plan.right, ofRight), on), above);
}

/**
 * Returns what the `filters` of one side of a join imply for the equal columns of the other side, `target`, beyond its
 * `known` filters. The row store needs none of this, because it can look up the matches in `target` by their keys.
 */
function transitiveConditions(
  filters: readonly Expression[],
  between: readonly Expression[],
  target: LogicalPlan,
  known: readonly Expression[],
): readonly Expression[] {
  if (filters.length === 0 || !usesOnlyColumnar(target)) return [];
  const own = uidsOf(target.columns);
  const carried = flatMap(between, (condition) => {
    const [one, other] = argumentsOf(condition, '=');
    if (one?.kind !== 'column' || other?.kind !== 'column' || own.has(one.index) === own.has(other.index)) return [];
    return own.has(one.index) ? transitiveComparisons(filters, other, one) : transitiveComparisons(filters, one, other);
  });
  if (carried.length === 0 || hasSideEffects(target)) return [];
  return carried.filter((condition) => !known.some((other) => sameExpression(other, condition)));
}

function pushIntoSemiJoin(plan: Join, conditions: readonly Expression[]): LogicalPlan {
  const left = uidsReadBy(plan.left.columns, plan.conditions, conditions);
  const right = uidsReadBy(plan.right.columns, plan.conditions, conditions);
  const [first, ...rest] = plan.conditions;
  const isNullAware = plan.type === 'null-aware-anti';
  const candidates = isNullAware ? rest : plan.conditions;
  const [toRight, others] = partitionItems(candidates, readsOnlySide(right, left));
  const [toLeft, on] = partitionItems(
    others,
    (condition) => plan.type === 'semi' && !readsAnyColumn(condition, right) && !isVolatile(condition),
  );
  const kept = isNullAware && first !== undefined ? [first, ...on] : on;
  const required = plan.type === 'semi' ? on : [];
  const outer = simplifyOuterJoins(plan.left, required);
  const narrowed = flatMap(conditions, (condition) => withoutNullKeys(condition, required));
  return join(plan.type, pushConditions(outer, [...narrowed, ...toLeft]), pushConditions(plan.right, toRight), kept);
}

function pushIntoApply(plan: Apply, conditions: readonly Expression[]): LogicalPlan {
  const left = uidsReadBy(plan.left.columns, conditions);
  const own = uidsOf(addedColumns(plan, plan.left));
  const [toLeft, above] = partitionItems(conditions, readsOnlySide(left, own));
  const pushed = mapChildren(plan, (child) => pushConditions(child, child === plan.left ? toLeft : []));
  return select(pushed, above);
}

/* ------------------------------------------------------------------ grouping and set operations */

function pushThroughAggregation(plan: Aggregation, conditions: readonly Expression[]): LogicalPlan {
  const byUid = new Map(computedColumns(plan).filter(([, group]) => !isVolatile(group)));
  const groups = new Set(byUid.keys());
  const all = uidsOf(plan.columns);
  const isWhole = keepsWholeGroups(plan.columns.filter(({ uid }) => groups.has(uid)).map(columnOf), all);
  const isMovable = (condition: Expression): boolean =>
    readsAnyColumn(condition, groups) && isWhole(condition) && isSmallAfterSubstitution(condition, byUid);
  const [movable, fixed] = partitionItems(conditions, isMovable);
  const aggregates = new Set([...all].filter((uid) => !groups.has(uid)));
  const ofGroups = flatMap(fixed, (condition) => impliedByOr(condition, groups, aggregates));
  const child = pushSubstituted(plan.child, [...movable, ...ofGroups.filter(isMovable)], byUid);
  return select({ ...plan, child }, fixed);
}

/** Pushes the movable conditions below a node that passes its input columns through. */
function pushMovableConditions(
  plan: Distinct | WindowPlan,
  conditions: Conditions,
  isMovable: ConditionTest,
): LogicalPlan {
  const [movable, fixed] = partitionItems(conditions, isMovable);
  const child = pushConditions(plan.child, movable);
  return select(plan.kind === 'window' ? { ...plan, child } : mapChildren(plan, () => child), fixed);
}

/** Returns the test for an operator that compares whole rows. */
function treatsEqualRowsAlike({ columns }: LogicalPlan): ConditionTest {
  return keepsWholeGroups(columns.map(columnOf), uidsOf(columns));
}

function pushIntoBranches(plan: SetOperation, conditions: readonly Expression[]): LogicalPlan {
  const comparesRows = plan.operator !== 'union' || !plan.all;
  const [movable, fixed] = partitionItems(
    conditions,
    comparesRows ? treatsEqualRowsAlike(plan) : (condition) => !isVolatile(condition),
  );
  const children = plan.children.map((child) => {
    const byUid = new Map(plan.columns.map((column, i) => [column.uid, columnOf(child.columns[i] ?? column)]));
    return pushSubstituted(child, movable, byUid);
  });
  return select({ ...plan, children }, fixed);
}

/* ------------------------------------------------------------------ outer joins */

// Converts the outer joins below a join to inner joins, if the conditions of that join reject their NULL rows.

/** `conditions` must be true for every row of `plan` that counts. */
function simplifyOuterJoins(plan: LogicalPlan, conditions: readonly Expression[]): LogicalPlan {
  if (plan.kind !== 'join' || conditions.length === 0) return plan;
  const optional = plan.type === 'left' ? uidsOf(plan.right.columns) : undefined;
  const isRejected = optional !== undefined && conditions.some((condition) => rejectsNull(condition, optional));
  const type = isRejected ? 'inner' : plan.type;
  const left = simplifyOuterJoins(plan.left, conditions);
  const right = type === 'inner' ? simplifyOuterJoins(plan.right, conditions) : plan.right;
  return type === plan.type && left === plan.left && right === plan.right ? plan : { ...plan, type, left, right };
}

/* ------------------------------------------------------------------ constant conditions */

// Recognizes conditions that do not depend on the row, which are tested once before their input is read.

/**
 * Returns whether the condition is constant and may reject all rows of `plan`. One that is true for the current
 * parameters, such as the `1 = 1` of generated SQL, is an ordinary filter, because it would only obstruct other rules.
 */
function mayRejectAll(condition: Expression, plan: LogicalPlan): boolean {
  if (!isExecutionConstant(condition) || readsFallibleParameter(condition)) return false;
  const source = firstSource(plan);
  return source !== undefined && (readsSubquery(condition) || source.figures.isFalse(condition));
}

function readsSubquery(expression: Expression): boolean {
  if (expression.kind === 'call') return expression.args.some(readsSubquery);
  return expression.kind === 'parameter' && (expression.origin === 'subquery' || expression.isPredicate === true);
}
