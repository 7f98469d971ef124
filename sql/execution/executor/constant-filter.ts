/** A filter whose conditions do not depend on the row. If they reject all rows, its input is never started. */

import { type Batch, compileConjunction, Values } from '../../../engine/index.ts';
import type { PhysicalFilter } from '../../planning/plan/physical-plan.ts';
import type { OperatorFactory } from './execution-context.ts';

const ONE_ROW: Batch = { length: 1, columns: [] };

export function compileConstantFilter(
  { conditions, columns }: PhysicalFilter,
  input: OperatorFactory,
): OperatorFactory {
  const predicate = compileConjunction(conditions);
  const output = columns.map(({ type }) => type);
  return (context) =>
    predicate.select(ONE_ROW, context.evaluation).length > 0 ? input(context) : new Values(output, []);
}
