/**
 * `npm run test:ecosystem -- migrate [NAMES]`
 *
 * Moves a running MySQL 8.0 into Shoal with `shoal migrate`, and back. The names select scenarios.
 */

import { runSources } from '../sources/run-sources.ts';
import { startShoal } from '../sources/servers.ts';
import { loadWholeDump, surviveBadInput } from './bad-input.ts';
import { repeatCascades } from './cascades.ts';
import { copyAndCompareExactly } from './exact-copy.ts';
import { resumeCutover } from './interrupted-cutover.ts';
import { moveLargeTable } from './large-move.ts';
import { moveWithoutGlobalLock } from './managed-move.ts';
import { followMariaDbDialect } from './mariadb-dialect.ts';
import { moveFromMariaDbAndBack, withMariaDb } from './mariadb-move.ts';
import { stayInsideSelection } from './partial-move.ts';
import {
  type Source,
  startEmptySource,
  startPlayground,
  startShoalSource,
  startSingleServer,
  startSmallCluster,
  startSource,
  type Target,
} from './servers.ts';
import { moveFromServices } from './service-move.ts';
import { moveFromShoal } from './shoal-move.ts';
import { moveEverything } from './whole-move.ts';

type Scenario = () => Promise<void>;

function scenario(
  work: (source: Source, target: Target) => Promise<void>,
  startTarget: () => Promise<Target>,
  startOld = (): Promise<Source> => startSource({ hasGtids: true }),
): Scenario {
  return async () => {
    const source = await startOld();
    try {
      const target = await startTarget();
      try {
        await work(source, target);
      } catch (error) {
        console.error(target.log?.() ?? '');
        throw error;
      } finally {
        await target.stop();
      }
    } finally {
      await source.stop();
    }
  };
}

const SCENARIOS: Readonly<Record<string, Scenario>> = {
  dump: scenario(loadWholeDump, startSingleServer),
  'bad-input': scenario(surviveBadInput, startSingleServer, () => startSource({ hasGtids: false })),
  partial: scenario(stayInsideSelection, startSingleServer),
  managed: scenario(moveWithoutGlobalLock, startSingleServer),
  services: scenario(moveFromServices, startSingleServer, startEmptySource),
  cascades: scenario(repeatCascades, startSingleServer, startEmptySource),
  interrupted: scenario(resumeCutover, startSingleServer, startEmptySource),
  large: scenario(moveLargeTable, startSingleServer),
  exact: scenario(copyAndCompareExactly, () => startShoal({ TZ: 'Asia/Kathmandu' })),
  server: scenario(moveEverything, startSingleServer),
  playground: scenario(moveEverything, startPlayground),
  shoal: scenario(moveFromShoal, startSmallCluster, startShoalSource),
  mariadb: () => withMariaDb('mariadb', moveFromMariaDbAndBack),
  mariadb11: () => withMariaDb('mariadb11', moveFromMariaDbAndBack),
  'mariadb-dialect': () => withMariaDb('mariadb', followMariaDbDialect),
  'mariadb11-dialect': () => withMariaDb('mariadb11', followMariaDbDialect),
  sources: async () => {
    if ((await runSources(['--source', 'mysql9,mariadb,shoal'])) !== 0)
      throw new Error('replication from another source failed');
  },
};

/** Prints `N passed, N failed` and returns the exit code. */
export async function runMigrate(args: readonly string[]): Promise<number> {
  const names = args.length === 0 ? Object.keys(SCENARIOS) : args;
  let failed = 0;
  for (const name of names) {
    const startMs = performance.now();
    try {
      const run = SCENARIOS[name];
      if (run === undefined) throw new Error(`the scenarios are ${Object.keys(SCENARIOS).join(', ')}`);
      await run();
      console.log(`${name}: ok in ${Math.round((performance.now() - startMs) / 1000)} s`);
    } catch (error) {
      failed++;
      console.log(`${name}: ${error instanceof Error ? error.stack : error}`);
    }
  }
  console.log(`${names.length - failed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}
