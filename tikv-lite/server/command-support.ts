/** Helpers that the command handlers of the tikvpb.Tikv service share. */

import { type Key, type KeyRange, keyToBytes, type Logger, messageOf, type RegionId } from '../../base/index.ts';
import type { errorpb, kvrpcpb } from '../../base/rpc/index.ts';
import type { LockInfo } from '../mvcc/lock.ts';
import { RegionError, type RegionKv } from '../raftstore/region-kv.ts';
import type { RequestContext } from '../txn/kv-service.ts';
import { NO_BYTES } from './convert/basics.ts';
import { lockInfoToProto } from './convert/key-error.ts';
import { regionErrorToProto } from './convert/region-error.ts';

/** Where the commands find the ranges of regions. */
export interface RegionsOfStore {
  region(regionId: RegionId): RegionKv | undefined;
}

/** Wraps a function as a command handler that reports every error in the response, so that each request gets one. */
export type CommandWrapper = <Request, Response>(
  type: { decode(bytes: Uint8Array): Response; create(base: never): unknown },
  run: (request: Request) => Promise<NoInfer<Response>>,
) => (request: Request) => Promise<Response>;

/** Errors other than region errors are bugs. They are logged, and the client retries. */
export function commandWrapper(logger: Logger | undefined): CommandWrapper {
  return (type, run) => {
    const create = type.create as (base: { regionError: errorpb.Error }) => Awaited<ReturnType<typeof run>>;
    return async (request) => {
      try {
        return await run(request);
      } catch (error) {
        if (error instanceof RegionError) return create.call(type, { regionError: regionErrorToProto(error) });
        logger?.error({ err: error }, 'a KV command failed unexpectedly; the client will retry');
        return create.call(type, { regionError: { message: messageOf(error) } });
      }
    };
  };
}

export function keyLockedError(lock: LockInfo): kvrpcpb.KeyError {
  return { retryable: '', abort: '', locked: lockInfoToProto(lock) };
}

export function lockedPair(lock: LockInfo): kvrpcpb.KvPair {
  return { key: keyToBytes(lock.key), value: NO_BYTES, commitTs: 0n, error: keyLockedError(lock) };
}

/** The user keys of the region a request is for; everything when it is not here, which the service will refuse. */
export function regionRange(store: RegionsOfStore, context: RequestContext): KeyRange {
  return store.region(context.regionId)?.regionRange ?? { start: '' as Key };
}

/** Returns the cluster id in the context of a request, which TiKV's clients set, or 0. */
export function clusterIdOf(request: object): bigint {
  return (request as { readonly context?: kvrpcpb.Context }).context?.clusterId ?? 0n;
}
