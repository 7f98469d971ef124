/**
 * The transactional service of a store in the TiKV-only mode. It adds what TiKV 8.5 does differently from Shoal's stores,
 * so that clients can be tested without a TiKV cluster:
 *
 * - ScanLock returns the locks of all transactions up to a timestamp, and ResolveLock fails for a key of another one.
 * - A request to lock a key only if it exists fails with a write conflict if the key was deleted after for_update_ts.
 * - Keys and Raft entries have TiKV's default size limits.
 * - DeleteRange removes locks without telling the change feed, whose resolved ts then stays at those locks.
 * - Within the reserved disk space, prewrites and lock requests need `isAllowedOnAlmostFull`. In its second half they fail.
 * - A busy store does not say how long to wait.
 */

import { type Key, type KeyRange, MAX_TS, NO_TS, type Ts } from '../../../base/index.ts';
import type { KeyError } from '../../../tikv-lite/mvcc/key-error.ts';
import { regionKeyOf } from '../../../tikv-lite/raftstore/region-keys.ts';
import { RegionError, type RegionKv } from '../../../tikv-lite/raftstore/region-kv.ts';
import type {
  KvService,
  RegionArguments,
  RegionMethod,
  RegionReply,
  RequestContext,
} from '../../../tikv-lite/txn/kv-service.ts';
import type { Failed, OkOrFailed } from '../../../tikv-lite/txn/region-service.ts';

/** `storage.max-key-size`, which applies to the encoded key. */
const MAX_KEY_BYTES = 8192;
/** `raftstore.raft-entry-max-size`. */
const MAX_ENTRY_BYTES = 8 << 20;
/** Once this many locks were removed by DeleteRange, further ones are not remembered. */
const MAX_DELETED_LOCKS = 65_536;

/** `storage.reserve-space`, which is larger in TiKV. */
export const RESERVED_DISK_BYTES = 64 << 20;
const WRITES_THAT_NEED_SPACE: ReadonlySet<RegionMethod> = new Set([
  'prewrite',
  'pessimisticLock',
  'pessimisticLockAll',
]);

type MethodOverrides = {
  readonly [M in RegionMethod]?: (context: RequestContext, ...args: RegionArguments<M>) => Promise<RegionReply<M>>;
};

export class TikvOnlyService implements KvService {
  readonly #kv: KvService;
  /** The start_ts of each lock that DeleteRange has removed. Shoal's leader would still commit or resolve it. */
  readonly #deletedLocks = new Map<Key, Ts>();
  readonly #freeDiskBytes: () => number;

  constructor(kv: KvService, freeDiskBytes: () => number) {
    this.#freeDiskBytes = freeDiskBytes;
    this.#kv = kv;
  }

  requireReplica(context: RequestContext): RegionKv {
    return this.#kv.requireReplica(context);
  }

  requireLeader(context: RequestContext): Promise<RegionKv> {
    return this.#kv.requireLeader(context);
  }

  async handle<M extends RegionMethod>(
    context: RequestContext,
    method: M,
    args: RegionArguments<M>,
  ): Promise<RegionReply<M>> {
    const neededBytes = context.isAllowedOnAlmostFull === true ? RESERVED_DISK_BYTES / 2 : RESERVED_DISK_BYTES;
    if (WRITES_THAT_NEED_SPACE.has(method) && this.#freeDiskBytes() <= neededBytes)
      throw new RegionError('disk-full', context.regionId, 'propose failed: tikv disk full');
    const override: MethodOverrides[M] = this.#overrides[method];
    try {
      return await (override === undefined ? this.#kv.handle(context, method, args) : override(context, ...args));
    } catch (error) {
      if (!(error instanceof RegionError) || error.kind !== 'server-is-busy') throw error;
      throw new RegionError(error.kind, error.regionId, 'scheduler is busy', { backOffMs: 0 });
    }
  }

  readonly #overrides: MethodOverrides = {
    prewrite: async (context, request) => {
      const { mutations, primary, tryOnePc, forUpdateTs } = request;
      const error = keySizeError(mutations.map(({ key }) => key));
      if (error !== undefined) return { kind: 'failed', errors: [error] };
      let bytes = 0;
      for (const { key, value } of mutations) {
        // A one-phase commit writes a commit record and deletes the pessimistic lock. A lock names the primary.
        const records = tryOnePc && forUpdateTs !== NO_TS ? 2 : 1;
        bytes += records * encodedBytes(key) + (value?.length ?? 0) + (tryOnePc ? 0 : primary.length);
      }
      requireEntrySize(context, bytes);
      return this.#kv.handle(context, 'prewrite', [request]);
    },
    pessimisticLock: async (context, request, waitMs) => {
      const reply =
        toFailedReply(keySizeError([request.key])) ??
        (await this.#kv.handle(context, 'pessimisticLock', [request, waitMs]));
      if (reply.kind === 'failed' || reply.isLocked) return reply;
      return this.#kv.handle(context, 'pessimisticLock', [{ ...request, allowLockWithConflict: false }, 0]);
    },
    pessimisticLockAll: async (context, request) =>
      toFailedReply(keySizeError(request.keys)) ?? this.#kv.handle(context, 'pessimisticLockAll', [request]),
    commit: (context, request) => this.#commitOrRollBack(context, request),
    batchRollback: (context, request) => this.#commitOrRollBack(context, { ...request, commitTs: NO_TS }),
    resolveLock: (context, request) =>
      request.keys.length === 0
        ? this.#kv.handle(context, 'resolveLock', [request])
        : this.#commitOrRollBack(context, request),
    scanLocks: async (context, range, limit, maxTs) => {
      const locks = await this.#kv.handle(context, 'scanLocks', [range, limit + this.#deletedLocks.size, maxTs]);
      return locks.filter(({ key, startTs }) => !this.#isLockDeleted(key, startTs)).slice(0, limit);
    },
    destroyRange: (context, range) => this.#deleteRange(context, range),
  };

  /** Commits the keys, or rolls them back with NO_TS. Either writes a record for each key and deletes its lock. */
  async #commitOrRollBack(
    context: RequestContext,
    { keys, startTs, commitTs }: { readonly keys: readonly Key[]; readonly startTs: Ts; readonly commitTs: Ts },
  ): Promise<OkOrFailed> {
    requireEntrySize(
      context,
      keys.reduce((bytes, key) => bytes + 2 * encodedBytes(key), 0),
    );
    if (commitTs === NO_TS) {
      const left = keys.filter((key) => !this.#isLockDeleted(key, startTs));
      return left.length === 0 ? { kind: 'ok' } : this.#kv.handle(context, 'batchRollback', [{ keys: left, startTs }]);
    }
    const key = keys.find((key) => this.#isLockDeleted(key, startTs));
    if (key !== undefined) return { kind: 'failed', error: { kind: 'txn-lock-not-found', key } };
    return this.#kv.handle(context, 'commit', [{ keys, startTs, commitTs }]);
  }

  async #deleteRange(context: RequestContext, range: KeyRange): Promise<void> {
    const locks = await this.#kv.handle(context, 'scanLocks', [range, MAX_DELETED_LOCKS, MAX_TS]);
    if (this.#deletedLocks.size < MAX_DELETED_LOCKS)
      for (const { key, startTs } of locks) this.#deletedLocks.set(key, startTs);
    await this.#kv.handle(context, 'destroyRange', [range]);
  }

  #isLockDeleted(key: Key, startTs: Ts): boolean {
    return this.#deletedLocks.get(key) === startTs;
  }
}

function encodedBytes(key: Key): number {
  return regionKeyOf(key).length;
}

function keySizeError(keys: readonly Key[]): KeyError | undefined {
  const sizeBytes = keys.map(encodedBytes).find((bytes) => bytes > MAX_KEY_BYTES);
  return sizeBytes === undefined ? undefined : { kind: 'key-too-large', sizeBytes, maxBytes: MAX_KEY_BYTES };
}

function toFailedReply(error: KeyError | undefined): Failed | undefined {
  return error && { kind: 'failed', error };
}

function requireEntrySize({ regionId }: RequestContext, bytes: number): void {
  if (bytes > MAX_ENTRY_BYTES)
    throw new RegionError(
      'raft-entry-too-large',
      regionId,
      `raft entry is too large, region ${regionId}, entry size ${bytes}`,
    );
}
