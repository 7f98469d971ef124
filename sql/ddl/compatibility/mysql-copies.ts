/**
 * When MySQL alters a table by copying it, every row passes through the session's time zone. That recomputes the stored
 * generated columns, and moves a TIMESTAMP in a repeated hour to the first occurrence of its local time.
 */

import type { ColumnInfo, TableInfo } from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import { hasZoneDependentRules } from '../../table/zone-dependence.ts';
import { unverifiedChecks } from '../column-dependents.ts';
import type { DdlContext } from '../ddl-context.ts';
import { foreignKeyChecks } from '../reference-check.ts';
import { isCopyInMysql, isSameType, isVolatileDefault } from '../stored-form.ts';
import { engineOf } from '../table-options.ts';
import { addedColumns, keptColumns } from './table-checks.ts';

/** Extends `isCopyInMysql`, which looks only at types and partitions, by MySQL's other reasons for a copy. */
export function mysqlCopiesRows(context: DdlContext, before: TableInfo, after: TableInfo): boolean {
  const hasKey = ({ indexes }: TableInfo): boolean => indexes.some(({ primary }) => primary);
  const hasLongLength = ({ type }: ColumnInfo): boolean => type.length * type.charset.maxBytes > 255;
  const isRewritten = ([old, column]: readonly [ColumnInfo, ColumnInfo]): boolean =>
    old.generated?.text !== column.generated?.text ||
    (old.type.nullable && !column.type.nullable && !context.statement.evaluation.sqlMode.strict) ||
    (old.type.name.startsWith('var')
      ? hasLongLength(old) !== hasLongLength(column)
      : old.type.name === 'char' && old.type.length !== column.type.length);
  return (
    isCopyInMysql(before, after) ||
    engineOf(before) !== engineOf(after) ||
    unverifiedChecks(before, after).length > 0 ||
    (after.foreignKeys.length > before.foreignKeys.length && foreignKeyChecks(context)) ||
    (hasKey(before) && !hasKey(after)) ||
    addedColumns(before, after).some(isVolatileDefault) ||
    keptColumns(before, after).some(isRewritten)
  );
}

/** With foreign key checks on, MySQL refuses a copy that changes the type of a column of a foreign key (1832, 1833). */
export function copiesForeignKeyColumn(
  context: DdlContext,
  database: string,
  before: TableInfo,
  after: TableInfo,
): boolean {
  if (!foreignKeyChecks(context) || !mysqlCopiesRows(context, before, after)) return false;
  const referenced = context.catalog
    .snapshot()
    .referencing(database, before.name)
    .flatMap(({ table }) => table.foreignKeys)
    .flatMap((key) => (key.referencedTable === before.name ? key.referencedColumns : []));
  const names = [...referenced, ...before.foreignKeys.flatMap(({ columns }) => columns)].map((name) =>
    name.toLowerCase(),
  );
  return keptColumns(before, after).some(
    ([old, { type }]) => names.includes(old.name.toLowerCase()) && !isSameType(old.type, type),
  );
}

export function hasTimestamps({ columns }: TableInfo): boolean {
  return columns.some(({ type }) => type.name === 'timestamp');
}

/** Returns whether a source's copy may have changed values, so that the replica must copy the table in the same way. */
export function followsMysqlCopy(
  context: DdlContext,
  { algorithm }: ddl.AlterTable,
  before: TableInfo,
  after: TableInfo,
): boolean {
  const { replicatedStep, evaluation } = context.statement;
  if (replicatedStep?.mayBeMysqlCopy !== true || algorithm === 'instant' || algorithm === 'inplace') return false;
  const mayChange = hasZoneDependentRules(after) || (hasTimestamps(before) && !evaluation.timeZone.isFixed);
  return (
    mayChange && (algorithm === 'copy' || engineOf(before) !== 'InnoDB' || mysqlCopiesRows(context, before, after))
  );
}
