/**
 * The KV keys of schema metadata. The layout is TiDB's `m` key space, which maps strings and hashes to ordered keys. A
 * hash field has the key 'm' ‖ memcomparable(name) ‖ u64(type) ‖ memcomparable(field).
 */

import {
  decodeBytes,
  encodeBytes,
  encodeUint64,
  type Key,
  type KeyRange,
  keyOf,
  prefixRange,
} from '../../base/index.ts';

const META_PREFIX = 'm';
const STRING_KEY_TYPE_FLAG = encodeUint64(BigInt('s'.charCodeAt(0)));
const HASH_KEY_TYPE_FLAG = encodeUint64(BigInt('h'.charCodeAt(0)));

function stringKey(name: string): Key {
  return `${META_PREFIX}${encodeBytes(keyOf(name))}${STRING_KEY_TYPE_FLAG}` as Key;
}

function hashPrefix(name: string): Key {
  return `${META_PREFIX}${encodeBytes(keyOf(name))}${HASH_KEY_TYPE_FLAG}` as Key;
}

function hashKey(name: string, field: string): Key {
  return `${hashPrefix(name)}${encodeBytes(keyOf(field))}` as Key;
}

export const nextGlobalIdKey: Key = stringKey('NextGlobalID');
export const schemaVersionKey: Key = stringKey('SchemaVersionKey');
/** Every change of the accounts writes a new value here. */
export const accountsVersionKey = 'mshoal:accounts-version' as Key;
/** Lists the records that the last change of the accounts wrote or deleted. */
export const lastAccountsChangeKey = 'mshoal:accounts-change' as Key;
/** A counter of the changes that `leased-settings.ts` has announced. */
export const settingsVersionKey = 'mshoal:settings-version' as Key;
/** The MySQL version that the database announces. */
export const mysqlVersionKey = 'mshoal:mysql-version' as Key;
export const databasesRange: KeyRange = prefixRange(hashPrefix('DBs'));

/** TiDB writes these when it first starts on a cluster, beginning with the last two. Shoal never writes them. */
export const tidbBootstrapKeys: readonly Key[] = ['BootstrapKey', 'BootTableVersion', 'DDLTableVersion'].map(stringKey);

/** The schema diff of each version. */
export const schemaDiffs: KeyRange = { start: stringKey('Diff:'), end: stringKey('Diff;') };

export function schemaDiffKey(version: number): Key {
  return stringKey(`Diff:${version}`);
}

export function schemaDiffPartKey(version: number, part: number): Key {
  return stringKey(`Diff:${version}:${part}`);
}

export function databaseKey(databaseId: number): Key {
  return hashKey('DBs', `DB:${databaseId}`);
}

/** Returns the range of one database's metadata: its tables, and the id counters of the tables that were created in it. */
export function databaseRange(databaseId: number): KeyRange {
  return prefixRange(hashPrefix(`DB:${databaseId}`));
}

/** The union of all `databaseRange`s. */
export const databaseContents: KeyRange = prefixRange(`${META_PREFIX}DB:` as Key);

/** Returns the range of one database's table definitions. */
export function tablesRange(databaseId: number): KeyRange {
  const prefix = hashPrefix(`DB:${databaseId}`);
  const field = encodeBytes(keyOf('Table:'));
  return prefixRange(`${prefix}${field.slice(0, 'Table:'.length)}` as Key);
}

export function tableKey(databaseId: number, tableId: number): Key {
  return hashKey(`DB:${databaseId}`, `Table:${tableId}`);
}

/** The stored programs of all databases. */
export const storedProgramsRange: KeyRange = prefixRange(hashPrefix('Programs'));

export function storedProgramKey(id: number): Key {
  return hashKey('Programs', `Program:${id}`);
}

export const resourceGroupsKey: Key = keyOf('mshoal:resource:records');
/** It changes with every global plan binding. */
export const bindingsVersionKey: Key = keyOf('mshoal:binding:version');

/** TiDB's placement policies. */
export const policiesRange: KeyRange = prefixRange(hashPrefix('Policies'));
/** The last allocated policy id. */
export const policyIdKey: Key = stringKey('PolicyGlobalID');

export function policyKey(id: number): Key {
  return hashKey('Policies', `Policy:${id}`);
}

export const eventTimesRange: KeyRange = prefixRange(hashPrefix('EventTimes'));

/** The key of the time, in seconds, at which a scheduled event was last due. */
export function eventLastDueKey(id: number): Key {
  return hashKey('EventTimes', `Event:${id}`);
}

/** Holds the lease of the server on which the event is running. */
export function eventLeaseKey(id: number): Key {
  return keyOf(`mshoal:event-lease:${id}`);
}

/** The key of one of a table's id counters. Only `ids/stored-counter.ts` uses it. */
export function tableCounterKey(databaseId: number, field: string): Key {
  return hashKey(`DB:${databaseId}`, field);
}

/** Key ranges that wait to be destroyed. */
export const discardedRanges: KeyRange = prefixRange(hashPrefix('DiscardedRanges'));

export function discardedRangeKey(id: number): Key {
  return hashKey('DiscardedRanges', `Range:${id}`);
}

/** The tables and databases that FLASHBACK can bring back, by their ids. */
export const recycleBin: KeyRange = prefixRange(hashPrefix('RecycleBin'));

export function recycleBinKey(id: number): Key {
  return hashKey('RecycleBin', sortableIdText(id));
}

/** The shadow tables of running ALTER TABLE copies, by shadow table id. */
export const unfinishedTableCopiesRange: KeyRange = prefixRange(hashPrefix('UnfinishedCopies'));

export function unfinishedCopyKey(id: number): Key {
  return hashKey('UnfinishedCopies', `Table:${id}`);
}

/** Row counts, by the id of a table's key range. */
export const tableRowCountsRange: KeyRange = prefixRange(hashPrefix('TableCounts'));

export function tableRowCountKey(tableId: number): Key {
  return hashKey('TableCounts', `Table:${tableId}`);
}

export const tableStatisticsRange: KeyRange = prefixRange(hashPrefix('TableStatistics'));

/** The key of a table's collected statistics, by table identity. */
export function tableStatisticsKey(identity: number): Key {
  return hashKey('TableStatistics', `Table:${identity}`);
}

/** The crash recovery marks of id counters that are in use. See `ids/recovery-marks.ts`. */
export const idRecoveryMarksRange: KeyRange = prefixRange(hashPrefix('OpenCounters'));

export function idRecoveryMarkKey(counter: Key): Key {
  return hashKey('OpenCounters', counter);
}

/** Finished DDL jobs, by job id. */
export const endedJobs: KeyRange = prefixRange(hashPrefix('DDLJobHistory'));

export function endedJobKey(id: number): Key {
  return hashKey('DDLJobHistory', sortableIdText(id));
}

/** Running DDL jobs, by job id. */
export const runningJobs: KeyRange = prefixRange(hashPrefix('DDLJobs'));

export function runningJobKey(id: number): Key {
  return hashKey('DDLJobs', sortableIdText(id));
}

/** A decoded schema metadata key, for CDC subscribers. */
export type SchemaKey =
  | { readonly kind: 'database'; readonly id: number }
  | { readonly kind: 'table'; readonly databaseId: number; readonly id: number }
  /** A finished DDL job. */
  | { readonly kind: 'job'; readonly id: number };

const DATABASES_PREFIX = hashPrefix('DBs');
const ENDED_JOBS_PREFIX = hashPrefix('DDLJobHistory');
const DATABASE_HASH_PREFIX = `${META_PREFIX}DB:`;

/** Decodes the key of a database, a table or a finished job. Returns undefined for any other key. */
export function parseSchemaKey(key: Key): SchemaKey | undefined {
  if (key.startsWith(DATABASES_PREFIX))
    return { kind: 'database', id: numberAfter('DB:', decodeBytes(key, DATABASES_PREFIX.length).value) };
  if (key.startsWith(ENDED_JOBS_PREFIX))
    return { kind: 'job', id: Number(decodeBytes(key, ENDED_JOBS_PREFIX.length).value) };
  if (!key.startsWith(DATABASE_HASH_PREFIX)) return undefined;
  const { value: name, end } = decodeBytes(key, META_PREFIX.length);
  if (!key.startsWith(HASH_KEY_TYPE_FLAG, end)) return undefined;
  const field = decodeBytes(key, end + HASH_KEY_TYPE_FLAG.length).value;
  if (!field.startsWith('Table:')) return undefined;
  return { kind: 'table', databaseId: numberAfter('DB:', name), id: numberAfter('Table:', field) };
}

function numberAfter(prefix: string, text: string): number {
  return Number(text.slice(prefix.length));
}

export const schemaVersionTimesRange: KeyRange = prefixRange(hashPrefix('SchemaTimes'));

/** The commit timestamp of a schema version. */
export function schemaTimeKey(version: number): Key {
  return hashKey('SchemaTimes', sortableIdText(version));
}

/** The oldest schema version that the history retains. */
export const oldestVersionKey: Key = stringKey('OldestSchemaVersion');

function sortableIdText(id: number): string {
  return String(id).padStart(16, '0');
}
