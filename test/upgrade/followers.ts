/** Checks that the binlog and a columnar replica keep following a cluster while its processes are replaced. */

import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';

const WAIT_MS = 60_000;
const POLL_MS = 100;

async function connected<T>(uri: string, use: (connection: Connection) => Promise<T>): Promise<T> {
  const connection = await createConnection({ uri });
  try {
    return await use(connection);
  } finally {
    connection.destroy();
  }
}

export function query(uri: string, sql: string): Promise<readonly RowDataPacket[]> {
  return connected(uri, async (connection) => (await connection.query<RowDataPacket[]>(sql))[0]);
}

/** Repeats `attempt` until it resolves. After a minute, rejects with its last error. */
export async function eventually<T>(attempt: () => Promise<T>): Promise<T> {
  const deadlineMs = performance.now() + WAIT_MS;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (performance.now() > deadlineMs) throw error;
      await sleep(POLL_MS);
    }
  }
}

export class Followers {
  /** The names of the tables that `addStep` has created. */
  readonly #steps: string[] = [];

  async create(uri: string): Promise<void> {
    await query(uri, 'CREATE TABLE d.step (id INT PRIMARY KEY, name VARCHAR(40))');
    await query(uri, 'ALTER TABLE d.step SET TIFLASH REPLICA 1');
  }

  /** Writes a row for the columnar replica, and a DDL statement for the binlog. */
  async addStep(uri: string): Promise<void> {
    const name = `step_${this.#steps.length + 1}_done`;
    await query(uri, `INSERT INTO d.step VALUES (${this.#steps.length + 1}, '${name}')`);
    await query(uri, `CREATE TABLE d.${name} (id INT PRIMARY KEY)`);
    this.#steps.push(name);
  }

  /** Asserts that the binlog has the statement of every step once, and in order. */
  checkBinlog(uri: string): Promise<void> {
    return eventually(async () => {
      const logged: string[] = [];
      for (const file of await query(uri, 'SHOW BINARY LOGS')) {
        const events = await query(uri, `SHOW BINLOG EVENTS IN '${String(file['Log_name'])}'`);
        logged.push(...events.flatMap((event) => /step_\d+_done/.exec(String(event['Info']))?.[0] ?? []));
      }
      assert.deepEqual(logged, this.#steps);
    });
  }

  /** Asserts that the replica has the row of every step. The gateway and the node must run the same build. */
  checkReplica(uri: string): Promise<void> {
    return eventually(() =>
      connected(uri, async (connection) => {
        await connection.query("SET tidb_isolation_read_engines = 'tiflash'");
        const [rows] = await connection.query<RowDataPacket[]>('SELECT name FROM d.step ORDER BY id');
        assert.deepEqual(
          rows.map((row) => row['name']),
          this.#steps,
        );
      }),
    );
  }
}
