/**
 * The exchange planner, which divides a plan among workers: the threads of one process (`threads/parallel-plan.ts`) or
 * columnar nodes (`nodes/distribute.ts`). Every worker runs the same fragment of the plan on its own share of the rows,
 * and an exchange gathers their results. This class knows which divisions are correct. A subclass says how its workers
 * get their rows, and what that costs.
 */

import { type Expression, type FieldType, findCollation, type ResolveOptions } from '../../engine/index.ts';
import { splitAggregation } from '../planning/optimizer/partial-aggregation.ts';
import { isVolatile } from '../planning/plan/expressions.ts';
import {
  mapPhysicalChildren,
  type PhysicalAggregate,
  type PhysicalPlan,
  type PhysicalScan,
} from '../planning/plan/physical-plan.ts';
import type { PlanOf } from './compute/pipeline/fusable.ts';
import { columnOf, expressionsOf } from './plan-properties.ts';

/** How the rows of a scan are shared out: in blocks (morsels) that threads claim, or by the value of one column. */
export type ScanPartitioning = { readonly kind: 'morsels' } | { readonly kind: 'key'; readonly column: number };

/** A subplan as the workers run it. */
export interface Fragment {
  readonly plan: PhysicalPlan;
  readonly original: PhysicalPlan;
  /**
   * - `partitioned`: the workers together return each row once.
   * - `replicated`: every worker computes all rows.
   * - `input`: the rows are computed elsewhere, and `plan` receives them through exchanges.
   */
  readonly role: 'partitioned' | 'replicated' | 'input';
  readonly split?: ScanPartitioning;
  readonly children: readonly Fragment[];
  /** The estimated cost including the children's, in the subclass's unit. */
  readonly cost: number;
}

/** One way to compute an operator on all workers. */
export interface ParallelPlan {
  readonly fragment: Fragment;
  /** Returns the plan that computes the operator's result from the rows of all workers. */
  combine(rows: PhysicalPlan): PhysicalPlan;
  readonly cost: number;
}

export function cheapest<T extends { readonly cost: number }>(options: readonly (T | undefined)[]): T | undefined {
  return options.reduce((best, option) => (best && !(option && option.cost < best.cost) ? best : option), undefined);
}

/** Returns whether the top operator gives the same results in any worker. */
export function isDeterministic(plan: PhysicalPlan): boolean {
  return expressionsOf(plan)?.some(isVolatile) === false;
}

export abstract class ExchangePlanner {
  readonly #fragmentCache = new WeakMap<PhysicalPlan, Map<number | undefined, Fragment | undefined>>();

  /** If true, the input of a DISTINCT aggregate is partitioned by its argument. Otherwise the workers send its values. */
  protected abstract readonly partitionsDistinctValues: boolean;
  /** Returns false for an operator that these workers do not run. */
  protected abstract supports(plan: PhysicalPlan): boolean;
  /** Like `partition`, for a scan. */
  protected abstract partitionScan(plan: PhysicalScan, by: number | undefined): Fragment | undefined;
  /** Gives all rows of one side of a join to every worker. */
  protected abstract broadcast(plan: PhysicalPlan, side: 'left' | 'right'): Fragment | undefined;
  /** Moves each row to the worker that owns its integer key. */
  protected shuffle?(plan: PhysicalPlan, key: Expression): Fragment | undefined;
  /** Returns the operator with which a worker keeps those of its rows that may be in the result. */
  protected abstract localLimit(plan: PlanOf<'top-n' | 'limit'>): PhysicalPlan | undefined;
  /** Returns the cost of the top operator alone. */
  protected abstract costOf(plan: PhysicalPlan, inputs: readonly Fragment[]): number;
  /** Returns the cost of gathering a fragment's rows. If they are partial results, each worker returns that many. */
  protected abstract gatherCost(fragment: Fragment, isPartial: boolean): number;

  /** Returns the cheapest way to compute the top operator on all workers, if there is one. */
  protected parallelize(plan: PhysicalPlan): ParallelPlan | undefined {
    if (!this.#canRunOnWorkers(plan)) return undefined;
    return cheapest([this.#gather(this.partition(plan)), this.#twoPhasePlan(plan)]);
  }

  #canRunOnWorkers(plan: PhysicalPlan): boolean {
    return isDeterministic(plan) && this.supports(plan);
  }

  #gather(fragment: Fragment | undefined, merge?: ParallelPlan['combine']): ParallelPlan | undefined {
    if (fragment === undefined) return undefined;
    const cost = fragment.cost + this.gatherCost(fragment, merge !== undefined);
    return { fragment, combine: merge ?? ((rows) => rows), cost };
  }

  /** Each worker reduces its own rows, and the operator runs again over the results. */
  #twoPhasePlan(plan: PhysicalPlan): ParallelPlan | undefined {
    if (plan.kind === 'aggregate')
      return this.#partialAggregation({ ...plan, isOrdered: false, countedTable: undefined }, plan);
    if (plan.kind !== 'distinct' && plan.kind !== 'top-n' && plan.kind !== 'limit') return undefined;
    const partial = plan.kind === 'distinct' ? plan : this.localLimit(plan);
    const fragment = partial && this.#fragmentOverInputs(partial, [this.partition(plan.child)], plan);
    return this.#gather(fragment, (child) => ({ ...plan, child }));
  }

  #partialAggregation(plan: PhysicalAggregate, original: PhysicalPlan): ParallelPlan | undefined {
    const hasOwnValues = this.partitionsDistinctValues;
    const distinct = plan.aggregates.filter(({ descriptor }) => hasOwnValues && descriptor.distinct);
    const [by, ...others] = new Set(distinct.map(({ descriptor }) => columnOf(descriptor.args[0])));
    if (others.length > 0 || (distinct.length > 0 && by === undefined)) return undefined;
    const phases = splitAggregation(plan, {
      resolve: AGGREGATE_RESOLVE_OPTIONS,
      all: (all) => [...all],
      computes: () => true,
      hasOwnValues,
    });
    if (phases === undefined) return undefined;
    const aggregates = phases.aggregates.map((descriptor) => ({ uid: -1, descriptor }));
    const partial = { ...plan, columns: phases.columns, groupBy: phases.groupBy, aggregates };
    return this.#gather(this.#fragmentOverInputs(partial, [this.partition(plan.child, by)], original), phases.final);
  }

  /**
   * Returns the cheapest way to partition the plan's rows, if there is one. With `by`, all rows that are equal in that
   * output column are in the same worker.
   */
  protected partition(plan: PhysicalPlan, by?: number): Fragment | undefined {
    const known = this.#fragmentCache.get(plan) ?? new Map<number | undefined, Fragment | undefined>();
    this.#fragmentCache.set(plan, known);
    if (!known.has(by)) known.set(by, this.#canRunOnWorkers(plan) ? this.#partition(plan, by) : undefined);
    return known.get(by);
  }

  #partition(plan: PhysicalPlan, by: number | undefined): Fragment | undefined {
    switch (plan.kind) {
      case 'scan':
        return this.partitionScan(plan, by);
      case 'filter':
        return this.#fragmentOverInputs(plan, [this.partition(plan.child, by)]);
      case 'project':
        if (by === undefined) return this.#fragmentOverInputs(plan, [this.partition(plan.child)]);
        return this.#partitionByKey(plan, [plan.expressions[by]]);
      case 'expand':
        return by === undefined ? this.#fragmentOverInputs(plan, [this.partition(plan.child)]) : undefined;
      case 'set-operation':
        if (plan.operator !== 'union' || !plan.all) return undefined;
        // The hash of another type depends on its scale or collation.
        if (by !== undefined && plan.children.some(({ columns }) => columns[by]!.type.class !== 'int'))
          return undefined;
        return this.#fragmentOverInputs(
          plan,
          plan.children.map((child) => this.partition(child, by)),
        );
      case 'hash-join':
      case 'loop-join':
        return this.#partitionJoin(plan, by);
      case 'aggregate':
        return this.#partitionByKey(plan, by === undefined ? plan.groupBy : [plan.groupBy[by]]);
      case 'window':
        return this.#partitionWindow(plan, by);
      case 'distinct': {
        const keys = by === undefined ? [...plan.columns.keys()] : [by];
        return this.#fragmentOverInputs(plan, [cheapest(keys.map((key) => this.partition(plan.child, key)))]);
      }
      default:
        return undefined;
    }
  }

  /** Returns `plan`, which stands for `original`, over its inputs. */
  #fragmentOverInputs(
    plan: PhysicalPlan,
    children: readonly (Fragment | undefined)[],
    original = plan,
  ): Fragment | undefined {
    if (!children.every((child) => child !== undefined)) return undefined;
    const cost = children.reduce((sum, child) => sum + child.cost, this.costOf(plan, children));
    return { plan, original, role: 'partitioned', children, cost };
  }

  /** Partitions the operator's input by one of `keys`. */
  #partitionByKey(
    plan: PlanOf<'project' | 'aggregate' | 'window' | 'sort'>,
    keys: readonly (Expression | undefined)[],
  ): Fragment | undefined {
    const { child } = plan;
    const options = keys.map((key) =>
      key?.kind === 'column' && haveSameComparisonRules(key.type, child.columns[key.index]!.type)
        ? this.partition(child, key.index)
        : undefined,
    );
    return this.#fragmentOverInputs(plan, [cheapest(options)]);
  }

  /** A sort is partitioned only below a window, because any other operator may rely on the order of all its rows. */
  #partitionWindow(plan: PlanOf<'window'>, by: number | undefined): Fragment | undefined {
    const { child, partitionBy } = plan;
    const keys = partitionBy.filter((key) => by === undefined || columnOf(key) === by);
    if (child.kind !== 'sort') return this.#partitionByKey(plan, keys);
    return isDeterministic(child) ? this.#fragmentOverInputs(plan, [this.#partitionByKey(child, keys)]) : undefined;
  }

  /** Either one side is broadcast, or both are partitioned by the same integer key. */
  #partitionJoin(plan: PlanOf<'hash-join' | 'loop-join'>, by: number | undefined): Fragment | undefined {
    const { left, right, type } = plan;
    const width = left.columns.length;
    // An outer join adds rows whose right columns are NULL in every worker.
    if (by !== undefined && by >= width && type !== 'inner') return undefined;
    const equal = by === undefined ? [] : equalColumns(plan, by);
    const leftColumns = by === undefined ? [by] : equal.filter((column) => column < width);
    const rightColumns =
      by === undefined ? [by] : equal.filter((column) => column >= width).map((column) => column - width);
    const options: (Fragment | undefined)[] = [];
    const leftShare = cheapest(leftColumns.map((column) => this.partition(left, column)));
    if (leftShare !== undefined)
      options.push(this.#fragmentOverInputs(plan, [leftShare, this.broadcast(right, 'right')]));
    const wholeLeft = type === 'inner' ? this.broadcast(left, 'left') : undefined;
    if (wholeLeft !== undefined)
      options.push(
        ...rightColumns.map((column) => this.#fragmentOverInputs(plan, [wholeLeft, this.partition(right, column)])),
      );
    // NOT IN depends on whether any right row is NULL.
    for (const [leftKey, rightKey] of type === 'null-aware-anti' ? [] : integerKeys(plan)) {
      if (by === undefined || isOneOfColumns(leftKey, leftColumns) || isOneOfColumns(rightKey, rightColumns)) {
        options.push(
          this.#fragmentOverInputs(plan, [
            this.#partitionByJoinKey(left, leftKey),
            this.#partitionByJoinKey(right, rightKey),
          ]),
        );
      }
    }
    return cheapest(options);
  }

  #partitionByJoinKey(plan: PhysicalPlan, key: Expression): Fragment | undefined {
    return cheapest([key.kind === 'column' ? this.partition(plan, key.index) : undefined, this.shuffle?.(plan, key)]);
  }
}

function integerKeys(plan: PlanOf<'hash-join' | 'loop-join'>): readonly (readonly [Expression, Expression])[] {
  const pairs = plan.kind === 'hash-join' ? plan.leftKeys.map((key, k) => [key, plan.rightKeys[k]!] as const) : [];
  return pairs.filter((pair) => pair.every(({ type }) => type.class === 'int'));
}

function isOneOfColumns(expression: Expression, columns: readonly (number | undefined)[]): boolean {
  return expression.kind === 'column' && columns.includes(expression.index);
}

/** Returns an output column, and those that inner joins on integers make equal to it in every row. */
function equalColumns(plan: PhysicalPlan, column: number | undefined): readonly number[] {
  if (column === undefined) return [];
  if (plan.kind === 'filter') return equalColumns(plan.child, column);
  if (plan.kind === 'project') {
    const below = equalColumns(plan.child, columnOf(plan.expressions[column]));
    return plan.expressions.flatMap((expression, at) =>
      at === column || isOneOfColumns(expression, below) ? [at] : [],
    );
  }
  if (plan.kind !== 'hash-join' && plan.kind !== 'loop-join') return [column];
  const width = plan.left.columns.length;
  const keys = plan.type === 'inner' ? integerKeys(plan) : [];
  let left = column < width ? equalColumns(plan.left, column) : [];
  let right = column < width ? [] : equalColumns(plan.right, column - width);
  const pair = keys.find(([leftKey, rightKey]) => isOneOfColumns(leftKey, left) || isOneOfColumns(rightKey, right));
  if (column < width) right = equalColumns(plan.right, columnOf(pair?.[1]));
  else left = equalColumns(plan.left, columnOf(pair?.[0]));
  return [...left, ...right.map((at) => at + width)];
}

function haveSameComparisonRules(one: FieldType, other: FieldType): boolean {
  return one.class === other.class && (one.class !== 'string' || one.collation === other.collation);
}

/** The partial aggregates are sums and counts, whose types do not depend on session settings. */
const AGGREGATE_RESOLVE_OPTIONS: ResolveOptions = {
  collationConnection: findCollation('binary')!,
  sqlMode: { noUnsignedSubtraction: false },
  divPrecisionIncrement: 4,
  database: null,
};

/** A node of the plan that the workers run. */
export interface FragmentNode extends Pick<Fragment, 'plan' | 'original' | 'role' | 'split'> {}

/** Builds the plan of a fragment from new nodes, and returns them. The root comes last. */
export function nodesOf(fragment: Fragment, into: FragmentNode[] = []): readonly FragmentNode[] {
  const children = fragment.children.map((child) => nodesOf(child, into).at(-1)!.plan);
  const { plan, original, role, split } = fragment;
  const own = role === 'input' ? plan : mapPhysicalChildren(plan, () => children.shift()!);
  into.push({ plan: { ...own }, original, role, ...(split && { split }) });
  return into;
}
