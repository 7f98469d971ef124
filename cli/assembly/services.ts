/** What a role can provide for the later roles of its process. */

import type { GcHold } from '../../backup/index.ts';
import type { Env, StoreId } from '../../base/index.ts';
import type { BinlogNode } from '../../binlog/index.ts';
import type { GrpcPdClient, GrpcPdClientOptions } from '../../pd/rpc/index.ts';
import type { ChangeFeed, ClusterView, LocalStorage, LockedDirectory, StoreNode } from '../../tikv-lite/index.ts';
import type { AccessKeeper } from '../access/access-keeper.ts';
import type { TlsStatus } from '../certificates/exposure.ts';
import type { ClientOptions } from '../cluster-clients.ts';
import type { NodeRecord } from '../data-directory/node-record.ts';
import type { Membership } from '../node/membership.ts';
import type { ClusterConnection } from '../roles/connect-cluster.ts';
import type { StandaloneSharing } from '../threads/standalone-sharing.ts';
import type { ThreadPool } from '../threads/thread-pool.ts';
import type { RoleServer } from './role-server.ts';

export interface Services {
  /** From `assemble`, in a process with peers. */
  network: { readonly links: ClientOptions; readonly tlsStatus: TlsStatus; readonly keeper: AccessKeeper | undefined };
  /** From `assemble`, in a process with a gRPC port. */
  server: RoleServer;
  /** From 'pd' or 'node-pd'. It replaces the addresses in `ProcessDescription.peers`. */
  pdAccess: Pick<GrpcPdClientOptions, 'endpoints' | 'ownMember' | 'clusterId'>;
  /** From 'node-pd', which has locked the store's directory. `record` is that of the last run. */
  node: { readonly membership: Membership; readonly claimed: LockedDirectory; readonly record: NodeRecord | undefined };
  /** From 'store'. */
  store: { readonly node: StoreNode; readonly pd: GrpcPdClient };
  /** From 'former-stores'. `erased` resolves when only the first store is left. */
  formerStores: { readonly storeIds: readonly StoreId[]; readonly erased: Promise<void> };
  /** From the first role that calls `connectCluster`. */
  cluster: ClusterConnection;
  /** From 'standalone-store'. `env` has the disk that holds the data, which may be in memory. */
  standaloneStore: {
    readonly env: Env;
    readonly storage: LocalStorage;
    readonly cluster: ClusterView;
    readonly feed: ChangeFeed;
    readonly featureVersion: number;
    readonly garbage: GcHold;
    /** Present if the server may start SQL threads. */
    readonly threads: ThreadPool<StandaloneSharing> | undefined;
  };
  /** From 'standalone-binlog', unless the binlog is off. */
  standaloneBinlog: BinlogNode;
}
