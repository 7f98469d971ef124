/** The deployment of a gateway, which shares its storage with the other gateways of a cluster. */

import { openClusterClock } from '../tikv-lite/index.ts';
import { clusterCoordination } from './coordination/cluster-coordination.ts';
import type { SequencerLink } from './coordination/ids/sequencer-link.ts';
import { FeatureUpgrade, type FeatureUpgradeOptions } from './coordination/membership/feature-upgrade.ts';
import type { Deployment } from './deployment.ts';
import { capabilitiesOf } from './metadata/storage-capabilities.ts';
import { Catalog } from './schema/catalog/catalog.ts';
import { ClusterGatewayGroup } from './session/cluster/cluster-gateway-group.ts';
import { ClusterGlobals } from './session/cluster/cluster-globals.ts';
import { addressOf, type SessionLayerOptions } from './session/dispatch/open-server-context.ts';

export interface GatewayOptions extends SessionLayerOptions {
  /** See `GatewayRecord`. */
  readonly firstThread?: string | undefined;
  /** Keeps a cluster at its feature version for as long as this gateway runs. */
  readonly holdsUpgrade?: boolean | undefined;
  /** Returns the feature versions of the cluster's binlog nodes. */
  readonly binlogVersions?: FeatureUpgradeOptions['binlogVersions'];
  /** On TiKV, the direct calls for the ids of other gateways' counters. Without it, each call is a commit. */
  readonly sequencerLink?: SequencerLink | undefined;
}

/** Registers the gateway and loads the catalog. It also finishes an upgrade if it was the last process to be replaced. */
export async function openGateway(options: GatewayOptions): Promise<Deployment> {
  const { storage, binlogVersions, logger } = options;
  const clock = await openClusterClock(options.env.clock, storage);
  const env = { ...options.env, clock };
  const { timers } = env;
  const cluster = clusterCoordination({ ...options, env, address: addressOf(options), hasClients: true });
  const catalog = await Catalog.open(storage, { clock, timers, coordination: cluster });
  const pd = capabilitiesOf(storage).hasPdExtensions ? options.cluster : undefined;
  const upgrade = new FeatureUpgrade({ env, storage, pd, binlogVersions, logger });
  try {
    await upgrade.start();
    // Reading the records again makes a new version known to the first statement.
    await cluster.membership.gateways();
  } catch (error) {
    await upgrade.close();
    await catalog.close();
    throw error;
  }
  return {
    env,
    coordination: cluster,
    catalog,
    regions: options.cluster,
    upgrade,
    newGatewayGroup: (local) => new ClusterGatewayGroup(cluster, local, options),
    newSharedGlobals: (local) => new ClusterGlobals({ ...local, cluster }),
    recoverIds: () => undefined,
  };
}
