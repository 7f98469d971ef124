/**
 * Reports a CREATE or ALTER TABLE whose resulting table MySQL 8.0 would reject, because the statement would stop
 * replication to a MySQL replica.
 */

import { type ColumnInfo, type SqlError, sqlErrors, type TableInfo } from '../../../../engine/index.ts';
import type * as ddl from '../../../../parser/index.ts';
import { findById } from '../../../schema/find-named.ts';
import {
  isStrictlyCompatible,
  reportUnreplicable,
  reportUnreplicableOnNewer,
  warnOfIgnored,
  warnOfUnreplicable,
} from '../../../statement/compatibility.ts';
import type { DdlContext, TableChange } from '../ddl-context.ts';
import { engineOf } from '../table-options.ts';
import { withLoggedPrimaryKey } from './logged-primary-key.ts';
import { isVirtual, mysqlCreateTableError } from './mysql-limits.ts';
import { newerMysqlTableError } from './newer-mysql.ts';

/**
 * Returns the table to store. `before` is the table that it replaces. Temporary tables, which have no job, never reach a
 * replica.
 */
export function validateForMysqlReplicas(
  context: DdlContext,
  database: string,
  table: TableInfo,
  before?: TableInfo,
): TableInfo {
  if (context.job === undefined) return table;
  const ofTable = mysqlCreateTableError(table);
  // A table that already exceeds a limit may still be altered, for example to bring it within the limit.
  const isKnown = before !== undefined && mysqlCreateTableError(before)?.errno === ofTable?.errno;
  const refusal =
    (isKnown ? undefined : ofTable) ??
    (before && mysqlAlterError(context, { database, before, after: table })) ??
    foreignKeyParentError(context, database, table, before);
  if (refusal !== undefined) reportUnreplicable(context.statement, refusal);
  else {
    reportUnreplicableOnNewer(context.statement, () => {
      const error = newerMysqlTableError(table);
      return before !== undefined && newerMysqlTableError(before)?.errno === error?.errno ? undefined : error;
    });
  }
  return withLoggedPrimaryKey(context, withSupportedForeignKeys(context, table, before), before);
}

function isInnoDb(table: TableInfo): boolean {
  return engineOf(table) === 'InnoDB';
}

export function newForeignKeys(table: TableInfo, before: TableInfo | undefined): TableInfo['foreignKeys'] {
  return table.foreignKeys.filter(({ name }) => before?.foreignKeys.some((old) => old.name === name) !== true);
}

function foreignKeyParentError(
  { catalog }: DdlContext,
  database: string,
  table: TableInfo,
  before?: TableInfo,
): SqlError | undefined {
  if (!isInnoDb(table)) {
    // Its children may have been created first, with foreign_key_checks off.
    const children = before === undefined ? catalog.snapshot().referencingForeignKeys(database, table.name) : [];
    return children.some((child) => isInnoDb(child.table)) ? sqlErrors.fkCannotOpenParent(table.name) : undefined;
  }
  for (const { referencedDatabase, referencedTable } of newForeignKeys(table, before)) {
    const parent = catalog.snapshot().table(referencedDatabase, referencedTable);
    if (parent !== undefined && parent.id !== before?.id && !isInnoDb(parent))
      return sqlErrors.fkCannotOpenParent(referencedTable);
  }
  return undefined;
}

function mysqlAlterError({ catalog }: DdlContext, { database, before, after }: TableChange): SqlError | undefined {
  if (keptColumns(before, after).some(([old, column]) => isVirtual(old) !== isVirtual(column)))
    return sqlErrors.unsupportedActionOnGeneratedColumn('Changing the STORED status');
  if (!isInnoDb(before) || isInnoDb(after)) return undefined;
  const isChild = after.foreignKeys.length > newForeignKeys(after, before).length;
  const isParent = catalog.snapshot().referencingForeignKeys(database, before.name).length > 0;
  return isChild || isParent ? sqlErrors.fkCannotChangeEngine() : undefined;
}

/**
 * MySQL accepts a foreign key on a table of another engine than InnoDB, and discards it. Shoal enforces it, unless it has to be
 * strictly compatible.
 */
function withSupportedForeignKeys({ statement }: DdlContext, table: TableInfo, before?: TableInfo): TableInfo {
  const added = isInnoDb(table) ? [] : newForeignKeys(table, before);
  if (added.length === 0) return table;
  if (!isStrictlyCompatible(statement)) {
    warnOfUnreplicable(statement, sqlErrors.checkNotImplemented('foreign keys'));
    return table;
  }
  warnOfIgnored(statement, {
    what: `FOREIGN KEY with ENGINE=${engineOf(table)}`,
    instead: 'it is discarded, as in MySQL',
  });
  return { ...table, foreignKeys: table.foreignKeys.filter((key) => !added.includes(key)) };
}

/** The old and new definition of a column that both tables have. */
export type KeptColumn = readonly [ColumnInfo, ColumnInfo];

export function keptColumns(before: TableInfo, after: TableInfo): readonly KeptColumn[] {
  const old = new Map(before.columns.map((column) => [column.id, column]));
  return after.columns.flatMap((column) => {
    const found = old.get(column.id);
    return found === undefined ? [] : [[found, column] as const];
  });
}

export function addedColumns(before: TableInfo, after: TableInfo): readonly ColumnInfo[] {
  return after.columns.filter(({ id }) => findById(before.columns, id) === undefined);
}

/**
 * In MySQL, ALGORITHM and LOCK assert that a change is cheap. Shoal chooses its own method, and refuses the assertions that
 * certainly fail in MySQL.
 */
export function checkAlgorithm({ algorithm, lock }: ddl.AlterTable, before: TableInfo, after: TableInfo): void {
  const { alterOperationNotSupported: refusal, alterOperationNotSupportedReason: explained } = sqlErrors;
  const added = addedColumns(before, after);
  const changesType = keptColumns(before, after).some(([old, column]) => changesTypeInMysql(old, column));
  const addsStored = added.some(({ generated }) => generated?.stored === true);
  const addsIndex = after.indexes.some(({ name }) => before.indexes.every((old) => old.name !== name));
  const isNewIndex = addsIndex && after.indexes.length > before.indexes.length;
  if (algorithm === 'instant' && changesType)
    throw explained('ALGORITHM=INSTANT', 'Need to rebuild the table to change column type', 'ALGORITHM=COPY/INPLACE');
  if (algorithm === 'instant' && (addsStored || isNewIndex))
    throw refusal('ALGORITHM=INSTANT', 'ALGORITHM=COPY/INPLACE');
  if (algorithm === 'inplace' && changesType)
    throw explained('ALGORITHM=INPLACE', TYPE_CHANGE_MESSAGE, 'ALGORITHM=COPY');
  if (algorithm === 'inplace' && addsStored) throw refusal('ALGORITHM=INPLACE', 'ALGORITHM=COPY');
  if (lock !== 'none') return;
  if (algorithm === 'copy') throw explained('LOCK=NONE', 'COPY algorithm requires a lock', 'LOCK=SHARED');
  if (changesType) throw explained('LOCK=NONE', TYPE_CHANGE_MESSAGE, 'LOCK=SHARED');
  if (added.some(({ autoIncrement }) => autoIncrement))
    throw explained('LOCK=NONE', 'Adding an auto-increment column requires a lock', 'LOCK=SHARED');
}

const TYPE_CHANGE_MESSAGE = 'Cannot change column type INPLACE';

function changesTypeInMysql({ type: old, generated }: ColumnInfo, { type }: ColumnInfo): boolean {
  // MySQL converts text to the binary character set in place.
  if (generated !== undefined || (old.class === 'string' && type.class === 'bytes')) return false;
  if (old.name !== type.name || old.unsigned !== type.unsigned) return true;
  if (type.name === 'decimal') return old.length !== type.length || old.scale !== type.scale;
  return (type.class === 'string' || type.class === 'bytes') && type.length < old.length;
}
