/**
 * ALTER TABLE … EXCHANGE PARTITION … WITH TABLE, which swaps the key ranges of the partition and the table. If their
 * definitions match but are stored differently, as with other column ids or a global index, the rows of both are
 * copied instead.
 */

import type { TableId } from '../../../../base/index.ts';
import {
  type ColumnInfo,
  type IndexInfo,
  type PartitioningInfo,
  type PartitionPart,
  partitionLeaves,
  recordRange,
  sqlErrors,
  stableTableId,
  type TableInfo,
} from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';
import { largerId } from '../../../coordination/ids/id-series.ts';
import { isTemporaryTable } from '../../../metadata/temporary-ids.ts';
import { rowBinder } from '../../../planning/binder/table-expression.ts';
import type { SchemaEdit } from '../../../schema/catalog/catalog.ts';
import { ColumnMatching, isMatchingColumn } from '../../../schema/table/column-matching.ts';
import type { WrittenTable } from '../../../schema/table/row-changer.ts';
import { sameStoredFormat } from '../../../schema/table/stored-type.ts';
import { tableRules } from '../../../schema/table/table-rules.ts';
import { copyTable, type RowMapping } from '../backfill.ts';
import { withoutInstantChanges } from '../compatibility/instant-columns.ts';
import { withoutAddedParts } from '../compatibility/logged-primary-key.ts';
import { sortedByName } from '../constraint-names.ts';
import { changeSchema, type DdlContext, writableDatabase } from '../ddl-context.ts';
import { requireUnchanged } from '../online-index.ts';
import { asInsertEvaluation } from '../row-mapping.ts';
import { showCreateTable } from '../show-create.ts';
import { checkRowsFitPartition } from './misplaced-rows.ts';
import { replacePartitions } from './replace-partitions.ts';

type Exchange = Extract<ddl.AlterTableAction, { readonly kind: 'exchange-partition' }>;

/** Throws 1062, 1505, 1526, 1732 to 1737, or 1740. */
export async function exchangePartition(
  context: DdlContext,
  { database, table }: WrittenTable,
  action: Exchange,
  other: WrittenTable,
): Promise<void> {
  const { partitioning } = table;
  if (partitioning === undefined) throw sqlErrors.partitionMgmtOnNonpartitioned();
  const at = findLeafPartition(table, partitioning, action.partition.name);
  checkTablesExchangeable(context, table, other);
  const old = (partitionLeaves(partitioning)[at] as { readonly id: TableId }).id;
  const pair = { database, table, partitioning, at, old, other };
  const { catalog } = context;
  const [rows = 0, enteringRows = 0] = [table, other.table].map(({ id }) => catalog.statistics.rows(id));
  if (isStoredAlike(table, other.table)) await swapRanges(context, pair, action);
  else await exchangeByCopying(context, pair);
  const leavingRows = Math.ceil(rows / partitionLeaves(partitioning).length);
  guessRowCount(context, pair, rows - leavingRows + enteringRows);
  guessRowCount(context, other, leavingRows);
}

/** The table is found by its name, because the exchange may have given it a new id. */
function guessRowCount({ catalog }: DdlContext, { database, table }: WrittenTable, rows: number): void {
  const current = catalog.snapshot().table(database, table.name);
  if (current !== undefined) catalog.statistics.recordGuess(current.id, rows);
}

interface ExchangedPair extends WrittenTable {
  readonly partitioning: PartitioningInfo;
  /** The partition's position among the leaves, and its id. */
  readonly at: number;
  readonly old: TableId;
  readonly other: WrittenTable;
}

function swapRanges(context: DdlContext, pair: ExchangedPair, { validation }: Exchange): Promise<void> {
  const { database, table, partitioning, at, old } = pair;
  const other = pair.other.table;
  const { withoutWriters = (alone) => alone() } = context;
  return withoutWriters(async () => {
    if (validation) await checkRowsFitPartition(context, table, at, other);
    await changeSchema(context, (schema) => {
      // The ranges keep the values of dropped columns and the entries of dropped indexes, so those ids stay in use.
      const nextIndexId = Math.max(table.nextIndexId, other.nextIndexId);
      const nextColumnId = Math.max(table.nextColumnId, other.nextColumnId);
      requireUnchanged(schema, table);
      const after = {
        ...withoutInstantChanges(table),
        nextColumnId,
        nextIndexId,
        partitioning: withLeafId(partitioning, at, other.id),
      };
      schema.putTable(writableDatabase(schema, context, database).info, after);
      return publishExchangedTable(context, schema, pair, { ...other, id: old, nextColumnId, nextIndexId });
    });
  });
}

function exchangeByCopying(context: DdlContext, pair: ExchangedPair): Promise<void> {
  const { database, table, partitioning, at, old } = pair;
  const other = pair.other.table;
  let otherCopy = other;
  const copyRows = async (after: TableInfo): Promise<void> => {
    // A copy routes each row by the partition function, so it needs validation even under WITHOUT VALIDATION.
    await checkRowsFitPartition(context, table, at, other);
    const nextRowId = () => context.catalog.ids.nextRowId(table);
    await copyTable(context, { from: other, to: after, map: exchangeMapping(context, other, table), nextRowId });
    await copyTable(context, {
      from: table,
      to: otherCopy,
      map: exchangeMapping(context, table, other),
      rows: [recordRange(old)],
    });
  };
  const publish = async (schema: SchemaEdit): Promise<void> => {
    await publishExchangedTable(context, schema, pair, otherCopy);
    schema.discardTable(other);
  };
  return replacePartitions(context, {
    database,
    table,
    moved: [],
    dropped: [old],
    partitioning: (nextId) => {
      otherCopy = { ...other, id: nextId() as TableId };
      return withLeafId(partitioning, at, nextId() as TableId);
    },
    exchange: { other, copyRows, publish },
  });
}

function exchangeMapping({ environment, statement }: DdlContext, from: TableInfo, to: TableInfo): RowMapping {
  const matching = new ColumnMatching(from, to);
  const rules = tableRules(to, rowBinder(environment));
  const evaluation = asInsertEvaluation(statement.evaluation);
  return (row) => matching.convert(row, rules, evaluation);
}

/**
 * Replaces the unpartitioned table by `after`, which has another id. Both tables continue after the last ids of either,
 * so that none is allocated again.
 */
async function publishExchangedTable(
  context: DdlContext,
  schema: SchemaEdit,
  { table, other: { database, table: before } }: ExchangedPair,
  after: TableInfo,
): Promise<void> {
  requireUnchanged(schema, before);
  const { info } = writableDatabase(schema, context, database);
  schema.putTable(info, { ...withoutInstantChanges(after), identity: stableTableId(before) });
  const { ids } = context.catalog;
  const [left, right] = [await ids.finalValues(table), await ids.finalValues(before)];
  const autoIncrement = largerId(left.autoIncrement, right.autoIncrement);
  for (const each of [table, after])
    await ids.set(schema, each, { autoIncrement, rowId: largerId(left.rowId, right.rowId) });
}

function findLeafPartition({ name: table }: TableInfo, partitioning: PartitioningInfo, name: string): number {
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

function checkTablesExchangeable(
  context: DdlContext,
  table: TableInfo,
  { database, table: other }: WrittenTable,
): void {
  if (other.partitioning !== undefined) throw sqlErrors.partitionExchangePartTable(other.name);
  if (isTemporaryTable(other)) throw sqlErrors.partitionExchangeTempTable(other.name);
  if (
    other.foreignKeys.length > 0 ||
    context.environment.catalog.referencingForeignKeys(database, other.name).length > 0
  ) {
    throw sqlErrors.partitionExchangeForeignKey(other.name);
  }
  const differs = ['row_format', 'key_block_size', 'max_rows', 'min_rows'].find(
    (name) => table.options[name]?.toLowerCase() !== other.options[name]?.toLowerCase(),
  );
  if (differs !== undefined) throw sqlErrors.partitionExchangeDifferentOption(differs.toUpperCase());
  if (tableStructureText(table) !== tableStructureText(other)) throw sqlErrors.tablesDifferentMetadata();
}

/**
 * Returns the table's columns, indexes and checks as SHOW CREATE TABLE prints them. As in MySQL, defaults, comments and
 * the order of indexes do not count.
 */
function tableStructureText(table: TableInfo): string {
  const checks = table.checks.map((check) => ({ ...check, name: '' }));
  const indexes = sortedByName(table.indexes).map((index) => ({ ...index, global: false, comment: '' }));
  // Whether a definition names its collation depends on how it was written or dumped.
  const columns = table.columns.map(
    (column): ColumnInfo => ({ ...column, namesCollation: true, default: { kind: 'none' }, comment: '' }),
  );
  const layout = { columns, indexes, shardRowIdBits: undefined, preSplitRegions: undefined };
  return showCreateTable(
    '',
    { ...withoutAddedParts(table), ...layout, name: '', comment: '', partitioning: undefined, checks },
    1n,
  );
}

/** Returns whether two tables of the same structure encode rows and index entries identically. */
function isStoredAlike(table: TableInfo, other: TableInfo): boolean {
  const hasTwin = (column: ColumnInfo): boolean =>
    other.columns.some(
      (each) => each.id === column.id && isMatchingColumn(each, column) && sameStoredFormat(column.type, each.type),
    );
  return (
    [...table.columns, ...other.columns].every(({ originDefault }) => originDefault === undefined) &&
    table.columns.every(hasTwin) &&
    indexFormats(table) === indexFormats(other)
  );
}

/** Describes all attributes of the indexes, including those that SHOW CREATE TABLE omits. */
function indexFormats({ columns, indexes }: TableInfo): string {
  const describe = ({ columns: parts, implied: _, ...attributes }: IndexInfo): unknown => [
    Object.entries(attributes)
      .filter(([, value]) => value !== undefined && value !== false)
      .sort(),
    parts.map(({ columnOffset }) => columns[columnOffset]?.id),
  ];
  return JSON.stringify(indexes.map(describe));
}
