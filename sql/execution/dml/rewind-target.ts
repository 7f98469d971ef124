/** Resolves the tables of FLASHBACK TABLE … TO TIMESTAMP, and checks that their old rows fit their current definitions. */

import { type ColumnInfo, type PartitionRule, physicalIds, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type { TableName } from '../../../parser/index.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import type { PlanEnvironment } from '../../planning/binder/bind-context.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import { rejectMergeTable } from '../../schema/catalog/merged-tables.ts';
import type { WrittenTable } from '../../schema/table/row-changer.ts';
import { givenOrCurrentDatabase } from '../../statement/default-database.ts';

export interface FlashbackTarget extends WrittenTable {
  /** The table that had the name at the earlier time. */
  readonly past: TableInfo;
  /** The rows are stored under the same keys and in the same form at both times. */
  readonly isStoredAlike: boolean;
}

/** Throws errors 1046, 1066, 1146, 1347 and 1412. */
export function flashbackTargets(
  names: readonly TableName[],
  { catalog, currentDatabase, needs }: PlanEnvironment,
  earlier: CatalogSnapshot,
): readonly FlashbackTarget[] {
  const seen = new Set<number>();
  return names.map(({ schema, name: { name } }) => {
    const database = givenOrCurrentDatabase(schema, currentDatabase);
    const [table, past] = [catalog.table(database, name), earlier.table(database, name)];
    if (table === undefined) throw sqlErrors.noSuchTable(database, name);
    if (table.view !== undefined || isTemporaryTable(table)) throw sqlErrors.wrongObject(database, name, 'BASE TABLE');
    rejectMergeTable(table);
    if (seen.has(table.id)) throw sqlErrors.nonUniqTable(name);
    seen.add(table.id);
    // The triggers do not fire, which otherwise only an account that may drop them can arrange.
    if (catalog.triggersOf(table).length > 0)
      needs.push({ kind: 'table', database, table: name, privileges: ['TRIGGER'] });
    if (past === undefined || past.view !== undefined) throw sqlErrors.tableAbsentAtTime(`${database}.${name}`);
    const changed = incompatibleSchemaChange(past, table);
    if (changed !== undefined) throw sqlErrors.definitionChangedSince(`${database}.${name}`, changed);
    const layout = (each: TableInfo): string => String([physicalIds(each), declaredColumns(each).map(({ id }) => id)]);
    return { database, table, past, isStoredAlike: layout(past) === layout(table) };
  });
}

/** Secondary indexes, foreign keys, defaults and options may differ, because the rows are checked against those. */
function incompatibleSchemaChange(past: TableInfo, table: TableInfo): string | undefined {
  const differs = (describe: (each: TableInfo) => unknown): boolean =>
    JSON.stringify(describe(past)) !== JSON.stringify(describe(table));
  if (differs(columnsOf)) return 'columns';
  if (differs(primaryKeyOf)) return 'primary key';
  if (differs(partitionsOf)) return 'partitions';
  const wasEnforced = (text: string): boolean => past.checks.some((check) => check.enforced && check.text === text);
  return table.checks.some(({ enforced, text }) => enforced && !wasEnforced(text)) ? 'CHECK constraints' : undefined;
}

/** The hidden columns of functional indexes belong to their indexes. */
function declaredColumns({ columns }: TableInfo): readonly ColumnInfo[] {
  return columns.filter(({ isIndexExpression }) => isIndexExpression !== true);
}

function columnsOf(table: TableInfo): unknown {
  return declaredColumns(table).map(({ name, type, generated, state }) => [
    [name, generated?.text, state],
    [
      type.name,
      type.length,
      type.scale,
      type.unsigned,
      type.nullable,
      type.collation.name,
      type.elements,
      type.geometry,
      type.vector && [type.vector.dimension],
    ],
  ]);
}

function primaryKeyOf({ columns, indexes, pkIsHandle, isCommonHandle }: TableInfo): unknown {
  const parts = indexes.find(({ primary }) => primary)?.columns;
  return [
    pkIsHandle,
    isCommonHandle,
    parts?.map((part) => [columns[part.columnOffset]?.name, part.prefixLength, part.descending]),
  ];
}

/** Describes what decides the partition of a row. */
function partitionsOf({ partitioning }: TableInfo): unknown {
  if (partitioning === undefined) return undefined;
  const ruleOf = (rule: PartitionRule | undefined): unknown =>
    rule && [rule.method, rule.linear, rule.expression, rule.columns, rule.algorithm];
  const partitions = partitioning.partitions.map(({ values, subpartitions }) => [values, subpartitions.length]);
  return [ruleOf(partitioning), ruleOf(partitioning.subpartitions), partitions];
}
