/** Coordination on a single server, where all of it happens in memory. */

import type { Clock, Timers } from '../../base/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';
import { CatalogLink } from './catalog-link.ts';
import type { Coordination } from './coordination.ts';
import { Counters } from './ids/counters.ts';
import { IdAllocator } from './ids/id-allocator.ts';
import { NO_OTHER_GATEWAYS } from './locks/explicit-locks.ts';
import { LocalUserLocks } from './locks/local-user-locks.ts';
import { createLocks, localWriterLocks } from './locks/locks.ts';
import { MetadataLocks } from './locks/metadata-locks.ts';
import { ServerLocks } from './locks/server-locks.ts';
import { fixedFeatures } from './membership/gateway-features.ts';
import { localJobLeases } from './membership/job-lease.ts';
import { LOCAL_SCHEMA_VERSIONS } from './schema-versions.ts';
import { LOCAL_SETTINGS } from './settings/settings-sync.ts';

/** `featureVersion` defaults to the newest. */
export function localCoordination(
  { clock, timers }: { readonly clock: Clock; readonly timers: Timers },
  storage: Storage,
  featureVersion?: number,
): Coordination {
  const link = new CatalogLink();
  const metadataLocks = new MetadataLocks({ clock, timers, version: () => link.schemaVersion });
  const local = { clock, timers, storage, metadataLocks, serverLocks: new ServerLocks({ clock, timers }) };
  const ids = new IdAllocator(new Counters(storage, undefined, ''));
  return {
    isShared: false,
    storage,
    registration: undefined,
    features: fixedFeatures(featureVersion),
    leases: localJobLeases(`server-${clock.nowMs()}`),
    schemaVersions: LOCAL_SCHEMA_VERSIONS,
    locks: createLocks({ ...local, others: NO_OTHER_GATEWAYS }, localWriterLocks(metadataLocks), link),
    userLocks: new LocalUserLocks(timers),
    settings: LOCAL_SETTINGS,
    ids,
    start: async (catalog) => link.attach(catalog),
    close: () => ids.close(),
  };
}
