/** Rough times of the columnar operators in nanoseconds, from which a query decides whether more threads pay. */

import { outputRows } from '../../planning/optimizer/physical-cost.ts';
import type { PhysicalPlan, PhysicalScan } from '../../planning/plan/physical-plan.ts';

const SCAN_ROW_NS = 3;
const SCAN_STRING_NS = 10;
const COMPUTE_VALUE_NS = 2;
const PROBE_ROW_NS = 4;
const HASH_ROW_NS = 20;
const GROUP_ROW_NS = 6;
/** A new group or distinct value causes cache misses and makes its hash table grow. */
const NEW_GROUP_NS = 80;
const SORT_ROW_NS = 100;
/** A value is decoded, copied to another thread, and encoded again there. */
const SEND_NUMBER_NS = 150;
const SEND_STRING_NS = 1000;

/** Every thread tests every row of a table that is split by a hash. */
export const HASH_PARTITION_ROW_NS = 3.5;
/** Sending a plan to the threads, and compiling it there. */
export const PARALLEL_STARTUP_NS = 2_000_000;

export function scanCost({ columns, conditions }: PhysicalScan, tableRows: number): number {
  const readsText = conditions.length > 0 && columns.some(({ type }) => type.class === 'string');
  return tableRows * (readsText ? SCAN_STRING_NS : SCAN_ROW_NS + COMPUTE_VALUE_NS * conditions.length);
}

/** Returns the time of the plan's top operator, without that of its inputs. */
export function operatorCost(plan: PhysicalPlan): number {
  switch (plan.kind) {
    case 'filter':
      return outputRows(plan.child) * COMPUTE_VALUE_NS * plan.conditions.length;
    case 'project':
      return outputRows(plan.child) * COMPUTE_VALUE_NS * plan.expressions.filter(({ kind }) => kind === 'call').length;
    case 'hash-join':
      return outputRows(plan.left) * PROBE_ROW_NS + outputRows(plan.right) * HASH_ROW_NS;
    case 'aggregate': {
      const distinct = plan.aggregates.filter(({ descriptor }) => descriptor.distinct).length;
      const perRow = GROUP_ROW_NS + COMPUTE_VALUE_NS * plan.aggregates.length + HASH_ROW_NS * distinct;
      return outputRows(plan.child) * perRow + plan.estimatedRows * NEW_GROUP_NS;
    }
    case 'distinct':
      return outputRows(plan.child) * GROUP_ROW_NS + plan.estimatedRows * NEW_GROUP_NS;
    case 'top-n':
      return outputRows(plan.child) * PROBE_ROW_NS;
    case 'sort':
    case 'window':
      return outputRows(plan.child) * SORT_ROW_NS;
    default:
      return plan.estimatedRows * COMPUTE_VALUE_NS;
  }
}

/** Returns the time to pass the plan's rows from one thread to another. */
export function sendingCost(plan: PhysicalPlan): number {
  const perRow = plan.columns.reduce(
    (sum, { type }) => sum + (type.class === 'string' ? SEND_STRING_NS : SEND_NUMBER_NS),
    0,
  );
  return outputRows(plan) * perRow;
}
