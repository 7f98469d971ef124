/** The key by which InnoDB orders a table that has no primary key. */

import type { IndexColumn, IndexInfo, TableInfo } from '../../../engine/index.ts';

export function hasPrefix({ columns }: IndexInfo): boolean {
  return columns.some(({ prefixLength }) => prefixLength >= 0);
}

export type TableWithIndexes = Pick<TableInfo, 'columns' | 'indexes'>;

/**
 * Returns the index that MySQL promotes to primary key if there is none: the first unique index on full NOT NULL
 * columns.
 */
export function implicitPrimaryKey({ columns, indexes }: TableWithIndexes): IndexInfo | undefined {
  if (indexes.some(({ primary }) => primary)) return undefined;
  const isNeverNull = ({ columnOffset }: IndexColumn): boolean => columns[columnOffset]?.type.nullable === false;
  return indexes.find((index) => index.unique && !hasPrefix(index) && index.columns.every(isNeverNull));
}
