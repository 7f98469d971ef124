/** Rough times of the columnar operators in nanoseconds, from which a query decides whether more threads pay. */

import { outputRows } from '../../planning/optimizer/physical-cost.ts';
import type { PhysicalPlan, PhysicalScan } from '../../planning/plan/physical-plan.ts';

const SCANNED_ROW = 3;
const SCANNED_TEXT = 10;
const COMPUTED_VALUE = 2;
const PROBED_ROW = 4;
const HASHED_ROW = 20;
const GROUPED_ROW = 6;
/** A new group or distinct value causes cache misses and makes its hash table grow. */
const NEW_GROUP = 80;
const SORTED_ROW = 100;
/** A value is decoded, copied to another thread, and encoded again there. */
const SENT_NUMBER = 150;
const SENT_TEXT = 1000;

/** Every thread tests every row of a table that is split by a hash. */
export const SPLIT_ROW = 3.5;
/** Sending a plan to the threads, and compiling it there. */
export const START = 2_000_000;

export function scanCost({ columns, conditions }: PhysicalScan, tableRows: number): number {
  const readsText = conditions.length > 0 && columns.some(({ type }) => type.class === 'string');
  return tableRows * (readsText ? SCANNED_TEXT : SCANNED_ROW + COMPUTED_VALUE * conditions.length);
}

/** Returns the time of the plan's top operator, without that of its inputs. */
export function operatorCost(plan: PhysicalPlan): number {
  switch (plan.kind) {
    case 'filter':
      return outputRows(plan.child) * COMPUTED_VALUE * plan.conditions.length;
    case 'project':
      return outputRows(plan.child) * COMPUTED_VALUE * plan.expressions.filter(({ kind }) => kind === 'call').length;
    case 'hash-join':
      return outputRows(plan.left) * PROBED_ROW + outputRows(plan.right) * HASHED_ROW;
    case 'aggregate': {
      const distinct = plan.aggregates.filter(({ descriptor }) => descriptor.distinct).length;
      const perRow = GROUPED_ROW + COMPUTED_VALUE * plan.aggregates.length + HASHED_ROW * distinct;
      return outputRows(plan.child) * perRow + plan.estimatedRows * NEW_GROUP;
    }
    case 'distinct':
      return outputRows(plan.child) * GROUPED_ROW + plan.estimatedRows * NEW_GROUP;
    case 'top-n':
      return outputRows(plan.child) * PROBED_ROW;
    case 'sort':
    case 'window':
      return outputRows(plan.child) * SORTED_ROW;
    default:
      return plan.estimatedRows * COMPUTED_VALUE;
  }
}

/** Returns the time to pass the plan's rows from one thread to another. */
export function sendingCost(plan: PhysicalPlan): number {
  const perRow = plan.columns.reduce((sum, { type }) => sum + (type.class === 'string' ? SENT_TEXT : SENT_NUMBER), 0);
  return outputRows(plan) * perRow;
}
