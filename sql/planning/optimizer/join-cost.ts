/** The cost of one join step, excluding its left input, with the method that `physical-join.ts` would choose. */

import type { Join } from '../plan/logical-plan.ts';
import { estimateRows } from './cardinality.ts';
import { readCost } from './cost.ts';
import { hashJoinCost, JOIN_OUTPUT_COST } from './cost-units.ts';

export type JoinStep = Pick<Join, 'left' | 'right' | 'type' | 'conditions'>;

/** `rows` is the join's output size, and `lookupCost` is the cost of an index lookup per left row. */
export function stepCost({ left, right, type }: JoinStep, rows: number, lookupCost: number): number {
  const [asking, kept] = [estimateRows(left), estimateRows(right)];
  const hashed = readCost(right) + hashJoinCost(type === 'inner' ? Math.min(asking, kept) : kept, asking);
  return Math.min(hashed, asking * lookupCost) + rows * JOIN_OUTPUT_COST;
}
