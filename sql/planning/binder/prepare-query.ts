/**
 * Turns a query's AST into a physical plan: binding, logical optimization and physical planning. It does no I/O.
 * `sql/execution/executor` runs the plan.
 */

import type { Steps } from '../../../base/index.ts';
import type { Hint, QueryBody, QueryExpression, Select } from '../../../parser/index.ts';
import { buildPhysical, prepareBuild } from '../optimizer/physical-builder.ts';
import type { BuildContext } from '../optimizer/physical-inner.ts';
import { pushDown } from '../optimizer/push-down.ts';
import { hasSubqueries, optimize, rewriteSubqueries } from '../optimizer/rules/optimize.ts';
import { checkedNodeKinds } from '../plan/expansion-limit.ts';
import type { CteDefinition, FoundRowsMode, LogicalPlan } from '../plan/logical-plan.ts';
import type { PhysicalPlan } from '../plan/physical-plan.ts';
import { firstRow } from '../plan/plan-builders.ts';
import { mapChildren } from '../plan/plan-walk.ts';
import { withPlanningCaches } from '../plan/planning-cache.ts';
import { BindContext, type BinderCallbacks, type InitialSubquery, type PlanEnvironment } from './bind-context.ts';
import { bindLiteralLists } from './bind-literal-lists.ts';
import { bindQuery } from './bind-query.ts';
import { bindMergedView, bindView } from './bind-view.ts';
import { type BoundQuery, newBlock, type OutputColumn } from './block.ts';
import { fixEvaluationOrder } from './evaluation-order.ts';
import { delayViewCalls } from './late-view-calls.ts';

/** A subquery that is evaluated before the plan. Its value is stored in parameter `slot`. */
export interface PhysicalInitialSubquery extends Omit<InitialSubquery, 'plan'> {
  readonly plan: PhysicalPlan;
}

export interface PreparedPlan {
  readonly plan: PhysicalPlan;
  /** In the order of evaluation: later ones may use earlier ones. */
  readonly initial: readonly PhysicalInitialSubquery[];
  /** The total number of parameter slots, including the statement's own. */
  readonly slotCount: number;
}

export interface PreparedQuery extends PreparedPlan {
  /** The value of the MAX_EXECUTION_TIME hint. */
  readonly maxExecutionTimeMs: number | undefined;
  readonly hasLimit: boolean;
  readonly output: readonly OutputColumn[];
  readonly context: BindContext;
  /** For a plan on columnar replicas, the plan to run if they cannot be read. */
  readonly rowStorePlan?: PreparedQuery;
}

const binderCallbacks: BinderCallbacks = { query: bindQuery, view: bindView, mergedView: bindMergedView };

export function newBindContext(environment: PlanEnvironment): BindContext {
  return new BindContext(environment, binderCallbacks);
}

/** Binds a query that is the whole statement. */
export function* bindWholeQuery(query: QueryExpression, context: BindContext): Steps<BoundQuery> {
  context.leadingSelect = leadingSelect(query);
  context.statement = query;
  yield* bindLiteralLists(query, context);
  return yield* context.bindQuery(query, newBlock(undefined, undefined));
}

export function* prepareQuery(query: QueryExpression, environment: PlanEnvironment): Steps<PreparedQuery> {
  const context = newBindContext(environment);
  const bound = yield* bindWholeQuery(query, context);
  const found = context.leadingSelect?.calcFoundRows === true ? 'all' : 'limit';
  const plan = hasLimit(query) ? withFoundRows(bound.plan, found) : bound.plan;
  const maxExecutionTimeMs = timeLimit(context);
  const prepared = yield* planLogical(plan, context);
  return { ...prepared, output: bound.output, context, maxExecutionTimeMs, hasLimit: hasLimit(query) };
}

/** Returns the first SELECT of a statement, the only one that may have SQL_CALC_FOUND_ROWS. */
export function leadingSelect(body: QueryBody): Select | undefined {
  if (body.kind === 'query') return leadingSelect(body.body);
  if (body.kind === 'set-operation') return leadingSelect(body.left);
  return body.kind === 'select' ? body : undefined;
}

export function timeLimitHint(select: Select | undefined): Hint | undefined {
  return select?.hints.find(({ name, argument }) => name === 'MAX_EXECUTION_TIME' && /^\d{1,10}$/.test(argument));
}

/** Returns the MAX_EXECUTION_TIME hint, or undefined if it is absent or 0. */
function timeLimit({ leadingSelect: select, environment }: BindContext): number | undefined {
  const hint = timeLimitHint(select);
  if (hint !== undefined) environment.obeyedHints?.add(hint);
  return Number(hint?.argument ?? 0) || undefined;
}

function hasLimit(query: QueryExpression): boolean {
  return query.limit !== undefined || (query.body.kind === 'query' && hasLimit(query.body));
}

/** Marks the statement's final LIMIT for FOUND_ROWS(). Only the select list can be above it. */
function withFoundRows(plan: LogicalPlan, found: FoundRowsMode): LogicalPlan {
  if (plan.kind === 'limit') return { ...plan, found };
  if (plan.kind === 'apply') return { ...plan, left: withFoundRows(plan.left, found) };
  return plan.kind === 'projection' ? mapChildren(plan, (child) => withFoundRows(child, found)) : plan;
}

const identityRewrite = (plan: PhysicalPlan): PhysicalPlan => plan;

/** Optimises a bound plan and its initial subqueries. */
export function* planLogical(logical: LogicalPlan, context: BindContext): Steps<PreparedPlan> {
  const ctes = new Map<CteDefinition, PhysicalPlan>();
  const build = {
    optimizer: context,
    ctes,
    optimizedCtes: new Map(),
    outer: new Map<number, number>(),
    build: buildPhysical,
  };
  // The stores have only English month and day names, so other locales disable pushdown.
  const { environment } = context;
  const stores = environment.pushDown;
  const pushes = stores !== undefined && environment.variable('session', 'lc_time_names').value === 'en_US';
  const place = pushes ? pushDown(context, stores) : identityRewrite;
  const isOneStep = context.expansion.isSmall;
  const physical = (plan: LogicalPlan): Steps<PhysicalPlan> =>
    withPlanningCaches(optimizeToPhysicalPlan(plan, context, build, place), { isOneStep });
  yield;
  const initial: PhysicalInitialSubquery[] = [];
  for (const { plan, ...subquery } of [...context.initialSubqueries])
    initial.push({ ...subquery, plan: yield* physical(subquery.mode === 'exists' ? firstRow(plan) : plan) });
  return { plan: yield* physical(logical), initial, slotCount: context.slotCount };
}

function* optimizeToPhysicalPlan(
  bound: LogicalPlan,
  context: BindContext,
  build: BuildContext,
  place: typeof identityRewrite,
): Steps<PhysicalPlan> {
  const trace = context.environment.trace?.bind(context.environment);
  const kinds = checkedNodeKinds(bound);
  trace?.('bound', bound);
  const delayed = context.hasStoredCalls ? delayViewCalls(bound, context) : bound;
  const ordered = hasSubqueries(kinds) ? fixEvaluationOrder(delayed, context) : delayed;
  const options = { trace, kinds };
  const rewritten = hasSubqueries(kinds) ? yield* rewriteSubqueries(ordered, context, options) : ordered;
  const optimized = yield* optimize(rewritten, context, options);
  if (!context.expansion.isSmall) yield* prepareBuild(optimized, build);
  yield;
  const built = buildPhysical(optimized, build);
  yield;
  const placed = place(built);
  yield;
  return placed;
}
