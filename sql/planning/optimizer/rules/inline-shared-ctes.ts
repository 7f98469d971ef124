/**
 * Copies a common table expression to each of its references if it only filters and joins columnar tables and keeps
 * about as many rows as it reads. Scanning them again is cheaper than buffering the result, and lets the conditions
 * and runtime filters of each reference reach the scans.
 */

import { columnOf } from '../../plan/expressions.ts';
import type { CteDefinition, LogicalPlan } from '../../plan/logical-plan.ts';
import { project } from '../../plan/plan-builders.ts';
import { isDeterministicPlan, isSelectProjectJoin, mapChildren, sourcesOf, withNewUids } from '../../plan/plan-walk.ts';
import { usesOnlyColumnar } from '../access-path.ts';
import { estimateRows } from '../cardinality.ts';
import type { OptimizerContext } from '../optimizer-context.ts';
import { pushDownPredicates } from './predicate-pushdown.ts';

/** The most tables in all copies together. */
const MAX_INLINED_TABLES = 16;
/** The share of the scanned rows from which a result is too large to be worth buffering. */
const LARGE_RESULT_FRACTION = 0.5;

export function inlineSharedCtes(plan: LogicalPlan, context: OptimizerContext): LogicalPlan {
  if (plan.kind !== 'cte-reference') return mapChildren(plan, (child) => inlineSharedCtes(child, context));
  const { plan: query } = plan.definition;
  if (query === undefined || !isWorthCopying(plan.definition, query)) return plan;
  const copy = withNewUids(query, () => context.nextUid());
  return project(copy, plan.columns, copy.columns.slice(0, plan.columns.length).map(columnOf));
}

function isWorthCopying({ references, isKept }: CteDefinition, query: LogicalPlan): boolean {
  if (references < 2 || isKept === true) return false;
  if (!isSelectProjectJoin(query) || !usesOnlyColumnar(query) || !isDeterministicPlan(query)) return false;
  const tables = sourcesOf(query).map(({ figures }) => figures.rows);
  if (tables.length * references > MAX_INLINED_TABLES) return false;
  return estimateRows(pushDownPredicates(query)) >= LARGE_RESULT_FRACTION * tables.reduce((sum, rows) => sum + rows);
}
