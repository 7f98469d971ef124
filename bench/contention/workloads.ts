/** Workloads in which transactions compete for the same rows. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Connection, RowDataPacket } from 'mysql2/promise';

export interface Workload {
  readonly name: string;
  readonly clients: number;
  /** The number of transactions in one round. */
  readonly count: number;
  /** Creates the tables for this many transactions. */
  setUp(connection: Connection, total: number): Promise<void>;
  transact(connection: Connection): Promise<void>;
}

const WORK_MS = 20;
const ROWS_PER_INSERT = 1000;

async function runAll(connection: Connection, statements: readonly string[]): Promise<void> {
  for (const statement of statements) await connection.query(statement);
}

function hotRow(name: string, statements: readonly string[]): Workload {
  return {
    name: `hot row, ${name}`,
    clients: 16,
    count: 3000,
    setUp: (connection) =>
      runAll(connection, [
        'CREATE TABLE counter (id INT PRIMARY KEY, label VARCHAR(20), total INT, KEY (label))',
        "INSERT INTO counter VALUES (1, 'visits', 0)",
      ]),
    transact: (connection) => runAll(connection, statements),
  };
}

const children: Workload = {
  name: 'children of one parent',
  clients: 16,
  count: 480,
  setUp: (connection) =>
    runAll(connection, [
      'CREATE TABLE parent (id INT PRIMARY KEY)',
      'CREATE TABLE child (id SERIAL PRIMARY KEY, parent INT, FOREIGN KEY (parent) REFERENCES parent (id))',
      'INSERT INTO parent VALUES (1)',
    ]),
  async transact(connection) {
    await runAll(connection, ['BEGIN', 'INSERT INTO child (parent) VALUES (1)']);
    await sleep(WORK_MS);
    await connection.query('COMMIT');
  },
};

function queue(name: string, finish: string): Workload {
  return {
    name: `queue, ${name}`,
    clients: 8,
    count: 4000,
    async setUp(connection, total) {
      await connection.query('CREATE TABLE job (id INT PRIMARY KEY, state VARCHAR(10), payload TEXT, KEY (state))');
      for (let first = 0; first < total; first += ROWS_PER_INSERT) {
        const rows = Array.from({ length: ROWS_PER_INSERT }, (_, i) => [first + i, 'ready', 'p'.repeat(80)]);
        await connection.query('INSERT INTO job VALUES ?', [rows]);
      }
      await connection.query('ANALYZE TABLE job');
    },
    async transact(connection) {
      await connection.query('BEGIN');
      const next = "SELECT id, payload FROM job WHERE state = 'ready' ORDER BY id LIMIT 1 FOR UPDATE SKIP LOCKED";
      const [[job]] = await connection.query<RowDataPacket[]>(next);
      if (job === undefined) throw new Error('a worker found no job although the queue is not empty');
      await connection.query(`${finish} WHERE id = ?`, [job['id']]);
      await connection.query('COMMIT');
    },
  };
}

const INCREMENT = 'UPDATE counter SET total = total + 1';

export const WORKLOADS: readonly Workload[] = [
  hotRow('by key', [`${INCREMENT} WHERE id = 1`]),
  hotRow('by index', [`${INCREMENT} WHERE label = 'visits'`]),
  hotRow('FOR UPDATE', [
    'BEGIN',
    'SELECT total FROM counter WHERE id = 1 FOR UPDATE',
    `${INCREMENT} WHERE id = 1`,
    'COMMIT',
  ]),
  children,
  queue('deleting jobs', 'DELETE FROM job'),
  queue('marking jobs', "UPDATE job SET state = 'done'"),
];
