/** `npm run test:ageing -- [--nodes] [--periods 300] [--verbose]`: see README.md. */

import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { type Connection, createConnection } from 'mysql2/promise';
import { DEFAULT_RETENTION } from '../../tikv-lite/client/retention.ts';
import { Deployment } from './deployment.ts';
import { hasGrown, judge, type Sample, type Verdict } from './growth.ts';
import { backgroundResults, committedResults, type Expectation, SETUP, statementsOf } from './workload.ts';

const PERIOD_MS = 1.5 * DEFAULT_RETENTION.lifeMs;
const MIN_PERIODS = 12;
/** A figure that is above its limit gets this many more periods to come down. */
const EXTRA_PERIODS = 4;
/** The pause between two polls grows by this step. */
const POLL_STEP_MS = 20;
const MAX_POLLS = 150;
/** After a crash, work may wait for a lease or a lock to expire, so the clocks jump again after this many polls. */
const POLLS_PER_JUMP = 30;
/** Timestamps are ahead of the clock after PD has restarted. */
const TIMESTAMP_LEAD_MS = 60_000;

async function withConnection<T>(url: string, use: (connection: Connection) => Promise<T>): Promise<T> {
  const connection = await createConnection({ uri: url, rowsAsArray: true });
  try {
    return await use(connection);
  } finally {
    connection.destroy();
  }
}

function run(url: string, statements: readonly string[]): Promise<void> {
  return withConnection(url, async (connection) => {
    for (const statement of statements) await connection.query(statement);
  });
}

function unmetExpectations(url: string, expectations: readonly Expectation[]): Promise<readonly string[]> {
  return withConnection(url, async (connection) => {
    const unmet: string[] = [];
    for (const [query, value] of expectations) {
      const [rows] = await connection.query(query);
      if (String(rows) !== String(value)) unmet.push(`${query} returns ${rows} instead of ${value}`);
    }
    return unmet;
  });
}

/** Runs the servers' periodic tasks until `pending` returns nothing. */
async function runTasksUntilDone(deployment: Deployment, pending: () => Promise<readonly string[]>): Promise<void> {
  for (let poll = 1; ; poll++) {
    await deployment.probe('runTasks');
    await sleep(poll * POLL_STEP_MS);
    const left = await pending();
    if (left.length === 0) return;
    assert.ok(poll < MAX_POLLS, `the background tasks do not finish: ${left.join('; ')}`);
    if (poll % POLLS_PER_JUMP === 0) await deployment.advanceClocks(PERIOD_MS);
  }
}

/** GC removes the history of the period before, while that of this one is still retained. */
async function runPeriod(deployment: Deployment, period: number, fault: number | undefined): Promise<Sample> {
  const { servers, directory } = deployment;
  const server = servers[period % servers.length]!;
  const backupDirectory = join(directory, 'backup');
  const cutoffMs = deployment.nowMs + TIMESTAMP_LEAD_MS;
  await deployment.advanceClocks(PERIOD_MS);
  await deployment.probe('runTasks');
  await deployment.probe('work');
  await run(server.url, statementsOf(period, backupDirectory));
  await run(server.url.replace('root@', `tenant${period}@`), [`SELECT * FROM tenant${period}.v`]);
  const work = await deployment.probe('work');
  await rm(backupDirectory, { recursive: true });
  if (fault !== undefined) {
    const victim = servers[fault % servers.length]!;
    await victim.end(fault % 2 === 0 ? 'SIGKILL' : 'SIGTERM');
    await victim.start();
    // The GC barrier and the leases of the old process expire.
    await deployment.advanceClocks(PERIOD_MS);
  }
  await runTasksUntilDone(deployment, () => unmetExpectations(server.url, backgroundResults(period)));
  await runTasksUntilDone(deployment, async () =>
    Object.entries(await deployment.probe('garbage', cutoffMs)).map(([name, count]) => `${count} ${name} are garbage`),
  );
  assert.deepEqual(await unmetExpectations(server.url, committedResults(period)), []);
  return { ...work, ...(await deployment.probe('state', cutoffMs)), ...deployment.files() };
}

/** Servers restart only in the first quarter, because a restart hides leaks of memory and descriptors. */
async function age(deployment: Deployment, periods: number, isVerbose: boolean): Promise<readonly Verdict[]> {
  await run(deployment.servers[0]!.url, SETUP);
  const samples: Sample[] = [];
  const verdicts = (): readonly Verdict[] => judge(samples, periods >> 1, deployment.servers.length);
  const periodsPerFault = 1 + Math.floor(periods / 20);
  for (let period = 0; period < periods || (period < periods + EXTRA_PERIODS && verdicts().some(hasGrown)); period++) {
    const hasFault = period > 0 && period < periods / 4 && period % periodsPerFault === 0;
    samples.push(await runPeriod(deployment, period, hasFault ? period / periodsPerFault : undefined));
    if (isVerbose) console.log(JSON.stringify({ period, seconds: Math.round(process.uptime()), ...samples.at(-1) }));
  }
  return verdicts();
}

const { values: flags } = parseArgs({
  options: {
    nodes: { type: 'boolean', default: false },
    periods: { type: 'string', default: '300' },
    verbose: { type: 'boolean', default: false },
  },
});
assert.ok(Number(flags.periods) >= MIN_PERIODS, `--periods must be at least ${MIN_PERIODS}`);
const directory = await mkdtemp(join(tmpdir(), 'shoal-ageing-'));
const deployment = await Deployment.start(directory, { hasNodes: flags.nodes });
try {
  const verdicts = await age(deployment, Number(flags.periods), flags.verbose);
  for (const verdict of verdicts) {
    const { name, early, late, limit } = verdict;
    console.log(`${hasGrown(verdict) ? 'GROWS' : 'ok   '} ${name}: from ${early} to ${late}, limit ${limit}`);
  }
  const failed = verdicts.filter(hasGrown).length;
  console.log(`${verdicts.length - failed} passed, ${failed} failed`);
  if (failed > 0) process.exitCode = 1;
} finally {
  await deployment.kill();
  await rm(directory, { recursive: true, force: true, maxRetries: 5 });
}
