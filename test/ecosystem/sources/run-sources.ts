/**
 * `npm run test:ecosystem -- sources [--source NAME,…] [--cluster] [--only WORD]`: Shoal replicates from MySQL 8.0,
 * 8.4 and 9, MariaDB and another Shoal. With `--cluster`, the replica is a cluster with two gateways.
 */

import { parseArgs } from 'node:util';
import { isOnTikv } from '../../support/tikv.ts';
import { type Check, type CheckContext, CONTENT_CHECKS } from './content-checks.ts';
import { FAULT_CHECKS } from './fault-checks.ts';
import { MEANING_CHECKS } from './meaning-checks.ts';
import { ReplicaPair } from './replica-pair.ts';
import { SOURCES, type SourceName, startShoal, startShoalCluster, startSource } from './servers.ts';

async function runCheck(check: Check, servers: Omit<CheckContext, 'pair'>): Promise<void> {
  const { source, replica, database } = servers;
  const pair = await ReplicaPair.open(source.port, replica.port);
  try {
    await pair.follow();
    await pair.onSource(`CREATE DATABASE ${database}`, `USE ${database}`);
    await pair.catchUp();
    await pair.onReplica(`USE ${database}`);
    if ((await check.run({ ...servers, pair })) !== 'differs') await pair.verify(database);
  } finally {
    pair.close();
  }
}

/** Ends with a line `N passed, N failed`, and returns the exit code. */
export async function runSources(args: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...args],
    options: {
      source: { type: 'string', default: SOURCES.join() },
      cluster: { type: 'boolean', default: isOnTikv },
      only: { type: 'string', default: '' },
    },
  });
  const names = values.source.split(',') as SourceName[];
  if (names.some((name) => !SOURCES.includes(name))) throw new Error(`the sources are ${SOURCES.join(', ')}`);
  let [passed, failed] = [0, 0];
  const replica = await (values.cluster ? startShoalCluster() : startShoal());
  try {
    for (const sourceName of names) {
      const checks = [...CONTENT_CHECKS, ...MEANING_CHECKS, ...FAULT_CHECKS].filter(
        ({ name, sources = SOURCES }) =>
          sources.includes(sourceName) &&
          new RegExp(values.only).test(name) &&
          (values.cluster || !name.includes('gateway')),
      );
      if (checks.length === 0) continue;
      const source = await startSource(sourceName);
      for (const [i, check] of checks.entries()) {
        try {
          await runCheck(check, { source, replica, sourceName, database: `${sourceName}_${i}` });
          passed++;
          console.log(`ok      ${sourceName}: ${check.name}`);
        } catch (error) {
          failed++;
          console.log(`FAILED  ${sourceName}: ${check.name}\n  ${error instanceof Error ? error.message : error}`);
        }
      }
      await source.stop();
    }
  } finally {
    await replica.stop();
  }
  console.log(`${passed} passed, ${failed} failed`);
  return failed === 0 && passed > 0 ? 0 : 1;
}
