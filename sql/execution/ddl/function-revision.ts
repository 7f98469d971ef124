/** Records in a definition which revision of the functions has computed its generated columns. */

import type { ColumnInfo, TableInfo } from '../../../engine/index.ts';
import { FUNCTION_REVISION, mayHaveOutdatedValues } from '../../schema/table/function-revision.ts';
import type { DdlContext } from './ddl-context.ts';

/** Marks the generated columns of which no value was computed by an earlier version, so that plans may rely on them. */
export function withFunctionRevision({ features }: DdlContext, table: TableInfo, before?: TableInfo): TableInfo {
  if (!features.has('revised-functions') || !table.columns.some(mayHaveOutdatedValues)) return table;
  const outdated = new Set(before?.columns.filter(mayHaveOutdatedValues).map(({ id }) => id));
  const columns = table.columns.map((column): ColumnInfo => {
    if (column.generated === undefined || !mayHaveOutdatedValues(column) || outdated.has(column.id)) return column;
    return { ...column, generated: { ...column.generated, revision: FUNCTION_REVISION } };
  });
  return { ...table, columns };
}
