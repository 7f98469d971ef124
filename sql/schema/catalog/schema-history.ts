/**
 * The history of schema versions. Each version stores the id of its DDL job and a diff with the previous definitions of
 * the objects that it changed. Undoing these diffs, starting from the latest schema, gives the schema as of an earlier
 * commit timestamp.
 *
 * The last `KEPT_VERSIONS` versions are retained. An older schema can be read only until garbage collection removes it.
 */

import {
  defined,
  groupBy,
  type Key,
  NO_TS,
  reportIfBug,
  type TimerHandle,
  type Timers,
  type Ts,
} from '../../../base/index.ts';
import type { DatabaseInfo, TableInfo } from '../../../engine/index.ts';
import { MAX_REMOTE_VALUE_BYTES, type Reader, type Storage, type Transaction } from '../../../tikv-lite/index.ts';
import { decodeRecord, encodeCounter, encodeRecord, parseCounter, readRecord } from '../../metadata/json-records.ts';
import {
  endedJobKey,
  oldestVersionKey,
  schemaDiffKey,
  schemaDiffPartKey,
  schemaTimeKey,
} from '../../metadata/meta-keys.ts';
import { changeKeys } from '../../metadata/metadata-transaction.ts';
import { allTables, type CatalogSnapshot } from './catalog-snapshot.ts';
import { decodeDatabase, decodeTable, encodeDatabase, encodeTable } from './meta-json.ts';
import { changedObjects, type Databases, programsOf } from './versions/databases.ts';

const KEPT_VERSIONS = 4096;
/** The maximum number of old versions that one change prunes, so that a long history is deleted in small steps. */
const PURGE_BATCH_VERSIONS = 4;
/**
 * DROP DATABASE can touch any number of tables. A diff that exceeds the maximum value size is split into parts of this
 * size.
 */
const DIFF_PART_BYTES = 1 << 20;
/** How long a commit timestamp waits to be written together with the next schema change. */
const VERSION_TIMES_FLUSH_DELAY_MS = 500;
/** How many recent versions are checked at startup for commit timestamps that a crashed process did not persist. */
const VERSIONS_CHECKED_AT_STARTUP = 8;

interface TableBeforeChange {
  readonly databaseId: number;
  readonly id: number;
  /** The previous definition in its stored form, or null if the table did not exist. */
  readonly before: unknown;
}

/** Tells other gateways which further records to read. Without these hints, they search all databases and programs. */
interface LoadHints {
  /** The tables that are now in another database than their entry in `tables` names. */
  readonly moved: readonly (readonly [tableId: number, databaseId: number])[];
  /** The ids of the stored programs that were created, altered or dropped. */
  readonly programs: readonly number[];
}

/** The stored diff of a schema version. Earlier releases stored only the version number. */
export interface SchemaDiff {
  readonly version: number;
  readonly jobId?: number | undefined;
  readonly startTs?: string;
  readonly databases?: readonly { readonly id: number; readonly before: unknown }[];
  readonly tables?: readonly TableBeforeChange[];
  /** Present instead of `tables` when the diff is split. It is the number of additional values. */
  readonly parts?: number;
  readonly hints?: LoadHints | undefined;
}

/** The previous definitions of the objects that a change touched. */
export interface DefinitionsBeforeChange {
  readonly databases: ReadonlyMap<number, DatabaseInfo | undefined>;
  readonly tables: ReadonlyMap<number, { readonly databaseId: number; readonly before: TableInfo | undefined }>;
}

/** A schema change that has not committed yet. */
export interface EditedSchema {
  readonly snapshot: CatalogSnapshot;
  readonly touched: DefinitionsBeforeChange;
  edited(): CatalogSnapshot;
  writtenTables(): readonly TableInfo[];
}

export function loadHintsOf(schema: EditedSchema): LoadHints {
  const { removed, added } = changedObjects(programsOf, schema.snapshot.databases, schema.edited().databases);
  const moved = schema
    .writtenTables()
    .filter(({ id, databaseId }) => schema.touched.tables.get(id)?.databaseId !== databaseId);
  return {
    moved: moved.map(({ id, databaseId }) => [id, databaseId]),
    programs: [...new Set([...removed, ...added].map(({ info }) => info.id))],
  };
}

/** Writes a version's diff, in parts if it is too large for one value. */
export function putDiff(
  transaction: Transaction,
  { version, jobId, hints }: Pick<SchemaDiff, 'version' | 'jobId' | 'hints'>,
  touched: DefinitionsBeforeChange,
): void {
  const head: SchemaDiff = {
    version,
    ...(jobId === undefined ? {} : { jobId }),
    startTs: String(transaction.startTs),
    hints,
    databases: [...touched.databases].map(([id, before]) => ({
      id,
      before: before === undefined ? null : decodeRecord(encodeDatabase(before)),
    })),
  };
  // The JSON is concatenated as bytes. For a large database, building one object and one string would exhaust the heap.
  const tables = [...touched.tables].flatMap(([id, { databaseId, before }], i) => [
    Buffer.from(`${i === 0 ? '' : ','}{"databaseId":${databaseId},"id":${id},"before":`),
    before === undefined ? Buffer.from('null') : encodeTable(before),
    Buffer.from('}'),
  ]);
  const opening = Buffer.from(`${JSON.stringify(head).slice(0, -1)},"tables":[`);
  const whole = Buffer.concat([opening, ...tables, Buffer.from(']}')]);
  if (whole.length <= MAX_REMOTE_VALUE_BYTES) {
    transaction.put(schemaDiffKey(version), whole);
    return;
  }
  const parts = Math.ceil(whole.length / DIFF_PART_BYTES);
  transaction.put(schemaDiffKey(version), encodeRecord({ ...head, parts }));
  for (let part = 0; part < parts; part++)
    transaction.put(
      schemaDiffPartKey(version, part),
      whole.subarray(part * DIFF_PART_BYTES, (part + 1) * DIFF_PART_BYTES),
    );
}

async function readDiff(reader: Reader, version: number): Promise<SchemaDiff | undefined> {
  const head = await readRecord<SchemaDiff>(reader, schemaDiffKey(version));
  if (head?.parts === undefined) return head;
  const parts: Uint8Array[] = [];
  while (parts.length < head.parts) {
    const part = await reader.get(schemaDiffPartKey(version, parts.length));
    parts.push(defined(part, 'a part of a split schema diff is missing'));
  }
  return decodeRecord<SchemaDiff>(Buffer.concat(parts));
}

/** Returns the diffs from `first` to `last`, or undefined if one is pruned, split, or of an earlier release. */
export async function readDiffs(reader: Reader, first: number, last: number): Promise<SchemaDiff[] | undefined> {
  const keys = Array.from({ length: last - first + 1 }, (_, i) => schemaDiffKey(first + i));
  const diffs = [...(await reader.batchGet(keys)).values()].map((value) => decodeRecord<SchemaDiff>(value));
  return diffs.length === keys.length && diffs.every(({ tables }) => tables !== undefined) ? diffs : undefined;
}

/** Prunes versions that are no longer needed, together with the jobs that finished in them. */
export async function pruneOldVersions(transaction: Transaction, newest: number): Promise<void> {
  const last = newest - KEPT_VERSIONS;
  if (last < 1) return;
  let oldest = Number(parseCounter(await transaction.get(oldestVersionKey))) || 1;
  for (let i = 0; i < PURGE_BATCH_VERSIONS && oldest <= last; i++, oldest++) {
    const { jobId, parts = 0 } = (await readRecord<SchemaDiff>(transaction, schemaDiffKey(oldest))) ?? {};
    for (let part = 0; part < parts; part++) transaction.delete(schemaDiffPartKey(oldest, part));
    if (jobId !== undefined) transaction.delete(endedJobKey(jobId));
    transaction.delete(schemaDiffKey(oldest));
    transaction.delete(schemaTimeKey(oldest));
  }
  transaction.put(oldestVersionKey, encodeCounter(BigInt(oldest)));
}

export class SchemaHistory {
  readonly #storage: Storage;
  readonly #timers: Timers;
  /** Commit timestamps that are not in the store yet, by version. */
  readonly #unwrittenVersionTimes = new Map<number, Ts>();
  #timer: TimerHandle | undefined;
  #pendingWrite: Promise<void> = Promise.resolve();

  constructor(storage: Storage, timers: Timers) {
    this.#storage = storage;
    this.#timers = timers;
  }

  /**
   * Queues a version's commit timestamp, which its own transaction cannot know, to be persisted with the next change or
   * after a short delay. `recoverCommitTimes` recovers timestamps that a crash loses.
   */
  recordCommitTs(version: number, commitTs: Ts): void {
    this.#unwrittenVersionTimes.set(version, commitTs);
    this.#timer ??= this.#timers.after(VERSION_TIMES_FLUSH_DELAY_MS, () => {
      this.#pendingWrite = this.#writeVersionTimes();
    });
  }

  /** Writes the queued commit timestamps of earlier versions in the transaction of a schema change. */
  putCommitTimestamps(transaction: Transaction): void {
    for (const [version, time] of this.#unwrittenVersionTimes)
      transaction.put(schemaTimeKey(version), encodeCounter(time));
  }

  /** Call this after the transaction passed to `putCommitTimestamps` has committed. */
  clearQueuedTimes(): void {
    this.#unwrittenVersionTimes.clear();
  }

  async #writeVersionTimes(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    const times = [...this.#unwrittenVersionTimes];
    if (times.length === 0) return;
    const changes = times.map(([version, time]) => ({ key: schemaTimeKey(version), value: encodeCounter(time) }));
    await changeKeys(this.#storage, changes).then(() => {
      for (const [version] of times) this.#unwrittenVersionTimes.delete(version);
    }, reportIfBug);
  }

  /** Resolves when nothing is left to write. */
  async flush(): Promise<void> {
    await this.#pendingWrite;
    await this.#writeVersionTimes();
  }

  /** Recovers the commit timestamps that a crashed process did not persist. */
  async recoverCommitTimes(newest: number): Promise<void> {
    for (let version = newest; version > 0 && version > newest - VERSIONS_CHECKED_AT_STARTUP; version--) {
      const ts = await this.#storage.currentTs();
      const reader = this.#storage.snapshot(ts);
      if ((await reader.get(schemaTimeKey(version))) !== undefined) continue;
      const diff = await readRecord<SchemaDiff>(reader, schemaDiffKey(version));
      if (diff?.startTs === undefined) return;
      this.recordCommitTs(version, await this.#findFirstVisibleTs(schemaDiffKey(version), BigInt(diff.startTs), ts));
    }
    await this.flush();
  }

  /**
   * Finds the commit timestamp of `key` by binary search. The key must be absent at `from` and present at `to`. It is
   * written only once, so GC has removed none of its versions and reads below the safe point are valid.
   */
  async #findFirstVisibleTs(key: Key, from: bigint, to: bigint): Promise<Ts> {
    let [absent, present] = [from, to];
    while (present - absent > 1n) {
      const middle = (absent + present) / 2n;
      const value = await this.#storage.snapshot(middle as Ts, { isWaitedFor: true }).get(key);
      if (value === undefined) absent = middle;
      else present = middle;
    }
    return present as Ts;
  }

  /**
   * Returns the databases and tables as of a commit timestamp by undoing diffs from `newest`, so it does not depend on
   * the GC safe point. Returns undefined if the history does not go back that far.
   */
  async databasesAt(ts: Ts, newest: CatalogSnapshot): Promise<Databases | undefined> {
    await this.flush();
    const reader = this.#storage.snapshot(await this.#storage.currentTs());
    const databases = new Map<number, DatabaseInfo>([...newest.databases.values()].map(({ info }) => [info.id, info]));
    const tables = new Map<number, TableInfo>(allTables(newest.databases).map((table) => [table.id, table]));
    for (let { version } = newest; version > 0; version--) {
      const time = parseCounter(await reader.get(schemaTimeKey(version)));
      if (time !== NO_TS && time <= ts) break;
      const diff = await readDiff(reader, version);
      if (diff?.tables === undefined) return undefined;
      for (const { id, before } of diff.databases ?? []) {
        if (before === null) databases.delete(id);
        else databases.set(id, decodeDatabase(encodeRecord(before)));
      }
      for (const { databaseId, id, before } of diff.tables) {
        const table =
          before === null ? undefined : decodeTable(databaseId as TableInfo['databaseId'], encodeRecord(before));
        // The diff of EXCHANGE PARTITION also has the partitioned table under the id of its partition.
        if (table?.id === id) tables.set(id, table);
        else tables.delete(id);
      }
    }
    const byDatabase = groupBy(tables.values(), ({ databaseId }) => databaseId);
    return new Map(
      [...databases.values()].map((info) => {
        const own = byDatabase.get(info.id) ?? [];
        return [info.name, { info, tables: new Map(own.map((table) => [table.name, table])) }];
      }),
    );
  }
}
