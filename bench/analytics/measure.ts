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

/** The queries of TPC-DS quote names with double quotes, and concatenate with `||`. */
const SQL_MODE = 'ANSI_QUOTES,PIPES_AS_CONCAT,IGNORE_SPACE,STRICT_TRANS_TABLES';
const MEGABYTE = 2 ** 20;

export interface Line {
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

async function oneThreadSide(target: Target, { database }: Workload, settingsSql: string): Promise<Side> {
  const connection = await connect(target, database);
  await connection.query(`${settingsSql}, tidb_max_tiflash_threads = 1`);
  await readFrom(connection, 'columns');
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
  /** Makes the peer Shoal itself on one thread, instead of DuckDB. */
  readonly isPeerOneThread?: boolean | undefined;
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
  const { directory, threads, memoryMb } = settings;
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
    if ((await tablesIn(duckDb)).length === 0) await workload.generate(duckDb, settings.scale);
    await duckDb.query('CHECKPOINT');
    if (!existsSync(loaded)) await copyTables(duckDb, workload, connection);
    writeFileSync(loaded, '');
    await connection.query(`USE ${workload.database}`);
    await copyAsColumns(connection, await tablesIn(duckDb));
    const settingsSql = `SET sql_mode = '${SQL_MODE}', max_execution_time = ${settings.limitSeconds * 1000}`;
    await connection.query(settingsSql);
    const shoal = serverSide(connection, target);
    const oneThread =
      settings.isPeerOneThread === true ? await oneThreadSide(target, workload, settingsSql) : undefined;
    const peer = oneThread ?? duckDbSide(duckDb);
    const lines: Line[] = [];
    for (const query of await workload.queries(duckDb)) {
      if (settings.only?.includes(query.name) === false) continue;
      const line = await compare(
        oneThread ? { ...query, forDuckDb: query.forShoal } : query,
        shoal,
        peer,
        settings.rounds,
      );
      lines.push(line);
      await settings.onLine?.(line, async () => (await shoal.ask(`EXPLAIN ANALYZE ${query.forShoal}`)).rows.join('\n'));
    }
    await Promise.all([shoal.close(), oneThread?.close()]);
    return { lines, shoalMb: megabytesIn(join(dataDirectory, 'columnar')), peerMb: megabytesIn(duckDbFile) };
  } finally {
    await server?.stop();
    duckDb.close();
  }
}
