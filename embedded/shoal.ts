/** `Shoal`, the embedded database that an application holds. It wraps an instance, which `reset` replaces. */

import type { Duplex } from 'node:stream';
import { runtime, unavailableInBrowser, withResolvers } from '../base/index.ts';
import { findTimeZone, type TimeZone } from '../engine/index.ts';
import type { ImportOptions, ImportResult } from '../importer/api.ts';
import { quoteIdentifier } from '../sql/index.ts';
import { expireHistory, MemoryEngine } from '../tikv-lite/index.ts';
import type { Listening, Mysql2Options, Queryable, Result, Session, ShoalOptions } from './api.ts';
import type { Change, ChangesOptions, TableChange, TableChangesOptions } from './change-events.ts';
import { resolveStartPosition, streamChanges } from './changes.ts';
import { Connection } from './connection.ts';
import { type CreateOptions, createOptionsOf } from './create-options.ts';
import { keepAlive } from './environment.ts';
import { fromDriverError } from './errors.ts';
import { Faults } from './faults.ts';
import { type Instance, openInstance } from './instance.ts';
import { closeWhenUnreachable, ownedBy, retain } from './lifetime.ts';
import { openListener } from './listener.ts';
import { mysql2Zone } from './mysql2-zone.ts';
import { initializeDirectory, stageReplacement } from './restore-directory.ts';
import { SessionHandle } from './session.ts';
import { decodedSnapshotOf, type Snapshot, snapshotOf } from './snapshot.ts';
import { type Query, Statements } from './statements.ts';
import { streamPair } from './stream-pair.ts';
import { runTransaction } from './transaction.ts';

const DEFAULT_DATABASE = 'test';
const MAX_IDLE_CONNECTIONS = 16;
const warnedTimeZones = new Set<string>();

interface Settings extends ShoalOptions {
  readonly database: string;
  readonly timeZone: string;
  readonly zone: TimeZone;
  readonly faults: Faults;
}

export class Shoal extends Statements implements AsyncDisposable {
  readonly #settings: Settings;
  #instance: Instance;
  #mainConnection: Connection;
  /** This is pending while a lost main connection is being replaced. */
  #reconnecting: Promise<Connection> | undefined;
  /** The snapshot that `reset` restores by default. */
  readonly #initialSnapshot: Snapshot | undefined;
  /** The idle connections that `transaction` reuses. */
  #idleConnections: Connection[] = [];
  readonly #listeners = new Set<Listening>();
  #closed: Promise<void> | undefined;
  /** Resolves when the running reset has succeeded or failed. */
  #resetting: Promise<void> | undefined;
  /** Ends the open change streams. */
  #changeStreamsEnd = withResolvers();

  private constructor(settings: Settings, instance: Instance, main: Connection, origin: Snapshot | undefined) {
    super();
    if (!(main instanceof Connection)) throw new TypeError('use await Shoal.create() instead of new Shoal()');
    this.#settings = settings;
    this.#instance = instance;
    this.#mainConnection = main;
    this.#initialSnapshot = origin;
    if (settings.dataDir === undefined) closeWhenUnreachable(this, instance);
  }

  /**
   * Takes options, or the path of a data directory and further options. Rejects when the directory belongs to another program, is in
   * use, or was written by a newer version.
   */
  static create(options?: CreateOptions): Promise<Shoal>;
  static create(dataDir: string | URL, options?: Omit<CreateOptions, 'dataDir'>): Promise<Shoal>;
  static async create(first?: unknown, second?: unknown): Promise<Shoal> {
    return keepAlive.during(Shoal.#create(createOptionsOf(first, second)));
  }

  static async #create({ from, ...options }: CreateOptions, currentDatabase?: string): Promise<Shoal> {
    const source = from === undefined ? undefined : decodedSnapshotOf(from);
    const { database = source?.database ?? DEFAULT_DATABASE, timeZone = 'UTC', dataDir } = options;
    const zone = findTimeZone(timeZone);
    if (zone === undefined) throw new RangeError(`there is no time zone called ${timeZone}`);
    const settings: Settings = { ...options, database, timeZone, zone, faults: new Faults() };
    if (dataDir !== undefined && source !== undefined) await initializeDirectory(dataDir, source.data);
    const instance = await openInstance({ ...settings, place: dataDir ?? source?.data.copy() ?? new MemoryEngine() });
    try {
      const main = await openMainConnection(instance, settings, currentDatabase);
      const origin = from ?? (dataDir === undefined ? snapshotOf(await instance.copy(), database) : undefined);
      return new Shoal(settings, instance, main, origin);
    } catch (error) {
      await instance.close();
      throw error;
    }
  }

  /** @internal */
  runQuery<Row>(query: Query): Promise<Result<Row>> {
    return this.#onMainConnection((main) => main.runQuery<Row>(query));
  }

  /** @internal */
  runScript(script: string | Uint8Array): Promise<void> {
    return this.#onMainConnection((main) => main.runScript(script));
  }

  /**
   * Runs `work` in a transaction on a separate connection, in the current database of `query`. Commits if `work`
   * resolves, and rolls back if it rejects. After a rollback by the server, the call rejects even if `work` resolves.
   */
  transaction<T>(work: (session: Queryable) => Promise<T>): Promise<T> {
    return this.#runWhenReady(async () => {
      const connection = await this.#takeConnection();
      const result = await runTransaction(connection, work);
      await connection.reset();
      if (this.#idleConnections.push(connection) > MAX_IDLE_CONNECTIONS) await this.#idleConnections.shift()?.close();
      return result;
    });
  }

  #takeConnection(): Connection | Promise<Connection> {
    const database = this.#currentDatabase() ?? null;
    const at = this.#idleConnections.findLastIndex((idle) => !idle.isClosed && idle.status.database === database);
    return at < 0 ? this.#openConnection() : (this.#idleConnections.splice(at, 1)[0] as Connection);
  }

  /** Opens a separate connection, in the current database of `query`. */
  session(): Promise<Session> {
    return this.#runWhenReady(async () => ownedBy(this, new SessionHandle(await this.#openConnection())));
  }

  #openConnection(): Promise<Connection> {
    return Connection.open(this.#instance, this.#currentDatabase());
  }

  #currentDatabase(): string | undefined {
    const { database } = this.#mainConnection;
    return database !== undefined && this.#instance.sql.catalog.snapshot().hasDatabase(database) ? database : undefined;
  }

  /**
   * Streams every committed row change in commit order, until the loop is left or the database is closed. It includes
   * everything committed after this call, even if iteration starts later, and the rows that DDL adds or removes.
   */
  changes(options: TableChangesOptions): AsyncIterable<Change | TableChange>;
  changes(options?: ChangesOptions): AsyncIterable<Change>;
  changes(options: Partial<TableChangesOptions> = {}): AsyncIterable<Change | TableChange> {
    const { zone } = this.#settings;
    const { ddl = false } = options;
    const started = this.#runWhenReady(async () => {
      const [instance, closed] = [this.#instance, this.#changeStreamsEnd.promise];
      return { instance, zone, ddl, closed, from: await resolveStartPosition(instance, options) };
    });
    void Promise.allSettled([started]);
    const retainDatabase = (): (() => void) => retain(this);
    return {
      async *[Symbol.asyncIterator]() {
        const release = retainDatabase();
        try {
          yield* streamChanges(await started);
        } finally {
          release();
        }
      },
    };
  }

  /**
   * Turns a CSV, TSV, JSON, JSON Lines, xlsx or Parquet file into a table, with all of its rows or not at all. Takes the file's path or
   * its contents.
   */
  async import(file: string | URL | Uint8Array, options: ImportOptions = {}): Promise<ImportResult> {
    if (runtime === 'browser') throw unavailableInBrowser('db.import()');
    const { database = this.#settings.database } = this.#mainConnection;
    const { importForLibrary } = await import('../importer/library.ts');
    const login = { stream: () => this.#connect(), user: 'root', database };
    return this.#runWhenReady(() => keepAlive.during(importForLibrary(login, file, options))).catch(
      (error: unknown) => {
        throw fromDriverError(error);
      },
    );
  }

  /** Fault injection, for testing retries. */
  get faults(): Faults {
    return this.#settings.faults;
  }

  get mysql2(): Mysql2Options {
    if (runtime === 'browser') throw unavailableInBrowser('db.mysql2');
    const { database, timeZone, zone, now = Date.now } = this.#settings;
    const { timezone, isExact } = mysql2Zone(zone, now());
    if (!isExact && !warnedTimeZones.has(timeZone)) {
      warnedTimeZones.add(timeZone);
      const effect = `mysql2 converts all dates with the current offset of ${timeZone}, ${timezone}, and ignores daylight saving time`;
      process.emitWarning(`${effect}. Run the process with TZ=${timeZone} to get exact dates.`, {
        code: 'SHOAL_MYSQL2_TIME_ZONE',
      });
    }
    return { stream: () => this.#connect(), user: 'root', database, timezone };
  }

  /**
   * Accepts connections from other processes: on a port of 127.0.0.1, by default a free one, or on the Unix socket with
   * the given path. The listener does not keep the process alive.
   */
  async listen(portOrPath: number | string = 0): Promise<Listening> {
    if (runtime === 'browser') throw unavailableInBrowser('db.listen()');
    const { database } = this.#settings;
    const accept = this.#accept.bind(this);
    const listener = await this.#runWhenReady(() => openListener(portOrPath, { database, accept }));
    const close = (): Promise<void> => {
      this.#listeners.delete(listening);
      return listener.close();
    };
    const listening: Listening = { ...listener, close, [Symbol.asyncDispose]: close };
    this.#listeners.add(listening);
    return listening;
  }

  /**
   * Returns a snapshot of the committed data while the database keeps running. With a `dataDir`, it takes time and
   * memory proportional to the data.
   */
  async snapshot(): Promise<Snapshot> {
    return snapshotOf(expireHistory(await this.#copy()), this.#settings.database);
  }

  #copy(): Promise<MemoryEngine> {
    return this.#runWhenReady(() => keepAlive.during(this.#instance.copy()));
  }

  /** Opens an in-memory copy of the database. */
  async fork(): Promise<Shoal> {
    const { dataDir: _, ...settings } = this.#settings;
    const current = this.#currentDatabase();
    const from = snapshotOf(await this.#copy(), settings.database);
    return keepAlive.during(Shoal.#create({ ...settings, from }, current));
  }

  /**
   * Restores a snapshot, by default the initial contents. All connections are closed, and pools reconnect by
   * themselves. If the process ends in the meantime, a data directory holds either the old or the new contents.
   */
  reset(to: Snapshot | undefined = this.#initialSnapshot): Promise<void> {
    return this.#runWhenReady(async () => {
      if (to === undefined) throw new TypeError('resetting a database with a dataDir requires a snapshot');
      const reset = keepAlive.during(this.#reset(to));
      const ended = (): void => {
        this.#resetting = undefined;
      };
      this.#resetting = reset.then(ended, ended);
      await reset;
    });
  }

  async #reset(to: Snapshot): Promise<void> {
    const { data } = decodedSnapshotOf(to);
    const { dataDir } = this.#settings;
    const before = this.#instance;
    // In memory, both instances are briefly open. A directory can be open only once, so the old instance closes first.
    if (dataDir !== undefined) {
      await stageReplacement(dataDir, data);
      this.#endChangeStreams();
      await before.close();
    }
    const instance = await openInstance({ ...this.#settings, place: dataDir ?? data.copy() });
    this.#mainConnection = await openMainConnection(instance, this.#settings);
    this.#instance = instance;
    this.#idleConnections = [];
    if (dataDir !== undefined) return;
    closeWhenUnreachable(this, instance);
    this.#endChangeStreams();
    await before.close();
  }

  #endChangeStreams(): void {
    this.#changeStreamsEnd.resolve();
    this.#changeStreamsEnd = withResolvers();
  }

  /** Stops running statements and releases the files. The process can exit without this call. */
  close(): Promise<void> {
    this.#closed ??= keepAlive.during(this.#close());
    return this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    await this.#resetting;
    this.#changeStreamsEnd.resolve();
    for (const listening of this.#listeners) await listening.close();
    closeWhenUnreachable(this, undefined);
    await this.#instance.close();
  }

  /** Calls `work` with the connection of `query` and `run`, and reopens that first if it was closed. */
  #onMainConnection<T>(work: (main: Connection) => Promise<T>): Promise<T> {
    const isReady = !this.#mainConnection.isClosed && this.#closed === undefined && this.#resetting === undefined;
    if (isReady) return work(this.#mainConnection);
    return this.#runWhenReady(() => {
      if (!this.#mainConnection.isClosed) return work(this.#mainConnection);
      this.#reconnecting ??= this.#reconnect();
      return this.#reconnecting.then(work);
    });
  }

  async #reconnect(): Promise<Connection> {
    try {
      this.#mainConnection = await this.#openConnection();
      return this.#mainConnection;
    } finally {
      this.#reconnecting = undefined;
    }
  }

  #runWhenReady<T>(work: () => Promise<T>): Promise<T> {
    if (this.#closed !== undefined) return Promise.reject(new Error('the database is closed'));
    if (this.#resetting !== undefined) return this.#resetting.then(() => this.#runWhenReady(work));
    return work().finally(retain(this));
  }

  #connect(): Duplex {
    const [client, server] = streamPair();
    this.#accept(server);
    return ownedBy(this, client);
  }

  #accept(client: Duplex, isUnixSocket = false): void {
    if (this.#resetting === undefined) this.#instance.server.accept(client, isUnixSocket);
    else void this.#resetting.then(() => this.#instance.server.accept(client, isUnixSocket));
  }
}

/** Opens the connection of `query` and `run`, after creating the default database if necessary. */
async function openMainConnection(instance: Instance, { database }: Settings, current = database): Promise<Connection> {
  const { catalog } = instance.sql;
  if (!catalog.snapshot().hasDatabase(database)) {
    const first = await Connection.open(instance, undefined);
    await first.runScript(`CREATE DATABASE ${quoteIdentifier(database)}`);
    await first.close();
  }
  return Connection.open(instance, current);
}
