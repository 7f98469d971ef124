/**
 * Chooses between a query's row store plan and its columnar plan. Hints and tidb_isolation_read_engines take
 * precedence. Otherwise, columnar replicas are used if all tables have one and the query reads many rows.
 */

import { sqlErrors, type TableInfo } from '../../engine/index.ts';
import type { PreparedPlan } from '../planning/binder/prepare-query.ts';
import { findsRecords, type PhysicalPlan, physicalChildren, usesVectorIndex } from '../planning/plan/physical-plan.ts';
import { needsColumnarReplica } from '../schema/catalog/columnar-replicas.ts';
import { isTemporaryTable } from '../schema/catalog/temporary-ids.ts';
import { MIN_COLUMNAR_ROWS } from './limits.ts';

export interface AvailableReplicas {
  isReady(tableId: number): boolean;
}

export interface Choice<Plan extends PreparedPlan> {
  /** The plan for the row store. */
  readonly plan: Plan;
  readonly copies: AvailableReplicas;
  tableRows(tableId: number): number;
  /** Plans the same query on columnar replicas. */
  overColumns(): Plan;
}

/** Chooses for a session that allows both engines. */
export function chooseEngine<Plan extends PreparedPlan>(choice: Choice<Plan>): Plan {
  const { plan, copies } = choice;
  const plans = plansOf(plan);
  if (plans.some(usesVectorIndex)) return plan;
  const tables = plans.flatMap(tablesOf).filter((table) => !isTemporaryTable(table));
  if (tables.length === 0 || tables.some(({ id }) => !copies.isReady(id)) || plans.some(isColumnar)) return plan;
  return rowsOf(plan, choice.tableRows) < MIN_COLUMNAR_ROWS ? plan : choice.overColumns();
}

/** Throws error 1815 if the plan reads the row store. */
export function requireColumns(plan: PreparedPlan, copies: AvailableReplicas): void {
  const tables = plansOf(plan)
    .flatMap(rowStoreTables)
    .filter((table) => !isTemporaryTable(table));
  const missing = tables.find(({ id }) => !copies.isReady(id));
  if (missing !== undefined)
    throw sqlErrors.noColumnarAccess(`table '${missing.name}' has no available columnar replica`);
  const [locked] = tables;
  if (locked !== undefined) throw sqlErrors.noColumnarAccess(`the query locks rows of table '${locked.name}'`);
}

/**
 * Returns whether the query re-executes a subplan for each outer row. On columnar nodes, each execution would be a
 * remote call.
 */
export function repeatsParts(plan: PreparedPlan): boolean {
  const repeats = (step: PhysicalPlan): boolean =>
    (step.kind === 'apply' && step.isRepeated) || physicalChildren(step).some(repeats);
  return plansOf(plan).some(repeats);
}

/** Estimates how many rows the query reads from the row store. */
export function rowsOf(plan: PreparedPlan, tableRows: (tableId: number) => number): number {
  return plansOf(plan).reduce((sum, each) => sum + rowsRead(each, tableRows), 0);
}

/** Returns whether any table of the query is declared to have a columnar replica. */
export function declaresColumnar(plan: PreparedPlan): boolean {
  return plansOf(plan).some((each) => tablesOf(each).some((table) => needsColumnarReplica(table)));
}

function plansOf({ plan, initial }: PreparedPlan): readonly PhysicalPlan[] {
  return [plan, ...initial.map((subquery) => subquery.plan)];
}

function tablesOf(plan: PhysicalPlan): readonly TableInfo[] {
  if (plan.kind === 'scan' || plan.kind === 'point-get') return [plan.table];
  return plan.kind === 'reader' ? [plan.scan.table] : physicalChildren(plan).flatMap(tablesOf);
}

function rowStoreTables(plan: PhysicalPlan): readonly TableInfo[] {
  if (plan.kind === 'scan' && plan.isColumnar === true) return [];
  const children = physicalChildren(plan);
  return children.length === 0 ? tablesOf(plan) : children.flatMap(rowStoreTables);
}

/** Returns whether a hint has already made a scan columnar. */
function isColumnar(plan: PhysicalPlan): boolean {
  return plan.kind === 'scan' ? plan.isColumnar === true : physicalChildren(plan).some(isColumnar);
}

function rowsRead(plan: PhysicalPlan, tableRows: (tableId: number) => number): number {
  switch (plan.kind) {
    case 'scan': {
      const { points, low, high, condition } = plan.ranges;
      const isWhole = points.length === 0 && low === undefined && high === undefined && condition === undefined;
      return isWhole && !findsRecords(plan)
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
