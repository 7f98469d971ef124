/**
 * Subquery decorrelation. An Apply becomes a join if the subquery references the outer row only in plain filter
 * conditions. EXISTS and IN become semi joins, and NOT EXISTS and NOT IN become anti joins. The rule matches a
 * Selection over Apply operators, which is what the binder produces for WHERE and HAVING.
 */

import { type Expression, fieldTypes } from '../../../../engine/index.ts';
import { columnOf, columnUids, conjuncts, substituteColumns, touches, uidsOf } from '../../plan/expressions.ts';
import type { Apply, JoinType, LogicalPlan, Selection } from '../../plan/logical-plan.ts';
import { join, project, select } from '../../plan/plan-builders.ts';
import { expressionsOf, mapChildren, mapOwnExpressions, nodesOf, refersTo } from '../../plan/plan-walk.ts';
import { pruneColumns } from './column-pruning.ts';

export function decorrelate(plan: LogicalPlan): LogicalPlan {
  let readers: ReadonlyMap<number, number> | undefined;
  const hasOneReader = (mark: number): boolean => {
    readers ??= countReaders(pruneColumns(plan));
    return readers.get(mark) === 1;
  };
  const removed = new Map<number, Expression>();
  const visit = (node: LogicalPlan): LogicalPlan => {
    const rebuilt = mapChildren(node, visit);
    // An expression whose own result is never used may still name a column that a join has replaced.
    const valid = removed.size === 0 ? rebuilt : mapOwnExpressions(rebuilt, (own) => substituteColumns(own, removed));
    return valid.kind === 'selection' ? decorrelateSelection(valid, hasOneReader, removed) : valid;
  };
  return visit(plan);
}

/** Counts the expressions that read each column. */
function countReaders(plan: LogicalPlan): ReadonlyMap<number, number> {
  const readers = new Map<number, number>();
  for (const node of nodesOf(plan)) {
    for (const expression of expressionsOf(node))
      for (const uid of columnUids(expression)) readers.set(uid, (readers.get(uid) ?? 0) + 1);
  }
  return readers;
}

/**
 * Walks the chain of Applies below the Selection from the outermost in. A join has no column for the subquery's result,
 * so the condition must be its only reader. `removed` receives the value of that column in the remaining rows.
 */
function decorrelateSelection(
  selection: Selection,
  hasOneReader: (mark: number) => boolean,
  removed: Map<number, Expression>,
): LogicalPlan {
  let conditions: readonly Expression[] = selection.conditions;
  const convert = (plan: LogicalPlan): LogicalPlan => {
    if (plan.kind !== 'apply' || plan.mode.kind === 'scalar' || plan.mode.kind === 'join') return plan;
    const left = convert(plan.left);
    // An inner Apply that became a join no longer outputs its result column.
    const kept: Apply = { ...plan, left, columns: [...left.columns, ...plan.columns.slice(plan.left.columns.length)] };
    const mark = plan.columns.at(-1)?.uid ?? -1;
    const use = findUse(conditions, mark);
    if (use === undefined || !hasOneReader(mark)) return kept;
    const joined = toJoin(plan, left, use.negated);
    if (joined === undefined) return kept;
    conditions = conditions.filter((condition) => condition !== use.condition);
    removed.set(mark, { kind: 'constant', value: use.negated ? 0 : 1, type: fieldTypes.boolean() });
    return joined;
  };
  const child = convert(selection.child);
  return child === selection.child ? selection : select(child, conditions);
}

interface MarkUse {
  readonly condition: Expression;
  readonly negated: boolean;
}

/**
 * Returns the one condition that is exactly the subquery's result column `mark` or its negation. Returns undefined if
 * the column is used in any other way.
 */
export function findUse(conditions: readonly Expression[], mark: number): MarkUse | undefined {
  const users = conditions.filter((condition) => columnUids(condition).has(mark));
  const [only] = users;
  if (users.length !== 1 || only === undefined) return undefined;
  if (only.kind === 'column') return { condition: only, negated: false };
  if (only.kind !== 'call' || only.name !== 'not') return undefined;
  return only.args[0]?.kind === 'column' ? { condition: only, negated: true } : undefined;
}

function toJoin(apply: Apply, left: LogicalPlan, negated: boolean): LogicalPlan | undefined {
  const { mode } = apply;
  if (mode.kind === 'exists') {
    const inner = hoist(stripForExists(apply.right), left);
    if (inner === undefined) return undefined;
    return join(negated ? 'anti' : 'semi', left, inner.plan, inner.conditions);
  }
  if (mode.kind !== 'quantified') return undefined;
  const inner = hoist(apply.right, left);
  if (inner === undefined) return undefined;
  const comparison = conjuncts(mode.comparison);
  const type: JoinType = negated ? antiType(mode.comparison) : 'semi';
  const isEquality = mode.comparison.kind === 'call' && mode.comparison.name === '=';
  if (type === 'null-aware-anti' && (!isEquality || inner.conditions.length > 0)) return undefined;
  return join(type, left, inner.plan, [...comparison, ...inner.conditions]);
}

/** NOT IN over columns that cannot be NULL is a plain anti join. */
function antiType(comparison: Expression): JoinType {
  return comparison.type.nullable ? 'null-aware-anti' : 'anti';
}

/** Removes the operators that do not affect EXISTS: projection, sort, DISTINCT and a positive LIMIT. */
export function stripForExists(plan: LogicalPlan): LogicalPlan {
  switch (plan.kind) {
    case 'projection':
    case 'sort':
    case 'distinct':
      return stripForExists(plan.child);
    case 'limit': {
      const isPlain = plan.offset === undefined && plan.count.kind === 'constant' && plan.count.value !== 0;
      return isPlain ? stripForExists(plan.child) : plan;
    }
    default:
      return plan;
  }
}

interface Hoisted {
  readonly plan: LogicalPlan;
  readonly conditions: readonly Expression[];
}

/**
 * Pulls the conditions that reference `left` out of the subquery. Returns undefined if the subquery references it in
 * another way, or if they cannot move past a grouping, limit or outer join.
 */
function hoist(plan: LogicalPlan, left: LogicalPlan): Hoisted | undefined {
  const outer = uidsOf(left.columns);
  const conditions: Expression[] = [];
  const hoistCorrelated = (own: readonly Expression[]): Expression[] => {
    conditions.push(...own.filter((condition) => touches(condition, outer)));
    return own.filter((condition) => !touches(condition, outer));
  };
  const strip = (node: LogicalPlan): LogicalPlan | undefined => {
    if (!refersTo(node, outer)) return node;
    switch (node.kind) {
      case 'selection': {
        const child = strip(node.child);
        return child && select(child, hoistCorrelated(node.conditions));
      }
      case 'data-source':
        return { ...node, conditions: hoistCorrelated(node.conditions) };
      case 'projection': {
        const child = strip(node.child);
        if (child === undefined || node.expressions.some((expression) => touches(expression, outer))) return undefined;
        const known = uidsOf(node.columns);
        const missing = child.columns.filter((column) => !known.has(column.uid));
        return project(child, [...node.columns, ...missing], [...node.expressions, ...missing.map(columnOf)]);
      }
      case 'join': {
        if (node.type !== 'inner') return undefined;
        const leftChild = strip(node.left);
        const rightChild = strip(node.right);
        if (leftChild === undefined || rightChild === undefined) return undefined;
        return join('inner', leftChild, rightChild, hoistCorrelated(node.conditions), node.straight);
      }
      case 'sort':
        return strip(node.child);
      default:
        return undefined;
    }
  };
  const stripped = strip(plan);
  return stripped === undefined ? undefined : { plan: stripped, conditions };
}
