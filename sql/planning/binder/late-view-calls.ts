/**
 * Moves the stored function calls in the select list of a view or derived table up to the expression that reads their
 * column, as MySQL's view merging does. The function then runs only for the rows that survive joins and LIMIT, and only in
 * the branch that is taken. Functions with side effects stay where they are, as do columns that rows are joined, filtered
 * or sorted by.
 */

import type { Expression } from '../../../engine/index.ts';
import {
  columnOf,
  columnUids,
  hasSameUids,
  integerConstant,
  isVolatile,
  nullUnless,
  readsAnyColumn,
  substituteColumns,
  uidsOf,
} from '../plan/expressions.ts';
import type { Join, LogicalPlan, PlanColumn, Projection } from '../plan/logical-plan.ts';
import { applyPending, join, keepColumns, type PendingApply, project, withColumns } from '../plan/plan-builders.ts';
import { computedColumns, expressionsOf, mapChildren, mapExpressions, mapOwnExpressions } from '../plan/plan-walk.ts';
import type { BindContext } from './bind-context.ts';
import { columnIdsUsedBy, columnsOfApply, splitApplies } from './block-expressions.ts';
import { detachSubqueries } from './evaluation-order.ts';
import { outputColumnIds, readsInBranch } from './evaluation-steps.ts';

/** A plan of which some columns have not been computed yet. */
interface PlanWithDeferredColumns {
  /** Has the other columns, and the inputs of `calls` and `values`. */
  readonly rows: LogicalPlan;
  readonly calls: readonly PendingApply[];
  /** The expressions for the missing columns, by uid. */
  readonly values: ReadonlyMap<number, Expression>;
}

const NO_VALUES: ReadonlyMap<number, Expression> = new Map();

export function delayViewCalls(plan: LogicalPlan, context: BindContext): LogicalPlan {
  const { rows, calls, values } = deferCalls(context, plan, undefined);
  if (hasSameUids(rows.columns, plan.columns) && values.size === 0) return rows;
  const expressions = plan.columns.map((column) => values.get(column.uid) ?? columnOf(column));
  return project(applyPending(rows, calls), plan.columns, expressions);
}

/** The columns in `needed` are not deferred. It is undefined at the top of a plan, where nothing could be gained. */
function deferCalls(
  context: BindContext,
  plan: LogicalPlan,
  needed: ReadonlySet<number> | undefined,
): PlanWithDeferredColumns {
  switch (plan.kind) {
    case 'join':
      return deferInJoin(context, plan, needed ?? new Set());
    case 'projection':
    case 'selection':
    case 'sort':
    case 'limit':
    case 'aggregation':
      return deferInUnary(context, plan, needed);
    default: {
      const visit = (child: LogicalPlan): LogicalPlan => delayViewCalls(child, context);
      return { rows: mapChildren(plan, visit), calls: [], values: NO_VALUES };
    }
  }
}

function deferInJoin(context: BindContext, plan: Join, needed: ReadonlySet<number>): PlanWithDeferredColumns {
  const below = new Set([...needed, ...columnIdsUsedBy(plan.conditions, [])]);
  const left = deferCalls(context, plan.left, below);
  const inner = deferCalls(context, plan.right, below);
  const right = plan.type === 'left' && inner.values.size > 0 ? nullForUnmatchedRows(context, inner) : inner;
  return {
    rows: join(plan.type, left.rows, right.rows, plan.conditions, plan.straight),
    calls: [...left.calls, ...right.calls],
    values: new Map([...left.values, ...right.values]),
  };
}

/** Makes the deferred columns NULL for the rows that an outer join adds. */
function nullForUnmatchedRows(
  context: BindContext,
  { rows, calls, values }: PlanWithDeferredColumns,
): PlanWithDeferredColumns {
  const one = integerConstant(1);
  const marker: PlanColumn = { uid: context.nextUid(), type: { ...one.type, nullable: true }, name: 'matched' };
  const ifMatched = new Map([...values].map(([uid, value]) => [uid, nullUnless([columnOf(marker)], value)]));
  return { rows: withColumns(rows, new Map([[marker, one]])), calls, values: ifMatched };
}

type SingleInputPlan = Extract<LogicalPlan, { kind: 'projection' | 'selection' | 'sort' | 'limit' | 'aggregation' }>;

function deferInUnary(
  context: BindContext,
  plan: SingleInputPlan,
  needed: ReadonlySet<number> | undefined,
): PlanWithDeferredColumns {
  const { input, applies } = detachSubqueries(plan.child, (subquery) => delayViewCalls(subquery, context));
  const isComputing = plan.kind === 'projection' || plan.kind === 'aggregation';
  const below = new Set(isComputing ? [] : needed);
  for (const pending of applies)
    if (pending.plan.kind !== 'stored-call') for (const uid of columnsOfApply(pending)) below.add(uid);
  if (plan.kind === 'projection') {
    // A column that a condition needs is computed in its view, where the condition can reach it.
    for (const [uid, value] of computedColumns(plan))
      if (value.kind === 'column' && needed?.has(uid) === true) below.add(value.index);
  } else if (!isComputing) {
    for (const expression of expressionsOf(plan)) {
      for (const uid of columnUids(expression)) if (!readsInBranch(expression, new Set([uid]))) below.add(uid);
    }
  }
  const child = deferCalls(context, input, below);
  const inline = (expression: Expression): Expression => substituteColumns(expression, child.values);
  const own = applies.map((pending) =>
    pending.plan.kind === 'stored-call' ? { ...pending, plan: mapExpressions(pending.plan, inline) } : pending,
  );
  const node = mapOwnExpressions(plan, inline);
  const [used] = splitApplies(child.calls, columnIdsUsedBy(expressionsOf(node), own));
  if (node.kind === 'projection')
    return deferInProjection(node, child.rows, [...used, ...own], needed ?? uidsOf(plan.columns));
  const rows = mapChildren(node, () => applyPending(child.rows, [...used, ...own]));
  if (isComputing) return { rows, calls: [], values: NO_VALUES };
  // A call in a branch of this node may have been skipped, so its result is dropped.
  const results = outputColumnIds(used);
  const kept = rows.columns.filter(({ uid }) => !results.has(uid));
  return { ...child, rows: used.length === 0 ? rows : keepColumns(rows, kept) };
}

function deferInProjection(
  plan: Projection,
  input: LogicalPlan,
  applies: readonly PendingApply[],
  needed: ReadonlySet<number>,
): PlanWithDeferredColumns {
  const canWait = ({ plan: call }: PendingApply): boolean =>
    call.kind === 'stored-call' && !call.hasEffects && !call.args.some(isVolatile);
  const fixed = plan.expressions.filter((value, i) => needed.has(plan.columns[i]?.uid ?? -1) || isVolatile(value));
  const staying = applies.filter((pending) => !canWait(pending));
  const [, unused] = splitApplies(applies, columnIdsUsedBy(fixed, staying));
  const calls = isMergeable(input) ? unused.filter(canWait) : [];
  const results = outputColumnIds(calls);
  const source = applyPending(
    input,
    applies.filter((pending) => !calls.includes(pending)),
  );
  const values = new Map<number, Expression>();
  const columns = new Map<number, readonly [PlanColumn, Expression]>();
  for (const [i, column] of plan.columns.entries()) {
    const value = plan.expressions[i] as Expression;
    if (readsAnyColumn(value, results)) values.set(column.uid, value);
    else columns.set(column.uid, [column, value]);
  }
  if (values.size === 0) return { rows: { ...plan, child: source }, calls: [], values };
  const inputs = columnIdsUsedBy([...values.values()], calls);
  for (const column of source.columns) if (inputs.has(column.uid)) columns.set(column.uid, [column, columnOf(column)]);
  const outputs = new Map(columns.values());
  return { rows: project(source, [...outputs.keys()], [...outputs.values()]), calls, values };
}

/** Grouping usually leaves few rows, for which a call is cheaper before a join than after it. */
function isMergeable(plan: LogicalPlan): boolean {
  return plan.kind === 'selection' ? isMergeable(plan.child) : plan.kind !== 'aggregation';
}
