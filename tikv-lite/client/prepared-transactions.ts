/**
 * Finishes prepared transactions, for XA. A prepared transaction has prewritten all its keys, and its primary lock
 * never expires, so lock resolution leaves it alone. Readers push its min_commit_ts and bypass its locks, until its
 * commit claims priority (`commit-priority.ts`).
 *
 * Any process that has its `PreparedLocks` can finish it. The caller must record the decision first, and may then
 * repeat every call here, also from several processes at once. Only TiKV's ordinary commands are used.
 */

import {
  type Key,
  type KeyRange,
  type KvPair,
  NO_TS,
  prefixRange,
  type Ts,
  type ValueOrPromise,
  yieldNow,
} from '../../base/index.ts';
import { NEVER_EXPIRES } from '../mvcc/lock.ts';
import type { RegionService } from '../txn/region-service.ts';
import { MAX_COMMIT_BACK_OFF_MS } from './back-off.ts';
import { type ClientContext, newBackOff } from './client-context.ts';
import { lockingKeys, type Mutations } from './commit/mutations.ts';
import { ttlWithPriority } from './commit-priority.ts';
import { backOffOrThrow, keyFailure, throwIfFailed } from './failures.ts';
import { MANAGED_LOCK_TTL_MS } from './heart-beats.ts';
import { renewRangeLocks } from './locks/store-range-locks.ts';
import { resolveLocksIn } from './resolve-regions.ts';
import type { PreparedLocks, PreparedTransactions } from './storage.ts';

/** Keys that share this many bytes get one range. It is the prefix of a table's rows, or of its indexes. */
const GROUPING_KEY_PREFIX_BYTES = 11;
/** The bounds of a range are cut to this length. */
const MAX_RANGE_BOUND_BYTES = 40;
/** The last range is extended instead of adding more. */
const MAX_LOCKED_RANGES = 256;
const KEYS_PER_YIELD = 4096;

/** Returns a few short ranges that cover all keys of the sorted mutations. */
export async function lockedRanges({ timers }: ClientContext, mutations: Mutations): Promise<readonly KeyRange[]> {
  const spans: { readonly first: Key; last: Key }[] = [];
  for (let at = 0; at < mutations.length; at += KEYS_PER_YIELD) {
    if (at > 0) await yieldNow(timers);
    const end = at + KEYS_PER_YIELD;
    for (const key of 'endOfPiece' in mutations ? mutations.keys(at, end) : lockingKeys(mutations.slice(at, end))) {
      const span = spans.at(-1);
      const isSameGroup = span !== undefined && key.startsWith(span.last.slice(0, GROUPING_KEY_PREFIX_BYTES));
      if (span !== undefined && (isSameGroup || spans.length === MAX_LOCKED_RANGES)) span.last = key;
      else spans.push({ first: key, last: key });
    }
  }
  return spans.map(({ first, last }) => ({
    start: first.slice(0, MAX_RANGE_BOUND_BYTES) as Key,
    end: prefixRange(last.slice(0, MAX_RANGE_BOUND_BYTES) as Key).end,
  }));
}

/** Returns a few short ranges that cover the given ones, which are in key order. */
export function coveringRanges(ranges: readonly KeyRange[]): readonly KeyRange[] {
  const few = ranges.slice(0, MAX_LOCKED_RANGES);
  return few.map(({ start, end: ownEnd }, at) => {
    const end = at === few.length - 1 ? ranges.at(-1)!.end : ownEnd;
    const isShort = end === undefined || end.length <= MAX_RANGE_BOUND_BYTES;
    return {
      start: start.slice(0, MAX_RANGE_BOUND_BYTES) as Key,
      end: isShort ? end : prefixRange(end.slice(0, MAX_RANGE_BOUND_BYTES) as Key).end,
    };
  });
}

export class ClientPreparedTransactions implements PreparedTransactions {
  readonly #context: ClientContext;

  constructor(context: ClientContext) {
    this.#context = context;
  }

  async commit(locks: PreparedLocks, lastWrite?: KvPair): Promise<Ts> {
    const { primary, startTs } = locks;
    const { oracle } = this.#context;
    const known = await this.#outcome(locks);
    if (known !== undefined) return known;
    if (lastWrite !== undefined) await this.#prewrite(locks, lastWrite);
    const backOff = newBackOff(this.#context, MAX_COMMIT_BACK_OFF_MS);
    for (; ; await backOff.wait('lock', 'readers that keep postponing the commit')) {
      const done = await this.#withRegionOf(primary, async (region) => {
        // Skip one timestamp, which a store may have chosen for another writer of a key that was not locked.
        await oracle.getTs();
        return region.commit({ keys: [primary], startTs, commitTs: await oracle.getTs() });
      });
      if (done.kind === 'failed' && done.error.kind === 'commit-ts-expired') {
        // The mark needs no expiry, because the decision is recorded and other processes finish the commit.
        const adviseTtlMs = ttlWithPriority(NEVER_EXPIRES);
        await this.#withRegionOf(primary, (region) => region.txnHeartBeat({ primary, startTs, adviseTtlMs }));
        continue;
      }
      // An earlier attempt or another process may have committed the primary, with another timestamp.
      const commitTs = await this.#outcome(locks);
      if (commitTs !== undefined) return commitTs;
      throwIfFailed(done);
    }
  }

  async rollBack({ primary, startTs }: PreparedLocks): Promise<void> {
    throwIfFailed(await this.#withRegionOf(primary, (region) => region.batchRollback({ keys: [primary], startTs })));
  }

  keepAlive({ startTs, readRanges = [] }: PreparedLocks): Promise<void> {
    return renewRangeLocks(this.#context, startTs, readRanges);
  }

  release({ startTs, ranges, readRanges = [] }: PreparedLocks, commitTs: Ts): Promise<void> {
    return resolveLocksIn(this.#context, [...ranges, ...readRanges], { startTs, commitTs });
  }

  /** Returns the commit_ts, undefined while the primary is locked, or NO_TS if there is neither a lock nor a commit. */
  async #outcome({ primary, startTs }: PreparedLocks): Promise<Ts | undefined> {
    const reply = await this.#withRegionOf(primary, (region) =>
      region.checkTxnStatus({
        primary,
        lockTs: startTs,
        callerStartTs: NO_TS,
        currentTs: startTs,
        rollbackIfNotExist: true,
        forceSyncCommit: false,
        resolvingPessimisticLock: false,
        verifyIsPrimary: true,
      }),
    );
    if (reply.kind === 'failed') throw keyFailure(reply.error);
    if (reply.status.kind === 'alive') return undefined;
    return reply.status.kind === 'committed' ? reply.status.commitTs : NO_TS;
  }

  /** Adds a secondary key. This is safe because every process that commits the primary has prewritten it before. */
  async #prewrite({ primary, startTs, keyCount }: PreparedLocks, { key, value }: KvPair): Promise<void> {
    const reply = await this.#withRegionOf(key, (region) =>
      region.prewrite({
        mutations: [{ op: 'put', key, value }],
        primary,
        startTs,
        lockTtlMs: MANAGED_LOCK_TTL_MS,
        forUpdateTs: NO_TS,
        // Stores must treat the key like the other keys of a large transaction.
        txnSize: keyCount,
        minCommitTs: (startTs + 1n) as Ts,
        maxCommitTs: NO_TS,
        tryOnePc: false,
        isRetryRequest: true,
      }),
    );
    if (reply.kind === 'failed') throw keyFailure(reply.errors[0]!);
  }

  /** Runs an idempotent step on the region of a key, and retries after region errors. Throws TransactionError. */
  async #withRegionOf<T>(key: Key, step: (region: RegionService) => ValueOrPromise<T>): Promise<T> {
    const { router } = this.#context;
    const backOff = newBackOff(this.#context, MAX_COMMIT_BACK_OFF_MS);
    for (;;) {
      let region: RegionService | undefined;
      try {
        region = await router.locate(key);
        return await step(region);
      } catch (error) {
        await backOffOrThrow(router, region, error, backOff);
      }
    }
  }
}
