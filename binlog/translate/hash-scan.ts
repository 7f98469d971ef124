/**
 * In a table without a primary key, a MySQL replica finds the rows of an event by a hash scan, and applies them in the
 * order of an index. A change whose position matters for a constraint therefore needs an event of its own.
 */

import type { Datum, TableInfo } from '../../engine/index.ts';
import { isSameInImage } from '../format/rows-event.ts';
import type { TableFormat } from '../format/table-format.ts';

/** Returns whether a row's update, or its deletion if `after` is undefined, must keep its position. */
export type OrderRule = (before: readonly Datum[], after: readonly Datum[] | undefined) => boolean;

/** Returns undefined if a replica may apply the table's changes in any order, or uses no hash scan. */
export function orderRuleOf(table: TableInfo, format: TableFormat): OrderRule | undefined {
  if (format.primaryKey.length > 0 || (format.uniqueKey ?? []).length > 0) return undefined;
  const selfReferences = table.foreignKeys.filter(
    ({ referencedDatabase, referencedTable }) =>
      referencedDatabase === format.database && referencedTable === table.name,
  );
  const names = [
    ...selfReferences.flatMap(({ columns, referencedColumns }) => [...columns, ...referencedColumns]),
    ...table.indexes
      .filter(({ unique }) => unique)
      .flatMap(({ columns }) => columns.map(({ columnOffset }) => table.columns[columnOffset]?.name ?? '')),
  ];
  if (names.length === 0) return undefined;
  const found = names.map((name) => format.columns.findIndex((each) => each.name.toLowerCase() === name.toLowerCase()));
  // The value of an index expression is not in the row image, so any column may change it.
  const columns = [...format.columns.entries()].filter(([i]) => found.includes(i) || found.includes(-1));
  return (before, after) =>
    after === undefined
      ? selfReferences.length > 0
      : columns.some(([i, column]) => !isSameInImage(column, before[i] ?? null, after[i] ?? null));
}
