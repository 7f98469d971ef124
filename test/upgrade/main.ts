/**
 * `npm run test:upgrade [-- --from COMMIT] [--checkout DIRECTORY] [--nodes] [--two-steps] [--short]`
 *
 * Upgrades a cluster from an earlier version, with a MySQL replica attached. From the latest release, which is the default,
 * that is a rolling upgrade (`rolling-upgrade.ts`). From an older one it is refused, and then done while the cluster is
 * stopped, or with `--two-steps` through the latest release (`refused-upgrade.ts`). In the end, the replica must have the
 * same rows, all binlog nodes must have identical files, and the earlier version must refuse to run.
 *
 * `--short` runs the chaos workload across fewer restarts, and leaves the cluster without TLS.
 * The cluster has a process for each role, or with `--nodes` three nodes.
 * The earlier version is built from this repository's history, or taken from a built checkout in DIRECTORY.
 */

import { parseArgs } from 'node:util';
import { check, reportChecks } from './checks.ts';
import { findVersion, withBuiltVersion } from './earlier-versions.ts';
import { MixedCluster } from './mixed-cluster.ts';
import { upgradeInTwoSteps, upgradeWhileStopped } from './refused-upgrade.ts';
import { upgradeWhileRunning } from './rolling-upgrade.ts';

const { values: flags } = parseArgs({
  options: {
    from: { type: 'string' },
    checkout: { type: 'string' },
    nodes: { type: 'boolean', default: false },
    short: { type: 'boolean', default: false },
    'two-steps': { type: 'boolean', default: false },
  },
});

const [version, latest] = [findVersion(flags.from), findVersion(undefined)];

function upgrade(cluster: MixedCluster): Promise<void> {
  if (version === latest) return upgradeWhileRunning(cluster, flags.short);
  if (!flags['two-steps']) return upgradeWhileStopped(cluster);
  return withBuiltVersion(latest, undefined, (checkout) =>
    upgradeInTwoSteps(cluster, { name: latest.commit, checkout }),
  );
}

await check('the suite ran to its end', () =>
  withBuiltVersion(version, flags.checkout, async (checkout) => {
    const cluster = new MixedCluster(version, checkout);
    try {
      await cluster.start({ hasNodes: flags.nodes });
      await upgrade(cluster);
      await cluster.checkData();
      await cluster.checkNoWayBack();
    } finally {
      await cluster.stop();
    }
  }),
);
process.exit(reportChecks());
