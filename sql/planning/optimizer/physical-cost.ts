/** Adds up the cost of a finished physical plan, in the units of `cost-units.ts`. */

import { memoized } from '../../../base/index.ts';
import type { Expression } from '../../../engine/index.ts';
import {
  type PhysicalHashJoin,
  type PhysicalLimit,
  type PhysicalPlan,
  type PhysicalReader,
  type PhysicalScan,
  physicalChildren,
} from '../plan/physical-plan.ts';
import { PlanningCache } from '../plan/planning-cache.ts';
import { isUniqueKeyLookup } from './access-path.ts';
import {
  APPLY_ROW_COST,
  COLUMNAR_COST_FACTOR,
  COLUMNAR_ROW_COST,
  COLUMNAR_SCAN_START_COST,
  HASH_BUILD_COST,
  HASH_PROBE_COST,
  hashJoinCost,
  JOIN_OUTPUT_COST,
  JSON_OR_SPATIAL_FILTER_COST,
  PAIR_COMPARE_COST,
  ROW_BUFFER_COST,
  ROW_EVAL_COST,
  ROW_TRANSFER_COST,
  SEEK_COST,
  SUBPLAN_START_COST,
  scannedRowCost,
  sortCost,
} from './cost-units.ts';
import { spatialRelation } from './spatial-conditions.ts';

export interface PlanCost {
  readonly total: number;
  /** The work of the stores' coprocessors, which is not part of `total`. */
  readonly pushedDown: number;
  /** The rows that the plan reads from the row store, and the number of scans and point reads that it starts for them. */
  readonly rowsRead: number;
  readonly reads: number;
  /** The part of `total` that index joins spend on looking up rows. */
  readonly lookups: number;
}

/** What an execution knows better than the optimizer did when it made the plan. */
export interface RuntimeRowEstimates {
  scannedRows(scan: PhysicalScan): number;
  /** The number of rows that the LIMIT consumes, including its offset. */
  limitedRows(limit: PhysicalLimit): number;
}

export const PLAN_TIME_ESTIMATES: RuntimeRowEstimates = {
  scannedRows: ({ estimatedRows }) => estimatedRows,
  limitedRows: ({ consumedRows, estimatedRows }) => consumedRows ?? estimatedRows,
};

type CostCache = Pick<PlanningCache<PhysicalPlan, PlanCost>, 'get' | 'set'>;

export class PhysicalCosts {
  readonly #estimates: RuntimeRowEstimates;
  readonly #cache: CostCache;

  constructor(estimates: RuntimeRowEstimates = PLAN_TIME_ESTIMATES, cache: CostCache = new Map()) {
    this.#estimates = estimates;
    this.#cache = cache;
  }

  of(plan: PhysicalPlan): PlanCost {
    let cost = this.#cache.get(plan);
    if (cost === undefined) {
      cost = this.#computeCost(plan);
      this.#cache.set(plan, cost);
    }
    return cost;
  }

  #computeCost(plan: PhysicalPlan): PlanCost {
    switch (plan.kind) {
      case 'point-get':
        return rowReadCost(1, 1);
      case 'scan': {
        const rows = this.#estimates.scannedRows(plan);
        const testing = jsonOrSpatialFilterCost(plan, rows);
        if (plan.isColumnar === true)
          return sumCosts([], COLUMNAR_SCAN_START_COST + rows * COLUMNAR_ROW_COST + testing);
        return sumCosts([rowReadCost(rows, scannedRowCost(plan.index, plan.covering))], testing);
      }
      case 'reader':
        return {
          ...rowReadCost(plan.estimatedRows, ROW_TRANSFER_COST),
          pushedDown: this.of(plan.scan).total * scanFractionUntilLimit(plan),
        };
      case 'apply': {
        const runs = plan.isRepeated ? outputRows(plan.left) : 1;
        const own = runs * (plan.right.kind === 'point-get' ? APPLY_ROW_COST : SUBPLAN_START_COST);
        return sumCosts([this.of(plan.left), scaleCost(this.of(plan.right), runs)], own);
      }
      case 'index-join': {
        const probes = outputRows(plan.left);
        const lookups = scaleCost(this.of(plan.right), probes);
        // Unique keys are fetched in batches instead of with one scan each.
        const isBatched = readsByFullKey(plan.right);
        const reads = isBatched ? 1 : lookups.reads;
        const joining =
          probes * (isBatched ? HASH_PROBE_COST : APPLY_ROW_COST) +
          lookups.rowsRead * HASH_BUILD_COST +
          plan.estimatedRows * JOIN_OUTPUT_COST;
        return sumCosts([this.of(plan.left), { ...lookups, reads, lookups: lookups.total }], joining);
      }
      case 'cte-scan':
        return sumCosts(plan.plan === undefined ? [] : [this.of(plan.plan)]);
      case 'limit': {
        const share = isStreaming(plan.child)
          ? this.#estimates.limitedRows(plan) / Math.max(1, outputRows(plan.child))
          : 1;
        const cost = scaleCost(this.of(plan.child), Math.min(1, share));
        // Stopping early does not save the start of the scan.
        const total = Math.max(cost.total, runsOnColumnarEngine(plan) ? COLUMNAR_SCAN_START_COST : 0);
        return { ...cost, total, reads: Math.ceil(cost.reads) };
      }
      default:
        return sumCosts(
          physicalChildren(plan).map((child) => this.of(child)),
          operatorCost(plan) * (runsOnColumnarEngine(plan) ? COLUMNAR_COST_FACTOR : 1),
        );
    }
  }
}

/** Returns the estimated number of rows that the plan returns. */
export function outputRows(plan: PhysicalPlan): number {
  // The estimates of these operators do not include the conditions of a scan below them.
  if (plan.kind === 'project' || plan.kind === 'sort' || plan.kind === 'window') return outputRows(plan.child);
  return plan.kind === 'scan' ? (plan.passingRows ?? plan.estimatedRows) : plan.estimatedRows;
}

/** Other conditions are assumed to be tested first, and to leave few further rows. */
function jsonOrSpatialFilterCost(scan: PhysicalScan, rows: number): number {
  if (!scan.conditions.some(readsJsonOrSpatial)) return 0;
  return (scan.conditions.every(readsJsonOrSpatial) ? rows : outputRows(scan)) * JSON_OR_SPATIAL_FILTER_COST;
}

function readsJsonOrSpatial(expression: Expression): boolean {
  if (expression.kind !== 'call') return expression.kind === 'column' && expression.type.class === 'json';
  return spatialRelation(expression) !== undefined || expression.args.some(readsJsonOrSpatial);
}

/** Returns the share of a scan that the stores read before a pushed-down LIMIT stops them. */
function scanFractionUntilLimit({ dag, lookup, scan, estimatedRows }: PhysicalReader): number {
  const stopsEarly = lookup?.limit !== undefined || dag.executors.some(({ kind }) => kind === 'limit');
  return stopsEarly ? Math.min(1, estimatedRows / Math.max(1, outputRows(scan))) : 1;
}

const columnarPlans = new PlanningCache<PhysicalPlan, boolean>();

/** Returns whether the operator belongs to a pipeline that starts at a columnar replica. */
function runsOnColumnarEngine(plan: PhysicalPlan): boolean {
  if (plan.kind === 'scan') return plan.isColumnar === true;
  if (plan.kind === 'apply' || plan.kind === 'index-join' || plan.kind === 'recursive-cte') return false;
  return memoized(columnarPlans, plan, () => physicalChildren(plan).some(runsOnColumnarEngine));
}

/** The cost of an operator without that of its inputs. */
function operatorCost(plan: PhysicalPlan): number {
  const rows = physicalChildren(plan).reduce((all, child) => all + outputRows(child), 0);
  switch (plan.kind) {
    case 'hash-join':
      return hashJoinCost(outputRows(plan.right), probingRows(plan)) + plan.estimatedRows * JOIN_OUTPUT_COST;
    case 'loop-join':
      return outputRows(plan.left) * outputRows(plan.right) * PAIR_COMPARE_COST + plan.estimatedRows * JOIN_OUTPUT_COST;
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
      return Math.max(rows, outputRows(plan)) * ROW_EVAL_COST;
  }
}

/** In the columnar engine, the keys of the build side drop the rows without a match during their scan. */
function probingRows({ type, left, estimatedRows }: PhysicalHashJoin): number {
  const isFiltered = (type === 'inner' || type === 'semi') && runsOnColumnarEngine(left);
  return isFiltered ? Math.min(outputRows(left), estimatedRows) : outputRows(left);
}

function rowReadCost(rows: number, rowCost: number): PlanCost {
  return { total: SEEK_COST + rows * rowCost, pushedDown: 0, rowsRead: rows, reads: 1, lookups: 0 };
}

function readsByFullKey(plan: PhysicalPlan): boolean {
  if (plan.kind === 'filter' || plan.kind === 'project') return readsByFullKey(plan.child);
  return plan.kind === 'scan' && isUniqueKeyLookup(plan);
}

/** Whether the plan returns its first rows before it has read its last. */
function isStreaming(plan: PhysicalPlan): boolean {
  if (plan.kind === 'filter' || plan.kind === 'project' || plan.kind === 'limit') return isStreaming(plan.child);
  if (plan.kind === 'aggregate') return plan.isOrdered === true && isStreaming(plan.child);
  if (plan.kind === 'index-join') return plan.keepsOrder === true && isStreaming(plan.left);
  if (plan.kind === 'set-operation') return plan.operator === 'union' && plan.all && plan.children.every(isStreaming);
  return plan.kind === 'scan' || plan.kind === 'reader' || (plan.kind === 'apply' && isStreaming(plan.left));
}

function scaleCost({ total, pushedDown, rowsRead, reads, lookups }: PlanCost, factor: number): PlanCost {
  return {
    total: total * factor,
    pushedDown: pushedDown * factor,
    rowsRead: rowsRead * factor,
    reads: reads * factor,
    lookups: lookups * factor,
  };
}

export function sumCosts(costs: readonly PlanCost[], own = 0): PlanCost {
  return costs.reduce(
    (all, { total, pushedDown, rowsRead, reads, lookups }) => ({
      total: all.total + total,
      pushedDown: all.pushedDown + pushedDown,
      rowsRead: all.rowsRead + rowsRead,
      reads: all.reads + reads,
      lookups: all.lookups + lookups,
    }),
    { total: own, pushedDown: 0, rowsRead: 0, reads: 0, lookups: 0 },
  );
}

const planTimeCosts = new PhysicalCosts(PLAN_TIME_ESTIMATES, new PlanningCache());
/** MySQL's EXPLAIN counts 0.1 for a row that is read in order. */
const MYSQL_COST_SCALE = 0.1;

/** Returns the cost that EXPLAIN shows. */
export function explainCost(plan: PhysicalPlan): number {
  return planTimeCosts.of(plan).total * MYSQL_COST_SCALE;
}
