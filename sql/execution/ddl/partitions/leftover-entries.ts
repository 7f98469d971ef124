/**
 * Deletes the global index entries that DROP PARTITION or TRUNCATE PARTITION has left (`PartitioningInfo.leftovers`).
 * They are found from the rows of the removed partitions, which are kept until then. An entry is deleted only if it still
 * names such a partition, so the work may be repeated, and may overlap with writers that take over its key.
 */

import { type KvPair, nextKey, reportIfBug, type TableId, type ValueOrPromise } from '../../../../base/index.ts';
import { recordRange, type TableInfo, tableRange, withoutLeftovers } from '../../../../engine/index.ts';
import type { Transaction } from '../../../../tikv-lite/index.ts';
import { inTransaction } from '../../../metadata/metadata-transaction.ts';
import { firstPage } from '../../../metadata/range-scans.ts';
import type { Catalog } from '../../../schema/catalog/catalog.ts';
import { tablesOf } from '../../../schema/catalog/versions/databases.ts';
import { SchemaIndex } from '../../../schema/catalog/versions/schema-index.ts';
import { GlobalIndexEntries } from '../../../schema/table/global-entries.ts';
import { tableCodec } from '../../../schema/table/table-codec.ts';

const PAGE_ROWS = 256;

/** The migration of an outdated table leaves its leftovers behind. */
const TABLES_WITH_LEFTOVERS = new SchemaIndex(tablesOf, ({ partitioning, oldFormat }) =>
  partitioning?.leftovers && !oldFormat ? [0] : [],
);

/** Called between transactions. It throws to stop the work. */
type Pause = () => ValueOrPromise<void>;

/** Does nothing if the table has no leftover entries. Reads and writes continue meanwhile. */
export async function deleteLeftoverEntries(catalog: Catalog, table: TableInfo, pause: Pause): Promise<void> {
  const ids = table.partitioning?.leftovers?.ids;
  if (ids === undefined) return;
  catalog.cleanedTables.add(table.id);
  try {
    // A gateway that still has the partitions would miss their entries. An empty change waits for all of them to reload.
    await catalog.changeSchema(() => undefined);
    for (const id of ids) await deleteEntriesOfPartition(catalog, table, id, pause);
    await catalog.changeSchema((schema) => {
      const current = schema.snapshot.tableById(table.id);
      const database = current && schema.snapshot.databaseOf(current);
      if (current === undefined || database === undefined || current.partitioning?.leftovers?.ids[0] !== ids[0]) return;
      schema.putTable(database.info, withoutLeftovers(current));
      for (const id of ids) schema.discardRange(tableRange(id));
    });
  } finally {
    catalog.cleanedTables.delete(table.id);
  }
}

async function deleteEntriesOfPartition(
  { storage }: Catalog,
  table: TableInfo,
  id: TableId,
  pause: Pause,
): Promise<void> {
  const entries = new GlobalIndexEntries(table);
  const codec = tableCodec(table);
  let range = recordRange(id);
  const deletePage = async (transaction: Transaction): Promise<KvPair | undefined> => {
    const page = await firstPage(transaction.scan(range, { limit: PAGE_ROWS }), PAGE_ROWS);
    const rows = page.map(({ key, value }) => entries.decode(codec.handleOf(key), value));
    await entries.removeLeftovers(transaction, rows, id);
    return page.at(-1);
  };
  for (;;) {
    await pause();
    const last = await inTransaction(storage, deletePage);
    if (last === undefined) return;
    range = { ...range, start: nextKey(last.key) };
  }
}

/** Finishes the work of statements that were interrupted, or whose server is gone. Returns whether there was any to watch. */
export async function deleteAbandonedEntries(catalog: Catalog, pause: Pause): Promise<boolean> {
  const tables = catalog.snapshot().index(TABLES_WITH_LEFTOVERS).get(0) ?? [];
  for (const { info } of tables) {
    const isFree = await inTransaction(catalog.storage, (transaction) =>
      catalog.leases.acquire(transaction, info.partitioning?.leftovers),
    );
    if (isFree && !catalog.cleanedTables.has(info.id))
      await deleteLeftoverEntries(catalog, info, pause).catch(reportIfBug);
  }
  return tables.length > 0;
}
