/**
 * An immutable snapshot of the schema at one version, shared by all statements that use that version. Database and
 * table names are case-sensitive (lower_case_table_names = 0). The exceptions are the system schemas whose names MySQL
 * compares case-insensitively, such as information_schema.
 */

import type { Ts } from '../../../base/index.ts';
import { type ForeignKeyInfo, physicalIds, sqlErrors, stableTableId, type TableInfo } from '../../../engine/index.ts';
import { type ProgramInfo, type ProgramKind, programKey } from '../../statement/program-info.ts';
import {
  type CatalogDatabase,
  type Databases,
  type InDatabase,
  programsOf,
  tablesOf,
  withTable,
} from './versions/databases.ts';
import { type IndexEntries, qualifiedNameKey, SchemaIndex } from './versions/schema-index.ts';
import type { VirtualSchema, VirtualTable } from './virtual-schema.ts';

/** A foreign key seen from the table it refers to. */
export interface ReferencingKey {
  readonly database: string;
  readonly table: TableInfo;
  readonly foreignKey: ForeignKeyInfo;
}

/** Returns the tables and views of all databases. */
export function allTables(databases: Databases): TableInfo[] {
  return [...databases.values()].flatMap(({ tables }) => [...tables.values()]);
}

export const DATABASES_BY_ID = new SchemaIndex(
  ({ info }) => new Map([[info.name, info]]),
  ({ id }) => [id],
);
export const PROGRAMS_BY_ID = new SchemaIndex(programsOf, ({ id }) => [id]);
const TRIGGERS_BY_TABLE = new SchemaIndex(programsOf, ({ trigger }) => (trigger === undefined ? [] : [trigger.table]));
const TABLES_BY_ID = new SchemaIndex(tablesOf, (table) => [table.id, ...physicalIds(table)]);
const TABLES_BY_IDENTITY = new SchemaIndex(tablesOf, (table) => [stableTableId(table)]);
const TABLES_BY_PARENT = new SchemaIndex(tablesOf, ({ foreignKeys }) =>
  foreignKeys.map((key) => qualifiedNameKey(key.referencedDatabase, key.referencedTable)),
);

function byCreation({ info: left }: InDatabase<TableInfo>, { info: right }: InDatabase<TableInfo>): number {
  return left.databaseId - right.databaseId || stableTableId(left) - stableTableId(right);
}

export class CatalogSnapshot {
  readonly version: number;
  /**
   * The commit timestamp of this version, or a later time at which it was observed. Data from then on may use this
   * schema.
   */
  readonly since: Ts;
  readonly virtualSchemas: ReadonlyMap<string, VirtualSchema>;
  readonly #databases: Databases;
  readonly #lineage: object;

  /**
   * `virtualSchemas` is keyed by lower-case name. A real database hides a virtual one of the same name, because users
   * may have created their own `sys`. `related` is another version of the same catalog, whose indexes are reused.
   */
  constructor(
    version: number,
    since: Ts,
    databases: Databases,
    virtualSchemas: ReadonlyMap<string, VirtualSchema>,
    related?: CatalogSnapshot,
  ) {
    this.version = version;
    this.since = since;
    this.#databases = databases;
    this.#lineage = related === undefined ? {} : related.#lineage;
    const isHidden = [...virtualSchemas.keys()].some((name) => databases.has(name));
    this.virtualSchemas = isHidden
      ? new Map([...virtualSchemas].filter(([name]) => !databases.has(name)))
      : virtualSchemas;
  }

  get databases(): Databases {
    return this.#databases;
  }

  index<T>(index: SchemaIndex<T>): IndexEntries<T> {
    return index.entriesOf(this.databases, this.#lineage);
  }

  /** Returns whether a plan that was made with this schema can run under `latest`. */
  isValidFor(latest: CatalogSnapshot): boolean {
    return this.version === latest.version;
  }

  /** The schema without the session's temporary tables, as views see it. */
  get withoutTemporaryTables(): CatalogSnapshot {
    return this;
  }

  database(name: string): CatalogDatabase | undefined {
    return this.databases.get(name);
  }

  isReadOnly(database: string): boolean {
    return this.databases.get(database)?.info.isReadOnly === true;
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
    return this.index(PROGRAMS_BY_ID).size > 0;
  }

  /** Returns the table's triggers in firing order. */
  triggersOf(table: TableInfo): readonly ProgramInfo[] {
    const triggers = this.index(TRIGGERS_BY_TABLE).get(stableTableId(table)) ?? [];
    return triggers
      .map(({ info }) => info)
      .sort((left, right) => (left.trigger?.order ?? 0) - (right.trigger?.order ?? 0) || left.id - right.id);
  }

  virtualTable(database: string, name: string): VirtualTable | undefined {
    return this.virtualSchema(database)?.tables.get(name.toLowerCase());
  }

  /** `id` may be a table id or a partition id. */
  tableById(id: number): TableInfo | undefined {
    return this.index(TABLES_BY_ID).get(id)?.[0]?.info;
  }

  /** `identity` is the table's `stableTableId`. */
  tableByIdentity(identity: number): TableInfo | undefined {
    return this.index(TABLES_BY_IDENTITY).get(identity)?.[0]?.info;
  }

  databaseOf({ databaseId }: { readonly databaseId: number }): CatalogDatabase | undefined {
    const found = this.index(DATABASES_BY_ID).get(databaseId)?.[0];
    return found && this.databases.get(found.database);
  }

  /** Returns a copy with definitions that are not published yet. */
  withDatabases(databases: Databases): CatalogSnapshot {
    return new CatalogSnapshot(this.version, this.since, databases, this.virtualSchemas, this);
  }

  /** Returns a copy that includes a table that is not published yet. */
  withTable(database: string, table: TableInfo): CatalogSnapshot {
    if (!this.databases.has(database)) throw sqlErrors.badDb(database);
    return this.withDatabases(withTable(this.databases, database, table.name, table));
  }

  /** Foreign keys of other tables (and of itself) that refer to `database`.`table`. */
  referencingForeignKeys(database: string, table: string): readonly ReferencingKey[] {
    const children = this.index(TABLES_BY_PARENT).get(qualifiedNameKey(database, table)) ?? [];
    return children
      .toSorted(byCreation)
      .flatMap((child) =>
        child.info.foreignKeys
          .filter((key) => key.referencedDatabase === database && key.referencedTable === table)
          .map((foreignKey) => ({ database: child.database, table: child.info, foreignKey })),
      );
  }
}
