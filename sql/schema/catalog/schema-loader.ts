/**
 * Reads the definitions of databases, tables and stored programs from the KV. Given the schema at another version, it
 * reads only what the schema diffs between the two versions name, so a schema change costs the other gateways the same
 * however many tables there are.
 */

import type { Key } from '../../../base/index.ts';
import type { DatabaseInfo, TableInfo } from '../../../engine/index.ts';
import type { Reader } from '../../../tikv-lite/index.ts';
import { programKey as nameKey, type ProgramInfo } from '../../statement/program-info.ts';
import type { CatalogDatabase, CatalogSnapshot } from './catalog-snapshot.ts';
import { readRecords } from './json-records.ts';
import { decodeDatabase, decodeTable } from './meta-json.ts';
import { databasesRange, storedProgramsRange, tableKey, tablesRange } from './meta-keys.ts';
import { scanAll } from './range-scans.ts';
import { readDiffs } from './schema-history.ts';

/** Beyond this many versions or lookups of tables, the whole schema is read. */
const MAX_INCREMENTAL_LOAD_VERSIONS = 256;
const MAX_INCREMENTAL_LOAD_TABLES = 4096;

type Databases = ReadonlyMap<string, CatalogDatabase>;
type DatabaseWithoutTables = Omit<CatalogDatabase, 'tables'>;

export async function readDatabases(reader: Reader): Promise<Databases> {
  const databases = new Map<string, CatalogDatabase>();
  for (const { info, programs } of await readDatabasesWithoutTables(reader)) {
    const tables = new Map<string, TableInfo>();
    for (const { value } of await scanAll(reader, tablesRange(info.id))) {
      const table = decodeTable(info.id, value);
      tables.set(table.name, table);
    }
    databases.set(info.name, { info, tables, programs });
  }
  return databases;
}

/**
 * Returns the databases of `version`, which is the one that `reader` sees. Unchanged definitions are shared with
 * `known`, which may be older or newer. `history` must see both versions.
 */
export async function readDatabasesFrom(
  known: CatalogSnapshot,
  version: number,
  { reader, history }: { readonly reader: Reader; readonly history: Reader },
): Promise<Databases> {
  const [older, newer] = [Math.min(known.version, version), Math.max(known.version, version)];
  const diffs =
    older === 0 || newer - older > MAX_INCREMENTAL_LOAD_VERSIONS
      ? undefined
      : await readDiffs(history, older + 1, newer);
  if (diffs === undefined) return readDatabases(reader);
  const changed = new Map(diffs.flatMap(({ tables = [] }) => tables.map(({ id, databaseId }) => [id, databaseId])));
  const hasDatabaseChanges = diffs.some(({ databases = [] }) => databases.length > 0);
  const databases = hasDatabaseChanges ? await readDatabasesWithoutTables(reader) : [...known.databases.values()];
  const tables = await readTables(reader, changed, databases);
  return tables === undefined ? readDatabases(reader) : withTables(known, databases, changed, tables);
}

/**
 * Reads the changed tables that exist, or returns undefined if that takes too many lookups. `changed` has a database
 * that each table was in. A table that is not there may have been renamed into any other.
 */
async function readTables(
  reader: Reader,
  changed: ReadonlyMap<number, number>,
  databases: readonly DatabaseWithoutTables[],
): Promise<readonly TableInfo[] | undefined> {
  if (changed.size > MAX_INCREMENTAL_LOAD_TABLES) return undefined;
  const found = await readTablesAt(reader, [...changed]);
  const foundIds = new Set<number>(found.map(({ id }) => id));
  const missing = [...changed.keys()].filter((id) => !foundIds.has(id));
  if (missing.length * databases.length > MAX_INCREMENTAL_LOAD_TABLES) return undefined;
  const elsewhere = missing.flatMap((id) => databases.map(({ info }) => [id, info.id] as const));
  return [...found, ...(await readTablesAt(reader, elsewhere))];
}

async function readTablesAt(
  reader: Reader,
  places: readonly (readonly [tableId: number, databaseId: number])[],
): Promise<TableInfo[]> {
  if (places.length === 0) return [];
  const databaseIds = new Map<Key, number>(places.map(([id, databaseId]) => [tableKey(databaseId, id), databaseId]));
  const values = await reader.batchGet([...databaseIds.keys()]);
  return [...values].map(([key, value]) => decodeTable(databaseIds.get(key) as DatabaseInfo['id'], value));
}

/** Returns the databases with the tables of `known`, in which `tables` replace the changed ones. */
function withTables(
  known: CatalogSnapshot,
  databases: readonly DatabaseWithoutTables[],
  changed: ReadonlyMap<number, number>,
  tables: readonly TableInfo[],
): Databases {
  const knownTables = new Map([...known.databases.values()].map(({ info, tables }) => [info.id, tables]));
  const affected = new Set([...changed.values(), ...tables.map(({ databaseId }) => databaseId)]);
  for (const id of changed.keys()) affected.add(known.tableById(id)?.databaseId ?? 0);
  const result = new Map<string, CatalogDatabase>();
  for (const { info, programs } of databases) {
    let own = knownTables.get(info.id) ?? new Map<string, TableInfo>();
    if (affected.has(info.id)) {
      const kept = [...own.values()].filter(({ id }) => !changed.has(id));
      const read = tables.filter(({ databaseId }) => databaseId === info.id);
      own = new Map([...kept, ...read].map((table) => [table.name, table]));
    }
    result.set(info.name, { info, tables: own, programs });
  }
  return result;
}

async function readDatabasesWithoutTables(reader: Reader): Promise<readonly DatabaseWithoutTables[]> {
  const programs = new Map<number, Map<string, ProgramInfo>>();
  for (const program of await readRecords<ProgramInfo>(reader, storedProgramsRange)) {
    const known = programs.get(program.databaseId) ?? new Map<string, ProgramInfo>();
    programs.set(program.databaseId, known.set(nameKey(program.kind, program.name), program));
  }
  return (await scanAll(reader, databasesRange)).map(({ value }) => {
    const info = decodeDatabase(value);
    return { info, programs: programs.get(info.id) };
  });
}
