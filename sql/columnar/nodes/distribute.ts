/**
 * Plans the exchanges between columnar nodes (MPP). Operators run on the nodes wherever they can, and the cost of a plan
 * is the number of rows that it sends.
 */

import { memoized } from '../../../base/index.ts';
import type { Expression } from '../../../engine/index.ts';
import type { PreparedPlan } from '../../planning/binder/prepare-query.ts';
import { outputRows } from '../../planning/optimizer/physical-cost.ts';
import { isVolatile } from '../../planning/plan/expressions.ts';
import {
  mapPhysicalChildren,
  type PhysicalExchange,
  type PhysicalPlan,
  type PhysicalScan,
  physicalChildren,
} from '../../planning/plan/physical-plan.ts';
import type { PlanOf } from '../compute/pipeline/fusable.ts';
import { ExchangePlanner, type Fragment, isDeterministic, nodesOf } from '../exchange-planner.ts';
import { shardColumnOf } from '../shard.ts';

/** A subplan that gives all its rows to the process that runs it, through the exchanges in it. */
interface GatheredSubplan {
  readonly plan: PhysicalPlan;
  /** Any node can run the subplan and gets the same result. */
  readonly isRepeatable: boolean;
  readonly cost: number;
}

/** Returns the plan and its subqueries with exchanges for `nodes` nodes. */
export function distribute({ plan, initial, slotCount }: PreparedPlan, nodes: number): PreparedPlan {
  const planner = new NodePlanner(nodes);
  return {
    plan: planner.gather(plan).plan,
    initial: initial.map((subquery) => ({ ...subquery, plan: planner.gather(subquery.plan).plan })),
    slotCount,
  };
}

class NodePlanner extends ExchangePlanner {
  protected readonly partitionsDistinctValues = false;
  readonly #nodeCount: number;
  /** Memoizes results, so that a subplan with several references stays shared. */
  readonly #gatheredSubplanCache = new Map<PhysicalPlan, GatheredSubplan>();

  constructor(nodes: number) {
    super();
    this.#nodeCount = nodes;
  }

  gather(plan: PhysicalPlan): GatheredSubplan {
    return memoized(this.#gatheredSubplanCache, plan, () => this.#choosePlacement(plan));
  }

  #choosePlacement(plan: PhysicalPlan): GatheredSubplan {
    const onNodes = this.#planOnNodes(plan);
    if (onNodes === undefined) return this.#planInOneProcess(withVolatileFilter(plan));
    const [input] = physicalChildren(plan);
    if (input === undefined || this.gather(input).plan.kind === 'exchange') return onNodes;
    // The input is cheapest when one process merges it. Keeping it on the nodes may mean broadcasting a large table.
    const merged = this.#planInOneProcess(plan);
    return merged.cost < onNodes.cost ? merged : onNodes;
  }

  #planOnNodes(plan: PhysicalPlan): GatheredSubplan | undefined {
    const parallel = this.parallelize(plan);
    // Each node may break the ties of a limit differently.
    const isRepeatable = plan.kind !== 'top-n' && plan.kind !== 'limit';
    return parallel && { plan: parallel.combine(exchange(parallel.fragment)), isRepeatable, cost: parallel.cost };
  }

  #planInOneProcess(plan: PhysicalPlan): GatheredSubplan {
    const children = physicalChildren(plan).map((child) => this.gather(child));
    // The rows of the nodes arrive in any order.
    const own = plan.kind === 'aggregate' && this.partition(plan.child) ? { ...plan, isOrdered: false } : plan;
    return {
      plan: mapPhysicalChildren(own, (child) => this.gather(child).plan),
      isRepeatable: isDeterministicAcrossNodes(plan) && children.every((child) => child.isRepeatable),
      cost: children.reduce((sum, { cost }) => sum + cost, 0),
    };
  }

  /** The operators above a window may rely on the order of its rows, which an exchange does not keep. */
  protected supports(plan: PhysicalPlan): boolean {
    return plan.kind !== 'window';
  }

  protected partitionScan(plan: PhysicalScan, by: number | undefined): Fragment | undefined {
    if (by !== undefined && plan.offsets[by] !== shardColumnOf(plan.table)) return undefined;
    return { plan, original: plan, role: 'partitioned', children: [], cost: 0 };
  }

  protected broadcast(original: PhysicalPlan): Fragment | undefined {
    const { plan, isRepeatable, cost } = this.gather(original);
    if (!isRepeatable) return undefined;
    return { plan, original, role: 'input', children: [], cost: cost + outputRows(original) * (this.#nodeCount - 1) };
  }

  protected override shuffle(original: PhysicalPlan, key: Expression): Fragment | undefined {
    const source = this.partition(original);
    if (source === undefined || key.type.name === 'bit') return undefined;
    return {
      plan: exchange(source, key),
      original,
      role: 'input',
      children: [],
      cost: source.cost + outputRows(original),
    };
  }

  protected localLimit(plan: PlanOf<'top-n' | 'limit'>): PhysicalPlan | undefined {
    return plan.found === undefined && plan.offset === undefined ? plan : undefined;
  }

  protected costOf(): number {
    return 0;
  }

  protected gatherCost({ plan }: Fragment, isPartial: boolean): number {
    return outputRows(plan) * (isPartial ? this.#nodeCount : 1);
  }
}

function exchange(fragment: Fragment, key?: Expression): PhysicalExchange {
  const { columns, estimatedRows } = fragment.plan;
  return { kind: 'exchange', columns, estimatedRows, child: nodesOf(fragment).at(-1)!.plan, key };
}

/** Moves the volatile conditions of a columnar scan to a filter, which runs after the rows have been gathered. */
function withVolatileFilter(plan: PhysicalPlan): PhysicalPlan {
  if (plan.kind !== 'scan' || plan.isColumnar !== true) return plan;
  const { columns, estimatedRows, conditions } = plan;
  const child = { ...plan, conditions: conditions.filter((condition) => !isVolatile(condition)) };
  return { kind: 'filter', columns, estimatedRows, child, conditions: conditions.filter(isVolatile) };
}

/** Returns whether the top operator gives the same result on any node, whatever the order of its input. */
function isDeterministicAcrossNodes(plan: PhysicalPlan): boolean {
  if (plan.kind === 'values') return !plan.rows.flat().some(isVolatile);
  const kinds = ['filter', 'project', 'hash-join', 'loop-join', 'aggregate', 'expand', 'sort', 'distinct'];
  return plan.kind === 'max-one-row' || (kinds.includes(plan.kind) && isDeterministic(plan));
}
