/** Decides whether an ALTER TABLE changes only metadata or must rewrite every row. */

import {
  type ColumnInfo,
  type FieldType,
  type IndexColumn,
  type IndexInfo,
  isStoredInHandle,
  type TableInfo,
} from '../../../engine/index.ts';
import { findById } from '../../schema/find-named.ts';
import { partitionFunction } from '../../schema/partition/partition-function.ts';
import { sameStoredFormat } from '../../schema/table/stored-type.ts';
import { hasExpressionDefault } from '../dml/assigned-value.ts';

export function needsTableCopy(before: TableInfo, after: TableInfo): boolean {
  const oldPrimary = before.indexes.find((index) => index.primary)?.id;
  const newPrimary = after.indexes.find((index) => index.primary);
  if (oldPrimary !== newPrimary?.id || before.pkIsHandle !== after.pkIsHandle) return true;
  if (before.partitioning !== after.partitioning || mayMoveRows(before, after)) return true;
  if (after.indexes.some((index) => changesUniqueness(before, index))) return true;
  return after.columns.some((column) => {
    const old = findById(before.columns, column.id);
    if (old === undefined)
      return column.autoIncrement || column.generated !== undefined || hasExpressionDefault(column);
    if (old.type.nullable && !column.type.nullable) return true;
    if (column.autoIncrement && !old.autoIncrement) return true;
    if ((old.generated?.text ?? '') !== (column.generated?.text ?? '')) return true;
    return !sameStoredFormat(old.type, column.type);
  });
}

/** An index keeps its id when its key is suspended or restored. */
function changesUniqueness(before: TableInfo, { id, unique }: IndexInfo): boolean {
  return before.indexes.some((old) => old.id === id && old.unique !== unique);
}

/** Returns whether the partition columns or their types change, which may move rows to other partitions. */
function mayMoveRows(before: TableInfo, after: TableInfo): boolean {
  if (after.partitioning === undefined) return false;
  // KEY () follows the first unique key, so a change of indexes can change the partition columns.
  const columnIds = (table: TableInfo): string =>
    String(partitionFunction(table).offsets.map((offset) => table.columns[offset]?.id));
  if (columnIds(before) !== columnIds(after)) return true;
  return partitionFunction(after).offsets.some((offset) => {
    const column = after.columns[offset];
    const old = findById(before.columns, column?.id);
    return old !== undefined && old.type !== column?.type && !isSameType(old.type, column?.type);
  });
}

export function isSameType(old: FieldType, next: FieldType | undefined): boolean {
  return old.name === next?.name && old.length === next.length && old.collation === next.collation;
}

/**
 * Returns whether the handle of a row's copy follows from the row's handle. It is then the same, apart from the id of the
 * partition that the key's values select.
 */
export function preservesRowKeys(before: TableInfo, after: TableInfo): boolean {
  // After EXCHANGE PARTITION, rows of two partitions can have the same key.
  if (before.partitioning !== undefined) return false;
  const deciding = after.partitioning === undefined ? [] : partitionFunction(after).offsets;
  if (!deciding.every((offset) => isStoredInHandle(after, after.columns[offset] as ColumnInfo))) return false;
  if (before.pkIsHandle !== after.pkIsHandle || before.isCommonHandle !== after.isCommonHandle) return false;
  if (!before.pkIsHandle && !before.isCommonHandle) return true;
  const [oldKey, nextKey] = [before, after].map(({ indexes }) => indexes.find(({ primary }) => primary));
  if (oldKey?.isOutdated) return false;
  const [old, next] = [oldKey?.columns ?? [], nextKey?.columns ?? []];
  if (old.length !== next.length) return false;
  return old.every(({ columnOffset, prefixLength }, i) => {
    const other = next[i] as IndexColumn;
    const [from, to] = [before.columns[columnOffset] as ColumnInfo, after.columns[other.columnOffset] as ColumnInfo];
    // A generated column may be computed anew.
    if (to.generated !== undefined) return false;
    return from.id === to.id && prefixLength === other.prefixLength && sameStoredFormat(from.type, to.type);
  });
}
