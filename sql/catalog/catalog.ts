/**
 * The catalog: the schema in the KV, its cached newest snapshot, and the way to change it.
 *
 * A schema change is one transaction that also raises the schema version and leaves a diff, so that a reader sees whole
 * versions only. Changes of one node run one after the other; those of several nodes meet as write conflicts on the
 * version key and are redone on the newer schema.
 */

import {
  type Clock,
  type KeyRange,
  type KvPair,
  NO_TS,
  pause,
  type Timers,
  type Ts,
  type ValueOrPromise,
} from '../../base/index.ts';
import { type DatabaseInfo, type IndexInfo, indexRanges, type TableInfo, tableRanges } from '../../engine/index.ts';
import type { Reader, Storage, Transaction } from '../../tikv-lite/index.ts';
import { TransactionError } from '../../tikv-lite/index.ts';
import { decodeProgram, encodeProgram, programKey as nameKey, type ProgramInfo } from '../statement/program-info.ts';
import { binlogSettingsKey, decodeBinlogSettings, PARTITION_FORMAT } from './binlog-records.ts';
import { BoundedStorage } from './bounded-storage.ts';
import { type CatalogDatabase, CatalogSnapshot } from './catalog-snapshot.ts';
import type { DdlJob, JobWork } from './ddl-job.ts';
import { DiscardedRanges, recordDiscarded } from './discarded-ranges.ts';
import { encodeCounter, IdAllocator, parseCounter } from './id-allocator.ts';
import type { JobNote, PendingChange } from './job-recorder.ts';
import { type LocalLocks, LockKeeper } from './lock-keeper.ts';
import { decodeDatabase, decodeTable, encodeDatabase, encodeTable } from './meta-json.ts';
import {
  autoIncrementKey,
  databaseKey,
  databaseRange,
  databasesRange,
  nextGlobalIdKey,
  programKey,
  programsRange,
  runningJobKey,
  schemaVersionKey,
  tableKey,
  tablesRange,
} from './meta-keys.ts';
import { MetadataLocks, type TableWait } from './metadata-locks.ts';
import type { Policies } from './policy-store.ts';
import { forgetOldVersions, putDiff, SchemaHistory, type TouchedSchema } from './schema-history.ts';
import {
  claimKey,
  KNOWS_ARRAYS,
  KNOWS_DIFF_PARTS,
  KNOWS_LANGUAGES,
  KNOWS_PARTITIONS,
  KNOWS_PROGRAMS,
  KNOWS_WORDS,
} from './schema-records.ts';
import type { SchemaSync } from './schema-sync.ts';
import { ServerLocks } from './server-locks.ts';
import { TableStatistics } from './table-statistics.ts';
import { UnfinishedChanges } from './unfinished-changes.ts';
import type { VirtualSchema } from './virtual-schema.ts';

const CHANGE_ATTEMPTS = 32;
const CHANGE_BYTES = 64 << 20;
const SCAN_PAGE = 256;
/** Schemas of the past that are kept for reads of the past. */
const MAX_PAST = 16;
const MAX_WAIT_MS = 25;
/** Somebody changes the table without a job that could be waited for. */
export const NO_JOB = 0;

/** Another job has the table: the statement can begin again when that has ended. */
export class TableIsChanging extends Error {
  override readonly name = 'TableIsChanging';
  readonly jobId: number;

  constructor(jobId: number) {
    super(`schema change ${jobId} is at the table`);
    this.jobId = jobId;
  }
}

interface EditedDatabase {
  readonly info: DatabaseInfo;
  readonly tables: Map<string, TableInfo>;
  readonly programs: Map<string, ProgramInfo>;
}

/** New FULLTEXT indexes without entries; those that `before` has stay as they are. */
function withoutWords(table: TableInfo, before: TableInfo | undefined): TableInfo {
  const isOld = ({ id }: IndexInfo): boolean => before?.indexes.some((old) => old.id === id && old.hasWords) === true;
  if (table.indexes.every((index) => index.hasWords !== true || isOld(index))) return table;
  return {
    ...table,
    indexes: table.indexes.map((index) => (isOld(index) ? index : { ...index, hasWords: undefined })),
  };
}

/** What a schema change may do; all of it happens at once when the change commits. */
export class SchemaEdit {
  /** The schema the change starts from. */
  readonly snapshot: CatalogSnapshot;
  /** For values that must change together with the schema. */
  readonly transaction: Transaction;
  readonly #databases: Map<string, EditedDatabase>;
  readonly #touchedDatabases = new Map<number, DatabaseInfo | undefined>();
  readonly #touchedTables = new Map<number, { readonly databaseId: number; readonly before: TableInfo | undefined }>();
  #nextId: bigint;

  /** The job that the change is part of, once it has an id. */
  readonly #jobId: number | undefined;

  /** False where a server of the cluster would leave the entries of FULLTEXT indexes out: then they have none. */
  readonly #keepsWords: boolean;

  constructor(
    snapshot: CatalogSnapshot,
    transaction: Transaction,
    nextId: bigint,
    { jobId, keepsWords = true }: { readonly jobId?: number | undefined; readonly keepsWords?: boolean } = {},
  ) {
    this.snapshot = snapshot;
    this.#jobId = jobId;
    this.#keepsWords = keepsWords;
    this.transaction = transaction;
    this.#nextId = nextId;
    this.#databases = new Map(
      [...snapshot.databases].map(([name, { info, tables, programs }]) => [
        name,
        { info, tables: new Map(tables), programs: new Map(programs) },
      ]),
    );
  }

  get nextId(): bigint {
    return this.#nextId;
  }

  /** A fresh id for a database or table. */
  allocateId(): number {
    this.#nextId += 1n;
    return Number(this.#nextId);
  }

  /** Ids up to `last` are taken by what the change brings along. */
  skipIds(last: bigint): void {
    if (last <= this.#nextId) return;
    this.#nextId = last;
    this.transaction.put(nextGlobalIdKey, encodeCounter(last));
  }

  /** A fresh id that stays taken although the schema does not change otherwise. */
  reserveId(): number {
    const id = this.allocateId();
    this.transaction.put(nextGlobalIdKey, encodeCounter(this.#nextId));
    return id;
  }

  /** Has a range of user keys destroyed once no reader can want it any more; part of the change. */
  discard(range: KeyRange): void {
    recordDiscarded(this.transaction, this.allocateId(), range);
  }

  /** The same for all rows and index entries of a table. */
  discardTable(table: TableInfo): void {
    for (const range of tableRanges(table)) this.discard(range);
  }

  discardIndex(table: TableInfo, index: IndexInfo): void {
    for (const range of indexRanges(table, index.id)) this.discard(range);
  }

  /** What it changes, as it was before; nothing where only ids were taken or ranges discarded. */
  get touched(): TouchedSchema {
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
    const existing = this.#databases.get(info.name);
    const { tables, programs } = existing ?? { tables: new Map(), programs: new Map() };
    this.#databases.set(info.name, { info, tables, programs });
    this.transaction.put(databaseKey(info.id), encodeDatabase(info));
  }

  async dropDatabase(info: DatabaseInfo): Promise<void> {
    this.#touchDatabase(info);
    const { tables, programs } = this.#entry(info.name);
    for (const table of tables.values()) this.#touchTable(table);
    for (const program of programs.values()) this.transaction.delete(programKey(program.id));
    this.#databases.delete(info.name);
    this.transaction.delete(databaseKey(info.id));
    for (const { key } of await scanAll(this.transaction, databaseRange(info.id))) this.transaction.delete(key);
  }

  putTable(database: DatabaseInfo, table: TableInfo): void {
    const info = this.#keepsWords ? table : withoutWords(table, this.snapshot.tableById(table.id));
    this.#touchTable(info);
    const replaced = this.#tablesOf(database.name).get(info.name);
    if (replaced !== undefined) this.#touchTable(replaced);
    this.#tablesOf(database.name).set(info.name, info);
    this.transaction.put(tableKey(database.id, info.id), encodeTable(info));
  }

  dropTable(database: DatabaseInfo, info: TableInfo): void {
    this.#touchTable(info);
    this.#tablesOf(database.name).delete(info.name);
    this.transaction.delete(tableKey(database.id, info.id));
  }

  table(database: string, name: string): TableInfo | undefined {
    return this.#databases.get(database)?.tables.get(name);
  }

  /** The history has it as a change of the database: whoever reads the past runs no programs. */
  putProgram(database: DatabaseInfo, info: ProgramInfo): void {
    this.#touchDatabase(database);
    this.#entry(database.name).programs.set(nameKey(info.kind, info.name), info);
    this.transaction.put(programKey(info.id), encodeProgram(info));
  }

  dropProgram(database: DatabaseInfo, info: ProgramInfo): void {
    this.#touchDatabase(database);
    this.#entry(database.name).programs.delete(nameKey(info.kind, info.name));
    this.transaction.delete(programKey(info.id));
  }

  /** Those of a database as the change has them by now. */
  programs(database: string): readonly ProgramInfo[] {
    return [...(this.#databases.get(database)?.programs.values() ?? [])];
  }

  /** All databases with the change. */
  databases(): ReadonlyMap<string, CatalogDatabase> {
    return this.#databases;
  }

  #tablesOf(database: string): Map<string, TableInfo> {
    return this.#entry(database).tables;
  }

  #entry(database: string): EditedDatabase {
    const entry = this.#databases.get(database);
    if (entry === undefined) throw new Error(`database ${database} is not in the schema`);
    return entry;
  }
}

/** Is asked about changes before they commit, may refuse them, and has what it answers called behind the commit. */
export interface PlacementFollower {
  readonly isEffective: boolean;
  follow(schema: SchemaEdit): Promise<(() => Promise<void>) | undefined>;
  /** For tables, by their identities, that stay as they are while their policies change. */
  followPolicies(
    identities: ReadonlySet<number>,
    tables: readonly TableInfo[],
    policies: Policies,
  ): Promise<(() => Promise<void>) | undefined>;
}

export interface CatalogOptions {
  readonly clock: Clock;
  readonly timers: Timers;
  /** When other gateways work on the same store. */
  readonly sync?: SchemaSync | undefined;
  /** Whether changes leave records of what was before, default true. */
  readonly keepsHistory?: boolean | undefined;
}

export class Catalog {
  readonly storage: Storage;
  readonly ids: IdAllocator;
  /** Held by transactions that write and by schema changes. */
  readonly metadataLocks: MetadataLocks;
  /** Those on all tables at once. */
  readonly serverLocks: ServerLocks;
  /** Those that sessions keep. */
  readonly lockKeeper: LockKeeper;
  readonly discarded: DiscardedRanges;
  readonly unfinished: UnfinishedChanges;
  readonly history: SchemaHistory;
  readonly statistics = new TableStatistics();
  readonly #virtualSchemas = new Map<string, VirtualSchema>();
  #snapshot: CatalogSnapshot;
  /** By version. */
  readonly #past = new Map<number, CatalogSnapshot>();
  /** Below the bounds of `storage`: to find out whether they hold. */
  readonly #storage: Storage;
  #lastChange: Promise<unknown> = Promise.resolve();
  readonly #sync: SchemaSync | undefined;
  readonly clock: Clock;
  readonly #timers: Timers;
  /** One change at a time per table. */
  readonly #definitions: MetadataLocks;
  /** Jobs whose processes are gone, by id, on their way to be gone on with here. */
  readonly resumed = new Map<number, DdlJob>();
  /** Jobs that failed here and could not be taken back. */
  readonly abandoned = new Set<number>();
  /** Jobs under way are left for the next start. */
  isClosing = false;
  readonly #openedMs: number;
  readonly #keepsHistory: boolean;
  /** Called when the schema has become another one, before anybody plans for it. */
  onChange: (() => void) | undefined;
  /** Where rows lie follows from the schema. */
  placement: PlacementFollower | undefined;

  private constructor(storage: Storage, snapshot: CatalogSnapshot, options: CatalogOptions) {
    const { sync } = options;
    this.#sync = sync;
    this.clock = options.clock;
    this.#timers = options.timers;
    this.#openedMs = options.clock.nowMs();
    this.#definitions = new MetadataLocks({ ...options, version: () => 0 });
    this.#keepsHistory = options.keepsHistory ?? true;
    this.#storage = storage;
    this.history = new SchemaHistory(storage, options.timers);
    this.storage = sync === undefined ? storage : new BoundedStorage(storage, sync);
    this.metadataLocks = new MetadataLocks({ ...options, version: () => this.#snapshot.version });
    this.serverLocks = new ServerLocks(options);
    this.lockKeeper = new LockKeeper({ ...this.#locks(), ...options, others: sync });
    this.discarded = new DiscardedRanges(storage);
    this.unfinished = new UnfinishedChanges(this, options.timers);
    this.ids = new IdAllocator(storage, sync === undefined);
    this.#snapshot = snapshot;
  }

  /** Reads the schema; an empty store has version 0 and no databases. */
  static async open(storage: Storage, options: CatalogOptions): Promise<Catalog> {
    const catalog = new Catalog(storage, new CatalogSnapshot(0, NO_TS, new Map(), new Map()), options);
    await catalog.reload();
    await options.sync?.start({
      ...catalog.#locks(),
      version: () => catalog.#snapshot.version,
      reload: async () => (await catalog.reload()).version,
      tableChanged: (tableId) => catalog.#forgetIds(tableId),
    });
    if (catalog.#keepsHistory) await catalog.history.mend(catalog.#snapshot.version);
    catalog.unfinished.start();
    return catalog;
  }

  #locks(): LocalLocks {
    return { metadataLocks: this.metadataLocks, serverLocks: this.serverLocks };
  }

  /** Names this gateway among those of the cluster. */
  get gatewayId(): string {
    return this.#sync?.gatewayId ?? `server-${this.#openedMs}`;
  }

  /** Whether somebody works at a job; one that its own server could not take back is nobody's. */
  async isAtWork({ id, owner }: Pick<DdlJob, 'id' | 'owner'>): Promise<boolean> {
    if (owner === this.gatewayId) return !this.abandoned.has(id);
    const gateways = (await this.#sync?.gateways()) ?? [];
    return gateways.some(({ gatewayId }) => gatewayId === owner);
  }

  /** The newest schema this node knows. */
  snapshot(): CatalogSnapshot {
    return this.#snapshot;
  }

  /** Adds the tables of a virtual schema (information_schema …); same name replaces. */
  registerVirtualSchema(schema: VirtualSchema): void {
    this.#virtualSchemas.set(schema.name.toLowerCase(), schema);
    const { version, since, databases } = this.#snapshot;
    this.#snapshot = new CatalogSnapshot(version, since, databases, new Map(this.#virtualSchemas));
  }

  /** Reads the schema from the store if another node changed it. */
  async reload(): Promise<CatalogSnapshot> {
    const ts = await this.#storage.currentTs();
    const reader = this.#storage.snapshot(ts);
    const version = Number(parseCounter(await reader.get(schemaVersionKey)));
    if (version === this.#snapshot.version && version !== 0) return this.#snapshot;
    const databases = await readDatabases(reader);
    if (version < this.#snapshot.version) return this.#snapshot;
    this.#snapshot = new CatalogSnapshot(version, ts, databases, new Map(this.#virtualSchemas));
    this.onChange?.();
    return this.#snapshot;
  }

  /** The schema as it was at a timestamp, for reads of the past. Throws TransactionError 'snapshot-too-old'. */
  async snapshotAt(ts: Ts): Promise<CatalogSnapshot> {
    const reader = this.storage.snapshot(ts);
    const version = Number(parseCounter(await reader.get(schemaVersionKey)));
    if (version === this.#snapshot.version) return this.#snapshot;
    const known = this.#past.get(version);
    if (known !== undefined) return known;
    const past = new CatalogSnapshot(version, ts, await readDatabases(reader), new Map(this.#virtualSchemas));
    if (this.#past.size >= MAX_PAST) this.#past.clear();
    this.#past.set(version, past);
    return past;
  }

  /** Runs `change` while nobody writes the tables, here or elsewhere, and nobody else changes them. */
  withTables<T>(tableIds: readonly number[], wait: TableWait, change: () => Promise<T>): Promise<T> {
    return this.withDefinitions(tableIds, wait, () => this.withoutWriters(tableIds, wait, change));
  }

  /** Runs `change` while nobody else on this server changes the schema of the tables; they are written meanwhile. */
  withDefinitions<T>(tableIds: readonly number[], wait: TableWait, change: () => Promise<T>): Promise<T> {
    return this.#definitions.withExclusive(tableIds, wait, change);
  }

  /** Within `withDefinitions`: runs `change` while no transaction of any server is open that wrote the tables. */
  withoutWriters<T>(tableIds: readonly number[], wait: TableWait, change: () => Promise<T>): Promise<T> {
    return (this.#sync ?? this.metadataLocks).withExclusive(tableIds, wait, change);
  }

  /** Whether the schema may change in steps: every server of the cluster knows the states in between. */
  async allKnowStates(kind: JobWork['kind']): Promise<boolean> {
    return this.#sync === undefined || (await this.#sync.allKnowStates(kind === 'index' ? 1 : 2));
  }

  /** Whether every server of the cluster runs stored programs: one that does not would leave triggers out. */
  async allKnowPrograms(): Promise<boolean> {
    return this.#sync === undefined || (await this.#sync.allKnowStates(KNOWS_PROGRAMS));
  }

  /** The same for columns whose keys are in the order of a language. */
  async allKnowLanguages(): Promise<boolean> {
    return this.#sync === undefined || (await this.#sync.allKnowStates(KNOWS_LANGUAGES));
  }

  /** The same for multi-valued indexes. */
  async allKnowArrays(): Promise<boolean> {
    return this.#sync === undefined || (await this.#sync.allKnowStates(KNOWS_ARRAYS));
  }

  /** The same for partitions: a server that does not know them looks for their rows in vain. So does one that writes the log. */
  async allKnowPartitions(): Promise<boolean> {
    if (this.#sync !== undefined && !(await this.#sync.allKnowStates(KNOWS_PARTITIONS))) return false;
    const settings = await this.storage.getLatest(binlogSettingsKey);
    return settings === undefined || (decodeBinlogSettings(settings).eventFormat ?? 1) >= PARTITION_FORMAT;
  }

  /** Other servers may work with an older schema for a moment. */
  get isShared(): boolean {
    return this.#sync !== undefined;
  }

  /**
   * Resolves when no transaction of any server is open that wrote the table under a schema older than the newest here.
   * `keepWaiting` is called every now and then; what it throws ends the wait.
   */
  async untilWritersFollow(tableId: number, keepWaiting: () => ValueOrPromise<void>): Promise<void> {
    const { version } = this.#snapshot;
    for (
      let waitMs = 1;
      this.metadataLocks.isWrittenBefore(tableId, version);
      waitMs = Math.min(2 * waitMs, MAX_WAIT_MS)
    ) {
      await keepWaiting();
      await pause(this.#timers, waitMs);
    }
    await this.#sync?.untilWritten(tableId, version, keepWaiting);
  }

  /** Resolves when a job has ended, or after a moment where there is none to wait for. */
  async untilJobEnds(jobId: number, keepWaiting: () => ValueOrPromise<void>): Promise<void> {
    do {
      await keepWaiting();
      await pause(this.#timers, MAX_WAIT_MS);
      await this.reload();
    } while (jobId !== NO_JOB && (await this.#storage.getLatest(runningJobKey(jobId))) !== undefined);
  }

  /**
   * For the first change of a job that goes on beside writers: no other server has the table to itself, and none gets it
   * between this look and the commit. Nor has anybody but the session with the lock `own` locked it.
   */
  async enterTable(schema: SchemaEdit, tableId: number, own: string | undefined): Promise<void> {
    if (this.metadataLocks.isLocked(tableId, own)) throw new TableIsChanging(NO_JOB);
    if (this.#sync === undefined) return;
    const key = claimKey(tableId);
    if ((await schema.transaction.get(key)) !== undefined) throw new TableIsChanging(NO_JOB);
    schema.transaction.delete(key);
  }

  #forgetIds(tableId: number): void {
    for (const { info, tables } of this.#snapshot.databases.values()) {
      for (const table of tables.values()) {
        if (table.id === tableId) this.ids.forget(autoIncrementKey(info.id, tableId));
      }
    }
  }

  /**
   * Runs one schema change and answers what `edit` answers. `edit` may run more than once (another node was faster) and
   * must do nothing outside the SchemaEdit. Throws what `edit` throws; then nothing happened. `note` is the job that the
   * change is part of.
   */
  change<T>(edit: (schema: SchemaEdit) => ValueOrPromise<T>, note?: JobNote): Promise<T> {
    const turn = this.#lastChange.then(() => this.#changeWithRetry(edit, note));
    this.#lastChange = turn.catch(() => undefined);
    return this.#sync === undefined ? turn : this.#published(turn, this.#sync);
  }

  /** A change is over when every gateway knows it. */
  async #published<T>(change: Promise<T>, sync: SchemaSync): Promise<T> {
    const answer = await change;
    await sync.published(this.#snapshot.version);
    return answer;
  }

  async #changeWithRetry<T>(edit: (schema: SchemaEdit) => ValueOrPromise<T>, note?: JobNote): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      try {
        return await this.#changeOnce(edit, note);
      } catch (error) {
        const isConflict = error instanceof TransactionError && error.kind === 'write-conflict';
        if (!isConflict || attempt >= CHANGE_ATTEMPTS) throw error;
      }
    }
  }

  async #changeOnce<T>(edit: (schema: SchemaEdit) => ValueOrPromise<T>, note?: JobNote): Promise<T> {
    const base = await this.reload();
    const ts = await this.#storage.currentTs();
    const transaction = this.storage.begin(ts, { mode: 'optimistic', maxMemoryBytes: CHANGE_BYTES });
    try {
      const stored = parseCounter(await transaction.get(schemaVersionKey));
      const nextId = parseCounter(await transaction.get(nextGlobalIdKey));
      if (Number(stored) !== base.version) throw new TransactionError('write-conflict', 'schema changed meanwhile');
      const keepsWords = this.#sync === undefined || (await this.#sync.allKnowStates(KNOWS_WORDS));
      const schema = new SchemaEdit(base, transaction, nextId, { jobId: note?.job?.id, keepsWords });
      const answer = await edit(schema);
      if (!transaction.isDirty) {
        await transaction.rollback();
        return answer;
      }
      if (schema.touched.databases.size === 0 && schema.touched.tables.size === 0) {
        transaction.put(nextGlobalIdKey, encodeCounter(schema.nextId));
        await transaction.commit();
        return answer;
      }
      const placed = await this.placement?.follow(schema);
      const version = base.version + 1;
      const jobId = await note?.write(this.#pendingChange(schema, version));
      transaction.put(schemaVersionKey, encodeCounter(BigInt(version)));
      transaction.put(nextGlobalIdKey, encodeCounter(schema.nextId));
      if (this.#keepsHistory) {
        const mayCut = async (): Promise<boolean> => (await this.#sync?.allKnowStates(KNOWS_DIFF_PARTS)) ?? true;
        await putDiff(transaction, { version, jobId }, schema.touched, mayCut);
        this.history.putTimes(transaction);
        await forgetOldVersions(transaction, version);
      }
      const { commitTs } = await transaction.commit();
      note?.committed();
      if (this.#keepsHistory) {
        this.history.timesAreKept();
        this.history.committed(version, commitTs);
      }
      this.#snapshot = new CatalogSnapshot(version, commitTs, schema.databases(), new Map(this.#virtualSchemas));
      this.onChange?.();
      await placed?.();
      return answer;
    } catch (error) {
      await transaction.rollback();
      throw error;
    }
  }

  #pendingChange(schema: SchemaEdit, version: number): PendingChange {
    const { transaction, snapshot, touched } = schema;
    const databases = [...schema.databases().values()];
    return {
      transaction,
      versionBefore: snapshot.version,
      version,
      nowMs: this.clock.nowMs(),
      touched,
      database: (id) => databases.find(({ info }) => info.id === id)?.info,
      table: (id) => {
        const database = databases.find(({ info }) => info.id === touched.tables.get(id)?.databaseId);
        const find = (tables: ReadonlyMap<string, TableInfo>) => [...tables.values()].find((table) => table.id === id);
        return (database && find(database.tables)) ?? databases.map(({ tables }) => find(tables)).find(Boolean);
      },
      allocateId: () => schema.allocateId(),
    };
  }

  /** Gives reserved ids back; the storage itself belongs to the caller. */
  async close(): Promise<void> {
    await this.unfinished.close();
    await this.#lastChange;
    await this.history.settled();
    await this.discarded.close();
    await this.ids.close();
    await this.#sync?.close();
  }
}

async function scanAll(reader: Reader, range: KeyRange): Promise<readonly KvPair[]> {
  const scanner = reader.scan(range, {});
  const all: KvPair[] = [];
  try {
    for (;;) {
      const page = await scanner.next(SCAN_PAGE);
      if (page.length === 0) return all;
      all.push(...page);
    }
  } finally {
    scanner.close();
  }
}

/**
 * The databases as of a commit timestamp, for those who follow the store from there on and have no catalog. Undefined where
 * the schema's history does not reach so far.
 */
export async function databasesAt(
  storage: Storage,
  timers: Timers,
  ts: Ts,
): Promise<ReadonlyMap<string, CatalogDatabase> | undefined> {
  const now = await storage.currentTs();
  const reader = storage.snapshot(now);
  const version = Number(parseCounter(await reader.get(schemaVersionKey)));
  const history = new SchemaHistory(storage, timers);
  await history.mend(version);
  return history.databasesAt(ts, new CatalogSnapshot(version, now, await readDatabases(reader), new Map()));
}

async function readDatabases(reader: Reader): Promise<Map<string, CatalogDatabase>> {
  const databases = new Map<string, CatalogDatabase>();
  const programs = await readPrograms(reader);
  for (const pair of await scanAll(reader, databasesRange)) {
    const info = decodeDatabase(pair.value);
    const tables = new Map<string, TableInfo>();
    for (const { value } of await scanAll(reader, tablesRange(info.id))) {
      const table = decodeTable(info.id, value);
      tables.set(table.name, table);
    }
    databases.set(info.name, { info, tables, programs: programs.get(info.id) });
  }
  return databases;
}

/** By the ids of their databases. */
async function readPrograms(reader: Reader): Promise<ReadonlyMap<number, ReadonlyMap<string, ProgramInfo>>> {
  const programs = new Map<number, Map<string, ProgramInfo>>();
  for (const { value } of await scanAll(reader, programsRange)) {
    const program = decodeProgram(value);
    const known = programs.get(program.databaseId) ?? new Map<string, ProgramInfo>();
    programs.set(program.databaseId, known.set(nameKey(program.kind, program.name), program));
  }
  return programs;
}
