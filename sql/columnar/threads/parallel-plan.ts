/** Plans the exchanges between threads, and decides at which operators threads pay. Costs are elapsed nanoseconds. */

import type { Expression } from '../../../engine/index.ts';
import { outputRows } from '../../planning/optimizer/physical-cost.ts';
import {
  type PhysicalExchange,
  type PhysicalPlan,
  type PhysicalScan,
  type PhysicalTopN,
  physicalChildren,
} from '../../planning/plan/physical-plan.ts';
import type { PlanOf } from '../compute/pipeline/fusable.ts';
import { columnsIn } from '../compute/wanted-columns.ts';
import { ExchangePlanner, type Fragment, isDeterministic, type ParallelPlan } from '../exchange-planner.ts';
import { columnOf, expressionsOf } from '../plan-properties.ts';
import { HASH_PARTITION_ROW_NS, operatorCost, PARALLEL_STARTUP_NS, scanCost, sendingCost } from './operator-costs.ts';

/** What the planning needs to know about the data and the running statement. */
export interface PlannerOptions {
  readonly threads: number;
  tableRows(scan: PhysicalScan): number;
  /** Returns an upper bound of the number of distinct values in a column, or 0 if it cannot be split by a hash. */
  valuesIn(scan: PhysicalScan, column: number): number;
  /** Returns whether the zone maps of a column that can be split assign most blocks to one thread. */
  isClustered(scan: PhysicalScan, column: number): boolean;
  /** Returns whether a column's values follow the order of the rows, so that a bound on it skips most packs. */
  followsRowOrder(scan: PhysicalScan, column: number): boolean;
  /** Returns whether the expression can neither warn nor fail, so that several threads may repeat it. */
  isQuiet(expression: Expression): boolean;
  /** Uses threads wherever that is possible, whether it pays or not. */
  readonly isEager: boolean;
  limitOf(plan: PhysicalTopN): { readonly count: number; readonly offset: number };
}

/** Threads are used only if they are expected to take at most this share of the time. */
const MAX_PARALLEL_TIME_RATIO = 0.75;
/** A hash of fewer values than this would give the threads unequal shares. */
const MIN_PARTITION_KEY_CARDINALITY = 256;
/** Splitting by a column with few values is slower in proportion to this, because its largest values dominate. */
const SKEW_PENALTY_FACTOR = 10;
/** The share of extra time for the blocks that belong to several threads. */
const SHARED_BLOCK_OVERHEAD_RATIO = 0.15;
/** These operators return the same rows in every thread. A group's values, for example, may depend on the order. */
const REPLICABLE_OPERATORS: ReadonlySet<PhysicalPlan['kind']> = new Set(['scan', 'filter', 'project', 'hash-join']);
const NO_ROWS: PhysicalPlan = { kind: 'values', columns: [], estimatedRows: 0, rows: [] };

/** Returns a node without an input, whose rows come from another thread. */
export function placeholder({ columns, estimatedRows }: PhysicalPlan): PhysicalExchange {
  return { kind: 'exchange', columns, estimatedRows, child: { kind: 'values', columns, estimatedRows, rows: [] } };
}

export class ParallelPlanner extends ExchangePlanner {
  protected readonly partitionsDistinctValues = true;
  readonly #broadcasts = new WeakMap<PhysicalPlan, Fragment>();
  readonly #options: PlannerOptions;
  readonly #choices = new WeakMap<PhysicalPlan, { readonly plan: ParallelPlan | undefined; readonly time: number }>();

  constructor(options: PlannerOptions) {
    super();
    this.#options = options;
  }

  /** Returns undefined if the top operator should run in one thread. Its inputs may still use several. */
  planFor(plan: PhysicalPlan): ParallelPlan | undefined {
    return readsAllInput(plan) ? this.#chooseFastestPlan(plan).plan : undefined;
  }

  #chooseFastestPlan(plan: PhysicalPlan): { readonly plan: ParallelPlan | undefined; readonly time: number } {
    let choice = this.#choices.get(plan);
    if (choice !== undefined) return choice;
    const serial = this.#serialTime(plan);
    const best = readsAllInput(plan) ? this.parallelize(plan) : undefined;
    // The margin is part of the time, because the alternative may use threads further down.
    const time = (best?.cost ?? Number.POSITIVE_INFINITY) / MAX_PARALLEL_TIME_RATIO;
    const pays = best !== undefined && (this.#options.isEager || (time < serial && !this.#stopsEarly(plan)));
    choice = pays ? { plan: best, time } : { plan: undefined, time: serial };
    this.#choices.set(plan, choice);
    return choice;
  }

  #scanTime(scan: PhysicalScan): number {
    const { tableRows, followsRowOrder } = this.#options;
    const skipsPacks = [...columnsIn(scan.conditions)].some((column) => followsRowOrder(scan, column));
    return scanCost(scan, skipsPacks ? Math.min(outputRows(scan), tableRows(scan)) : tableRows(scan));
  }

  /** A top-N in the order of the rows reads only the packs at one end of the table. */
  #stopsEarly(plan: PhysicalPlan): boolean {
    if (plan.kind !== 'top-n') return false;
    let [input, column] = [plan.child, columnOf(plan.items[0]?.expression)];
    for (; column !== undefined && (input.kind === 'project' || input.kind === 'filter'); input = input.child)
      if (input.kind === 'project') column = columnOf(input.expressions[column]);
    return input.kind === 'scan' && column !== undefined && this.#options.followsRowOrder(input, column);
  }

  #serialTime(plan: PhysicalPlan): number {
    if (plan.kind === 'scan' && plan.isColumnar === true) return this.#scanTime(plan);
    // The scans below an exchange belong to other nodes.
    if (plan.kind === 'exchange') return 0;
    return physicalChildren(plan).reduce((sum, child) => sum + this.#chooseFastestPlan(child).time, operatorCost(plan));
  }

  protected supports(plan: PhysicalPlan): boolean {
    if (plan.kind === 'filter') return plan.isConstant !== true;
    return plan.kind === 'aggregate' ? plan.isOrdered !== true : plan.kind !== 'loop-join';
  }

  protected costOf(plan: PhysicalPlan, inputs: readonly Fragment[]): number {
    // All threads build the hash table of a join whose right side is broadcast.
    const isRepeated = plan.kind === 'hash-join' && inputs[1]!.role !== 'partitioned';
    const repeated = isRepeated ? operatorCost({ ...plan, left: NO_ROWS }) : 0;
    return repeated + (operatorCost(plan) - repeated) / this.#options.threads;
  }

  protected gatherCost({ plan, original }: Fragment, isPartial: boolean): number {
    const sending = sendingCost(plan);
    // Most groups occur in every thread, and once more when they are merged.
    const merging = original.kind === 'aggregate' ? operatorCost({ ...original, child: plan }) : 0;
    return PARALLEL_STARTUP_NS + (isPartial ? (sending + merging) * this.#options.threads : sending);
  }

  protected localLimit(plan: PlanOf<'top-n' | 'limit'>): PhysicalPlan | undefined {
    const { limitOf, isQuiet } = this.#options;
    // The sort keys are computed again when the threads' rows are merged.
    if (plan.kind === 'limit' || !plan.items.every(({ expression }) => isQuiet(expression))) return undefined;
    const { count, offset } = limitOf(plan);
    if (plan.found === 'all' || !Number.isSafeInteger(count + offset)) return undefined;
    return {
      ...{ ...plan, offset: undefined, found: undefined },
      count: { kind: 'constant', value: count + offset, type: plan.count.type },
      estimatedRows: Math.min(count + offset, plan.child.estimatedRows),
    };
  }

  /** Broadcasting the probe side would leave every thread with all the probes. */
  protected broadcast(plan: PhysicalPlan, side: 'left' | 'right'): Fragment | undefined {
    if (side === 'left') return undefined;
    if (!this.#broadcasts.has(plan)) this.#broadcasts.set(plan, this.#replicate(plan));
    return this.#broadcasts.get(plan);
  }

  /** Every thread repeats a subplan of scans, filters and joins. Any other subplan is computed once beforehand. */
  #replicate(plan: PhysicalPlan): Fragment {
    const { isQuiet } = this.#options;
    const isReplicable = REPLICABLE_OPERATORS.has(plan.kind) && this.supports(plan) && isDeterministic(plan);
    if (!isReplicable || !expressionsOf(plan)!.every(isQuiet)) {
      const cost = this.#chooseFastestPlan(plan).time + sendingCost(plan);
      return { plan: placeholder(plan), original: plan, role: 'input', children: [], cost };
    }
    const children = physicalChildren(plan).map((child) => this.#replicate(child));
    const own = plan.kind === 'scan' ? this.#scanTime(plan) : operatorCost(plan);
    const cost = children.reduce((sum, child) => sum + child.cost, own);
    return { plan, original: plan, role: 'replicated', children, cost };
  }

  protected partitionScan(original: PhysicalScan, by: number | undefined): Fragment | undefined {
    const { threads, tableRows, valuesIn, isClustered } = this.#options;
    const rows = tableRows(original);
    const scan = { plan: original, original, role: 'partitioned', children: [] } as const;
    const time = this.#scanTime(original) / threads;
    if (by === undefined) return { ...scan, split: { kind: 'morsels' }, cost: time };
    const values = valuesIn(original, by);
    if (values < Math.min(MIN_PARTITION_KEY_CARDINALITY, rows) || values === 0) return undefined;
    // Unless zone maps decide, every thread repeats the scan's filters, and then tests the rows that are left.
    const splitting = isClustered(original, by)
      ? time * SHARED_BLOCK_OVERHEAD_RATIO
      : time * (threads - 1) +
        outputRows(original) * HASH_PARTITION_ROW_NS * (1 + SKEW_PENALTY_FACTOR / Math.log2(values + 1));
    return { ...scan, split: { kind: 'key', column: by }, cost: time + splitting };
  }
}

/** Threads finish before the first row is returned, so they run only operators that read all their input anyway. */
function readsAllInput(plan: PhysicalPlan): boolean {
  if (plan.kind === 'filter' || plan.kind === 'project')
    return plan.child.kind !== 'top-n' && readsAllInput(plan.child);
  return plan.kind === 'aggregate' || plan.kind === 'top-n' || plan.kind === 'distinct';
}
