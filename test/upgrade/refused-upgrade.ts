/**
 * The upgrade from a release before 0.19.0. Beside it, each of today's roles must refuse to start, and must change nothing.
 * The cluster is then upgraded in one of the two ways that the refusal names.
 */

import assert from 'node:assert/strict';
import { join } from 'node:path';
import { BASELINE_FEATURE_VERSION } from '../../base/index.ts';
import { check } from './checks.ts';
import { digestOf } from './directory-digest.ts';
import { type MixedCluster, type Release, TODAY } from './mixed-cluster.ts';

const REFUSAL =
  /finished upgrade to Shoal 0\.19\.0.*Either stop every process.*Or first upgrade every process to 0\.19\.0/;

/** Tries the last member of each kind, and starts it with `running` again. */
async function checkRefusals(cluster: MixedCluster, running: Release): Promise<void> {
  const { holdsUpgrade } = cluster;
  for (const member of new Map(cluster.members.map((one) => [one.kind, one])).values())
    await cluster.without(member, async () => {
      await member.end('SIGTERM');
      cluster.holdsUpgrade = false;
      await check(`today's ${member.name} refuses to start beside ${running.name}, and changes no file`, async () => {
        const directory = join(cluster.processes.directory, member.name);
        const before = await digestOf(directory);
        await cluster.requireRefusal(member, TODAY, REFUSAL);
        assert.deepEqual(await digestOf(directory), before);
      });
      await member.end('SIGTERM');
      cluster.holdsUpgrade = holdsUpgrade;
      await cluster.startAs(member, running);
    });
  await cluster.checkWork(`${running.name} after the refusals`);
}

/** The binlog nodes are killed first, at different positions, so that the old release leaves commits that none has logged. */
export async function upgradeWhileStopped(cluster: MixedCluster): Promise<void> {
  await cluster.checkWork(`${cluster.first.name} alone`);
  await checkRefusals(cluster, cluster.first);
  for (const member of cluster.processes.binlogs) {
    await cluster.checkFollowers(`before ${member.name} is killed`);
    await member.end('SIGKILL');
    await cluster.checkWork(`${cluster.first.name} without ${member.name}`);
  }
  await Promise.all(cluster.members.map((member) => member.end('SIGKILL')));
  // No order is required.
  await Promise.all(cluster.members.map((member) => cluster.startAs(member, TODAY)));
  await cluster.checkFinished();
}

/** Today's processes must also refuse `baseline` for as long as it holds its own upgrade. */
export async function upgradeInTwoSteps(cluster: MixedCluster, baseline: Release): Promise<void> {
  const restartAll = async (release: Release): Promise<void> => {
    for (const member of cluster.members) await cluster.restartAs(member, release);
  };
  await cluster.underLoad(async () => {
    await cluster.checkWork(`${cluster.first.name} alone`);
    await checkRefusals(cluster, cluster.first);
    cluster.holdsUpgrade = true;
    await restartAll(baseline);
    await checkRefusals(cluster, baseline);
    cluster.holdsUpgrade = false;
    for (const member of cluster.processes.gateways) await cluster.restartAs(member, baseline);
    await cluster.checkFeatureVersion(BASELINE_FEATURE_VERSION);
    await restartAll(TODAY);
    await cluster.checkFinished();
  });
}
