/** Decides which indexes of a new or altered table are global. */

import { type IndexInfo, isGlobalIndex, isOrderedIndex, sqlErrors, type TableInfo } from '../../../../engine/index.ts';
import type { Partitioning } from '../../../../parser/index.ts';
import { findNamed } from '../../../schema/find-named.ts';
import { warnOfIgnored } from '../../../statement/compatibility.ts';
import type { DdlContext } from '../ddl-context.ts';
import { rowKeyKind } from '../table-definition.ts';

/**
 * Applies UPDATE INDEXES, and makes the indexes local that cannot be global. `partitioning` is undefined if the table
 * will have no partitions, in which case every index spans the table anyway. Throws 1176.
 */
export function withIndexScopes(
  context: DdlContext,
  table: TableInfo,
  partitioning: Pick<Partitioning, 'updatedIndexes'> | undefined,
): TableInfo {
  const updates = partitioning?.updatedIndexes ?? [];
  if (updates.length === 0 && !table.indexes.some(isGlobalIndex)) return table;
  const unknown = updates.find(({ name }) => findNamed(table.indexes, name) === undefined);
  if (unknown !== undefined) throw sqlErrors.keyDoesNotExist(unknown.name, table.name);
  const indexes = table.indexes.map(({ global: wasGlobal, ...local }): IndexInfo => {
    const isWanted = findNamed(updates, local.name)?.global ?? wasGlobal === true;
    if (!isWanted || partitioning === undefined) return local;
    if (canBeGlobal(local)) return { ...local, global: true };
    warnOfIgnored(context.statement, { what: 'GLOBAL', instead: `a ${local.kind} index is always local` });
    return local;
  });
  return { ...table, indexes, ...rowKeyKind(table.columns, indexes) };
}

export function canBeGlobal(index: IndexInfo): boolean {
  return isOrderedIndex(index) || index.kind === 'array';
}
