/**
 * Restores the schema, accounts and settings of a backup into a cluster without databases. Every database, table and stored
 * program gets a new id. The rows are written first, and one schema change then makes everything visible.
 *
 * DDL jobs that were running are rolled back. If one of them completed later, the binlog has its statement. Dropped tables
 * and the schema history are not restored.
 */

import { type DatabaseId, defined, type Key, type KeyRange, type KvPair } from '../../../../base/index.ts';
import { type DatabaseInfo, stableTableId, type TableInfo } from '../../../../engine/index.ts';
import { rangeContains, type Transaction } from '../../../../tikv-lite/index.ts';
import { decodeRecord, encodeRecord } from '../../../metadata/json-records.ts';
import {
  accountsVersionKey,
  eventLastDueKey,
  eventTimesRange,
  mysqlVersionKey,
  tableRowCountKey,
  tableRowCountsRange,
  tableStatisticsKey,
  tableStatisticsRange,
} from '../../../metadata/meta-keys.ts';
import { BackedUpSchema, inKeyOrder, rangeOfKey, schemaKeyRanges } from '../../../schema/catalog/backed-up-schema.ts';
import { binlogSettingsKey, putBinlogMetadata } from '../../../schema/catalog/binlog-records.ts';
import type { Catalog, SchemaEdit } from '../../../schema/catalog/catalog.ts';
import { allTables } from '../../../schema/catalog/catalog-snapshot.ts';
import { clearRange, persistedSettingKeyRanges, putSettings } from '../../../schema/catalog/restored-schema.ts';
import { withTtlDisabled } from '../../../schema/catalog/table-ttl.ts';
import { beginTableCopies, claimTableCopies } from '../../../schema/catalog/unfinished-changes.ts';
import { definitionRanges } from '../../../schema/catalog/unlogged-definitions.ts';
import { withNewPhysicalIds } from '../../../schema/partition/new-ranges.ts';
import { accountRecordRanges } from '../../../schema/privilege/account-records.ts';
import type { TableRowCount } from '../../../schema/statistics/table-count.ts';
import type { RestoredTableMapping } from '../../../statement/backups.ts';
import { withTriggerTable } from './recovery.ts';
import { copyRestoredRows, type RowCopier, writeIdCounters } from './restored-tables.ts';

/** The records in these ranges refer to no object by its id. They replace the cluster's own, such as its root account. */
const REPLACED_RANGES: readonly KeyRange[] = [...definitionRanges, rangeOfKey(mysqlVersionKey), ...accountRecordRanges];
/** The lock is on a new id, so only the cleanup of interrupted changes can hold it. */
const OWNER_LOCK_WAIT_MS = 60_000;

/** The keys that `restoreCluster` needs, in key order. */
export const restoredMetadataRanges: readonly KeyRange[] = inKeyOrder([
  ...schemaKeyRanges,
  ...REPLACED_RANGES,
  ...persistedSettingKeyRanges,
  eventTimesRange,
  tableRowCountsRange,
  tableStatisticsRange,
]);

/** Returns the reason why the cluster cannot be restored into, or undefined if it can. */
export async function whyClusterNotEmpty(
  catalog: Catalog,
  accounts: readonly { readonly user: string }[],
): Promise<string | undefined> {
  const { databases } = await catalog.reload();
  const [database] = databases.keys();
  if (database !== undefined) return `it has a database, ${database}`;
  const account = accounts.find(({ user }) => user !== 'root');
  return account && `it has an account, ${account.user}`;
}

/**
 * `metadata` are the backup's keys in `restoredMetadataRanges`. Returns false and changes nothing if the cluster has
 * databases once the rows are written.
 */
export async function restoreCluster(catalog: Catalog, metadata: readonly KvPair[], copy: RowCopier): Promise<boolean> {
  const backup = new BackedUpSchema(metadata);
  const originals = inIdOrder(allTables(backup.databases));
  return catalog.unfinished.withNewCopies({ timeoutMs: OWNER_LOCK_WAIT_MS }, async (owner) => {
    const { placed: tables, ids } = await catalog.changeSchema((schema) =>
      beginTableCopies(schema, owner, (nextId) =>
        originals.map((from) => ({ from, to: withNewPhysicalIds(from, nextId(), nextId) })),
      ),
    );
    await copyRestoredRows(catalog, tables, copy);
    return catalog.changeSchema(async (schema) => {
      if (schema.snapshot.databases.size > 0) return false;
      await claimTableCopies(schema, ids);
      await putRecords(schema.transaction, metadata);
      await putObjects(catalog, schema, backup, tables);
      return true;
    });
  });
}

/** New ids are given in this order, so that objects keep the order in which they were created. */
function inIdOrder<T extends { readonly id: number }>(objects: Iterable<T>): T[] {
  return [...objects].sort((left, right) => left.id - right.id);
}

async function putRecords(transaction: Transaction, pairs: readonly KvPair[]): Promise<void> {
  for (const range of REPLACED_RANGES) {
    await clearRange(transaction, range);
    for (const { key, value } of pairs) if (rangeContains(range, key)) transaction.put(key, value);
  }
  await putSettings(
    transaction,
    pairs.filter(({ key }) => persistedSettingKeyRanges.some((range) => rangeContains(range, key))),
  );
  transaction.put(accountsVersionKey, Buffer.from(String(transaction.startTs)));
  // The restored data is not in the binlog, which a binlog backup of this cluster must know.
  if ((await transaction.get(binlogSettingsKey)) !== undefined)
    putBinlogMetadata(transaction, 0, { kind: 'transaction', isHidden: true });
}

async function putObjects(
  catalog: Catalog,
  schema: SchemaEdit,
  backup: BackedUpSchema,
  tables: readonly RestoredTableMapping[],
): Promise<void> {
  const originals = [...backup.databases.values()];
  const databases = new Map<number, DatabaseInfo>();
  for (const before of inIdOrder(originals.map(({ info }) => info))) {
    const database = { ...before, id: schema.allocateId() as DatabaseId };
    databases.set(before.id, database);
    schema.putDatabase(database);
  }
  const databaseOf = ({ databaseId }: { readonly databaseId: number }): DatabaseInfo =>
    defined(databases.get(databaseId), 'the database of a restored object');
  const byIdentity = new Map<number, TableInfo>();
  for (const { from, to: copy } of tables) {
    const database = databaseOf(from);
    const to = withTtlDisabled({ ...copy, databaseId: database.id, identity: undefined, counterHome: undefined });
    byIdentity.set(stableTableId(from), to);
    schema.putTable(database, to);
    if (to.view !== undefined) continue;
    await writeIdCounters(catalog, schema, backup, { from, to });
    putStatistics(schema.transaction, backup, { from, to });
  }
  for (const before of inIdOrder(originals.flatMap(({ programs }) => [...(programs?.values() ?? [])]))) {
    const database = databaseOf(before);
    const program = { ...before, id: schema.allocateId(), databaseId: database.id };
    const table = before.trigger && byIdentity.get(before.trigger.table);
    schema.putProgram(database, table === undefined ? program : withTriggerTable(program, table));
    copyValue(schema.transaction, backup.get(eventLastDueKey(before.id)), eventLastDueKey(program.id));
  }
}

function putStatistics(transaction: Transaction, backup: BackedUpSchema, { from, to }: RestoredTableMapping): void {
  copyValue(transaction, backup.get(tableStatisticsKey(stableTableId(from))), tableStatisticsKey(to.id));
  const stored = backup.get(tableRowCountKey(from.id));
  if (stored === undefined) return;
  const count = { ...decodeRecord<TableRowCount>(stored), table: to.id, identity: to.id, claimed: undefined };
  transaction.put(tableRowCountKey(to.id), encodeRecord<TableRowCount>(count));
}

function copyValue(transaction: Transaction, value: Uint8Array | undefined, key: Key): void {
  if (value !== undefined) transaction.put(key, value);
}
