/** Estimates how much of the server's CPU time would be saved by running a query in a child process. */

import type { Datum, Expression } from '../../engine/index.ts';
import type { PreparedPlan } from '../planning/binder/prepare-query.ts';
import { MICROS_PER_UNIT, PROXIED_READ_COST, ROW_TRANSFER_COST } from '../planning/optimizer/cost-units.ts';
import { PhysicalCosts, sumCosts } from '../planning/optimizer/physical-cost.ts';
import { isRestricted } from '../planning/plan/key-ranges.ts';
import { hasDynamicRanges } from '../planning/plan/physical-plan.ts';
import { MAX_SCAN_PAGE_ENTRIES } from './limits.ts';

/** Returns the current row count of a table. Cached plans outlive the counts that they were made with. */
export type TableRowCountLookup = (tableId: number) => number;

/** A query moves only if its lookups and the relaying of its reads cost the server less than this share of running it. */
const MAX_READ_PROXY_COST_RATIO = 0.75;

/** The weights of plans whose cost depends on neither parameters nor table sizes, like most frequent queries. */
const constantPlanCostCache = new WeakMap<PreparedPlan, number>();

/** Returns the plan's CPU time in microseconds, or 0 if relaying its reads would take nearly as long. */
export function offloadableCpuMicros(
  prepared: PreparedPlan,
  parameters: readonly Datum[],
  tableRows: TableRowCountLookup,
): number {
  const known = constantPlanCostCache.get(prepared);
  if (known !== undefined) return known;
  let isFixed = true;
  const numberOf = (expression: Expression): number => {
    if (expression.kind === 'constant') return Number(expression.value);
    if (expression.kind !== 'parameter') return Number.POSITIVE_INFINITY;
    isFixed = false;
    return Number(parameters[expression.index] ?? 0);
  };
  const costs = new PhysicalCosts({
    scannedRows: (scan) => {
      if (isRestricted(scan.ranges) || hasDynamicRanges(scan)) return scan.estimatedRows;
      isFixed = false;
      return Math.max(tableRows(scan.table.id), scan.estimatedRows);
    },
    limitedRows: ({ count, offset }) => numberOf(count) + (offset === undefined ? 0 : numberOf(offset)),
  });
  const { total, rowsRead, reads, lookups } = sumCosts(
    [prepared, ...prepared.initial].map(({ plan }) => costs.of(plan)),
  );
  const relayed = rowsRead * ROW_TRANSFER_COST + (reads + rowsRead / MAX_SCAN_PAGE_ENTRIES) * PROXIED_READ_COST;
  const weight = lookups + relayed > total * MAX_READ_PROXY_COST_RATIO ? 0 : total * MICROS_PER_UNIT;
  if (isFixed) constantPlanCostCache.set(prepared, weight);
  return weight;
}
