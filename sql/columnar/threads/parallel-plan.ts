/** Decides at which operators a query uses several threads, and how the threads' results are combined. */

import { splitAggregation } from '../../planning/optimizer/partial-aggregation.ts';
import {
  type PhysicalAggregate,
  type PhysicalPlan,
  type PhysicalTopN,
  physicalChildren,
} from '../../planning/plan/physical-plan.ts';
import { columnOf } from '../compute/pipeline/key-filter.ts';
import { FAR_SIDE } from '../nodes/distribute.ts';
import { type Circumstances, Division, type Fragment, fastest, isMovable } from './division.ts';
import { operatorCost, START, scanCost, sendingCost } from './operator-costs.ts';

export interface ParallelPlan {
  readonly fragment: Fragment;
  /** Returns the plan that computes the operator's result from the rows of all threads. */
  combine(rows: PhysicalPlan): PhysicalPlan;
  readonly time: number;
}

export interface PlannerOptions extends Omit<Circumstances, 'timeOf'> {
  /** Uses threads wherever that is possible, whether it pays or not. */
  readonly isEager: boolean;
  limitOf(plan: PhysicalTopN): { readonly count: number; readonly offset: number };
}

/** Threads are used only if they are expected to take at most this share of the time. */
const WORTHWHILE = 0.85;

export class ParallelPlanner {
  readonly #options: PlannerOptions;
  readonly #division: Division;
  readonly #choices = new WeakMap<PhysicalPlan, { readonly plan: ParallelPlan | undefined; readonly time: number }>();

  constructor(options: PlannerOptions) {
    this.#options = options;
    this.#division = new Division({ ...options, timeOf: (plan) => this.#choose(plan).time });
  }

  /** Returns undefined if the top operator should run in one thread. Its inputs may still use several. */
  planFor(plan: PhysicalPlan): ParallelPlan | undefined {
    return readsAllInput(plan) ? this.#choose(plan).plan : undefined;
  }

  #choose(plan: PhysicalPlan): { readonly plan: ParallelPlan | undefined; readonly time: number } {
    let choice = this.#choices.get(plan);
    if (choice !== undefined) return choice;
    const serial = this.#serialTime(plan);
    const best = readsAllInput(plan) && isMovable(plan) ? fastest(this.#waysToRun(plan)) : undefined;
    // The margin is part of the time, because the alternative may use threads further down.
    const time = (best?.time ?? Number.POSITIVE_INFINITY) / WORTHWHILE;
    const pays = best !== undefined && (this.#options.isEager || time < serial);
    choice = pays ? { plan: best, time } : { plan: undefined, time: serial };
    this.#choices.set(plan, choice);
    return choice;
  }

  #serialTime(plan: PhysicalPlan): number {
    if (plan.kind === 'scan' && plan.isColumnar === true) return scanCost(plan, this.#options.tableRows(plan));
    // The scans below an exchange belong to other nodes.
    if (plan.kind === 'exchange') return 0;
    return physicalChildren(plan).reduce(
      (sum, child) => sum + this.#choose(child).time,
      operatorCost(this.#division.withLikelyGroups(plan)),
    );
  }

  #waysToRun(plan: PhysicalPlan): readonly (ParallelPlan | undefined)[] {
    const complete = this.#way(this.#division.divide(plan), 1, (rows) => rows);
    if (plan.kind === 'top-n') return [this.#topN(plan)];
    if (plan.kind === 'aggregate') return [complete, this.#partialGroups(plan)];
    if (plan.kind !== 'distinct') return [complete];
    const partial = this.#division.over(plan, [this.#division.divide(plan.child)]);
    return [complete, this.#way(partial, this.#options.threads, (child) => ({ ...plan, child }))];
  }

  /** `copies` says how many times the fragment's estimated rows the threads return together. */
  #way(fragment: Fragment | undefined, copies: number, combine: ParallelPlan['combine']): ParallelPlan | undefined {
    if (fragment === undefined) return undefined;
    const sending = sendingCost(this.#division.withLikelyGroups(fragment.plan)) * copies;
    return { fragment, combine, time: START + fragment.time + sending };
  }

  /** Each thread returns its own first rows. */
  #topN(plan: PhysicalTopN): ParallelPlan | undefined {
    const { limitOf, isQuiet, threads } = this.#options;
    const { count, offset } = limitOf(plan);
    if (plan.found === 'all' || !Number.isSafeInteger(count + offset)) return undefined;
    // The sort keys are computed again when the threads' rows are merged.
    if (!plan.items.every(({ expression }) => isQuiet(expression))) return undefined;
    const first: PhysicalTopN = {
      ...{ ...plan, offset: undefined, found: undefined },
      count: { kind: 'constant', value: count + offset, type: plan.count.type },
      estimatedRows: Math.min(count + offset, plan.child.estimatedRows),
    };
    const fragment = this.#division.over(first, [this.#division.divide(plan.child)], plan);
    return this.#way(fragment, threads, (child) => ({ ...plan, child }));
  }

  /**
   * Each thread aggregates its own rows, and the groups are merged. For DISTINCT aggregates, the rows are divided by
   * their argument, so that no two threads see the same value.
   */
  #partialGroups(plan: PhysicalAggregate): ParallelPlan | undefined {
    const distinct = plan.aggregates.filter(({ descriptor }) => descriptor.distinct);
    const [by, ...others] = new Set(distinct.map(({ descriptor }) => columnOf(descriptor.args[0])));
    if (others.length > 0 || (distinct.length > 0 && by === undefined)) return undefined;
    const phases = splitAggregation(plan, { ...FAR_SIDE, hasOwnValues: true });
    if (phases === undefined) return undefined;
    const partial: PhysicalAggregate = {
      ...{ ...plan, columns: phases.columns, countedTable: undefined },
      aggregates: phases.aggregates.map((descriptor) => ({ uid: -1, descriptor })),
    };
    const { threads } = this.#options;
    const way = this.#way(
      this.#division.over(partial, [this.#division.divide(plan.child, by)], plan),
      threads,
      (rows) => ({
        ...phases.final(rows),
        countedTable: undefined,
      }),
    );
    // Most groups occur in every thread, and once more when they are merged.
    return way && { ...way, time: way.time + operatorCost({ ...plan, child: partial }) * threads };
  }
}

/** Threads finish before the first row is returned, so they run only operators that read all their input anyway. */
function readsAllInput(plan: PhysicalPlan): boolean {
  if (plan.kind === 'filter' || plan.kind === 'project')
    return plan.child.kind !== 'top-n' && readsAllInput(plan.child);
  return plan.kind === 'aggregate' || plan.kind === 'top-n' || plan.kind === 'distinct';
}
