/**
 * Joins below ORDER BY … LIMIT: one table is read in the order of a key, and the others are asked row by row until there are
 * enough. A join of batches would be faster for each row, but leaves that order when it runs out of memory.
 */

import { type Expression, fieldTypes } from '../../engine/index.ts';
import { choosePath, providesOrder } from './access-path.ts';
import { estimateRows } from './cardinality.ts';
import { sortCost } from './cost.ts';
import { coveredBy, uidsOf } from './expressions.ts';
import type { Join, LogicalPlan, SortItem } from './logical-plan.ts';
import { findLookup, joinRowByRow } from './physical-index-join.ts';
import { type BuildContext, buildInner } from './physical-inner.ts';
import { type BuildStep, joinCost, turned } from './physical-join.ts';
import type { PhysicalPlan } from './physical-plan.ts';
import { select } from './plan-builders.ts';
import { pushDownPredicates } from './rules/predicate-pushdown.ts';

/** A row for which the other side runs on its own, beside what it finds there. */
const APPLIED_ROW = 12;

interface InOrder {
  /** The table with the order stands leftmost. */
  readonly plan: LogicalPlan;
  /** For all rows. */
  readonly cost: number;
  readonly hasJoin: boolean;
}

/** `plan` with its joins turned for that; undefined where it has none, or where to sort all rows costs less than to find `wanted`. */
export function joinedInOrder(plan: LogicalPlan, order: readonly SortItem[], wanted: number): LogicalPlan | undefined {
  const found = inOrder(plan, order);
  if (found?.hasJoin !== true) return undefined;
  const rows = estimateRows(plan);
  return found.cost * Math.min(1, wanted / rows) < joinCost(plan) + sortCost(rows, wanted) ? found.plan : undefined;
}

function inOrder(plan: LogicalPlan, order: readonly SortItem[]): InOrder | undefined {
  if (plan.kind === 'data-source') {
    const path = plan.lock === undefined ? choosePath(plan, order) : undefined;
    return path && providesOrder(plan, path, order) && { plan, cost: path.cost, hasJoin: false };
  }
  if (plan.kind === 'selection' || plan.kind === 'projection') {
    const found = inOrder(plan.child, order);
    return found && { ...found, plan: { ...plan, child: found.plan } };
  }
  if (plan.kind !== 'join') return undefined;
  const isLeft = order.every(({ expression }) => coveredBy(expression, uidsOf(plan.left.columns)));
  if (!isLeft && (plan.type !== 'inner' || plan.straight)) return undefined;
  const join = isLeft ? plan : turned(plan);
  const left = inOrder(join.left, order);
  const lookup = left && findLookup(join);
  if (left === undefined || lookup === undefined || lookup.source.lock !== undefined) return undefined;
  const cost = left.cost + lookup.cost + estimateRows(join.left) * APPLIED_ROW;
  return { plan: { ...join, left: left.plan }, cost, hasJoin: true };
}

/** A join of `joinedInOrder`, over its left side as it was built. */
export function buildOrderedJoin(
  plan: Join,
  left: PhysicalPlan,
  context: BuildContext,
  build: BuildStep,
): PhysicalPlan {
  if (plan.type === 'inner' || plan.type === 'left') return joinRowByRow(plan, left, context, build);
  const { columns, estimatedRows } = left;
  const type = fieldTypes.boolean();
  const marked: PhysicalPlan = {
    kind: 'apply',
    mode: { kind: 'exists' },
    columns: [...columns, { uid: -1, type, name: '' }],
    estimatedRows,
    left,
    ...buildInner(pushDownPredicates(select(plan.right, plan.conditions)), left, context, build),
  };
  const mark: Expression = { kind: 'column', index: columns.length, type, name: '' };
  const conditions: Expression[] = [plan.type === 'semi' ? mark : { kind: 'call', name: 'not', args: [mark], type }];
  const child: PhysicalPlan = { kind: 'filter', columns: marked.columns, estimatedRows, child: marked, conditions };
  const expressions = columns.map(({ type, name }, index): Expression => ({ kind: 'column', index, type, name }));
  return { kind: 'project', columns, estimatedRows, child, expressions };
}
