/** Coordination on a gateway or a columnar node, through records in the KV store that the cluster shares. */

import type { Env, Logger } from '../../base/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';
import { CatalogLink } from './catalog-link.ts';
import type { Coordination } from './coordination.ts';
import { CounterOwners } from './ids/counter-owners.ts';
import { Counters } from './ids/counters.ts';
import { IdAllocator } from './ids/id-allocator.ts';
import { PeerIdRanges } from './ids/peer-ranges.ts';
import type { SequencerLink } from './ids/sequencer-link.ts';
import { ClusterUserLocks } from './locks/cluster-user-locks.ts';
import { DdlClaims, type DdlClaimsOptions } from './locks/ddl-claims.ts';
import type { LockOptions } from './locks/explicit-locks.ts';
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
  /** See `GatewayRecord`. */
  readonly firstThread?: string | undefined;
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

export interface GatewayServices {
  readonly link: CatalogLink;
  readonly gateway: Omit<LockOptions, 'others'> & Pick<ClusterCoordination, 'membership' | 'lease' | 'rpc'>;
  readonly followers: {
    readonly schema: SchemaSync;
    readonly settings: LeasedSettings;
    readonly claims: DdlClaims;
    readonly explicitLocks: PublishedLocks;
    readonly rpc: GatewayRpc;
  };
}

/** Returns the services that work with the records of all gateways. They do nothing until the lease is started. */
export function gatewayServices(
  options: ClusterCoordinationOptions,
  membership: Membership,
  onClaimEnded: DdlClaimsOptions['onClaimEnded'],
): GatewayServices {
  const { env, storage, hasClients, sequencerLink } = options;
  const { clock, timers } = env;
  const link = new CatalogLink();
  const lease = new GatewayLease({ ...options, membership, sequencer: sequencerLink?.endpoint });
  const rpc = new GatewayRpc(env, storage, membership);
  const metadataLocks = new MetadataLocks({ clock, timers, version: () => link.schemaVersion });
  const gateway = { clock, timers, storage, membership, lease, rpc, metadataLocks, serverLocks: new ServerLocks(env) };
  const schema = new SchemaSync({ ...gateway, link });
  const claims = new DdlClaims({ ...gateway, onClaimEnded });
  const settings = new LeasedSettings({ ...gateway, schema, hasClients });
  return { link, gateway, followers: { schema, settings, claims, explicitLocks: new PublishedLocks(gateway), rpc } };
}

export function clusterCoordination(options: ClusterCoordinationOptions): ClusterCoordination {
  const { env, storage, sequencerLink, logger } = options;
  const membership = new Membership(env, storage);
  const dropRanges = (tableId: number): void => link.catalog.dropCachedIdRanges(tableId);
  const { link, gateway, followers } = gatewayServices(options, membership, dropRanges);
  const { lease, rpc } = gateway;
  const { schema, settings, claims, explicitLocks } = followers;
  const leasedStorage = new SchemaLeaseStorage(storage, lease);
  const locks = createLocks({ ...gateway, others: explicitLocks }, claims, link);
  const owners = new CounterOwners({ ...gateway, link: sequencerLink, logger });
  const counters = new Counters(storage, owners, membership.gatewayId);
  const ids = new IdAllocator(counters, { isRemote: true, peers: new PeerIdRanges(gateway, counters) });
  lease.onLeaseLost(() => {
    counters.forgetAll();
    return false;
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
      return lease.start(followers);
    },
    close: async () => {
      await ids.close();
      await lease.close();
    },
  };
}
