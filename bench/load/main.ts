/**
 * `npm run bench -- load [--json] [--rows 1000000] [--peer mysql://root@host:port]`
 *
 * Measures LOAD DATA LOCAL INFILE (ordinary columns, 100 bytes per row) into a table with one secondary index, on Shoal
 * and then on MySQL. Also measures the latency of point selects on another connection during the load.
 */

import { Readable } from 'node:stream';
import { parseArgs } from 'node:util';
import { type Connection, createConnection } from 'mysql2/promise';
import { startServer } from '../../test/support/server-process.ts';
import { cpuMicros, residentMb } from '../oltp/cpu-time.ts';
import { openPeer } from '../oltp/peer.ts';
import type { Target } from '../oltp/sysbench.ts';

const TABLE = `
CREATE TABLE orders (id INT PRIMARY KEY, customer INT NOT NULL, created DATETIME NOT NULL, price DECIMAL(10,2),
  name VARCHAR(40) NOT NULL, note VARCHAR(200), KEY (customer))`;
const WORDS = 'lorem ipsum dolor sit amet consectetur adipiscing elit sed do eiusmod tempor café naïve Größe'.split(
  ' ',
);
const LINES_PER_PIECE = 1000;

interface Figures {
  readonly seconds: number;
  readonly cpuSeconds: number | undefined;
  readonly residentMb: number | undefined;
  /** The latency of concurrent point selects. */
  readonly medianMs: number;
  readonly p99Ms: number;
}

/** Generates the same file on every run, in chunks. */
function* pieces(rows: number): Generator<Buffer> {
  let seed = 12345;
  const below = (limit: number): number => {
    seed = (Math.imul(seed, 1103515245) + 12345) & 0x7fffffff;
    return seed % limit;
  };
  const words = (count: number): string => Array.from({ length: count }, () => WORDS[below(WORDS.length)]).join(' ');
  const line = (id: number): string => {
    const created = `202${below(6)}-0${1 + below(9)}-1${below(10)} 1${below(10)}:2${below(10)}:3${below(10)}`;
    const note = below(10) === 0 ? '\\N' : words(7);
    return `${id}\t${below(100_000)}\t${created}\t${below(100_000)}.${10 + below(90)}\t${words(2)}\t${note}\n`;
  };
  for (let id = 1; id <= rows; id += LINES_PER_PIECE) {
    const count = Math.min(LINES_PER_PIECE, rows - id + 1);
    yield Buffer.from(Array.from({ length: count }, (_, i) => line(id + i)).join(''));
  }
}

async function latencies(connection: Connection, isOver: () => boolean): Promise<readonly number[]> {
  const found: number[] = [];
  while (!isOver()) {
    const startedAt = performance.now();
    await connection.query('SELECT v FROM point WHERE id = 1');
    found.push(performance.now() - startedAt);
  }
  return found.sort((a, b) => a - b);
}

async function measure({ host, port, pid }: Target, rows: number): Promise<Figures> {
  const connect = (): Promise<Connection> =>
    createConnection({ host, port, user: 'root', multipleStatements: true, flags: ['+LOCAL_FILES'] });
  const [loader, other] = [await connect(), await connect()];
  await loader.query('SET GLOBAL local_infile = 1; DROP DATABASE IF EXISTS loaded; CREATE DATABASE loaded; USE loaded');
  await loader.query(`${TABLE}; CREATE TABLE point (id INT PRIMARY KEY, v INT); INSERT INTO point VALUES (1, 1)`);
  await other.query('USE loaded');
  const before = cpuMicros(pid);
  const startedAt = performance.now();
  let isOver = false;
  const selects = latencies(other, () => isOver);
  try {
    await loader.query({
      sql: "LOAD DATA LOCAL INFILE 'orders' INTO TABLE orders",
      infileStreamFactory: () => Readable.from(pieces(rows)),
    });
  } finally {
    isOver = true;
  }
  const seconds = (performance.now() - startedAt) / 1000;
  const after = cpuMicros(pid);
  const sorted = await selects;
  await Promise.all([loader.end(), other.end()]);
  return {
    seconds,
    cpuSeconds: before === undefined || after === undefined ? undefined : (after - before) / 1_000_000,
    residentMb: pid === undefined ? undefined : residentMb(pid),
    medianMs: sorted[sorted.length >> 1] ?? 0,
    p99Ms: sorted[Math.floor(sorted.length * 0.99)] ?? 0,
  };
}

function describe({ seconds, cpuSeconds, residentMb: memory, medianMs, p99Ms }: Figures): string {
  const cpu = cpuSeconds === undefined ? '' : `, ${cpuSeconds.toFixed(1)} s of CPU, ${memory?.toFixed(0)} MB resident`;
  return `${seconds.toFixed(1)} s${cpu}; selects meanwhile ${medianMs.toFixed(1)} ms, p99 ${p99Ms.toFixed(1)} ms`;
}

export async function runLoad(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      rows: { type: 'string', default: '1000000' },
      peer: { type: 'string' },
    },
  });
  const rows = Number(flags.rows);
  const peer = await openPeer(flags.peer);
  const server = await startServer();
  const shoal: Target = { name: 'Shoal', host: server.host, port: server.sqlPort, pid: server.child.pid };
  try {
    const own = await measure(shoal, rows);
    const other = await measure(peer, rows);
    const ratio = own.seconds / other.seconds;
    if (flags.json) console.log(JSON.stringify({ rows, ratio, shoal: own, peer: other }));
    else {
      console.log(`${rows} rows: Shoal takes ${ratio.toFixed(2)} times as long as MySQL`);
      console.log(`Shoal ${describe(own)}\nMySQL ${describe(other)}`);
    }
  } finally {
    await server.stop();
    await peer.close();
  }
  return 0;
}
