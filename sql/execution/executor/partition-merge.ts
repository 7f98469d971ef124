/** An ordered scan of a partitioned table. Each partition has a scan of its own, and their rows are merged. */

import { defined, memoized } from '../../../base/index.ts';
import { type ColumnExpression, type Operator, OrderedMerge } from '../../../engine/index.ts';
import { PageSizer } from '../../../tikv-lite/index.ts';
import type { SortItem } from '../../planning/plan/logical-plan.ts';
import type { PhysicalScan } from '../../planning/plan/physical-plan.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { compilePartitionPruner } from './partition-pruning.ts';

/** The merge holds a page of each partition, so they share this size. */
const MERGE_BYTES = 8 << 20;

type PartitionScan = (context: ExecutionContext, bound: undefined, pageSizer: PageSizer) => Operator;

export function compilePartitionMerge(
  plan: PhysicalScan,
  order: readonly SortItem[],
  compile: (scan: PhysicalScan) => PartitionScan,
): OperatorFactory {
  const chosen = compilePartitionPruner(plan.table, defined(plan.partitions, 'a merge reads a partitioned table'));
  const output = plan.columns.map(({ type }) => type);
  const keys = order.map(({ expression, descending }) => {
    const { index, type } = expression as ColumnExpression;
    return { column: index, type, descending };
  });
  // Pruning leaves few of the partitions, so their scans are compiled on first use.
  const scans = new Map<number, PartitionScan>();
  const scanOf = (partition: number): PartitionScan => {
    const partitions = { named: [partition], condition: undefined, subcondition: undefined };
    return compile({ ...plan, partitions, partitionOrder: undefined });
  };
  return (context) => {
    const partitions = chosen(context.evaluation);
    const pageSizer = new PageSizer(MERGE_BYTES / partitions.length);
    const inputs = partitions.map((partition) => memoized(scans, partition, scanOf)(context, undefined, pageSizer));
    return new OrderedMerge(inputs, output, keys);
  };
}
