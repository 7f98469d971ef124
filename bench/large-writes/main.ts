/**
 * `npm run bench -- large-writes [--rows 200000] [--servers mysql,single,nodes] [--peer mysql://root@host:port]`
 *
 * Measures `INSERT … SELECT`, `UPDATE` and `DELETE` over a whole table with rows of 150 bytes and one secondary index,
 * after a warm-up with 30,000 rows. Each Shoal process has a budget of 2 GiB. CPU time counts until the binlog has caught up
 * and the server has been idle for long enough to start its deferred compactions, less what it uses when idle.
 * Meanwhile another client updates one row five times a second, and a third watches the binlog advance.
 */

import { createHash } from 'node:crypto';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { Connection, RowDataPacket } from 'mysql2/promise';
import { ResourceStack } from '../../base/index.ts';
import { peakMb } from '../oltp/cpu-time.ts';
import { connect, connectToEmpty } from '../oltp/side-by-side.ts';
import { Meter, openDeployment } from './deployments.ts';

const DATABASE = 'large_writes';
const WARM_UP_ROWS = 30_000;
const ROWS_PER_INSERT = 1000;
const WATCH_INTERVAL_MS = 200;

const STATEMENTS: Readonly<Record<string, (table: string) => string>> = {
  'INSERT … SELECT': (table) => `INSERT INTO ${table}_copy SELECT * FROM ${table}`,
  UPDATE: (table) => `UPDATE ${table} SET state = 1`,
  DELETE: (table) => `DELETE FROM ${table} WHERE id > 10`,
};

async function fill(connection: Connection, table: string, rows: number): Promise<void> {
  for (const name of [table, `${table}_copy`])
    await connection.query(
      `CREATE TABLE ${name} (id INT PRIMARY KEY, customer INT, state INT, note VARCHAR(200), KEY (customer))`,
    );
  for (let first = 1; first <= rows; first += ROWS_PER_INSERT) {
    const values = Array.from({ length: ROWS_PER_INSERT }, (_, at) => {
      const id = first + at;
      return [id, (id * 7919) % 100_003, 0, createHash('sha512').update(String(id)).digest('hex')];
    });
    await connection.query(`INSERT INTO ${table} VALUES ?`, [values]);
  }
}

async function binlogPosition(connection: Connection): Promise<string> {
  const [[status]] = await connection.query<RowDataPacket[]>('SHOW MASTER STATUS');
  return `${status?.['File']}:${status?.['Position']}`;
}

/** Runs the statement, waits until the binlog has it, and describes what the other two clients saw. */
async function runWatched(
  sql: string,
  [own, writer, reader]: readonly [Connection, Connection, Connection],
): Promise<string> {
  const latencies: number[] = [];
  let [pauseMs, answeredMs, isOver] = [0, 0, false];
  const beganAt = performance.now();
  const run = async (): Promise<void> => {
    await own.query(sql);
    answeredMs = performance.now() - beganAt;
    // The binlog is in commit order, so it has the statement once it has advanced twice more.
    for (let changes = 0, last = await binlogPosition(own); changes < 2; await delay(WATCH_INTERVAL_MS)) {
      const position = await binlogPosition(own);
      if (position !== last) [changes, last] = [changes + 1, position];
    }
  };
  const write = async (): Promise<void> => {
    for (; !isOver; await delay(WATCH_INTERVAL_MS)) {
      const sentAt = performance.now();
      await writer.query('UPDATE other SET n = n + 1 WHERE id = 1');
      latencies.push(performance.now() - sentAt);
    }
  };
  const watch = async (): Promise<void> => {
    for (let last = '', since = beganAt; !isOver; await delay(WATCH_INTERVAL_MS)) {
      const position = await binlogPosition(reader);
      pauseMs = Math.max(pauseMs, performance.now() - since);
      if (position !== last) [last, since] = [position, performance.now()];
    }
  };
  await Promise.all([
    run().finally(() => {
      isOver = true;
    }),
    write(),
    watch(),
  ]);
  const p99 = latencies.sort((a, b) => a - b)[Math.floor(latencies.length * 0.99)]!;
  return `response ${(answeredMs / 1000).toFixed(1)} s, binlog pause ${(pauseMs / 1000).toFixed(1)} s, p99 of small updates ${p99.toFixed(0)} ms`;
}

export async function runLargeWrites(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      rows: { type: 'string', default: '200000' },
      servers: { type: 'string', default: 'mysql,single,nodes' },
      peer: { type: 'string' },
    },
  });
  const peerSeconds = new Map<string, number>();
  for (const name of flags.servers.split(',')) {
    const opened = new ResourceStack();
    try {
      const processes = await openDeployment(name, flags.peer, opened);
      const target = processes[0]!;
      const own = await connectToEmpty(target, DATABASE);
      const clients = [own, await connect(target, DATABASE), await connect(target)] as const;
      for (const client of clients) opened.add(client, (it) => it.end());
      await own.query('CREATE TABLE other (id INT PRIMARY KEY, n INT)');
      await own.query('INSERT INTO other VALUES (1, 0)');
      await fill(own, 'warm', WARM_UP_ROWS);
      for (const statement of Object.values(STATEMENTS)) await runWatched(statement('warm'), clients);
      await fill(own, 'item', Number(flags.rows));
      const meter = new Meter(processes);
      await meter.untilIdle();
      for (const [label, statement] of Object.entries(STATEMENTS)) {
        let seen = '';
        const seconds = await meter.measure(async () => {
          seen = await runWatched(statement('item'), clients);
        });
        if (name === 'mysql') peerSeconds.set(label, seconds);
        const peer = peerSeconds.get(label);
        const ratio = peer === undefined ? '' : ` (${(seconds / peer).toFixed(1)}×)`;
        console.log(
          `${name} ${label}: CPU ${seconds.toFixed(1)} s${ratio}, ${seen}, peak ${peakMb(target.pid)?.toFixed(0)} MB`,
        );
      }
    } finally {
      await opened.close();
    }
  }
  return 0;
}
