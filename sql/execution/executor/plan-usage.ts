/** Describes a plan in the terms of MySQL's monitoring: the indexes that it uses, and its scans, sorts and temporary tables. */

import { type IndexInfo, stableTableId, type TableInfo } from '../../../engine/index.ts';
import { isRestricted } from '../../planning/plan/key-ranges.ts';
import {
  hasDynamicRanges,
  type PhysicalPlan,
  type PhysicalScan,
  physicalChildren,
} from '../../planning/plan/physical-plan.ts';
import type { StatementCounter } from '../../statement/status-counters.ts';
import type { PlanUsage, ReadSource } from '../../statement/usage.ts';

/** Without `index`, the source is the clustered primary key. */
export function indexSource(table: TableInfo, index: IndexInfo | undefined): ReadSource {
  return { tableId: stableTableId(table), index: index?.name ?? 'PRIMARY' };
}

export function scanSource(scan: PhysicalScan): ReadSource {
  const usesIndex = scan.index !== undefined || scan.providesOrder === true || seeksKeys(scan);
  return usesIndex ? indexSource(scan.table, scan.index) : { tableId: stableTableId(scan.table), index: null };
}

function seeksKeys(scan: PhysicalScan): boolean {
  return scan.givenBy !== undefined || hasDynamicRanges(scan) || isRestricted(scan.ranges);
}

/** Returns whether MySQL would call the access `range`. An equality on a key's first parts is `ref`. */
function isRangeScan({ ranges: { points, low, high, condition } }: PhysicalScan): boolean {
  return (low ?? high ?? condition) !== undefined || points.some(({ values }) => values.length > 1);
}

/** Returns whether the operator keeps rows where MySQL uses an internal temporary table. */
function materializesRows(plan: PhysicalPlan): boolean {
  if (plan.kind === 'aggregate') return plan.groupBy.length > 0 && plan.isOrdered !== true;
  if (plan.kind === 'set-operation') return plan.operator !== 'union' || !plan.all;
  if (plan.kind === 'cte-scan') return plan.plan !== undefined;
  return plan.kind === 'distinct' || plan.kind === 'window';
}

/** `subqueries` run before the plan. Returns undefined if there is nothing to count. */
export function planUsageOf(
  root: PhysicalPlan | undefined,
  subqueries: readonly { readonly plan: PhysicalPlan }[],
): PlanUsage | undefined {
  const sources: ReadSource[] = [];
  const counters: StatementCounter[] = [];
  let seeks = 0;
  const visitScan = (scan: PhysicalScan, isJoined: boolean): void => {
    const accesses = scan.merged ?? (scan.candidates && [scan.candidates]);
    if (accesses === undefined) sources.push(scanSource(scan));
    else for (const { index } of accesses) sources.push(indexSource(scan.table, index));
    if (seeksKeys(scan)) seeks++;
    else counters.push(isJoined ? 'Select_full_join' : 'Select_scan');
    if (isRangeScan(scan)) counters.push('Select_range');
  };
  const visit = (plan: PhysicalPlan, isJoined: boolean): void => {
    if (plan.kind === 'scan') visitScan(plan, isJoined);
    else if (plan.kind === 'reader') visitScan(plan.scan, isJoined);
    else if (plan.kind === 'text-search') sources.push(indexSource(plan.table, plan.index));
    // MySQL 8.0 counts every sort as Sort_scan, also that of a range.
    else if (plan.kind === 'sort' || plan.kind === 'top-n') counters.push('Sort_scan');
    else if (materializesRows(plan)) counters.push('Created_tmp_tables');
    const joined = plan.kind === 'hash-join' || plan.kind === 'loop-join' ? plan.right : undefined;
    for (const child of physicalChildren(plan)) visit(child, isJoined || child === joined);
  };
  if (root !== undefined) visit(root, false);
  for (const { plan } of subqueries) visit(plan, false);
  return sources.length + counters.length === 0 ? undefined : { sources, seeks, counters };
}
