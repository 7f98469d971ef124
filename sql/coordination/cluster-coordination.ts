/** Coordination on a gateway or a columnar node, through records in the KV store that the cluster shares. */

import type { Env, Logger } from '../../base/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';
import { CatalogLink } from './catalog-link.ts';
import type { Coordination } from './coordination.ts';
import { CounterOwners } from './ids/counter-owners.ts';
import { IdAllocator } from './ids/id-allocator.ts';
import { PeerIdRanges } from './ids/peer-ranges.ts';
import type { SequencerLink } from './ids/sequencer-link.ts';
import { ClusterUserLocks } from './locks/cluster-user-locks.ts';
import { DdlClaims } from './locks/ddl-claims.ts';
import { createLocks } from './locks/locks.ts';
import { MetadataLocks } from './locks/metadata-locks.ts';
import { PublishedLocks } from './locks/published-locks.ts';
import { ServerLocks } from './locks/server-locks.ts';
import { GatewayLease } from './membership/gateway-lease.ts';
import { GatewayRpc } from './membership/gateway-rpc.ts';
import { clusterJobLeases } from './membership/job-lease.ts';
import { Membership } from './membership/membership.ts';
import { SchemaLeaseStorage } from './membership/schema-lease-storage.ts';
import { SchemaSync } from './schema-sync.ts';
import { LeasedSettings } from './settings/leased-settings.ts';

export interface ClusterCoordinationOptions {
  readonly env: Env;
  readonly storage: Storage;
  /** The host:port that clients connect to, or a name for a node without clients. */
  readonly address: string;
  readonly hasClients: boolean;
  /** Asks all gateways to keep the active feature version. */
  readonly holdsUpgrade?: boolean | undefined;
  /** On TiKV, the direct calls for the ids of other gateways' counters. */
  readonly sequencerLink?: SequencerLink | undefined;
  readonly logger?: Logger | undefined;
}

/** The additional members are for the cluster implementations of services in higher layers. */
export interface ClusterCoordination extends Coordination {
  readonly membership: Membership;
  readonly lease: GatewayLease;
  readonly rpc: GatewayRpc;
  readonly settings: LeasedSettings;
}

export function clusterCoordination(options: ClusterCoordinationOptions): ClusterCoordination {
  const { env, storage, hasClients, sequencerLink, logger } = options;
  const { clock, timers } = env;
  const link = new CatalogLink();
  const membership = new Membership(env, storage);
  const lease = new GatewayLease({ ...options, membership, sequencer: sequencerLink?.endpoint });
  const rpc = new GatewayRpc(env, storage, membership);
  const leasedStorage = new SchemaLeaseStorage(storage, lease);
  const metadataLocks = new MetadataLocks({ clock, timers, version: () => link.schemaVersion });
  const gateway = { clock, timers, storage, membership, lease, rpc, metadataLocks, serverLocks: new ServerLocks(env) };
  const schema = new SchemaSync({ ...gateway, link });
  const claims = new DdlClaims({ ...gateway, onClaimEnded: (tableId) => link.catalog.dropCachedIdRanges(tableId) });
  const explicitLocks = new PublishedLocks(gateway);
  const settings = new LeasedSettings({ ...gateway, schema, hasClients });
  const locks = createLocks({ ...gateway, others: explicitLocks }, claims, link);
  const ids = new IdAllocator(storage, {
    gatewayId: membership.gatewayId,
    owners: new CounterOwners({ ...gateway, link: sequencerLink, logger }),
    peersOf: (counters) => new PeerIdRanges(gateway, counters),
    lease,
  });
  return {
    isShared: true,
    storage: leasedStorage,
    registration: lease,
    features: membership.features,
    leases: clusterJobLeases(membership.gatewayId),
    schemaVersions: schema,
    locks,
    userLocks: new ClusterUserLocks({ env, storage: leasedStorage, lease }),
    settings,
    ids,
    membership,
    lease,
    rpc,
    start: (catalog) => {
      link.attach(catalog);
      return lease.start({ schema, settings, claims, explicitLocks, rpc });
    },
    close: async () => {
      await ids.close();
      await lease.close();
    },
  };
}
