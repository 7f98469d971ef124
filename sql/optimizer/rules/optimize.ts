/** Runs the logical optimizer rules in order. Each takes a whole plan and returns an equivalent one. */

import { columnOf } from '../../plan/expressions.ts';
import type { LogicalPlan } from '../../plan/logical-plan.ts';
import { keep } from '../../plan/plan-builders.ts';
import { mapChildren } from '../../plan/plan-walk.ts';
import type { OptimizerContext } from '../optimizer-context.ts';
import { pruneColumns } from './column-pruning.ts';
import { decorrelate } from './decorrelate.ts';
import { aggregateEagerly } from './eager-aggregation.ts';
import { reorderJoins } from './join-reorder.ts';
import { markNeededGroups } from './needed-groups.ts';
import { pushDownPredicates } from './predicate-pushdown.ts';
import { filterSharedCtes } from './shared-cte-filters.ts';

/** Receives the plan after each rule. */
export type RuleTrace = (rule: string, plan: LogicalPlan) => void;

interface NamedRule {
  readonly name: string;
  readonly apply: (plan: LogicalPlan, context: OptimizerContext) => LogicalPlan;
}

const logicalRules: readonly NamedRule[] = [
  { name: 'inline common table expressions', apply: inlineCtes },
  { name: 'subqueries to joins', apply: decorrelate },
  { name: 'predicate pushdown', apply: pushDownPredicates },
  { name: 'subqueries that conditions now reach', apply: decorrelate },
  { name: 'join order', apply: reorderJoins },
  { name: 'predicate pushdown', apply: pushDownPredicates },
  { name: 'filters of shared common table expressions', apply: filterSharedCtes },
  { name: 'eager aggregation', apply: aggregateEagerly },
  { name: 'column pruning', apply: pruneColumns },
  { name: 'needed groups', apply: markNeededGroups },
];

export function optimize(plan: LogicalPlan, context: OptimizerContext, trace?: RuleTrace): LogicalPlan {
  let optimized = plan;
  for (const { name, apply } of logicalRules) {
    optimized = apply(optimized, context);
    trace?.(name, optimized);
  }
  return sameColumns(plan, optimized) ? optimized : keep(optimized, plan.columns);
}

function sameColumns(before: LogicalPlan, after: LogicalPlan): boolean {
  return (
    before.columns.length === after.columns.length &&
    before.columns.every((column, i) => column.uid === after.columns[i]?.uid)
  );
}

/** A common table expression that is read once is just a derived table. The others are prepared for estimates. */
function inlineCtes(plan: LogicalPlan): LogicalPlan {
  const isRead = plan.kind === 'cte-reference' && plan.definition.references === 1 && plan.definition.isKept !== true;
  if (isRead && plan.definition.plan !== undefined) {
    const source = inlineCtes(plan.definition.plan);
    const expressions = source.columns.slice(0, plan.columns.length).map(columnOf);
    return { kind: 'projection', child: source, columns: plan.columns, expressions };
  }
  if (plan.kind === 'cte-reference' && plan.definition.plan !== undefined) {
    plan.definition.estimated ??= pushDownPredicates(decorrelate(inlineCtes(plan.definition.plan)));
  }
  return mapChildren(plan, inlineCtes);
}
