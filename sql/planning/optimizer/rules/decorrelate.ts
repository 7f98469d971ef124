/**
 * Turns EXISTS and IN into semi joins, and NOT EXISTS and NOT IN into anti joins, if the correlated part of the subquery
 * only filters, projects and joins. No cost is compared, because such a join can still look up each outer row. The rule
 * matches a Selection over Apply operators, which is what the binder produces for WHERE and HAVING.
 */

import { type Expression, fieldTypes } from '../../../../engine/index.ts';
import { argumentsOf, columnUids, conjuncts, substituteColumns, uidsOf } from '../../plan/expressions.ts';
import type { Apply, LogicalPlan, Selection } from '../../plan/logical-plan.ts';
import { join, select } from '../../plan/plan-builders.ts';
import { expressionsOf, mapChildren, mapOwnExpressions, nodesOf, withLeft } from '../../plan/plan-walk.ts';
import { Flattener, stripForExists } from '../decorrelation/flattener.ts';
import type { OptimizerContext } from '../optimizer-context.ts';
import { pruneColumns } from './column-pruning.ts';

export function decorrelate(plan: LogicalPlan, context: OptimizerContext): LogicalPlan {
  let readers: ReadonlyMap<number, number> | undefined;
  const hasOneReader = (mark: number): boolean => {
    readers ??= countColumnReferences(pruneColumns(plan));
    return readers.get(mark) === 1;
  };
  const removed = new Map<number, Expression>();
  const visit = (node: LogicalPlan): LogicalPlan => {
    const rebuilt = mapChildren(node, visit);
    // An expression whose own result is never used may still name a column that a join has replaced.
    const valid = removed.size === 0 ? rebuilt : mapOwnExpressions(rebuilt, (own) => substituteColumns(own, removed));
    return valid.kind === 'selection' ? decorrelateSelection(valid, hasOneReader, removed, context) : valid;
  };
  return visit(plan);
}

/** Counts the expressions that read each column. */
function countColumnReferences(plan: LogicalPlan): ReadonlyMap<number, number> {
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
  context: OptimizerContext,
): LogicalPlan {
  let conditions: readonly Expression[] = selection.conditions;
  const convert = (plan: LogicalPlan): LogicalPlan => {
    if (plan.kind !== 'apply' || plan.mode.kind === 'scalar' || plan.mode.kind === 'join') return plan;
    // An inner Apply that became a join no longer outputs its result column.
    const kept = withLeft(plan, convert(plan.left));
    const mark = plan.columns.at(-1)?.uid ?? -1;
    const use = findMarkColumnUse(conditions, mark);
    if (use === undefined || !hasOneReader(mark)) return kept;
    const joined = toJoin(kept, use.negated, context);
    if (joined === undefined) return kept;
    conditions = conditions.filter((condition) => condition !== use.condition);
    removed.set(mark, { kind: 'constant', value: use.negated ? 0 : 1, type: fieldTypes.boolean() });
    return joined;
  };
  const child = convert(selection.child);
  return child === selection.child ? selection : select(child, conditions);
}

interface MarkColumnUse {
  readonly condition: Expression;
  readonly negated: boolean;
}

/**
 * Returns the one condition that is exactly the subquery's result column `mark` or its negation. Returns undefined if
 * the column is used in any other way.
 */
export function findMarkColumnUse(conditions: readonly Expression[], mark: number): MarkColumnUse | undefined {
  const users = conditions.filter((condition) => columnUids(condition).has(mark));
  const [only] = users;
  if (users.length !== 1 || only === undefined) return undefined;
  if (only.kind === 'column') return { condition: only, negated: false };
  return argumentsOf(only, 'not')[0]?.kind === 'column' ? { condition: only, negated: true } : undefined;
}

function toJoin({ mode, left, right }: Apply, negated: boolean, context: OptimizerContext): LogicalPlan | undefined {
  if (mode.kind !== 'exists' && mode.kind !== 'quantified') return undefined;
  const inner = new Flattener(uidsOf(left.columns), context).flatten(
    mode.kind === 'exists' ? stripForExists(right) : right,
  );
  if (inner === undefined) return undefined;
  if (mode.kind === 'exists') return join(negated ? 'anti' : 'semi', left, inner.plan, inner.conditions);
  const comparison = substituteColumns(mode.comparison, inner.values);
  // NOT IN over columns that cannot be NULL is a plain anti join.
  const antiType = comparison.type.nullable ? 'null-aware-anti' : 'anti';
  const type = negated ? antiType : 'semi';
  const isEquality = comparison.kind === 'call' && comparison.name === '=';
  if (type === 'null-aware-anti' && (!isEquality || inner.conditions.length > 0 || inner.values.size > 0))
    return undefined;
  return join(type, left, inner.plan, [...conjuncts(comparison), ...inner.conditions]);
}
