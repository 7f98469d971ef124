/**
 * `npm run bench -- followers [--json] [--seconds 5] [--megabytes 300] [--peer mysql://root@host:port]`
 *
 * Measures binlog readers on Shoal and then on MySQL: the delay from a commit to the reader's socket while eight
 * writers insert (also right after a statement that changes 180,000 keys), how fast a new reader receives the whole
 * log, and write throughput with ten stalled readers.
 */

import { parseArgs } from 'node:util';
import { type Connection, createConnection, type RowDataPacket } from 'mysql2/promise';
import { startServer } from '../../test/support/server-process.ts';
import { openPeer } from '../oltp/peer.ts';
import type { Target } from '../oltp/sysbench.ts';
import { LogClient } from './log-client.ts';

const WRITERS = 8;
const STALLED_READERS = 10;
const MEGABYTE = 1_000_000;
/** Each changed row also moves its index entry, so it changes three keys. */
const CHANGED_ROWS = 60_000;
const TABLE =
  "CREATE TABLE sbtest (id INT AUTO_INCREMENT PRIMARY KEY, k INT NOT NULL, c CHAR(120) NOT NULL, pad CHAR(60) NOT NULL DEFAULT '', KEY (k))";

interface Place {
  readonly file: string;
  readonly position: number;
}

interface Figures {
  readonly insertsPerSecond: number;
  readonly insertsWithStalledReaders: number;
  readonly medianDelayMs: number;
  readonly p99DelayMs: number;
  readonly p99BehindLargeMs: number;
  readonly megabytesPerSecond: number;
}

function connectTo({ host, port }: Target): Promise<Connection> {
  return createConnection({ host, port, user: 'root' });
}

async function endOfLog(connection: Connection): Promise<Place> {
  // MySQL 8.0 knows only the second statement, and MySQL 8.4 only the first.
  const [[status]] = await connection
    .query<RowDataPacket[]>('SHOW BINARY LOG STATUS')
    .catch(() => connection.query<RowDataPacket[]>('SHOW MASTER STATUS'));
  return { file: String(status?.['File']), position: Number(status?.['Position']) };
}

/** Inserts of all writers per second. */
async function write(target: Target, seconds: number): Promise<number> {
  const writers = await Promise.all(Array.from({ length: WRITERS }, () => connectTo(target)));
  const endMs = performance.now() + seconds * 1000;
  let inserts = 0;
  await Promise.all(
    writers.map(async (writer) => {
      for (; performance.now() < endMs; inserts++)
        await writer.execute('INSERT INTO followed.sbtest (k, c) VALUES (?, ?)', [inserts % 1000, 'c'.repeat(119)]);
      await writer.end();
    }),
  );
  return inserts / seconds;
}

async function measure(target: Target, seconds: number, megabytes: number): Promise<Figures> {
  const admin = await connectTo(target);
  await admin.query('DROP DATABASE IF EXISTS followed');
  await admin.query('CREATE DATABASE followed');
  await admin.query(`${TABLE.replace('sbtest', 'followed.sbtest')}`);
  await write(target, 1);

  const reader = await LogClient.open(target, await endOfLog(admin), 4001, true);
  const reading = reader.read();
  const insertsPerSecond = await write(target, seconds);
  await endOfLog(admin);
  reader.close();
  await reading;

  const behindLarge = await writeBehindLarge(admin, target, seconds);

  const place = await endOfLog(admin);
  const stalled = await Promise.all(
    Array.from({ length: STALLED_READERS }, (_, i) => LogClient.open(target, place, 4100 + i, true)),
  );
  for (const one of stalled) one.stall();
  const insertsWithStalledReaders = await write(target, seconds);
  for (const one of stalled) one.close();

  const start = await endOfLog(admin);
  await fill(admin, megabytes);
  await endOfLog(admin);
  const follower = await LogClient.open(target, start, 4201, false);
  const startedAt = performance.now();
  await follower.read();
  const megabytesPerSecond = follower.bytes / MEGABYTE / ((performance.now() - startedAt) / 1000);
  follower.close();
  await admin.query('DROP DATABASE followed');
  await admin.end();
  return {
    insertsPerSecond,
    insertsWithStalledReaders,
    medianDelayMs: quantile(reader.delaysMs, 0.5),
    p99DelayMs: quantile(reader.delaysMs, 0.99),
    p99BehindLargeMs: quantile(behindLarge, 0.99),
    megabytesPerSecond,
  };
}

function quantile(values: readonly number[], share: number): number {
  return [...values].sort((a, b) => a - b)[Math.floor(values.length * share)] ?? 0;
}

/** Returns the delays of the writes that follow a large statement. */
async function writeBehindLarge(admin: Connection, target: Target, seconds: number): Promise<readonly number[]> {
  await admin.query('CREATE TABLE followed.changing (id INT AUTO_INCREMENT PRIMARY KEY, k INT NOT NULL, KEY (k))');
  const rows = Array.from({ length: 4000 }, () => '(1)').join();
  for (let written = 0; written < CHANGED_ROWS; written += 4000)
    await admin.query(`INSERT INTO followed.changing (k) VALUES ${rows}`);
  const reader = await LogClient.open(target, await endOfLog(admin), 4002, true);
  const reading = reader.read();
  await admin.query('UPDATE followed.changing SET k = k + 1');
  const first = reader.delaysMs.length;
  await write(target, seconds);
  await endOfLog(admin);
  reader.close();
  await reading;
  return reader.delaysMs.slice(first);
}

/** Rows of a kilobyte, four thousand at a time. */
async function fill(admin: Connection, megabytes: number): Promise<void> {
  await admin.query('CREATE TABLE followed.filling (id INT AUTO_INCREMENT PRIMARY KEY, text VARCHAR(1000) NOT NULL)');
  const rows = Array.from({ length: 4000 }, () => "(REPEAT('x', 990))").join();
  for (let written = 0; written < megabytes; written += 4)
    await admin.query(`INSERT INTO followed.filling (text) VALUES ${rows}`);
}

function describe(figures: Figures): string {
  const { insertsPerSecond, insertsWithStalledReaders, medianDelayMs, p99DelayMs } = figures;
  const { p99BehindLargeMs, megabytesPerSecond } = figures;
  return [
    `${insertsPerSecond.toFixed(0)} inserts/s, read ${medianDelayMs.toFixed(0)} ms after their commit (p99 ${p99DelayMs.toFixed(0)}, behind a large statement ${p99BehindLargeMs.toFixed(0)})`,
    `${insertsWithStalledReaders.toFixed(0)} with ${STALLED_READERS} stalled readers`,
    `${megabytesPerSecond.toFixed(0)} MB/s to a new reader`,
  ].join('; ');
}

export async function runFollowers(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      seconds: { type: 'string', default: '5' },
      megabytes: { type: 'string', default: '300' },
      peer: { type: 'string' },
    },
  });
  const [seconds, megabytes] = [Number(flags.seconds), Number(flags.megabytes)];
  const peer = await openPeer(flags.peer);
  const server = await startServer();
  try {
    const shoal = await measure(
      { name: 'Shoal', host: server.host, port: server.sqlPort, pid: undefined },
      seconds,
      megabytes,
    );
    const other = await measure(peer, seconds, megabytes);
    if (flags.json) console.log(JSON.stringify({ shoal, peer: other }));
    else console.log(`Shoal: ${describe(shoal)}\n${peer.name}: ${describe(other)}`);
  } finally {
    await server.stop();
    await peer.close();
  }
  return 0;
}
