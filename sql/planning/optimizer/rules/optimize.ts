/** Runs the logical optimizer rules in order. Each takes a whole plan and returns an equivalent one. */

import type { Steps } from '../../../../base/index.ts';
import { columnOf, hasSameUids } from '../../plan/expressions.ts';
import type { LogicalPlan } from '../../plan/logical-plan.ts';
import type { LogicalRule } from '../../plan/optimizer-rules.ts';
import { keepColumns, project } from '../../plan/plan-builders.ts';
import { ctesOf, hasSideEffects, mapChildren } from '../../plan/plan-walk.ts';
import type { OptimizerContext } from '../optimizer-context.ts';
import { verifyRewrite } from '../plan-verifier.ts';
import { pruneColumns } from './column-pruning.ts';
import { decorrelate } from './decorrelate.ts';
import { aggregateEagerly } from './eager-aggregation.ts';
import { evaluateBeforeJoins } from './early-evaluation.ts';
import { inlineSharedCtes } from './inline-shared-ctes.ts';
import { reorderJoinsInSteps } from './join-reorder.ts';
import { delaySubqueries } from './late-subqueries.ts';
import { markLooseScanGroups } from './needed-groups.ts';
import { pushDownPredicates } from './predicate-pushdown.ts';
import { moveSubqueriesToRowStore, moveTablesToRowStore } from './row-lookups.ts';
import { filterSharedCtes } from './shared-cte-filters.ts';
import { unnestSubqueries } from './unnest-subqueries.ts';

/** Receives the plan after each rule. */
export type RuleTrace = (rule: string, plan: LogicalPlan) => void;

/** A rule that searches takes several steps. Any other is one pass over the plan. */
type Rule = (plan: LogicalPlan, context: OptimizerContext) => LogicalPlan | Steps<LogicalPlan>;

const RULES: Readonly<Record<LogicalRule, Rule>> = {
  late_subqueries: delaySubqueries,
  inline_shared_ctes: inlineSharedCtes,
  unnest_scalar_subqueries: unnestSubqueries,
  subquery_lookups: moveSubqueriesToRowStore,
  table_lookups: moveTablesToRowStore,
  early_evaluation: evaluateBeforeJoins,
  inline_ctes: inlineCtes,
  decorrelate,
  predicate_pushdown: pushDownPredicates,
  join_reorder: reorderJoinsInSteps,
  shared_cte_filters: filterSharedCtes,
  eager_aggregation: aggregateEagerly,
  column_pruning: pruneColumns,
  loose_index_scan: markLooseScanGroups,
};

type NodeKinds = ReadonlySet<LogicalPlan['kind']>;

export interface RuleOptions {
  readonly trace?: RuleTrace | undefined;
  /** The kinds of nodes in the plan as it was bound. If they are known, the rules that cannot apply are skipped. */
  readonly kinds?: NodeKinds;
}

/** Rules turn subqueries and common table expressions into nodes of any kind. */
export function hasSubqueries(kinds: NodeKinds): boolean {
  return kinds.has('apply') || kinds.has('cte-reference');
}

const hasJoins = (kinds: NodeKinds): boolean => kinds.has('join') || hasSubqueries(kinds);
const hasGroups = (kinds: NodeKinds): boolean =>
  kinds.has('aggregation') || kinds.has('distinct') || hasSubqueries(kinds);
const hasCtes = (kinds: NodeKinds): boolean => kinds.has('cte-reference');

/** A rule, and the test of whether it can change a plan with these kinds of nodes. */
type RuleStep = readonly [LogicalRule, ((kinds: NodeKinds) => boolean)?];

const SUBQUERY_RULES: readonly RuleStep[] = [
  ['late_subqueries', hasSubqueries],
  ['inline_shared_ctes', hasCtes],
];

const MAIN_RULES: readonly RuleStep[] = [
  ['inline_ctes', hasCtes],
  ['decorrelate', hasSubqueries],
  ['predicate_pushdown'],
  // Pushdown brings conditions to further subqueries.
  ['decorrelate', hasSubqueries],
  ['unnest_scalar_subqueries', hasSubqueries],
  ['subquery_lookups', hasSubqueries],
  ['join_reorder', hasJoins],
  ['table_lookups'],
  ['early_evaluation', hasJoins],
  ['predicate_pushdown', hasJoins],
  ['shared_cte_filters', hasCtes],
  ['eager_aggregation', hasGroups],
  ['column_pruning'],
  ['loose_index_scan', hasGroups],
];

function* applyRules(
  rules: readonly RuleStep[],
  plan: LogicalPlan,
  context: OptimizerContext,
  { trace, kinds }: RuleOptions = {},
): Steps<LogicalPlan> {
  const { disabled, verifies } = context.ruleSettings;
  let current = plan;
  for (const [rule, mayApply] of rules) {
    if ((kinds !== undefined && mayApply?.(kinds) === false) || disabled.includes(rule)) continue;
    const applied = RULES[rule](current, context);
    const next = 'kind' in applied ? applied : yield* applied;
    if (verifies && next !== current) verifyRewrite(rule, current, next);
    trace?.(rule, next);
    current = next;
    yield;
  }
  return current;
}

/** Runs the rules that come before `optimize`, on a statement's plan and on all its common table expressions. */
export function* rewriteSubqueries(
  plan: LogicalPlan,
  context: OptimizerContext,
  options: RuleOptions,
): Steps<LogicalPlan> {
  for (const definition of ctesOf(plan)) {
    const { plan: query } = definition;
    if (query !== undefined && !hasSideEffects(query))
      definition.plan = yield* applyRules([['inline_shared_ctes']], query, context);
  }
  return yield* applyRules(SUBQUERY_RULES, plan, context, options);
}

export function* optimize(plan: LogicalPlan, context: OptimizerContext, options?: RuleOptions): Steps<LogicalPlan> {
  const optimized = yield* applyRules(MAIN_RULES, plan, context, options);
  return hasSameUids(plan.columns, optimized.columns) ? optimized : keepColumns(optimized, plan.columns);
}

/** A common table expression that is read once is just a derived table. The others are prepared for estimates. */
function inlineCtes(plan: LogicalPlan, context: OptimizerContext): LogicalPlan {
  if (plan.kind !== 'cte-reference') return mapChildren(plan, (child) => inlineCtes(child, context));
  const { definition, columns } = plan;
  if (definition.plan === undefined) return plan;
  if (definition.references === 1 && definition.isKept !== true) {
    const source = inlineCtes(definition.plan, context);
    return project(source, columns, source.columns.slice(0, columns.length).map(columnOf));
  }
  definition.estimated ??= pushDownPredicates(decorrelate(inlineCtes(definition.plan, context), context));
  return plan;
}
