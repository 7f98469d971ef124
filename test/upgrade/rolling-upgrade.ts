/**
 * The rolling upgrade from the latest release, one process at a time and under load. After each step, gateways of both
 * versions run DDL and DML on the same tables and must agree on the result. The upgrade is held and rolled back once before
 * it is finished. The chaos workload runs across some of the restarts (`chaos-load.ts`).
 *
 * The earlier version runs without TLS, and today's with `--insecure`. Three more rounds then secure the cluster.
 */

import assert from 'node:assert/strict';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { BASELINE_FEATURE_VERSION, realEnv } from '../../base/index.ts';
import type { CtlHealth } from '../../cli/ctl/health.ts';
import { membersAt } from '../../pd/rpc/index.ts';
import type { Member } from '../support/cluster-process.ts';
import { runCtl } from '../support/identical-binlogs.ts';
import { ChaosLoad } from './chaos-load.ts';
import { check } from './checks.ts';
import { type MixedCluster, TODAY } from './mixed-cluster.ts';

/** The file of each role's directory that has its format number. */
const FORMAT_FILES: Readonly<Partial<Record<Member['kind'], string>>> = {
  pd: 'member',
  store: 'STORE',
  node: 'STORE',
  binlog: join('binlog', 'checkpoint.json'),
};

async function formatsOf({ members, processes }: MixedCluster): Promise<ReadonlyMap<string, number>> {
  const formats = new Map<string, number>();
  for (const { kind, name } of members) {
    const file = FORMAT_FILES[kind];
    if (file === undefined) continue;
    const text = await readFile(join(processes.directory, name, file), 'utf8');
    formats.set(name, (JSON.parse(text) as { readonly format: number }).format);
  }
  return formats;
}

/** The chaos workload runs across the restarts of the `loaded` members. */
async function restartAll(
  cluster: MixedCluster,
  load: ChaosLoad,
  { loaded, checksEachStep }: { readonly loaded: readonly (Member | undefined)[]; readonly checksEachStep: boolean },
): Promise<void> {
  for (const member of cluster.members) {
    const restart = (): Promise<void> => cluster.restartAs(member, TODAY);
    if (!loaded.includes(member)) await restart();
    else
      await check(`the chaos workload runs while ${member.name} changes to today`, () => load.across(member, restart));
    if (checksEachStep) await cluster.checkWork(`${cluster.first.name} beside today's members up to ${member.name}`);
  }
}

async function holdAndRollBack(cluster: MixedCluster, load: ChaosLoad, isShort: boolean): Promise<void> {
  const { nodes, stores, binlogs } = cluster.processes;
  const formats = await formatsOf(cluster);
  cluster.holdsUpgrade = true;
  // The last store and the first binlog node each leave subscribers of the earlier version behind.
  const loaded = [...nodes, stores.at(-1), binlogs[0]];
  await restartAll(cluster, load, { loaded: isShort ? loaded.slice(0, 1) : loaded, checksEachStep: true });
  await cluster.checkFollowers('while the upgrade is held');
  await cluster.checkFeatureVersion(BASELINE_FEATURE_VERSION);
  await check('a held upgrade changes no format', async () => assert.deepEqual(await formatsOf(cluster), formats));
  for (const member of cluster.members.toReversed()) await cluster.restartAs(member, cluster.first);
  cluster.holdsUpgrade = false;
  await cluster.checkWork(`${cluster.first.name} after the rollback`);
  await cluster.checkFollowers('after the rollback');
}

async function secure(cluster: MixedCluster): Promise<void> {
  const warnings = async (): Promise<string> =>
    (await runCtl<CtlHealth>(cluster.processes, 'health')).output.warnings?.join() ?? '';
  await check('health warns of the open ports', async () => assert.match(await warnings(), /insecure/));
  for (const mode of ['allow', 'prefer', 'require'] as const) {
    cluster.tlsMode = mode;
    for (const member of cluster.members) await cluster.restartAs(member, TODAY);
    await cluster.checkWork(`all members with --tls-mode ${mode}`);
  }
  await check('the cluster admits only members', async () => {
    assert.equal(await warnings(), '');
    for (const { address } of cluster.members.filter(({ kind }) => kind !== 'sql'))
      await assert.rejects(membersAt(address, realEnv, 5000), /needs a certificate/);
  });
  await cluster.checkFollowers('with TLS');
}

export async function upgradeWhileRunning(cluster: MixedCluster, isShort = false): Promise<void> {
  const load = new ChaosLoad(cluster.processes);
  await load.create();
  await cluster.underLoad(async () => {
    await cluster.checkWork(`${cluster.first.name} alone`);
    await holdAndRollBack(cluster, load, isShort);
    // The last restart activates the new features.
    await restartAll(cluster, load, { loaded: [cluster.members.at(-1)], checksEachStep: false });
    await cluster.checkFinished();
    if (!isShort) await secure(cluster);
  });
  await check(`${load.summary} are complete`, () => load.verify());
  await check('AUTO_INCREMENT ids continue', () => load.verifyIdsContinue());
}
