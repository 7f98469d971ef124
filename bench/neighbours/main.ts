/**
 * `npm run bench -- neighbours [--json] [--rows 1000000] [--only update,delete] [--peer mysql://root@host:port] [--alone]`
 *
 * Noisy neighbour benchmark. Measures the latency of small requests while one connection runs a heavy workload, on
 * Shoal and then on MySQL (`--alone`: Shoal only). A workload that takes longer than `--seconds` is ended by KILL
 * QUERY. `--turns` also reports Shoal's longest event-loop iterations and the functions that ran in them.
 */

import { parseArgs } from 'node:util';
import { type Connection, createConnection } from 'mysql2/promise';
import { type Latencies, Probe, summarize } from '../../test/neighbours/probe.ts';
import { startServer } from '../../test/support/server-process.ts';
import { openPeer } from '../oltp/peer.ts';
import type { Target } from '../oltp/sysbench.ts';
import { takeTurns, watchTurns } from './turns.ts';
import { prepare, WORKS, type Work } from './works.ts';

interface Finding {
  readonly work: string;
  readonly seconds: number;
  /** The error, if any, and how long after KILL it occurred. */
  readonly ended: string;
  readonly failures: number;
  readonly all: Latencies;
  readonly select1: Latencies;
  readonly point: Latencies;
  readonly update: Latencies;
  readonly turns: readonly string[];
}

interface Options {
  readonly rows: number;
  readonly seconds: number;
  readonly works: readonly Work[];
  /** The process whose event-loop iterations are profiled. */
  readonly watched?: number | undefined;
}

async function connect({ host, port }: Target): Promise<Connection> {
  return createConnection({ host, port, user: 'root', multipleStatements: true, flags: ['+LOCAL_FILES'] });
}

/** Runs the workload for at most `seconds` and returns how it ended. */
async function runFor(target: Target, connection: Connection, work: Work, options: Options): Promise<string> {
  const killer = await connect(target);
  let killedAtMs = 0;
  const timer = setTimeout(() => {
    killedAtMs = performance.now();
    void killer.query(`KILL QUERY ${connection.threadId}`).catch(() => undefined);
  }, options.seconds * 1000);
  let ended = '';
  try {
    await work.run(connection, options.rows);
  } catch (error) {
    ended = `${(error as { code?: string }).code ?? error}`;
  }
  clearTimeout(timer);
  if (killedAtMs > 0) ended += ` ${(performance.now() - killedAtMs).toFixed(0)} ms after KILL`;
  await killer.end();
  return ended;
}

async function measure(target: Target, work: Work, options: Options): Promise<Finding> {
  const connection = await connect(target);
  await connection.query('USE neighbour');
  if (options.watched !== undefined) await takeTurns(options.watched);
  const probe = await Probe.start(target);
  const startedAtMs = performance.now();
  const ended = await runFor(target, connection, work, options);
  const seconds = (performance.now() - startedAtMs) / 1000;
  const { latencies, failures } = await probe.stop();
  const turns = options.watched === undefined ? [] : await takeTurns(options.watched);
  await connection.end();
  await work.cleanUp?.();
  const [select1, point, update] = latencies.map(summarize) as [Latencies, Latencies, Latencies];
  return { work: work.name, seconds, ended, failures, all: summarize(latencies.flat()), select1, point, update, turns };
}

async function measureAll(target: Target, options: Options, report: (finding: Finding) => void): Promise<Finding[]> {
  const setup = await connect(target);
  await prepare(setup, options.rows);
  await setup.end();
  const findings: Finding[] = [];
  for (const work of options.works) {
    const finding = await measure(target, work, options);
    report(finding);
    findings.push(finding);
  }
  return findings;
}

const HEADER = 'server  work           seconds |    p50    p99    max | p99: SELECT 1, point, update';

function describe(name: string, finding: Finding): string {
  const ms = (value: number): string => value.toFixed(1).padStart(6);
  const { all, select1, point, update, failures } = finding;
  const figures = `${ms(all.p50)} ${ms(all.p99)} ${ms(all.max)} | ${ms(select1.p99)} ${ms(point.p99)} ${ms(update.p99)}`;
  const failed = failures === 0 ? '' : ` ${failures} requests failed`;
  const line = `${name.padEnd(7)} ${finding.work.padEnd(14)} ${finding.seconds.toFixed(1).padStart(7)} | ${figures}`;
  return [`${line}  ${finding.ended}${failed}`, ...finding.turns.map((turn) => `        ${turn}`)].join('\n');
}

export async function runNeighbours(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      rows: { type: 'string', default: '1000000' },
      seconds: { type: 'string', default: '60' },
      only: { type: 'string' },
      peer: { type: 'string' },
      alone: { type: 'boolean', default: false },
      turns: { type: 'boolean', default: false },
    },
  });
  const only = flags.only?.split(',');
  const works = WORKS.filter(({ name }) => only === undefined || only.includes(name));
  const options: Options = { rows: Number(flags.rows), seconds: Number(flags.seconds), works };
  const report = (name: string) => (finding: Finding) => {
    if (!flags.json) console.log(describe(name, finding));
  };
  if (!flags.json) console.log(HEADER);
  const peer = flags.alone ? undefined : await openPeer(flags.peer);
  try {
    const server = await startServer(flags.turns ? { nodeArguments: watchTurns() } : {});
    const { host, sqlPort: port, child } = server;
    let own: readonly Finding[];
    try {
      const watched = flags.turns ? child.pid : undefined;
      own = await measureAll({ name: 'Shoal', host, port, pid: child.pid }, { ...options, watched }, report('Shoal'));
    } finally {
      await server.stop();
    }
    const other = peer === undefined ? [] : await measureAll(peer, options, report('MySQL'));
    if (flags.json) console.log(JSON.stringify({ rows: options.rows, shoal: own, peer: other }));
  } finally {
    await peer?.close();
  }
  return 0;
}
