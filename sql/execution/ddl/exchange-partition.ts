/**
 * ALTER TABLE … EXCHANGE PARTITION … WITH TABLE, which swaps the key ranges of the partition and the table. If their
 * definitions match but use different column or index ids, the rows of both are copied instead.
 */

import type { TableId } from '../../../base/index.ts';
import {
  type ColumnInfo,
  type IndexInfo,
  identityOf,
  type PartitioningInfo,
  type PartitionPart,
  partitionLeaves,
  recordRange,
  sqlErrors,
  type TableInfo,
  tableRange,
} from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import { encodeCounter } from '../../schema/catalog/id-allocator.ts';
import { autoIncrementKey, rowIdKey, tableKey } from '../../schema/catalog/meta-keys.ts';
import { isTemporaryTable } from '../../schema/catalog/temporary-ids.ts';
import { beginCopy, endCopy } from '../../schema/catalog/unfinished-changes.ts';
import { partitionFunction } from '../../schema/partition/partition-function.ts';
import { copyTable } from './backfill.ts';
import { changeSchema, type DdlContext, databaseFor, type QualifiedName } from './ddl-context.ts';
import { scanRows } from './scan-rows.ts';
import { showCreateTable } from './show-create.ts';
import { forgetAllocators } from './table-statements.ts';

type Exchange = Extract<ddl.AlterTableAction, { readonly kind: 'exchange-partition' }>;

/** Both definitions must be current, and both tables must have no writers. Throws 1505, 1526, 1732 to 1737, or 1740. */
export async function exchangePartition(
  context: DdlContext,
  database: string,
  table: TableInfo,
  action: Exchange,
  other: { readonly place: QualifiedName; readonly table: TableInfo },
): Promise<void> {
  const { partitioning } = table;
  if (partitioning === undefined) throw sqlErrors.partitionMgmtOnNonpartitioned();
  const at = leafNamed(table, partitioning, action.partition.name);
  checkPair(context, table, other);
  const old = (partitionLeaves(partitioning)[at] as { readonly id: TableId }).id;
  const isSame = hasSameIds(table, other.table);
  // A copy routes each row by the partition function, so it needs validation even under WITHOUT VALIDATION.
  if (action.validation || !isSame) await checkRows(context, table, at, other.table);
  const [partitionId, tableId] = isSame
    ? [other.table.id, old]
    : await copyBoth(context, table, partitioning, at, other.table);
  const { ids, statistics } = context.catalog;
  const nextOf = async (key: typeof rowIdKey): Promise<bigint> => {
    const [own, its] = [key(table.databaseId, table.id), key(other.table.databaseId, other.table.id)];
    const [left, right] = [await ids.peek(own), await ids.peek(its)];
    const used = (left > right ? left : right) - 1n;
    // Advance the allocator before the swap, so that no id of the incoming rows is allocated again.
    if (used > 0n) await ids.rebase(own, used);
    return used;
  };
  const [rowId, counter] = [await nextOf(rowIdKey), await nextOf(autoIncrementKey)];
  await changeSchema(context, (schema) => {
    const { info } = databaseFor(schema, context, database);
    const { info: otherInfo } = databaseFor(schema, context, other.place.database);
    // Rows keep the values of dropped columns, so neither table may use those ids again.
    const nextColumnId = Math.max(table.nextColumnId, other.table.nextColumnId);
    schema.putTable(info, { ...table, nextColumnId, partitioning: withLeafId(partitioning, at, partitionId) });
    const moved: TableInfo = { ...other.table, id: tableId, nextColumnId, identity: identityOf(other.table) };
    schema.putTable(otherInfo, moved);
    schema.transaction.delete(tableKey(other.table.databaseId, other.table.id));
    for (const [key, used] of [
      [rowIdKey, rowId],
      [autoIncrementKey, counter],
    ] as const) {
      schema.transaction.delete(key(other.table.databaseId, other.table.id));
      if (used > 0n) schema.transaction.put(key(moved.databaseId, moved.id), encodeCounter(used));
    }
    if (isSame) return;
    endCopy(schema, partitionId, tableId);
    for (const id of [old, other.table.id]) schema.discard(tableRange(id));
  });
  forgetAllocators(context, other.table);
  statistics.forget(table.id);
  statistics.forget(other.table.id);
}

function leafNamed({ name: table }: TableInfo, partitioning: PartitioningInfo, name: string): number {
  const { partitions } = partitioning;
  const isNamed = (part: PartitionPart | undefined): boolean => part?.name.toLowerCase() === name.toLowerCase();
  const at = partitionLeaves(partitioning).findIndex(({ partition, subpartition }) =>
    isNamed(subpartition < 0 ? partitions[partition] : partitions[partition]?.subpartitions[subpartition]),
  );
  if (at >= 0) return at;
  throw partitions.some(isNamed) ? sqlErrors.partitionInsteadOfSubpartition() : sqlErrors.unknownPartition(name, table);
}

function withLeafId(partitioning: PartitioningInfo, at: number, id: TableId): PartitioningInfo {
  const { partition: where, subpartition } = partitionLeaves(partitioning)[at]!;
  return {
    ...partitioning,
    partitions: partitioning.partitions.map((partition, i) => {
      if (i !== where) return partition;
      if (subpartition < 0) return { ...partition, id };
      const subpartitions = partition.subpartitions.map((part, j) => (j === subpartition ? { ...part, id } : part));
      return { ...partition, subpartitions };
    }),
  };
}

/* ---- compatibility checks ---- */

function checkPair(
  { environment }: DdlContext,
  table: TableInfo,
  { place, table: other }: { readonly place: QualifiedName; readonly table: TableInfo },
): void {
  if (other.partitioning !== undefined) throw sqlErrors.partitionExchangePartTable(other.name);
  if (isTemporaryTable(other)) throw sqlErrors.partitionExchangeTempTable(other.name);
  if (other.foreignKeys.length > 0 || environment.catalog.referencing(place.database, place.name).length > 0) {
    throw sqlErrors.partitionExchangeForeignKey(other.name);
  }
  const differs = ['row_format', 'key_block_size', 'max_rows', 'min_rows'].find(
    (name) => table.options[name]?.toLowerCase() !== other.options[name]?.toLowerCase(),
  );
  if (differs !== undefined) throw sqlErrors.partitionExchangeDifferentOption(differs.toUpperCase());
  if (shape(table) !== shape(other)) throw sqlErrors.tablesDifferentMetadata();
}

/** Returns the table's columns, indexes and checks as SHOW CREATE TABLE prints them. */
function shape(table: TableInfo): string {
  const checks = table.checks.map((check) => ({ ...check, name: '' }));
  const layout = { shardRowIdBits: undefined, preSplitRegions: undefined };
  return showCreateTable('', { ...table, ...layout, name: '', comment: '', partitioning: undefined, checks }, 1n);
}

/** Returns whether both tables encode rows and index entries identically. */
function hasSameIds(table: TableInfo, other: TableInfo): boolean {
  const isSameColumn = (column: ColumnInfo, i: number): boolean =>
    column.id === other.columns[i]?.id &&
    column.originDefault === undefined &&
    other.columns[i]?.originDefault === undefined;
  const isSameIndex = ({ id }: IndexInfo, i: number): boolean => id === other.indexes[i]?.id;
  return table.columns.every(isSameColumn) && table.indexes.every(isSameIndex);
}

async function checkRows(context: DdlContext, table: TableInfo, at: number, other: TableInfo): Promise<void> {
  const { timeZone } = context.statement.evaluation;
  const place = partitionFunction(table);
  await scanRows(context, other, other.columns, (rows) => {
    for (const row of rows) {
      const leaf = place.leafOf(row, timeZone);
      if (leaf < 0) throw place.refusal(row, timeZone);
      if (leaf !== at) throw sqlErrors.rowDoesNotMatchPartition();
    }
  });
}

/* ------------------------------------------------------------------ copying */

/** Returns the new ids of the partition and of the table. */
async function copyBoth(
  context: DdlContext,
  table: TableInfo,
  partitioning: PartitioningInfo,
  at: number,
  other: TableInfo,
): Promise<readonly [TableId, TableId]> {
  const { storage } = context.catalog;
  const { timeZone } = context.statement.evaluation;
  const [partitionId, tableId] = await changeSchema(context, (schema) => [
    beginCopy(schema, table.id) as TableId,
    beginCopy(schema, other.id) as TableId,
  ]);
  const old = partitionLeaves(partitioning)[at] as { readonly id: TableId };
  const filled = { ...table, partitioning: withLeafId(partitioning, at, partitionId) };
  try {
    await copyTable(storage, other, filled, (row) => [...row], timeZone);
    await copyTable(storage, table, { ...other, id: tableId }, (row) => [...row], timeZone, [recordRange(old.id)]);
    return [partitionId, tableId];
  } catch (error) {
    await context.catalog.unfinished.abandonCopies([partitionId, tableId], { mayBeSwapped: false });
    throw error;
  }
}
