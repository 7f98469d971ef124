/**
 * `npm run bench -- statements [--json] [--rows 20000] [--batches 40] [--only range,count] [--cache 256]
 *                              [--transactions read_write,delete_insert,… [--clients 8]]`
 *
 * Measures the CPU time per sysbench-style statement, from the bound parameters to the response bytes, in one process
 * without sockets. The minimum of many batches is reported, because other load on the machine can only add time. This
 * makes two versions comparable even when throughput is too noisy. `--transactions` runs sysbench's transactions
 * instead, with concurrent clients and the binlog enabled.
 */

import { parseArgs } from 'node:util';
import { fieldTypes } from '../../engine/index.ts';
import { Client } from './client.ts';
import { openServer } from './server.ts';
import { TRANSACTIONS, Worker } from './transactions.ts';

const ROWS_PER_INSERT = 1000;
const RANGE_ROWS = 100;
const BIGINT = fieldTypes.bigint();

interface Statement {
  readonly sql: string;
  readonly parameters: (rows: number) => readonly number[];
  /** Executions in one batch. */
  readonly count: number;
}

function anyId(rows: number): number {
  return 1 + Math.floor(Math.random() * (rows - RANGE_ROWS));
}

function anyRange(rows: number): readonly number[] {
  const first = anyId(rows);
  return [first, first + RANGE_ROWS - 1];
}

const STATEMENTS: Readonly<Record<string, Statement>> = {
  point: { sql: 'SELECT c FROM t WHERE id = ?', parameters: (rows) => [anyId(rows)], count: 2000 },
  range: { sql: 'SELECT c FROM t WHERE id BETWEEN ? AND ?', parameters: anyRange, count: 200 },
  sum: { sql: 'SELECT SUM(k) FROM t WHERE id BETWEEN ? AND ?', parameters: anyRange, count: 200 },
  order: { sql: 'SELECT c FROM t WHERE id BETWEEN ? AND ? ORDER BY c', parameters: anyRange, count: 200 },
  points: {
    sql: 'SELECT id, k, c, pad FROM t WHERE k IN (?, ?, ?, ?, ?, ?, ?, ?, ?, ?)',
    parameters: (rows) => Array.from({ length: 10 }, () => anyId(rows)),
    count: 200,
  },
  count: { sql: 'SELECT COUNT(*) FROM t WHERE id >= 0', parameters: () => [], count: 2 },
  group: { sql: 'SELECT k % 100, COUNT(*), SUM(id) FROM t GROUP BY k % 100', parameters: () => [], count: 2 },
};

/** Microseconds of CPU per call, all threads, in the batch that took least. */
async function leastMicros(batches: number, count: number, run: () => Promise<void>): Promise<number> {
  let least = Number.POSITIVE_INFINITY;
  for (let batch = 0; batch < batches; batch++) {
    const before = process.cpuUsage();
    for (let i = 0; i < count; i++) await run();
    const { user, system } = process.cpuUsage(before);
    least = Math.min(least, (user + system) / count);
  }
  return least;
}

function insertText(first: number, rows: number): string {
  const digits = (groups: number): string =>
    Array.from({ length: groups }, () => String(Math.floor(Math.random() * 1e11)).padStart(11, '0')).join('-');
  const row = (_: unknown, i: number): string => `(${first + i},${anyId(rows)},'${digits(10)}','${digits(5)}')`;
  return `INSERT INTO t VALUES ${Array.from({ length: ROWS_PER_INSERT }, row).join(',')}`;
}

async function measure(client: Client, rows: number, batches: number, names: readonly string[]) {
  const figures: Record<string, number> = {};
  await client.query('SET GLOBAL innodb_stats_auto_recalc = 0');
  await client.query('CREATE DATABASE bench');
  await client.query('USE bench');
  await client.query(
    'CREATE TABLE t (id INT PRIMARY KEY, k INT NOT NULL, c CHAR(120) NOT NULL, pad CHAR(60) NOT NULL)',
  );
  let next = 1;
  const insert = async (): Promise<void> => {
    const text = insertText(next, rows);
    next += ROWS_PER_INSERT;
    await client.query(text);
  };
  figures['row of an INSERT'] = (await leastMicros(rows / ROWS_PER_INSERT, 1, insert)) / ROWS_PER_INSERT;
  await client.query('CREATE INDEX k ON t (k)');
  for (const name of names) {
    const statement = STATEMENTS[name];
    if (statement === undefined) throw new Error(`${name} is none of ${Object.keys(STATEMENTS).join(', ')}`);
    const id = await client.prepare(statement.sql);
    figures[name] = await leastMicros(batches, statement.count, () => {
      const parameters = statement.parameters(rows).map((value) => ({ value, type: BIGINT }));
      return client.execute(id, parameters);
    });
  }
  return figures;
}

/** Microseconds of CPU per transaction, all threads, in the batch that took least. */
async function measureTransaction(workers: readonly Worker[], name: string, batches: number): Promise<number> {
  const transaction = TRANSACTIONS[name];
  if (transaction === undefined) throw new Error(`${name} is none of ${Object.keys(TRANSACTIONS).join(', ')}`);
  let left = 0;
  const work = async (worker: Worker): Promise<void> => {
    while (left-- > 0) await transaction.run(worker);
  };
  const batch = async (): Promise<void> => {
    left = transaction.count;
    await Promise.all(workers.map(work));
  };
  return (await leastMicros(batches, 1, batch)) / transaction.count;
}

export async function runStatements(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      rows: { type: 'string', default: '20000' },
      batches: { type: 'string', default: '40' },
      only: { type: 'string', default: Object.keys(STATEMENTS).join(',') },
      transactions: { type: 'string', default: '' },
      clients: { type: 'string', default: '8' },
      cache: { type: 'string', default: '256' },
    },
  });
  const transactions = flags.transactions.split(',').filter(Boolean);
  const rows = Number(flags.rows);
  const batches = Number(flags.batches);
  const server = await openServer({
    cacheBytes: Number(flags.cache) * 2 ** 20,
    hasBinlog: transactions.length > 0,
  });
  try {
    const client = new Client(await server.openSession(1));
    const figures = await measure(client, rows, batches, transactions.length > 0 ? [] : flags.only.split(','));
    const clients = Number(flags.clients);
    const workers: Worker[] = [];
    for (let i = 0; i < clients; i++) {
      const own = new Client(await server.openSession(i + 2));
      await own.query('USE bench');
      workers.push(new Worker(own, rows, { number: i, of: clients }));
    }
    for (const name of transactions) figures[name] = await measureTransaction(workers, name, batches);
    if (flags.json) console.log(JSON.stringify({ microsOfCpu: figures }));
    else
      for (const [name, micros] of Object.entries(figures)) console.log(`${name.padEnd(18)} ${micros.toFixed(1)} µs`);
  } finally {
    await server.close();
  }
  return 0;
}
