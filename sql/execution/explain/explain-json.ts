/**
 * EXPLAIN FORMAT=JSON, in the version 1 format of MySQL 8.0, which visualization tools read. Operators without a MySQL
 * equivalent are omitted, and only their children appear.
 */

import { printExpression } from '../../../engine/index.ts';
import { explainCost } from '../../planning/optimizer/physical-cost.ts';
import { type PhysicalPlan, type PhysicalScan, physicalChildren } from '../../planning/plan/physical-plan.ts';
import { accessType } from './explain-table.ts';

type JsonValue = string | number | boolean | readonly JsonValue[] | JsonObject;
interface JsonObject {
  readonly [name: string]: JsonValue;
}

/** Returns the JSON document for a statement's plan and its initial subqueries. */
export function explainJson(plan: PhysicalPlan | undefined, subqueries: readonly PhysicalPlan[]): string {
  const computedFirst = subqueries.map((subquery, i) => subqueryJson(subquery, i + 2));
  const block = { ...queryBlock(plan, 1), ...(subqueries.length > 0 && { optimized_away_subqueries: computedFirst }) };
  return JSON.stringify({ query_block: block }, undefined, 2);
}

function queryBlock(plan: PhysicalPlan | undefined, id: number): JsonObject {
  if (plan === undefined) return { select_id: id };
  return { select_id: id, cost_info: { query_cost: explainCost(plan).toFixed(2) }, ...planNodeJson(plan) };
}

function subqueryJson(plan: PhysicalPlan, id: number): JsonObject {
  return { dependent: false, cacheable: true, query_block: queryBlock(plan, id) };
}

function planNodeJson(plan: PhysicalPlan): JsonObject {
  switch (plan.kind) {
    case 'scan':
      return { table: tableAccessJson(plan, accessType(plan), plan) };
    case 'reader':
      return {
        table: tableAccessJson(plan.scan, accessType(plan.scan), { ...plan.scan, passingRows: plan.estimatedRows }),
      };
    case 'point-get':
      return { table: tableAccessJson(plan, 'const', plan) };
    case 'virtual-scan':
    case 'json-table':
      return { table: { table_name: plan.alias, access_type: 'ALL' } };
    case 'cte-scan':
      return { table: materializedTableJson(plan.alias, plan.plan) };
    case 'values':
    case 'stored-call':
    case 'text-search':
      return { message: 'No tables used' };
    case 'hash-join':
    case 'loop-join':
    case 'index-join':
    case 'apply':
      return { nested_loop: joinedTablesJson(plan, plan.kind === 'hash-join') };
    case 'sort':
    case 'top-n':
      return { ordering_operation: { using_filesort: true, ...planNodeJson(plan.child) } };
    case 'aggregate':
    case 'distinct': {
      const step = { using_temporary_table: true, using_filesort: false, ...planNodeJson(plan.child) };
      return plan.kind === 'aggregate' ? { grouping_operation: step } : { duplicates_removal: step };
    }
    case 'window':
      return { windowing: planNodeJson(plan.child) };
    case 'set-operation':
      return { union_result: unionResult(plan.children, !plan.all) };
    case 'recursive-cte':
      return { union_result: unionResult([plan.seed, plan.step], plan.distinct) };
    default:
      return planNodeJson(plan.child);
  }
}

type TableAccess = Pick<PhysicalScan, 'alias' | 'table' | 'index' | 'offsets' | 'conditions'>;

type RowCounts = Pick<PhysicalScan, 'estimatedRows' | 'passingRows'>;

function tableAccessJson(access: TableAccess, type: string, { estimatedRows, passingRows }: RowCounts): JsonObject {
  const rows = Math.max(1, estimatedRows);
  const passing = Math.min(rows, Math.max(1, passingRows ?? rows));
  const { table, index, offsets, conditions } = access;
  const key = index ?? (type === 'ALL' ? undefined : table.indexes.find((candidate) => candidate.primary));
  const names = (positions: readonly number[]): string[] =>
    positions.flatMap((offset) => table.columns[offset]?.name ?? []);
  return {
    table_name: access.alias,
    access_type: type,
    ...(key && { key: key.name, used_key_parts: names(key.columns.map((part) => part.columnOffset)) }),
    rows_examined_per_scan: Math.ceil(rows),
    rows_produced_per_join: Math.ceil(passing),
    filtered: ((100 * passing) / rows).toFixed(2),
    used_columns: names(offsets),
    ...(conditions.length > 0 && { attached_condition: conditions.map((each) => printExpression(each)).join(' and ') }),
  };
}

function materializedTableJson(name: string, plan: PhysicalPlan | undefined): JsonObject {
  const own = { table_name: name, access_type: 'ALL' };
  if (plan === undefined) return own;
  const materialization = { using_temporary_table: true, ...subqueryJson(plan, 2) };
  return { ...own, materialized_from_subquery: materialization };
}

/** Returns the tables of a join in read order. An input that is more than a table keeps its own structure. */
function joinedTablesJson(plan: PhysicalPlan, isHash: boolean): readonly JsonValue[] {
  return physicalChildren(plan).flatMap((child, i): readonly JsonValue[] => {
    const step = planNodeJson(child);
    const { nested_loop: tables, table } = step;
    if (Array.isArray(tables)) return tables as readonly JsonValue[];
    if (i === 0 || !isHash || typeof table !== 'object') return [step];
    return [{ table: { ...(table as JsonObject), using_join_buffer: 'hash join' } }];
  });
}

function unionResult(plans: readonly PhysicalPlan[], isDistinct: boolean): JsonObject {
  return { using_temporary_table: isDistinct, query_specifications: plans.map((plan, i) => subqueryJson(plan, i + 1)) };
}
