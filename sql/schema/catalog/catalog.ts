/**
 * The catalog: the schema stored in the KV, a cache of its latest snapshot, and schema change transactions.
 *
 * A schema change is one transaction that also increments the schema version and writes a diff, so readers see only
 * complete versions. Changes on one node run serially. Concurrent changes on several nodes get a write conflict on the
 * version key and are retried on the newer schema.
 */

import {
  type Clock,
  defined,
  type Key,
  type KeyRange,
  LruCache,
  NO_TS,
  pause,
  reportIfBug,
  type Timers,
  type Ts,
  type ValueOrPromise,
} from '../../../base/index.ts';
import {
  type DatabaseInfo,
  type IndexInfo,
  indexRanges,
  sqlErrors,
  type TableInfo,
  tableRanges,
} from '../../../engine/index.ts';
import { type ClusterView, type Storage, type Transaction, TransactionError } from '../../../tikv-lite/index.ts';
import type { CoordinatedCatalog } from '../../coordination/catalog-link.ts';
import type { Coordination } from '../../coordination/coordination.ts';
import type { IdAllocator } from '../../coordination/ids/id-allocator.ts';
import { counterDatabaseId, idAllocatorKeys } from '../../coordination/ids/stored-counter.ts';
import { localCoordination } from '../../coordination/local-coordination.ts';
import type { Locks } from '../../coordination/locks/locks.ts';
import { type HeldTableLock, MetadataLocks, type TableWait } from '../../coordination/locks/metadata-locks.ts';
import type { GatewayFeatures } from '../../coordination/membership/gateway-features.ts';
import type { JobLeases } from '../../coordination/membership/job-lease.ts';
import type { SchemaVersions } from '../../coordination/schema-versions.ts';
import { encodeCounter, encodeRecord, parseCounter } from '../../metadata/json-records.ts';
import {
  databaseKey,
  databaseRange,
  nextGlobalIdKey,
  runningJobKey,
  schemaVersionKey,
  storedProgramKey,
  tableKey,
} from '../../metadata/meta-keys.ts';
import { retryOnConflict } from '../../metadata/metadata-transaction.ts';
import { scanAll } from '../../metadata/range-scans.ts';
import { programKey as nameKey, type ProgramInfo } from '../../statement/program-info.ts';
import { allTables, CatalogSnapshot } from './catalog-snapshot.ts';
import type { DdlJob } from './ddl-job.ts';
import { DiscardedRanges, recordDiscarded } from './discarded-ranges.ts';
import { HiddenTables } from './hidden-tables.ts';
import type { JobRecorder } from './job-recorder.ts';
import { encodeDatabase, encodeTable } from './meta-json.ts';
import { OutdatedTables } from './outdated-tables.ts';
import type { Policies } from './policy-store.ts';
import { RemovedObjects } from './removed-objects.ts';
import {
  type DefinitionsBeforeChange,
  loadHintsOf,
  pruneOldVersions,
  putDiff,
  SchemaHistory,
} from './schema-history.ts';
import { readDatabases, readDatabasesFrom } from './schema-loader.ts';
import { TableStatistics } from './table-statistics.ts';
import { UnfinishedChanges } from './unfinished-changes.ts';
import {
  type ChangedObjects,
  changedObjects,
  type Databases,
  tablesOf,
  withDatabase,
  withProgram,
  withTable,
} from './versions/databases.ts';
import type { VirtualSchema } from './virtual-schema.ts';
import { isHeldByXa } from './xa-records.ts';

const MAX_SCHEMA_CHANGE_BYTES = 64 << 20;
/** The number of old schema versions that are cached for historical reads. */
const MAX_CACHED_SNAPSHOTS = 16;
const MAX_RETRY_DELAY_MS = 25;
const XA_POLL_MS = 100;
/** The job id used when a table is being changed without a DDL job that could be waited for. */
export const NO_JOB = 0;

/** Thrown when another DDL job is changing the table. The statement can be retried after that job ends. */
export class TableIsChanging extends Error {
  override readonly name = 'TableIsChanging';
  readonly jobId: number;

  constructor(jobId: number) {
    super(`DDL job ${jobId} is changing the table`);
    this.jobId = jobId;
  }
}

/** The edits of one schema change. They take effect atomically when the change commits. */
export class SchemaEdit {
  /** The schema the change starts from. */
  readonly snapshot: CatalogSnapshot;
  /** For values that must change together with the schema. */
  readonly transaction: Transaction;
  #databases: Databases;
  readonly #touchedDatabases = new Map<number, DatabaseInfo | undefined>();
  readonly #touchedTables = new Map<number, { readonly databaseId: number; readonly before: TableInfo | undefined }>();
  /** The counters that `IdAllocator.set` has written. */
  readonly changedCounters = new Set<Key>();
  readonly removed = new RemovedObjects();
  #nextId: bigint;

  /** The id of the DDL job that the change belongs to, once it has one. */
  readonly #jobId: number | undefined;

  constructor(snapshot: CatalogSnapshot, transaction: Transaction, nextId: bigint, jobId: number | undefined) {
    this.snapshot = snapshot;
    this.#jobId = jobId;
    this.transaction = transaction;
    this.#nextId = nextId;
    this.#databases = snapshot.databases;
  }

  get nextId(): bigint {
    return this.#nextId;
  }

  /** A fresh id for a database or table. */
  allocateId(): number {
    this.#nextId += 1n;
    return Number(this.#nextId);
  }

  /** Reserves all ids up to `last`, for objects that the change imports. */
  reserveIdsUpTo(last: bigint): void {
    if (last <= this.#nextId) return;
    this.#nextId = last;
    this.transaction.put(nextGlobalIdKey, encodeCounter(last));
  }

  /** Allocates an id that stays reserved even if nothing else in the schema changes. */
  reserveId(): number {
    const id = this.allocateId();
    this.transaction.put(nextGlobalIdKey, encodeCounter(this.#nextId));
    return id;
  }

  /**
   * Schedules a key range for deletion once no reader can need it. Returns the id of the record, which commits with the
   * change.
   */
  discardRange(range: KeyRange): number {
    const id = this.allocateId();
    recordDiscarded(this.transaction, id, range);
    return id;
  }

  /** Schedules all rows and index entries of a table for deletion, and returns the ids of the records. */
  discardTable(table: TableInfo): readonly number[] {
    return tableRanges(table).map((range) => this.discardRange(range));
  }

  discardIndex(table: TableInfo, index: IndexInfo): void {
    for (const range of indexRanges(table, index)) this.discardRange(range);
  }

  /** The previous definitions of the changed objects. Empty if the change only allocated ids or discarded ranges. */
  get touched(): DefinitionsBeforeChange {
    return { databases: this.#touchedDatabases, tables: this.#touchedTables };
  }

  #touchDatabase({ id, name }: DatabaseInfo): void {
    if (this.#touchedDatabases.has(id)) return;
    const before = this.snapshot.database(name)?.info;
    this.#touchedDatabases.set(id, before?.id === id ? before : undefined);
  }

  #touchTable({ id, databaseId }: TableInfo): void {
    if (this.#touchedTables.has(id)) return;
    const before = this.snapshot.tableById(id);
    if (before?.job !== undefined && before.job !== this.#jobId) throw new TableIsChanging(before.job);
    this.#touchedTables.set(id, { databaseId: before?.databaseId ?? databaseId, before });
  }

  putDatabase(info: DatabaseInfo): void {
    this.#touchDatabase(info);
    const database = { tables: new Map(), ...this.#databases.get(info.name), info };
    this.#databases = withDatabase(this.#databases, info.name, database);
    this.transaction.put(databaseKey(info.id), encodeDatabase(info));
  }

  async dropDatabase(info: DatabaseInfo): Promise<void> {
    this.#touchDatabase(info);
    const { tables, programs } = defined(this.#databases.get(info.name), 'the database is in the schema');
    for (const table of tables.values()) {
      this.#touchTable(table);
      this.removed.removeTable(table);
    }
    for (const program of programs?.values() ?? []) this.dropProgram(info, program);
    this.#databases = withDatabase(this.#databases, info.name, undefined);
    this.transaction.delete(databaseKey(info.id));
    const stored = new Set((await scanAll(this.transaction, databaseRange(info.id))).map(({ key }) => key));
    for (const table of tables.values())
      for (const key of [tableKey(info.id, table.id), ...idAllocatorKeys(table)])
        if (stored.delete(key)) this.transaction.delete(key);
    // Any other key is a counter, which a table that has moved to another database may still use.
    if (stored.size > 0) for (const key of allTables(this.#databases).flatMap(idAllocatorKeys)) stored.delete(key);
    for (const key of stored) this.transaction.delete(key);
  }

  /** Adds or changes a table. A table with the same name and another id is dropped, apart from its rows. */
  putTable(database: DatabaseInfo, info: TableInfo): void {
    this.#touchTable(info);
    const replaced = this.table(database.name, info.name);
    if (replaced !== undefined && replaced.id !== info.id) this.#deleteDefinition(database, replaced);
    this.removed.keepTable(info);
    this.#databases = withTable(this.#databases, database.name, info.name, info);
    this.transaction.put(tableKey(database.id, info.id), encodeTable(info));
  }

  dropTable(database: DatabaseInfo, info: TableInfo): void {
    this.#deleteDefinition(database, info);
    this.#databases = withTable(this.#databases, database.name, info.name, undefined);
  }

  #deleteDefinition(database: DatabaseInfo, info: TableInfo): void {
    this.#touchTable(info);
    this.removed.removeTable(info);
    this.transaction.delete(tableKey(database.id, info.id));
  }

  table(database: string, name: string): TableInfo | undefined {
    return this.#databases.get(database)?.tables.get(name);
  }

  /**
   * The schema history records this only as a change of the database, because historical reads run no stored programs.
   */
  putProgram(database: DatabaseInfo, info: ProgramInfo): void {
    this.#touchDatabase(database);
    this.#databases = withProgram(this.#databases, database.name, nameKey(info.kind, info.name), info);
    this.transaction.put(storedProgramKey(info.id), encodeRecord(info));
    if (info.kind === 'event') this.removed.keepEvent(info.id);
  }

  dropProgram(database: DatabaseInfo, info: ProgramInfo): void {
    this.#touchDatabase(database);
    this.#databases = withProgram(this.#databases, database.name, nameKey(info.kind, info.name), undefined);
    this.transaction.delete(storedProgramKey(info.id));
    if (info.kind === 'event') this.removed.removeEvent(info.id);
  }

  /** Returns a database's stored programs, including the edits so far. */
  programs(database: string): readonly ProgramInfo[] {
    return [...(this.#databases.get(database)?.programs?.values() ?? [])];
  }

  /** Returns all databases, including the edits so far. */
  databases(): Databases {
    return this.#databases;
  }

  /** Returns the schema with the edits so far. */
  edited(): CatalogSnapshot {
    return this.snapshot.withDatabases(this.#databases);
  }

  /** Returns the new definitions of the touched tables that still exist. */
  writtenTables(): readonly TableInfo[] {
    const edited = this.edited();
    return [...this.#touchedTables.keys()].flatMap((id) => {
      const table = edited.tableById(id);
      return table?.id === id ? [table] : [];
    });
  }
}

export type SchemaListener = (tables: ChangedObjects<TableInfo>) => void;

/**
 * Keeps placement rules in step with the schema. It is called before a change commits and may reject it by throwing.
 * The callback that it returns runs after the commit.
 */
export interface PlacementHook {
  readonly isEffective: boolean;
  prepareSchemaChange(schema: SchemaEdit): Promise<(() => Promise<void>) | undefined>;
  /** Like `prepareSchemaChange`, for unchanged tables (given by identity) whose placement policies change. */
  followPolicies(
    identities: ReadonlySet<number>,
    tables: readonly TableInfo[],
    policies: Policies,
  ): Promise<(() => Promise<void>) | undefined>;
}

export interface CatalogOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** The catalog starts and closes it. It defaults to that of a single server. */
  readonly coordination?: Coordination | undefined;
  /** Whether changes record the previous definitions. Defaults to true. */
  readonly keepsHistory?: boolean | undefined;
}

export class Catalog implements CoordinatedCatalog {
  /** These are the services of its `Coordination` that DDL and writes use. Temporary tables have their own. */
  readonly storage: Storage;
  readonly features: GatewayFeatures;
  readonly leases: JobLeases;
  readonly ids: IdAllocator;
  readonly locks: Locks;
  readonly versions: SchemaVersions;
  readonly discarded: DiscardedRanges;
  readonly unfinished: UnfinishedChanges;
  readonly hiddenTables: HiddenTables;
  readonly outdated: OutdatedTables;
  readonly history: SchemaHistory;
  readonly statistics = new TableStatistics();
  readonly #virtualSchemas = new Map<string, VirtualSchema>();
  #snapshot: CatalogSnapshot;
  /** Old snapshots by schema version. */
  readonly #pastSnapshots = new LruCache<number, CatalogSnapshot>(MAX_CACHED_SNAPSHOTS);
  /** The storage without lease checks, used to load the schema that the lease covers. */
  readonly #storage: Storage;
  #lastChange: Promise<unknown> = Promise.resolve();
  readonly #coordination: Coordination;
  readonly clock: Clock;
  readonly #timers: Timers;
  /** Serializes DDL per table. */
  readonly #ddlLocks: MetadataLocks;
  /** Orphaned DDL jobs that this server is about to resume, by id. */
  readonly resumed = new Map<number, DdlJob>();
  /** Jobs that failed on this server and could not be rolled back. */
  readonly abandoned = new Set<number>();
  /** The tables whose leftover index entries this server is deleting. */
  readonly cleanedTables = new Set<number>();
  /** When set, running jobs stop and are resumed after the next start. */
  isClosing = false;
  readonly #keepsHistory: boolean;
  /** Called after the schema has changed, before any statement is planned with it. */
  readonly listeners = new Set<SchemaListener>();
  /** Derives placement rules from the schema. */
  placement: PlacementHook | undefined;
  /** Splits the regions of new tables. Undefined on a single server. */
  cluster: Pick<ClusterView, 'split' | 'scatter'> | undefined;

  private constructor(storage: Storage, snapshot: CatalogSnapshot, options: CatalogOptions) {
    const { coordination = localCoordination(options, storage) } = options;
    this.#coordination = coordination;
    this.storage = coordination.storage;
    this.features = coordination.features;
    this.leases = coordination.leases;
    this.ids = coordination.ids;
    this.locks = coordination.locks;
    this.versions = coordination.schemaVersions;
    this.clock = options.clock;
    this.#timers = options.timers;
    this.#ddlLocks = new MetadataLocks({ ...options, version: () => 0 });
    this.#keepsHistory = options.keepsHistory ?? true;
    this.#storage = storage;
    this.history = new SchemaHistory(storage, options.timers);
    this.discarded = new DiscardedRanges(storage);
    this.outdated = new OutdatedTables(options);
    this.hiddenTables = new HiddenTables(this);
    this.unfinished = new UnfinishedChanges(this, options.timers);
    this.#snapshot = snapshot;
  }

  /** Reads the schema; an empty store has version 0 and no databases. */
  static async open(storage: Storage, options: CatalogOptions): Promise<Catalog> {
    const catalog = new Catalog(storage, new CatalogSnapshot(0, NO_TS, new Map(), new Map()), options);
    await catalog.reload();
    await catalog.#coordination.start(catalog);
    if (catalog.#keepsHistory) await catalog.history.recoverCommitTimes(catalog.#snapshot.version);
    catalog.unfinished.start();
    return catalog;
  }

  /** This gateway's id in the cluster. */
  get gatewayId(): string {
    return this.leases.owner;
  }

  /** The newest schema this node knows. */
  snapshot(): CatalogSnapshot {
    return this.#snapshot;
  }

  /** Registers a virtual schema such as information_schema, replacing any of the same name. */
  registerVirtualSchema(schema: VirtualSchema): void {
    this.#virtualSchemas.set(schema.name.toLowerCase(), schema);
    const { version, since, databases } = this.#snapshot;
    this.#snapshot = this.#newSnapshot(version, since, databases);
  }

  #newSnapshot(version: number, since: Ts, databases: Databases): CatalogSnapshot {
    return new CatalogSnapshot(version, since, databases, new Map(this.#virtualSchemas), this.#snapshot);
  }

  #publish(version: number, since: Ts, databases: Databases): void {
    const tables = changedObjects(tablesOf, this.#snapshot.databases, databases);
    this.#snapshot = this.#newSnapshot(version, since, databases);
    for (const { info } of tables.removed) {
      const kept = this.#snapshot.tableById(info.id);
      if (kept?.id !== info.id) this.statistics.forget(info.id);
      if (kept?.id !== info.id || counterDatabaseId(kept) !== counterDatabaseId(info)) this.ids.forgetTable(info);
    }
    this.outdated.follow(tables);
    for (const listener of this.listeners) listener(tables);
  }

  /** Reads the schema from the store if another node changed it. */
  async reload(): Promise<CatalogSnapshot> {
    const ts = await this.#storage.currentTs();
    const reader = this.#storage.snapshot(ts);
    const version = Number(parseCounter(await reader.get(schemaVersionKey)));
    if (version === this.#snapshot.version && version !== 0) return this.#snapshot;
    if (version < this.#snapshot.version) return this.#snapshot;
    const databases = await readDatabasesFrom(this.#snapshot, version, { reader, history: reader });
    if (version < this.#snapshot.version) return this.#snapshot;
    this.#publish(version, ts, databases);
    return this.#snapshot;
  }

  /** Returns the schema as of a timestamp, for historical reads. Throws TransactionError 'snapshot-too-old'. */
  async snapshotAt(ts: Ts): Promise<CatalogSnapshot> {
    const reader = this.storage.snapshot(ts);
    const version = Number(parseCounter(await reader.get(schemaVersionKey)));
    if (version === this.#snapshot.version) return this.#snapshot;
    const known = this.#pastSnapshots.get(version);
    if (known !== undefined) return known;
    const newest = this.#snapshot;
    const history = version > newest.version ? reader : this.#storage.snapshot(await this.#storage.currentTs());
    const databases = await readDatabasesFrom(newest, version, { reader, history });
    const past = this.#newSnapshot(version, ts, databases);
    this.#pastSnapshots.set(version, past);
    return past;
  }

  /** Runs `change` with exclusive access to the tables: no writes on any gateway, and no other DDL. */
  withExclusiveTableLocks<T>(tableIds: readonly number[], wait: TableWait, change: () => Promise<T>): Promise<T> {
    return this.withDefinitions(tableIds, wait, () => this.withWritersDrained(tableIds, wait, change));
  }

  /** Runs `change` while no other DDL on this server can touch the tables. Writes continue. */
  withDefinitions<T>(tableIds: readonly number[], wait: TableWait, change: () => Promise<T>): Promise<T> {
    return this.#ddlLocks.withExclusiveLocks(tableIds, wait, change);
  }

  /**
   * Runs `change` while no open or prepared transaction of any gateway has written the tables. Call it inside
   * `withDefinitions`.
   */
  async withWritersDrained<T>(tableIds: readonly number[], wait: TableWait, change: () => Promise<T>): Promise<T> {
    const deadlineMs = this.clock.monotonicMs() + wait.timeoutMs;
    const conflicts = ({ id }: HeldTableLock): boolean => tableIds.includes(id);
    // A transaction keeps its metadata locks until its XA record lists them, so none can slip between the two checks.
    const unlessPrepared = async (): Promise<{ readonly result: T } | undefined> => {
      if (tableIds.length > 0 && (await isHeldByXa(this.#storage, conflicts))) return undefined;
      // Another gateway may have dropped a table and restored it again while this one waited for the lock.
      if (tableIds.some((id) => this.#snapshot.tableById(id) === undefined)) await this.versions.catchUp();
      const tables = tableIds.flatMap((id) => this.#snapshot.tableById(id) ?? []);
      return { result: await this.ids.whileDrained(tableIds, tables, change) };
    };
    for (;;) {
      const timeoutMs = Math.max(0, deadlineMs - this.clock.monotonicMs());
      const done = await this.locks.writers.withExclusiveLocks(tableIds, { ...wait, timeoutMs }, unlessPrepared);
      if (done !== undefined) return done.result;
      await this.untilXaEnds(conflicts, () => {
        wait.checkInterrupted?.();
        if (this.clock.monotonicMs() >= deadlineMs) throw sqlErrors.lockWaitTimeout();
      });
    }
  }

  async untilXaEnds(
    conflicts: (table: HeldTableLock) => boolean,
    keepWaiting: () => ValueOrPromise<void>,
  ): Promise<void> {
    while (await isHeldByXa(this.#storage, conflicts)) {
      await keepWaiting();
      await pause(this.#timers, XA_POLL_MS);
    }
  }

  /** True if other gateways share the store and so may briefly use an older schema. */
  get isShared(): boolean {
    return this.#coordination.isShared;
  }

  /** Runs `work`, during which `isShared` does not change. */
  whileMembersStay<Result>(work: () => Promise<Result>): Promise<Result> {
    return this.#coordination.whileMembersStay?.(work) ?? work();
  }

  /**
   * Resolves when no gateway has an open transaction that wrote the table under an older schema version. `keepWaiting`
   * is called periodically and can abort the wait by throwing.
   */
  async untilOldWritersEnd(
    tableId: number,
    keepWaiting: () => ValueOrPromise<void>,
    version = this.#snapshot.version,
  ): Promise<void> {
    for (
      let waitMs = 1;
      this.locks.metadataLocks.isWrittenBefore(tableId, version);
      waitMs = Math.min(2 * waitMs, MAX_RETRY_DELAY_MS)
    ) {
      await keepWaiting();
      await pause(this.#timers, waitMs);
    }
    await this.versions.untilOldWritersEnd(tableId, version, keepWaiting);
    await this.untilXaEnds((held) => held.id === tableId && held.version < version, keepWaiting);
  }

  /** Resolves when the job has ended. For `NO_JOB`, it resolves after a short pause. */
  async waitForJobEnd(jobId: number, keepWaiting: () => ValueOrPromise<void>): Promise<void> {
    do {
      await keepWaiting();
      await pause(this.#timers, MAX_RETRY_DELAY_MS);
      await this.reload();
    } while (jobId !== NO_JOB && (await this.#storage.getLatest(runningJobKey(jobId))) !== undefined);
  }

  /**
   * Called in the first change of an online DDL job. Verifies that no other gateway has an exclusive claim on the
   * table, and makes the commit conflict with a concurrent claim. The table must also have no LOCK TABLES lock other
   * than `own`.
   */
  async checkTableUnlocked(schema: SchemaEdit, tableId: number, own: string | undefined): Promise<void> {
    if (this.locks.metadataLocks.tableLocksOn([tableId], own).length > 0) throw new TableIsChanging(NO_JOB);
    if (!(await this.locks.writers.excludeClaims(schema.transaction, tableId))) throw new TableIsChanging(NO_JOB);
  }

  dropCachedIdRanges(tableId: number): void {
    const table = this.#snapshot.tableById(tableId);
    if (table?.id === tableId) this.ids.forgetTable(table);
  }

  /**
   * Runs one schema change and returns the result of `edit`. `edit` is rerun after a conflict with another node, so it
   * must have no effects outside the SchemaEdit. If it throws, nothing is changed. `note` records the DDL job that the
   * change belongs to.
   */
  async changeSchema<T>(edit: (schema: SchemaEdit) => ValueOrPromise<T>, note?: JobRecorder): Promise<T> {
    const queued = this.#lastChange.then(() =>
      retryOnConflict(this.#storage, () => this.#attemptSchemaChange(edit, note)),
    );
    this.#lastChange = queued.catch(reportIfBug);
    const result = await queued;
    // Wait until every gateway has loaded the change.
    await this.versions.untilLoaded(this.#snapshot.version);
    return result;
  }

  async #attemptSchemaChange<T>(edit: (schema: SchemaEdit) => ValueOrPromise<T>, note?: JobRecorder): Promise<T> {
    const base = await this.reload();
    const ts = await this.#storage.currentTs();
    const transaction = this.storage.begin(ts, { mode: 'optimistic', maxMemoryBytes: MAX_SCHEMA_CHANGE_BYTES });
    try {
      const stored = parseCounter(await transaction.get(schemaVersionKey));
      const nextId = parseCounter(await transaction.get(nextGlobalIdKey));
      if (Number(stored) !== base.version)
        throw new TransactionError('write-conflict', 'another DDL statement changed the schema concurrently');
      await note?.checkOwnership(transaction);
      const schema = new SchemaEdit(base, transaction, nextId, note?.job?.id);
      const result = await edit(schema);
      schema.removed.deleteStoredState(transaction);
      if (!transaction.isDirty) {
        await transaction.rollback();
        return result;
      }
      if (schema.touched.databases.size === 0 && schema.touched.tables.size === 0) {
        transaction.put(nextGlobalIdKey, encodeCounter(schema.nextId));
        await transaction.commit();
        this.ids.forget(schema.changedCounters);
        return result;
      }
      const placed = await this.placement?.prepareSchemaChange(schema);
      const version = base.version + 1;
      const jobId = await note?.write(schema, version, this.clock.nowMs());
      transaction.put(schemaVersionKey, encodeCounter(BigInt(version)));
      transaction.put(nextGlobalIdKey, encodeCounter(schema.nextId));
      if (this.#keepsHistory) {
        putDiff(transaction, { version, jobId, hints: loadHintsOf(schema) }, schema.touched);
        this.history.putCommitTimestamps(transaction);
        await pruneOldVersions(transaction, version);
      }
      const { commitTs } = await transaction.commit();
      note?.markCommitted();
      this.ids.forget(schema.changedCounters);
      if (this.#keepsHistory) {
        this.history.clearQueuedTimes();
        this.history.recordCommitTs(version, commitTs);
      }
      this.#publish(version, commitTs, schema.databases());
      await placed?.();
      return result;
    } catch (error) {
      await transaction.rollback();
      throw error;
    }
  }

  /** Returns unused reserved ids. The storage stays open, because the caller owns it. */
  async close(): Promise<void> {
    await this.unfinished.close();
    await this.#lastChange;
    await this.history.flush();
    await this.discarded.close();
    await this.#coordination.close();
  }
}

/**
 * Returns the databases as of a commit timestamp, for CDC subscribers that have no catalog. Returns undefined if neither
 * the schema history nor the old row versions go back that far.
 */
export async function databasesAt(storage: Storage, timers: Timers, ts: Ts): Promise<Databases | undefined> {
  const now = await storage.currentTs();
  const reader = storage.snapshot(now);
  const version = Number(parseCounter(await reader.get(schemaVersionKey)));
  const history = new SchemaHistory(storage, timers);
  await history.recoverCommitTimes(version);
  const newest = new CatalogSnapshot(version, now, await readDatabases(reader), new Map());
  const undone = await history.databasesAt(ts, newest);
  if (undone !== undefined) return undone;
  return readDatabases(storage.snapshot(ts)).catch((error: unknown) => {
    if (error instanceof TransactionError && error.kind === 'snapshot-too-old') return undefined;
    throw error;
  });
}
