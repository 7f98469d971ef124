/**
 * `npm run test:ecosystem -- replica [--seed N] [--tables 15] [--minutes N] [--only WORD] [--cluster]`: a real MySQL 8.0 replica follows
 * Shoal through statement files and random DDL and DML, and must end up with the same definitions and rows. With `--cluster`, the
 * source is a playground. MySQL 8.4 and 9 follow a server of their own.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { PlaygroundProcess } from '../../support/playground-process.ts';
import { RANDOM_RUN_OPTIONS, RandomRun, repeatLine } from '../../support/random-run.ts';
import { isInSample } from '../../support/sample.ts';
import { type ServerProcess, startServer } from '../../support/server-process.ts';
import { isOnTikv } from '../../support/tikv.ts';
import { AttachedReplica } from './attached-replica.ts';
import { checkNewerReplica } from './newer-replicas.ts';
import { runRandomChanges } from './random-changes.ts';
import { readScenarios, runScenario } from './scenarios.ts';
import { checkSystemNames } from './system-names.ts';

interface Check {
  readonly name: string;
  /** The options that select this check. */
  readonly options: Readonly<Record<string, string | number>>;
  run(sourcePort: number, replica: AttachedReplica, database: string): Promise<void>;
}

function* checksOf(args: readonly string[]): Generator<Check> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      ...RANDOM_RUN_OPTIONS,
      tables: { type: 'string' },
      only: { type: 'string', default: '' },
      cluster: { type: 'boolean' },
    },
  });
  const random = new RandomRun({ ...values, steps: values.tables, defaultSteps: 15 });
  for (const scenario of readScenarios().filter(({ name }) => name.includes(values.only)))
    yield { name: scenario.name, options: { only: scenario.name }, run: (...on) => runScenario(scenario, ...on) };
  if ('system-names'.includes(values.only))
    yield { name: 'system-names', options: { only: 'system-names' }, run: checkSystemNames };
  for (const version of ['8.4', '9'] as const) {
    const name = `newer-${version}`;
    if (name.includes(values.only)) yield { name, options: { only: name }, run: () => checkNewerReplica(version) };
  }
  if (!'random'.includes(values.only)) return;
  console.log(`seeds from ${random.seed}`);
  for (const seed of random.seeds()) {
    const options = { only: 'random', seed, tables: 1 };
    yield { name: `random: seed ${seed}`, options, run: (...on) => runRandomChanges(seed, ...on) };
  }
}

async function startCluster(): Promise<Pick<ServerProcess, 'sqlPort' | 'stop'>> {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-replica-'));
  const playground = await PlaygroundProcess.start(['--data-dir', directory]);
  return {
    sqlPort: playground.part('sql-1').port,
    stop: async () => {
      await playground.end('SIGTERM');
      await rm(directory, { recursive: true, force: true });
    },
  };
}

/** Ends with a line `N passed, N failed`, and returns the exit code. */
export async function runReplica(args: readonly string[]): Promise<number> {
  const shoal = isOnTikv || args.includes('--cluster') ? await startCluster() : await startServer();
  let [index, count, failed] = [0, 0, 0];
  try {
    const replica = await AttachedReplica.start(shoal.sqlPort);
    try {
      for (const { name, options, run } of checksOf(args)) {
        if (!isInSample(index++)) continue;
        try {
          await run(shoal.sqlPort, replica, `d${count++}`);
        } catch (error) {
          failed++;
          console.log(`${name}\n  ${error instanceof Error ? error.message : error}`);
          console.log(repeatLine('test:ecosystem', options));
          await replica.restart();
        }
      }
    } finally {
      await replica.stop();
    }
  } finally {
    await shoal.stop();
  }
  console.log(`${count - failed} passed, ${failed} failed`);
  return failed === 0 && count > 0 ? 0 : 1;
}
