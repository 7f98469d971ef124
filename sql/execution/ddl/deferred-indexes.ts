/**
 * Chooses the indexes of a new table that are built after its rows, as sorted data (`index-load.ts`). Writing their entries
 * in the order of the rows would cause random writes and repeated compaction. Unique indexes are needed from the start,
 * because they decide which rows are accepted.
 */

import { hasEntryPerRow, type IndexInfo, isGlobalIndex, type TableInfo } from '../../../engine/index.ts';

export interface DeferredIndexes {
  /** The table without these indexes. */
  readonly table: TableInfo;
  readonly deferred: readonly IndexInfo[];
}

export function deferIndexes(table: TableInfo): DeferredIndexes {
  const deferred = table.indexes.filter((index) => !index.unique && hasEntryPerRow(index) && !isGlobalIndex(index));
  return { table: { ...table, indexes: table.indexes.filter((index) => !deferred.includes(index)) }, deferred };
}
