/**
 * Coprocessor pushdown. Filters, projections, partial aggregates, top-N and limits above a scan become a request that
 * the stores evaluate. The merging operators stay above the reader, so rows, order and types are the same as without
 * pushdown.
 *
 * It runs on finished physical plans, in which columns are positions and outer columns are parameters. An operator that
 * a store cannot evaluate (`CoprocessorAbilities`) stays on the gateway, with everything above it. A constant subexpression that
 * a store cannot evaluate is computed on the gateway once per execution and sent as a parameter.
 */

import { type Expression, isGlobalIndex } from '../../../engine/index.ts';
import {
  type CoprocessorAbilities,
  type DagExecutor,
  type DagRequest,
  isPushableAggregate,
} from '../../../tikv-lite/index.ts';
import { columnAt, isExecutionConstant, isVolatile, readsFallibleParameter, rewrite } from '../plan/expressions.ts';
import type { PlanColumn } from '../plan/logical-plan.ts';
import {
  findsRecords,
  mapPhysicalChildren,
  type PhysicalAggregate,
  type PhysicalDistinct,
  type PhysicalPlan,
  type PhysicalProject,
  type PhysicalReader,
  type PhysicalScan,
} from '../plan/physical-plan.ts';
import { hasWholeKeys } from './access-path.ts';
import type { OptimizerContext } from './optimizer-context.ts';
import { splitAggregation } from './partial-aggregation.ts';
import { handleColumn, isForIndex, isLookup, lookupReader, withConditions, withLimit } from './push-down-lookup.ts';

/** Functions with branches that may never be taken, so their arguments are not precomputed. */
const CONDITIONAL_FUNCTIONS: ReadonlySet<string> = new Set(['if', 'case', 'ifnull', 'coalesce', 'nullif']);
const CONDITION_SELECTIVITY = 0.5;

type TopN = Extract<PhysicalPlan, { kind: 'top-n' }>;

/** Returns the pushdown rule for one statement. A subplan that is used in several places stays shared. */
export function pushDown(
  context: OptimizerContext,
  stores: CoprocessorAbilities,
): (plan: PhysicalPlan) => PhysicalPlan {
  const rule = new PushDown(context, stores);
  return (plan) => revertUselessPushdown(rule.place(plan));
}

class PushDown {
  readonly #context: OptimizerContext;
  readonly #coprocessorAbilities: CoprocessorAbilities;
  readonly #pushedDownPlans = new Map<PhysicalPlan, PhysicalPlan>();

  constructor(context: OptimizerContext, stores: CoprocessorAbilities) {
    this.#context = context;
    this.#coprocessorAbilities = stores;
  }

  readonly place = (plan: PhysicalPlan): PhysicalPlan => {
    let placed = this.#pushedDownPlans.get(plan);
    if (placed === undefined) {
      placed = this.#pushDownNode(plan);
      this.#pushedDownPlans.set(plan, placed);
    }
    return placed;
  };

  #pushDownNode(plan: PhysicalPlan): PhysicalPlan {
    switch (plan.kind) {
      case 'scan':
        return this.#pushScan(plan);
      case 'filter': {
        const child = this.place(plan.child);
        return acceptsMorePushdown(child) && plan.isConstant !== true
          ? this.#pushFilter(child, plan.conditions, plan)
          : { ...plan, child: revertUselessPushdown(child) };
      }
      case 'project': {
        const child = this.place(plan.child);
        const pushed = acceptsMorePushdown(child)
          ? this.#pushProjection(child, plan.expressions, plan.columns)
          : undefined;
        return pushed ?? { ...plan, child: revertUselessPushdown(child) };
      }
      case 'aggregate': {
        const child = this.place(plan.child);
        const pushed = isExtensibleScan(child) ? this.#pushAggregate({ ...plan, isOrdered: false }, child) : undefined;
        return pushed ?? { ...plan, child: revertUselessPushdown(child) };
      }
      case 'distinct': {
        const child = this.place(plan.child);
        return {
          ...plan,
          child:
            (isExtensibleScan(child) ? this.#ifSupported(pushDistinct(plan, child)) : undefined) ??
            revertUselessPushdown(child),
        };
      }
      case 'top-n': {
        const child = this.place(plan.child);
        if (plan.found === 'all') return { ...plan, child: revertUselessPushdown(child) };
        const pushed = isExtensibleScan(child)
          ? this.#pushTopN(plan, child)
          : this.#pushBelowProjection(plan.child, (reader, project) =>
              this.#pushTopN(topNOverProjectionInput(plan, project), reader),
            );
        return { ...plan, child: pushed ?? revertUselessPushdown(child) };
      }
      case 'limit': {
        const child = this.place(plan.child);
        const { count, offset } = plan;
        if (plan.found === 'all') return { ...plan, child: revertUselessPushdown(child) };
        const limit = { kind: 'limit', count, offset } as const;
        if (isLookup(child))
          return { ...plan, child: revertUselessPushdown(this.#ifSupported(withLimit(child, limit)) ?? child) };
        const limited = (reader: PhysicalReader): PhysicalReader | undefined =>
          this.#ifSupported(extendReader(reader, limit, { rows: plan.estimatedRows }));
        const pushed = acceptsMorePushdown(child) ? limited(child) : this.#pushBelowProjection(plan.child, limited);
        return { ...plan, child: pushed ?? revertUselessPushdown(child) };
      }
      default:
        return mapPhysicalChildren(plan, (child) => revertUselessPushdown(this.place(child)));
    }
  }

  /** Pushes a top-N or a limit past a projection that stays on the gateway, which then computes fewer rows. */
  #pushBelowProjection(
    plan: PhysicalPlan,
    push: (reader: PhysicalReader, project: PhysicalProject) => PhysicalReader | undefined,
  ): PhysicalProject | undefined {
    if (plan.kind !== 'project' || plan.expressions.some(isVolatile)) return undefined;
    const input = this.place(plan.child);
    const child = isExtensibleScan(input) ? push(input, plan) : undefined;
    return child && { ...plan, child };
  }

  /** Returns the reader if the stores run its DAGs. */
  #ifSupported(reader: PhysicalReader): PhysicalReader | undefined {
    const { dag, lookup } = reader;
    return this.#coprocessorAbilities.runs(dag) && (lookup === undefined || this.#coprocessorAbilities.runs(lookup.dag))
      ? reader
      : undefined;
  }

  /**
   * Converts a scan to a reader if possible. Not pushed down are lists of whole keys, which are batch gets, locking
   * scans, indexes with descending parts, which tipb does not support, and index lookups in tables with a common handle
   * or partitions. Neither are scans that must stop after a few rows or restore an order that the keys lack.
   */
  #pushScan(plan: PhysicalScan): PhysicalPlan {
    if (findsRecords(plan) || (plan.givenBy === undefined && hasWholeKeys(plan))) return plan;
    if (plan.ordersUnsignedHandles === true) return plan;
    if (plan.expectedRows !== undefined || plan.partitionOrder !== undefined) return plan;
    if (plan.lock !== undefined || plan.index?.columns.some((part) => part.descending) === true) return plan;
    const isLookup = plan.index !== undefined && !plan.covering;
    if (isLookup && (plan.table.isCommonHandle || plan.table.partitioning !== undefined)) return plan;
    const { table, index, offsets, reverse, columns, estimatedRows } = plan;
    // Older versions of TiKV cannot find a hidden row id that follows a partition id in a key.
    if (isGlobalIndex(index) && offsets.includes(-1)) return plan;
    const types = columns.map((column) => column.type);
    const dag: DagRequest = { scan: { table, index, offsets, types, reverse }, executors: [] };
    const scan: PhysicalScan = { ...plan, conditions: [] };
    const reader: PhysicalReader = { kind: 'reader', columns, estimatedRows, scan, dag, computed: [] };
    const open = isLookup ? lookupReader(reader, this.#context.rowIdType) : reader;
    if (this.#ifSupported(open) === undefined || (isLookup && !this.#coprocessorAbilities.looksUp(open.dag)))
      return plan;
    return plan.conditions.length === 0 ? open : this.#pushFilter(open, plan.conditions, plan);
  }

  #pushFilter(reader: PhysicalReader, conditions: readonly Expression[], whole: PhysicalPlan): PhysicalPlan {
    const near: Expression[] = [];
    const far: Expression[] = [];
    const nearest: Expression[] = [];
    const parts = new PushableExpressions(this.#context, this.#coprocessorAbilities);
    for (const condition of conditions) {
      const part = this.#coprocessorAbilities.filters(condition) ? parts.part(condition) : undefined;
      if (part === undefined) far.push(condition);
      else if (isForIndex(reader, part)) nearest.push(part);
      else near.push(part);
    }
    const rows = far.length === 0 ? whole.estimatedRows : Math.max(1, reader.estimatedRows * CONDITION_SELECTIVITY);
    const options = { rows: Math.round(rows), computed: parts.computed };
    const entries = nearest.length === 0 ? reader : withConditions(reader, nearest, options);
    const computed = nearest.length === 0 ? options : { rows: options.rows };
    const below =
      near.length === 0 ? entries : extendReader(entries, { kind: 'selection', conditions: near }, computed);
    if (far.length === 0) return below;
    const { columns, estimatedRows } = whole;
    return { kind: 'filter', columns, estimatedRows, child: revertUselessPushdown(below), conditions: far };
  }

  #pushProjection(
    reader: PhysicalReader,
    expressions: readonly Expression[],
    columns: readonly PlanColumn[],
  ): PhysicalReader | undefined {
    const parts = new PushableExpressions(this.#context, this.#coprocessorAbilities);
    const pushed = parts.all(expressions);
    if (pushed === undefined || (reader.lookup !== undefined && reader.dag.executors.length === 0)) return undefined;
    const options = { rows: reader.estimatedRows, columns, computed: parts.computed };
    const handle = reader.lookup === undefined ? [] : [handleColumn(reader)];
    return this.#ifSupported(
      extendReader(reader, { kind: 'projection', expressions: [...pushed, ...handle] }, options),
    );
  }

  #pushAggregate(plan: PhysicalAggregate, reader: PhysicalReader): PhysicalAggregate | undefined {
    const parts = new PushableExpressions(this.#context, this.#coprocessorAbilities);
    const halves = splitAggregation(plan, {
      resolve: this.#context.resolveOptions,
      all: (expressions) => parts.all(expressions),
      computes: isPushableAggregate,
    });
    if (halves === undefined) return undefined;
    const { groupBy, aggregates, columns } = halves;
    const options = { rows: plan.estimatedRows, columns, computed: parts.computed };
    const partial = this.#ifSupported(extendReader(reader, { kind: 'aggregation', groupBy, aggregates }, options));
    return partial && halves.final(partial);
  }

  #pushTopN(plan: TopN, reader: PhysicalReader): PhysicalReader | undefined {
    const parts = new PushableExpressions(this.#context, this.#coprocessorAbilities);
    const keys = parts.all(plan.items.map(({ expression }) => expression));
    if (keys === undefined) return undefined;
    const items = plan.items.map(({ descending }, i) => ({ expression: keys[i] as Expression, descending }));
    const { count, offset } = plan;
    const options = { rows: plan.estimatedRows, computed: parts.computed };
    return this.#ifSupported(extendReader(reader, { kind: 'top-n', items, count, offset }, options));
  }
}

/** Rewrites expressions for a store, and collects the subexpressions that the gateway must precompute. */
class PushableExpressions {
  readonly computed: { slot: number; expression: Expression }[] = [];
  readonly #context: OptimizerContext;
  readonly #coprocessorAbilities: CoprocessorAbilities;

  constructor(context: OptimizerContext, stores: CoprocessorAbilities) {
    this.#context = context;
    this.#coprocessorAbilities = stores;
  }

  all(expressions: readonly Expression[]): Expression[] | undefined {
    const parts: Expression[] = [];
    for (const expression of expressions) {
      const part = this.part(expression);
      if (part === undefined) return undefined;
      parts.push(part);
    }
    return parts;
  }

  /** Undefined when the store cannot compute it. */
  part(expression: Expression): Expression | undefined {
    if (this.#coprocessorAbilities.evaluates(expression)) return expression;
    const { length } = this.computed;
    const part = this.#withParameters(expression);
    if (this.#coprocessorAbilities.evaluates(part)) return part;
    this.computed.length = length;
    return undefined;
  }

  /** Replaces the constant subexpressions that the store cannot evaluate. */
  #withParameters(expression: Expression): Expression {
    if (expression.kind !== 'call') return expression;
    if (isExecutionConstant(expression))
      return this.#coprocessorAbilities.evaluates(expression)
        ? expression
        : (this.#precomputeAsParameter(expression) ?? expression);
    if (CONDITIONAL_FUNCTIONS.has(expression.name)) return expression;
    return { ...expression, args: expression.args.map((arg) => this.#withParameters(arg)) };
  }

  #precomputeAsParameter(expression: Expression): Expression | undefined {
    if (expression.type.class === 'json' || readsFallibleParameter(expression)) return undefined;
    const slot = this.#context.nextSlot();
    this.computed.push({ slot, expression });
    return { kind: 'parameter', index: slot, type: expression.type };
  }
}

/**
 * Reverts a reader to a plain scan if nothing was pushed and most columns are read, because raw rows are cheaper to
 * send.
 */
function revertUselessPushdown(plan: PhysicalPlan): PhysicalPlan {
  if (plan.kind !== 'reader' || plan.dag.executors.length > 0) return plan;
  const { offsets, table } = plan.scan;
  if (plan.lookup !== undefined) return plan.lookup.conditions.length > 0 ? plan : plan.scan;
  return offsets.length * 2 > table.columns.length ? plan.scan : plan;
}

/** Returns whether the plan is a reader to which more operators can be added. */
function acceptsMorePushdown(plan: PhysicalPlan): plan is PhysicalReader {
  if (plan.kind !== 'reader') return false;
  const last = plan.dag.executors.at(-1);
  return last === undefined || last.kind === 'selection' || last.kind === 'projection';
}

/** Like `acceptsMorePushdown`, but excludes index lookups, whose rows are reordered after they are computed. */
function isExtensibleScan(plan: PhysicalPlan): plan is PhysicalReader {
  return acceptsMorePushdown(plan) && plan.lookup === undefined;
}

function extendReader(
  reader: PhysicalReader,
  executor: DagExecutor,
  options: {
    readonly rows: number;
    readonly columns?: readonly PlanColumn[];
    readonly computed?: PhysicalReader['computed'];
  },
): PhysicalReader {
  return {
    ...reader,
    columns: options.columns ?? reader.columns,
    estimatedRows: options.rows,
    dag: { ...reader.dag, executors: [...reader.dag.executors, executor] },
    computed: [...reader.computed, ...(options.computed ?? [])],
  };
}

/** Returns the top-N with its keys expressed over the input of the projection below it. */
function topNOverProjectionInput(plan: TopN, { expressions }: PhysicalProject): TopN {
  const inlined = (node: Expression): Expression | undefined =>
    node.kind === 'column' ? expressions[node.index] : undefined;
  return { ...plan, items: plan.items.map((item) => ({ ...item, expression: rewrite(item.expression, inlined) })) };
}

/** Each store removes its own duplicates. The Distinct above removes those between stores. */
function pushDistinct(plan: PhysicalDistinct, reader: PhysicalReader): PhysicalReader {
  const groupBy = reader.columns.map(columnAt);
  return extendReader(reader, { kind: 'aggregation', groupBy, aggregates: [] }, { rows: plan.estimatedRows });
}
