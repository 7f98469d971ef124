/**
 * `npm run bench -- fill [--gb 20] [--minutes N] [--row-kb 8] [--random-share 0.5] [--clients 4] [--memory-budget-mb 2048]
 *                        [--binlog on]`
 *
 * Inserts wide rows with random keys, kills the server while the clients are still writing, restarts it, and checks every
 * row. It fails if a client got an error before the kill, or if an acknowledged row is missing or changed. `--minutes`
 * ends the load early. `--random-share` is the part of each row that cannot be compressed. The benchmark needs Linux.
 */

import { createHash, randomFillSync } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { crc32 } from 'node:zlib';
import { createConnection, type RowDataPacket } from 'mysql2/promise';
import { sum } from '../../base/index.ts';
import { type ServerProcess, startServer } from '../../test/support/server-process.ts';
import { cpuMicros, privateMb } from '../oltp/cpu-time.ts';

const ROWS_PER_INSERT = 32;
const ROWS_PER_PAGE = 10_000;
const SAMPLE_MS = 200;
const GB = 1e9;

function idOf(row: number): Buffer {
  return createHash('md5').update(String(row)).digest();
}

class Loader {
  /** The checksum of every row that was sent. */
  readonly checksums: number[] = [];
  /** The first row of each acknowledged statement, and its latency. */
  readonly acknowledged: number[] = [];
  readonly waitsMs: number[] = [];
  readonly errors: string[] = [];
  isKilled = false;
  readonly #rowBytes: number;
  readonly #randomBytes: number;

  constructor(rowBytes: number, randomShare: number) {
    this.#rowBytes = rowBytes;
    this.#randomBytes = Math.round(rowBytes * randomShare);
  }

  get loadedBytes(): number {
    return this.acknowledged.length * ROWS_PER_INSERT * this.#rowBytes;
  }

  /** Inserts until the first error, which should be that of the kill. */
  async runClient(url: string): Promise<void> {
    const connection = await createConnection(url);
    const insert = `INSERT INTO fill.t VALUES ${Array(ROWS_PER_INSERT).fill('(?, ?, ?)').join()}`;
    const bodies = Array.from({ length: ROWS_PER_INSERT }, () => Buffer.alloc(this.#rowBytes, 'padding '));
    try {
      for (;;) {
        const first = this.checksums.length;
        for (const body of bodies) this.checksums.push(crc32(randomFillSync(body, 0, this.#randomBytes)));
        const values = bodies.flatMap((body, at) => [idOf(first + at), first + at, body]);
        const startedAt = performance.now();
        await connection.execute(insert, values);
        this.waitsMs.push(performance.now() - startedAt);
        this.acknowledged.push(first);
      }
    } catch (error) {
      if (!this.isKilled) this.errors.push(String(error));
    } finally {
      connection.destroy();
    }
  }
}

async function printProgress(
  { host, statusPort, child }: ServerProcess,
  loader: Loader,
  seconds: number,
  peakMb: number,
): Promise<void> {
  const lines = (await (await fetch(`http://${host}:${statusPort}/metrics`)).text()).split('\n');
  const metric = (name: string): number[] =>
    lines.filter((line) => line.startsWith(`shoal_${name}`)).map((line) => Number(line.split(' ').at(-1)));
  const [flushed = 0, compacted = 0] = metric('engine_written_bytes');
  const [throttled = 0, stalled = 0] = metric('engine_write_delay_seconds');
  const written = Number(/^wchar: (\d+)/m.exec(readFileSync(`/proc/${child.pid}/io`, 'latin1'))?.[1]);
  const waitsMs = Float64Array.from(loader.waitsMs).sort();
  const waits = [0.5, 0.99, 1].map((share) => waitsMs[Math.ceil(share * waitsMs.length) - 1]?.toFixed(0));
  const parts = [
    `${(loader.loadedBytes / GB).toFixed(1)} GB in ${seconds.toFixed(0)} s (CPU ${((cpuMicros(child.pid) ?? 0) / 1e6).toFixed(0)} s)`,
    `${(sum(metric('engine_level_bytes')) / GB).toFixed(1)} GB in ${metric('engine_level_files').join('/')} files`,
    `write amplification ${(1 + compacted / flushed).toFixed(1)} in data files, ${(written / loader.loadedBytes).toFixed(1)} in all per byte of rows`,
    `wait p50/p99/longest ${waits.join('/')} ms`,
    `throttled ${throttled.toFixed(0)} s, stalled ${stalled.toFixed(1)} s`,
    `peak memory ${peakMb.toFixed(0)} MiB, of which unaccounted now ${(sum(metric('memory_used_bytes{part="other"')) / 2 ** 20).toFixed(0)}`,
  ];
  console.log(parts.join('; '));
}

async function loadAndKill(
  server: ServerProcess,
  loader: Loader,
  plan: { readonly bytes: number; readonly seconds: number; readonly clients: number },
): Promise<void> {
  const connection = await createConnection(server.url);
  await connection.query('CREATE DATABASE fill');
  await connection.query('CREATE TABLE fill.t (id BINARY(16) PRIMARY KEY, n INT NOT NULL, body MEDIUMBLOB NOT NULL)');
  await connection.end();
  const startedAt = performance.now();
  const clients = Array.from({ length: plan.clients }, () => loader.runClient(server.url));
  for (let peakMb = 0, nextReportBytes = GB, isDone = false; !isDone;) {
    await delay(SAMPLE_MS);
    const seconds = (performance.now() - startedAt) / 1000;
    peakMb = Math.max(peakMb, privateMb(server.child.pid ?? 0) ?? 0);
    isDone = loader.loadedBytes >= plan.bytes || seconds >= plan.seconds || loader.errors.length > 0;
    if (!isDone && loader.loadedBytes < nextReportBytes) continue;
    nextReportBytes += GB;
    for (const error of loader.errors) console.log(error);
    await printProgress(server, loader, seconds, peakMb);
  }
  loader.isKilled = true;
  await server.kill();
  await Promise.all(clients);
}

/** Returns the number of rows that are wrong, or are missing from a statement that was acknowledged or is partly there. */
async function countBadRows(url: string, { checksums, acknowledged }: Loader): Promise<number> {
  const connection = await createConnection(url);
  const page = `SELECT id, n, CRC32(body) AS crc FROM fill.t WHERE id > ? ORDER BY id LIMIT ${ROWS_PER_PAGE}`;
  const foundByStatement = new Map(acknowledged.map((first) => [first, 0]));
  let bad = 0;
  for (let after: Buffer | undefined = Buffer.alloc(16); after !== undefined;) {
    const [rows]: [RowDataPacket[], unknown] = await connection.query<RowDataPacket[]>(page, [after]);
    for (const { id, n, crc } of rows) {
      const first = n - (n % ROWS_PER_INSERT);
      if (crc !== checksums[n] || !idOf(n).equals(id)) bad++;
      foundByStatement.set(first, (foundByStatement.get(first) ?? 0) + 1);
    }
    after = rows.at(-1)?.['id'];
  }
  await connection.end();
  for (const found of foundByStatement.values()) bad += Math.abs(ROWS_PER_INSERT - found);
  return bad;
}

export async function runFill(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      gb: { type: 'string', default: '20' },
      minutes: { type: 'string', default: 'Infinity' },
      'row-kb': { type: 'string', default: '8' },
      'random-share': { type: 'string', default: '0.5' },
      clients: { type: 'string', default: '4' },
      'memory-budget-mb': { type: 'string', default: '2048' },
      binlog: { type: 'string', default: 'on' },
    },
  });
  const dataDirectory = mkdtempSync(join(tmpdir(), 'shoal-fill-'));
  const extraArguments = ['--memory-budget-mb', flags['memory-budget-mb'], '--binlog', flags.binlog];
  const loader = new Loader(Number(flags['row-kb']) * 1024, Number(flags['random-share']));
  let server = await startServer({ dataDirectory, extraArguments });
  try {
    const plan = { bytes: Number(flags.gb) * GB, seconds: Number(flags.minutes) * 60, clients: Number(flags.clients) };
    await loadAndKill(server, loader, plan);
    const killedAt = performance.now();
    const elapsed = (): string => `${((performance.now() - killedAt) / 1000).toFixed(1)} s after the kill`;
    server = await startServer({ dataDirectory, extraArguments });
    console.log(`ready ${elapsed()}`);
    const bad = await countBadRows(server.url, loader);
    console.log(`${loader.acknowledged.length * ROWS_PER_INSERT} rows checked ${elapsed()}`);
    console.log(`${bad} lost or wrong rows, ${loader.errors.length} client errors`);
    return bad + loader.errors.length === 0 ? 0 : 1;
  } finally {
    await server.kill();
    rmSync(dataDirectory, { recursive: true, force: true, maxRetries: 3 });
  }
}
