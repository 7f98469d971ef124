/** Gives a table and its partitions new, empty key ranges. */

import type { TableId } from '../../../base/index.ts';
import type { PartitioningInfo, PartitionPart, TableInfo } from '../../../engine/index.ts';

export function withNewPhysicalIds(table: TableInfo, id: number, nextId: () => number): TableInfo {
  const { partitioning } = table;
  const moved: TableInfo = { ...table, id: id as TableId };
  return partitioning === undefined ? moved : { ...moved, partitioning: emptyPartitions(partitioning, nextId) };
}

export function emptyPartitions(
  { leftovers: _, ...partitioning }: PartitioningInfo,
  nextId: () => number,
): PartitioningInfo {
  const empty = <P extends PartitionPart>(part: P): P => ({ ...part, id: nextId() as TableId });
  return {
    ...partitioning,
    partitions: partitioning.partitions.map((partition) => ({
      ...empty(partition),
      subpartitions: partition.subpartitions.map(empty),
    })),
  };
}
