/**
 * What the schema was before: each version leaves a record of what it changed, with the definitions from before the change
 * (nothing where there was none). From the newest schema backwards these lead to the definitions as of any commit timestamp,
 * and to the job that brought each version about.
 *
 * Kept are `KEPT_VERSIONS`, and whatever somebody has said to need (`need`), which a binlog does as far as it has not read.
 */

import { defined, type Key, type KvPair, NO_TS, type TimerHandle, type Timers, type Ts } from '../../base/index.ts';
import type { DatabaseInfo, TableInfo } from '../../engine/index.ts';
import { MAX_REMOTE_VALUE_BYTES, type Reader, type Storage, type Transaction } from '../../tikv-lite/index.ts';
import type { CatalogDatabase, CatalogSnapshot } from './catalog-snapshot.ts';
import { changeKeys } from './change-keys.ts';
import { encodeCounter, parseCounter } from './id-allocator.ts';
import { decodeDatabase, decodeTable, encodeDatabase, encodeTable } from './meta-json.ts';
import {
  endedJobKey,
  historyNeedKey,
  historyNeeds,
  oldestVersionKey,
  schemaDiffKey,
  schemaDiffPartKey,
  schemaTimeKey,
} from './meta-keys.ts';

const KEPT_VERSIONS = 4096;
/** Versions that a change forgets at most, so that a long history goes in small steps. */
const FORGOTTEN_AT_ONCE = 4;
const MAX_NEEDS = 64;
/** DROP DATABASE touches any number of tables: a record that is too long for one value of a cluster is cut into parts. */
const PART_BYTES = 1 << 20;
/** How long a commit timestamp waits for another change to be written with. */
const NOTE_MS = 500;
/** How far back an opened catalog looks for versions whose commit timestamp a killed process did not write down. */
const MENDED_VERSIONS = 8;

interface TableBefore {
  readonly databaseId: number;
  readonly id: number;
  /** As it is stored; null: there was none. */
  readonly before: unknown;
}

/** A schema version as it is stored. Versions of earlier programs have nothing but their number. */
export interface SchemaDiff {
  readonly version: number;
  readonly jobId?: number | undefined;
  readonly startTs?: string;
  readonly databases?: readonly { readonly id: number; readonly before: unknown }[];
  readonly tables?: readonly TableBefore[];
  /** In the place of `tables`: the whole record is cut into so many further values. */
  readonly parts?: number;
}

/** What a change touched, as it was before. */
export interface TouchedSchema {
  readonly databases: ReadonlyMap<number, DatabaseInfo | undefined>;
  readonly tables: ReadonlyMap<number, { readonly databaseId: number; readonly before: TableInfo | undefined }>;
}

function toJson(bytes: Uint8Array): unknown {
  return JSON.parse(Buffer.from(bytes).toString());
}

function fromJson(json: unknown): Buffer {
  return Buffer.from(JSON.stringify(json));
}

/** `mayCut`: everybody who reads the history knows parts. */
export async function putDiff(
  transaction: Transaction,
  { version, jobId }: Pick<SchemaDiff, 'version' | 'jobId'>,
  touched: TouchedSchema,
  mayCut: () => Promise<boolean>,
): Promise<void> {
  const head: SchemaDiff = {
    version,
    ...(jobId === undefined ? {} : { jobId }),
    startTs: String(transaction.startTs),
    databases: [...touched.databases].map(([id, before]) => ({
      id,
      before: before === undefined ? null : toJson(encodeDatabase(before)),
    })),
  };
  // Joined as bytes: as one tree and one text, the tables of a large database would fill the heap.
  const tables = [...touched.tables].flatMap(([id, { databaseId, before }], i) => [
    Buffer.from(`${i === 0 ? '' : ','}{"databaseId":${databaseId},"id":${id},"before":`),
    before === undefined ? Buffer.from('null') : encodeTable(before),
    Buffer.from('}'),
  ]);
  const opening = Buffer.from(`${JSON.stringify(head).slice(0, -1)},"tables":[`);
  const whole = Buffer.concat([opening, ...tables, Buffer.from(']}')]);
  if (whole.length <= MAX_REMOTE_VALUE_BYTES || !(await mayCut())) {
    transaction.put(schemaDiffKey(version), whole);
    return;
  }
  const parts = Math.ceil(whole.length / PART_BYTES);
  transaction.put(schemaDiffKey(version), fromJson({ ...head, parts }));
  for (let part = 0; part < parts; part++)
    transaction.put(schemaDiffPartKey(version, part), whole.subarray(part * PART_BYTES, (part + 1) * PART_BYTES));
}

/** As it stands under the key of the version. */
async function readHead(reader: Reader, version: number): Promise<SchemaDiff | undefined> {
  const value = await reader.get(schemaDiffKey(version));
  return value === undefined ? undefined : (toJson(value) as SchemaDiff);
}

async function readDiff(reader: Reader, version: number): Promise<SchemaDiff | undefined> {
  const head = await readHead(reader, version);
  if (head?.parts === undefined) return head;
  const parts: Uint8Array[] = [];
  while (parts.length < head.parts) {
    const part = await reader.get(schemaDiffPartKey(version, parts.length));
    parts.push(defined(part, 'the parts of a schema version come and go together'));
  }
  return toJson(Buffer.concat(parts)) as SchemaDiff;
}

/** Forgets versions that nobody needs any more, together with the jobs that ended in them. */
export async function forgetOldVersions(transaction: Transaction, newest: number): Promise<void> {
  const last = newest - KEPT_VERSIONS;
  if (last < 1) return;
  let oldest = Number(parseCounter(await transaction.get(oldestVersionKey))) || 1;
  const neededSince = await oldestNeed(transaction);
  for (let i = 0; i < FORGOTTEN_AT_ONCE && oldest <= last; i++, oldest++) {
    // The definitions of a time are found by undoing all later versions: the one that follows that time is the first to stay.
    const time = parseCounter(await transaction.get(schemaTimeKey(oldest)));
    if (neededSince !== undefined && time > neededSince) break;
    const { jobId, parts = 0 } = (await readHead(transaction, oldest)) ?? {};
    for (let part = 0; part < parts; part++) transaction.delete(schemaDiffPartKey(oldest, part));
    if (jobId !== undefined) transaction.delete(endedJobKey(jobId));
    transaction.delete(schemaDiffKey(oldest));
    transaction.delete(schemaTimeKey(oldest));
  }
  transaction.put(oldestVersionKey, encodeCounter(BigInt(oldest)));
}

async function oldestNeed(reader: Reader): Promise<bigint | undefined> {
  const scanner = reader.scan(historyNeeds, {});
  let oldest: bigint | undefined;
  try {
    for (const { value } of (await scanner.next(MAX_NEEDS)) as readonly KvPair[]) {
      const since = parseCounter(value);
      if (oldest === undefined || since < oldest) oldest = since;
    }
  } finally {
    scanner.close();
  }
  return oldest;
}

export class SchemaHistory {
  readonly #storage: Storage;
  readonly #timers: Timers;
  /** Commit timestamps that are not in the store yet, by version. */
  readonly #times = new Map<number, Ts>();
  #timer: TimerHandle | undefined;
  #noted: Promise<void> = Promise.resolve();

  constructor(storage: Storage, timers: Timers) {
    this.#storage = storage;
    this.#timers = timers;
  }

  /**
   * Has it written down when a version was committed, which no transaction knows of itself: with the next change, or in a
   * moment. What is lost on the way is found out by `mend`.
   */
  committed(version: number, commitTs: Ts): void {
    this.#times.set(version, commitTs);
    this.#timer ??= this.#timers.after(NOTE_MS, () => {
      this.#noted = this.#writeTimes();
    });
  }

  /** Writes down in the transaction of a change when those before it were committed. */
  putTimes(transaction: Transaction): void {
    for (const [version, time] of this.#times) transaction.put(schemaTimeKey(version), encodeCounter(time));
  }

  /** The transaction that `putTimes` wrote to is durable. */
  timesAreKept(): void {
    this.#times.clear();
  }

  async #writeTimes(): Promise<void> {
    this.#timer?.cancel();
    this.#timer = undefined;
    const times = [...this.#times];
    if (times.length === 0) return;
    const changes = times.map(([version, time]) => ({ key: schemaTimeKey(version), value: encodeCounter(time) }));
    await changeKeys(this.#storage, changes).then(
      () => {
        for (const [version] of times) this.#times.delete(version);
      },
      () => undefined,
    );
  }

  /** Resolves when nothing is left to write. */
  async settled(): Promise<void> {
    await this.#noted;
    await this.#writeTimes();
  }

  /** Keeps what happened after `since` until it is called with a later timestamp, or with undefined. */
  need(name: string, since: Ts | undefined): Promise<void> {
    const value = since === undefined ? undefined : encodeCounter(since);
    return changeKeys(this.#storage, [{ key: historyNeedKey(name), value }]);
  }

  /** Finds the commit timestamps that are missing behind a process that was killed. */
  async mend(newest: number): Promise<void> {
    for (let version = newest; version > 0 && version > newest - MENDED_VERSIONS; version--) {
      const ts = await this.#storage.currentTs();
      const reader = this.#storage.snapshot(ts);
      if ((await reader.get(schemaTimeKey(version))) !== undefined) continue;
      const diff = await readHead(reader, version);
      if (diff?.startTs === undefined) return;
      this.committed(version, await this.#firstSeen(schemaDiffKey(version), BigInt(diff.startTs), ts));
    }
    await this.settled();
  }

  /**
   * The smallest timestamp at which `key` is there: that of its commit. It is not at `from`, and is at `to`. Written once, it
   * has no older versions that garbage collection could have taken, so the past is read however long ago.
   */
  async #firstSeen(key: Key, from: bigint, to: bigint): Promise<Ts> {
    let [absent, present] = [from, to];
    while (present - absent > 1n) {
      const middle = (absent + present) / 2n;
      const value = await this.#storage.snapshot(middle as Ts, { isWaitedFor: true }).get(key);
      if (value === undefined) absent = middle;
      else present = middle;
    }
    return present as Ts;
  }

  /** The commit timestamp of a version; NO_TS where it is not known. */
  async timeOf(reader: Reader, version: number): Promise<Ts> {
    return parseCounter(await reader.get(schemaTimeKey(version))) as Ts;
  }

  /**
   * The databases and tables as of a commit timestamp, from `newest` backwards; garbage collection takes nothing of it away.
   * Undefined where the history does not reach so far.
   */
  async databasesAt(ts: Ts, newest: CatalogSnapshot): Promise<ReadonlyMap<string, CatalogDatabase> | undefined> {
    await this.settled();
    const reader = this.#storage.snapshot(await this.#storage.currentTs());
    const schema = new PastSchema(newest);
    for (let { version } = newest; version > 0; version--) {
      const time = await this.timeOf(reader, version);
      if (time !== NO_TS && time <= ts) break;
      const diff = await readDiff(reader, version);
      if (diff?.tables === undefined) return undefined;
      schema.undo(diff);
    }
    return schema.databases();
  }
}

/** A schema on its way back, by ids. */
class PastSchema {
  readonly #databases = new Map<number, DatabaseInfo>();
  readonly #tables = new Map<number, TableInfo>();

  constructor({ databases }: CatalogSnapshot) {
    for (const { info, tables } of databases.values()) {
      this.#databases.set(info.id, info);
      for (const table of tables.values()) this.#tables.set(table.id, table);
    }
  }

  undo({ databases = [], tables = [] }: SchemaDiff): void {
    for (const { id, before } of databases) {
      if (before === null) this.#databases.delete(id);
      else this.#databases.set(id, decodeDatabase(fromJson(before)));
    }
    for (const { databaseId, id, before } of tables) {
      if (before === null) this.#tables.delete(id);
      else this.#tables.set(id, decodeTable(databaseId as TableInfo['databaseId'], fromJson(before)));
    }
  }

  databases(): ReadonlyMap<string, CatalogDatabase> {
    const tables = [...this.#tables.values()];
    return new Map(
      [...this.#databases.values()].map((info) => {
        const own = tables.filter(({ databaseId }) => databaseId === info.id);
        return [info.name, { info, tables: new Map(own.map((table) => [table.name, table])) }];
      }),
    );
  }
}
