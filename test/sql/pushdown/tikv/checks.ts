/** Runs the fixed cases and the random queries against a gateway. Both functions return their failures. */

import { CASES } from './cases.ts';
import { compareBlocks, prepareRandomQueries } from './random-run.ts';
import { type Client, Session } from './session.ts';

/** The least share of the random queries that the stores must evaluate, and that each kind of executor must have. */
const PUSHED_SHARE = 0.4;
const EXECUTOR_SHARE = 0.01;
const SESSIONS = 16;

type Connect = () => Promise<Client>;
type Report = (line: string) => void;

async function inDatabase<T>(connect: Connect, name: string, work: (session: Session) => Promise<T>): Promise<T> {
  const session = new Session(await connect());
  try {
    for (const text of ['drop database if exists', 'create database', 'use']) await session.query(`${text} ${name}`);
    const result = await work(session);
    await session.query(`drop database ${name}`);
    return result;
  } finally {
    await session.close();
  }
}

export function checkCases(connect: Connect, report: Report): Promise<string[]> {
  return inDatabase(connect, 'pushdown_cases', async (other) => {
    const failures: string[] = [];
    for (const [name, run] of Object.entries(CASES)) {
      const session = new Session(await connect());
      try {
        await session.query('use pushdown_cases');
        await run(session, other);
        report(`ok: ${name}`);
      } catch (error) {
        failures.push(`${name}: ${String(error).slice(0, 2000)}`);
      }
      await session.close();
    }
    return failures;
  });
}

export async function checkRandomQueries(
  connect: Connect,
  { seed, queries }: { readonly seed: number; readonly queries: number },
  report: Report,
): Promise<string[]> {
  const { differences, ...counts } = await inDatabase(connect, 'pushdown_random', async (first) => {
    const blocks = await prepareRandomQueries(first, seed, queries);
    const sessions = (await Promise.all(Array.from({ length: SESSIONS }, connect))).map(
      (client) => new Session(client),
    );
    try {
      for (const session of sessions) await session.query('use pushdown_random');
      return await first.counting(() => compareBlocks(sessions, blocks, report));
    } finally {
      for (const session of sessions) await session.close();
    }
  });
  // A query that is pushed down has at least one evaluated request, and no fallback.
  const pushedDown = Math.min(counts.planned - counts.fallback, counts.evaluated);
  report(`seed ${seed}: ${differences.length} of ${queries} random queries differ; ${JSON.stringify(counts)}`);
  const rare = ['Selection', 'HashAgg', 'TopN', 'Limit'].filter(
    (name) => (counts.executors[name] ?? 0) < queries * EXECUTOR_SHARE,
  );
  return [
    ...differences,
    ...(pushedDown < queries * PUSHED_SHARE ? [`only ${pushedDown} queries were pushed down`] : []),
    ...rare.map((name) => `too few queries have pushed down a ${name}`),
  ];
}
