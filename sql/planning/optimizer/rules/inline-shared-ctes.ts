/**
 * Copies a common table expression to each of its references if it only filters and joins columnar tables and keeps
 * about as many rows as it reads. Scanning them again is cheaper than buffering the result, and lets the conditions
 * and runtime filters of each reference reach the scans.
 */

import type { Expression } from '../../../../engine/index.ts';
import { columnOf, rewrite } from '../../plan/expressions.ts';
import { type CteDefinition, childrenOf, type LogicalPlan, type PlanColumn } from '../../plan/logical-plan.ts';
import { project } from '../../plan/plan-builders.ts';
import { isDeterministicPlan, mapChildren, mapOwnExpressions, nodesOf } from '../../plan/plan-walk.ts';
import { usesOnlyColumnar } from '../access-path.ts';
import { estimateRows } from '../cardinality.ts';
import type { OptimizerContext } from '../optimizer-context.ts';
import { pushDownPredicates } from './predicate-pushdown.ts';

/** The most tables in all copies together. */
const MAX_TABLES = 16;
/** The share of the scanned rows from which a result is too large to be worth buffering. */
const LARGE_SHARE = 0.5;

export function inlineSharedCtes(plan: LogicalPlan, context: OptimizerContext): LogicalPlan {
  if (plan.kind !== 'cte-reference') return mapChildren(plan, (child) => inlineSharedCtes(child, context));
  const { plan: query } = plan.definition;
  if (query === undefined || !isWorthCopying(plan.definition, query)) return plan;
  const copy = withNewUids(query, context);
  return project(copy, plan.columns, copy.columns.slice(0, plan.columns.length).map(columnOf));
}

function isSimple(plan: LogicalPlan): boolean {
  const { kind } = plan;
  const isKnown = kind === 'data-source' || kind === 'selection' || kind === 'projection' || kind === 'join';
  return isKnown && childrenOf(plan).every(isSimple);
}

function isWorthCopying({ references, isKept }: CteDefinition, query: LogicalPlan): boolean {
  if (references < 2 || isKept === true || !isSimple(query) || !usesOnlyColumnar(query) || !isDeterministicPlan(query))
    return false;
  const tables = [...nodesOf(query)].flatMap((node) => (node.kind === 'data-source' ? [node.figures.rows] : []));
  if (tables.length * references > MAX_TABLES) return false;
  return estimateRows(pushDownPredicates(query)) >= LARGE_SHARE * tables.reduce((sum, rows) => sum + rows);
}

/** Copies a plan for which `isSimple` holds. References to outer columns stay as they are. */
function withNewUids(plan: LogicalPlan, context: OptimizerContext): LogicalPlan {
  const uids = new Map<number, number>();
  for (const { columns } of nodesOf(plan))
    for (const { uid } of columns) if (!uids.has(uid)) uids.set(uid, context.nextUid());
  const column = (old: PlanColumn): PlanColumn => ({ ...old, uid: uids.get(old.uid) ?? old.uid });
  const expression = (old: Expression): Expression =>
    rewrite(old, (node) =>
      node.kind === 'column' ? { ...node, index: uids.get(node.index) ?? node.index } : undefined,
    );
  const copy = (node: LogicalPlan): LogicalPlan => ({
    ...mapOwnExpressions(mapChildren(node, copy), expression),
    columns: node.columns.map(column),
  });
  return copy(plan);
}
