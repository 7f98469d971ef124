/**
 * `npm run bench -- tpcds | events | reports | later-reports [--json] [--scale 1] [--rounds 3] [--round-ms 150]
 *     [--limit 60] [--threads 1] [--memory-mb 0] [--data-dir DIR] [--server mysql://root@host:port] [--explain]
 *     [--peer duckdb | one-thread | rows] [--only 3,17]`
 *
 * Runs a workload's queries on Shoal's columnar replicas and on DuckDB, interleaved, and checks that the answers match.
 * The main result is the geometric mean of the ratios of the median times. `--memory-mb` is the replicas' memory quota.
 * `--data-dir` keeps both systems' data for the next run, and `--server` measures a Shoal that is already running.
 * `--explain` prints EXPLAIN ANALYZE after each query. A query is ended after `--limit` seconds. `--peer
 * one-thread` compares Shoal with itself on one thread, which gives the gain from `--threads`, and `--peer rows`
 * with itself without replicas. A round repeats a query for `--round-ms`, because CPU time is counted in steps of 10 ms.
 */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { geometricMean } from '../oltp/side-by-side.ts';
import { type Line, measure } from './measure.ts';
import type { Workload } from './workload.ts';

const PEERS: Readonly<Record<string, { readonly name: string; readonly restriction?: string }>> = {
  duckdb: { name: 'DuckDB' },
  'one-thread': { name: 'one thread', restriction: 'tidb_max_tiflash_threads = 1' },
  rows: { name: 'the row store', restriction: "tidb_isolation_read_engines = 'tikv'" },
};

function describe({ query, ratio, cpuRatio, firstMs, shoalMs, peerMs, verdict, failure }: Line, peer: string): string {
  const times = `Shoal ${shoalMs.toFixed(1)} ms (first ${firstMs.toFixed(0)}), ${peer} ${peerMs.toFixed(1)} ms`;
  const answer = failure ?? { same: '', reordered: 'in another order', different: 'ANOTHER ANSWER' }[verdict];
  return `Q${query.padEnd(3)} ${ratio.toFixed(2).padStart(7)}×  CPU ${cpuRatio.toFixed(2)}×  ${times}  ${answer}`.trimEnd();
}

export async function runAnalytics(workload: Workload, argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      scale: { type: 'string', default: '1' },
      rounds: { type: 'string', default: '3' },
      'round-ms': { type: 'string', default: '150' },
      only: { type: 'string' },
      limit: { type: 'string', default: '60' },
      threads: { type: 'string', default: '1' },
      'memory-mb': { type: 'string', default: '0' },
      'data-dir': { type: 'string' },
      server: { type: 'string' },
      peer: { type: 'string', default: 'duckdb' },
      explain: { type: 'boolean', default: false },
    },
  });
  const { name: peer, restriction } = PEERS[flags.peer] ?? {};
  if (peer === undefined) throw new Error('--peer must be duckdb, one-thread or rows');
  const directory = flags['data-dir'] ?? mkdtempSync(join(tmpdir(), 'shoal-analytics-'));
  const { lines, ...sizes } = await measure(workload, {
    ...{ scale: Number(flags.scale), rounds: Number(flags.rounds), limitSeconds: Number(flags.limit) },
    ...{ threads: Number(flags.threads), memoryMb: Number(flags['memory-mb']) },
    ...{ directory, server: flags.server, only: flags.only?.split(',') },
    roundMs: Number(flags['round-ms']),
    peerRestriction: restriction,
    onLine: async (line, explain) => {
      if (!flags.json) console.log(describe(line, peer));
      if (flags.explain) console.log(await explain());
    },
  }).finally(() => {
    if (flags['data-dir'] === undefined) rmSync(directory, { recursive: true });
  });
  const ratio = geometricMean(lines.map((line) => line.ratio));
  const cpuRatio = geometricMean(lines.map((line) => line.cpuRatio));
  const slow = lines.filter((line) => line.ratio > 5).map(({ query }) => `Q${query}`);
  const wrong = lines.filter(({ verdict }) => verdict === 'different').length;
  if (flags.json) console.log(JSON.stringify({ ratio, cpuRatio, ...sizes, lines }));
  else {
    console.log(`${ratio.toFixed(2)} times ${peer}'s time; above 5 times: ${slow.join(' ') || 'none'}`);
    console.log(`${cpuRatio.toFixed(2)} times ${peer}'s CPU time`);
    console.log(`on disk: Shoal ${sizes.shoalMb.toFixed(0)} MB, DuckDB ${sizes.peerMb.toFixed(0)} MB`);
    console.log(`${lines.length - wrong} passed, ${wrong} failed`);
  }
  return wrong === 0 ? 0 : 1;
}
