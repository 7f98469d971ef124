/** The connections from a simulated process to PD and the stores. */

import type { OwnStore } from '../../../tikv-lite/txn/kv-service.ts';
import type { Host } from './host.ts';
import { RemotePd } from './remote-pd.ts';
import { RemoteStores } from './remote-stores.ts';
import type { ClusterWorld } from './world.ts';

export interface Links {
  readonly pd: RemotePd;
  readonly stores: RemoteStores;
  readonly ownStore: OwnStore | undefined;
  readonly isTikv: boolean;
  readonly recordsOrder: boolean;
}

/** Returns connections that last until the process restarts. */
export function linksOf(cluster: ClusterWorld, host: Host): Links {
  const { fabric, pd, marks, trace } = cluster;
  return {
    ownStore: cluster.nodeOn(host)?.store.life?.own,
    isTikv: cluster.isTikvOnly,
    recordsOrder: cluster.isTikvOnly,
    pd: new RemotePd(fabric, host, pd, pd.order),
    stores: new RemoteStores({
      fabric,
      from: host,
      hostOf: (storeId) => cluster.store(storeId)?.host,
      serviceOf: (storeId) => cluster.store(storeId)?.life?.kv,
      marks,
      traced: (text) => trace.digest(text),
    }),
  };
}
