/** Tables with `ENGINE=ARCHIVE`. They are stored like all others, but as in MySQL, statements can only add rows. */

import { sqlErrors, type TableInfo } from '../../../engine/index.ts';

/** Throws 1031. */
export function rejectArchiveTable({ name, options }: TableInfo): void {
  if (options['engine'] === 'ARCHIVE') throw sqlErrors.illegalHa(name);
}
