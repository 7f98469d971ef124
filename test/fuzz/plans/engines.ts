/**
 * Tests the choice between the row store and columnar replicas. Each query runs as the optimizer chooses and, unless that
 * is cheap, on the other engine. The results must match, and the chosen plan must not do far more work than the other.
 */

import { copyAllTables } from '../../sql/support/columns.ts';
import { repeatLine } from '../../support/random-run.ts';
import { type Answer, decoded, differences, type Server } from '../answers.ts';
import { Choices } from '../choices.ts';
import { DATABASE, type PlanRun, prepare, succeed, TIMED_OUT } from './compare.ts';
import { Statements } from './statements.ts';

/** A chosen plan with more than this many times the work of the other engine, and of an empty columnar query, is a finding. */
const MAX_RATIO = 4;
/** A run fails if one in so many queries is a finding. */
const FAILING_INTERVAL = 50;
/** A query that one engine cannot finish in this time counts as infinite work there. */
const MAX_QUERY_MS = 10_000;

// Work is counted in rows that an operator of the row engine returns.
const COLUMNAR_ROW = 0.05;
const COLUMNAR_SCAN = 500;
const COLUMNAR_QUERY = 3000;
/** A read of the row store from the process that holds the replicas. */
const REMOTE_READ = 300;

/** Prints every wrong result and finding, and returns whether the run passed. */
export async function compareEngines(server: Server, { run, isLoaded }: PlanRun): Promise<boolean> {
  const { seed } = run;
  await prepare(server, isLoaded);
  await copyAllTables(
    async (sql) => (await succeed(server, sql)).rows.map((row) => row.map((value) => value && decoded(value))),
    DATABASE,
  );
  await succeed(server, `SET max_execution_time = ${MAX_QUERY_MS}, shoal_verify_plans = ON`);
  const on = async (engines: string, sql: string): Promise<Answer> => {
    await succeed(server, `SET tidb_isolation_read_engines = '${engines}'`);
    return server.run(sql);
  };
  const generator = new Statements(new Choices(seed));
  let [statements, compared, wrong, found, onReplicas] = [0, 0, 0, 0, 0];
  while (run.hasMore(statements)) {
    const i = statements++;
    const { sql, isOrdered } = generator.nextQuery();
    const analyze = `EXPLAIN ANALYZE ${sql}`;
    const chosen = workOf(await on('tikv,tiflash', analyze));
    if (!chosen.isColumnar && chosen.work <= MAX_RATIO * COLUMNAR_QUERY) continue;
    const otherEngine = chosen.isColumnar ? 'tikv' : 'tiflash';
    const other = workOf(await on(otherEngine, analyze));
    if (chosen.isColumnar) onReplicas++;
    if (chosen.work > MAX_RATIO * Math.max(other.work, COLUMNAR_QUERY)) {
      found++;
      console.log(`work ${chosen.work} against ${other.work} on ${otherEngine}, query ${i}\n  ${sql}`);
    }
    if (!Number.isFinite(chosen.work + other.work)) continue;
    const answers = [await on('tikv,tiflash', sql), await on(otherEngine, sql)] as const;
    if (answers.some(({ error }) => TIMED_OUT.test(error ?? ''))) continue;
    compared++;
    const [difference] = differences(...answers, isOrdered);
    if (difference === undefined) continue;
    wrong++;
    console.log(
      `wrong result, query ${i}\n  ${sql}\n  chosen: ${difference.ours}\n  ${otherEngine}: ${difference.theirs}`,
    );
  }
  await succeed(server, 'SET tidb_isolation_read_engines = DEFAULT');
  await succeed(server, 'ALTER DATABASE SET TIFLASH REPLICA 0');
  console.log(`Seed ${seed}: ${statements} queries, of which ${onReplicas} chose columnar replicas`);
  console.log(`${found} did over ${MAX_RATIO} times the work of the other engine`);
  const hasPassed = wrong === 0 && found * FAILING_INTERVAL < statements;
  if (!hasPassed) console.log(repeatLine('fuzz', { seed, statements }));
  console.log(`${compared - wrong} passed, ${wrong} failed`);
  return hasPassed;
}

/** Adds up the actual rows and runs of the operators in the output of EXPLAIN ANALYZE. */
function workOf({ rows, error }: Answer): { readonly work: number; readonly isColumnar: boolean } {
  if (TIMED_OUT.test(error ?? '')) return { work: Number.POSITIVE_INFINITY, isColumnar: true };
  if (error !== undefined) throw new Error(`EXPLAIN ANALYZE failed: ${error}`);
  const plan = decoded(rows[0]?.[0] ?? '');
  const isColumnar = plan.includes('Columnar scan');
  let work = isColumnar ? COLUMNAR_QUERY : 0;
  for (const line of plan.split('\n')) {
    const [, returned = 0, loops = 0] = /actual time=\S+ rows=(\S+) loops=(\d+)/.exec(line)?.map(Number) ?? [];
    const isRemote = isColumnar && /(scan|lookup) on /.test(line);
    const start = line.includes('Columnar scan') ? COLUMNAR_SCAN : isRemote ? REMOTE_READ : 1;
    work += loops * (start + returned * (line.includes('engine=columnar') ? COLUMNAR_ROW : 1));
  }
  return { work: Math.round(work), isColumnar };
}
