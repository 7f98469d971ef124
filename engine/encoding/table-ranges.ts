/**
 * The key ranges of a table. Its data is stored under the table id or, if it is partitioned, under the ids of its
 * partitions. Only the global indexes of a partitioned table are stored under the table id.
 */

import type { Key, KeyRange, TableId } from '../../base/index.ts';
import { partitionLeaves } from '../schema/partitioning.ts';
import { type IndexInfo, isGlobalIndex, type TableInfo } from '../schema/schema.ts';
import { indexRange, recordRange, tablePrefix, tableRange } from './table-keys.ts';

type TableWithPartitions = Pick<TableInfo, 'id' | 'partitioning'>;
type TableWithIndexes = TableWithPartitions & Pick<TableInfo, 'indexes'>;

/** Returns the physical table ids, in partition order. */
export function physicalIds({ id, partitioning }: TableWithPartitions): readonly TableId[] {
  return partitioning === undefined ? [id] : partitionLeaves(partitioning).map((leaf) => leaf.id);
}

export function recordRanges(table: TableWithPartitions): readonly KeyRange[] {
  return physicalIds(table).map(recordRange);
}

/** Returns the ids of all key ranges that hold rows or index entries. */
export function keyRangeTableIds(table: TableWithIndexes): readonly TableId[] {
  if (!table.indexes.some(isGlobalIndex)) return physicalIds(table);
  return [table.id, ...physicalIds(table), ...(table.partitioning?.leftovers?.ids ?? [])];
}

/** Returns the ranges of all rows and index entries. */
export function tableRanges(table: TableWithIndexes): readonly KeyRange[] {
  return keyRangeTableIds(table).map(tableRange);
}

export function indexRanges(table: TableWithPartitions, index: IndexInfo): readonly KeyRange[] {
  return (isGlobalIndex(index) ? [table.id] : physicalIds(table)).map((id) => indexRange(id, index.id));
}

const PREFIX_LENGTH = tablePrefix(0 as TableId).length;

/** Returns the key with its table prefix replaced by `prefix`. */
export function withTablePrefix(prefix: Key, key: Key): Key {
  return (prefix + key.slice(PREFIX_LENGTH)) as Key;
}
