/**
 * The schema in a backup, for BACKUP and RESTORE of single databases and tables: which keys such a backup needs, and
 * the definitions that a backup's keys describe.
 */

import { type Key, type KeyRange, type KvPair, nextKey } from '../../../base/index.ts';
import {
  indexRanges,
  recordRanges,
  stableTableId,
  type TableInfo,
  tableRanges,
  withoutLeftovers,
} from '../../../engine/index.ts';
import { type Reader, rangeContains } from '../../../tikv-lite/index.ts';
import { idAllocatorKeys } from '../../coordination/ids/stored-counter.ts';
import { decodeRecord, encodeRecord, parseCounter } from '../../metadata/json-records.ts';
import {
  databaseContents,
  databaseKey,
  databasesRange,
  idRecoveryMarksRange,
  nextGlobalIdKey,
  parseSchemaKey,
  policiesRange,
  runningJobKey,
  runningJobs,
  storedProgramKey,
  storedProgramsRange,
  tableKey,
} from '../../metadata/meta-keys.ts';
import type { ObjectName } from '../../statement/backups.ts';
import { programKey as nameKey, type ProgramInfo } from '../../statement/program-info.ts';
import type { SchemaEdit } from './catalog.ts';
import type { DdlJob } from './ddl-job.ts';
import { decodeDatabase, decodeTable } from './meta-json.ts';
import { readDatabases } from './schema-loader.ts';
import type { CatalogDatabase } from './versions/databases.ts';

export function rangeOfKey(key: Key): KeyRange {
  return { start: key, end: nextKey(key) };
}

/** Sorts ranges that are either disjoint or equal, and removes the duplicates. */
export function inKeyOrder(ranges: readonly KeyRange[]): readonly KeyRange[] {
  const distinct = new Map(ranges.map((range) => [range.start, range]));
  return [...distinct.values()].sort((left, right) => (left.start < right.start ? -1 : 1));
}

/** The keys that `BackedUpSchema` reads, in key order. */
export const schemaKeyRanges = inKeyOrder([
  rangeOfKey(nextGlobalIdKey),
  databasesRange,
  databaseContents,
  storedProgramsRange,
  policiesRange,
  runningJobs,
  idRecoveryMarksRange,
]);

/** Returns the ranges of a table's rows and of the entries of its indexes, in key order. */
export function dataRanges(table: TableInfo): readonly KeyRange[] {
  return inKeyOrder([...recordRanges(table), ...table.indexes.flatMap((index) => indexRanges(table, index))]);
}

/** The contents of a database, or one table with its triggers. */
export interface SelectedObjects {
  readonly database: CatalogDatabase['info'];
  readonly tables: readonly TableInfo[];
  readonly programs: readonly ProgramInfo[];
}

/** Returns undefined if the object does not exist. */
export function selectObjectsByName(
  databases: ReadonlyMap<string, CatalogDatabase>,
  name: ObjectName,
): SelectedObjects | undefined {
  const found = databases.get(name.database);
  if (found === undefined) return undefined;
  const programs = [...(found.programs?.values() ?? [])];
  if (name.table === undefined) return { database: found.info, tables: [...found.tables.values()], programs };
  const table = found.tables.get(name.table);
  if (table === undefined) return undefined;
  const triggers = programs.filter(({ trigger }) => trigger?.table === stableTableId(table));
  return { database: found.info, tables: [table], programs: triggers };
}

/** Returns the keys that a backup of the objects contains, in key order, or undefined if one of them does not exist. */
export async function rangesOfObjects(
  reader: Reader,
  objects: readonly ObjectName[],
): Promise<readonly KeyRange[] | undefined> {
  const databases = await readDatabases(reader);
  const ranges = [rangeOfKey(nextGlobalIdKey), policiesRange];
  for (const name of objects) {
    const selection = selectObjectsByName(databases, name);
    if (selection === undefined) return undefined;
    ranges.push(rangeOfKey(databaseKey(selection.database.id)));
    for (const { id } of selection.programs) ranges.push(rangeOfKey(storedProgramKey(id)));
    for (const table of selection.tables) {
      const job = table.job === undefined ? [] : [runningJobKey(table.job)];
      ranges.push(...[tableKey(table.databaseId, table.id), ...idAllocatorKeys(table), ...job].map(rangeOfKey));
      ranges.push(...tableRanges(table));
    }
  }
  return inKeyOrder(ranges);
}

export class BackedUpSchema {
  /** Schema changes that were in progress are rolled back in these definitions. */
  readonly databases = new Map<string, CatalogDatabase>();
  readonly #values: ReadonlyMap<Key, Uint8Array>;

  /** `pairs` are the backup's keys in `schemaKeyRanges`. */
  constructor(pairs: readonly KvPair[]) {
    this.#values = new Map(pairs.map(({ key, value }) => [key, value]));
    const within = (range: KeyRange): readonly KvPair[] => pairs.filter(({ key }) => rangeContains(range, key));
    const byId = new Map(
      within(databasesRange).map(({ value }) => {
        const info = decodeDatabase(value);
        const database = { info, tables: new Map<string, TableInfo>(), programs: new Map<string, ProgramInfo>() };
        this.databases.set(info.name, database);
        return [info.id as number, database];
      }),
    );
    for (const { key, value } of within(databaseContents)) {
      const definition = parseSchemaKey(key);
      const owner = definition?.kind === 'table' ? byId.get(definition.databaseId) : undefined;
      const table = owner && this.#withoutUnfinishedChanges(decodeTable(owner.info.id, value));
      if (table !== undefined) owner?.tables.set(table.name, table);
    }
    for (const { value } of within(storedProgramsRange)) {
      const program = decodeRecord<ProgramInfo>(value);
      byId.get(program.databaseId)?.programs.set(nameKey(program.kind, program.name), program);
    }
  }

  get(key: Key): Uint8Array | undefined {
    return this.#values.get(key);
  }

  #withoutUnfinishedChanges(table: TableInfo): TableInfo {
    const job = table.job === undefined ? undefined : this.get(runningJobKey(table.job));
    const stored = job && decodeRecord<DdlJob>(job).work?.before;
    const before = stored === undefined ? table : decodeTable(table.databaseId, encodeRecord(stored));
    return {
      // Callers that copy the table's keys leave out the entries of removed partitions.
      ...withoutLeftovers(before),
      indexes: before.indexes.filter(({ state }) => state === 'public'),
      // Rows may already have values under the ids of new columns.
      nextColumnId: table.nextColumnId,
      nextIndexId: table.nextIndexId,
      job: undefined,
      notesId: undefined,
      filledFrom: undefined,
    };
  }

  /** Adds all definitions, with their ids, to the schema of a new store. */
  putInto(schema: SchemaEdit): void {
    const { transaction } = schema;
    schema.reserveIdsUpTo(parseCounter(this.get(nextGlobalIdKey)));
    for (const [key, value] of this.#values) if (rangeContains(policiesRange, key)) transaction.put(key, value);
    for (const { info, tables, programs } of this.databases.values()) {
      schema.putDatabase(info);
      for (const program of programs?.values() ?? []) schema.putProgram(info, program);
      for (const table of tables.values()) {
        schema.putTable(info, table);
        for (const key of idAllocatorKeys(table)) {
          const value = this.get(key);
          if (value !== undefined) transaction.put(key, value);
        }
      }
    }
  }
}
