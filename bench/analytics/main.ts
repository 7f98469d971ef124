/**
 * `npm run bench -- tpcds | events [--json] [--scale 1] [--rounds 3] [--only 3,17] [--limit 60] [--threads 1]
 *                                  [--memory-mb 0] [--data-dir DIR] [--server mysql://root@host:port] [--explain]`
 *
 * Runs a workload's queries on Shoal's columnar replicas and on DuckDB, interleaved, and checks that the answers match.
 * The main result is the geometric mean of the ratios of the median times. `--memory-mb` is the replicas' memory quota.
 * `--data-dir` keeps both systems' data for the next run, and `--server` measures a Shoal that is already running.
 * `--explain` prints EXPLAIN ANALYZE after each query. A query is ended after `--limit` seconds.
 */

import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { startServer } from '../../test/support/server-process.ts';
import { listenerOn } from '../oltp/cpu-time.ts';
import { geometricMean, median } from '../oltp/side-by-side.ts';
import type { Target } from '../oltp/sysbench.ts';
import { connect, copyAsColumns } from '../tpch/load.ts';
import { duckDbSide, type Measured, type Side, serverSide } from '../tpch/sides.ts';
import { type Verdict, verdictOn } from './answers.ts';
import { DuckDb } from './duckdb.ts';
import { copyTables, tablesIn } from './load.ts';
import type { Query, Workload } from './workload.ts';

/** The queries of TPC-DS quote names with double quotes, and concatenate with `||`. */
const SQL_MODE = 'ANSI_QUOTES,PIPES_AS_CONCAT,IGNORE_SPACE,STRICT_TRANS_TABLES';
const MEGABYTE = 2 ** 20;

interface Line {
  readonly query: string;
  readonly ratio: number;
  readonly firstMs: number;
  readonly shoalMs: number;
  readonly peerMs: number;
  readonly verdict: Verdict;
  readonly failure: string | undefined;
}

async function compare(query: Query, shoal: Side, peer: Side, rounds: number): Promise<Line> {
  const pairs: (readonly [Measured, Measured])[] = [];
  do pairs.push([await shoal.ask(query.forShoal), await peer.ask(query.forDuckDb)]);
  while (pairs.length < rounds && pairs.at(-1)![0].failure === undefined);
  const last = pairs.at(-1)!;
  const [shoalMs, peerMs] = [median(pairs.map(([own]) => own.ms)), median(pairs.map(([, other]) => other.ms))];
  return {
    ...{ query: query.name, ratio: shoalMs / peerMs, firstMs: pairs[0]![0].ms, shoalMs, peerMs },
    verdict: await verdictOn(query, [shoal, peer], last),
    failure: last[0].failure ?? last[1].failure,
  };
}

function describe({ query, ratio, firstMs, shoalMs, peerMs, verdict, failure }: Line): string {
  const times = `Shoal ${shoalMs.toFixed(0)} ms (first ${firstMs.toFixed(0)}), DuckDB ${peerMs.toFixed(0)} ms`;
  const answer = failure ?? { same: '', reordered: 'in another order', different: 'ANOTHER ANSWER' }[verdict];
  return `Q${query.padEnd(3)} ${ratio.toFixed(2).padStart(7)}×  ${times}  ${answer}`.trimEnd();
}

function megabytesIn(path: string): number {
  const status = statSync(path, { throwIfNoEntry: false });
  if (status?.isDirectory() !== true) return (status?.size ?? 0) / MEGABYTE;
  return readdirSync(path).reduce((sum, name) => sum + megabytesIn(join(path, name)), 0);
}

export async function runAnalytics(workload: Workload, argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      scale: { type: 'string', default: '1' },
      rounds: { type: 'string', default: '3' },
      only: { type: 'string' },
      limit: { type: 'string', default: '60' },
      threads: { type: 'string', default: '1' },
      'memory-mb': { type: 'string', default: '0' },
      'data-dir': { type: 'string' },
      server: { type: 'string' },
      explain: { type: 'boolean', default: false },
    },
  });
  const directory = flags['data-dir'] ?? mkdtempSync(join(tmpdir(), 'shoal-analytics-'));
  const [dataDirectory, duckDbFile, loaded] = ['shoal', 'peer.duckdb', 'loaded'].map((name) =>
    join(directory, name),
  ) as [string, string, string];
  mkdirSync(dataDirectory, { recursive: true });
  const duckDb = await DuckDb.open(duckDbFile, Number(flags.threads));
  const environment = { SHOAL_COLUMNAR_MEMORY_MB: flags['memory-mb'], SHOAL_COLUMNAR_THREADS: flags.threads };
  const server = flags.server === undefined ? await startServer({ dataDirectory, environment }) : undefined;
  const lines: Line[] = [];
  const sizes = { shoalMb: 0, peerMb: 0 };
  try {
    const { hostname: host, port } = new URL(flags.server ?? server!.url);
    const target: Target = { name: 'Shoal', host, port: Number(port), pid: listenerOn(Number(port)) };
    const connection = await connect(target);
    if ((await tablesIn(duckDb)).length === 0) await workload.generate(duckDb, Number(flags.scale));
    await duckDb.query('CHECKPOINT');
    if (!existsSync(loaded)) await copyTables(duckDb, workload, connection);
    writeFileSync(loaded, '');
    await connection.query(`USE ${workload.database}`);
    await copyAsColumns(connection, await tablesIn(duckDb));
    await connection.query(`SET sql_mode = '${SQL_MODE}', max_execution_time = ${Number(flags.limit) * 1000}`);
    const [shoal, peer] = [serverSide(connection, target), duckDbSide(duckDb)];
    for (const query of await workload.queries(duckDb)) {
      if (flags.only?.split(',').includes(query.name) === false) continue;
      lines.push(await compare(query, shoal, peer, Number(flags.rounds)));
      if (!flags.json) console.log(describe(lines.at(-1)!));
      if (flags.explain) console.log((await shoal.ask(`EXPLAIN ANALYZE ${query.forShoal}`)).rows.join('\n'));
    }
    await shoal.close();
    Object.assign(sizes, { shoalMb: megabytesIn(join(dataDirectory, 'columnar')), peerMb: megabytesIn(duckDbFile) });
  } finally {
    await server?.stop();
    duckDb.close();
    if (flags['data-dir'] === undefined) rmSync(directory, { recursive: true });
  }
  const ratio = geometricMean(lines.map((line) => line.ratio));
  const slow = lines.filter((line) => line.ratio > 5).map(({ query }) => `Q${query}`);
  const wrong = lines.filter(({ verdict }) => verdict === 'different').length;
  if (flags.json) console.log(JSON.stringify({ ratio, ...sizes, lines }));
  else {
    console.log(`${ratio.toFixed(2)} times DuckDB's time; above 5 times: ${slow.join(' ') || 'none'}`);
    console.log(`on disk: Shoal ${sizes.shoalMb.toFixed(0)} MB, DuckDB ${sizes.peerMb.toFixed(0)} MB`);
    console.log(`${lines.length - wrong} passed, ${wrong} failed`);
  }
  return wrong === 0 ? 0 : 1;
}
