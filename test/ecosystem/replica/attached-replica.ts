/** A real MySQL, by default 8.0, that replicates from a server under test, and the comparison of the two. */

import { setTimeout as delay } from 'node:timers/promises';
import mysql, { type Connection, type RowDataPacket } from 'mysql2/promise';
import { type MySqlServer, type MySqlSettings, type MySqlVersion, startMySql } from '../../support/mysql-server.ts';
import { withVectorsAsBlobs } from '../../support/vectors.ts';
import { skipWhatWas } from '../cdc/mysql-replica.ts';

const OPTIONS = [
  '--server-id=3100',
  '--log-bin=binlog',
  '--gtid-mode=ON',
  '--enforce-gtid-consistency=ON',
  '--sync-binlog=0',
  '--performance-schema=OFF',
  '--innodb-buffer-pool-size=64M',
];
/** Without workers, SHOW REPLICA STATUS has the text of the error. MySQL 9 always has them. */
const WITHOUT_WORKERS = '--replica-parallel-workers=0';
const WAIT_SECONDS = 0.2;
const MAX_WAITS = 1500;
const SHOWN_CHARACTERS = 200;

/** A local port with the account `root`, or a URL. */
type Endpoint = number | string;

function loginAt(endpoint: Endpoint): { host: string; port: number; user: string; password: string } {
  if (typeof endpoint === 'number') return { host: '127.0.0.1', port: endpoint, user: 'root', password: '' };
  const { hostname: host, port, username: user, password } = new URL(endpoint);
  return { host, port: Number(port), user, password };
}

export function connect(endpoint: Endpoint, database?: string): Promise<Connection> {
  const options = { ...loginAt(endpoint), charset: 'utf8mb4_0900_ai_ci' };
  return mysql.createConnection(database === undefined ? options : { ...options, database });
}

/** The clauses that describe how the source allocates ids and expires rows, which a replica does not share. */
const SOURCE_CLAUSES =
  / AUTO_INCREMENT=\d+| \/\*T!\S* (?:AUTO_ID_CACHE|AUTO_RANDOM|SHARD_ROW_ID|PRE_SPLIT|TTL)[^*]*\*\//g;

/** Returns the rows as lines of bytes, sorted. */
async function linesOf(connection: Connection, sql: string): Promise<string[]> {
  const [rows] = await connection.query({ sql, rowsAsArray: true, typeCast: (field) => field.string('latin1') });
  return (rows as unknown[]).map((row) => withVectorsAsBlobs(JSON.stringify(row)).replace(SOURCE_CLAUSES, '')).sort();
}

export function catalogQueries(database: string): readonly string[] {
  const from = (table: string, column: string): string =>
    `FROM information_schema.${table} WHERE ${column} = ${mysql.escape(database)}`;
  return [
    `SELECT default_collation_name ${from('schemata', 'schema_name')}`,
    `SELECT table_name, table_type ${from('tables', 'table_schema')}`,
    `SELECT table_name, definer, security_type, check_option ${from('views', 'table_schema')}`,
    `SELECT trigger_name, action_order, definer, sql_mode ${from('triggers', 'trigger_schema')}`,
    `SELECT routine_name, definer, sql_mode, security_type ${from('routines', 'routine_schema')}`,
    `SELECT event_name, definer, execute_at, interval_value, starts, ends, time_zone ${from('events', 'event_schema')}`,
  ];
}

export class AttachedReplica {
  readonly #server: MySqlServer;
  readonly #endpoint: Endpoint;
  readonly #version: MySqlVersion | undefined;
  #source: Connection;
  readonly #replica: Connection;

  private constructor(
    server: MySqlServer,
    endpoint: Endpoint,
    source: Connection,
    replica: Connection,
    version?: MySqlVersion,
  ) {
    this.#version = version;
    this.#server = server;
    this.#endpoint = endpoint;
    this.#source = source;
    this.#replica = replica;
  }

  /** Follows everything that the source commits from now on. */
  static async start(endpoint: Endpoint, settings: MySqlSettings = {}): Promise<AttachedReplica> {
    const server = await startMySql(settings.version === '9' ? OPTIONS : [...OPTIONS, WITHOUT_WORKERS], settings);
    const [source, own] = [await connect(endpoint), await connect(server.port)];
    for (const connection of [source, own]) await connection.query("SET time_zone = '+00:00'");
    // The next query reports a lost connection.
    source.on('error', () => undefined);
    const replica = new AttachedReplica(server, endpoint, source, own, settings.version);
    await replica.restart();
    return replica;
  }

  /** The replica also serves as the oracle for what MySQL refuses. */
  get port(): number {
    return this.#server.port;
  }

  /** Skips everything that the source has committed so far. */
  async restart(): Promise<void> {
    await this.#replica.query('STOP REPLICA');
    await this.#replica.query('RESET REPLICA ALL');
    await skipWhatWas(this.#replica, await this.#sourceGtids(), this.#version);
    const { host, port, user, password } = loginAt(this.#endpoint);
    await this.#replica.query(
      `CHANGE REPLICATION SOURCE TO SOURCE_HOST = ?, SOURCE_PORT = ?, SOURCE_USER = ?, SOURCE_PASSWORD = ?,
         SOURCE_AUTO_POSITION = 1, GET_SOURCE_PUBLIC_KEY = 1, SOURCE_CONNECT_RETRY = 1`,
      [host, port, user, password],
    );
    await this.#replica.query('START REPLICA');
  }

  /** Waits until this object and the replica are connected again, after the source was restarted or frozen. */
  async reconnect(): Promise<void> {
    this.#source.destroy();
    this.#source = await connect(this.#endpoint);
    await this.#source.query("SET time_zone = '+00:00'");
    for (let waits = 0; waits < MAX_WAITS; waits++) {
      const [[status]] = await this.#replica.query<RowDataPacket[]>('SHOW REPLICA STATUS');
      if (status?.['Replica_IO_Running'] !== 'Connecting') return;
      await delay(WAIT_SECONDS * 1000);
    }
  }

  /** Waits like `catchUp`, and throws if one of the databases differs. */
  async verify(...databases: readonly string[]): Promise<void> {
    await this.catchUp();
    for (const database of databases) {
      for (const sql of catalogQueries(database)) await this.#compare(sql);
      const [tables] = await this.#source.query<RowDataPacket[]>(
        "SELECT table_name AS name FROM information_schema.tables WHERE table_schema = ? AND table_type = 'BASE TABLE'",
        [database],
      );
      for (const { name } of tables) {
        const table = `${mysql.escapeId(database)}.${mysql.escapeId(name)}`;
        await this.#compare(`SHOW CREATE TABLE ${table}`);
        const [columns] = await this.#source.query<RowDataPacket[]>(`SHOW COLUMNS FROM ${table}`);
        if (columns.some(({ Type }) => /^vector/.test(Type)))
          await this.#source.query("SET shoal_vector_format = 'BINARY'");
        await this.#compare(`SELECT * FROM ${table}`);
      }
    }
  }

  /** Returns the first row of a statement on the replica. */
  async queryRow(sql: string): Promise<RowDataPacket | undefined> {
    return (await this.#replica.query<RowDataPacket[]>(sql))[0][0];
  }

  async stop(): Promise<void> {
    this.#source.destroy();
    this.#replica.destroy();
    await this.#server.stop();
  }

  async #sourceGtids(): Promise<string> {
    const [[status]] = await this.#source.query<RowDataPacket[]>('SHOW MASTER STATUS');
    return String(status?.['Executed_Gtid_Set']);
  }

  /** Waits until the replica has applied everything. Throws if it stops. */
  async catchUp(): Promise<void> {
    const gtids = await this.#sourceGtids();
    for (let waits = 0; waits < MAX_WAITS; waits++) {
      const wait = 'SELECT WAIT_FOR_EXECUTED_GTID_SET(?, ?) AS timedOut';
      const [[result]] = await this.#replica.query<RowDataPacket[]>(wait, [gtids, WAIT_SECONDS]);
      if (result?.['timedOut'] === 0) return;
      const [[status]] = await this.#replica.query<RowDataPacket[]>('SHOW REPLICA STATUS');
      const error = status?.['Last_SQL_Error'] || status?.['Last_IO_Error'];
      if (error) throw new Error(`the replica stopped: ${error}`);
    }
    throw new Error(`the replica did not reach ${gtids}`);
  }

  async #compare(sql: string): Promise<void> {
    const [expected, found] = await Promise.all(
      [this.#source, this.#replica].map(async (connection) => (await linesOf(connection, sql)).join(' ')),
    );
    if (expected === undefined || found === undefined || expected === found) return;
    let at = 0;
    while (expected[at] === found[at]) at++;
    const near = (text: string): string =>
      text.slice(Math.max(0, at - SHOWN_CHARACTERS / 2)).slice(0, SHOWN_CHARACTERS);
    throw new Error(`${sql} differs\n  source:  ${near(expected)}\n  replica: ${near(found)}`);
  }
}
