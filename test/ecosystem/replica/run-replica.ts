/**
 * `npm run test:ecosystem -- replica [--seed N] [--tables N] [--only WORD] [--cluster]`: a real MySQL 8.0 replica follows
 * Shoal through statement files and random DDL and DML, and must end up with the same definitions and rows. With `--cluster`, the
 * source is a playground.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { PlaygroundProcess } from '../../support/playground-process.ts';
import { type ServerProcess, startServer } from '../../support/server-process.ts';
import { isOnTikv } from '../../support/tikv.ts';
import { AttachedReplica } from './attached-replica.ts';
import { runRandomChanges } from './random-changes.ts';
import { readScenarios, runScenario } from './scenarios.ts';

interface Check {
  readonly name: string;
  run(sourcePort: number, replica: AttachedReplica, database: string): Promise<void>;
}

function checksOf(args: readonly string[]): readonly Check[] {
  const { values } = parseArgs({
    args: [...args],
    options: {
      seed: { type: 'string', default: '1' },
      tables: { type: 'string', default: '15' },
      only: { type: 'string', default: '' },
      cluster: { type: 'boolean' },
    },
  });
  const seeds = Array.from({ length: Number(values.tables) }, (_, i) => Number(values.seed) + i);
  const checks = [
    ...readScenarios().map(
      (scenario): Check => ({ name: scenario.name, run: (...on) => runScenario(scenario, ...on) }),
    ),
    ...seeds.map((seed): Check => ({ name: `random: seed ${seed}`, run: (...on) => runRandomChanges(seed, ...on) })),
  ];
  return checks.filter(({ name }) => name.includes(values.only));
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
  const checks = checksOf(args);
  const shoal = isOnTikv || args.includes('--cluster') ? await startCluster() : await startServer();
  let failed = 0;
  try {
    const replica = await AttachedReplica.start(shoal.sqlPort);
    try {
      for (const [i, { name, run }] of checks.entries()) {
        try {
          await run(shoal.sqlPort, replica, `d${i}`);
        } catch (error) {
          failed++;
          console.log(`${name}\n  ${error instanceof Error ? error.message : error}`);
          await replica.restart();
        }
      }
    } finally {
      await replica.stop();
    }
  } finally {
    await shoal.stop();
  }
  console.log(`${checks.length - failed} passed, ${failed} failed`);
  return failed === 0 && checks.length > 0 ? 0 : 1;
}
