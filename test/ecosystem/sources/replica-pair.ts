/** A source and a Shoal that replicates from it, driven through SQL. */

import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import mysql, { type Connection, type RowDataPacket } from 'mysql2/promise';

const WAIT_MS = 240_000;
const POLL_MS = 25;
export const REPLICA_ACCOUNT = { user: 'replicator', password: 'Tr0ub4dor-and-3' } as const;

export async function connect(port: number): Promise<Connection> {
  const connection = await mysql.createConnection({ host: '127.0.0.1', port, user: 'root', charset: 'utf8mb4' });
  // The suite kills servers under open connections.
  connection.on('error', () => undefined);
  await connection.query("SET time_zone = '+00:00'");
  return connection;
}

export async function firstRow(connection: Connection, sql: string): Promise<Readonly<Record<string, unknown>>> {
  return (await connection.query<RowDataPacket[]>(sql))[0][0] ?? {};
}

/** Polls until `check` returns true. An error counts as false, unless it is a failed assertion. */
export async function eventually(what: string, check: () => Promise<boolean>): Promise<void> {
  let cause: unknown;
  for (const end = performance.now() + WAIT_MS; performance.now() < end; await delay(POLL_MS)) {
    try {
      if (await check()) return;
    } catch (error) {
      if (error instanceof assert.AssertionError) throw error;
      cause = error;
    }
  }
  throw new Error(`timed out waiting until ${what}`, { cause });
}

/** Returns the rows as sorted lines of bytes. */
export async function linesOf(connection: Connection, sql: string): Promise<string[]> {
  const [rows] = await connection.query({ sql, rowsAsArray: true, typeCast: (field) => field.string('latin1') });
  return (rows as unknown[]).map((row) => JSON.stringify(row)).sort();
}

export class ReplicaPair {
  source: Connection;
  replica: Connection;
  readonly sourcePort: number;
  readonly replicaPort: number;
  /** False for MariaDB, which is followed by file and position. */
  readonly hasGtids: boolean;

  private constructor(
    connections: readonly [Connection, Connection],
    ports: readonly [number, number],
    hasGtids: boolean,
  ) {
    [this.source, this.replica] = connections;
    [this.sourcePort, this.replicaPort] = ports;
    this.hasGtids = hasGtids;
  }

  static async open(sourcePort: number, replicaPort: number): Promise<ReplicaPair> {
    const source = await connect(sourcePort);
    const { user, password } = REPLICA_ACCOUNT;
    if ((await linesOf(source, `SELECT 1 FROM mysql.user WHERE user = '${user}'`)).length === 0) {
      await source.query(`CREATE USER ${user}@'%' IDENTIFIED BY '${password}'`);
      await source.query(`GRANT REPLICATION SLAVE ON *.* TO ${user}@'%'`);
    }
    const isMariaDb = String((await firstRow(source, 'SELECT VERSION() AS v'))['v']).includes('MariaDB');
    // MariaDB's anonymous account for localhost would take precedence.
    if (isMariaDb) await source.query("DROP USER IF EXISTS ''@localhost");
    return new ReplicaPair([source, await connect(replicaPort)], [sourcePort, replicaPort], !isMariaDb);
  }

  async reconnect(): Promise<void> {
    this.close();
    [this.source, this.replica] = [await connect(this.sourcePort), await connect(this.replicaPort)];
  }

  close(): void {
    this.source.destroy();
    this.replica.destroy();
  }

  async onSource(...statements: readonly string[]): Promise<void> {
    for (const sql of statements) await this.source.query(sql);
  }

  async onReplica(...statements: readonly string[]): Promise<void> {
    for (const sql of statements) await this.replica.query(sql);
  }

  async sourceEnd(): Promise<{ file: string; position: number; gtids: string }> {
    const row = await firstRow(this.source, 'SHOW BINARY LOG STATUS').catch(() =>
      firstRow(this.source, 'SHOW MASTER STATUS'),
    );
    return {
      file: String(row['File']),
      position: Number(row['Position']),
      gtids: String(row['Executed_Gtid_Set'] ?? ''),
    };
  }

  /** Forgets all channels, and defines one that starts at the source's current end. `options` may override others. */
  async configure({ byGtid = this.hasGtids, options = '', channel = '' } = {}): Promise<void> {
    const { file, position, gtids } = await this.sourceEnd();
    if (channel === '') await this.onReplica('STOP REPLICA', 'RESET REPLICA ALL');
    if (byGtid) await this.replica.query('SET GLOBAL gtid_purged = ?', [`+${gtids}`]);
    const start = byGtid ? 'SOURCE_AUTO_POSITION = 1' : `SOURCE_LOG_FILE = '${file}', SOURCE_LOG_POS = ${position}`;
    await this.replica.query(
      `CHANGE REPLICATION SOURCE TO SOURCE_HOST = '127.0.0.1', SOURCE_PORT = ?, SOURCE_USER = ?, SOURCE_PASSWORD = ?,
         GET_SOURCE_PUBLIC_KEY = 1, SOURCE_CONNECT_RETRY = 1, ${start} ${options && `, ${options}`} FOR CHANNEL ?`,
      [this.sourcePort, REPLICA_ACCOUNT.user, REPLICA_ACCOUNT.password, channel],
    );
  }

  async follow(settings?: Parameters<ReplicaPair['configure']>[0]): Promise<void> {
    await this.configure(settings);
    await this.onReplica('START REPLICA');
  }

  status(channel = '', replica = this.replica): Promise<Readonly<Record<string, unknown>>> {
    return firstRow(replica, `SHOW REPLICA STATUS FOR CHANNEL '${channel}'`);
  }

  /** Waits until a column of SHOW REPLICA STATUS has the value, and returns the row. */
  async until(column: string, value: unknown): Promise<Readonly<Record<string, unknown>>> {
    let row: Readonly<Record<string, unknown>> = {};
    await eventually(`${column} is ${value}`, async () => {
      row = await this.status();
      const isStuck = row['Replica_SQL_Running'] === 'No' || row['Replica_IO_Running'] === 'No';
      assert.ok(
        row[column] === value || !isStuck,
        `${column} is ${row[column]}: ${row['Last_Error']} ${row['Last_IO_Error']}`,
      );
      return row[column] === value;
    });
    return row;
  }

  /** Waits until the replica has applied everything, and fails if it stops. */
  async catchUp(channel = '', replica = this.replica): Promise<void> {
    const { file, position } = await this.sourceEnd();
    await eventually(`the replica reaches ${file}:${position}`, async () => {
      const { moves } = await firstRow(
        replica,
        `SELECT SOURCE_POS_WAIT('${file}', ${position}, 0.5, '${channel}') AS moves`,
      );
      if (moves !== null && Number(moves) >= 0) return true;
      const row = await this.status(channel, replica);
      assert.equal(row['Replica_SQL_Running'], 'Yes', String(row['Last_SQL_Error']));
      assert.notEqual(row['Replica_IO_Running'], 'No', String(row['Last_IO_Error']));
      return false;
    });
  }

  /** Catches up, and compares the tables of a database and their rows. */
  async verify(database: string, replica = this.replica): Promise<void> {
    await this.catchUp('', replica);
    const tables = `SELECT table_name FROM information_schema.tables WHERE table_schema = '${database}'`;
    const names = await linesOf(this.source, tables);
    assert.notDeepEqual(names, []);
    assert.deepEqual(await linesOf(replica, tables), names);
    const vectors = `SELECT 1 FROM information_schema.columns WHERE table_schema = '${database}' AND data_type = 'vector'`;
    if ((await linesOf(replica, vectors)).length > 0) await replica.query("SET shoal_vector_format = 'BINARY'");
    for (const line of names) {
      const rows = `SELECT * FROM ${database}.\`${JSON.parse(line)[0]}\``;
      const [expected, found] = [await linesOf(this.source, rows), await linesOf(replica, rows)];
      const at = expected.findIndex((row, i) => row !== found[i]);
      assert.equal(
        found[at],
        expected[at],
        `${rows}: ${found[at]?.slice(0, 600)} instead of ${expected[at]?.slice(0, 600)}`,
      );
      assert.equal(found.length, expected.length, `${rows}: ${found.length} rows instead of ${expected.length}`);
    }
  }
}
