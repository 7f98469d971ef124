/**
 * The two implementations of `BulkWrite`, which writes many key-value pairs at once. One ingests the pairs as
 * committed versions. The other writes them in one optimistic transaction, and works with any store.
 */

import type { Key, KvPair, Ts, ValueOrPromise } from '../../base/index.ts';
import { FixedWidthPairs } from '../../engine/index.ts';
import { rangeContains } from '../kv/key-tree.ts';
import type { IngestRequest } from '../mvcc/commands/ingest.ts';
import type { RegionService } from '../txn/region-service.ts';
import { MAX_COMMIT_BACK_OFF_MS } from './back-off.ts';
import { type ClientContext, fastPathResult, newBackOff } from './client-context.ts';
import { backOffOrThrow, isRetryable, regionFailure } from './failures.ts';
import { endOfBatch } from './region-groups.ts';
import type { BulkWrite, BulkWriteOptions, CommitTsUpperBound, Storage, Transaction } from './storage.ts';

/** A transaction of this size commits in one phase, and is cheap to repeat after a conflict. */
const PAIRS_PER_TRANSACTION = 1024;
const MAX_TRANSACTION_BYTES = 1 << 30;
/** In a cluster, this bounds the work that another gateway repeats if this one dies, and the delay of garbage collection. */
const PAIRS_PER_REMOTE_INGEST = 1 << 20;
/** The size of one request, unless it has a single pair. */
const MAX_INGEST_BYTES = 2 << 20;

/** The transaction starts at the timestamp of the bulk write, so any later change of one of its keys is a write conflict. */
export class TransactionalBulkWrite implements BulkWrite {
  readonly preferredPairs = PAIRS_PER_TRANSACTION;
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
  readonly preferredPairs: number;
  readonly abort: () => void;
  readonly #context: ClientContext;
  readonly #asOf: Ts;
  readonly #commitTsBound: CommitTsUpperBound | undefined;

  constructor(context: ClientContext, asOf: Ts, bound: CommitTsUpperBound | undefined) {
    this.preferredPairs = context.traits.isInProcess ? Number.POSITIVE_INFINITY : PAIRS_PER_REMOTE_INGEST;
    this.#context = context;
    this.#asOf = asOf;
    this.#commitTsBound = bound;
    // Garbage collection must keep later deletions, because they are the only sign that a pair is out of date.
    this.abort = context.active.pinTs(asOf);
  }

  async write(given: readonly KvPair[] | FixedWidthPairs, areDistinct: boolean): Promise<readonly Key[]> {
    const [context, asOf] = [this.#context, this.#asOf];
    if (this.#commitTsBound !== undefined) await checkCommitTsBound(context, this.#commitTsBound);
    if (!(given instanceof FixedWidthPairs)) return ingestPairs(context, { pairs: given, asOf, areDistinct });
    if (!areDistinct && context.traits.isInProcess && (await tryIngestInOneRequest(context, given, asOf))) return [];
    return ingestPairs(context, { pairs: given.toPairs(), asOf, areDistinct });
  }

  async commit(): Promise<void> {
    this.abort();
  }
}

/** Stops a client that has lost its schema lease. A request that it has already sent is as harmless as a repeated one. */
async function checkCommitTsBound({ oracle }: ClientContext, bound: CommitTsUpperBound): Promise<void> {
  const nowTs = await Promise.resolve(oracle.getTs()).catch((error: unknown) => {
    throw regionFailure(error);
  });
  if (nowTs > bound.allowedUntil) await bound.allow(nowTs);
}

/** Ingests region by region, and returns the rejected keys. A request that may have been executed is simply repeated. */
export async function ingestPairs(context: ClientContext, request: IngestRequest): Promise<readonly Key[]> {
  const { pairs, asOf } = request;
  const left: Key[] = [];
  const backOff = newBackOff(context, MAX_COMMIT_BACK_OFF_MS);
  for (let at = 0; at < pairs.length;) {
    context.garbage.require(asOf);
    const region: RegionService = await context.router.locate(pairs[at]!.key);
    const end = endOfBatch(pairs, at, region.range.end, { keys: pairs.length, bytes: MAX_INGEST_BYTES });
    try {
      left.push(...(await region.ingest({ ...request, pairs: pairs.slice(at, end) })));
      at = end;
    } catch (error) {
      await backOffOrThrow(context.router, region, error, backOff);
    }
  }
  context.garbage.require(asOf);
  return left;
}

/** Ingests the pairs as one batch. Returns false if other keys exist between them, or if they are not in one local region. */
async function tryIngestInOneRequest(context: ClientContext, pairs: FixedWidthPairs, asOf: Ts): Promise<boolean> {
  context.garbage.require(asOf);
  const { range, shortcuts }: RegionService = await context.router.locate(pairs.first);
  if (shortcuts?.ingestEven === undefined || !rangeContains(range, pairs.last)) return false;
  try {
    if (!(await fastPathResult(context, shortcuts.ingestEven(pairs)))) return false;
  } catch (error) {
    if (!isRetryable(error)) throw regionFailure(error);
    return false;
  }
  context.garbage.require(asOf);
  return true;
}
