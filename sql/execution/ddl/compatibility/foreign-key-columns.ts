/** MySQL's restrictions on an ALTER TABLE that copies the table and changes a column on either side of a foreign key. */

import { sqlErrors } from '../../../../engine/index.ts';
import { sameStoredFormat } from '../../../schema/table/stored-type.ts';
import { checksForeignKeys } from '../../../schema/table/write-session.ts';
import { reportUnreplicable } from '../../../statement/compatibility.ts';
import type { DdlContext, TableChange } from '../ddl-context.ts';
import { isSameType } from '../stored-form.ts';
import { mysqlCopiesRows } from './mysql-copies.ts';
import { type KeptColumn, keptColumns } from './table-checks.ts';

/** Returns the old and new definitions of the columns that belong to a foreign key which the statement keeps. */
function foreignKeyColumns({ catalog }: DdlContext, { database, before, after }: TableChange): readonly KeptColumn[] {
  const own = before.foreignKeys.filter((key) => after.foreignKeys.some(({ name }) => name === key.name));
  const referenced = catalog
    .snapshot()
    .referencingForeignKeys(database, before.name)
    .flatMap(({ table }) => (table.id === before.id ? own : table.foreignKeys))
    .filter((key) => key.referencedDatabase === database && key.referencedTable === before.name)
    .flatMap((key) => key.referencedColumns);
  const names = [...referenced, ...own.flatMap(({ columns }) => columns)].map((name) => name.toLowerCase());
  return keptColumns(before, after).filter(([old]) => names.includes(old.name.toLowerCase()));
}

/**
 * With foreign key checks on, MySQL refuses a copy that may change the values of such a column (1832, 1833). Whether it
 * copies the table is not predicted here, because an in-place change has the same result without the checks.
 */
export function needsForeignKeyChecksOff(context: DdlContext, change: TableChange): boolean {
  return checksForeignKeys(context.statement) && foreignKeyColumns(context, change).some(mayChangeValues);
}

function mayChangeValues([old, column]: KeptColumn): boolean {
  return (
    !isSameType(old.type, column.type) ||
    !sameStoredFormat(old.type, column.type) ||
    (old.type.nullable && !column.type.nullable) ||
    old.autoIncrement !== column.autoIncrement
  );
}

/** MySQL renames such a column only in place, even with foreign key checks off. Warns, or throws 1846. */
export function checkRenamedForeignKeyColumns(context: DdlContext, change: TableChange): void {
  if (context.job === undefined) return;
  const isRenamed = foreignKeyColumns(context, change).some(
    ([old, column]) => old.name.toLowerCase() !== column.name.toLowerCase(),
  );
  if (!isRenamed || !mysqlCopiesRows(context, change.before, change.after)) return;
  const reason = 'Columns participating in a foreign key are renamed';
  reportUnreplicable(
    context.statement,
    sqlErrors.alterOperationNotSupportedReason('ALGORITHM=COPY', reason, 'ALGORITHM=INPLACE'),
  );
}
