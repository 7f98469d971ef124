/**
 * The temporary tables of one session. They have their own in-memory catalog, so DDL statements work on them as on
 * other tables. In the session's view of the schema they hide permanent tables of the same name. They do not support
 * foreign keys and do not appear in information_schema.
 */

import type { Clock, DatabaseId, Timers } from '../../../base/index.ts';
import { type DatabaseInfo, recordRange, type TableInfo, tableIdOfKey } from '../../../engine/index.ts';
import { encodeCounter } from '../../metadata/json-records.ts';
import { nextGlobalIdKey } from '../../metadata/meta-keys.ts';
import { FIRST_TEMPORARY_ID } from '../../metadata/temporary-ids.ts';
import { Catalog } from '../catalog/catalog.ts';
import { CatalogSnapshot, type ReferencingKey } from '../catalog/catalog-snapshot.ts';
import { type MemoryQuota, TemporaryStorage } from './temporary-storage.ts';

/** A schema in which temporary tables take precedence. */
class SessionSchema extends CatalogSnapshot {
  readonly #baseSchema: CatalogSnapshot;
  readonly #temporarySchema: CatalogSnapshot;

  constructor(version: number, base: CatalogSnapshot, own: CatalogSnapshot) {
    super(version, base.since, base.databases, base.virtualSchemas, base);
    this.#baseSchema = base;
    this.#temporarySchema = own;
  }

  override get withoutTemporaryTables(): CatalogSnapshot {
    return this.#baseSchema;
  }

  override table(database: string, name: string): TableInfo | undefined {
    return this.#temporarySchema.table(database, name) ?? this.#baseSchema.table(database, name);
  }

  override referencingForeignKeys(database: string, table: string): readonly ReferencingKey[] {
    return this.#temporarySchema.table(database, table) === undefined
      ? this.#baseSchema.referencingForeignKeys(database, table)
      : [];
  }
}

/** A session schema in which some names of one database stand for other tables, or for none. */
class RenamedSchema extends SessionSchema {
  renamedIn = '';
  readonly renamed = new Map<string, TableInfo | undefined>();

  override table(database: string, name: string): TableInfo | undefined {
    return database === this.renamedIn && this.renamed.has(name) ? this.renamed.get(name) : super.table(database, name);
  }
}

type Alias = Readonly<Record<'database' | 'name' | 'alias', string>>;

export class TemporaryTables {
  readonly storage: TemporaryStorage;
  readonly catalog: Catalog;
  /** The cached result of `over`. Its version changes only when one of the two schemas does. */
  #cachedSchemas:
    | { readonly base: CatalogSnapshot; readonly own: CatalogSnapshot; readonly joined: SessionSchema }
    | undefined;
  #versionCounter = 0;

  private constructor(storage: TemporaryStorage, catalog: Catalog) {
    this.storage = storage;
    this.catalog = catalog;
    storage.nameOf = (key) => catalog.snapshot().tableById(tableIdOfKey(key) ?? 0)?.name ?? '';
  }

  static async open(
    quota: MemoryQuota,
    env: { readonly clock: Clock; readonly timers: Timers },
  ): Promise<TemporaryTables> {
    const storage = new TemporaryStorage(quota);
    const first = storage.begin(storage.currentTs(), { mode: 'optimistic' });
    first.put(nextGlobalIdKey, encodeCounter(BigInt(FIRST_TEMPORARY_ID)));
    first.commit();
    return new TemporaryTables(storage, await Catalog.open(storage, { ...env, keepsHistory: false }));
  }

  /** Like `over`, and the permanent table `database.name` can be reached as `alias` although a temporary table hides it. */
  overlayWithPermanentAlias(base: CatalogSnapshot, { database, name, alias }: Alias): CatalogSnapshot {
    const schema = this.#renamedSchema(base, database);
    schema.renamed.set(alias, base.table(database, name));
    return schema;
  }

  /** Like `over` before the temporary table `database.name` was created. That table can be reached as `alias`. */
  overlayWithTemporaryAlias(base: CatalogSnapshot, { database, name, alias }: Alias): CatalogSnapshot {
    const schema = this.#renamedSchema(base, database);
    schema.renamed.set(alias, this.catalog.snapshot().table(database, name)).set(name, base.table(database, name));
    return schema;
  }

  #renamedSchema(base: CatalogSnapshot, database: string): RenamedSchema {
    return Object.assign(new RenamedSchema(-++this.#versionCounter, base, this.catalog.snapshot()), {
      renamedIn: database,
    });
  }

  has(database: string, name: string): boolean {
    return this.catalog.snapshot().table(database, name) !== undefined;
  }

  /**
   * Returns the schema as this session sees it. Its versions are negative, so they never equal a version of the
   * cluster.
   */
  over(base: CatalogSnapshot): CatalogSnapshot {
    const own = this.catalog.snapshot();
    if (this.#cachedSchemas?.base !== base || this.#cachedSchemas.own !== own) {
      this.#versionCounter++;
      this.#cachedSchemas = { base, own, joined: new SessionSchema(-this.#versionCounter, base, own) };
    }
    return this.#cachedSchemas.joined;
  }

  countRows(database: string, name: string): number {
    const table = this.catalog.snapshot().table(database, name);
    return table === undefined ? 0 : this.storage.count(recordRange(table.id));
  }

  /** Adds a database of the cluster to the session's catalog, so that it can hold temporary tables. */
  async addDatabase(database: DatabaseInfo): Promise<void> {
    if (this.catalog.snapshot().database(database.name) !== undefined) return;
    await this.catalog.changeSchema((schema) =>
      schema.putDatabase({ ...database, id: schema.allocateId() as DatabaseId, isReadOnly: undefined }),
    );
  }

  /** Frees the memory of dropped tables immediately, because no other session can read them. */
  async freeDroppedTables(): Promise<void> {
    await this.catalog.discarded.collect();
  }

  async close(): Promise<void> {
    await this.catalog.unfinished.close();
    await this.catalog.discarded.close();
    await this.storage.close();
  }
}
