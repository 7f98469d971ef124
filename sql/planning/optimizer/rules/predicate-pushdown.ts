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
  sameExpression,
  substituteColumns,
  touches,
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
import { comparisonsOfEqual, contradictionOf } from './equal-values.ts';
import { impliedBy, withoutDuplicateOrs } from './implied-conditions.ts';
import { withoutRejectedNulls } from './outer-join-simplification.ts';
import { keepsWholeGroups } from './whole-groups.ts';

export function pushDownPredicates(plan: LogicalPlan): LogicalPlan {
  return push(plan, []);
}

function push(plan: LogicalPlan, conditions: readonly Expression[]): LogicalPlan {
  const constant = conditions.filter((condition) => mayRejectAll(condition, plan));
  if (constant.length === 0) return pushInto(plan, conditions);
  const others = conditions.filter((condition) => !constant.includes(condition));
  return fixedSelect(pushInto(plan, others), constant);
}

function pushInto(plan: LogicalPlan, conditions: readonly Expression[]): LogicalPlan {
  switch (plan.kind) {
    case 'selection':
      if (plan.isFixed === true) return mapChildren(plan, (child) => push(child, conditions));
      return push(plan.child, [...plan.conditions.flatMap(factorise), ...conditions]);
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
      return mapChildren(plan, (child) => push(child, conditions));
    case 'distinct': {
      const [movable, fixed] = split(conditions, keepsEqualRows(plan));
      return select(
        mapChildren(plan, (child) => push(child, movable)),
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
export function factorise(condition: Expression): readonly Expression[] {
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

function split<T>(items: readonly T[], test: (item: T) => boolean): readonly [readonly T[], readonly T[]] {
  return [items.filter(test), items.filter((item) => !test(item))];
}

/** The maximum growth of a condition in one substitution. Pushing it below `a + a AS a` doubles its size. */
const MAX_GAINED_NODES = 8192;

function staysSmall(condition: Expression, byUid: ReadonlyMap<number, Expression>): boolean {
  return nodeCount(substituteColumns(condition, byUid)) <= nodeCount(condition) + MAX_GAINED_NODES;
}

function pushThroughProjection(plan: Projection, conditions: readonly Expression[]): LogicalPlan {
  const byUid = new Map(plan.columns.map((column, i) => [column.uid, plan.expressions[i] as Expression]));
  const staysHere = (value: Expression): boolean => (plan.isFixed === true ? value.kind === 'call' : isVolatile(value));
  const computed = uidsOf(plan.columns.filter((_, i) => staysHere(plan.expressions[i] as Expression)));
  const [movable, fixed] = split(
    conditions,
    (condition) => !isVolatile(condition) && !touches(condition, computed) && staysSmall(condition, byUid),
  );
  const child = push(
    plan.child,
    movable.map((condition) => substituteColumns(condition, byUid)),
  );
  return select({ ...plan, child }, fixed);
}

/* ------------------------------------------------------------------ joins */

function pushIntoJoin(plan: Join, conditions: readonly Expression[]): LogicalPlan {
  switch (plan.type) {
    case 'inner':
      return pushIntoInner(plan, conditions);
    case 'left': {
      const right = uidsOf(plan.right.columns);
      if (conditions.some((condition) => rejectsNull(condition, right))) {
        return pushIntoInner({ ...plan, type: 'inner' }, conditions);
      }
      return pushIntoLeft(plan, conditions);
    }
    default:
      return pushIntoSemi(plan, conditions);
  }
}

function pushIntoInner(plan: Join, conditions: readonly Expression[]): LogicalPlan {
  const left = uidsOf(plan.left.columns);
  const right = uidsOf(plan.right.columns);
  const toLeft: Expression[] = [];
  const toRight: Expression[] = [];
  const between: Expression[] = [];
  const above: Expression[] = [];
  for (const condition of [...plan.conditions.flatMap(factorise), ...conditions]) {
    const usesLeft = touches(condition, left);
    const usesRight = touches(condition, right);
    if (isVolatile(condition)) above.push(condition);
    else if (usesLeft && usesRight) {
      between.push(condition);
      toLeft.push(...implied(condition, left, right));
      toRight.push(...implied(condition, right, left));
    } else if (usesRight) toRight.push(condition);
    else toLeft.push(condition);
  }
  const side = (input: LogicalPlan, own: readonly Expression[]): LogicalPlan =>
    push(
      withoutRejectedNulls(input, between),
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

function implied(condition: Expression, own: ReadonlySet<number>, others: ReadonlySet<number>): readonly Expression[] {
  const found = impliedBy(condition, own, others);
  return found === undefined ? [] : [found];
}

function pushIntoLeft(plan: Join, conditions: readonly Expression[]): LogicalPlan {
  const left = uidsOf(plan.left.columns);
  const right = uidsOf(plan.right.columns);
  const [toLeft, above] = split(
    conditions,
    (condition) => !isVolatile(condition) && !touches(condition, right) && touches(condition, left),
  );
  const [toRight, on] = split(
    plan.conditions.flatMap((condition) => conjuncts(condition)),
    (condition) => !isVolatile(condition) && !touches(condition, left),
  );
  const ofRight = [...toRight, ...transitiveConditions(toLeft, on, plan.right, toRight)];
  return select(join('left', push(plan.left, toLeft), push(plan.right, ofRight), on), above);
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
    return own.has(one.index) ? comparisonsOfEqual(filters, other, one) : comparisonsOfEqual(filters, one, other);
  });
  if (carried.length === 0 || !usesOnlyColumnar(target) || hasSideEffects(target)) return [];
  return carried.filter((condition) => !known.some((other) => sameExpression(other, condition)));
}

function pushIntoSemi(plan: Join, conditions: readonly Expression[]): LogicalPlan {
  const left = uidsOf(plan.left.columns);
  const right = uidsOf(plan.right.columns);
  const [first, ...rest] = plan.conditions;
  const isNullAware = plan.type === 'null-aware-anti';
  const candidates = isNullAware ? rest : plan.conditions;
  const [toRight, others] = split(
    candidates,
    (condition) => touches(condition, right) && !touches(condition, left) && !isVolatile(condition),
  );
  const [toLeft, on] = split(
    others,
    (condition) => plan.type === 'semi' && !touches(condition, right) && !isVolatile(condition),
  );
  const kept = isNullAware && first !== undefined ? [first, ...on] : on;
  const required = plan.type === 'semi' ? on : [];
  const outer = withoutRejectedNulls(plan.left, required);
  const narrowed = conditions.flatMap((condition) => withoutNullKeys(condition, required));
  return join(plan.type, push(outer, [...narrowed, ...toLeft]), push(plan.right, toRight), kept);
}

function pushIntoApply(plan: Apply, conditions: readonly Expression[]): LogicalPlan {
  const left = uidsOf(plan.left.columns);
  const own = new Set(plan.columns.slice(plan.left.columns.length).map((column) => column.uid));
  const [toLeft, above] = split(
    conditions,
    (condition) => !isVolatile(condition) && !touches(condition, own) && touches(condition, left),
  );
  const pushed = mapChildren(plan, (child) => push(child, child === plan.left ? toLeft : []));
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
    touches(condition, groups) && isWhole(condition) && staysSmall(condition, byUid);
  const [movable, fixed] = split(conditions, isMovable);
  const aggregates = new Set([...all].filter((uid) => !groups.has(uid)));
  const ofGroups = fixed.flatMap((condition) => implied(condition, groups, aggregates));
  const child = push(
    plan.child,
    [...movable, ...ofGroups.filter(isMovable)].map((condition) => substituteColumns(condition, byUid)),
  );
  return select({ ...plan, child }, fixed);
}

/** Pushes down conditions on the PARTITION BY expressions, because they keep or drop whole partitions. */
function pushThroughWindow(plan: WindowPlan, conditions: readonly Expression[]): LogicalPlan {
  const [movable, fixed] = split(conditions, keepsWholeGroups(plan.partitionBy, uidsOf(plan.columns)));
  return select({ ...plan, child: push(plan.child, movable) }, fixed);
}

/** Returns the test for an operator that compares whole rows. */
function keepsEqualRows({ columns }: LogicalPlan): (condition: Expression) => boolean {
  return keepsWholeGroups(columns.map(columnOf), uidsOf(columns));
}

function pushIntoBranches(plan: SetOperation, conditions: readonly Expression[]): LogicalPlan {
  const comparesRows = plan.operator !== 'union' || !plan.all;
  const [movable, fixed] = split(
    conditions,
    comparesRows ? keepsEqualRows(plan) : (condition) => !isVolatile(condition),
  );
  const children = plan.children.map((child) => {
    const byUid = new Map(plan.columns.map((column, i) => [column.uid, columnOf(child.columns[i] ?? column)]));
    return push(
      child,
      movable.map((condition) => substituteColumns(condition, byUid)),
    );
  });
  return select({ ...plan, children }, fixed);
}
