/**
 * Builds outer joins, whose ON clause may have subqueries and stored function calls. One that refers to only one side is
 * applied to that side. Otherwise the inner side is evaluated again for each outer row.
 */

import { coercibilityOf, type Expression, resolveWindowFunction } from '../../../engine/index.ts';
import { freshColumns } from '../optimizer/optimizer-context.ts';
import { columnOf, isVolatile, nullUnless, readsAnyColumn, rewrite, uidsOf } from '../plan/expressions.ts';
import type { CteDefinition, LogicalPlan, PlanColumn } from '../plan/logical-plan.ts';
import {
  applyPending,
  callColumn,
  cteReference,
  join,
  keepColumns,
  lateralJoin,
  nullableColumns,
  type PendingApply,
  project,
  select,
  unionAll,
  windowOf,
} from '../plan/plan-builders.ts';
import type { BindContext } from './bind-context.ts';
import { columnsOfApply, partitionApplies } from './block-expressions.ts';
import { orderSensitiveApplies } from './evaluation-order.ts';
import { outputColumnIds, readsInBranch } from './evaluation-steps.ts';

export function outerJoin(
  context: BindContext,
  outer: LogicalPlan,
  inner: LogicalPlan,
  conditions: readonly Expression[],
  applies: readonly PendingApply[],
): LogicalPlan {
  if (applies.length === 0) return join('left', outer, inner, conditions);
  const [ofOuter, others] = partitionApplies(applies, () => false, uidsOf(inner.columns));
  const outerUids = new Set([...uidsOf(outer.columns), ...outputColumnIds(ofOuter)]);
  const innerUids = new Set([...uidsOf(inner.columns), ...outputColumnIds(others)]);
  const placed = orderSensitiveApplies(context, applies, conditions);
  const results = outputColumnIds(placed.keys());
  const needsPair =
    others.some((one) => [...columnsOfApply(one)].some((uid) => outerUids.has(uid))) ||
    conditions.some(
      (one) => readsAnyColumn(one, outerUids) && readsAnyColumn(one, innerUids) && readsInBranch(one, results),
    );
  if (needsPair) {
    const early = ofOuter.filter((one) => !placed.has(one));
    const late = applies.filter((one) => !early.includes(one));
    return lateralOuterJoin(applyPending(outer, early), inner, conditions, late);
  }
  const left = precomputeJoinOperands(context, applyPending(outer, ofOuter), conditions, results, innerUids);
  const leftUids = uidsOf(left.plan.columns);
  const right = precomputeJoinOperands(context, applyPending(inner, others), left.conditions, results, leftUids);
  return join('left', left.plan, right.plan, right.conditions);
}

/** Builds an outer join that evaluates its inner side, including the ON clause, for each outer row. */
export function lateralOuterJoin(
  outer: LogicalPlan,
  inner: LogicalPlan,
  conditions: readonly Expression[],
  applies: readonly PendingApply[],
): LogicalPlan {
  return lateralJoin(outer, keepColumns(select(applyPending(inner, applies), conditions), inner.columns), true);
}

/**
 * Builds a full outer join: the left join, followed by the right rows that are not in it. The right rows are numbered,
 * and they and the left join are materialized, so each side and the condition are evaluated only once. The result has
 * the columns of both sides, in their order but with new uids.
 */
export function fullOuterJoin(
  context: BindContext,
  left: LogicalPlan,
  right: LogicalPlan,
  conditions: readonly Expression[],
  applies: readonly PendingApply[],
): LogicalPlan {
  const fresh = (columns: readonly PlanColumn[]): PlanColumn[] => freshColumns(columns, context);
  const last = (plan: LogicalPlan): Expression => columnOf(plan.columns.at(-1) as PlanColumn);

  const descriptor = resolveWindowFunction('row_number', [], {}, context.resolveOptions);
  const rowNumber = { uid: context.nextUid(), descriptor };
  const numbered = windowOf(right, rowNumber, callColumn(rowNumber));
  const copies = project(numbered, fresh(numbered.columns), numbered.columns.map(columnOf));
  const rightRows: CteDefinition = { name: 'right side', plan: copies, references: 2 };
  // The conditions refer to the right side by its own uids.
  const joined = outerJoin(context, left, cteReference(rightRows, numbered.columns), conditions, applies);
  const pairs = keepColumns(joined, [...left.columns, ...nullableColumns(numbered.columns)]);
  const leftJoin: CteDefinition = { name: 'left join', plan: pairs, references: 2 };

  const columns = fresh(nullableColumns([...left.columns, ...right.columns]));
  const matched = cteReference(leftJoin, fresh(pairs.columns));
  const all = cteReference(rightRows, fresh(numbered.columns));
  const used = cteReference(leftJoin, fresh(pairs.columns));
  const unmatched = join('anti', all, used, [context.call('=', [last(all), last(used)])]);
  const nulls = nullableColumns(left.columns).map(({ type }): Expression => ({ kind: 'constant', value: null, type }));
  const branches = [
    project(matched, columns, matched.columns.slice(0, -1).map(columnOf)),
    project(unmatched, columns, [...nulls, ...all.columns.slice(0, -1).map(columnOf)]),
  ];
  return unionAll(branches, columns);
}

/**
 * Makes one side compute the parts of the conditions that read `results` but nothing of the other side. It computes them
 * only for the rows that pass the earlier conditions on that side. Returns the conditions that read the computed columns.
 */
function precomputeJoinOperands(
  context: BindContext,
  side: LogicalPlan,
  conditions: readonly Expression[],
  results: ReadonlySet<number>,
  otherSide: ReadonlySet<number>,
): { readonly plan: LogicalPlan; readonly conditions: readonly Expression[] } {
  const own = new Set(side.columns.map(({ uid }) => uid).filter((uid) => results.has(uid)));
  if (own.size === 0) return { plan: side, conditions };
  const kept = side.columns.filter(({ uid }) => !own.has(uid));
  const columns: PlanColumn[] = [];
  const values: Expression[] = [];
  const passed: Expression[] = [];
  const computed = (node: Expression): Expression | undefined => {
    if (!readsAnyColumn(node, own) || readsAnyColumn(node, otherSide)) return undefined;
    const type = { ...node.type, nullable: true };
    const column: PlanColumn = { uid: context.nextUid(), type, name: 'value' };
    columns.push(column);
    values.push(passed.reduceRight((value, test) => nullUnless([context.call('is true', [test])], value), node));
    return { ...columnOf(column), coercibility: coercibilityOf(node) };
  };
  const rewritten = conditions.map((condition) => {
    const result = rewrite(condition, computed);
    if (!readsAnyColumn(condition, otherSide) && !isVolatile(condition)) passed.push(condition);
    return result;
  });
  return { plan: project(side, [...kept, ...columns], [...kept.map(columnOf), ...values]), conditions: rewritten };
}
