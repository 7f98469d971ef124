/** What differs between a single server and a gateway of a cluster. `open-sql.ts` chooses one of the two. */

import type { Env, ValueOrPromise } from '../base/index.ts';
import { type ClusterClock, type ClusterView, openClusterClock } from '../tikv-lite/index.ts';
import { localCoordination } from './coordination/local-coordination.ts';
import type { FeatureUpgrade } from './coordination/membership/feature-upgrade.ts';
import type { ShownServices } from './infoschema/virtual-rows.ts';
import type { ProviderDecorator } from './infoschema/virtual-schemas.ts';
import { Catalog } from './schema/catalog/catalog.ts';
import { recoverIdCounters } from './schema/table/resume-ids.ts';
import { localGatewayGroup } from './session/cluster/local-gateway-group.ts';
import { localGlobals } from './session/cluster/shared-globals.ts';
import type { SessionCoordination, SessionLayerOptions } from './session/dispatch/open-server-context.ts';

export interface Deployment extends SessionCoordination {
  /** Its clock shows cluster time. No part of the layer gets the machine's wall clock. */
  readonly env: Env & { readonly clock: ClusterClock };
  readonly catalog: Catalog;
  /** The regions that DDL splits and places. A single server has only one store, and leaves them alone. */
  readonly regions: ClusterView | undefined;
  /** Finishes a rolling upgrade of a cluster. */
  readonly upgrade: FeatureUpgrade | undefined;
  /** Makes the system tables show the sessions of all SQL threads. */
  shareSystemTables?(server: ShownServices): ProviderDecorator;
  /** Takes back the ids that a crash has left reserved. Only a single server knows that no other one has used them. */
  recoverIds(): ValueOrPromise<void>;
}

export interface SingleServerOptions extends SessionLayerOptions {
  /** The active feature version of a single server. The default is the newest. */
  readonly featureVersion?: number | undefined;
}

export async function openSingleServer(options: SingleServerOptions): Promise<Deployment> {
  const { storage, featureVersion } = options;
  const clock = await openClusterClock(options.env.clock, undefined);
  const env = { ...options.env, clock };
  const coordination = localCoordination(env, storage, featureVersion);
  const catalog = await Catalog.open(storage, { clock, timers: env.timers, coordination });
  return {
    env,
    coordination,
    catalog,
    regions: undefined,
    upgrade: undefined,
    newGatewayGroup: localGatewayGroup,
    newSharedGlobals: localGlobals,
    recoverIds: () => recoverIdCounters(catalog, clock),
  };
}
