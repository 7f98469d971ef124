/** Finds the table expressions that depend on a column, and so prevent it from being dropped or renamed. */

import { memoized } from '../../../base/index.ts';
import { type CheckInfo, type ColumnInfo, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import { type Expression, nodesOfKind, parseStoredExpression } from '../../../parser/index.ts';
import { sortedByName } from './constraint-names.ts';

/** Returns the lower-case names of the columns that an expression references. */
export function referencedColumnNames(expression: Expression): ReadonlySet<string> {
  return new Set(nodesOfKind(expression, 'column').map(({ name }) => name.name.toLowerCase()));
}

/** Like `referencedColumnNames`, for an expression stored as SQL text. */
export function columnNamesIn(text: string): ReadonlySet<string> {
  return referencedColumnNames(parseStoredExpression(text));
}

/**
 * Throws 3959, 3108, 3837 or 3766 if another expression of `table` references `column`, which is being dropped or
 * renamed. A CHECK on only a dropped column is allowed, because it is dropped too.
 */
export function checkNoDependents(table: TableInfo, column: ColumnInfo, isDropped: boolean): void {
  const name = column.name.toLowerCase();
  for (const check of sortedByName(table.checks)) {
    const needed = columnNamesIn(check.text);
    if (!needed.has(name) || (isDropped && needed.size === 1)) continue;
    throw sqlErrors.dependentByCheckConstraint(check.name, column.name);
  }
  for (const other of table.columns) {
    if (other.id === column.id) continue;
    if (other.generated !== undefined && columnNamesIn(other.generated.text).has(name)) {
      throw other.isIndexExpression === true
        ? sqlErrors.dependentByFunctionalIndex(column.name)
        : sqlErrors.dependentByGeneratedColumn(column.name);
    }
    if (other.default.kind === 'expression' && columnNamesIn(other.default.text).has(name)) {
      throw sqlErrors.dependentByDefaultGeneratedValue(column.name, table.name);
    }
  }
}

/** Returns the enforced checks that existing rows have not passed. The same text is a new check if a name in it now means another column. */
export function unverifiedChecks(before: TableInfo, after: TableInfo): TableInfo['checks'] {
  const idOf = ({ columns }: TableInfo, name: string): number | undefined =>
    columns.find((column) => column.name.toLowerCase() === name)?.id;
  const isVerified = ({ name, text }: TableInfo['checks'][number]): boolean =>
    before.checks.some((old) => old.enforced && old.name === name && old.text === text) &&
    [...columnNamesIn(text)].every((column) => idOf(before, column) === idOf(after, column));
  return after.checks.filter((check) => check.enforced && !isVerified(check));
}

/** Returns the checks and the columns whose expressions read each column, by its lower-case name. */
export function dependentsByColumn({
  checks,
  columns,
}: TableInfo): ReadonlyMap<string, Pick<TableInfo, 'checks' | 'columns'>> {
  const dependents = new Map<string, { checks: CheckInfo[]; columns: ColumnInfo[] }>();
  const listsFor = (text: string | undefined) =>
    [...(text === undefined ? [] : columnNamesIn(text))].map((name) =>
      memoized(dependents, name, () => ({ checks: [], columns: [] })),
    );
  for (const check of checks) for (const lists of listsFor(check.text)) lists.checks.push(check);
  for (const column of columns) {
    const text = column.generated?.text ?? (column.default.kind === 'expression' ? column.default.text : undefined);
    for (const lists of listsFor(text)) lists.columns.push(column);
  }
  return dependents;
}
