/** Runs a workload's queries on Shoal and on DuckDB, interleaved, and compares their times and answers. */

import { existsSync, mkdirSync, readdirSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { startServer } from '../../test/support/server-process.ts';
import { listenerOn } from '../oltp/cpu-time.ts';
import { median } from '../oltp/side-by-side.ts';
import type { Target } from '../oltp/sysbench.ts';
import { connect, copyAsColumns, readFrom } from '../tpch/load.ts';
import { duckDbSide, type Measured, type Side, serverSide } from '../tpch/sides.ts';
import { type Verdict, verdictOn } from './answers.ts';
import { DuckDb } from './duckdb.ts';
import { copyTables, tablesIn } from './load.ts';
import type { Query, Workload } from './workload.ts';

const MEGABYTE = 2 ** 20;

export interface Line {
  readonly query: string;
  readonly ratio: number;
  readonly cpuRatio: number;
  readonly firstMs: number;
  readonly shoalMs: number;
  readonly peerMs: number;
  readonly verdict: Verdict;
  readonly failure: string | undefined;
}

/** Repeats a query for at least `minMs`, and returns its last answer with the mean of its times. */
async function repeated(side: Side, sql: string, minMs: number): Promise<Measured> {
  let [ms, cpuMs] = [0, 0];
  for (let runs = 1; ; runs++) {
    const answer = await side.ask(sql);
    ms += answer.ms;
    cpuMs += answer.cpuMs ?? Number.NaN;
    if (ms >= minMs || answer.failure !== undefined) return { ...answer, ms: ms / runs, cpuMs: cpuMs / runs };
  }
}

async function compare(query: Query, shoal: Side, peer: Side, { rounds, roundMs = 0 }: Settings): Promise<Line> {
  const first = [await shoal.ask(query.forShoal), await peer.ask(query.forDuckDb)] as const;
  const pairs = roundMs === 0 || first.some(({ failure }) => failure !== undefined) ? [first] : [];
  while (pairs.length < rounds && pairs.flat().every(({ failure }) => failure === undefined))
    pairs.push([await repeated(shoal, query.forShoal, roundMs), await repeated(peer, query.forDuckDb, roundMs)]);
  const last = pairs.at(-1)!;
  const medianOf = (side: 0 | 1, time: 'ms' | 'cpuMs'): number =>
    median(pairs.map((pair) => pair[side][time] ?? Number.NaN));
  const [shoalMs, peerMs] = [medianOf(0, 'ms'), medianOf(1, 'ms')];
  return {
    ...{ query: query.name, ratio: shoalMs / peerMs, firstMs: first[0].ms, shoalMs, peerMs },
    cpuRatio: medianOf(0, 'cpuMs') / medianOf(1, 'cpuMs'),
    verdict: await verdictOn(query, [shoal, peer], last),
    failure: last[0].failure ?? last[1].failure,
  };
}

/** `restriction` is an assignment of a system variable, which overrides the workload's settings. */
async function shoalSide(
  target: Target,
  workload: Workload,
  limitSeconds: number,
  restriction?: string,
): Promise<Side> {
  const connection = await connect(target, workload.database);
  await readFrom(connection, workload.choosesEngine === true ? 'either' : 'columns');
  for (const assignments of [`max_execution_time = ${limitSeconds * 1000}`, workload.sessionSettings, restriction])
    if (assignments !== undefined) await connection.query(`SET ${assignments}`);
  return serverSide(connection, target);
}

export function megabytesIn(path: string): number {
  const status = statSync(path, { throwIfNoEntry: false });
  if (status?.isDirectory() !== true) return (status?.size ?? 0) / MEGABYTE;
  return readdirSync(path).reduce((sum, name) => sum + megabytesIn(join(path, name)), 0);
}

export interface Settings {
  readonly scale: number;
  readonly rounds: number;
  readonly limitSeconds: number;
  readonly threads: number;
  /** If positive, each round repeats a query for this long, and a run before the first round warms it up. */
  readonly roundMs?: number;
  /** Makes the peer Shoal itself with this assignment of a system variable, instead of DuckDB. */
  readonly peerRestriction?: string | undefined;
  /** The memory quota of the replicas, or 0 for the default. */
  readonly memoryMb: number;
  /** Holds the data of both systems. Data that an earlier run has loaded is used again. */
  readonly directory: string;
  /** The URL of a running Shoal. Without it, one is started. */
  readonly server?: string | undefined;
  /** The names of the queries to run. Without it, all are run. */
  readonly only?: readonly string[] | undefined;
  /** Called after each query. `explain` returns its EXPLAIN ANALYZE. */
  onLine?(line: Line, explain: () => Promise<string>): Promise<void>;
}

export interface Measurement {
  readonly lines: readonly Line[];
  /** The sizes of the replicas' files, and of DuckDB's file. */
  readonly shoalMb: number;
  readonly peerMb: number;
}

export async function measure(workload: Workload, settings: Settings): Promise<Measurement> {
  const { directory, threads, memoryMb, limitSeconds, peerRestriction } = settings;
  const dataDirectory = join(directory, 'shoal');
  const duckDbFile = join(directory, 'peer.duckdb');
  const loaded = join(directory, 'loaded');
  mkdirSync(dataDirectory, { recursive: true });
  const duckDb = await DuckDb.open(duckDbFile, threads);
  const environment = { SHOAL_COLUMNAR_MEMORY_MB: String(memoryMb), SHOAL_COLUMNAR_THREADS: String(threads) };
  const server = settings.server === undefined ? await startServer({ dataDirectory, environment }) : undefined;
  try {
    const { hostname: host, port } = new URL(settings.server ?? server!.url);
    const target: Target = { name: 'Shoal', host, port: Number(port), pid: listenerOn(Number(port)) };
    const connection = await connect(target);
    if (workload.sessionSettings !== undefined) await connection.query(`SET ${workload.sessionSettings}`);
    if ((await tablesIn(duckDb)).length === 0) await workload.generate(duckDb, settings.scale);
    await duckDb.query('CHECKPOINT');
    if (!existsSync(loaded)) await copyTables(duckDb, workload, connection);
    writeFileSync(loaded, '');
    await connection.query(`USE ${workload.database}`);
    await copyAsColumns(connection, await tablesIn(duckDb));
    await connection.end();
    const shoal = await shoalSide(target, workload, limitSeconds);
    const restricted =
      peerRestriction === undefined ? undefined : await shoalSide(target, workload, limitSeconds, peerRestriction);
    const peer = restricted ?? duckDbSide(duckDb);
    const lines: Line[] = [];
    for (const query of await workload.queries(duckDb)) {
      if (settings.only?.includes(query.name) === false) continue;
      const line = await compare(restricted ? { ...query, forDuckDb: query.forShoal } : query, shoal, peer, settings);
      lines.push(line);
      await settings.onLine?.(line, async () => (await shoal.ask(`EXPLAIN ANALYZE ${query.forShoal}`)).rows.join('\n'));
    }
    await Promise.all([shoal.close(), restricted?.close()]);
    return { lines, shoalMb: megabytesIn(join(dataDirectory, 'columnar')), peerMb: megabytesIn(duckDbFile) };
  } finally {
    await server?.stop();
    duckDb.close();
  }
}
