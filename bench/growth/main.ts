/**
 * `npm run bench -- growth [--json] [--rows 100000,1000000,10000000] [--only count,group] [--heap MB]
 *                          [--peer mysql://root@host:port]`
 *
 * Measures how loading, scans, updates, index creation and recovery after kill -9 scale with the row count, compared
 * with MySQL. CPU time covers the server's threads and worker processes until the server is idle again. Memory is the
 * peak resident size during the step.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { type Connection, createConnection } from 'mysql2/promise';
import { type ServerProcess, startServer } from '../../test/support/server-process.ts';
import { cpuMicros, peakMb, resetPeak } from '../oltp/cpu-time.ts';
import { openPeer, type Peer } from '../oltp/peer.ts';
import { untilAtRest } from '../oltp/rest.ts';
import type { Target } from '../oltp/sysbench.ts';
import { STEPS, type Step } from './steps.ts';

const RESTART = 'kill -9, start';
const DATABASE = 'bench_growth';

interface Cost {
  /** The time until the response, and from then until the server is idle. */
  readonly seconds: number;
  readonly laterSeconds: number;
  readonly cpuSeconds: number | undefined;
  readonly peakMb: number | undefined;
}

interface Line {
  readonly rows: number;
  readonly step: string;
  readonly shoal: Cost | undefined;
  readonly peer: Cost | undefined;
}

function connect({ host, port }: Target): Promise<Connection> {
  return createConnection({ host, port, user: 'root', database: DATABASE });
}

async function costOf(target: Target, work: () => Promise<unknown>): Promise<Cost> {
  await untilAtRest(target.pid);
  resetPeak(target.pid);
  const before = cpuMicros(target.pid) ?? 0;
  const startedAt = performance.now();
  await work();
  const seconds = (performance.now() - startedAt) / 1000;
  const laterSeconds = await untilAtRest(target.pid);
  const after = cpuMicros(target.pid);
  return {
    seconds,
    laterSeconds,
    cpuSeconds: after === undefined ? undefined : (after - before) / 1e6,
    peakMb: peakMb(target.pid),
  };
}

async function runStep(step: Step, target: Target, rows: number): Promise<Cost | undefined> {
  const connection = await connect(target);
  try {
    return await costOf(target, () => step.run(connection, rows));
  } catch (error) {
    console.error(`${target.name}, ${step.name}: ${error instanceof Error ? error.message : error}`);
    return undefined;
  } finally {
    connection.destroy();
  }
}

/** Measures the time from process start to the response to the first read. */
async function startCost(start: () => Promise<Target>): Promise<{ readonly target: Target; readonly cost: Cost }> {
  const startedAt = performance.now();
  const target = await start();
  const connection = await connect(target);
  await connection.query('SELECT * FROM growth LIMIT 1');
  const seconds = (performance.now() - startedAt) / 1000;
  connection.destroy();
  const laterSeconds = await untilAtRest(target.pid);
  const cpu = cpuMicros(target.pid);
  const cpuSeconds = cpu === undefined ? undefined : cpu / 1e6;
  return { target, cost: { seconds, laterSeconds, cpuSeconds, peakMb: peakMb(target.pid) } };
}

function describe(cost: Cost | undefined): string {
  if (cost === undefined) return '–'.padEnd(46);
  const cpu = cost.cpuSeconds === undefined ? '' : `, CPU ${cost.cpuSeconds.toFixed(2)} s`;
  const memory = cost.peakMb === undefined ? '' : `, ${cost.peakMb.toFixed(0)} MB`;
  return `${cost.seconds.toFixed(2)} + ${cost.laterSeconds.toFixed(1)} s${cpu}${memory}`.padEnd(46);
}

function print({ rows, step, shoal, peer }: Line): void {
  const ratio = shoal === undefined || peer === undefined ? '–' : `${(shoal.seconds / peer.seconds).toFixed(1)}×`;
  const label = `${rows.toLocaleString('en')} ${step}`.padEnd(26);
  console.log(`${label} ${ratio.padStart(7)}  Shoal ${describe(shoal)} MySQL ${describe(peer)}`);
}

class Growth {
  readonly #dataDirectory: string;
  readonly #nodeArguments: readonly string[];
  readonly #peer: Peer;
  #server: ServerProcess;
  #peerTarget: Target;

  private constructor(dataDirectory: string, nodeArguments: readonly string[], server: ServerProcess, peer: Peer) {
    this.#dataDirectory = dataDirectory;
    this.#nodeArguments = nodeArguments;
    this.#server = server;
    this.#peer = peer;
    this.#peerTarget = peer;
  }

  static async open(heapMb: string | undefined, url: string | undefined): Promise<Growth> {
    const nodeArguments = heapMb === undefined ? [] : [`--max-old-space-size=${heapMb}`];
    const dataDirectory = await mkdtemp(join(tmpdir(), 'shoal-growth-'));
    const peer = await openPeer(url);
    return new Growth(dataDirectory, nodeArguments, await startServer({ dataDirectory, nodeArguments }), peer);
  }

  get #shoal(): Target {
    const { host, sqlPort, child } = this.#server;
    return { name: 'Shoal', host, port: sqlPort, pid: child.pid };
  }

  async createDatabases(): Promise<void> {
    for (const { host, port } of [this.#shoal, this.#peerTarget]) {
      const connection = await createConnection({ host, port, user: 'root' });
      await connection.query(`DROP DATABASE IF EXISTS ${DATABASE}`);
      await connection.query(`CREATE DATABASE ${DATABASE}`);
      await connection.end();
    }
  }

  async step(step: Step, rows: number): Promise<Line> {
    const shoal = await runStep(step, this.#shoal, rows);
    const peer = await runStep(step, this.#peerTarget, rows);
    return { rows, step: step.name, shoal, peer };
  }

  async restart(rows: number): Promise<Line> {
    await this.#server.kill();
    const shoal = await startCost(async () => {
      this.#server = await startServer({ dataDirectory: this.#dataDirectory, nodeArguments: this.#nodeArguments });
      return this.#shoal;
    });
    const { restart } = this.#peer;
    const peer = restart === undefined ? undefined : await startCost(restart);
    if (peer !== undefined) this.#peerTarget = peer.target;
    return { rows, step: RESTART, shoal: shoal.cost, peer: peer?.cost };
  }

  async close(): Promise<void> {
    await this.#server.stop();
    await rm(this.#dataDirectory, { recursive: true, force: true });
    await this.#peer.close();
  }
}

export async function runGrowth(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      rows: { type: 'string', default: '100000,1000000,10000000' },
      only: { type: 'string' },
      heap: { type: 'string' },
      peer: { type: 'string' },
    },
  });
  const only = flags.only?.split(',');
  const isWanted = (name: string): boolean => only === undefined || name === 'load' || only.includes(name);
  const growth = await Growth.open(flags.heap, flags.peer);
  const lines: Line[] = [];
  const add = (line: Line): void => {
    lines.push(line);
    if (!flags.json) print(line);
  };
  try {
    await growth.createDatabases();
    for (const rows of flags.rows.split(',').map(Number)) {
      for (const step of STEPS) if (isWanted(step.name)) add(await growth.step(step, rows));
      if (isWanted('start')) add(await growth.restart(rows));
    }
  } finally {
    await growth.close();
  }
  if (flags.json) console.log(JSON.stringify({ lines }));
  return 0;
}
