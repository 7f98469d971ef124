/**
 * The two implementations of `BulkWrite`, which writes many key-value pairs at once. One ingests the pairs directly
 * into the regions of this process. The other writes them in one optimistic transaction, and works with any store.
 */

import type { Key, KvPair, Ts, ValueOrPromise } from '../../base/index.ts';
import { FixedWidthPairs } from '../../engine/index.ts';
import { rangeContains } from '../kv/key-tree.ts';
import type { RegionService } from '../txn/region-service.ts';
import { MAX_COMMIT_BACK_OFF_MS } from './back-off.ts';
import { type ClientContext, newBackOff } from './client-context.ts';
import { isRetryable, regionFailure, waitAfter } from './failures.ts';
import type { BulkWrite, BulkWriteOptions, Storage, Transaction } from './storage.ts';

/** A transaction of this size commits in one phase, and is cheap to repeat after a conflict. */
const TRANSACTION_PAIRS = 1024;
const MAX_TRANSACTION_BYTES = 1 << 30;

/** The transaction starts at the timestamp of the bulk write, so any later change of one of its keys is a write conflict. */
export class TransactionalBulkWrite implements BulkWrite {
  readonly preferredPairs = TRANSACTION_PAIRS;
  readonly #transaction: Transaction;

  constructor(storage: Pick<Storage, 'begin'>, ts: Ts, options: BulkWriteOptions = {}) {
    this.#transaction = storage.begin(ts, { ...options, mode: 'optimistic', maxMemoryBytes: MAX_TRANSACTION_BYTES });
  }

  async write(given: readonly KvPair[] | FixedWidthPairs, areUnique: boolean): Promise<readonly Key[]> {
    const transaction = this.#transaction;
    const pairs = given instanceof FixedWidthPairs ? given.toPairs() : given;
    const stored = areUnique ? await transaction.batchGet(pairs.map(({ key }) => key)) : undefined;
    const rejected: Key[] = [];
    for (const { key, value } of pairs) {
      // An overlapping call may have written the key while this one was reading.
      const existing = stored && (transaction.buffered(key) ?? stored.get(key));
      if (existing === undefined) transaction.put(key, value);
      else if (Buffer.compare(existing, value) !== 0) rejected.push(key);
    }
    return rejected;
  }

  async commit(): Promise<void> {
    await this.#transaction.commit();
  }

  abort(): ValueOrPromise<void> {
    return this.#transaction.rollback();
  }
}

/** Writes each pair at once as a version older than every transaction, so nothing conflicts and the size has no limit. */
export class IngestedBulkWrite implements BulkWrite {
  readonly preferredPairs = Number.POSITIVE_INFINITY;
  readonly abort: () => void;
  readonly #context: ClientContext;
  readonly #asOf: Ts;

  constructor(context: ClientContext, asOf: Ts) {
    this.#context = context;
    this.#asOf = asOf;
    // Garbage collection must keep later deletions, because they are the only sign that a pair is out of date.
    this.abort = context.active.hold(asOf);
  }

  write(pairs: readonly KvPair[] | FixedWidthPairs, areUnique: boolean): Promise<readonly Key[]> {
    return ingestPairs(this.#context, pairs, this.#asOf, areUnique);
  }

  async commit(): Promise<void> {
    this.abort();
  }
}

async function ingestPairs(
  context: ClientContext,
  given: readonly KvPair[] | FixedWidthPairs,
  asOf: Ts,
  areDistinct: boolean,
): Promise<readonly Key[]> {
  if (given instanceof FixedWidthPairs && !areDistinct && (await ingestAsOne(context, given, asOf))) return [];
  const pairs = given instanceof FixedWidthPairs ? given.toPairs() : given;
  const left: Key[] = [];
  const backOff = newBackOff(context, MAX_COMMIT_BACK_OFF_MS);
  for (let at = 0; at < pairs.length; ) {
    context.garbage.require(asOf);
    const region: RegionService = await context.router.locate(pairs[at]!.key);
    const end = endWithin(region, pairs, at);
    try {
      left.push(...(await region.shortcuts!.ingest({ pairs: pairs.slice(at, end), asOf, areDistinct })));
      at = end;
    } catch (error) {
      if (!isRetryable(error)) throw regionFailure(error);
      context.router.failed(region, error);
      await waitAfter(error, backOff);
    }
  }
  context.garbage.require(asOf);
  return left;
}

/** Ingests the pairs as one batch. Returns false if other keys exist between them or if they span regions. */
async function ingestAsOne(context: ClientContext, pairs: FixedWidthPairs, asOf: Ts): Promise<boolean> {
  context.garbage.require(asOf);
  const region: RegionService = await context.router.locate(pairs.first);
  if (!rangeContains(region.range, pairs.last)) return false;
  try {
    if (!(await region.shortcuts!.ingestEven(pairs))) return false;
  } catch (error) {
    if (!isRetryable(error)) throw regionFailure(error);
    return false;
  }
  context.garbage.require(asOf);
  return true;
}

/**
 * Returns the end of the pairs within the region. It includes at least one, so that a wrong region returns a region
 * error.
 */
function endWithin({ range }: RegionService, pairs: readonly KvPair[], from: number): number {
  if (range.end === undefined || pairs.at(-1)!.key < range.end) return pairs.length;
  let end = from + 1;
  while (end < pairs.length && pairs[end]!.key < range.end) end++;
  return end;
}
