/**
 * Replaces the subqueries that `decorrelate.ts` has left by joins, where that is cheaper than running them for each outer
 * row. It runs after predicate pushdown, when the number of outer rows can be estimated. `../decorrelation/` builds the joins.
 */

import type { Steps } from '../../../../base/index.ts';
import type { Expression } from '../../../../engine/index.ts';
import { columnOf, isVolatile, readsAnyColumn, uidsOf } from '../../plan/expressions.ts';
import { type Apply, childrenOf, type LogicalPlan, type Projection, type SortItem } from '../../plan/logical-plan.ts';
import { join, nullableColumns, pinnedSelect, project, select, sort } from '../../plan/plan-builders.ts';
import {
  ctesOf,
  expressionsOf,
  hasVolatileCalls,
  isCorrelated,
  mapChildren,
  mapChildrenInSteps,
  nodesOf,
  sourcesOf,
  withLeft,
} from '../../plan/plan-walk.ts';
import { isSafeToSpeculate } from '../../plan/speculation.ts';
import { usesColumnar } from '../access-path.ts';
import { estimateRows } from '../cardinality.ts';
import { estimateAhead } from '../cost.ts';
import { HASH_PROBE_COST } from '../cost-units.ts';
import { isSorted } from '../decorrelation/flattener.ts';
import { type ResultUse, subqueryJoins, type UnnestedSubquery } from '../decorrelation/subquery-joins.ts';
import { mayUseVectorIndex } from '../nearest-search.ts';
import type { OptimizerContext } from '../optimizer-context.ts';
import { choosePath, isRestrictedPath } from '../path-choice.ts';
import { findLookup } from '../physical-index-join.ts';
import { addedJoinCost, costPerExecution, limitEarlyStopEstimate, remoteCostPerExecution } from '../subquery-cost.ts';
import { pruneColumns } from './column-pruning.ts';
import { findMarkColumnUse } from './decorrelate.ts';
import { reorderJoinsInSteps } from './join-reorder.ts';
import { pushDownPredicates } from './predicate-pushdown.ts';

/** Joins could not save the time that it takes to plan them if all runs together cost less than this. */
const MIN_COST_TO_UNNEST = 500;
/** The same for a LIMIT over index lookups, whose join cannot batch those lookups and has to sort. */
const MIN_TOP_N_UNNEST_COST = 10_000;
/** A nested subquery is planned for both forms of the one around it, so the attempts are limited. */
const MAX_ATTEMPTS = 64;
/** An estimate of very few outer rows is often too low, and each further row would cost a scan of a replica. */
const MIN_ASSUMED_SUBQUERY_RUNS = 20;

/** Returns the share of a plan's rows that is read before a LIMIT above it is reached. */
type FractionOfRowsRead = () => number;
const ALL_ROWS: FractionOfRowsRead = () => 1;

export function* unnestSubqueries(plan: LogicalPlan, context: OptimizerContext): Steps<LogicalPlan> {
  if (!hasUnnestCandidate(plan)) return plan;
  // Pruning removes the subqueries that nothing reads, which it could not do with their joins.
  const pruned = withAllColumnsRead(pruneColumns(plan));
  const unnester = new Unnester(pruned, context);
  const unnested = yield* unnester.visit(pruned, ALL_ROWS);
  return unnester.hasChanged ? pushDownPredicates(unnested) : plan;
}

/** The joins that replace a subquery pass on all columns of their input, so no scan may omit one yet. */
function withAllColumnsRead(plan: LogicalPlan): LogicalPlan {
  return plan.kind === 'data-source' ? { ...plan, onlyTested: undefined } : mapChildren(plan, withAllColumnsRead);
}

function hasUnnestCandidate(plan: LogicalPlan): boolean {
  return plan.kind === 'apply' || childrenOf(plan).some(hasUnnestCandidate);
}

class Unnester {
  hasChanged = false;
  readonly #root: LogicalPlan;
  readonly #context: OptimizerContext;
  #conditionUids: ReadonlySet<number> | undefined;
  #attempts = 0;

  constructor(root: LogicalPlan, context: OptimizerContext) {
    this.#root = root;
    this.#context = context;
  }

  *visit(plan: LogicalPlan, share: FractionOfRowsRead): Steps<LogicalPlan> {
    if (plan.kind === 'apply') return yield* this.#visitApply(plan, [], share);
    if (plan.kind === 'selection' && plan.child.kind === 'apply' && plan.isFixed !== true)
      return yield* this.#visitApply(plan.child, plan.conditions, share);
    const below = plan.kind === 'limit' ? () => limitEarlyStopEstimate(plan)?.share ?? 1 : share;
    return yield* mapChildrenInSteps(plan, (child) => this.visit(child, below));
  }

  /** `filters` are the conditions directly above the subquery. */
  *#visitApply(original: Apply, filters: readonly Expression[], share: FractionOfRowsRead): Steps<LogicalPlan> {
    const plan = withLeft(original, yield* this.visit(original.left, share));
    const joined =
      this.#attempts < MAX_ATTEMPTS && mayBecomeJoin(plan)
        ? yield* this.#unnestIfCheaper(plan, filters, share)
        : undefined;
    if (joined === undefined) return select({ ...plan, right: yield* this.visit(plan.right, ALL_ROWS) }, filters);
    this.hasChanged = true;
    return sort(joined, requiredOrder(plan) ?? []);
  }

  *#unnestIfCheaper(
    plan: Apply,
    filters: readonly Expression[],
    share: FractionOfRowsRead,
  ): Steps<LogicalPlan | undefined> {
    const asking = Math.max(1, estimateRows(plan.left) * share());
    const repeatedCost = yield* this.#perRowExecutionCost(plan, asking);
    if (repeatedCost < MIN_COST_TO_UNNEST || (repeatedCost < MIN_TOP_N_UNNEST_COST && isIndexedLimit(plan.right)))
      return undefined;
    this.#attempts++;
    yield;
    const unnested = subqueryJoins(plan, this.#resultUseOf(plan, filters), this.#context);
    if (unnested === undefined) return undefined;
    // A statement locks what it reads, so it does not give up lookups for a scan.
    const needsLookups = this.#context.locksRows && readsByIndex(plan.right);
    let [rows, cost] = [unnested.outerRows, 0];
    for (const { type, right, conditions } of unnested.joins) {
      const inner = yield* this.visit(pushDownPredicates(right), ALL_ROWS);
      const planned = join(type, rows, yield* withJoinOrder(pushDownPredicates(inner)), conditions);
      if (needsLookups && findLookup(planned) === undefined) return undefined;
      cost += addedJoinCost(planned, asking);
      rows = join(type, rows, inner, conditions);
    }
    if (cost >= repeatedCost) return undefined;
    const isFiltered = unnested.joins.some(({ type }) => type === 'semi' || type === 'anti');
    const result = uidsOf(plan.columns.slice(-1));
    return select(
      projectSubqueryResults(plan, rows, unnested),
      filters.filter((condition) => !isFiltered || !readsAnyColumn(condition, result)),
    );
  }

  /** Returns the cost of keeping the Apply. */
  *#perRowExecutionCost(plan: Apply, asking: number): Steps<number> {
    const isColumnar = sourcesOf(plan.right).some(usesColumnar);
    const cost = costPerExecution({ ...plan, right: yield* withJoinOrder(plan.right) });
    if (!isCorrelated(plan)) {
      // The row engine hashes an uncorrelated IN, but its operator would interrupt a columnar pipeline.
      return isColumnar ? 2 * cost + (asking + estimateRows(plan.right)) * HASH_PROBE_COST : 0;
    }
    if (!isColumnar) return asking * cost;
    const scans = Math.max(asking, MIN_ASSUMED_SUBQUERY_RUNS) * cost;
    return this.#context.mixesEngines ? Math.min(scans, asking * remoteCostPerExecution(plan)) : scans;
  }

  #resultUseOf({ columns }: Apply, filters: readonly Expression[]): ResultUse {
    const mark = columns.at(-1)?.uid ?? -1;
    const use = findMarkColumnUse(filters, mark);
    if (use !== undefined) return use.negated ? 'rejected' : 'required';
    this.#conditionUids ??= columnsUsedOnlyAsConditions(this.#root);
    return this.#conditionUids.has(mark) ? 'condition' : 'value';
  }
}

/** Orders the joins of a plan whose cost is needed next. */
function* withJoinOrder(plan: LogicalPlan): Steps<LogicalPlan> {
  const ordered = yield* reorderJoinsInSteps(plan);
  yield* estimateAhead(ordered);
  return ordered;
}

function readsByIndex(plan: LogicalPlan): boolean {
  return sourcesOf(plan).every((source) => isRestrictedPath(choosePath(source)));
}

function isIndexedLimit(plan: LogicalPlan): boolean {
  return plan.kind === 'projection' ? isIndexedLimit(plan.child) : plan.kind === 'limit' && readsByIndex(plan);
}

function mayBecomeJoin(plan: Apply): boolean {
  const { mode, right } = plan;
  if (mode.kind === 'in-place' && (mode.isRepeated || requiredOrder(plan) === undefined)) return false;
  const sources = sourcesOf(right);
  if ((sources.length === 0 && ctesOf(right).size === 0) || sources.some(({ lock }) => lock !== undefined))
    return false;
  if (mayUseVectorIndex(right) || hasVolatileCalls(right) || expressionsOf(plan).some(isVolatile)) return false;
  return mode.kind === 'quantified' || isCorrelated(plan);
}

/**
 * A subquery that was placed after ORDER BY must keep the order of its rows, which a join may not. Returns the order to
 * restore, or undefined if a sort cannot do that.
 */
function requiredOrder(plan: Apply): readonly SortItem[] | undefined {
  if (plan.mode.kind !== 'in-place') return [];
  let input: LogicalPlan = plan;
  for (; input.kind === 'apply'; input = input.left)
    if (input.mode.kind === 'in-place' && input.mode.isSequential) return undefined;
  const rows = input.kind === 'limit' ? input.child : input;
  if (rows.kind !== 'sort') return rows !== input && isSorted(rows) ? undefined : [];
  return expressionsOf(rows).every(isSafeToSpeculate) ? rows.items : undefined;
}

/** Returns the joined rows with the columns of the Apply. What may fail stays above the joins. */
function projectSubqueryResults(
  { left, columns }: Apply,
  joined: LogicalPlan,
  { filters, results }: UnnestedSubquery,
): Projection {
  const rows = filters.every(isSafeToSpeculate) ? select(joined, filters) : pinnedSelect(joined, filters);
  const output = [...left.columns, ...nullableColumns(columns.slice(left.columns.length))];
  return {
    ...project(rows, output, [...left.columns.map(columnOf), ...results]),
    isFixed: !results.every(isSafeToSpeculate),
  };
}

/** Returns the columns for which every reader treats NULL like FALSE. */
function columnsUsedOnlyAsConditions(plan: LogicalPlan): ReadonlySet<number> {
  const [tested, read] = [new Set<number>(), uidsOf(plan.columns)];
  const visit = (expression: Expression, isTested: boolean): void => {
    if (expression.kind === 'column') (isTested ? tested : read).add(expression.index);
    if (expression.kind !== 'call') return;
    const { name, args } = expression;
    const testsAll = name === 'is true' || name === 'is not true' || (isTested && (name === 'and' || name === 'or'));
    const hasBranches = name === 'if' || name === 'case';
    for (const [i, arg] of args.entries()) visit(arg, testsAll || (hasBranches && i % 2 === 0 && i < args.length - 1));
  };
  for (const node of nodesOf(plan))
    for (const expression of expressionsOf(node)) visit(expression, node.kind === 'selection');
  return new Set([...tested].filter((uid) => !read.has(uid)));
}
