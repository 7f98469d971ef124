/** `Shoal`, the embedded database that an application holds. */

import type { Duplex } from 'node:stream';
import { realEnv, runtime, unavailableInBrowser } from '../base/index.ts';
import { findTimeZone } from '../engine/index.ts';
import type { ImportOptions, ImportResult } from '../importer/api.ts';
import { httpTimeZoneOf, quoteIdentifier } from '../sql/index.ts';
import { expireHistory, type MemoryEngine } from '../tikv-lite/index.ts';
import type {
  Listening,
  LiveQuery,
  Mysql2Options,
  Parameter,
  Queryable,
  QueryOptions,
  Result,
  Session,
} from './api.ts';
import type { Backend, Connection } from './backend.ts';
import type { Change, ChangesOptions, TableChange, TableChangesOptions } from './change-events.ts';
import { browserStorageName, type CreateOptions, createOptionsOf } from './create-options.ts';
import { keepAlive } from './environment.ts';
import { databaseClosed, fromDriverError } from './errors.ts';
import { Faults } from './faults.ts';
import { fetchFrom } from './fetch.ts';
import { closeWhenUnreachable, ownedBy, retain } from './lifetime.ts';
import { openListener } from './listener.ts';
import { RunningLiveQuery } from './live-query.ts';
import { LocalBackend, type Settings } from './local-backend.ts';
import { MainConnection } from './main-connection.ts';
import { type Mysql2Config, mysql2Zone } from './mysql2-zone.ts';
import { checkOptionNames, IMPORT_OPTIONS } from './option-names.ts';
import { SessionHandle } from './session.ts';
import { decodedSnapshotOf, type Snapshot, snapshotOf } from './snapshot.ts';
import { type Query, queryOf, Statements } from './statements.ts';
import { streamPair } from './stream-pair.ts';
import { SharedBackend } from './tabs/shared-backend.ts';
import { runTransaction } from './transaction.ts';

const DEFAULT_DATABASE = 'test';
const MAX_IDLE_CONNECTIONS = 16;

export class Shoal extends Statements implements AsyncDisposable {
  readonly #settings: Settings;
  readonly #backend: Backend;
  #mainConnection: MainConnection;
  /** The snapshot that `reset` restores by default. */
  readonly #initialSnapshot: Snapshot | undefined;
  /** The idle connections that `transaction` reuses. */
  #idleConnections: Connection[] = [];
  readonly #listeners = new Set<Listening>();
  #closed: Promise<void> | undefined;
  /** Resolves when the running reset has succeeded or failed. */
  #resetting: Promise<void> | undefined;

  private constructor(settings: Settings, backend: Backend, main: MainConnection, origin: Snapshot | undefined) {
    super();
    if (!(main instanceof MainConnection)) throw new TypeError('use await Shoal.create() instead of new Shoal()');
    this.#settings = settings;
    this.#backend = backend;
    this.#mainConnection = main;
    this.#initialSnapshot = origin;
    if (settings.dataDir === undefined) closeWhenUnreachable(this, backend);
  }

  /**
   * Takes options, or the path of a data directory and further options. In a browser, the path is 'idb://NAME'. Rejects
   * when the directory belongs to another program, is in use, or was written by a newer version.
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
    const httpTimeZone = httpTimeZoneOf(options.httpTimeZone ?? '+00:00');
    if (httpTimeZone === undefined) throw new RangeError(`there is no time zone called ${options.httpTimeZone}`);
    const settings: Settings = { ...options, httpTimeZone, database, timeZone, zone, faults: new Faults() };
    const backend = await openBackend(settings, source?.data);
    try {
      const main = await openMainConnection(backend, settings, currentDatabase);
      const origin = from ?? (dataDir === undefined ? snapshotOf(await backend.copy(), database) : undefined);
      return new Shoal(settings, backend, main, origin);
    } catch (error) {
      await backend.close();
      throw error;
    }
  }

  /** @internal */
  runQuery<Row>(query: Query): Promise<Result<Row>> {
    return this.#onMainConnection(query.text, (main) => main.runQuery<Row>(query));
  }

  /** @internal */
  runScript(script: string | Uint8Array): Promise<void> {
    return this.#onMainConnection(script, (main) => main.runScript(script));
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
    const { database } = this.#mainConnection;
    const at = this.#idleConnections.findLastIndex(
      ({ isClosed, state }) => !isClosed && state.hasDatabase && state.database === database,
    );
    return at < 0 ? this.#openConnection() : (this.#idleConnections.splice(at, 1)[0] as Connection);
  }

  /** Opens a separate connection, in the current database of `query`. */
  session(): Promise<Session> {
    return this.#runWhenReady(async () => ownedBy(this, new SessionHandle(await this.#openConnection())));
  }

  #openConnection(): Promise<Connection> {
    return this.#backend.connect(this.#mainConnection.database);
  }

  /**
   * Returns a query that delivers its result, and a new one after each commit that changes it. It uses the current
   * database of `query`. Throws TypeError for invalid values, and for a statement that is not a query.
   */
  live<Row = Record<string, unknown>>(
    sql: string,
    parameters?: readonly Parameter[],
    options?: { readonly rowMode?: 'object' },
  ): LiveQuery<Row>;
  live<Row = unknown[]>(
    sql: string,
    parameters: readonly Parameter[] | undefined,
    options: QueryOptions,
  ): LiveQuery<Row>;
  live(sql: string, parameters?: readonly Parameter[], options?: QueryOptions): LiveQuery<unknown> {
    if (this.#closed !== undefined) throw databaseClosed();
    const { database } = this.#mainConnection;
    const connect = (): Promise<Connection | undefined> =>
      this.#runWhenReady(() => this.#backend.connect(database)).catch((error: unknown) => {
        if (this.#closed === undefined) throw error;
        return undefined;
      });
    return new RunningLiveQuery(connect, queryOf(sql, parameters, options));
  }

  /**
   * Serves SQL over HTTP without a socket. Pass it as the `fetch` option of `@planetscale/database` or of an ORM's
   * PlanetScale adapter, with a URL such as 'http://root@localhost'.
   */
  readonly fetch = async (input: string | URL | Request, init?: RequestInit): Promise<Response> =>
    fetchFrom(
      (request) => this.#runWhenReady(() => keepAlive.during(this.#backend.fetch(request))),
      this.#settings,
      new Request(input, init),
    );

  /**
   * Streams every committed row change in commit order, until the loop is left or the database is closed. It includes
   * everything committed after this call, even if iteration starts later, and the rows that DDL adds or removes.
   */
  changes(options: TableChangesOptions): AsyncIterable<Change | TableChange>;
  changes(options?: ChangesOptions): AsyncIterable<Change>;
  changes(options: Partial<TableChangesOptions> = {}): AsyncIterable<Change | TableChange> {
    checkOptionNames(options, { from: true, ddl: true });
    const started = this.#runWhenReady(() => this.#backend.changes(options));
    void Promise.allSettled([started]);
    const retainDatabase = (): (() => void) => retain(this);
    return {
      async *[Symbol.asyncIterator]() {
        const release = retainDatabase();
        try {
          yield* (await started).stream();
        } finally {
          release();
        }
      },
    };
  }

  /**
   * Turns a CSV, TSV, JSON, JSON Lines, xlsx or Parquet file into a table, with all of its rows or not at all. Takes the file's path or
   * its contents, or the path of a folder of Parquet files.
   */
  async import(file: string | URL | Uint8Array, options: ImportOptions = {}): Promise<ImportResult> {
    if (runtime === 'browser') throw unavailableInBrowser('db.import()');
    checkOptionNames(options, IMPORT_OPTIONS);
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
    if (isShared(this.#settings)) throw unavailableInBrowser('db.faults with idb://', 'Use a database in memory.');
    return this.#settings.faults;
  }

  get mysql2(): Mysql2Options {
    if (runtime === 'browser') throw unavailableInBrowser('db.mysql2');
    const { database, zone, now = Date.now } = this.#settings;
    const { timezone, correct } = mysql2Zone(zone, now());
    // mysql2 passes the connection's configuration before it uses any of it.
    const stream = ({ config }: { readonly config?: Mysql2Config } = {}): Duplex => {
      if (config !== undefined) {
        correct?.(config);
        // Without TLS, mysql2 3.26 and later ask for the server's RSA key only with this. No network is involved here.
        Object.assign(config, { allowPublicKeyRetrieval: true });
      }
      return this.#connect();
    };
    return { stream, user: 'root', database, timezone };
  }

  /**
   * Accepts connections from other processes: on a port of 127.0.0.1, by default a free one, or on the Unix socket with
   * the given path. The listener does not keep the process alive.
   */
  async listen(portOrPath: number | string = 0): Promise<Listening> {
    if (runtime === 'browser') throw unavailableInBrowser('db.listen()');
    const { database } = this.#settings;
    const accept: Backend['accept'] = (...client) => this.#backend.accept(...client);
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
    return this.#runWhenReady(() => keepAlive.during(this.#backend.copy()));
  }

  /** Opens an in-memory copy of the database. */
  async fork(): Promise<Shoal> {
    const { dataDir: _, ...settings } = this.#settings;
    const current = this.#mainConnection.database;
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
    await this.#backend.reset(decodedSnapshotOf(to).data);
    this.#mainConnection = await openMainConnection(this.#backend, this.#settings);
    this.#idleConnections = [];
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
    for (const listening of this.#listeners) await listening.close();
    closeWhenUnreachable(this, undefined);
    await this.#backend.close();
  }

  /** Calls `work`, which runs `sql`, with the connection of `query` and `run`. */
  #onMainConnection<T>(sql: string | Uint8Array, work: (main: Connection) => Promise<T>): Promise<T> {
    if (this.#closed === undefined && this.#resetting === undefined) return this.#mainConnection.run(sql, work);
    return this.#runWhenReady(() => this.#mainConnection.run(sql, work));
  }

  #runWhenReady<T>(work: () => Promise<T>): Promise<T> {
    if (this.#closed !== undefined) return Promise.reject(databaseClosed());
    if (this.#resetting !== undefined) return this.#resetting.then(() => this.#runWhenReady(work));
    return work().finally(retain(this));
  }

  #connect(): Duplex {
    const [client, server] = streamPair();
    this.#backend.accept(server, false);
    return ownedBy(this, client);
  }
}

function isShared({ dataDir }: Settings): boolean {
  return browserStorageName(dataDir) !== undefined;
}

async function openBackend(settings: Settings, initial: MemoryEngine | undefined): Promise<Backend> {
  const [{ site }, name] = [realEnv, browserStorageName(settings.dataDir)];
  if (site !== undefined && name !== undefined) return new SharedBackend(site, name, settings, initial);
  return LocalBackend.open(settings.dataDir, settings, initial);
}

/** Opens the connection of `query` and `run`, after creating the default database if necessary. */
async function openMainConnection(backend: Backend, settings: Settings, current?: string): Promise<MainConnection> {
  const { database } = settings;
  await backend.createDatabaseIfMissing(database);
  const connection = await backend.connect(current ?? database);
  if (!connection.state.hasDatabase) await connection.runScript(`USE ${quoteIdentifier(database)}`);
  return new MainConnection(backend, connection, isShared(settings));
}
