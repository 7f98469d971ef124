/** The database that a program holds. What it holds inside may change: `reset` goes on with another instance. */

import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { SeededRandom } from '../base/index.ts';
import { findTimeZone, type TimeZone } from '../engine/index.ts';
import { quoteIdentifier } from '../sql/index.ts';
import { MemoryEngine } from '../tikv-lite/index.ts';
import type { Listening, Mysql2Options, Parameter, Queryable, Result, Session, ShoalOptions } from './api.ts';
import { type Change, type ChangesOptions, changesOf, startOf } from './changes.ts';
import { Connection } from './connection.ts';
import { type CreateOptions, createOptionsOf } from './create-options.ts';
import { patience } from './environment.ts';
import { Faults } from './faults.ts';
import { type Instance, type InstanceOptions, openInstance } from './instance.ts';
import { mysql2Zone } from './mysql2-zone.ts';
import { openedSnapshot, type Snapshot, snapshotOf } from './snapshot.ts';
import { beginIn, replaceIn } from './stored-copy.ts';
import { streamPair } from './stream-pair.ts';

const DEFAULT_DATABASE = 'test';
const warnedZones = new Set<string>();

interface Settings extends ShoalOptions {
  readonly database: string;
  readonly timeZone: string;
  readonly zone: TimeZone;
  readonly faults: Faults;
}

export class Shoal implements Queryable, AsyncDisposable {
  readonly #settings: Settings;
  #instance: Instance;
  #main: Connection | Promise<Connection>;
  /** What `reset` goes back to. */
  readonly #origin: Snapshot | undefined;
  /** Connections of ended transactions. */
  #idle: Connection[] = [];
  readonly #listeners = new Set<Listening>();
  #closed: Promise<void> | undefined;
  /** Resolves when the reset under way has ended, well or not. */
  #resetting: Promise<void> | undefined;
  /** Tells who follows the changes that no more will come. */
  #end: () => void = () => undefined;
  #ended = new Promise<void>((resolve) => (this.#end = resolve));

  private constructor(settings: Settings, instance: Instance, main: Connection, origin: Snapshot | undefined) {
    this.#settings = settings;
    this.#instance = instance;
    this.#main = main;
    this.#origin = origin;
  }

  /**
   * Takes options, or the path of a data directory and further options. Rejects when the directory belongs to another program, is in
   * use, or was written by a newer version.
   */
  static create(options?: CreateOptions): Promise<Shoal>;
  static create(dataDir: string | URL, options?: Omit<CreateOptions, 'dataDir'>): Promise<Shoal>;
  static async create(first?: unknown, second?: unknown): Promise<Shoal> {
    return patience.during(Shoal.#create(createOptionsOf(first, second)));
  }

  static async #create({ from, ...options }: CreateOptions): Promise<Shoal> {
    const source = from === undefined ? undefined : openedSnapshot(from);
    const { database = source?.settings.database ?? DEFAULT_DATABASE, timeZone = 'UTC', dataDir } = options;
    const zone = findTimeZone(timeZone);
    if (zone === undefined) throw new RangeError(`there is no time zone called ${timeZone}`);
    const settings: Settings = { ...options, database, timeZone, zone, faults: new Faults() };
    if (dataDir !== undefined && source !== undefined) await beginIn(dataDir, source.data);
    const instance = await openInstance(
      instanceOptions(settings, dataDir ?? source?.data.copy() ?? MemoryEngine.lasting()),
    );
    try {
      const main = await enter(instance, settings);
      const origin = from ?? (dataDir === undefined ? snapshotOf(await instance.copy(), { database }) : undefined);
      return new Shoal(settings, instance, main, origin);
    } catch (error) {
      await instance.close();
      throw error;
    }
  }

  query<Row = Record<string, unknown>>(sql: string, parameters?: readonly Parameter[]): Promise<Result<Row>> {
    const main = this.#main;
    const isReady = main instanceof Connection && !main.isClosed;
    if (isReady && this.#closed === undefined && this.#resetting === undefined) return main.query<Row>(sql, parameters);
    return this.#open(async () => (await this.#connected()).query<Row>(sql, parameters));
  }

  run(script: string): Promise<void> {
    return this.#open(async () => (await this.#connected()).run(script));
  }

  /** Commits when `work` resolves and rolls back when it rejects, on a connection of its own. */
  async transaction<T>(work: (session: Queryable) => Promise<T>): Promise<T> {
    const { instance, connection } = await this.#open(async () => {
      const instance = this.#instance;
      return { instance, connection: this.#idle.pop() ?? (await Connection.open(instance, this.#settings)) };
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
    if (instance === this.#instance) this.#idle.push(connection);
    return result;
  }

  session(): Promise<Session> {
    return this.#open(() => Connection.open(this.#instance, this.#settings));
  }

  /**
   * Every committed change of a row, in the order of the commits; goes on until the loop is left or the database is closed.
   * What is committed after the call comes, however long the first `next` takes.
   */
  changes(options: ChangesOptions = {}): AsyncIterable<Change> {
    const instance = this.#instance;
    const place = this.#open(() => startOf(instance, options));
    place.catch(() => undefined);
    const { zone } = this.#settings;
    const closed = this.#ended;
    return {
      async *[Symbol.asyncIterator]() {
        yield* changesOf(instance, { zone, from: await place, closed });
      },
    };
  }

  /** Failures on demand, for tests of retries. */
  get faults(): Faults {
    return this.#settings.faults;
  }

  get mysql2(): Mysql2Options {
    const { database, timeZone, zone, now = Date.now } = this.#settings;
    const { timezone, isExact } = mysql2Zone(zone, now());
    if (!isExact && !warnedZones.has(timeZone)) {
      warnedZones.add(timeZone);
      const effect = `mysql2 converts all dates with the current offset of ${timeZone}, ${timezone}, and ignores daylight saving time`;
      process.emitWarning(`${effect}. Run the process with TZ=${timeZone} to get exact dates.`, {
        code: 'SHOAL_MYSQL2_TIME_ZONE',
      });
    }
    return { stream: () => this.#connect(), user: 'root', database, timezone };
  }

  /** Serves other processes on 127.0.0.1, on a free port unless one is given. Alone it doesn't keep the process alive. */
  async listen(port = 0): Promise<Listening> {
    const clients = new Set<Socket>();
    const server = createServer({ noDelay: true }, (socket: Socket) => {
      socket.unref();
      clients.add(socket);
      socket.once('close', () => clients.delete(socket));
      this.#accept(socket);
    });
    await this.#open(
      () =>
        new Promise<void>((resolve, reject) => {
          server.once('error', reject).listen({ host: '127.0.0.1', port }, resolve);
        }),
    );
    server.unref();
    const { port: taken } = server.address() as AddressInfo;
    const close = async (): Promise<void> => {
      this.#listeners.delete(listening);
      for (const client of clients) client.destroy();
      await closed(server);
    };
    const url = `mysql://root@127.0.0.1:${taken}/${encodeURIComponent(this.#settings.database)}`;
    const listening: Listening = { url, port: taken, close, [Symbol.asyncDispose]: close };
    this.#listeners.add(listening);
    return listening;
  }

  /**
   * The contents of this instant, without what no transaction has committed. The database goes on. That of one with a
   * `dataDir` takes time and memory as its contents do.
   */
  async snapshot(): Promise<Snapshot> {
    const { database } = this.#settings;
    return this.#open(async () => snapshotOf(await patience.during(this.#instance.copy()), { database }));
  }

  /** Another database with the same contents, in memory. */
  async fork(): Promise<Shoal> {
    const { dataDir: _, ...settings } = this.#settings;
    return patience.during(Shoal.#create({ ...settings, from: await this.snapshot() }));
  }

  /**
   * The contents of the snapshot, by default those at the beginning. Cuts all connections; pools make new ones by
   * themselves. A directory holds the old contents or the new ones, whenever the process ends.
   */
  reset(to: Snapshot | undefined = this.#origin): Promise<void> {
    return this.#open(async () => {
      if (to === undefined)
        throw new TypeError('a database with a dataDir is reset to a snapshot that was taken of it');
      const reset = patience.during(this.#reset(to));
      const ended = (): void => {
        this.#resetting = undefined;
      };
      this.#resetting = reset.then(ended, ended);
      await reset;
    });
  }

  async #reset(to: Snapshot): Promise<void> {
    const { data } = openedSnapshot(to);
    const { dataDir } = this.#settings;
    const before = this.#instance;
    // In memory both are open for a moment; a directory has one database at a time.
    if (dataDir !== undefined) {
      await replaceIn(dataDir, data);
      this.#endChanges();
      await before.close();
    }
    const instance = await openInstance(instanceOptions(this.#settings, dataDir ?? data.copy()));
    this.#main = await enter(instance, this.#settings);
    this.#instance = instance;
    this.#idle = [];
    if (dataDir !== undefined) return;
    this.#endChanges();
    await before.close();
  }

  #endChanges(): void {
    this.#end();
    this.#ended = new Promise((resolve) => (this.#end = resolve));
  }

  /** Ends what runs and lets go of the files. Not needed for the process to end. */
  close(): Promise<void> {
    this.#closed ??= patience.during(this.#close());
    return this.#closed;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  async #close(): Promise<void> {
    await this.#resetting;
    this.#end();
    for (const listening of this.#listeners) await listening.close();
    await (await this.#main).close();
    await this.#instance.close();
  }

  /** The connection of `query` and `run`; a new one where the last was cut. */
  async #connected(): Promise<Connection> {
    const main = await this.#main;
    if (!main.isClosed) return main;
    this.#main = Connection.open(this.#instance, this.#settings);
    return this.#main;
  }

  #open<T>(work: () => Promise<T>): Promise<T> {
    if (this.#closed !== undefined) return Promise.reject(new Error('the database is closed'));
    return this.#resetting === undefined ? work() : this.#resetting.then(() => this.#open(work));
  }

  #connect(): Duplex {
    const [client, server] = streamPair();
    this.#accept(server);
    return client;
  }

  #accept(client: Duplex): void {
    if (this.#resetting === undefined) this.#instance.server.accept(client);
    else void this.#resetting.then(() => this.#instance.server.accept(client));
  }
}

function instanceOptions(settings: Settings, place: InstanceOptions['place']): InstanceOptions {
  const { timeZone, now, seed, faults } = settings;
  const random = seed === undefined ? undefined : new SeededRandom(seed);
  return { place, timeZone, now, random, faults };
}

/** The connection of `query` and `run`, in a database that is there. */
async function enter(instance: Instance, { database, zone }: Settings): Promise<Connection> {
  const { catalog } = instance.sql;
  if (!catalog.snapshot().hasDatabase(database)) {
    const first = await Connection.open(instance, { database: undefined, zone });
    await first.query(`CREATE DATABASE ${quoteIdentifier(database)}`);
    await first.close();
  }
  return Connection.open(instance, { database, zone });
}

function closed(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}
