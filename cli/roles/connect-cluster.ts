/** Connects a binlog node or a columnar node to PD and the stores. */

import type { ResourceStack } from '../../base/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { refuseRetiredGateways } from '../../sql/index.ts';
import {
  type ChangeFeed,
  GARBAGE_COLLECTION,
  openClusterStorage,
  waitUntilStorageReady,
} from '../../tikv-lite/index.ts';
import { GrpcStoreClient, openGrpcFeed } from '../../tikv-lite/server/index.ts';
import type { StorageAccess } from '../cluster-clients.ts';
import { pdEndpoints } from '../cluster-options.ts';
import { ClusterHistory } from './cluster-history.ts';
import { detectTikv } from './detect-tikv.ts';
import type { RoleServer } from './role-server.ts';

export interface ClusterConnection extends StorageAccess {
  readonly feed: ChangeFeed;
  readonly history: ClusterHistory;
}

/** Waits for as long as the cluster is unreachable. Throws ConfigError if it has a version that is not supported. */
export async function connectCluster(server: RoleServer, opened: ResourceStack): Promise<ClusterConnection> {
  const { config } = server.process;
  const pd = opened.add(await GrpcPdClient.connect({ ...server.links, endpoints: pdEndpoints(config) }));
  server.cluster = pd;
  const links = { ...server.links, pd };
  const isTikv = await detectTikv(links);
  const stores = opened.add(new GrpcStoreClient(links));
  const storage = opened.add(openClusterStorage({ ...links, stores, isTikv, gc: GARBAGE_COLLECTION }));
  await waitUntilStorageReady({ ...links, storage });
  await refuseRetiredGateways(links, storage);
  const history = opened.add(await ClusterHistory.open({ ...links, storage }));
  return { ...links, storage, history, feed: openGrpcFeed({ ...links, storage }) };
}
