/**
 * `npm run bench -- tpch [--json] [--scale 0.1] [--rounds 3] [--only 3,17] [--limit 60] [--peer mysql://root@host:port | duckdb]
 *                        [--columns] [--rows-too] [--threads 1] [--server mysql://root@host:port] [--keep]`
 *
 * Runs the 22 TPC-H queries on Shoal and on MySQL or DuckDB, interleaved, and checks that the results match. The main
 * result is the geometric mean of the ratios. `--columns` (implied with DuckDB) makes Shoal read only columnar
 * replicas. With `--rows-too`, each query also runs once on the row store; that run is compared but is not part of the
 * mean. `--server` measures a Shoal that is already running, and `--keep` reuses the data on the servers. A query is
 * ended after `--limit` seconds.
 */

import { parseArgs } from 'node:util';
import type { Connection } from 'mysql2/promise';
import { startServer } from '../../test/support/server-process.ts';
import { listenerOn } from '../oltp/cpu-time.ts';
import { openPeer } from '../oltp/peer.ts';
import { geometricMean, median } from '../oltp/side-by-side.ts';
import type { Target } from '../oltp/sysbench.ts';
import { comparable, isSame } from './answers.ts';
import { sizesOf } from './generate.ts';
import { connect, copyAsColumns, DATABASE, load, readFrom } from './load.ts';
import { QUERIES, queryAt } from './queries.ts';
import { type Measured, openDuckDb, type Side, serverSide } from './sides.ts';

interface Line {
  readonly query: number;
  readonly ratio: number;
  /** The ratio of the first round alone. */
  readonly firstRatio: number;
  readonly cpuRatio: number | undefined;
  readonly shoalMs: number;
  readonly peerMs: number;
  readonly isSame: boolean;
  readonly failure: string | undefined;
}

async function compare(query: number, shoal: Side, peer: Side, rounds: number, scale: number): Promise<Line> {
  const sql = queryAt(query, scale);
  const pairs: (readonly [Measured, Measured])[] = [];
  for (let round = 0; round < rounds; round++) {
    const own = await shoal.ask(sql);
    pairs.push([own, await peer.ask(sql)]);
    if (own.failure !== undefined) break;
  }
  const cpu = pairs.map(([own, other]) => (own.cpuMs ?? Number.NaN) / Math.max(1, other.cpuMs ?? Number.NaN));
  const [first] = pairs;
  if (first === undefined) throw new Error('--rounds has to be 1 at least');
  const ownAnswer = await comparable(query, sql, shoal, first[0]);
  const otherAnswer = await comparable(query, sql, peer, first[1]);
  return {
    query,
    ratio: median(pairs.map(([own, other]) => own.ms / other.ms)),
    firstRatio: first[0].ms / first[1].ms,
    cpuRatio: cpu.some(Number.isNaN) ? undefined : median(cpu),
    shoalMs: median(pairs.map(([own]) => own.ms)),
    peerMs: median(pairs.map(([, other]) => other.ms)),
    isSame: isSame(query, ownAnswer, otherAnswer),
    failure: ownAnswer.failure ?? pairs.at(-1)?.[0].failure,
  };
}

function describe({ query, ratio, cpuRatio, shoalMs, peerMs, isSame: same, failure }: Line, peer: string): string {
  const cpu = cpuRatio === undefined ? '' : `  CPU ${cpuRatio.toFixed(2)}×`;
  const answer = failure ?? (same ? '' : 'ANOTHER ANSWER');
  const times = `Shoal ${shoalMs.toFixed(0)} ms, ${peer} ${peerMs.toFixed(0)} ms`;
  return `Q${String(query).padEnd(3)} ${ratio.toFixed(2).padStart(7)}×${cpu}  ${times}  ${answer}`.trimEnd();
}

export async function runTpch(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      scale: { type: 'string', default: '0.1' },
      rounds: { type: 'string', default: '3' },
      only: { type: 'string' },
      limit: { type: 'string', default: '60' },
      peer: { type: 'string' },
      server: { type: 'string' },
      threads: { type: 'string', default: '1' },
      keep: { type: 'boolean', default: false },
      columns: { type: 'boolean', default: false },
      'rows-too': { type: 'boolean', default: false },
    },
  });
  const scale = Number(flags.scale);
  const wanted =
    flags.only === undefined ? Array.from({ length: QUERIES }, (_, i) => i + 1) : flags.only.split(',').map(Number);
  const isDuckDb = flags.peer === 'duckdb';
  const peer = isDuckDb ? undefined : await openPeer(flags.peer);
  const peerName = isDuckDb ? 'DuckDB' : 'MySQL';
  const server =
    flags.server === undefined
      ? await startServer({ environment: { SHOAL_COLUMNAR_THREADS: flags.threads } })
      : undefined;
  const url = new URL(flags.server ?? `mysql://root@${server?.host}:${server?.sqlPort}`);
  const port = Number(url.port);
  const shoal: Target = { name: 'Shoal', host: url.hostname, port, pid: server?.child.pid ?? listenerOn(port) };
  const rival: Target | undefined = peer && { ...peer, pid: peer.pid ?? listenerOn(peer.port) };
  const open = async (target: Target): Promise<Connection> => {
    if (!flags.keep) await load(target, scale);
    const connection = await connect(target, DATABASE);
    await connection.query(`SET SESSION max_execution_time = ${Number(flags.limit) * 1000}`);
    return connection;
  };
  const lines: Line[] = [];
  const linesOfRows: Line[] = [];
  try {
    const connection = await open(shoal);
    if (flags.columns || isDuckDb) await copyAsColumns(connection);
    const own = serverSide(connection, shoal);
    const other =
      rival === undefined
        ? await openDuckDb(sizesOf(scale), Number(flags.threads))
        : serverSide(await open(rival), rival);
    const compareAll = async (rounds: number, into: Line[]): Promise<void> => {
      for (const query of wanted) {
        const line = await compare(query, own, other, rounds, scale);
        into.push(line);
        if (!flags.json) console.log(describe(line, peerName));
      }
    };
    await compareAll(Number(flags.rounds), lines);
    if (flags['rows-too']) {
      if (!flags.json) console.log('from rows:');
      await readFrom(connection, 'rows');
      await compareAll(1, linesOfRows);
    }
    await Promise.all([own.close(), other.close()]);
  } finally {
    await server?.stop();
    await peer?.close();
  }
  const ratio = geometricMean(lines.map((line) => line.ratio));
  const cpuRatio = geometricMean(lines.flatMap((line) => line.cpuRatio ?? []));
  const firstRatio = geometricMean(lines.map((line) => line.firstRatio));
  if (flags.json) console.log(JSON.stringify({ scale, ratio, firstRatio, cpuRatio, lines, linesOfRows }));
  else
    console.log(
      `scale ${scale}: ${ratio.toFixed(2)} times ${peerName}'s time (${firstRatio.toFixed(2)} in the first round), ${cpuRatio.toFixed(2)} times its CPU`,
    );
  return [...lines, ...linesOfRows].every((line) => line.isSame) ? 0 : 1;
}
