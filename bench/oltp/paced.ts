/**
 * `npm run bench -- paced [--rate 50] [--seconds 40] [--rounds 3] [--rows 100000] [--warm-up 30] [--peer URL]`
 *
 * Measures latency far below saturation, which is how most servers run. sysbench starts `--rate` transactions of
 * oltp_read_write a second at random times, and counts the time in its queue.
 *
 * Each round restarts Shoal and measures its first ten seconds. It then runs both servers at full load for `--warm-up`
 * seconds, and measures each again as soon as it is at rest. The last lines give the medians of the rounds, and their
 * ratios to the warm peer.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { ResourceStack } from '../../base/index.ts';
import { summarize } from '../../test/neighbours/probe.ts';
import { startServer } from '../../test/support/server-process.ts';
import { cpuMicros } from './cpu-time.ts';
import { openPeer } from './peer.ts';
import { untilAtRest } from './rest.ts';
import { type Load, prepare, run, type Target } from './sysbench.ts';

const SCRIPT = 'oltp_read_write';
const THREADS = 8;
const FIRST_SECONDS = 10;
const PHASES = ['Shoal, first seconds', 'Shoal, warm', 'MySQL, warm'] as const;
type Phase = (typeof PHASES)[number];

/** Milliseconds for one transaction. */
type Figures = readonly [cpu: number, p50: number, p99: number];

async function measure(target: Target, load: Load): Promise<Figures> {
  const before = cpuMicros(target.pid) ?? Number.NaN;
  const { transactions, p50Ms, p99Ms } = await run(SCRIPT, target, load);
  return [((cpuMicros(target.pid) ?? Number.NaN) - before) / 1000 / transactions, p50Ms, p99Ms];
}

async function withShoal(dataDirectory: string, work: (shoal: Target) => Promise<void>): Promise<void> {
  const server = await startServer({ dataDirectory });
  try {
    await work({ name: 'Shoal', host: server.host, port: server.sqlPort, pid: server.child.pid });
  } finally {
    await server.stop();
  }
}

function printLine(label: string, cells: readonly (string | number)[]): void {
  const texts = cells.map((cell) => (typeof cell === 'number' ? cell.toFixed(1) : cell).padStart(10));
  console.log(`${label.padEnd(30)}${texts.join('')}`);
}

function printMedians(found: ReadonlyMap<Phase, readonly Figures[]>): void {
  const mediansOf = (phase: Phase): readonly number[] =>
    [0, 1, 2].map((column) => summarize(found.get(phase)!.map((figures) => figures[column]!)).p50);
  const baseline = mediansOf('MySQL, warm');
  for (const phase of PHASES) {
    const medians = mediansOf(phase);
    printLine(`Median: ${phase}`, [...medians, ...medians.map((median, column) => median / baseline[column]!)]);
  }
}

export async function runPaced(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      rate: { type: 'string', default: '50' },
      seconds: { type: 'string', default: '40' },
      rounds: { type: 'string', default: '3' },
      rows: { type: 'string', default: '100000' },
      'warm-up': { type: 'string', default: '30' },
      peer: { type: 'string' },
    },
  });
  const common = { threads: THREADS, tableSize: Number(flags.rows), preparedStatements: true, isUniform: true };
  const full: Load = { ...common, seconds: Number(flags['warm-up']) };
  const paced: Load = { ...common, seconds: Number(flags.seconds), rate: Number(flags.rate) };
  const found = new Map<Phase, Figures[]>(PHASES.map((phase) => [phase, []]));
  const record = async (phase: Phase, target: Target, load: Load): Promise<void> => {
    const figures = await measure(target, load);
    found.get(phase)!.push(figures);
    printLine(phase, figures);
  };
  const recordWarm = async (phase: Phase, target: Target): Promise<void> => {
    await run(SCRIPT, target, full);
    await untilAtRest(target.pid);
    await record(phase, target, paced);
  };
  const fill = async (target: Target): Promise<void> => {
    await prepare(target, full);
    await untilAtRest(target.pid);
  };

  const opened = new ResourceStack();
  try {
    const directory = opened.add(await mkdtemp(join(tmpdir(), 'shoal-paced-')), (it) => rm(it, { recursive: true }));
    const peer = opened.add(await openPeer(flags.peer));
    await fill(peer);
    await withShoal(directory, fill);
    printLine('', ['CPU ms', 'p50 ms', 'p99 ms', 'CPU ratio', 'p50 ratio', 'p99 ratio']);
    for (let round = 0; round < Number(flags.rounds); round++) {
      await withShoal(directory, async (shoal) => {
        await record('Shoal, first seconds', shoal, { ...paced, seconds: FIRST_SECONDS });
        await recordWarm('Shoal, warm', shoal);
      });
      await recordWarm('MySQL, warm', peer);
    }
    printMedians(found);
  } finally {
    await opened.close();
  }
  return 0;
}
