/**
 * MERGE tables (`ENGINE=MERGE UNION=(a, b)`). They require MyISAM tables, which Shoal does not have. As in MySQL in
 * that case, they can be created and dropped but not opened.
 */

import { sqlErrors, type TableInfo } from '../../../engine/index.ts';

/** The key in `TableInfo.options` that holds the UNION list. */
export const UNION_OPTION = 'union';

/** Throws 1168. */
export function rejectMergeTable({ options }: TableInfo): void {
  if (options[UNION_OPTION] !== undefined) throw sqlErrors.wrongMergeTable();
}
