/**
 * Restores the schema, accounts and settings from a backup's metadata keys into an empty cluster. The rows have already
 * been written under table ids that the schema does not reference yet, so one schema change makes everything visible.
 *
 * DDL jobs that were running are rolled back. If one of them completed later, the binlog has its statement.
 */

import {
  type DatabaseId,
  type Key,
  type KeyRange,
  type KvPair,
  keyOf,
  nextKey,
  prefixRange,
} from '../../../base/index.ts';
import {
  hasLeftovers,
  isGlobalIndex,
  isVector,
  physicalIds,
  sqlErrors,
  type TableInfo,
  tableIdOfKey,
} from '../../../engine/index.ts';
import { rangeContains, type Storage, type Transaction } from '../../../tikv-lite/index.ts';
import { decodeRecord, parseCounter } from '../../metadata/json-records.ts';
import {
  accountsVersionKey,
  databasesRange,
  discardedRanges,
  endedJobs,
  mysqlVersionKey,
  nextGlobalIdKey,
  oldestVersionKey,
  parseSchemaKey,
  recycleBin,
  runningJobs,
  schemaDiffs,
  schemaVersionKey,
  schemaVersionTimesRange,
  storedProgramsRange,
} from '../../metadata/meta-keys.ts';
import { inTransaction } from '../../metadata/metadata-transaction.ts';
import { pagesOf } from '../../metadata/range-scans.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import { hasCollationKeys, hasPaddedBounds } from './backed-up-schema.ts';
import {
  type BinlogSettings,
  binlogSettingsKey,
  decodeBinlogSettings,
  encodeBinlogRecord,
  putBinlogMetadata,
} from './binlog-records.ts';
import type { Catalog, SchemaEdit } from './catalog.ts';
import { allTables } from './catalog-snapshot.ts';
import type { DdlJob } from './ddl-job.ts';
import { undoJob } from './job-rollback.ts';
import { decodeDatabase, decodeTable } from './meta-json.ts';
import { withTtlDisabled } from './table-ttl.ts';

/** The prefix of all metadata keys. */
const META_KEY_PREFIX = 'm';
/** The prefix of metadata outside the schema: accounts, variables, and coordination between processes. */
const INTERNAL_KEY_PREFIX = 'mshoal:';
/** The only keys under that prefix that are restored. */
const RESTORED_INTERNAL_PREFIXES = [
  'mshoal:account:',
  'mshoal:binding:',
  mysqlVersionKey,
  'mshoal:resource:records',
  'mshoal:variable:',
] as const;
/** The schema history is not restored, because the new cluster starts its own. The recycle bin refers to that history. */
export const SCHEMA_HISTORY_RANGES = [endedJobs, recycleBin, schemaDiffs, schemaVersionTimesRange];

export function isSchemaKey(key: Key): boolean {
  return key.startsWith(META_KEY_PREFIX);
}

function shouldRestoreKey(key: Key): boolean {
  if (key.startsWith(INTERNAL_KEY_PREFIX)) return RESTORED_INTERNAL_PREFIXES.some((prefix) => key.startsWith(prefix));
  if (key === schemaVersionKey || key === nextGlobalIdKey || key === oldestVersionKey) return false;
  return !rangeContains(runningJobs, key) && !SCHEMA_HISTORY_RANGES.some((range) => rangeContains(range, key));
}

/** Returns the last object id that the source cluster allocated, or undefined if `pairs` does not contain it. */
export function lastGlobalIdIn(pairs: readonly KvPair[]): bigint | undefined {
  const found = pairs.find(({ key }) => key === nextGlobalIdKey);
  return found && parseCounter(found.value);
}

/** Returns the name of the table that a row belongs to, if `pairs` contains its definition. */
export function tableNameIn(pairs: readonly KvPair[], rowKey: Key): string | undefined {
  const storedId = tableIdOfKey(rowKey);
  for (const { key, value } of pairs) {
    const definition = parseSchemaKey(key);
    if (definition?.kind !== 'table') continue;
    const table = decodeTable(definition.databaseId as DatabaseId, value);
    if (physicalIds(table).some((id) => id === storedId)) return table.name;
  }
  return undefined;
}

/**
 * Reserves all ids up to `last`, so that tables created during the restore cannot collide with restored ones. Returns the
 * last id that the cluster had used before, or undefined and does nothing if it has databases. The caller must delete the
 * rows under those ids.
 */
export function reserveTableIds(catalog: Catalog, last: bigint): Promise<bigint | undefined> {
  return catalog.changeSchema(async (schema) => {
    if (schema.snapshot.databases.size > 0) return undefined;
    const used = parseCounter(await schema.transaction.get(nextGlobalIdKey));
    schema.reserveIdsUpTo(last);
    // Tables that were dropped here had the same ids, so their deferred deletion would destroy restored rows.
    for (const range of [recycleBin, discardedRanges]) await clearRange(schema.transaction, range);
    return used;
  });
}

/**
 * Restores the schema. `pairs` must hold every key that satisfies `isSchemaKey`, in key order. Returns false and does
 * nothing if the cluster already has databases.
 */
export function restoreSchema(catalog: Catalog, pairs: readonly KvPair[]): Promise<boolean> {
  return catalog.changeSchema(async (schema) => {
    if (schema.snapshot.databases.size > 0) return false;
    await putAll(schema, pairs);
    await checkTablesSupported(catalog, allTables(schema.databases()));
    return true;
  });
}

/**
 * Disables all enabled events, as on a replica, because the binlog to be replayed already contains their effects.
 * Returns their ids.
 */
export async function suspendEvents(catalog: Catalog): Promise<readonly number[]> {
  return updateScheduledEvents(catalog, ({ status }) => (status === 'ENABLED' ? 'REPLICA_SIDE_DISABLED' : status));
}

export async function resumeEvents(catalog: Catalog, ids: readonly number[]): Promise<void> {
  const asleep = new Set(ids);
  await updateScheduledEvents(catalog, ({ status }, id) => (asleep.has(id) ? 'ENABLED' : status));
}

/** Sets TTL_ENABLE='OFF' on all tables, since the replayed binlog may have enabled it. */
export function disableTtl(catalog: Catalog): Promise<void> {
  return catalog.changeSchema((schema) => {
    for (const { info, tables } of schema.snapshot.databases.values()) {
      for (const table of tables.values()) {
        const disabled = withTtlDisabled(table);
        if (disabled !== table) schema.putTable(info, disabled);
      }
    }
  });
}

type EventInfo = NonNullable<ProgramInfo['event']>;

function updateScheduledEvents(
  catalog: Catalog,
  statusOf: (event: EventInfo, id: number) => EventInfo['status'],
): Promise<readonly number[]> {
  return catalog.changeSchema((schema) => {
    const changed: number[] = [];
    for (const { info, programs } of schema.snapshot.databases.values()) {
      for (const program of programs?.values() ?? []) {
        const { event, id } = program;
        const status = event && statusOf(event, id);
        if (event === undefined || status === undefined || status === event.status) continue;
        schema.putProgram(info, { ...program, event: { ...event, status } });
        changed.push(id);
      }
    }
    return changed;
  });
}

/** Throws 1235 if some server would misread the global indexes, vectors, partition bounds or keys of the tables. */
export async function checkTablesSupported({ features }: Catalog, tables: readonly TableInfo[]): Promise<void> {
  if (tables.some(({ indexes }) => indexes.some(isGlobalIndex)) && !(await features.isActive('global-indexes')))
    throw sqlErrors.notSupportedYet('RESTORE of a global index before all servers are upgraded');
  if (tables.some(({ columns }) => columns.some(isVector)) && !(await features.isActive('vectors')))
    throw sqlErrors.notSupportedYet('RESTORE of a VECTOR column before all servers are upgraded');
  if (tables.some(hasLeftovers) && !(await features.isActive('leftover-entries')))
    throw sqlErrors.notSupportedYet('RESTORE of a partly removed partition before all servers are upgraded');
  if (tables.some(hasPaddedBounds) && !(await features.isActive('padded-keys')))
    throw sqlErrors.notSupportedYet('RESTORE of range partitions on padded strings before all servers are upgraded');
  if (tables.some(hasCollationKeys) && !(await features.isActive('collation-keys')))
    throw sqlErrors.notSupportedYet('RESTORE of string keys of format 2 before all servers are upgraded');
}

async function putAll(schema: SchemaEdit, pairs: readonly KvPair[]): Promise<void> {
  const { transaction } = schema;
  for (const prefix of RESTORED_INTERNAL_PREFIXES) await clearRange(transaction, prefixRange(keyOf(prefix)));
  const databases = pairs
    .filter(({ key }) => rangeContains(databasesRange, key))
    .map(({ value }) => decodeDatabase(value));
  const byId = new Map(databases.map((info) => [info.id as number, info]));
  const jobs = new Map(
    pairs
      .filter(({ key }) => rangeContains(runningJobs, key))
      .map(({ value }) => decodeRecord<DdlJob>(value))
      .map((job) => [job.id, job]),
  );
  for (const info of databases) schema.putDatabase(info);
  for (const { key, value } of pairs) {
    if (key === nextGlobalIdKey) schema.reserveIdsUpTo(parseCounter(value));
    if (key === binlogSettingsKey) await putBinlogSettings(transaction, decodeBinlogSettings(value));
    if (!shouldRestoreKey(key) || rangeContains(databasesRange, key)) continue;
    const definition = parseSchemaKey(key);
    const owner = definition?.kind === 'table' ? byId.get(definition.databaseId) : undefined;
    if (owner !== undefined) {
      const current = decodeTable(owner.id, value);
      const job = current.job === undefined ? undefined : jobs.get(current.job);
      if (job?.work === undefined) schema.putTable(owner, withTtlDisabled({ ...current, job: undefined }));
      else undoJob(schema, job, { database: owner, current }, withTtlDisabled);
    } else if (rangeContains(storedProgramsRange, key)) {
      const program = decodeRecord<ProgramInfo>(value);
      const home = byId.get(program.databaseId);
      if (home !== undefined) schema.putProgram(home, program);
    } else transaction.put(key, value);
  }
  transaction.put(accountsVersionKey, Buffer.from(String(transaction.startTs)));
  // The restored data is not in the binlog, which a binlog backup of this cluster must know.
  if ((await transaction.get(binlogSettingsKey)) !== undefined)
    putBinlogMetadata(transaction, 0, { kind: 'transaction', isHidden: true });
}

/** Deletes a range. Without this, the new cluster's own root account would be added to the restored accounts. */
async function clearRange(transaction: Transaction, range: KeyRange): Promise<void> {
  for await (const page of pagesOf(transaction.scan(range, {}))) for (const { key } of page) transaction.delete(key);
}

/** Restores the user-configurable binlog settings, and keeps the identity of this cluster's own log. */
async function putBinlogSettings(transaction: Transaction, restored: BinlogSettings): Promise<void> {
  const own = await transaction.get(binlogSettingsKey);
  if (own === undefined) return;
  const { maxFileBytes, rowMetadata, expireSeconds, keepsExpired, slotMaxBytes } = restored;
  const settings = {
    ...decodeBinlogSettings(own),
    maxFileBytes,
    rowMetadata,
    expireSeconds,
    keepsExpired,
    slotMaxBytes,
  };
  transaction.put(binlogSettingsKey, encodeBinlogRecord(settings));
}

/** The key ranges of persistent settings, most of which the binlog does not record. See `restoreSettings`. */
export const persistedSettingKeyRanges: readonly KeyRange[] = [
  prefixRange(keyOf('mshoal:variable:')),
  { start: binlogSettingsKey, end: nextKey(binlogSettingsKey) },
  { start: mysqlVersionKey, end: nextKey(mysqlVersionKey) },
];

/** Replaces the persistent settings with `pairs`, which must hold all keys of `persistedSettingKeyRanges`. */
export function restoreSettings(storage: Storage, pairs: readonly KvPair[]): Promise<void> {
  return inTransaction(storage, async (transaction) => {
    await clearRange(transaction, persistedSettingKeyRanges[0] as KeyRange);
    for (const { key, value } of pairs) {
      if (key === binlogSettingsKey) await putBinlogSettings(transaction, decodeBinlogSettings(value));
      else transaction.put(key, value);
    }
  });
}

/** Returns the reason why the cluster cannot be restored into, or undefined if it can. */
export async function whyClusterNotEmpty(
  catalog: Catalog,
  accounts: readonly { readonly user: string }[],
): Promise<string | undefined> {
  const { databases } = await catalog.reload();
  const [database] = databases.keys();
  if (database !== undefined) return `it has a database, ${database}`;
  const account = accounts.find(({ user }) => user !== 'root');
  if (account !== undefined) return `it has an account, ${account.user}`;
  // Gateways may have cached data for earlier tables with the same ids.
  return catalog.isShared && catalog.snapshot().version > 0 ? 'it had databases before' : undefined;
}
