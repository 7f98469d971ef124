/** `Shoal`, the embedded database that an application holds. It wraps an instance, which `reset` replaces. */

import type { Duplex } from 'node:stream';
import { runtime, unavailableInBrowser, withResolvers } from '../base/index.ts';
import { findTimeZone, type TimeZone } from '../engine/index.ts';
import type { ImportOptions, ImportResult } from '../importer/api.ts';
import { quoteIdentifier } from '../sql/index.ts';
import { MemoryEngine } from '../tikv-lite/index.ts';
import type { Listening, Mysql2Options, Queryable, Result, Session, ShoalOptions } from './api.ts';
import { type Change, type ChangesOptions, resolveStartPosition, streamChanges } from './changes.ts';
import { Connection } from './connection.ts';
import { type CreateOptions, createOptionsOf } from './create-options.ts';
import { keepAlive } from './environment.ts';
import { fromDriverError } from './errors.ts';
import { Faults } from './faults.ts';
import { type Instance, openInstance } from './instance.ts';
import { openListener } from './listener.ts';
import { mysql2Zone } from './mysql2-zone.ts';
import { initializeDirectory, stageReplacement } from './restore-directory.ts';
import { decodedSnapshotOf, type Snapshot, snapshotOf } from './snapshot.ts';
import { type Query, Statements } from './statements.ts';
import { streamPair } from './stream-pair.ts';

const DEFAULT_DATABASE = 'test';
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
  #mainConnection: Connection | Promise<Connection>;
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

  static async #create({ from, ...options }: CreateOptions): Promise<Shoal> {
    const source = from === undefined ? undefined : decodedSnapshotOf(from);
    const { database = source?.database ?? DEFAULT_DATABASE, timeZone = 'UTC', dataDir } = options;
    const zone = findTimeZone(timeZone);
    if (zone === undefined) throw new RangeError(`there is no time zone called ${timeZone}`);
    const settings: Settings = { ...options, database, timeZone, zone, faults: new Faults() };
    if (dataDir !== undefined && source !== undefined) await initializeDirectory(dataDir, source.data);
    const instance = await openInstance({ ...settings, place: dataDir ?? source?.data.copy() ?? new MemoryEngine() });
    try {
      const main = await openMainConnection(instance, settings);
      const origin = from ?? (dataDir === undefined ? snapshotOf(await instance.copy(), database) : undefined);
      return new Shoal(settings, instance, main, origin);
    } catch (error) {
      await instance.close();
      throw error;
    }
  }

  /** @internal */
  runQuery<Row>(query: Query): Promise<Result<Row>> {
    const main = this.#mainConnection;
    const isReady = main instanceof Connection && !main.isClosed;
    if (isReady && this.#closed === undefined && this.#resetting === undefined) return main.runQuery<Row>(query);
    return this.#runWhenReady(async () => (await this.#ensureMainConnection()).runQuery<Row>(query));
  }

  /** @internal */
  runScript(script: string | Uint8Array): Promise<void> {
    return this.#runWhenReady(async () => (await this.#ensureMainConnection()).runScript(script));
  }

  /**
   * Runs `work` in a transaction on a separate connection. Commits if `work` resolves, and rolls back if it rejects.
   */
  async transaction<T>(work: (session: Queryable) => Promise<T>): Promise<T> {
    const { instance, connection } = await this.#runWhenReady(async () => {
      const instance = this.#instance;
      return { instance, connection: this.#idleConnections.pop() ?? (await Connection.open(instance, this.#settings)) };
    });
    let result: T;
    try {
      await connection.query('START TRANSACTION');
      result = await work(connection);
      await connection.query('COMMIT');
    } catch (error) {
      await connection.close();
      throw error;
    }
    await connection.reset();
    await connection.query(`USE ${quoteIdentifier(this.#settings.database)}`);
    if (instance === this.#instance) this.#idleConnections.push(connection);
    return result;
  }

  session(): Promise<Session> {
    return this.#runWhenReady(() => Connection.open(this.#instance, this.#settings));
  }

  /**
   * Streams every committed row change in commit order, until the loop is left or the database is closed. It includes
   * everything committed after this call, even if iteration starts later.
   */
  changes(options: ChangesOptions = {}): AsyncIterable<Change> {
    const instance = this.#instance;
    const place = this.#runWhenReady(() => resolveStartPosition(instance, options));
    void Promise.allSettled([place]);
    const { zone } = this.#settings;
    const closed = this.#changeStreamsEnd.promise;
    return {
      async *[Symbol.asyncIterator]() {
        yield* streamChanges(instance, { zone, from: await place, closed });
      },
    };
  }

  /**
   * Turns a CSV, TSV, JSON, JSON Lines, xlsx or Parquet file into a table, with all of its rows or not at all. Takes the file's path or
   * its contents.
   */
  async import(file: string | URL | Uint8Array, options: ImportOptions = {}): Promise<ImportResult> {
    if (runtime === 'browser') throw unavailableInBrowser('db.import()');
    const { importForLibrary } = await import('../importer/library.ts');
    const login = { stream: () => this.#connect(), user: 'root', database: this.#settings.database };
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
    const { database } = this.#settings;
    return this.#runWhenReady(async () => snapshotOf(await keepAlive.during(this.#instance.copy()), database));
  }

  /** Opens an in-memory copy of the database. */
  async fork(): Promise<Shoal> {
    const { dataDir: _, ...settings } = this.#settings;
    return keepAlive.during(Shoal.#create({ ...settings, from: await this.snapshot() }));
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
    await (await this.#mainConnection).close();
    await this.#instance.close();
  }

  /** Returns the connection of `query` and `run`, and reopens it if it was closed. */
  async #ensureMainConnection(): Promise<Connection> {
    const main = await this.#mainConnection;
    if (!main.isClosed) return main;
    this.#mainConnection = Connection.open(this.#instance, this.#settings);
    return this.#mainConnection;
  }

  #runWhenReady<T>(work: () => Promise<T>): Promise<T> {
    if (this.#closed !== undefined) return Promise.reject(new Error('the database is closed'));
    return this.#resetting === undefined ? work() : this.#resetting.then(() => this.#runWhenReady(work));
  }

  #connect(): Duplex {
    const [client, server] = streamPair();
    this.#accept(server);
    return client;
  }

  #accept(client: Duplex, isUnixSocket = false): void {
    if (this.#resetting === undefined) this.#instance.server.accept(client, isUnixSocket);
    else void this.#resetting.then(() => this.#instance.server.accept(client, isUnixSocket));
  }
}

/** Opens the connection of `query` and `run`, after creating the default database if necessary. */
async function openMainConnection(instance: Instance, { database, zone }: Settings): Promise<Connection> {
  const { catalog } = instance.sql;
  if (!catalog.snapshot().hasDatabase(database)) {
    const first = await Connection.open(instance, { database: undefined, zone });
    await first.query(`CREATE DATABASE ${quoteIdentifier(database)}`);
    await first.close();
  }
  return Connection.open(instance, { database, zone });
}
