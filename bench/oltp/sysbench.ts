/** sysbench 1.0's OLTP scripts as a child process: prepare, run, read its report. */

import { spawn } from 'node:child_process';
import { createConnection } from 'mysql2/promise';

export interface Target {
  readonly name: string;
  readonly host: string;
  readonly port: number;
  /** If given, sysbench spreads its connections over these ports instead. */
  readonly ports?: readonly number[];
  /** The server's process id, used to read its CPU time. Undefined if unknown. */
  readonly pid: number | undefined;
}

export interface Load {
  /** The default is `sbtest`. */
  readonly database?: string;
  readonly threads: number;
  readonly tableSize: number;
  readonly seconds: number;
  readonly preparedStatements: boolean;
  /** By default, sysbench sends most accesses to 1% of the rows. */
  readonly isUniform?: boolean;
  /** Transactions per second. By default, each thread starts the next one at once. */
  readonly rate?: number;
}

export interface Report {
  /** A run lasts longer than asked if its last statements take long, so the rate does not give this number. */
  readonly transactions: number;
  readonly transactionsPerSecond: number;
  readonly queriesPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Errors that sysbench ignores and retries (deadlocks, lock waits). */
  readonly ignoredErrors: number;
  readonly reconnects: number;
}

const DATABASE = 'sbtest';
/** `bulk_insert` needs its own database, because its tables have the same names as the others. */
const BULK_DATABASE = 'sbtest_bulk';
const BULK_SCRIPT = 'bulk_insert';

function commonArguments(target: Target, load: Load, database = load.database ?? DATABASE): string[] {
  return [
    '--db-driver=mysql',
    `--mysql-host=${target.host}`,
    `--mysql-port=${target.ports?.join(',') ?? target.port}`,
    '--mysql-user=root',
    `--mysql-db=${database}`,
    '--tables=1',
    '--percentile=99',
    `--table-size=${load.tableSize}`,
    `--threads=${load.threads}`,
    `--time=${load.seconds}`,
    `--db-ps-mode=${load.preparedStatements ? 'auto' : 'disable'}`,
    `--rate=${load.rate ?? 0}`,
    ...(load.isUniform === true ? ['--rand-type=uniform'] : []),
  ];
}

/** Output of a program; rejects with its output when it fails or is not installed. */
export function capture(command: string, args: readonly string[]): Promise<string> {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    let output = '';
    const collect = (chunk: Buffer): void => {
      output = (output + chunk.toString()).slice(-100_000);
    };
    child.stdout.on('data', collect);
    child.stderr.on('data', collect);
    child.on('error', (error) => {
      const missing = 'code' in error && error.code === 'ENOENT';
      reject(missing ? new Error(`${command} is missing: install it with apt-get install ${command}`) : error);
    });
    child.on('close', (code) => {
      if (code === 0) resolve(output);
      else reject(new Error(`${command} ${args.join(' ')} ended with ${code}:\n${output.slice(-3000)}`));
    });
  });
}

async function createDatabase(target: Target, name: string): Promise<void> {
  const connection = await createConnection({ host: target.host, port: target.port, user: 'root' });
  await connection.query(`DROP DATABASE IF EXISTS ${name}`);
  await connection.query(`CREATE DATABASE ${name}`);
  await connection.end();
}

/** Creates and fills the tables, with INSERTs of some thousand rows each. */
export async function prepare(target: Target, load: Load): Promise<void> {
  await createDatabase(target, load.database ?? DATABASE);
  await capture('sysbench', ['oltp_read_write', ...commonArguments(target, load), 'prepare']);
}

/** Collects the statistics that a server would otherwise collect in the background, during the first measurements. */
export async function analyze({ host, port }: Target): Promise<void> {
  const connection = await createConnection({ host, port, user: 'root' });
  await connection.query(`ANALYZE TABLE ${DATABASE}.sbtest1`);
  await connection.end();
}

function figure(output: string, pattern: RegExp, what: string): number {
  const match = pattern.exec(output);
  if (match?.[1] === undefined) throw new Error(`sysbench's report has no ${what}:\n${output.slice(-2000)}`);
  return Number(match[1]);
}

/** The report has only one percentile, so the median comes from its histogram. */
function medianIn(output: string): number {
  const buckets = [...output.matchAll(/^ *([\d.]+) \|[* ]*(\d+)$/gm)].map(
    ([, ms, n]) => [Number(ms), Number(n)] as const,
  );
  let left = buckets.reduce((sum, [, count]) => sum + count, 0) / 2;
  for (const [ms, count] of buckets) {
    left -= count;
    if (left <= 0) return ms;
  }
  return Number.NaN;
}

/** Prepares a script for another run. `bulk_insert` always starts at the first id and needs empty tables. */
export async function reset(script: string, target: Target, load: Load): Promise<void> {
  if (script !== BULK_SCRIPT) return;
  await createDatabase(target, BULK_DATABASE);
  await capture('sysbench', [script, ...commonArguments(target, load, BULK_DATABASE), 'prepare']);
}

export async function run(script: string, target: Target, load: Load): Promise<Report> {
  const database = script === BULK_SCRIPT ? BULK_DATABASE : undefined;
  const args = commonArguments(target, load, database);
  const output = await capture('sysbench', [script, ...args, '--histogram=on', 'run']);
  return {
    transactions: figure(output, /transactions:\s+(\d+)/, 'transactions'),
    transactionsPerSecond: figure(output, /transactions:\s+\d+\s+\(([\d.]+) per sec/, 'transactions'),
    queriesPerSecond: figure(output, /queries:\s+\d+\s+\(([\d.]+) per sec/, 'queries'),
    p50Ms: medianIn(output),
    p99Ms: figure(output, /99th percentile:\s+([\d.]+)/, '99th percentile'),
    ignoredErrors: figure(output, /ignored errors:\s+(\d+)/, 'ignored errors'),
    reconnects: figure(output, /reconnects:\s+(\d+)/, 'reconnects'),
  };
}
