/** Validates ranges on TiKV: the client reads each range at two timestamps, and compares the results. */

import { type Key, type KeyRange, type KvPair, nextKey, type Ts } from '../../../base/index.ts';
import { endOf } from '../../kv/key-tree.ts';
import type { RangeRead } from '../../mvcc/range-lock.ts';
import { LockedRead, readTsOf, type ScanPage } from '../../mvcc/read.ts';
import type { RegionService } from '../../txn/region-service.ts';
import { type ClientContext, newBackOff } from '../client-context.ts';
import type { TransactionStart } from '../heart-beats.ts';
import type { LockWaiter } from '../locks/lock-waiter.ts';
import { PassedLocks } from '../passed-locks.ts';
import { forEachRangePart } from '../range-batches.ts';
import { inParallel } from '../region-groups.ts';
import { type ScanFilter, TransactionError } from '../storage.ts';

const PAIRS_PER_PAGE = 1024;
/** Each comparison holds two pages, and a page may have a row of several megabytes. */
const PARALLEL_READS = 8;
/** How long the check waits for another commit, which may itself be waiting for this one. */
const COMMIT_WAIT_MS = 3000;

export interface ValidatedRead extends RangeRead {
  readonly filter?: ScanFilter | undefined;
}

interface ValidationContext {
  readonly waiter: LockWaiter;
  readonly context: ClientContext;
  readonly transaction: TransactionStart;
}

/** Throws TransactionError if another transaction has changed one of the ranges by `commitTs`. */
export async function validateReads(
  validation: ValidationContext,
  reads: readonly ValidatedRead[],
  commitTs: Ts,
): Promise<void> {
  const { context, waiter } = validation;
  // Below the safe point, a deletion may have been garbage-collected.
  for (const { sinceTs } of reads) context.garbage.require(sinceTs);
  await inParallel(reads, PARALLEL_READS, (read) =>
    forEachRangePart(
      context,
      read.range,
      newBackOff(context, undefined, waiter.checkInterrupted),
      async (region, part) => {
        for (let { start } = part; start < endOf(part);) {
          waiter.checkInterrupted?.();
          start = await comparePages(validation, region, { ...read, range: { start, end: part.end } }, commitTs);
        }
      },
    ),
  );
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
  for (let deadlineMs: number | undefined; ;) {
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
