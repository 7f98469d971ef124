/** MySQL's rules for partition functions and partition column lists. */

import { type ColumnInfo, type FieldType, sqlErrors, type TableInfo } from '../../../../engine/index.ts';
import { type Expression, type Identifier, nodesOfKind } from '../../../../parser/index.ts';
import { isTemporaryTable } from '../../../metadata/temporary-ids.ts';
import { expressionText } from '../../../planning/binder/expression-text.ts';
import { findNamed } from '../../../schema/find-named.ts';
import {
  bindPartitionExpression,
  TEMPORAL_ARGUMENTS,
  type TemporalKind,
} from '../../../schema/partition/partition-expression.ts';
import { engineOf } from '../table-options.ts';

const MAX_COLUMNS = 16;

/** Returns the argument types for an EXTRACT unit. WEEK has none because it depends on a system variable. */
function extractArgumentTypes(unit: string): readonly TemporalKind[] {
  if (/^(hour|minute|second|microsecond)/.test(unit)) return ['time', 'datetime'];
  if (unit.startsWith('day_')) return ['datetime'];
  return unit === 'week' ? [] : ['date', 'datetime'];
}

/** Throws 1054, 1486, 1491, 1502, 1564 and 1659. */
export function checkPartitionFunction(node: Expression, columns: readonly ColumnInfo[]): void {
  const { type } = bindPartitionExpression(expressionText(node, columns), columns);
  checkArguments(node, columns);
  if (nodesOfKind(node, 'column').length === 0) throw sqlErrors.wrongExprInPartitionFunc();
  if (node.kind === 'column' && type.class !== 'int') {
    throw isLargeObjectType(type)
      ? sqlErrors.blobFieldInPartFunc()
      : sqlErrors.fieldTypeNotAllowedAsPartitionField(node.name.name);
  }
  if (type.class !== 'int') throw sqlErrors.partitionFuncNotAllowed('PARTITION');
}

function checkArguments(node: Expression, columns: readonly ColumnInfo[]): void {
  const checkMoments = (allowed: readonly string[] | undefined, args: readonly Expression[]): void => {
    if (allowed === undefined) return;
    const isAllowed = (arg: Expression): boolean =>
      arg.kind === 'column' && allowed.includes(findNamed(columns, arg.name.name)?.type.name ?? '');
    if (!args.every(isAllowed)) throw sqlErrors.wrongExprInPartitionFunc();
  };
  for (const { name, args } of nodesOfKind(node, 'call'))
    checkMoments(TEMPORAL_ARGUMENTS[name], name === 'yearweek' ? args.slice(0, 1) : args);
  for (const { unit, operand } of nodesOfKind(node, 'extract')) checkMoments(extractArgumentTypes(unit), [operand]);
}

function isLargeObjectType(type: FieldType): boolean {
  return /text|blob|json/.test(type.name);
}

const COLUMN_TYPES = /^(tinyint|smallint|mediumint|int|bigint|date|datetime|time|char|varchar|binary|varbinary)$/;

/** Returns the column names as spelled in the table. Throws 1488, 1502, 1652, 1655 or 1659. */
export function checkPartitionColumns(
  table: Pick<TableInfo, 'columns' | 'indexes'>,
  names: readonly Identifier[],
  use: 'key' | 'columns',
): readonly string[] {
  if (names.length > MAX_COLUMNS) throw sqlErrors.tooManyPartitionFuncFields('list of partition fields');
  if (names.length === 0 && !table.indexes.some(({ primary, unique }) => primary || unique)) {
    throw sqlErrors.fieldNotFoundPart();
  }
  const seen = new Set<ColumnInfo>();
  return names.map(({ name }) => {
    const column = findNamed(table.columns, name);
    if (column === undefined) throw sqlErrors.fieldNotFoundPart();
    if (seen.has(column)) throw sqlErrors.sameNamePartitionField(column.name);
    seen.add(column);
    if (column.declaredType !== undefined || isLargeObjectType(column.type)) throw sqlErrors.blobFieldInPartFunc();
    if (use === 'columns' && !COLUMN_TYPES.test(column.type.name)) {
      throw sqlErrors.fieldTypeNotAllowedAsPartitionField(column.name);
    }
    return column.name;
  });
}

/** Throws 1178, 1214, 1506 and 1562. */
export function checkMayHavePartitions(table: TableInfo): void {
  if (isTemporaryTable(table)) throw sqlErrors.partitionNoTemporary();
  if (engineOf(table) !== 'InnoDB') throw sqlErrors.noNativePartitioning();
  if (table.foreignKeys.length > 0) throw sqlErrors.foreignKeyOnPartitioned();
  if (table.indexes.some(({ kind }) => kind === 'fulltext')) throw sqlErrors.tableCantHandleFulltext();
  if (table.columns.some(({ type }) => type.geometry !== undefined)) throw sqlErrors.noNativePartitioning();
}
