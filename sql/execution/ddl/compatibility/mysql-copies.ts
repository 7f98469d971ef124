/**
 * Predicts whether MySQL alters a table by copying it. Every row then passes through the session's sql_mode and time
 * zone. That recomputes the stored generated columns, and moves a TIMESTAMP in a repeated hour to the first occurrence
 * of its local time.
 */

import { type ColumnInfo, type TableInfo, timestampFromUtc, timestampToUtc } from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';
import { sameStoredFormat } from '../../../schema/table/stored-type.ts';
import { checksForeignKeys } from '../../../schema/table/write-session.ts';
import { hasTimeZoneDependentRules } from '../../../schema/table/zone-dependence.ts';
import { hasExpressionDefault } from '../../dml/assigned-value.ts';
import { unverifiedChecks } from '../column-dependents.ts';
import type { DdlContext, TableChange } from '../ddl-context.ts';
import { engineOf } from '../table-options.ts';
import { isVirtual } from './mysql-limits.ts';
import { addedColumns, type KeptColumn, keptColumns } from './table-checks.ts';

/** Returns whether the new columns or partitions make MySQL copy the table. ALTER TABLE then reports a row count. */
export function isCopyInMysql(before: TableInfo, after: TableInfo): boolean {
  const changesType = ([old, column]: KeptColumn): boolean =>
    old.type.name !== column.type.name ||
    !sameStoredFormat(old.type, column.type) ||
    (column.autoIncrement && !old.autoIncrement);
  return (
    partitionNames(before) !== partitionNames(after) ||
    addedColumns(before, after).some(({ generated }) => generated?.stored === true) ||
    copiesForVirtualColumn(before, after) ||
    keptColumns(before, after).some(changesType)
  );
}

/** Describes the partitioning without its ids, which differ in a copy. */
function partitionNames({ partitioning }: TableInfo): string {
  if (partitioning === undefined) return '';
  const { partitions, ...rules } = partitioning;
  return JSON.stringify([rules, partitions.map(({ name, values }) => [name, values])]);
}

/**
 * InnoDB adds a virtual column in place only after the existing ones, among which those of index expressions come last.
 * The same statement may add indexes only if they are not unique and the table is not partitioned.
 */
function copiesForVirtualColumn(before: TableInfo, after: TableInfo): boolean {
  const added = addedColumns(before, after).filter(isVirtual);
  if (added.length === 0) return false;
  const indexes = after.indexes.filter(({ id }) => id >= before.nextIndexId);
  if (indexes.some(({ unique }) => unique || after.partitioning !== undefined)) return true;
  const kept = keptColumns(before, after).flatMap(([, column]) => (isVirtual(column) ? [column] : []));
  return added.some(
    ({ isIndexExpression, offset }) =>
      isIndexExpression !== true && kept.some((other) => other.isIndexExpression === true || other.offset > offset),
  );
}

/** Extends `isCopyInMysql` by MySQL's other reasons for a copy. */
export function mysqlCopiesRows(context: DdlContext, before: TableInfo, after: TableInfo): boolean {
  const hasKey = ({ indexes }: TableInfo): boolean => indexes.some(({ primary }) => primary);
  const hasLongLength = ({ type }: ColumnInfo): boolean => type.length * type.charset.maxBytes > 255;
  const isRewritten = ([old, column]: KeptColumn): boolean =>
    old.generated?.text !== column.generated?.text ||
    (old.type.nullable && !column.type.nullable && !context.statement.evaluation.sqlMode.strict) ||
    (old.type.name.startsWith('var')
      ? hasLongLength(old) !== hasLongLength(column)
      : old.type.name === 'char' && old.type.length !== column.type.length);
  return (
    isCopyInMysql(before, after) ||
    engineOf(before) !== engineOf(after) ||
    unverifiedChecks(before, after).length > 0 ||
    (after.foreignKeys.length > before.foreignKeys.length && checksForeignKeys(context.statement)) ||
    (hasKey(before) && !hasKey(after)) ||
    addedColumns(before, after).some(hasExpressionDefault) ||
    keptColumns(before, after).some(isRewritten)
  );
}

/** Extends `mysqlCopiesRows` by the changes that make MySQL copy some tables but not others. */
export function mysqlMayCopy(context: DdlContext, before: TableInfo, after: TableInfo): boolean {
  const movesColumns = before.columns.some(({ id }, offset) => after.columns[offset]?.id !== id);
  return (
    // Some CHECKs make MySQL copy the table even for RENAME COLUMN.
    after.checks.length > 0 ||
    after.foreignKeys.length > before.foreignKeys.length ||
    (movesColumns && before.columns.some(({ generated }) => generated !== undefined)) ||
    // So do some combinations of a new virtual column with other changes.
    addedColumns(before, after).some(isVirtual) ||
    mysqlCopiesRows(context, before, after)
  );
}

/**
 * MySQL evaluates generated columns when it rebuilds a table or an index, and in strict mode it stops at a row that was
 * written with a warning. A column that becomes NOT NULL needs strict mode, because MySQL copies the table otherwise.
 */
export function mustRecomputeLeniently({ before, after }: TableChange): boolean {
  // Adding a virtual column in place leaves the existing ones alone.
  if (addedColumns(before, after).some(isVirtual) && !isCopyInMysql(before, after)) return false;
  const kept = keptColumns(before, after);
  const needsStrictMode = kept.some(([old, { type }]) => old.type.nullable && !type.nullable);
  return !needsStrictMode && kept.some(([, { generated }]) => generated !== undefined);
}

export function hasTimestamps({ columns }: TableInfo): boolean {
  return columns.some(({ type }) => type.name === 'timestamp');
}

/** Returns whether a source's copy may have changed values, so that the replica must copy the table in the same way. */
export function mustCopyLikeMysql(context: DdlContext, { algorithm }: ddl.AlterTable, change: TableChange): boolean {
  const { before, after } = change;
  const { replicatedStep, evaluation } = context.statement;
  if (replicatedStep?.mayBeMysqlCopy !== true || algorithm === 'instant' || algorithm === 'inplace') return false;
  const mayChange = hasTimeZoneDependentRules(after) || (hasTimestamps(before) && !evaluation.timeZone.isFixed);
  return (
    mayChange && (algorithm === 'copy' || engineOf(before) !== 'InnoDB' || mysqlCopiesRows(context, before, after))
  );
}

/**
 * Every ALTER TABLE of MySQL passes the defaults through the session's time zone, which moves one in a repeated hour to
 * its first occurrence. Returns the table with the defaults that MySQL would keep.
 */
export function withMysqlDefaults({ statement }: DdlContext, before: TableInfo, after: TableInfo): TableInfo {
  const { timeZone } = statement.evaluation;
  const columns = after.columns.map((column): ColumnInfo => {
    const given = column.default;
    if (given.kind !== 'value' || given.utc === undefined || before.columns.every((old) => old.default !== given))
      return column;
    const local = timestampFromUtc(given.utc, timeZone);
    if (local.repeatSeconds === 0) return column;
    const value = local.firstOccurrence();
    return { ...column, default: { ...given, value, utc: timestampToUtc(value, timeZone) } };
  });
  return { ...after, columns };
}
