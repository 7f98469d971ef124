/**
 * The steps that every restore takes for its tables. A restored table always gets new ids, so nothing that refers to an
 * earlier table, such as a pending range deletion or a cache, can reach it.
 */

import { tableRanges } from '../../../../engine/index.ts';
import { readStoredValues } from '../../../coordination/ids/stored-counter.ts';
import type { BackedUpSchema } from '../../../schema/catalog/backed-up-schema.ts';
import type { Catalog, SchemaEdit } from '../../../schema/catalog/catalog.ts';
import { destroyImmediately } from '../../../schema/catalog/discarded-ranges.ts';
import { lastUsedId } from '../../../schema/table/resume-ids.ts';
import type { RestoredTableMapping } from '../../../statement/backups.ts';

/** Writes the rows of the tables under their new ids, and returns the number of rows by id. */
export type RowCopier<T = RestoredTableMapping> = (copies: readonly T[]) => Promise<ReadonlyMap<number, number>>;

/** Calls `copy` for the tables that are not views. */
export async function copyRestoredRows<T extends RestoredTableMapping>(
  { storage }: Catalog,
  tables: readonly T[],
  copy: RowCopier<T>,
): Promise<ReadonlyMap<number, number>> {
  const copies = tables.filter(({ from }) => from.view === undefined);
  try {
    return await copy(copies);
  } catch (error) {
    // Discarded ranges would keep their space until garbage collection.
    const ranges = copies.flatMap(({ to }) => tableRanges(to));
    await destroyImmediately(storage, ranges);
    throw error;
  }
}

/** Continues the table's row ids and AUTO_INCREMENT values where the backed-up table stood. */
export async function writeIdCounters(
  { ids }: Catalog,
  schema: SchemaEdit,
  backup: BackedUpSchema,
  { from, to }: RestoredTableMapping,
): Promise<void> {
  const { autoIncrement: stored, rowId, mark } = await readStoredValues(backup, from);
  const autoIncrement = mark === undefined ? stored : await lastUsedId(schema.transaction, to, stored, mark);
  await ids.set(schema, to, { autoIncrement, rowId });
}
