/**
 * COUNT(*) of a whole table. It uses the store's cached row count if there is one. Otherwise, it counts the rows and
 * reports the result to the store.
 */

import { LazyOperator, MappedBatches, type Operator, Values } from '../../../engine/index.ts';
import type { RecordCount } from '../../../tikv-lite/index.ts';
import type { PhysicalAggregate } from '../../planning/plan/physical-plan.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';

/** `counting` is the ordinary aggregation, which returns one row with the count. */
export function compileTableRowCount(plan: PhysicalAggregate, counting: OperatorFactory): OperatorFactory {
  const table = plan.countedTable;
  if (table === undefined) return counting;
  const output = plan.columns.map(({ type }) => type);
  const operatorFor = (context: ExecutionContext, count: RecordCount | undefined): Operator => {
    if (count === undefined) return counting(context);
    if (count.kind === 'asked')
      return new LazyOperator(output, () => count.answer.then((answer) => operatorFor(context, answer)));
    if (count.kind === 'wanted')
      return new MappedBatches(counting(context), (batch) => {
        if (batch !== null) count.tell(Number(batch.columns[0]!.values[0]));
        return batch;
      });
    return new Values(output, [output.map(() => count.records)]);
  };
  return (context) => operatorFor(context, context.reader.countRecords?.(table));
}
