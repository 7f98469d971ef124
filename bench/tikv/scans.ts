/** Measures, from /proc, the bytes that a gateway process receives for a scan, and the memory and CPU that it uses. */

import { readFileSync } from 'node:fs';
import { type Connection, createConnection } from 'mysql2/promise';
import { defined } from '../../base/index.ts';
import { startGateway } from '../../test/support/tikv-gateway.ts';
import { cpuMicros, peakMb, resetPeak } from '../oltp/cpu-time.ts';

const ORDERS = 100_000;
const AGGREGATE =
  "SELECT status, COUNT(*), SUM(amount) FROM orders WHERE amount > 100 AND city <> 'Oslo' GROUP BY status";
const LARGE_ROWS = 256;
const MEDIUM_ROWS = 32_000;

/** `large` has rows of 1 MiB. `medium` has rows of 3,840 bytes, which is nearly the most that TiKV may return. */
const SCANS: Readonly<Record<string, string>> = {
  'sum, 1 MiB rows': 'SELECT SUM(v) FROM large',
  'sum without pushdown, 1 MiB rows': 'SET shoal_coprocessor = OFF; SELECT SUM(v) FROM large',
  'filter, 1 MiB rows': 'SELECT * FROM large WHERE v > 0',
  'top-N, 1 MiB rows': 'SELECT * FROM large ORDER BY v LIMIT 3',
  'index lookup, 1 MiB rows': 'SELECT SUM(CRC32(body)) FROM large FORCE INDEX (k) WHERE k >= 0',
  'filter, 4 KB rows': 'SELECT * FROM medium WHERE v > 0',
};

/** Runs `work` on a new gateway process, so that no earlier work has grown its heap. */
async function onGateway<T>(pd: string, work: (sql: Connection, pid: number) => Promise<T>): Promise<T> {
  const gateway = await startGateway(pd);
  try {
    const sql = await createConnection({ host: '127.0.0.1', port: gateway.port, user: 'root' });
    await sql.query('CREATE DATABASE IF NOT EXISTS tikv_bench');
    await sql.query('USE tikv_bench');
    const result = await work(sql, gateway.pid);
    await sql.end();
    return result;
  } finally {
    await gateway.stop();
  }
}

interface Table {
  readonly name: string;
  readonly columns: string;
  readonly rows: number;
  readonly perStatement: number;
  readonly row: (id: number) => string;
}

async function load(sql: Connection, { name, columns, rows, perStatement, row }: Table): Promise<void> {
  await sql.query(`DROP TABLE IF EXISTS ${name}`);
  await sql.query(`CREATE TABLE ${name} (id INT PRIMARY KEY, ${columns})`);
  for (let from = 0; from < rows; from += perStatement) {
    const values = Array.from(
      { length: Math.min(perStatement, rows - from) },
      (_, i) => `(${from + i}, ${row(from + i)})`,
    );
    await sql.query(`INSERT INTO ${name} VALUES ${values.join(', ')}`);
  }
  // Otherwise the gateway would read the table for its statistics during a measurement.
  await sql.query(`ANALYZE TABLE ${name}`);
}

function bytesRead(pid: number): number {
  return Number(/^rchar: (\d+)/m.exec(readFileSync(`/proc/${pid}/io`, 'latin1'))?.[1]);
}

/** Counts everything that the gateway reads during the query. The table's bytes are those of a run without pushdown. */
export function measureReceivedBytes(pd: string): Promise<{ received: number; table: number }> {
  return onGateway(pd, async (sql, pid) => {
    const cities = ['Oslo', 'Lima', 'Pune', 'Kyiv'];
    await load(sql, {
      name: 'orders',
      columns: "status ENUM('new', 'paid', 'sent'), amount DECIMAL(10, 2), city VARCHAR(40)",
      rows: ORDERS,
      perStatement: 2000,
      row: (id) => `${1 + (id % 3)}, ${id % 997}.5, '${cities[id % cities.length]}'`,
    });
    const run = async (pushdown: string): Promise<{ bytes: number; result: string }> => {
      await sql.query(`SET shoal_coprocessor = ${pushdown}`);
      const before = bytesRead(pid);
      const [rows] = await sql.query(AGGREGATE);
      return { bytes: bytesRead(pid) - before, result: JSON.stringify(rows) };
    };
    const plain = await run('OFF');
    const pushed = await run('AUTO');
    if (pushed.result !== plain.result) throw new Error(`pushdown changed ${plain.result} to ${pushed.result}`);
    await sql.query('DROP DATABASE tikv_bench');
    return { received: pushed.bytes, table: plain.bytes };
  });
}

export interface ScanFigures {
  readonly name: string;
  /** The growth of the peak resident memory, including that of helper processes. */
  readonly growthMb: number;
  readonly cpuMs: number;
}

export async function measureWideScans(pd: string): Promise<ScanFigures[]> {
  await onGateway(pd, async (sql) => {
    const columns = 'v INT, k INT, body LONGBLOB';
    const rowOf = (bytes: number) => (id: number) => `1, ${id}, REPEAT('0123456789abcdef', ${bytes / 16})`;
    await load(sql, {
      name: 'large',
      columns: `${columns}, KEY (k)`,
      rows: LARGE_ROWS,
      perStatement: 4,
      row: rowOf(2 ** 20),
    });
    await load(sql, { name: 'medium', columns, rows: MEDIUM_ROWS, perStatement: 1000, row: rowOf(3840) });
    await sql.query(`SPLIT TABLE medium BETWEEN (0) AND (${MEDIUM_ROWS}) REGIONS 4`);
  });
  const figures: ScanFigures[] = [];
  for (const [name, text] of Object.entries(SCANS)) {
    await onGateway(pd, async (sql, pid) => {
      resetPeak(pid);
      const usage = (): [number, number] => [defined(peakMb(pid), '/proc is there'), (cpuMicros(pid) ?? 0) / 1000];
      const before = usage();
      for (const statement of text.split('; ')) await sql.query(statement);
      const after = usage();
      figures.push({ name, growthMb: Math.round(after[0] - before[0]), cpuMs: Math.round(after[1] - before[1]) });
    });
  }
  await onGateway(pd, (sql) => sql.query('DROP DATABASE tikv_bench'));
  return figures;
}
