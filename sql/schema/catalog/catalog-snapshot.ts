/**
 * An immutable snapshot of the schema at one version, shared by all statements that use that version. Database and
 * table names are case-sensitive (lower_case_table_names = 0). The exceptions are the system schemas whose names MySQL
 * compares case-insensitively, such as information_schema.
 */

import { appendTo, type Ts } from '../../../base/index.ts';
import {
  type DatabaseInfo,
  type ForeignKeyInfo,
  physicalIds,
  sqlErrors,
  stableTableId,
  type TableInfo,
} from '../../../engine/index.ts';
import { type ProgramInfo, type ProgramKind, programKey } from '../../statement/program-info.ts';
import type { VirtualSchema, VirtualTable } from './virtual-schema.ts';

export interface CatalogDatabase {
  readonly info: DatabaseInfo;
  readonly tables: ReadonlyMap<string, TableInfo>;
  /** Keyed by `programKey`. Absent if there are none. */
  readonly programs?: ReadonlyMap<string, ProgramInfo> | undefined;
}

/** A foreign key seen from the table it refers to. */
export interface ReferencingKey {
  readonly database: string;
  readonly table: TableInfo;
  readonly foreignKey: ForeignKeyInfo;
}

/** Returns the tables and views of all databases. */
export function allTables(databases: ReadonlyMap<string, CatalogDatabase>): TableInfo[] {
  return [...databases.values()].flatMap(({ tables }) => [...tables.values()]);
}

const NO_STORED_PROGRAMS: readonly ProgramInfo[] = [];

export class CatalogSnapshot {
  readonly version: number;
  /**
   * The commit timestamp of this version, or a later time at which it was observed. Data from then on may use this
   * schema.
   */
  readonly since: Ts;
  readonly databases: ReadonlyMap<string, CatalogDatabase>;
  readonly virtualSchemas: ReadonlyMap<string, VirtualSchema>;
  #referencingForeignKeys: Map<string, ReferencingKey[]> | undefined;
  #tablesById: Map<number, TableInfo> | undefined;
  #triggers: Map<number, ProgramInfo[]> | undefined;

  /**
   * `virtualSchemas` is keyed by lower-case name. A real database hides a virtual one of the same name, because users
   * may have created their own `sys`.
   */
  constructor(
    version: number,
    since: Ts,
    databases: ReadonlyMap<string, CatalogDatabase>,
    virtualSchemas: ReadonlyMap<string, VirtualSchema>,
  ) {
    this.version = version;
    this.since = since;
    this.databases = databases;
    const isHidden = [...virtualSchemas.keys()].some((name) => databases.has(name));
    this.virtualSchemas = isHidden
      ? new Map([...virtualSchemas].filter(([name]) => !databases.has(name)))
      : virtualSchemas;
  }

  /** The schema without the session's temporary tables, as views see it. */
  get withoutTemporaryTables(): CatalogSnapshot {
    return this;
  }

  database(name: string): CatalogDatabase | undefined {
    return this.databases.get(name);
  }

  hasDatabase(name: string): boolean {
    return this.databases.has(name) || this.virtualSchema(name) !== undefined;
  }

  virtualSchema(name: string): VirtualSchema | undefined {
    const found = this.virtualSchemas.get(name.toLowerCase());
    return found?.isCaseSensitive === true && found.name !== name ? undefined : found;
  }

  /** Returns a stored table or a view. */
  table(database: string, name: string): TableInfo | undefined {
    const stored = this.databases.get(database);
    return stored === undefined ? this.virtualSchema(database)?.views?.get(name) : stored.tables.get(name);
  }

  /** Returns a stored table that is not a view. Throws 1049, 1146 and 1347. */
  baseTable(database: string, name: string): TableInfo {
    if (!this.hasDatabase(database)) throw sqlErrors.badDb(database);
    const table = this.table(database, name);
    if (table === undefined) throw sqlErrors.noSuchTable(database, name);
    if (table.view !== undefined) throw sqlErrors.wrongObject(database, name, 'BASE TABLE');
    return table;
  }

  program(kind: ProgramKind, database: string, name: string): ProgramInfo | undefined {
    const { programs } = this.databases.get(database) ?? this.virtualSchema(database) ?? {};
    return programs?.get(programKey(kind, name));
  }

  /** Whether any user-defined stored program exists. */
  get hasPrograms(): boolean {
    for (const { programs } of this.databases.values()) if (programs !== undefined && programs.size > 0) return true;
    return false;
  }

  /** Returns the table's triggers in firing order. */
  triggersOf(table: TableInfo): readonly ProgramInfo[] {
    this.#triggers ??= this.#collectTriggers();
    return this.#triggers.get(stableTableId(table)) ?? NO_STORED_PROGRAMS;
  }

  #collectTriggers(): Map<number, ProgramInfo[]> {
    const byTable = new Map<number, ProgramInfo[]>();
    for (const { programs } of this.databases.values()) {
      for (const program of programs?.values() ?? []) {
        if (program.trigger !== undefined) appendTo(byTable, program.trigger.table, program);
      }
    }
    for (const triggers of byTable.values()) {
      triggers.sort((left, right) => (left.trigger?.order ?? 0) - (right.trigger?.order ?? 0));
    }
    return byTable;
  }

  virtualTable(database: string, name: string): VirtualTable | undefined {
    return this.virtualSchema(database)?.tables.get(name.toLowerCase());
  }

  /** `id` may be a table id or a partition id. */
  tableById(id: number): TableInfo | undefined {
    if (this.#tablesById === undefined) {
      this.#tablesById = new Map();
      for (const table of allTables(this.databases)) {
        this.#tablesById.set(table.id, table);
        for (const id of physicalIds(table)) this.#tablesById.set(id, table);
      }
    }
    return this.#tablesById.get(id);
  }

  databaseOf(table: TableInfo): CatalogDatabase | undefined {
    for (const database of this.databases.values()) if (database.info.id === table.databaseId) return database;
    return undefined;
  }

  /** Returns a copy that includes a table that is not published yet. */
  withTable(database: string, table: TableInfo): CatalogSnapshot {
    const before = this.databases.get(database);
    if (before === undefined) throw sqlErrors.badDb(database);
    const tables = new Map(before.tables).set(table.name, table);
    const databases = new Map(this.databases).set(database, { info: before.info, tables });
    return new CatalogSnapshot(this.version, this.since, databases, this.virtualSchemas);
  }

  /** Foreign keys of other tables (and of itself) that refer to `database`.`table`. */
  referencingForeignKeys(database: string, table: string): readonly ReferencingKey[] {
    this.#referencingForeignKeys ??= this.#collectReferences();
    return this.#referencingForeignKeys.get(`${database}\0${table}`) ?? [];
  }

  #collectReferences(): Map<string, ReferencingKey[]> {
    const byTarget = new Map<string, ReferencingKey[]>();
    for (const database of this.databases.values()) {
      for (const table of database.tables.values()) {
        for (const foreignKey of table.foreignKeys) {
          const target = `${foreignKey.referencedDatabase}\0${foreignKey.referencedTable}`;
          appendTo(byTarget, target, { database: database.info.name, table, foreignKey });
        }
      }
    }
    return byTarget;
  }
}
