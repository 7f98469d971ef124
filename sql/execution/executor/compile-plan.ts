/**
 * Compiles physical plans to operators. A plan is compiled once into closures, ranges and decoders, and each execution
 * creates its operators from those. Per-execution state lives in the ExecutionContext.
 */

import { defined } from '../../../base/index.ts';
import {
  Apply,
  type CompiledExpression,
  compileAggregate,
  compileConjunction,
  compileExpression,
  compileJsonTable,
  countWarnings,
  Distinct,
  type Expression,
  Filter,
  type FoundRows,
  HashAggregation,
  inBatchesOf,
  JsonTable,
  Limit,
  limitValue,
  MappedBatches,
  NO_ROW,
  type Operator,
  Projection,
  RecursiveUnion,
  SetOperation,
  Sort,
  Spool,
  StreamingAggregation,
  TopN,
  TopNCutoff,
  UnionAll,
  Values,
} from '../../../engine/index.ts';
import type { CteDefinition, FoundRowsMode, SortItem } from '../../planning/plan/logical-plan.ts';
import type {
  PhysicalApply,
  PhysicalHashJoin,
  PhysicalLoopJoin,
  PhysicalPlan,
  PhysicalScan,
} from '../../planning/plan/physical-plan.ts';
import { typesOf } from '../../planning/plan/plan-walk.ts';
import { historicalSnapshotOf } from '../../schema/catalog/versions/past-schema.ts';
import { compileApplyPrefetch } from './apply-prefetch.ts';
import { compileConstantFilter } from './constant-filter.ts';
import { compileTableRowCount } from './counted-rows.ts';
import { type ExecutionContext, type OperatorFactory, withEvaluation, withTableSnapshot } from './execution-context.ts';
import { GroupingSetsExpand } from './expand-operator.ts';
import { hasExpensiveCall, yieldingIfExpensive } from './expensive-calls.ts';
import { compileIndexJoin } from './index-join-operator.ts';
import type { OperatorProfiler } from './instrumented-operator.ts';
import { compileJoinOptions, compileMarkJoinOptions } from './join-options.ts';
import { MaxOneRow } from './max-one-row.ts';
import { compileNearest } from './nearest-operator.ts';
import { hashJoin } from './outer-first-join.ts';
import { compilePointGet } from './point-get-operator.ts';
import { compileReader } from './reader-operator.ts';
import { compileScan, type RowGoal } from './scan-operator.ts';
import { StoredCallOperator } from './stored-call-operator.ts';
import { compileSystemTableJoin } from './system-table-joins.ts';
import { compileTextSearch } from './text-search-operator.ts';
import { compileVirtualScan } from './virtual-scan.ts';
import { compileWindow } from './window-operator.ts';

let activeProfiler: OperatorProfiler | undefined;

/** Instruments all plans compiled inside `compile`, for EXPLAIN ANALYZE. Other plans have no overhead. */
export function compileInstrumented<T>(watched: OperatorProfiler | undefined, compile: () => T): T {
  const before = activeProfiler;
  activeProfiler = watched;
  try {
    return compile();
  } finally {
    activeProfiler = before;
  }
}

/** Returns the instrumentation in effect, for alternative compilers. */
export function currentProfiler(): OperatorProfiler | undefined {
  return activeProfiler;
}

/**
 * An alternative compiler. It returns undefined to leave a plan to the ordinary operators. `compileOperators` compiles
 * the plan's top node to an ordinary operator, and its children by whichever compiler accepts them.
 */
export type PlanCompiler = (plan: PhysicalPlan, compileOperators: () => OperatorFactory) => OperatorFactory | undefined;

let alternativeCompiler: PlanCompiler | undefined;

/** Offers each subplan compiled inside `compile` to `compiler` first, from the top down. */
export function compileWith<T>(compiler: PlanCompiler, compile: () => T): T {
  const before = alternativeCompiler;
  alternativeCompiler = compiler;
  try {
    return compile();
  } finally {
    alternativeCompiler = before;
  }
}

/**
 * `goal` is the number of rows that the consumer is expected to take. With `isResult`, the rows are a statement's
 * result.
 */
export function compilePlan(plan: PhysicalPlan, goal?: RowGoal, isResult = false): OperatorFactory {
  const make = alternativeCompiler?.(plan, () => compileStep(plan, goal)) ?? compileStep(plan, goal, isResult);
  const watched = activeProfiler;
  return watched === undefined ? make : (context) => watched.instrument(plan, make(context));
}

function compileStep(plan: PhysicalPlan, goal: RowGoal | undefined, isResult = false): OperatorFactory {
  switch (plan.kind) {
    case 'point-get':
      return withTableSnapshot(plan.table, compilePointGet(plan));
    case 'scan':
      if (plan.candidates !== undefined) return compileVectorCandidateScan(plan, plan.candidates.exact);
      return withTableSnapshot(plan.table, compileScan(plan, goal, { isResult }));
    case 'reader':
      return withTableSnapshot(plan.scan.table, compileReader(plan));
    case 'virtual-scan':
      return compileVirtualScan(plan);
    case 'values': {
      const rows = plan.rows.map((row) => row.map((expression) => compileExpression(expression).evaluateRow));
      const output = typesOf(plan);
      return ({ evaluation }) =>
        new Values(
          output,
          rows.map((row) => row.map((value) => value(NO_ROW, evaluation))),
        );
    }
    case 'json-table': {
      const document = compileExpression(plan.document).evaluateRow;
      const table = compileJsonTable(plan.part);
      const output = typesOf(plan);
      return ({ evaluation }) => new JsonTable(output, table, () => document(NO_ROW, evaluation) ?? null, evaluation);
    }
    case 'stored-call': {
      const args = plan.args.map(compileExpression);
      const output = typesOf(plan);
      return (context) => new StoredCallOperator(output, plan.program, args, context);
    }
    case 'text-search':
      return withTableSnapshot(plan.table, compileTextSearch(plan));
    case 'filter': {
      if (plan.isConstant === true) return compileConstantFilter(plan, compilePlan(plan.child, goal));
      const child = yieldingIfExpensive(plan, compilePlan(plan.child, goal));
      const predicate = compileConjunction(plan.conditions);
      if (!predicate.sequential) {
        return (context) => new Filter(child(context), predicate, context.evaluation);
      }
      // The condition may set a user variable that the select list reads, so the parents must finish each row first.
      return (context) => new Filter(inBatchesOf(child(context), 1), predicate, context.evaluation);
    }
    case 'project': {
      const passesColumns = isResult && plan.expressions.every(({ kind }) => kind === 'column');
      const child = yieldingIfExpensive(plan, compilePlan(plan.child, goal, passesColumns));
      const expressions = plan.expressions.map(compileExpression);
      return (context) => new Projection(child(context), expressions, context.evaluation);
    }
    case 'hash-join':
    case 'loop-join':
      return compileJoin(plan, goal);
    case 'index-join':
      return compileIndexJoin(
        plan,
        yieldingIfExpensive(plan, compilePlan(plan.left, goal)),
        compilePlan(plan.right),
        goal,
      );
    case 'apply':
      return compileApply(plan, goal);
    case 'aggregate': {
      const child = yieldingIfExpensive(plan, compilePlan(plan.child));
      const groupBy = plan.groupBy.map(compileExpression);
      const aggregates = plan.aggregates.map(({ descriptor }) => compileAggregate(descriptor));
      if (plan.isOrdered === true) {
        return (context) => new StreamingAggregation(child(context), groupBy, aggregates, context.evaluation);
      }
      const hashed: OperatorFactory = (context) =>
        new HashAggregation(child(context), groupBy, aggregates, context.evaluation);
      return maySkipRows(plan.child) ? compileTableRowCount(plan, hashed) : hashed;
    }
    case 'expand': {
      const child = yieldingIfExpensive(plan, compilePlan(plan.child));
      const groups = plan.groups.map(compileExpression);
      const output = typesOf(plan);
      return (context) =>
        new GroupingSetsExpand(child(context), { groups, sets: plan.sets }, output, context.evaluation);
    }
    case 'window':
      return compileWindow(plan, compilePlan(plan.child));
    case 'sort': {
      const child = yieldingIfExpensive(plan, compilePlan(plan.child));
      const items = sortItems(plan.items);
      return (context) => countingSortedRows(new Sort(child(context), items, context.evaluation), context);
    }
    case 'top-n': {
      const items = sortItems(plan.items);
      const range = compileLimit(plan.count, plan.offset);
      const { found } = plan;
      const topN = (input: Operator, context: ExecutionContext, bound?: TopNCutoff): Operator =>
        countingSortedRows(
          new TopN(input, items, range(context), context.evaluation, foundRowsReporter(context, found), bound),
          context,
        );
      if (plan.nearest !== undefined) {
        const input = yieldingIfExpensive(plan, compilePlan(plan.child));
        return compileNearest(plan, plan.nearest, { input, neededRows: rowGoalOfLimit(range), topN });
      }
      const column = items[0]?.expression.plainColumn;
      if (column !== undefined && found !== 'all' && !hasExpensiveCall(plan) && maySkipRows(plan.child)) {
        const scan = compileScan(plan.child, undefined, { boundedColumn: column });
        return (context) => {
          const bound = new TopNCutoff();
          return topN(scan(context, bound), context, bound);
        };
      }
      const child = yieldingIfExpensive(plan, compilePlan(plan.child));
      return (context) => topN(child(context), context);
    }
    case 'limit': {
      const range = compileLimit(plan.count, plan.offset);
      const { found } = plan;
      const child = compilePlan(plan.child, found === 'all' ? undefined : rowGoalOfLimit(range), isResult);
      return (context) =>
        new Limit(child(context), range(context), context.evaluation, foundRowsReporter(context, found));
    }
    case 'distinct': {
      const child = compilePlan(plan.child);
      return (context) => new Distinct(child(context), context.evaluation);
    }
    case 'max-one-row': {
      const child = compilePlan(plan.child);
      return (context) => new MaxOneRow(child(context), context.evaluation);
    }
    case 'set-operation':
      return compileSetOperation(plan);
    case 'cte-scan':
      return compileCteScan(plan);
    case 'recursive-cte':
      return compileRecursiveCte(plan);
    case 'exchange':
      throw new Error('an exchange operator can be compiled only by the columnar engine');
  }
}

/**
 * Returns whether the scan may skip rows as an optimization. Locking scans and EXPLAIN ANALYZE must see every matching
 * row, and a table of the past is not served by the statement's reader.
 */
function maySkipRows(plan: PhysicalPlan): plan is PhysicalScan {
  return (
    plan.kind === 'scan' && plan.lock === undefined && activeProfiler === undefined && !historicalSnapshotOf(plan.table)
  );
}

function compileVectorCandidateScan(plan: PhysicalScan, exact: PhysicalPlan): OperatorFactory {
  const [proposed, all] = [compileScan({ ...plan, candidates: undefined }, undefined), compileStep(exact, undefined)];
  return (context) => (context.runtimeScanRanges.has(plan.givenBy!) ? proposed(context) : all(context));
}

function countingSortedRows(sort: Operator, { statement }: ExecutionContext): Operator {
  return new MappedBatches(sort, (batch) => {
    if (batch !== null) statement.usage.countInStatement('Sort_rows', batch.length);
    return batch;
  });
}

function sortItems(items: readonly SortItem[]): { expression: CompiledExpression; descending: boolean }[] {
  return items.map(({ expression, descending }) => ({ expression: compileExpression(expression), descending }));
}

type LimitFunction = (context: ExecutionContext) => { readonly count: number; readonly offset: number };

export function compileLimit(count: Expression, offset: Expression | undefined): LimitFunction {
  const countOf = compileExpression(count).evaluateRow;
  const offsetOf = offset === undefined ? undefined : compileExpression(offset).evaluateRow;
  return ({ evaluation }) => ({
    count: limitValue(countOf(NO_ROW, evaluation)),
    offset: offsetOf === undefined ? 0 : limitValue(offsetOf(NO_ROW, evaluation)),
  });
}

function rowGoalOfLimit(range: LimitFunction): RowGoal {
  return (context) => {
    const { count, offset } = range(context);
    return count + offset;
  };
}

function foundRowsReporter({ statement }: ExecutionContext, found: FoundRowsMode | undefined): FoundRows | undefined {
  return found && { countsAll: found === 'all', note: (rows) => statement.noteFoundRows(rows) };
}

/* ------------------------------------------------------------------ joins */

function compileJoin(plan: PhysicalHashJoin | PhysicalLoopJoin, goal: RowGoal | undefined): OperatorFactory {
  const left = yieldingIfExpensive(plan, compilePlan(plan.left, goal));
  const right = yieldingIfExpensive(plan, compilePlan(plan.right));
  const options = compileJoinOptions(plan);
  const isLeftOuter =
    plan.type !== 'inner' || (plan.left.estimatedRows <= plan.right.estimatedRows && plan.right.kind !== 'point-get');
  const inputs = plan.kind === 'hash-join' ? compileSystemTableJoin(plan) : undefined;
  if (inputs === undefined) return (context) => hashJoin(left(context), right(context), options, context, isLeftOuter);
  return (context) => hashJoin(...inputs(left(context), right(context), context), options, context, isLeftOuter);
}

function compileApply(plan: PhysicalApply, goal: RowGoal | undefined): OperatorFactory {
  const left = yieldingIfExpensive(plan, compilePlan(plan.left, goal));
  const inner = yieldingIfExpensive(plan, compilePlan(plan.right, plan.mode.kind === 'join' ? goal : undefined));
  if (plan.keys !== undefined) {
    const options = compileMarkJoinOptions(plan.keys);
    return (context) => hashJoin(left(context), inner(context), options, context, true);
  }
  const innerOutput = typesOf(plan.right);
  const { mode } = plan;
  const isLeft = mode.kind === 'join' && mode.outer;
  const kind = mode.kind === 'quantified' ? 'any' : mode.kind === 'join' ? (isLeft ? 'left' : 'inner') : mode.kind;
  const test = mode.kind === 'quantified' ? compileExpression(mode.comparison) : undefined;
  const bindings = plan.bindings.map(({ column, slot }) => ({ column, parameter: slot }));
  const { correlatedCtes, isRepeated, isSteady, placement } = plan;
  const guard = placement?.guard && compileConjunction([placement.guard]);
  const prefetchFor = compileApplyPrefetch(plan, goal === undefined);
  const fixed = { kind, innerOutput, bindings, guard, isSequential: placement?.isSequential } as const;
  return (context) => {
    const { evaluation, count } = countWarnings(context.evaluation);
    const innerContext = isSteady ? withEvaluation(context, evaluation) : context;
    const warnings = isSteady ? count : undefined;
    let makeInner: () => Operator = () => inner(innerContext);
    if (!isRepeated) {
      const spool = new Spool(inner(context), context.evaluation);
      makeInner = () => spool.reader();
    }
    const { parameters } = context;
    const forget = correlatedCtes.length === 0 ? undefined : () => discardSpools(context, correlatedCtes);
    const prefetch = prefetchFor?.(context);
    const options = {
      ...fixed,
      inner: makeInner,
      prefetch,
      parameters,
      forget,
      warnings,
      expectedRows: goal?.(context),
    };
    return new Apply(left(context), test === undefined ? options : { ...options, test }, context.evaluation);
  };
}

/** Discards the results of correlated common table expressions that were materialized for the previous row. */
export async function discardSpools(
  { spools }: ExecutionContext,
  definitions: readonly CteDefinition[],
): Promise<void> {
  for (const definition of definitions) {
    await spools.get(definition)?.close();
    spools.delete(definition);
  }
}

/* ------------------------------------------------------------------ sets and common table expressions */

function compileSetOperation(plan: Extract<PhysicalPlan, { kind: 'set-operation' }>): OperatorFactory {
  const children = plan.children.map((child) => compilePlan(child));
  const output = typesOf(plan);
  const { operator, all } = plan;
  if (operator === 'union') {
    return (context) => {
      const union = new UnionAll(
        children.map((child) => child(context)),
        output,
      );
      return all ? union : new Distinct(union, context.evaluation);
    };
  }
  return (context) => {
    const [first, ...rest] = children.map((child) => child(context));
    return rest.reduce(
      (left, right) => new SetOperation(left, right, { kind: operator, all }, context.evaluation),
      defined(first, 'a set operation has inputs'),
    );
  };
}

/** All references in one execution read one spool. Inside a recursive step, they read the previous iteration's rows. */
function compileCteScan(plan: Extract<PhysicalPlan, { kind: 'cte-scan' }>): OperatorFactory {
  const { definition } = plan;
  const source = plan.plan === undefined ? undefined : compilePlan(plan.plan);
  return (context) => {
    const working = context.cteWorkingTables.get(definition);
    if (working !== undefined) return working();
    let spool = context.spools.get(definition);
    if (spool === undefined) {
      const make = defined(source, 'a common table expression has a plan');
      spool = new Spool(make(context), context.evaluation);
      context.spools.set(definition, spool);
    }
    return spool.reader();
  };
}

function compileRecursiveCte(plan: Extract<PhysicalPlan, { kind: 'recursive-cte' }>): OperatorFactory {
  const seed = compilePlan(plan.seed);
  const step = compilePlan(plan.step);
  const output = typesOf(plan);
  const { working, distinct } = plan;
  return (context) => {
    const maxDepth = Number(context.statement.variable('cte_max_recursion_depth').value ?? 1000);
    const options = {
      distinct,
      maxDepth,
      step: (rows: () => Operator): Operator => {
        context.cteWorkingTables.set(working, rows);
        return step(context);
      },
    };
    return new RecursiveUnion(seed(context), output, options, context.evaluation);
  };
}
