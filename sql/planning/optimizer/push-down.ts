/**
 * Coprocessor pushdown. Filters, projections, partial aggregates, top-N and limits above a scan become a request that
 * the stores evaluate. The merging operators stay above the reader, so rows, order and types are the same as without
 * pushdown.
 *
 * It runs on finished physical plans, in which columns are positions and outer columns are parameters. An operator that
 * a store cannot evaluate (`CoprocessorAbilities`) stays on the gateway, with everything above it. A constant subexpression that
 * a store cannot evaluate is computed on the gateway once per execution and sent as a parameter.
 */

import { memoized } from '../../../base/index.ts';
import { type Expression, hasLeftovers, isGlobalIndex, RowSet } from '../../../engine/index.ts';
import {
  type CoprocessorAbilities,
  type DagExecutor,
  type DagRequest,
  isPushableAggregate,
} from '../../../tikv-lite/index.ts';
import { columnAt, isExecutionConstant, isVolatile, readsFallibleParameter, rewrite } from '../plan/expressions.ts';
import {
  hasDynamicRanges,
  mapPhysicalChildren,
  type PhysicalAggregate,
  type PhysicalDistinct,
  type PhysicalFilter,
  type PhysicalLimit,
  type PhysicalPlan,
  type PhysicalProject,
  type PhysicalReader,
  type PhysicalScan,
  type PhysicalTopN,
  reordersKeys,
} from '../plan/physical-plan.ts';
import { sortKeys } from '../plan/plan-walk.ts';
import { isUniqueKeyLookup } from './access-path.ts';
import type { OptimizerContext } from './optimizer-context.ts';
import { splitAggregation } from './partial-aggregation.ts';
import {
  handleColumn,
  isCoveredByIndex,
  isLookup,
  lookupReader,
  withIndexConditions,
  withIndexLimit,
} from './push-down-lookup.ts';

/** Functions with branches that may never be taken, so their arguments are not precomputed. */
const CONDITIONAL_FUNCTIONS: ReadonlySet<string> = new Set(['if', 'case', 'ifnull', 'coalesce', 'nullif']);
const CONDITION_SELECTIVITY = 0.5;

/** Returns the pushdown rule for one statement. A subplan that is used in several places stays shared. */
export function pushDown(
  context: OptimizerContext,
  stores: CoprocessorAbilities,
): (plan: PhysicalPlan) => PhysicalPlan {
  const rule = new PushDown(context, stores);
  return (plan) => revertUselessPushdown(rule.pushDownPlan(plan));
}

type PrecomputedValue = PhysicalReader['computed'][number];

class PushDown {
  readonly #context: OptimizerContext;
  readonly #coprocessorAbilities: CoprocessorAbilities;
  readonly #pushedDownPlans = new Map<PhysicalPlan, PhysicalPlan>();

  constructor(context: OptimizerContext, stores: CoprocessorAbilities) {
    this.#context = context;
    this.#coprocessorAbilities = stores;
  }

  pushDownPlan(plan: PhysicalPlan): PhysicalPlan {
    return memoized(this.#pushedDownPlans, plan, () => this.#pushDownNode(plan));
  }

  #pushDownNode(plan: PhysicalPlan): PhysicalPlan {
    if (plan.kind === 'scan') return this.#pushScan(plan);
    const pushed = 'child' in plan ? this.#pushInto(this.pushDownPlan(plan.child), plan) : undefined;
    return pushed ?? mapPhysicalChildren(plan, (child) => revertUselessPushdown(this.pushDownPlan(child)));
  }

  /** Moves all or a part of an operator into its placed `input`. Returns undefined if it stays on the gateway. */
  #pushInto(input: PhysicalPlan, plan: PhysicalPlan): PhysicalPlan | undefined {
    if (plan.kind === 'top-n' || plan.kind === 'limit') {
      const child = plan.found === 'all' ? undefined : this.#limitInput(input, plan);
      return child && { ...plan, child };
    }
    if (!acceptsMorePushdown(input)) return undefined;
    if (plan.kind === 'filter' && plan.isConstant !== true) return this.#pushFilter(input, plan);
    if (plan.kind === 'project') return this.#pushProjection(input, plan);
    if (input.lookup !== undefined) return undefined;
    if (plan.kind === 'aggregate') return this.#pushAggregate({ ...plan, isOrdered: false }, input);
    if (plan.kind !== 'distinct') return undefined;
    const child = this.#ifSupported(pushDistinct(plan, input));
    return child && { ...plan, child };
  }

  #limitInput(input: PhysicalPlan, plan: PhysicalLimit | PhysicalTopN): PhysicalPlan | undefined {
    if (plan.kind === 'top-n') {
      if (isExtensibleScan(input)) return this.#pushTopN(plan, input);
      return this.#pushBelowProjection(plan.child, (reader, project) =>
        this.#pushTopN(topNOverProjectionInput(plan, project), reader),
      );
    }
    const limit = { kind: 'limit', count: plan.count, offset: plan.offset } as const;
    if (isLookup(input)) return revertUselessPushdown(this.#ifSupported(withIndexLimit(input, limit)) ?? input);
    const limited = (reader: PhysicalReader): PhysicalReader | undefined =>
      this.#ifSupported(extendReader(reader, limit, { estimatedRows: plan.estimatedRows }));
    return acceptsMorePushdown(input) ? limited(input) : this.#pushBelowProjection(plan.child, limited);
  }

  /** Pushes a top-N or a limit past a projection that stays on the gateway, which then computes fewer rows. */
  #pushBelowProjection(
    plan: PhysicalPlan,
    push: (reader: PhysicalReader, project: PhysicalProject) => PhysicalReader | undefined,
  ): PhysicalProject | undefined {
    if (plan.kind !== 'project' || plan.expressions.some(isVolatile)) return undefined;
    const input = this.pushDownPlan(plan.child);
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
    if (hasDynamicRanges(plan) || (plan.givenBy === undefined && isUniqueKeyLookup(plan))) return plan;
    if (reordersKeys(plan)) return plan;
    if (plan.expectedRows !== undefined || plan.partitionOrder !== undefined) return plan;
    if (plan.lock !== undefined || plan.index?.columns.some((part) => part.descending) === true) return plan;
    const isLookup = plan.index !== undefined && !plan.covering;
    if (isLookup && (plan.table.isCommonHandle || plan.table.partitioning !== undefined)) return plan;
    const { table, index, offsets, reverse, columns, estimatedRows } = plan;
    // Older versions of TiKV cannot find a hidden row id that follows a partition id in a key.
    if (isGlobalIndex(index) && offsets.includes(-1)) return plan;
    // Stores do not know which partitions were removed.
    if (isGlobalIndex(index) && hasLeftovers(table)) return plan;
    const types = columns.map((column) => column.type);
    const dag: DagRequest = { scan: { table, index, offsets, types, reverse }, executors: [] };
    const scan: PhysicalScan = { ...plan, conditions: [] };
    const reader: PhysicalReader = { kind: 'reader', columns, estimatedRows, scan, dag, computed: [] };
    const open = isLookup ? lookupReader(reader, this.#context.rowIdType) : reader;
    if (this.#ifSupported(open) === undefined || (isLookup && !this.#coprocessorAbilities.looksUp(open.dag)))
      return plan;
    return plan.conditions.length === 0 ? open : this.#pushFilter(open, plan);
  }

  #pushFilter(reader: PhysicalReader, whole: PhysicalFilter | PhysicalScan): PhysicalPlan {
    const near: Expression[] = [];
    const far: Expression[] = [];
    const nearest: Expression[] = [];
    const computed = [...reader.computed];
    // tipb has no row sets. Unless ranges have narrowed the scan, the stores filter by the lists that a set implies.
    const implied =
      reader.scan.ranges.condition !== undefined
        ? []
        : whole.conditions.flatMap((each) => RowSet.of(each)?.impliedLists() ?? []);
    for (const condition of [...whole.conditions, ...implied]) {
      const part = this.#coprocessorAbilities.filters(condition)
        ? this.#rewriteForStore(condition, computed)
        : undefined;
      if (part !== undefined) (isCoveredByIndex(reader, part) ? nearest : near).push(part);
      else if (!implied.includes(condition)) far.push(condition);
    }
    const rows = far.length === 0 ? whole.estimatedRows : Math.max(1, reader.estimatedRows * CONDITION_SELECTIVITY);
    let below = near.length + nearest.length > 0 ? { ...reader, estimatedRows: Math.round(rows), computed } : reader;
    if (nearest.length > 0) below = withIndexConditions(below, nearest);
    if (near.length > 0) below = extendReader(below, { kind: 'selection', conditions: near }, {});
    if (far.length === 0) return below;
    const { columns, estimatedRows } = whole;
    return { kind: 'filter', columns, estimatedRows, child: revertUselessPushdown(below), conditions: far };
  }

  #pushProjection(reader: PhysicalReader, { expressions, columns }: PhysicalProject): PhysicalReader | undefined {
    const computed = [...reader.computed];
    const pushed = this.#rewriteAllForStore(expressions, computed);
    if (pushed === undefined || (reader.lookup !== undefined && reader.dag.executors.length === 0)) return undefined;
    const handle = reader.lookup === undefined ? [] : [handleColumn(reader)];
    const projection: DagExecutor = { kind: 'projection', expressions: [...pushed, ...handle] };
    return this.#ifSupported(extendReader(reader, projection, { columns, computed }));
  }

  #pushAggregate(plan: PhysicalAggregate, reader: PhysicalReader): PhysicalAggregate | undefined {
    const computed = [...reader.computed];
    const halves = splitAggregation(plan, {
      resolve: this.#context.resolveOptions,
      all: (expressions) => this.#rewriteAllForStore(expressions, computed),
      computes: isPushableAggregate,
    });
    if (halves === undefined) return undefined;
    const { groupBy, aggregates, columns } = halves;
    const options = { estimatedRows: plan.estimatedRows, columns, computed };
    const partial = this.#ifSupported(extendReader(reader, { kind: 'aggregation', groupBy, aggregates }, options));
    return partial && halves.final(partial);
  }

  #pushTopN(plan: PhysicalTopN, reader: PhysicalReader): PhysicalReader | undefined {
    const computed = [...reader.computed];
    const keys = this.#rewriteAllForStore(sortKeys(plan.items), computed);
    if (keys === undefined) return undefined;
    const items = plan.items.map(({ descending }, i) => ({ expression: keys[i] as Expression, descending }));
    const { count, offset } = plan;
    const options = { estimatedRows: plan.estimatedRows, computed };
    return this.#ifSupported(extendReader(reader, { kind: 'top-n', items, count, offset }, options));
  }

  #rewriteAllForStore(expressions: readonly Expression[], computed: PrecomputedValue[]): Expression[] | undefined {
    const parts: Expression[] = [];
    for (const expression of expressions) {
      const part = this.#rewriteForStore(expression, computed);
      if (part === undefined) return undefined;
      parts.push(part);
    }
    return parts;
  }

  /**
   * Rewrites an expression for a store, and adds the subexpressions that the gateway must precompute to `computed`.
   * Returns undefined if the store cannot evaluate it.
   */
  #rewriteForStore(expression: Expression, computed: PrecomputedValue[]): Expression | undefined {
    if (this.#coprocessorAbilities.evaluates(expression)) return expression;
    const { length } = computed;
    const part = rewrite(expression, (node) => this.#asParameter(node, computed));
    if (this.#coprocessorAbilities.evaluates(part)) return part;
    computed.length = length;
    return undefined;
  }

  /** Replaces a constant subexpression that the store cannot evaluate. Returns undefined to look at its arguments. */
  #asParameter(expression: Expression, computed: PrecomputedValue[]): Expression | undefined {
    if (expression.kind !== 'call') return expression;
    if (!isExecutionConstant(expression)) return CONDITIONAL_FUNCTIONS.has(expression.name) ? expression : undefined;
    if (this.#coprocessorAbilities.evaluates(expression)) return expression;
    if (expression.type.class === 'json' || readsFallibleParameter(expression)) return expression;
    const slot = this.#context.nextSlot();
    computed.push({ slot, expression });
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

function extendReader(reader: PhysicalReader, executor: DagExecutor, changes: Partial<PhysicalReader>): PhysicalReader {
  return { ...reader, ...changes, dag: { ...reader.dag, executors: [...reader.dag.executors, executor] } };
}

/** Returns the top-N with its keys expressed over the input of the projection below it. */
function topNOverProjectionInput(plan: PhysicalTopN, { expressions }: PhysicalProject): PhysicalTopN {
  const inlined = (node: Expression): Expression | undefined =>
    node.kind === 'column' ? expressions[node.index] : undefined;
  return { ...plan, items: plan.items.map((item) => ({ ...item, expression: rewrite(item.expression, inlined) })) };
}

/** Each store removes its own duplicates. The Distinct above removes those between stores. */
function pushDistinct(plan: PhysicalDistinct, reader: PhysicalReader): PhysicalReader {
  const groupBy = reader.columns.map(columnAt);
  return extendReader(reader, { kind: 'aggregation', groupBy, aggregates: [] }, { estimatedRows: plan.estimatedRows });
}
