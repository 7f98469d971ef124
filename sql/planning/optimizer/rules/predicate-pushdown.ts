/**
 * Predicate pushdown. It moves conditions as close to the tables as possible, converts outer joins under null-rejecting
 * conditions to inner joins, and factors common conjuncts out of ORs to expose join conditions.
 */

import { type Expression, operandsOf } from '../../../../engine/index.ts';
import { nodeCount } from '../../plan/expansion-limit.ts';
import {
  columnOf,
  conjuncts,
  connected,
  isNotNull,
  isVolatile,
  readsAnyColumn,
  sameExpression,
  substituteColumns,
  uidsOf,
} from '../../plan/expressions.ts';
import type {
  Aggregation,
  Apply,
  Join,
  LogicalPlan,
  Projection,
  SetOperation,
  WindowPlan,
} from '../../plan/logical-plan.ts';
import { rejectsNull } from '../../plan/null-rejection.ts';
import { fixedSelect, join, select } from '../../plan/plan-builders.ts';
import { hasSideEffects, mapChildren } from '../../plan/plan-walk.ts';
import { usesOnlyColumnar } from '../access-path.ts';
import { mayRejectAll } from './constant-conditions.ts';
import { contradictionOf, transitiveComparisons } from './equal-values.ts';
import { conditionImpliedByOr, withoutDuplicateOrs } from './implied-conditions.ts';
import { simplifyOuterJoins } from './outer-join-simplification.ts';
import { keepsWholeGroups } from './whole-groups.ts';

export function pushDownPredicates(plan: LogicalPlan): LogicalPlan {
  return pushConditions(plan, []);
}

function pushConditions(plan: LogicalPlan, conditions: readonly Expression[]): LogicalPlan {
  const constant = conditions.filter((condition) => mayRejectAll(condition, plan));
  if (constant.length === 0) return pushIntoNode(plan, conditions);
  const others = conditions.filter((condition) => !constant.includes(condition));
  return fixedSelect(pushIntoNode(plan, others), constant);
}

function pushIntoNode(plan: LogicalPlan, conditions: readonly Expression[]): LogicalPlan {
  switch (plan.kind) {
    case 'selection':
      if (plan.isFixed === true) return mapChildren(plan, (child) => pushConditions(child, conditions));
      return pushConditions(plan.child, [...plan.conditions.flatMap(factorCommonConjuncts), ...conditions]);
    case 'data-source': {
      const movable = conditions.filter((condition) => !isVolatile(condition));
      const fixed = conditions.filter(isVolatile);
      const all = withoutDuplicateOrs([...plan.conditions, ...movable]);
      const source = { ...plan, conditions: all };
      const contradiction = movable.length === 0 ? undefined : contradictionOf(source);
      return select(contradiction === undefined ? source : fixedSelect(source, [contradiction]), fixed);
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
      return pushThroughWindow(plan, conditions);
    case 'sort':
      return mapChildren(plan, (child) => pushConditions(child, conditions));
    case 'distinct': {
      const [movable, fixed] = partitionItems(conditions, treatsEqualRowsAlike(plan));
      return select(
        mapChildren(plan, (child) => pushConditions(child, movable)),
        fixed,
      );
    }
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
  const has = (parts: readonly Expression[], part: Expression): boolean =>
    parts.some((candidate) => isSameCondition(candidate, part));
  const common = first.filter((part) => others.every((branch) => has(branch, part)));
  if (common.length === 0 || isVolatile(condition)) return [condition];
  const rests = branches.map((branch) => branch.filter((part) => !has(common, part)));
  if (rests.some((rest) => rest.length === 0)) return common;
  const alternatives = rests.map((rest) => connected('and', rest));
  return [...common, connected('or', alternatives)];
}

function isSameCondition(left: Expression, right: Expression): boolean {
  return sameExpression(left, right) && hasSameTypes(left, right);
}

/** Compares what `sameExpression` ignores, such as the collation of a comparison and the length of a cast. */
function hasSameTypes(left: Expression, right: Expression): boolean {
  const [one, other] = [left.type, right.type];
  if (one.collation !== other.collation || one.unsigned !== other.unsigned) return false;
  if (left.kind !== 'call' || right.kind !== 'call') return true;
  if (one.length !== other.length || one.scale !== other.scale) return false;
  return left.args.every((arg, i) => hasSameTypes(arg, right.args[i] as Expression));
}

function partitionItems<T>(items: readonly T[], test: (item: T) => boolean): readonly [readonly T[], readonly T[]] {
  return [items.filter(test), items.filter((item) => !test(item))];
}

/** The maximum growth of a condition in one substitution. Pushing it below `a + a AS a` doubles its size. */
const MAX_ADDED_EXPRESSION_NODES = 8192;

function isSmallAfterSubstitution(condition: Expression, byUid: ReadonlyMap<number, Expression>): boolean {
  return nodeCount(substituteColumns(condition, byUid)) <= nodeCount(condition) + MAX_ADDED_EXPRESSION_NODES;
}

function pushThroughProjection(plan: Projection, conditions: readonly Expression[]): LogicalPlan {
  const byUid = new Map(plan.columns.map((column, i) => [column.uid, plan.expressions[i] as Expression]));
  const staysHere = (value: Expression): boolean => (plan.isFixed === true ? value.kind === 'call' : isVolatile(value));
  const computed = uidsOf(plan.columns.filter((_, i) => staysHere(plan.expressions[i] as Expression)));
  const [movable, fixed] = partitionItems(
    conditions,
    (condition) =>
      !isVolatile(condition) && !readsAnyColumn(condition, computed) && isSmallAfterSubstitution(condition, byUid),
  );
  const child = pushConditions(
    plan.child,
    movable.map((condition) => substituteColumns(condition, byUid)),
  );
  return select({ ...plan, child }, fixed);
}

/* ------------------------------------------------------------------ joins */

function pushIntoJoin(plan: Join, conditions: readonly Expression[]): LogicalPlan {
  switch (plan.type) {
    case 'inner':
      return pushIntoInnerJoin(plan, conditions);
    case 'left': {
      const right = uidsOf(plan.right.columns);
      if (conditions.some((condition) => rejectsNull(condition, right))) {
        return pushIntoInnerJoin({ ...plan, type: 'inner' }, conditions);
      }
      return pushIntoLeftJoin(plan, conditions);
    }
    default:
      return pushIntoSemiJoin(plan, conditions);
  }
}

function pushIntoInnerJoin(plan: Join, conditions: readonly Expression[]): LogicalPlan {
  const left = uidsOf(plan.left.columns);
  const right = uidsOf(plan.right.columns);
  const toLeft: Expression[] = [];
  const toRight: Expression[] = [];
  const between: Expression[] = [];
  const above: Expression[] = [];
  for (const condition of [...plan.conditions.flatMap(factorCommonConjuncts), ...conditions]) {
    const usesLeft = readsAnyColumn(condition, left);
    const usesRight = readsAnyColumn(condition, right);
    if (isVolatile(condition)) above.push(condition);
    else if (usesLeft && usesRight) {
      between.push(condition);
      toLeft.push(...impliedConditionsForSide(condition, left, right));
      toRight.push(...impliedConditionsForSide(condition, right, left));
    } else if (usesRight) toRight.push(condition);
    else toLeft.push(condition);
  }
  const side = (input: LogicalPlan, own: readonly Expression[]): LogicalPlan =>
    pushConditions(
      simplifyOuterJoins(input, between),
      own.flatMap((condition) => withoutNullKeys(condition, between)),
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
  const rejectedKey = (branch: Expression): Expression | undefined => {
    const [key] = branch.kind === 'call' && branch.name === 'is null' ? branch.args : [];
    return key?.kind === 'column' && between.some((other) => rejectsNull(other, new Set([key.index])))
      ? key
      : undefined;
  };
  const branches = operandsOf('or', condition);
  const keys = branches.flatMap((branch) => rejectedKey(branch) ?? []);
  if (keys.length === 0) return [condition];
  const kept = branches.filter((branch) => rejectedKey(branch) === undefined);
  return kept.length === 0 ? [condition, ...keys.map(isNotNull)] : [connected('or', kept)];
}

function impliedConditionsForSide(
  condition: Expression,
  own: ReadonlySet<number>,
  others: ReadonlySet<number>,
): readonly Expression[] {
  const found = conditionImpliedByOr(condition, own, others);
  return found === undefined ? [] : [found];
}

function pushIntoLeftJoin(plan: Join, conditions: readonly Expression[]): LogicalPlan {
  const left = uidsOf(plan.left.columns);
  const right = uidsOf(plan.right.columns);
  const [toLeft, above] = partitionItems(
    conditions,
    (condition) => !isVolatile(condition) && !readsAnyColumn(condition, right) && readsAnyColumn(condition, left),
  );
  const [toRight, on] = partitionItems(
    plan.conditions.flatMap((condition) => conjuncts(condition)),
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
  if (filters.length === 0) return [];
  const own = uidsOf(target.columns);
  const carried = between.flatMap((condition) => {
    const [one, other] = condition.kind === 'call' && condition.name === '=' ? condition.args : [];
    if (one?.kind !== 'column' || other?.kind !== 'column' || own.has(one.index) === own.has(other.index)) return [];
    return own.has(one.index) ? transitiveComparisons(filters, other, one) : transitiveComparisons(filters, one, other);
  });
  if (carried.length === 0 || !usesOnlyColumnar(target) || hasSideEffects(target)) return [];
  return carried.filter((condition) => !known.some((other) => sameExpression(other, condition)));
}

function pushIntoSemiJoin(plan: Join, conditions: readonly Expression[]): LogicalPlan {
  const left = uidsOf(plan.left.columns);
  const right = uidsOf(plan.right.columns);
  const [first, ...rest] = plan.conditions;
  const isNullAware = plan.type === 'null-aware-anti';
  const candidates = isNullAware ? rest : plan.conditions;
  const [toRight, others] = partitionItems(
    candidates,
    (condition) => readsAnyColumn(condition, right) && !readsAnyColumn(condition, left) && !isVolatile(condition),
  );
  const [toLeft, on] = partitionItems(
    others,
    (condition) => plan.type === 'semi' && !readsAnyColumn(condition, right) && !isVolatile(condition),
  );
  const kept = isNullAware && first !== undefined ? [first, ...on] : on;
  const required = plan.type === 'semi' ? on : [];
  const outer = simplifyOuterJoins(plan.left, required);
  const narrowed = conditions.flatMap((condition) => withoutNullKeys(condition, required));
  return join(plan.type, pushConditions(outer, [...narrowed, ...toLeft]), pushConditions(plan.right, toRight), kept);
}

function pushIntoApply(plan: Apply, conditions: readonly Expression[]): LogicalPlan {
  const left = uidsOf(plan.left.columns);
  const own = new Set(plan.columns.slice(plan.left.columns.length).map((column) => column.uid));
  const [toLeft, above] = partitionItems(
    conditions,
    (condition) => !isVolatile(condition) && !readsAnyColumn(condition, own) && readsAnyColumn(condition, left),
  );
  const pushed = mapChildren(plan, (child) => pushConditions(child, child === plan.left ? toLeft : []));
  return select(pushed, above);
}

/* ------------------------------------------------------------------ grouping and set operations */

function pushThroughAggregation(plan: Aggregation, conditions: readonly Expression[]): LogicalPlan {
  const byUid = new Map<number, Expression>();
  plan.groupBy.forEach((expression, i) => {
    const output = plan.columns[i];
    if (output !== undefined && !isVolatile(expression)) byUid.set(output.uid, expression);
  });
  const groups = new Set(byUid.keys());
  const all = uidsOf(plan.columns);
  const isWhole = keepsWholeGroups(plan.columns.filter(({ uid }) => groups.has(uid)).map(columnOf), all);
  const isMovable = (condition: Expression): boolean =>
    readsAnyColumn(condition, groups) && isWhole(condition) && isSmallAfterSubstitution(condition, byUid);
  const [movable, fixed] = partitionItems(conditions, isMovable);
  const aggregates = new Set([...all].filter((uid) => !groups.has(uid)));
  const ofGroups = fixed.flatMap((condition) => impliedConditionsForSide(condition, groups, aggregates));
  const child = pushConditions(
    plan.child,
    [...movable, ...ofGroups.filter(isMovable)].map((condition) => substituteColumns(condition, byUid)),
  );
  return select({ ...plan, child }, fixed);
}

/** Pushes down conditions on the PARTITION BY expressions, because they keep or drop whole partitions. */
function pushThroughWindow(plan: WindowPlan, conditions: readonly Expression[]): LogicalPlan {
  const [movable, fixed] = partitionItems(conditions, keepsWholeGroups(plan.partitionBy, uidsOf(plan.columns)));
  return select({ ...plan, child: pushConditions(plan.child, movable) }, fixed);
}

/** Returns the test for an operator that compares whole rows. */
function treatsEqualRowsAlike({ columns }: LogicalPlan): (condition: Expression) => boolean {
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
    return pushConditions(
      child,
      movable.map((condition) => substituteColumns(condition, byUid)),
    );
  });
  return select({ ...plan, children }, fixed);
}
