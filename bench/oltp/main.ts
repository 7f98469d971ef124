/**
 * `npm run bench -- oltp [--json] [--seconds 10] [--rounds 3] [--threads 8] [--rows 100000] [--text] [--only oltp_insert,…]
 *                        [--warm-up 0] [--peer mysql://root@host:port]`
 *
 * Runs sysbench's scripts against Shoal and MySQL, interleaved and both with durable commits, and times the table load.
 * The main result is the median of the per-round ratios, because absolute numbers vary with other load on the machine.
 * `--peer` may also be an older Shoal. Each script first runs unmeasured for `--warm-up` seconds, because V8 is still
 * compiling during a server's first half minute.
 */

import { parseArgs } from 'node:util';
import { startServer } from '../../test/support/server-process.ts';
import { cpuMicros, residentMb } from './cpu-time.ts';
import { openPeer } from './peer.ts';
import { untilAtRest } from './rest.ts';
import { type Load, prepare, reset, run, type Target } from './sysbench.ts';

/** The order matters: the read scripts need all rows, and the last script deletes them. */
const SCRIPTS = [
  'oltp_point_select',
  'select_random_points',
  'select_random_ranges',
  'oltp_read_only',
  'oltp_read_write',
  'oltp_write_only',
  'oltp_update_index',
  'oltp_update_non_index',
  'oltp_insert',
  'bulk_insert',
  'oltp_delete',
] as const;

/** This script gets no warm-up, which would delete the rows that it needs. */
const LAST_SCRIPT = 'oltp_delete';

interface Measured {
  /** Counts rows instead when rows are being loaded. */
  readonly transactionsPerSecond: number;
  readonly ignoredErrors: number;
  /** The server's CPU microseconds per transaction, including background work. */
  readonly cpuMicros: number | undefined;
  /** Cores that the server kept busy. */
  readonly cores: number | undefined;
}

interface Line {
  readonly script: string;
  readonly ratio: number;
  readonly shoal: Measured;
  readonly peer: Measured;
}

function median<T>(items: readonly T[], by: (item: T) => number): T {
  const sorted = [...items].sort((a, b) => by(a) - by(b));
  const middle = sorted[sorted.length >> 1];
  if (middle === undefined) throw new Error('no measurement');
  return middle;
}

/** `work` returns its number of transactions. */
async function measured(
  target: Target,
  work: () => Promise<{ readonly count: number; readonly seconds: number; readonly ignoredErrors: number }>,
): Promise<Measured> {
  const before = cpuMicros(target.pid);
  const { count, seconds, ignoredErrors } = await work();
  const atEnd = cpuMicros(target.pid);
  await untilAtRest(target.pid);
  const after = cpuMicros(target.pid);
  const used = before === undefined || after === undefined ? undefined : after - before;
  return {
    transactionsPerSecond: count / seconds,
    ignoredErrors,
    cpuMicros: used === undefined ? undefined : used / Math.max(1, count),
    cores: before === undefined || atEnd === undefined ? undefined : (atEnd - before) / 1e6 / seconds,
  };
}

async function load(target: Target, options: Load): Promise<Measured> {
  await untilAtRest(target.pid);
  return measured(target, async () => {
    const startedAt = performance.now();
    await prepare(target, options);
    return { count: options.tableSize, seconds: (performance.now() - startedAt) / 1000, ignoredErrors: 0 };
  });
}

async function measure(script: string, target: Target, options: Load): Promise<Measured> {
  await reset(script, target, options);
  return measured(target, async () => {
    const { transactionsPerSecond, ignoredErrors } = await run(script, target, options);
    return { count: transactionsPerSecond * options.seconds, seconds: options.seconds, ignoredErrors };
  });
}

function describe(figures: Measured): string {
  const { transactionsPerSecond, cpuMicros: cpu, cores } = figures;
  const cost = cpu === undefined ? '' : ` ${cpu.toFixed(1)} µs, ${cores?.toFixed(1)} cores`;
  return `${transactionsPerSecond.toFixed(0)} tps${cost}`.padEnd(34);
}

function print({ script, ratio, shoal, peer }: Line): void {
  const errors = shoal.ignoredErrors > 0 ? `  ${shoal.ignoredErrors} retried errors` : '';
  console.log(`${script.padEnd(22)} ${ratio.toFixed(2)}×  Shoal ${describe(shoal)} MySQL ${describe(peer)}${errors}`);
}

async function measureScript(
  script: string,
  shoal: Target,
  peer: Target,
  options: Load,
  { rounds, warmUpSeconds }: { readonly rounds: number; readonly warmUpSeconds: number },
): Promise<Line> {
  if (warmUpSeconds > 0 && script !== LAST_SCRIPT) {
    for (const target of [shoal, peer]) await measure(script, target, { ...options, seconds: warmUpSeconds });
  }
  const pairs: { readonly ratio: number; readonly shoal: Measured; readonly peer: Measured }[] = [];
  for (let round = 0; round < rounds; round++) {
    const shoalFigures = await measure(script, shoal, options);
    const peerFigures = await measure(script, peer, options);
    const ratio = shoalFigures.transactionsPerSecond / peerFigures.transactionsPerSecond;
    pairs.push({ ratio, shoal: shoalFigures, peer: peerFigures });
  }
  return { script, ...median(pairs, (pair) => pair.ratio) };
}

export async function runOltp(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      seconds: { type: 'string', default: '10' },
      rounds: { type: 'string', default: '3' },
      'warm-up': { type: 'string', default: '0' },
      threads: { type: 'string', default: '8' },
      rows: { type: 'string', default: '100000' },
      text: { type: 'boolean', default: false },
      only: { type: 'string' },
      peer: { type: 'string' },
    },
  });
  const options: Load = {
    threads: Number(flags.threads),
    tableSize: Number(flags.rows),
    seconds: Number(flags.seconds),
    preparedStatements: !flags.text,
  };
  const scripts = flags.only === undefined ? SCRIPTS : flags.only.split(',');
  const peer = await openPeer(flags.peer);
  const startedAt = performance.now();
  const server = await startServer();
  const readyMs = performance.now() - startedAt;
  const shoal: Target = { name: 'Shoal', host: server.host, port: server.sqlPort, pid: server.child.pid };
  const idleMb = residentMb(server.child.pid ?? 0);
  const lines: Line[] = [];
  const add = (line: Line): void => {
    lines.push(line);
    if (!flags.json) print(line);
  };
  try {
    if (!flags.json) {
      console.log(`ready in ${(readyMs / 1000).toFixed(2)} s, ${idleMb?.toFixed(0)} MB resident when idle`);
      console.log(
        `${options.threads} threads, ${options.tableSize} rows, ${options.seconds} s, median of ${flags.rounds} rounds`,
      );
    }
    const loads = { shoal: await load(shoal, options), peer: await load(peer, options) };
    const ratio = loads.shoal.transactionsPerSecond / loads.peer.transactionsPerSecond;
    add({ script: 'loading (rows)', ratio, ...loads });
    const rounds = { rounds: Number(flags.rounds), warmUpSeconds: Number(flags['warm-up']) };
    for (const script of scripts) add(await measureScript(script, shoal, peer, options, rounds));
  } finally {
    await server.stop();
    await peer.close();
  }
  if (flags.json) console.log(JSON.stringify({ load: options, readyMs, idleMb, lines }));
  return 0;
}
