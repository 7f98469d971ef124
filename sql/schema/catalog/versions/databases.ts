/**
 * The databases of one schema version, with their tables and stored programs. Versions share their unchanged parts, so
 * editing or comparing them costs time in proportion to the changed objects.
 */

import { defined, PersistentMap } from '../../../../base/index.ts';
import type { DatabaseInfo, TableInfo } from '../../../../engine/index.ts';
import type { ProgramInfo } from '../../../statement/program-info.ts';

export interface CatalogDatabase {
  readonly info: DatabaseInfo;
  readonly tables: ReadonlyMap<string, TableInfo>;
  /** Keyed by `programKey`. Absent if there are none. */
  readonly programs?: ReadonlyMap<string, ProgramInfo> | undefined;
}

export type Databases = ReadonlyMap<string, CatalogDatabase>;

/** Selects one kind of a database's objects, by name. */
export type ObjectsOf<T> = (database: CatalogDatabase) => ReadonlyMap<string, T> | undefined;

export const tablesOf: ObjectsOf<TableInfo> = ({ tables }) => tables;
export const programsOf: ObjectsOf<ProgramInfo> = ({ programs }) => programs;

export interface InDatabase<T> {
  readonly database: string;
  readonly info: T;
}

/** An altered or renamed object is in both lists, with its old and its new definition. */
export interface ChangedObjects<T> {
  readonly removed: readonly InDatabase<T>[];
  readonly added: readonly InDatabase<T>[];
}

export function changedObjects<T>(
  objectsOf: ObjectsOf<T>,
  before: Databases | undefined,
  after: Databases,
): ChangedObjects<T> {
  const removed: InDatabase<T>[] = [];
  const added: InDatabase<T>[] = [];
  for (const [database, from, to] of PersistentMap.diff(before, after)) {
    for (const [, old, info] of PersistentMap.diff(from && objectsOf(from), to && objectsOf(to))) {
      if (old !== undefined) removed.push({ database, info: old });
      if (info !== undefined) added.push({ database, info });
    }
  }
  return { removed, added };
}

/** Returns a copy with the database, or without it if `database` is undefined. The functions below work alike. */
export function withDatabase(databases: Databases, name: string, database: CatalogDatabase | undefined): Databases {
  return PersistentMap.from(databases).with([[name, database]]);
}

export function withTable(databases: Databases, home: string, name: string, table: TableInfo | undefined): Databases {
  const database = defined(databases.get(home), 'the database is in the schema');
  const tables = PersistentMap.from(database.tables).with([[name, table]]);
  return withDatabase(databases, home, { ...database, tables });
}

export function withProgram(databases: Databases, home: string, key: string, info: ProgramInfo | undefined): Databases {
  const database = defined(databases.get(home), 'the database is in the schema');
  const programs = PersistentMap.from(database.programs).with([[key, info]]);
  return withDatabase(databases, home, { ...database, programs });
}
