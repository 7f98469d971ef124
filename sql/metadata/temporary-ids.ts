/** Temporary tables are recognized by their ids, which start above any id that a cluster will allocate. */

import type { TableInfo } from '../../engine/index.ts';

export const FIRST_TEMPORARY_ID = 2 ** 48;

export function isTemporaryTable(table: TableInfo): boolean {
  return table.id >= FIRST_TEMPORARY_ID;
}
