/** An ordered scan of a partitioned table. Each partition has a scan of its own, and their rows are merged. */

import { defined, memoized } from '../../../base/index.ts';
import { type ColumnExpression, OrderedMerge } from '../../../engine/index.ts';
import type { SortItem } from '../../planning/plan/logical-plan.ts';
import type { PhysicalScan } from '../../planning/plan/physical-plan.ts';
import type { OperatorFactory } from './execution-context.ts';
import { compilePartitionPruner } from './partition-pruning.ts';

export function compilePartitionMerge(
  plan: PhysicalScan,
  order: readonly SortItem[],
  compile: (scan: PhysicalScan) => OperatorFactory,
): OperatorFactory {
  const chosen = compilePartitionPruner(plan.table, defined(plan.partitions, 'a merge reads a partitioned table'));
  const output = plan.columns.map(({ type }) => type);
  const keys = order.map(({ expression, descending }) => {
    const { index, type } = expression as ColumnExpression;
    return { column: index, type, descending };
  });
  // Pruning leaves few of the partitions, so their scans are compiled on first use.
  const scans = new Map<number, OperatorFactory>();
  const scanOf = (partition: number): OperatorFactory => {
    const partitions = { named: [partition], condition: undefined, subcondition: undefined };
    return compile({ ...plan, partitions, partitionOrder: undefined });
  };
  return (context) => {
    const inputs = chosen(context.evaluation).map((partition) => memoized(scans, partition, scanOf)(context));
    return new OrderedMerge(inputs, output, keys);
  };
}
