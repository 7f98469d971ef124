/** Connects a binlog node or a columnar node to PD and the stores. */

import type { ResourceStack } from '../../base/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { type ChangeFeed, GARBAGE_COLLECTION, openClusterStorage } from '../../tikv-lite/index.ts';
import { GrpcStoreClient, openGrpcFeed } from '../../tikv-lite/server/index.ts';
import type { StorageAccess } from '../cluster-clients.ts';
import { pdEndpoints } from '../cluster-options.ts';
import { detectTikv } from './detect-tikv.ts';
import type { RoleServer } from './role-server.ts';

export interface ClusterConnection extends StorageAccess {
  readonly feed: ChangeFeed;
}

/** Waits for as long as PD is unreachable. */
export async function connectCluster(server: RoleServer, opened: ResourceStack): Promise<ClusterConnection> {
  const { config } = server.process;
  const pd = opened.add(await GrpcPdClient.connect({ ...server.links, endpoints: pdEndpoints(config) }));
  server.cluster = pd;
  const links = { ...server.links, pd };
  const isTikv = await detectTikv(links);
  const stores = opened.add(new GrpcStoreClient(links));
  const storage = opened.add(openClusterStorage({ ...links, stores, isTikv, gc: GARBAGE_COLLECTION }));
  return { ...links, storage, feed: openGrpcFeed({ ...links, storage }) };
}
