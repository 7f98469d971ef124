/** Planted bugs in follower, stale and local reads, which skip the required freshness checks. */

import type { RequestContext, Store } from '../../../tikv-lite/index.ts';
import type {
  KvService,
  OwnStore,
  RegionArguments,
  RegionMethod,
  RegionReply,
} from '../../../tikv-lite/txn/kv-service.ts';
import type { RegionReadIndex } from '../../../tikv-lite/txn/read-indexes.ts';
import { ReplicaRegion, readTsOfCall } from '../../../tikv-lite/txn/replica-region.ts';

/**
 * 'stale': whatever the replica's safe_ts. 'follower': without the leader's commit index, from what is applied.
 */
export function carelessReads(what: 'stale' | 'follower', service: KvService, store: Store): KvService {
  const isMeant = ({ staleRead, replicaRead }: RequestContext): boolean =>
    what === 'stale' ? staleRead === true : replicaRead === true && staleRead !== true;
  return {
    requireReplica: (context) => service.requireReplica(context),
    requireLeader: (context) => service.requireLeader(context),
    handle: async <M extends RegionMethod>(
      context: RequestContext,
      method: M,
      args: RegionArguments<M>,
    ): Promise<RegionReply<M>> => {
      if (!isMeant(context) || readTsOfCall(method, args) === undefined) {
        return await service.handle(context, method, args);
      }
      const { isLeader } = service.requireReplica(context);
      const kv = store.region(context.regionId);
      if (isLeader || kv === undefined) return await service.handle(context, method, args);
      const pause = (): Promise<void> => store.pause(0);
      const replica = new ReplicaRegion({ kv, isHere: () => true, pause, heedsLocks: what === 'follower' });
      return (await replica.call(method, args)) as RegionReply<M>;
    },
  };
}

/** A node that has lost the lease of a region still returns the latest values that it read as the leader. */
export function localReadsWithoutLease(own: OwnStore): OwnStore {
  const latest = new Map<unknown, unknown>();
  return {
    storeId: own.storeId,
    findServingRegion: (context) => own.findServingRegion(context),
    call: <M extends RegionMethod>(context: RequestContext, method: M, args: RegionArguments<M>) => {
      if (method !== 'getLatest') return own.call(context, method, args);
      const [key] = args as RegionArguments<'getLatest'>;
      if (own.findServingRegion(context) === undefined && latest.has(key)) return latest.get(key) as RegionReply<M>;
      const reply = own.call(context, method, args);
      if (reply instanceof Uint8Array) latest.set(key, reply);
      return reply;
    },
  };
}

/** The leader reports a read index that is too low, or omits its locks, so that nodes read stale data from their followers. */
export function carelessReadIndexes(omitted: 'entries' | 'locks', service: KvService): KvService {
  const falsify = (index: RegionReadIndex): RegionReadIndex =>
    omitted === 'locks' ? { ...index, locked: [] } : { ...index, applied: { index: 0, term: 0 } };
  return {
    requireReplica: (context) => service.requireReplica(context),
    requireLeader: (context) => service.requireLeader(context),
    async handle<M extends RegionMethod>(
      context: RequestContext,
      method: M,
      args: RegionArguments<M>,
    ): Promise<RegionReply<M>> {
      const reply = await service.handle(context, method, args);
      return method === 'readIndexes' ? ((reply as RegionReply<'readIndexes'>).map(falsify) as typeof reply) : reply;
    },
  };
}
