/**
 * Coordination among the SQL threads of one server. They agree on schemas, settings and table locks as the gateways of a
 * cluster do, but without leases, because the first thread knows when another has ended. The first thread also keeps the id
 * counters and the user-level locks for all.
 */

import type { Env, Logger } from '../../base/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';
import { type ClusterCoordination, gatewayServices } from '../coordination/cluster-coordination.ts';
import { Counters } from '../coordination/ids/counters.ts';
import { IdAllocator } from '../coordination/ids/id-allocator.ts';
import { type ClusterWideLocks, NO_OTHER_GATEWAYS } from '../coordination/locks/explicit-locks.ts';
import { LocalUserLocks } from '../coordination/locks/local-user-locks.ts';
import { createLocks, localWriterLocks, type WriterLocks } from '../coordination/locks/locks.ts';
import { fixedFeatures } from '../coordination/membership/gateway-features.ts';
import { clusterJobLeases, localJobLeases } from '../coordination/membership/job-lease.ts';
import { Membership } from '../coordination/membership/membership.ts';
import { LOCAL_SCHEMA_VERSIONS } from '../coordination/schema-versions.ts';
import { LOCAL_SETTINGS, type SettingsSync } from '../coordination/settings/settings-sync.ts';
import type { LinkedPeers } from './linked-peers.ts';
import type { SoleThread } from './sole-thread.ts';
import { serveCounters, ThreadCounters } from './thread-counters.ts';
import { serveUserLocks, ThreadUserLocks } from './thread-user-locks.ts';

export interface ThreadCoordinationOptions {
  readonly env: Env;
  readonly storage: Storage;
  readonly address: string;
  readonly featureVersion: number | undefined;
  readonly gatewayId: string;
  readonly firstThread: string | undefined;
  readonly peers: LinkedPeers;
  readonly sole: SoleThread;
  readonly logger: Logger | undefined;
}

export interface ThreadCoordination extends Omit<ClusterCoordination, 'settings'> {
  readonly settings: SettingsSync;
  /** Makes the first thread follow the records of others, and removes those of earlier runs. It may be repeated if it fails. */
  register(): Promise<void>;
}

type SharedServices = Pick<ThreadCoordination, 'ids' | 'userLocks'> & { onClaimEnded(): void };

function servicesOfFirstThread({ env, storage, peers }: ThreadCoordinationOptions): SharedServices {
  const counters = new Counters(storage, undefined, '');
  const userLocks = new LocalUserLocks(env.timers);
  peers.serveEach((link) => {
    serveCounters(link, counters);
    return serveUserLocks(link, userLocks, peers.counters.lockReplies);
  });
  return { ids: new IdAllocator(counters), userLocks, onClaimEnded: () => undefined };
}

function servicesOver(peers: LinkedPeers): SharedServices {
  const counters = new ThreadCounters(peers.linkToFirst);
  const ids = new IdAllocator(counters, { isRemote: true });
  return { ids, userLocks: new ThreadUserLocks(peers), onClaimEnded: () => counters.forgetAll() };
}

export function threadCoordination(options: ThreadCoordinationOptions): ThreadCoordination {
  const { env, storage, gatewayId, peers, sole } = options;
  const { onClaimEnded, ids, userLocks } = peers.isFirst ? servicesOfFirstThread(options) : servicesOver(peers);
  const membership = new Membership(env, storage, gatewayId);
  const { gateway, link, followers } = gatewayServices({ ...options, hasClients: true }, membership, onClaimEnded);
  const { lease, rpc } = gateway;
  const local = localWriterLocks(gateway.metadataLocks);
  const ownWriterLocks: WriterLocks = {
    ...local,
    withExclusiveLocks: (...args) => sole.during(() => local.withExclusiveLocks(...args)),
  };
  const ownLocks: ClusterWideLocks = {
    ...NO_OTHER_GATEWAYS,
    publishLock: ({ name }) => sole.hold(name),
    withdrawLock: (name) => sole.release(name),
  };
  const others = sole.choose<ClusterWideLocks>(ownLocks, followers.explicitLocks);
  let loadSettings: (version: number) => Promise<void>;
  return {
    get isShared() {
      return !sole.isAlone;
    },
    get registration() {
      return sole.isAlone ? undefined : lease;
    },
    whileMembersStay: (work) => sole.during(work),
    storage,
    features: fixedFeatures(options.featureVersion),
    leases: sole.choose(localJobLeases(gatewayId), clusterJobLeases(gatewayId)),
    schemaVersions: sole.choose(LOCAL_SCHEMA_VERSIONS, followers.schema),
    locks: createLocks({ ...gateway, others }, sole.choose(ownWriterLocks, followers.claims), link),
    userLocks,
    ids,
    // A change waits for all threads, so their copies are always current.
    settings: {
      ...LOCAL_SETTINGS,
      start: (loadAll) => {
        loadSettings = loadAll;
        return (sole.isAlone ? LOCAL_SETTINGS : followers.settings).start(loadAll);
      },
      publish: () => (sole.isAlone ? undefined : followers.settings.publish()),
      untilAccountsLoaded: () => (sole.isAlone ? undefined : followers.settings.untilAccountsLoaded()),
      close: () => followers.settings.close(),
    },
    membership,
    lease,
    rpc,
    start: async (catalog) => {
      link.attach(catalog);
      if (!sole.isAlone) await lease.start(followers);
    },
    register: async () => {
      await membership.evictEnded(undefined);
      await lease.start(followers);
      await followers.settings.start(loadSettings);
    },
    close: async () => {
      await ids.close();
      if (lease.hasStarted) await lease.close();
    },
  };
}
