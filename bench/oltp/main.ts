/**
 * `npm run bench -- oltp [--json] [--seconds 10] [--rounds 3] [--warm-up 5] [--threads 8] [--text] [--only oltp_insert,…]
 *                        [--rows 100000] [--large-rows 2000000] [--cache-mb 128] [--peer mysql://root@host:port]
 *                        [--together]`
 *
 * Runs sysbench's scripts against Shoal and MySQL, interleaved and both with durable commits, and times the table load.
 * It does so twice, on new servers: with `--rows` rows, which fit into the default caches, and with `--large-rows` rows,
 * uniform access and `--cache-mb` of cache for each server. A size of 0 skips that part. A server that `--peer` names keeps
 * its own cache size, and may be an older Shoal.
 *
 * The main results are medians of the per-round ratios, because absolute numbers vary with other load on the machine. Each
 * script first runs unmeasured for `--warm-up` seconds, because V8 is still compiling during a server's first half minute.
 * `--together` loads both servers at the same time. Changes in the machine's speed then affect both alike, so that a
 * difference of a few percent in CPU time shows. Throughput means little then.
 */

import { parseArgs } from 'node:util';
import { startServer } from '../../test/support/server-process.ts';
import { equalCaches } from './cache-size.ts';
import { cpuMicros, peakMb, residentMb } from './cpu-time.ts';
import { openPeer } from './peer.ts';
import { untilAtRest } from './rest.ts';
import { analyze, type Load, prepare, reset, run, type Target } from './sysbench.ts';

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
  /** Shoal's throughput and its CPU time per transaction, relative to the peer's. */
  readonly ratio: number;
  readonly cpuRatio: number;
  readonly shoal: Measured;
  readonly peer: Measured;
}

interface Method {
  readonly scripts: readonly string[];
  readonly rounds: number;
  readonly warmUpSeconds: number;
  readonly isTogether: boolean;
  readonly peerUrl: string | undefined;
  readonly print: (text: string) => void;
}

interface Results {
  readonly load: Load;
  readonly readyMs: number;
  readonly idleMb: number | undefined;
  readonly peakMb: { readonly shoal: number | undefined; readonly peer: number | undefined };
  readonly lines: readonly Line[];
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
  await untilAtRest(target.pid);
  return measured(target, async () => {
    const { transactions: count, transactionsPerSecond, ignoredErrors } = await run(script, target, options);
    return { count, seconds: count / transactionsPerSecond, ignoredErrors };
  });
}

function describe(figures: Measured): string {
  const { transactionsPerSecond, cpuMicros: cpu, cores } = figures;
  const cost = cpu === undefined ? '' : ` ${cpu.toFixed(1)} µs, ${cores?.toFixed(1)} cores`;
  return `${transactionsPerSecond.toFixed(0)} tps${cost}`.padEnd(34);
}

function lineOf(script: string, shoal: Measured, peer: Measured): Line {
  const cpuRatio = (shoal.cpuMicros ?? Number.NaN) / (peer.cpuMicros ?? Number.NaN);
  return { script, ratio: shoal.transactionsPerSecond / peer.transactionsPerSecond, cpuRatio, shoal, peer };
}

function textOf({ script, ratio, cpuRatio, shoal, peer }: Line): string {
  const errors = shoal.ignoredErrors > 0 ? `  ${shoal.ignoredErrors} retried errors` : '';
  const ratios = `CPU ${cpuRatio.toFixed(2)}×, throughput ${ratio.toFixed(2)}×`;
  return `${script.padEnd(22)} ${ratios}  Shoal ${describe(shoal)} MySQL ${describe(peer)}${errors}`;
}

async function measureScript(
  script: string,
  shoal: Target,
  peer: Target,
  options: Load,
  method: Method,
): Promise<Line> {
  const measureBoth = async (each: Load): Promise<Line> => {
    const own = measure(script, shoal, each);
    if (!method.isTogether) await own;
    return lineOf(script, ...(await Promise.all([own, measure(script, peer, each)])));
  };
  if (method.warmUpSeconds > 0 && script !== LAST_SCRIPT)
    await measureBoth({ ...options, seconds: method.warmUpSeconds });
  const rounds: Line[] = [];
  for (let round = 0; round < method.rounds; round++) rounds.push(await measureBoth(options));
  return { ...median(rounds, ({ ratio }) => ratio), cpuRatio: median(rounds, ({ cpuRatio }) => cpuRatio).cpuRatio };
}

/** Without `cacheMb`, both servers have their default cache sizes. */
async function measureAll(options: Load, method: Method, cacheMb?: number): Promise<Results> {
  const { environment, peerOptions } = equalCaches(cacheMb);
  const peer = await openPeer(method.peerUrl, peerOptions);
  const startedAt = performance.now();
  const server = await startServer({ environment });
  const readyMs = performance.now() - startedAt;
  const shoal: Target = { name: 'Shoal', host: server.host, port: server.sqlPort, pid: server.child.pid };
  const idleMb = residentMb(server.child.pid ?? 0);
  const lines: Line[] = [];
  const add = (line: Line): void => {
    lines.push(line);
    method.print(textOf(line));
  };
  try {
    method.print(`ready in ${(readyMs / 1000).toFixed(2)} s, ${idleMb?.toFixed(0)} MB resident when idle`);
    method.print(
      `${options.threads} threads, ${options.tableSize} rows, ${options.seconds} s, median of ${method.rounds} rounds`,
    );
    add(lineOf('loading (rows)', await load(shoal, options), await load(peer, options)));
    for (const target of [shoal, peer]) await analyze(target);
    for (const script of method.scripts) add(await measureScript(script, shoal, peer, options, method));
    const peaks = { shoal: peakMb(shoal.pid), peer: peakMb(peer.pid) };
    method.print(`peak resident memory: Shoal ${peaks.shoal?.toFixed(0)} MB, MySQL ${peaks.peer?.toFixed(0)} MB\n`);
    return { load: options, readyMs, idleMb, peakMb: peaks, lines };
  } finally {
    await server.stop();
    await peer.close();
  }
}

function printSideBySide(cached: Results, large: Results): void {
  const row = (name: string, cells: readonly string[]): void =>
    console.log(name.padEnd(22), ...cells.map((cell) => cell.padStart(18)));
  row('Shoal/MySQL', ['cached: CPU', 'throughput', 'larger: CPU', 'throughput']);
  for (const [at, line] of cached.lines.entries()) {
    const ratios = [line, large.lines[at]!].flatMap(({ cpuRatio, ratio }) => [cpuRatio.toFixed(2), ratio.toFixed(2)]);
    row(line.script, ratios);
  }
}

export async function runOltp(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      seconds: { type: 'string', default: '10' },
      rounds: { type: 'string', default: '3' },
      'warm-up': { type: 'string', default: '5' },
      threads: { type: 'string', default: '8' },
      rows: { type: 'string', default: '100000' },
      'large-rows': { type: 'string', default: '2000000' },
      'cache-mb': { type: 'string', default: '128' },
      text: { type: 'boolean', default: false },
      together: { type: 'boolean', default: false },
      only: { type: 'string' },
      peer: { type: 'string' },
    },
  });
  const common = { threads: Number(flags.threads), seconds: Number(flags.seconds), preparedStatements: !flags.text };
  const method: Method = {
    scripts: flags.only === undefined ? SCRIPTS : flags.only.split(','),
    rounds: Number(flags.rounds),
    warmUpSeconds: Number(flags['warm-up']),
    isTogether: flags.together,
    peerUrl: flags.peer,
    print: flags.json ? () => {} : console.log,
  };
  const [rows, largeRows] = [Number(flags.rows), Number(flags['large-rows'])];
  const cached = rows > 0 ? await measureAll({ ...common, tableSize: rows }, method) : undefined;
  const largeLoad = { ...common, tableSize: largeRows, isUniform: true };
  const large = largeRows > 0 ? await measureAll(largeLoad, method, Number(flags['cache-mb'])) : undefined;
  if (flags.json) console.log(JSON.stringify({ ...cached, large }));
  else if (cached !== undefined && large !== undefined) printSideBySide(cached, large);
  return 0;
}
