/**
 * The services through which the statements of one SQL server coordinate with each other and with other servers.
 * `local-coordination.ts` implements them for a single server, and `cluster-coordination.ts` for a gateway.
 */

import type { Ts } from '../../base/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';
import type { CoordinatedCatalog } from './catalog-link.ts';
import type { IdAllocator } from './ids/id-allocator.ts';
import type { Locks } from './locks/locks.ts';
import type { UserLocks } from './locks/user-locks.ts';
import type { GatewayFeatures } from './membership/gateway-features.ts';
import type { JobLeases } from './membership/job-lease.ts';
import type { SchemaVersions } from './schema-versions.ts';
import type { SettingsSync } from './settings/settings-sync.ts';

export interface Coordination {
  /** Whether other servers use the storage. Only an algorithm that has additional steps in a cluster may test it. */
  readonly isShared: boolean;
  /** Runs `work`, during which `isShared` does not change. Absent where it never does. */
  whileMembersStay?<Result>(work: () => Promise<Result>): Promise<Result>;
  /** The storage for statements. On a gateway, its reads and commits stay within the schema lease. */
  readonly storage: Storage;
  /** Identifies a gateway in records that are valid only while it stays registered. A single server has none. */
  readonly registration: { readonly gatewayId: string; readonly registeredTs: Ts } | undefined;
  readonly features: GatewayFeatures;
  readonly leases: JobLeases;
  readonly schemaVersions: SchemaVersions;
  readonly locks: Locks;
  readonly userLocks: UserLocks;
  readonly settings: SettingsSync;
  readonly ids: IdAllocator;
  /** Begins to work for a catalog that has loaded the schema. No statement may run until it resolves. */
  start(catalog: CoordinatedCatalog): Promise<void>;
  /** Returns the unused ids, and leaves the cluster. The storage stays open. */
  close(): Promise<void>;
}
