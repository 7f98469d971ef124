/**
 * Reads the definitions of databases, tables and stored programs from the KV. Given the schema at another version, it
 * reads only what the schema diffs between the two versions name, so a schema change costs the other gateways the same
 * however many tables there are.
 */

import { groupBy, type Key } from '../../../base/index.ts';
import type { DatabaseInfo, TableInfo } from '../../../engine/index.ts';
import type { Reader } from '../../../tikv-lite/index.ts';
import { decodeRecord, readRecords } from '../../metadata/json-records.ts';
import {
  databaseKey,
  databasesRange,
  storedProgramKey,
  storedProgramsRange,
  tableKey,
  tablesRange,
} from '../../metadata/meta-keys.ts';
import { scanAll } from '../../metadata/range-scans.ts';
import { programKey as nameKey, type ProgramInfo } from '../../statement/program-info.ts';
import { type CatalogSnapshot, PROGRAMS_BY_ID } from './catalog-snapshot.ts';
import { decodeDatabase, decodeTable } from './meta-json.ts';
import { readDiffs, type SchemaDiff } from './schema-history.ts';
import { type CatalogDatabase, type Databases, withDatabase, withProgram, withTable } from './versions/databases.ts';

/** Beyond this many versions or lookups of tables, the whole schema is read. */
const MAX_INCREMENTAL_LOAD_VERSIONS = 256;
const MAX_INCREMENTAL_LOAD_TABLES = 4096;
/** The number of databases whose tables are read concurrently. */
const CONCURRENT_SCANS = 16;

type TablePlace = readonly [tableId: number, databaseId: number];

/** The ids of changed objects, and the definitions of those that exist. */
interface Reloaded<T> {
  readonly ids: readonly number[];
  readonly found: readonly T[];
}

export async function readDatabases(reader: Reader): Promise<Databases> {
  const programs = groupBy(await readRecords<ProgramInfo>(reader, storedProgramsRange), ({ databaseId }) => databaseId);
  const read = async (info: DatabaseInfo): Promise<CatalogDatabase> => {
    const tables = (await scanAll(reader, tablesRange(info.id))).map(({ value }) => decodeTable(info.id, value));
    const own = programs.get(info.id);
    return {
      info,
      tables: new Map(tables.map((table) => [table.name, table])),
      programs: own && new Map(own.map((program) => [nameKey(program.kind, program.name), program])),
    };
  };
  const infos = (await scanAll(reader, databasesRange)).map(({ value }) => decodeDatabase(value));
  const databases = new Map<string, CatalogDatabase>();
  for (let at = 0; at < infos.length; at += CONCURRENT_SCANS) {
    for (const database of await Promise.all(infos.slice(at, at + CONCURRENT_SCANS).map(read)))
      databases.set(database.info.name, database);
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
  const ids = diffs.flatMap(({ databases = [] }) => databases.map(({ id }) => id));
  const tables = await readTables(reader, known, diffs, ids);
  if (tables === undefined) return readDatabases(reader);
  const databases = { ids, found: (await readValues(reader, ids.map(databaseKey))).map(decodeDatabase) };
  return withReloaded(known, databases, tables, await readPrograms(reader, known, diffs));
}

async function readValues(reader: Reader, keys: readonly Key[]): Promise<readonly Uint8Array[]> {
  return keys.length === 0 ? [] : [...(await reader.batchGet([...new Set(keys)])).values()];
}

/** Returns undefined if finding the tables takes too many lookups. */
async function readTables(
  reader: Reader,
  known: CatalogSnapshot,
  diffs: readonly SchemaDiff[],
  changedDatabaseIds: readonly number[],
): Promise<Reloaded<TableInfo> | undefined> {
  const places = diffs.flatMap(({ tables = [], hints }) => [
    ...tables.map(({ id, databaseId }): TablePlace => [id, databaseId]),
    ...(hints?.moved ?? []),
  ]);
  const ids = [...new Set(places.map(([id]) => id))];
  if (ids.length > MAX_INCREMENTAL_LOAD_TABLES) return undefined;
  const found = await readTablesAt(reader, places);
  if (diffs.every(({ hints }) => hints !== undefined)) return { ids, found };
  // An earlier release does not record whether a missing table was dropped or moved to another database.
  const foundIds = new Set<number>(found.map(({ id }) => id));
  const missing = ids.filter((id) => !foundIds.has(id));
  const databaseIds = [...Array.from(known.databases.values(), ({ info }) => info.id), ...changedDatabaseIds];
  if (missing.length * databaseIds.length > MAX_INCREMENTAL_LOAD_TABLES) return undefined;
  const elsewhere = missing.flatMap((id) => databaseIds.map((databaseId): TablePlace => [id, databaseId]));
  return { ids, found: [...found, ...(await readTablesAt(reader, elsewhere))] };
}

async function readTablesAt(reader: Reader, places: readonly TablePlace[]): Promise<TableInfo[]> {
  if (places.length === 0) return [];
  const databaseIds = new Map<Key, number>(places.map(([id, databaseId]) => [tableKey(databaseId, id), databaseId]));
  const values = await reader.batchGet([...databaseIds.keys()]);
  return [...values].map(([key, value]) => decodeTable(databaseIds.get(key) as DatabaseInfo['id'], value));
}

async function readPrograms(
  reader: Reader,
  known: CatalogSnapshot,
  diffs: readonly SchemaDiff[],
): Promise<Reloaded<ProgramInfo>> {
  if (diffs.some(({ hints, databases = [] }) => hints === undefined && databases.length > 0)) {
    const ids = Array.from(known.index(PROGRAMS_BY_ID).keys(), Number);
    return { ids, found: await readRecords<ProgramInfo>(reader, storedProgramsRange) };
  }
  const ids = diffs.flatMap(({ hints }) => hints?.programs ?? []);
  const values = await readValues(reader, ids.map(storedProgramKey));
  return { ids, found: values.map((value) => decodeRecord<ProgramInfo>(value)) };
}

/** Removes all old definitions before it adds the new ones, because objects may have swapped names. */
function withReloaded(
  known: CatalogSnapshot,
  databases: Reloaded<DatabaseInfo>,
  tables: Reloaded<TableInfo>,
  programs: Reloaded<ProgramInfo>,
): Databases {
  let result = known.databases;
  for (const id of tables.ids) {
    const table = known.tableById(id);
    const home = table && known.databaseOf(table);
    if (table?.id === id && home !== undefined) result = withTable(result, home.info.name, table.name, undefined);
  }
  for (const { database, info } of programs.ids.flatMap((id) => known.index(PROGRAMS_BY_ID).get(id) ?? []))
    result = withProgram(result, database, nameKey(info.kind, info.name), undefined);
  result = withReloadedDatabases(known.withDatabases(result), databases);
  const homes = known.withDatabases(result);
  for (const table of tables.found) {
    const home = homes.databaseOf(table);
    if (home !== undefined) result = withTable(result, home.info.name, table.name, table);
  }
  for (const info of programs.found) {
    const home = homes.databaseOf(info);
    if (home !== undefined) result = withProgram(result, home.info.name, nameKey(info.kind, info.name), info);
  }
  return result;
}

function withReloadedDatabases(known: CatalogSnapshot, { ids, found }: Reloaded<DatabaseInfo>): Databases {
  let result = known.databases;
  for (const { info } of ids.flatMap((databaseId) => known.databaseOf({ databaseId }) ?? []))
    result = withDatabase(result, info.name, undefined);
  for (const info of found)
    result = withDatabase(result, info.name, { tables: new Map(), ...known.databaseOf({ databaseId: info.id }), info });
  return result;
}
