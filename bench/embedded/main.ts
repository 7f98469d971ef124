/**
 * `npm run bench -- embedded [--rounds N] [--json]`: compares embedded Shoal with PGlite, which it downloads. Each
 * measurement runs in its own process, the two databases alternate, and the median of the rounds is reported.
 */

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs, promisify } from 'node:util';
import type { DatabaseName } from './databases.ts';
import type { Figures } from './probe.ts';

const run = promisify(execFile);
const PEER = '@electric-sql/pglite@0.6.3';
const PROBE = join(import.meta.dirname, 'probe.js');
const WORKERS = 4;
const TESTS = 500;
/** PGlite takes seconds to copy a database, so its total time is extrapolated from two smaller suites. */
const PEER_TESTS = [4, 12] as const;

interface Measurement {
  readonly task: string;
  readonly what: string;
  /** The number of operations per process. The peer may run fewer. */
  readonly count: number;
  readonly peerCount?: number;
}

const MEASUREMENTS: readonly Measurement[] = [
  { task: 'start', what: 'import to the first answer', count: 1 },
  { task: 'copies', what: 'a copy of 20 tables, opened and asked', count: 50, peerCount: 4 },
  { task: 'inserts', what: 'the first 1,000 inserts of a process', count: 1000 },
  { task: 'later-inserts', what: '1,000 inserts later', count: 1000 },
  { task: 'selects', what: 'the first 1,000 point selects', count: 1000 },
  { task: 'later-selects', what: '1,000 point selects later', count: 1000 },
];

export async function fetchPeer(): Promise<string> {
  const directory = join(tmpdir(), `shoal-bench-${PEER.replace(/\W+/g, '-')}`);
  if (existsSync(join(directory, 'node_modules'))) return directory;
  await mkdir(directory, { recursive: true });
  await writeFile(join(directory, 'package.json'), '{ "private": true }');
  await run('npm', ['install', '--no-audit', '--no-fund', '--ignore-scripts', PEER], { cwd: directory });
  return directory;
}

async function probe(database: DatabaseName, task: string, count: number, packages: string): Promise<Figures> {
  const { stdout } = await run(process.execPath, [PROBE, database, task, String(count), packages]);
  return JSON.parse(stdout) as Figures;
}

function median(figures: readonly Figures[]): Figures {
  const middle = (values: readonly number[]): number => [...values].sort((a, b) => a - b)[values.length >> 1] ?? 0;
  return {
    cpuMs: middle(figures.map(({ cpuMs }) => cpuMs)),
    wallMs: middle(figures.map(({ wallMs }) => wallMs)),
    megabytes: middle(figures.map(({ megabytes = 0 }) => megabytes)),
  };
}

/** Runs all tests in four processes. Wall time runs from the first start to the last exit. */
async function suite(database: DatabaseName, tests: number, packages: string): Promise<Figures> {
  const startedMs = performance.now();
  const workers = Array.from({ length: WORKERS }, () => probe(database, 'tests', tests / WORKERS, packages));
  const cpuMs = (await Promise.all(workers)).reduce((sum, figures) => sum + figures.cpuMs, 0);
  return { cpuMs, wallMs: performance.now() - startedMs };
}

async function peerSuite(packages: string): Promise<Figures> {
  const [few, more] = PEER_TESTS;
  const short = await suite('pglite', few, packages);
  const long = await suite('pglite', more, packages);
  const scaled = (from: number, to: number): number => from + (Math.max(0, to - from) * (TESTS - few)) / (more - few);
  return { cpuMs: scaled(short.cpuMs, long.cpuMs), wallMs: scaled(short.wallMs, long.wallMs) };
}

interface Line {
  readonly what: string;
  readonly shoal: Figures;
  readonly pglite: Figures;
}

function print({ what, shoal, pglite }: Line): void {
  const text = ({ cpuMs, wallMs, megabytes = 0 }: Figures): string =>
    `${cpuMs.toFixed(0)} ms CPU, ${wallMs.toFixed(0)} ms${megabytes > 0 ? `, ${megabytes.toFixed(1)} MB` : ''}`;
  console.log(
    `${what}: ${text(shoal)}; PGlite ${text(pglite)}; ${(pglite.cpuMs / shoal.cpuMs).toFixed(1)} times the CPU`,
  );
}

export async function runEmbedded(argv: readonly string[]): Promise<number> {
  const options = { rounds: { type: 'string', default: '3' }, json: { type: 'boolean', default: false } } as const;
  const { values } = parseArgs({ args: [...argv], options });
  const packages = await fetchPeer();
  const lines: Line[] = [];
  const add = (line: Line): void => {
    lines.push(line);
    if (!values.json) print(line);
  };
  for (const { task, what, count, peerCount = count } of MEASUREMENTS) {
    const shoal: Figures[] = [];
    const pglite: Figures[] = [];
    for (let round = 0; round < Number(values.rounds); round++) {
      shoal.push(await probe('shoal', task, count, packages));
      pglite.push(await probe('pglite', task, peerCount, packages));
    }
    add({ what, shoal: median(shoal), pglite: median(pglite) });
  }
  const what = `${TESTS} tests over ${WORKERS} workers`;
  add({ what, shoal: await suite('shoal', TESTS, packages), pglite: await peerSuite(packages) });
  if (values.json) console.log(JSON.stringify(lines));
  return 0;
}
