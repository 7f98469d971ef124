/**
 * `npm run bench -- import [--json] [--megabytes 100]`
 *
 * Compares `shoal import` of a CSV file with LOAD DATA LOCAL of the same file into a table with the same columns. Each runs
 * against a fresh server. The time of the command includes the start of its process and the creation of the table.
 */

import { equal } from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { parseArgs } from 'node:util';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import type { ImportResult } from '../../importer/api.ts';
import { type ServerProcess, startServer } from '../../test/support/server-process.ts';
import { cpuMicros, peakMb } from '../oltp/cpu-time.ts';

const MAIN = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
const WORDS = 'lorem ipsum dolor sit amet consectetur adipiscing elit sed do eiusmod tempor café naïve Größe'.split(
  ' ',
);
const LINES_PER_CHUNK = 1000;
const POLL_MS = 100;

interface Figures {
  readonly seconds: number;
  readonly serverCpuSeconds: number;
  readonly serverPeakMb: number | undefined;
  /** The number of rows and a checksum of their values. */
  readonly contents: string;
}

/** Generates the same file on every run. Some notes are quoted, and some are NULL. */
function* csvChunks(sizeBytes: number): Generator<Buffer> {
  let seed = 12345;
  const below = (limit: number): number => {
    seed = (Math.imul(seed, 1103515245) + 12345) & 0x7fffffff;
    return (seed >> 8) % limit;
  };
  const words = (count: number): string => Array.from({ length: count }, () => WORDS[below(WORDS.length)]).join(' ');
  const line = (id: number): string => {
    const created = `202${below(6)}-0${1 + below(9)}-1${below(10)} 1${below(10)}:2${below(10)}:3${below(10)}`;
    const note = ['\\N', `"${words(3)}, ${words(4)}"`][below(10)] ?? words(7);
    return `${id},${below(100_000)},${created},${below(100_000)}.${10 + below(90)},${words(2)},${note}\n`;
  };
  yield Buffer.from('id,customer,created,price,name,note\n');
  for (let written = 0, id = 1; written < sizeBytes; id += LINES_PER_CHUNK) {
    const chunk = Buffer.from(Array.from({ length: LINES_PER_CHUNK }, (_, at) => line(id + at)).join(''));
    written += chunk.length;
    yield chunk;
  }
}

async function measure(load: (server: ServerProcess, connection: Connection) => Promise<void>): Promise<Figures> {
  const server = await startServer();
  try {
    const { host, sqlPort: port, child } = server;
    const connection = await createConnection({ host, port, user: 'root', multipleStatements: true });
    await connection.query('SET GLOBAL local_infile = 1; CREATE DATABASE bench; USE bench');
    const cpuBefore = cpuMicros(child.pid) ?? 0;
    const startedAt = performance.now();
    await load(server, connection);
    const seconds = (performance.now() - startedAt) / 1000;
    const serverCpuSeconds = ((cpuMicros(child.pid) ?? 0) - cpuBefore) / 1e6;
    const serverPeakMb = peakMb(child.pid);
    const [[totals]] = await connection.query<RowDataPacket[]>(
      "SELECT COUNT(*) AS count, SUM(CRC32(CONCAT_WS('|', id, customer, created, price, name, note))) AS checksum FROM orders",
    );
    await connection.end();
    return { seconds, serverCpuSeconds, serverPeakMb, contents: JSON.stringify(totals) };
  } finally {
    await server.stop();
  }
}

interface CommandRun {
  readonly result: ImportResult;
  readonly peakMb: number;
  readonly cpuSeconds: number;
}

async function runCommand(file: string, port: number): Promise<CommandRun> {
  const args = [
    MAIN,
    'import',
    file,
    '--port',
    String(port),
    '--database',
    'bench',
    '--ssl-mode',
    'DISABLED',
    '--json',
  ];
  const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  const used = { peakMb: 0, cpuSeconds: 0 };
  const poll = setInterval(() => {
    used.peakMb = Math.max(used.peakMb, peakMb(child.pid) || 0);
    used.cpuSeconds = Math.max(used.cpuSeconds, (cpuMicros(child.pid) ?? 0) / 1e6);
  }, POLL_MS);
  const [output, [code]] = await Promise.all([text(child.stdout), once(child, 'close')]).finally(() =>
    clearInterval(poll),
  );
  equal(code, 0, 'shoal import failed');
  return { result: JSON.parse(output) as ImportResult, ...used };
}

function describe({ seconds, serverCpuSeconds, serverPeakMb }: Figures): string {
  return `${seconds.toFixed(1)} s; server ${serverCpuSeconds.toFixed(1)} CPU s, peak ${serverPeakMb?.toFixed(0)} MB`;
}

export async function runImport(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: { json: { type: 'boolean', default: false }, megabytes: { type: 'string', default: '100' } },
  });
  const directory = await mkdtemp(join(tmpdir(), 'shoal-bench-import-'));
  try {
    const file = join(directory, 'orders.csv');
    await writeFile(file, csvChunks(Number(flags.megabytes) * 1e6));
    let command!: CommandRun;
    const imported = await measure(async ({ sqlPort }) => {
      command = await runCommand(file, sqlPort);
    });
    const { columns, rowCount } = command.result;
    const loaded = await measure(async (_, connection) => {
      await connection.query(`CREATE TABLE orders (${columns.map(({ name, type }) => `${name} ${type}`).join()})`);
      await connection.query({
        sql: `LOAD DATA LOCAL INFILE 'orders' INTO TABLE orders FIELDS TERMINATED BY ',' OPTIONALLY ENCLOSED BY '"' IGNORE 1 LINES`,
        infileStreamFactory: () => createReadStream(file),
      });
    });
    equal(imported.contents, loaded.contents, 'the two tables differ');
    const ratio = imported.seconds / loaded.seconds;
    const { size: bytes } = await stat(file);
    const client = { peakMb: command.peakMb, cpuSeconds: command.cpuSeconds };
    if (flags.json) console.log(JSON.stringify({ bytes, rowCount, ratio, imported, client, loaded }));
    else {
      console.log(
        `${(bytes / 1e6).toFixed(0)} MB, ${rowCount} rows: shoal import takes ${ratio.toFixed(2)} times as long as LOAD DATA`,
      );
      console.log(
        `shoal import ${describe(imported)}; command ${client.cpuSeconds.toFixed(1)} CPU s, peak ${client.peakMb.toFixed(0)} MB`,
      );
      console.log(`LOAD DATA    ${describe(loaded)}`);
    }
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
  return 0;
}
