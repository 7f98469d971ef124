/**
 * `npm run bench -- schema-changes [--json] [--rows 1000000] [--peer mysql://root@host:port] [--alone] [--limit-ms 500]`
 *
 * Measures the duration of DDL on a large table and the latency of concurrent writes to it, compared with MySQL. Exits
 * with 1 if the longest wait on Shoal exceeds both the limit and MySQL's.
 */

import { parseArgs } from 'node:util';
import { type Connection, createConnection } from 'mysql2/promise';
import { startServer } from '../../test/support/server-process.ts';
import { cpuMicros } from '../oltp/cpu-time.ts';
import { openPeer } from '../oltp/peer.ts';
import type { Target } from '../oltp/sysbench.ts';

const BATCH = 5000;
const WRITE_EVERY_MS = 10;
const CHANGES = [
  'ADD INDEX by_k (k)',
  'ADD UNIQUE INDEX by_number (number)',
  'ADD COLUMN added INT NOT NULL DEFAULT 7',
  'MODIFY k VARCHAR(20) NOT NULL',
  'DROP INDEX by_k',
] as const;

interface Finding {
  readonly change: string;
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly writes: number;
  readonly medianMs: number;
  readonly longestMs: number;
}

async function fill(connection: Connection, rows: number): Promise<void> {
  await connection.query('CREATE DATABASE IF NOT EXISTS bench');
  await connection.query('USE bench');
  await connection.query('DROP TABLE IF EXISTS big');
  await connection.query(
    'CREATE TABLE big (id INT PRIMARY KEY, k INT NOT NULL, number INT NOT NULL, c CHAR(80) NOT NULL, pad CHAR(60) NOT NULL)',
  );
  for (let from = 0; from < rows; from += BATCH) {
    const values = Array.from({ length: Math.min(BATCH, rows - from) }, (_, i) => {
      const id = from + i;
      return `(${id}, ${(id * 7919) % 1_000_003}, ${id}, 'c ${id}', REPEAT('x', 60))`;
    });
    await connection.query(`INSERT INTO big VALUES ${values.join(', ')}`);
  }
}

/** Updates one row at a time until `isOver`, and returns the latencies. */
async function write(connection: Connection, rows: number, isOver: () => boolean): Promise<number[]> {
  const waits: number[] = [];
  while (!isOver()) {
    const startMs = performance.now();
    const id = Math.floor(Math.random() * rows);
    await connection.query(`UPDATE bench.big SET k = ${Math.floor(startMs)} WHERE id = ${id}`);
    waits.push(performance.now() - startMs);
    await new Promise((resolve) => setTimeout(resolve, WRITE_EVERY_MS));
  }
  return waits.sort((left, right) => left - right);
}

async function measure(target: Target, rows: number, report: (finding: Finding) => void): Promise<readonly Finding[]> {
  const connect = (): Promise<Connection> => createConnection({ host: target.host, port: target.port, user: 'root' });
  const [changer, writer] = [await connect(), await connect()];
  const findings: Finding[] = [];
  try {
    await fill(changer, rows);
    for (const change of CHANGES) {
      let isOver = false;
      const writing = write(writer, rows, () => isOver);
      const [startMs, startCpu] = [performance.now(), cpuOf(target)];
      await changer.query(`ALTER TABLE bench.big ${change}`);
      const seconds = (performance.now() - startMs) / 1000;
      const used = cpuOf(target) - startCpu;
      isOver = true;
      const waits = await writing;
      const medianMs = waits[waits.length >> 1] ?? 0;
      const finding = {
        change,
        seconds,
        cpuSeconds: used,
        writes: waits.length,
        medianMs,
        longestMs: waits.at(-1) ?? 0,
      };
      findings.push(finding);
      report(finding);
    }
    await changer.query('DROP DATABASE bench');
  } finally {
    changer.destroy();
    writer.destroy();
  }
  return findings;
}

function cpuOf({ pid }: Target): number {
  return (cpuMicros(pid) ?? 0) / 1_000_000;
}

function describe(name: string, { change, seconds, cpuSeconds, writes, medianMs, longestMs }: Finding): string {
  const time = `${seconds.toFixed(1).padStart(7)} s ${cpuSeconds.toFixed(1).padStart(7)} s CPU`;
  const waits = `${writes} writes, median ${medianMs.toFixed(0)} ms, longest ${longestMs.toFixed(0)} ms`;
  return `${name.padEnd(6)} ${change.padEnd(42)} ${time}   ${waits}`;
}

export async function runSchemaChanges(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      rows: { type: 'string', default: '1000000' },
      peer: { type: 'string' },
      alone: { type: 'boolean', default: false },
      'limit-ms': { type: 'string', default: '500' },
    },
  });
  const rows = Number(flags.rows);
  const peer = flags.alone ? undefined : await openPeer(flags.peer);
  try {
    const server = await startServer();
    const own = { name: 'Shoal', host: server.host, port: server.sqlPort, pid: server.child.pid };
    const report = (name: string) => (finding: Finding) => {
      if (!flags.json) console.log(describe(name, finding));
    };
    let shoal: readonly Finding[];
    try {
      shoal = await measure(own, rows, report('Shoal'));
    } finally {
      await server.stop();
    }
    const mysql = peer === undefined ? [] : await measure(peer, rows, report('MySQL'));
    if (flags.json) console.log(JSON.stringify({ rows, shoal, mysql }));
    const limitMs = Number(flags['limit-ms']);
    return shoal.some(({ longestMs }, i) => longestMs > Math.max(limitMs, mysql[i]?.longestMs ?? 0)) ? 1 : 0;
  } finally {
    await peer?.close();
  }
}
