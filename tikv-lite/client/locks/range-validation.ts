/**
 * Verifies at the commit of a transaction in a cluster that what it has locked is unchanged, because a crash of a leader
 * loses locks. The check runs after the commit_ts is chosen and before the commit is decided. It raises the stores'
 * max_ts, so a change that it does not see commits later.
 *
 * Stores with range locks run the check themselves. On other stores, such as TiKV, the client reads each range at both
 * timestamps and compares the results.
 */

import { groupBy, type Key, type KeyRange, type KvPair, NO_TS, nextKey, type Ts } from '../../../base/index.ts';
import { endOf } from '../../kv/key-tree.ts';
import type { RangeRead } from '../../mvcc/range-lock.ts';
import { LockedRead, readTsOf, type ScanPage } from '../../mvcc/read.ts';
import type { RegionService } from '../../txn/region-service.ts';
import type { BackOff } from '../back-off.ts';
import { type ClientContext, newBackOff } from '../client-context.ts';
import { regionFailure, throwIfFailed } from '../failures.ts';
import { ageMsOf, MANAGED_LOCK_TTL_MS, type TransactionStart } from '../heart-beats.ts';
import { PassedLocks } from '../passed-locks.ts';
import { forEachRangeBatch, forEachRangePart } from '../range-batches.ts';
import { forEachRegion, inParallel } from '../region-groups.ts';
import { type ScanFilter, TransactionError } from '../storage.ts';
import type { LockWaiter } from './lock-waiter.ts';

const PAIRS_PER_PAGE = 1024;
/** Each comparison holds two pages, and a page may have a row of several megabytes. */
const PARALLEL_READS = 8;
/** How long the check waits for another commit, which may itself be waiting for this one. */
const COMMIT_WAIT_MS = 3000;

export interface ValidatedRead extends RangeRead {
  readonly filter?: ScanFilter | undefined;
}

export interface ValidationContext {
  readonly waiter: LockWaiter;
  readonly context: ClientContext;
  readonly transaction: TransactionStart;
  /** The stores have range locks. */
  readonly areLocked: boolean;
}

/**
 * Throws TransactionError if another transaction has changed one of the ranges by `commitTs`. For stores with range locks,
 * the ranges must be disjoint and in key order.
 */
export async function validateReads(
  validation: ValidationContext,
  reads: readonly ValidatedRead[],
  commitTs: Ts,
): Promise<void> {
  const { context, transaction, areLocked, waiter } = validation;
  const { startTs } = transaction;
  // Below the safe point, a deletion may have been garbage-collected.
  for (const { sinceTs } of reads) context.garbage.require(sinceTs);
  const backOff = (): BackOff => newBackOff(context, undefined, waiter.checkInterrupted);
  if (areLocked)
    return forEachRangeBatch(context, reads, backOff(), async (region, batch) =>
      throwIfFailed(await region.checkRanges({ startTs, commitTs, reads: batch, lockedKeys: [] })),
    );
  await inParallel(reads, PARALLEL_READS, (read) =>
    forEachRangePart(context, read.range, backOff(), async (region, part) => {
      for (let { start } = part; start < endOf(part); ) {
        waiter.checkInterrupted?.();
        start = await comparePages(validation, region, { ...read, range: { start, end: part.end } }, commitTs);
      }
    }),
  );
}

/** Throws TransactionError if a transaction without writes has lost one of its pessimistic locks. */
export async function validateLocks(
  validation: ValidationContext,
  locked: ReadonlyMap<Key, Ts>,
  primary: Key,
): Promise<void> {
  const { context, transaction, areLocked } = validation;
  const { startTs } = transaction;
  const check = async (region: RegionService, lockedKeys: readonly Key[]): Promise<void> => {
    if (areLocked) return throwIfFailed(await region.checkRanges({ startTs, commitTs: NO_TS, reads: [], lockedKeys }));
    // Locking the keys again fails if another transaction has changed or locked one of them.
    const lockTtlMs = MANAGED_LOCK_TTL_MS + ageMsOf(context, transaction);
    for (const [forUpdateTs, keys] of groupBy(lockedKeys, (key) => locked.get(key) ?? startTs)) {
      const minCommitTs = (forUpdateTs + 1n) as Ts;
      const done = await region.pessimisticLockAll({ keys, primary, startTs, forUpdateTs, lockTtlMs, minCommitTs });
      if (done.kind === 'failed') throw new TransactionError('aborted', 'the transaction lost its locks', keys[0]);
    }
  };
  await forEachRegion(
    context,
    [...locked.keys()],
    newBackOff(context, undefined, validation.waiter.checkInterrupted),
    check,
  ).catch((error: unknown) => {
    throw regionFailure(error);
  });
}

/** Compares the first pages, and returns the key to continue from. In the caller's loop, they would outlive the next read. */
async function comparePages(
  validation: ValidationContext,
  region: RegionService,
  { range, sinceTs, filter }: ValidatedRead,
  commitTs: Ts,
): Promise<Key> {
  const read = (ts: Ts): Promise<ScanPage> => readPastWriters(validation, region, range, ts);
  const [before, now] = await Promise.all([read(sinceTs), read(commitTs)]);
  // The pages may end at different keys. What lies beyond the shorter one is read again.
  const [beforeEnd, nowEnd] = [before.rest?.start ?? endOf(range), now.rest?.start ?? endOf(range)];
  const end = beforeEnd < nowEnd ? beforeEnd : nowEnd;
  const [old, current] = [before.pairs.filter(({ key }) => key < end), now.pairs.filter(({ key }) => key < end)];
  for (const [pairs, others, ts] of [
    [old, current, sinceTs],
    [current, old, commitTs],
  ] as const) {
    await inParallel(pairsMissingFrom(others, pairs), PARALLEL_READS, async (pair) => {
      if (filter === undefined || (await passesFilter(validation, filter, pair, ts))) throw keyChangedError(pair.key);
    });
  }
  return end;
}

/** Both lists are in key order. */
function pairsMissingFrom(others: readonly KvPair[], pairs: readonly KvPair[]): KvPair[] {
  let at = 0;
  return pairs.filter((pair) => {
    while (at < others.length && others[at]!.key < pair.key) at++;
    return !isSamePair(pair, others[at]);
  });
}

/** `pair` was read at `ts`. */
async function passesFilter(validation: ValidationContext, filter: ScanFilter, pair: KvPair, ts: Ts): Promise<boolean> {
  const result = filter(pair);
  if (typeof result === 'boolean') return result;
  const { context } = validation;
  let record: KvPair | undefined;
  await forEachRangePart(
    context,
    { start: result, end: nextKey(result) },
    newBackOff(context),
    async (region, part) => {
      [record] = (await readPastWriters(validation, region, part, ts)).pairs;
    },
  );
  return record === undefined || filter(record) !== false;
}

/**
 * Reads a page past the transaction's own locks. Other writers are made to commit above `ts`, or are waited for briefly.
 * Of two commits with priority that wait for each other, the younger one gives up at once.
 */
async function readPastWriters(
  { context, transaction: { startTs }, waiter }: ValidationContext,
  region: RegionService,
  range: KeyRange,
  ts: Ts,
): Promise<ScanPage> {
  const backOff = newBackOff(context, undefined, waiter.checkInterrupted);
  const [locks, passed] = [new PassedLocks(context.resolver, ts), new Set<Ts>()];
  locks.bypass.ignored.add(startTs);
  for (let deadlineMs: number | undefined; ; ) {
    const page = await region.scan(range, readTsOf(ts), PAIRS_PER_PAGE, false, locks.bypass);
    if (!(page instanceof LockedRead)) return page;
    const blocked = await locks.pass([page.lock], passed, backOff);
    if (blocked === undefined) continue;
    deadlineMs ??= context.clock.monotonicMs() + COMMIT_WAIT_MS;
    const givesWay = blocked === 'yield' && page.lock.startTs < startTs && context.heartBeats.prioritized.has(startTs);
    if (givesWay || context.clock.monotonicMs() > deadlineMs) throw keyChangedError(page.lock.key);
    await backOff.wait('lock', 'a lock');
  }
}

function isSamePair(pair: KvPair, other: KvPair | undefined): boolean {
  return pair.key === other?.key && Buffer.compare(pair.value, other.value) === 0;
}

function keyChangedError(key: Key): TransactionError {
  return new TransactionError('write-conflict', 'another transaction changed a range that this one has read', key);
}
