/** Adds up the cost of a finished physical plan, in the units of `cost-units.ts`. */

import { type PhysicalLimit, type PhysicalPlan, type PhysicalScan, physicalChildren } from '../plan/physical-plan.ts';
import { hasWholeKeys } from './access-path.ts';
import {
  HASH_BUILD_COST,
  HASH_PROBE_COST,
  hashJoinCost,
  JOIN_OUTPUT_COST,
  PAIR_COMPARE_COST,
  ROW_BUFFER_COST,
  ROW_EVAL_COST,
  ROW_TRANSFER_COST,
  SEEK_COST,
  scannedRowCost,
  sortCost,
} from './cost-units.ts';

export interface PlanCost {
  readonly total: number;
  /** The rows that the plan reads from storage, and the number of scans and point reads that it starts for them. */
  readonly rowsRead: number;
  readonly reads: number;
}

/** What an execution knows better than the optimizer did when it made the plan. */
export interface CurrentEstimates {
  scannedRows(scan: PhysicalScan): number;
  /** The number of rows that the LIMIT consumes, including its offset. */
  limitedRows(limit: PhysicalLimit): number;
}

const AS_PLANNED: CurrentEstimates = {
  scannedRows: ({ estimatedRows }) => estimatedRows,
  limitedRows: ({ estimatedRows }) => estimatedRows,
};

export class PhysicalCosts {
  readonly #estimates: CurrentEstimates;
  readonly #cache = new WeakMap<PhysicalPlan, PlanCost>();

  constructor(estimates: CurrentEstimates = AS_PLANNED) {
    this.#estimates = estimates;
  }

  of(plan: PhysicalPlan): PlanCost {
    let cost = this.#cache.get(plan);
    if (cost === undefined) {
      cost = this.#compute(plan);
      this.#cache.set(plan, cost);
    }
    return cost;
  }

  #compute(plan: PhysicalPlan): PlanCost {
    switch (plan.kind) {
      case 'point-get':
        return reading(1, 1);
      case 'scan':
        return reading(this.#estimates.scannedRows(plan), scannedRowCost(plan.index, plan.covering));
      case 'reader':
        return reading(plan.estimatedRows, ROW_TRANSFER_COST);
      case 'apply':
        return sumCosts([
          this.of(plan.left),
          times(this.of(plan.right), plan.isRepeated ? plan.left.estimatedRows : 1),
        ]);
      case 'index-join': {
        const { estimatedRows: probes } = plan.left;
        const lookups = times(this.of(plan.right), probes);
        // Unique keys are fetched in batches instead of with one scan each.
        return sumCosts(
          [this.of(plan.left), readsWholeKeys(plan.right) ? { ...lookups, reads: 1 } : lookups],
          probes * HASH_PROBE_COST,
        );
      }
      case 'cte-scan':
        return sumCosts(plan.plan === undefined ? [] : [this.of(plan.plan)]);
      case 'limit': {
        const share = isStreaming(plan.child)
          ? this.#estimates.limitedRows(plan) / Math.max(1, plan.child.estimatedRows)
          : 1;
        return times(this.of(plan.child), Math.min(1, share));
      }
      default:
        return sumCosts(
          physicalChildren(plan).map((child) => this.of(child)),
          operatorCost(plan),
        );
    }
  }
}

/** The cost of an operator without that of its inputs. */
function operatorCost(plan: PhysicalPlan): number {
  const rows = physicalChildren(plan).reduce((all, child) => all + child.estimatedRows, 0);
  switch (plan.kind) {
    case 'hash-join':
      return hashJoinCost(plan.right.estimatedRows, plan.left.estimatedRows) + plan.estimatedRows * JOIN_OUTPUT_COST;
    case 'loop-join':
      return (
        plan.left.estimatedRows * plan.right.estimatedRows * PAIR_COMPARE_COST + plan.estimatedRows * JOIN_OUTPUT_COST
      );
    case 'aggregate':
      return (rows + plan.estimatedRows) * HASH_BUILD_COST;
    case 'top-n':
      return sortCost(rows, plan.estimatedRows);
    case 'sort':
      return sortCost(rows, undefined) + rows * ROW_BUFFER_COST;
    case 'window':
    case 'distinct':
    case 'set-operation':
      return rows * (HASH_BUILD_COST + ROW_BUFFER_COST);
    default:
      return Math.max(rows, plan.estimatedRows) * ROW_EVAL_COST;
  }
}

function reading(rows: number, rowCost: number): PlanCost {
  return { total: SEEK_COST + rows * rowCost, rowsRead: rows, reads: 1 };
}

function readsWholeKeys(plan: PhysicalPlan): boolean {
  if (plan.kind === 'filter' || plan.kind === 'project') return readsWholeKeys(plan.child);
  return plan.kind === 'scan' && hasWholeKeys(plan);
}

/** Whether the plan returns its first rows before it has read its last. */
function isStreaming(plan: PhysicalPlan): boolean {
  if (plan.kind === 'filter' || plan.kind === 'project' || plan.kind === 'limit') return isStreaming(plan.child);
  if (plan.kind === 'aggregate') return plan.isOrdered === true && isStreaming(plan.child);
  if (plan.kind === 'index-join') return plan.keepsOrder === true && isStreaming(plan.left);
  if (plan.kind === 'set-operation') return plan.operator === 'union' && plan.all && plan.children.every(isStreaming);
  return plan.kind === 'scan' || plan.kind === 'reader' || (plan.kind === 'apply' && isStreaming(plan.left));
}

function times({ total, rowsRead, reads }: PlanCost, factor: number): PlanCost {
  return { total: total * factor, rowsRead: rowsRead * factor, reads: reads * factor };
}

export function sumCosts(costs: readonly PlanCost[], own = 0): PlanCost {
  return costs.reduce(
    (all, { total, rowsRead, reads }) => ({
      total: all.total + total,
      rowsRead: all.rowsRead + rowsRead,
      reads: all.reads + reads,
    }),
    { total: own, rowsRead: 0, reads: 0 },
  );
}

const planned = new PhysicalCosts();
/** MySQL's EXPLAIN counts 0.1 for a row that is read in order. */
const MYSQL_UNITS = 0.1;

/** Returns the cost that EXPLAIN shows. */
export function shownCost(plan: PhysicalPlan): number {
  return planned.of(plan).total * MYSQL_UNITS;
}
