/**
 * Chooses between a query's row store plan and its columnar plan. Hints and tidb_isolation_read_engines take
 * precedence. Otherwise, the plan with the lower cost is taken.
 */

import { flatMap, type Steps } from '../../base/index.ts';
import { sqlErrors, type TableInfo } from '../../engine/index.ts';
import { isTemporaryTable } from '../metadata/temporary-ids.ts';
import type { PreparedPlan, PreparedQuery } from '../planning/binder/prepare-query.ts';
import { COLUMNAR_QUERY_COST, ROW_EVAL_COST, remoteReadCost } from '../planning/optimizer/cost-units.ts';
import { outputRows, PhysicalCosts, PLAN_TIME_ESTIMATES, sumCosts } from '../planning/optimizer/physical-cost.ts';
import {
  hasColumnarScan,
  hasDynamicRanges,
  type PhysicalPlan,
  physicalChildren,
  usesVectorIndex,
} from '../planning/plan/physical-plan.ts';
import { needsColumnarReplica } from '../schema/catalog/columnar-replicas.ts';
import { historicalSnapshotOf } from '../schema/catalog/versions/past-schema.ts';

export interface AvailableReplicas {
  isReady(tableId: number): boolean;
}

export interface EngineChoiceInput {
  /** The plan for the row store. */
  readonly plan: PreparedQuery;
  readonly copies: AvailableReplicas;
  tableRows(tableId: number): number;
  /** Plans the same query on the columnar replicas that are ready. */
  overColumns(): Steps<PreparedQuery>;
}

/** Chooses for a session that allows both engines. */
export function* chooseEngine({ plan, copies, tableRows, overColumns }: EngineChoiceInput): Steps<PreparedQuery> {
  const plans = planAndSubqueries(plan);
  const hasReplica = flatMap(plans, tablesOf).some((table) => !isTemporaryTable(table) && copies.isReady(table.id));
  if (!hasReplica || plan.context.locksRows || plans.some(hasColumnarScan) || !mayGainFromReplicas(plan, tableRows))
    return plan;
  // These indexes also decide which rows are returned, or in which order.
  if (plans.some((one) => usesVectorIndex(one) || usesFullTextSearch(one))) return plan;
  const columnar = yield* overColumns();
  const isCheaper =
    planAndSubqueries(columnar).some(hasColumnarScan) && queryCost(columnar, tableRows) < queryCost(plan, tableRows);
  return isCheaper ? { ...columnar, rowStorePlan: plan } : plan;
}

/**
 * Chooses for the query of an INSERT, and returns its columnar plan if that is to be used. `prepare` plans it as a
 * query of its own.
 */
export function* chooseSourceEngine(
  onRowStore: PreparedPlan,
  hasReplica: (table: TableInfo) => boolean,
  target: { readonly dependsOnOrder: boolean },
  prepare: () => Steps<PreparedQuery>,
): Steps<PreparedQuery | undefined> {
  const plans = planAndSubqueries(onRowStore);
  const tables = flatMap(plans, tablesOf);
  if (!tables.some(hasReplica) || tables.some((table) => historicalSnapshotOf(table) !== undefined)) return undefined;
  if (plans.some((one) => usesVectorIndex(one) || usesFullTextSearch(one))) return undefined;
  const query = yield* prepare();
  if (query.context.locksRows || !planAndSubqueries(query).some(hasColumnarScan)) return undefined;
  // Applications expect a copy to be written in the order of the source's key. Replicas return recent changes last.
  const isChosenByCost = query.rowStorePlan !== undefined;
  return (isChosenByCost || target.dependsOnOrder) && copiesRows(query.plan) ? undefined : query;
}

/** Returns whether the plan returns rows of tables in the order in which it reads them. */
function copiesRows(plan: PhysicalPlan): boolean {
  if (plan.kind === 'scan') return true;
  if (plan.kind === 'apply') return copiesRows(plan.left);
  const keepsRows = ['project', 'filter', 'limit', 'set-operation'].includes(plan.kind);
  return keepsRows && physicalChildren(plan).some(copiesRows);
}

/** Returns false if the plan costs less than any query on columnar replicas does. */
export function mayGainFromReplicas(plan: PreparedPlan, tableRows: EngineChoiceInput['tableRows']): boolean {
  return queryCost(plan, tableRows) > COLUMNAR_QUERY_COST;
}

function queryCost(query: PreparedPlan, tableRows: EngineChoiceInput['tableRows']): number {
  const plans = planAndSubqueries(query);
  const costs = new PhysicalCosts({ ...PLAN_TIME_ESTIMATES, scannedRows: (scan) => rowsRead(scan, tableRows) });
  const cost = sumCosts(plans.map((plan) => costs.of(plan)));
  if (!plans.some(hasColumnarScan)) return cost.total + cost.pushedDown;
  const decoding = outputRows(query.plan) * ROW_EVAL_COST;
  return COLUMNAR_QUERY_COST + cost.total + decoding + remoteReadCost(cost.rowsRead, cost.reads);
}

/** Throws error 1815 if the plan reads the row store. */
export function requireColumnarPlan(plan: PreparedPlan, copies: AvailableReplicas): void {
  const tables = planAndSubqueries(plan)
    .flatMap(rowStoreTables)
    .filter((table) => !isTemporaryTable(table));
  const missing = tables.find(({ id }) => !copies.isReady(id));
  if (missing !== undefined)
    throw sqlErrors.noColumnarAccess(`table '${missing.name}' has no available columnar replica`);
  const [locked] = tables;
  if (locked !== undefined) throw sqlErrors.noColumnarAccess(`the query locks rows of table '${locked.name}'`);
}

/**
 * Returns whether the query scans a replica for each outer row. On columnar nodes, each scan would be a
 * remote call.
 */
export function scansReplicaPerOuterRow(plan: PreparedPlan): boolean {
  const repeats = (step: PhysicalPlan): boolean =>
    (step.kind === 'apply' && step.isRepeated && hasColumnarScan(step.right)) || physicalChildren(step).some(repeats);
  return planAndSubqueries(plan).some(repeats);
}

/** Estimates how many rows the query reads from the row store. */
export function rowsOf(plan: PreparedPlan, tableRows: (tableId: number) => number): number {
  return planAndSubqueries(plan).reduce((sum, each) => sum + rowsRead(each, tableRows), 0);
}

/** Returns whether any table of the query is declared to have a columnar replica. */
export function declaresColumnar(plan: PreparedPlan): boolean {
  return planAndSubqueries(plan).some((each) => tablesOf(each).some((table) => needsColumnarReplica(table)));
}

function planAndSubqueries({ plan, initial }: PreparedPlan): readonly PhysicalPlan[] {
  return [plan, ...initial.map((subquery) => subquery.plan)];
}

function tablesOf(plan: PhysicalPlan): readonly TableInfo[] {
  if (plan.kind === 'scan' || plan.kind === 'point-get') return [plan.table];
  return plan.kind === 'reader' ? [plan.scan.table] : flatMap(physicalChildren(plan), tablesOf);
}

function rowStoreTables(plan: PhysicalPlan): readonly TableInfo[] {
  if (plan.kind === 'scan' && plan.isColumnar === true) return [];
  const children = physicalChildren(plan);
  return children.length === 0 ? tablesOf(plan) : children.flatMap(rowStoreTables);
}

function usesFullTextSearch(plan: PhysicalPlan): boolean {
  return plan.kind === 'text-search' || physicalChildren(plan).some(usesFullTextSearch);
}

function rowsRead(plan: PhysicalPlan, tableRows: (tableId: number) => number): number {
  switch (plan.kind) {
    case 'scan': {
      const { points, low, high, condition } = plan.ranges;
      const isWhole = points.length === 0 && low === undefined && high === undefined && condition === undefined;
      return isWhole && !hasDynamicRanges(plan)
        ? Math.max(plan.estimatedRows, tableRows(plan.table.id))
        : plan.estimatedRows;
    }
    case 'reader':
      return rowsRead(plan.scan, tableRows);
    case 'index-join':
      return rowsRead(plan.left, tableRows) + plan.left.estimatedRows + plan.estimatedRows;
    case 'apply': {
      const times = plan.isRepeated ? plan.left.estimatedRows : 1;
      return rowsRead(plan.left, tableRows) + times * rowsRead(plan.right, tableRows);
    }
    case 'loop-join': {
      const pairs = plan.left.estimatedRows * plan.right.estimatedRows;
      return rowsRead(plan.left, tableRows) + rowsRead(plan.right, tableRows) + pairs;
    }
    case 'limit':
      return Math.min(plan.estimatedRows * 2, rowsRead(plan.child, tableRows));
    default:
      return physicalChildren(plan).reduce((sum, child) => sum + rowsRead(child, tableRows), 0);
  }
}
