/**
 * The client side of the Percolator commit protocol. It uses one-phase commit if the transaction fits into one region
 * and one Raft log entry, async commit if it is small, and two-phase commit otherwise.
 *
 * Success is reported once the outcome is decided and durable: after the one-phase write, after all prewrites of an
 * async commit, or after the commit of the primary key. The remaining keys are committed in the background. A large
 * transaction is prewritten and committed in batches, yielding between them so that other sessions are not delayed.
 *
 * If a request that can decide the outcome gets no response, the store may have executed it or may still do so. The
 * client then reports failure only after it has written a rollback record on the primary key, which rules out a commit.
 * If that write fails too, the outcome is 'undetermined'.
 */

import {
  isPromise,
  type Key,
  type KvPair,
  MAX_TS,
  NO_TS,
  recoverWith,
  reportIfBug,
  type Ts,
  type ValueOrPromise,
  within,
  yieldNow,
} from '../../base/index.ts';
import type { CommitRequest } from '../mvcc/commands/commit.ts';
import type { Mutation, PrewriteRequest } from '../mvcc/commands/prewrite.ts';
import type { KeyError } from '../mvcc/key-error.ts';
import { NEVER_EXPIRES } from '../mvcc/lock.ts';
import type { RangeRead } from '../mvcc/range-lock.ts';
import { RegionError } from '../raftstore/region-kv.ts';
import type { Done, PrewriteReply, RegionService } from '../txn/region-service.ts';
import {
  type BackOff,
  MAX_CLEAN_UP_BACK_OFF_MS,
  MAX_COMMIT_BACK_OFF_MS,
  MAX_PREWRITE_BACK_OFF_MS,
} from './back-off.ts';
import { ingestPairs } from './bulk-write.ts';
import { type ClientContext, newBackOff } from './client-context.ts';
import { isRetryable, keyFailure, mayHaveRun, mayHaveWritten, regionFailure, waitAfter } from './failures.ts';
import { ageMsOf, type HeartBeatSender, keepAlive, MANAGED_TTL_MS } from './heart-beats.ts';
import { MAX_NEW_KEYS } from './membuffer.ts';
import { lockingKeys, type ManyMutations, manyMutationsOf, mutationsOf, type Writes } from './mutations.ts';
import { lockedRanges } from './prepared-transactions.ts';
import type { RangeLocks } from './range-locks.ts';
import { forEachRegion, inKeyBatches, inParallel, runYielding } from './region-groups.ts';
import { type CommitBound, MAX_REMOTE_VALUE_BYTES, type PreparedLocks, TransactionError } from './storage.ts';
import type { References } from './tikv-locks/references.ts';
import { valueLimitOf, valueTooLarge } from './value-size.ts';

export interface Committing extends Writes {
  readonly startTs: Ts;
  /** The start time on the monotonic clock. */
  readonly startedMs: number;
  readonly forUpdateTs: Ts;
  readonly sizeBytes: number;
  readonly primary: Key | undefined;
  readonly bound: CommitBound | undefined;
  readonly writesNewKeys: boolean;
  /** The commit does not wait for locks. It fails with 'write-conflict' if a key exists or is locked. */
  readonly hasUnlockedInserts?: boolean | undefined;
  /**
   * Other transactions may write the same unlocked keys, so a commit_ts computed by a store could be below one of
   * theirs.
   */
  readonly sharesKeys?: boolean | undefined;
  /** The transaction is only prewritten, and its primary lock never expires. */
  readonly isPrepared?: boolean | undefined;
  /** The transaction's range locks, which may have to be validated. */
  readonly ranges?: RangeLocks | undefined;
  /** The foreign key conditions, if they have to be validated. */
  readonly references?: References | undefined;
  /** Waits until a key lies in no range lock of another transaction. */
  readonly untilWritable?: ((key: Key) => ValueOrPromise<void>) | undefined;
  /** Throws to interrupt a large commit, which is rolled back if it is not yet decided. */
  readonly checkInterrupted?: (() => void) | undefined;
}

/** Above this much data the region would write locks anyway. */
const ONE_PC_MAX_BYTES = 4 * 1024 * 1024;
/** TiDB's bounds for async commit: every secondary is listed in the primary's lock. */
const ASYNC_COMMIT_MAX_KEYS = 256;
const ASYNC_COMMIT_MAX_KEY_BYTES = 4096;
/** A transaction with more keys is committed in batches. */
export const FEW_COMMITTED_KEYS = 4096;
/** The batch size for new keys that no reader can see yet. */
const NEW_KEYS_PIECE = 1024;
/**
 * The size of one prewrite request (one log entry locally, client-go's size over the network) and the number of
 * concurrent requests. A large local commit yields between requests and builds the next ones while the previous one is
 * written.
 */
const LOCAL_BATCH = { keys: 128, bytes: 128 * 1024, atOnce: 2, pieces: 8 };
const REMOTE_BATCH = { keys: 1024, bytes: 16 * 1024, atOnce: 16, pieces: 1 };
/** The locks of a large transaction are written as sorted batches, which is much cheaper than removing them. */
const LOCAL_RUN = { ...LOCAL_BATCH, keys: 512 };
const OPTIMISTIC_TTL_MS = 3000;
const TTL_PER_ROOT_MIB_MS = 6000;
const MIB = 1024 * 1024;

/**
 * In a single process, a large transaction waits this long for its remaining keys to be committed. That work saturates
 * the event loop, and until it ends, the session's next reads would have to resolve locks in competition with it.
 */
const SECONDARIES_WAIT_MS = 3000;

/** A commit of this size may outlast its lock TTL, so it sends heartbeats. */
const HEART_BEAT_BYTES = 8 * MIB;

interface Committed {
  readonly commitTs: Ts;
}

interface PrewriteMode {
  readonly isAsync: boolean;
  readonly minCommitTs: Ts;
}

/** A slice of the mutations of a large transaction. */
interface Piece {
  readonly start: number;
  readonly end: number;
  /** All slices below this key are finished. */
  readonly from: Key | undefined;
}

interface Batch {
  readonly region: RegionService;
  readonly mutations: readonly Mutation[];
}

export function commitTransaction(
  context: ClientContext,
  committing: Committing,
): ValueOrPromise<{ readonly commitTs: Ts }> {
  const { buffer, locked, startTs, hasUnlockedInserts } = committing;
  const few = hasUnlockedInserts === true && !context.router.isRemote ? MAX_NEW_KEYS : FEW_COMMITTED_KEYS;
  if (buffer.packed !== undefined || buffer.size + (locked?.size ?? 0) > few)
    return commitInPieces(context, committing);
  const mutations = mutationsOf(committing);
  if (mutations.length === 0) return { commitTs: startTs };
  if (committing.writesNewKeys && mayIngest(context, committing, mutations))
    return ingestNewKeys(context, committing, mutations);
  return new Committer(context, committing, mutations).run();
}

/** In one process, a commit of new keys is as cheap as ingesting them. */
function mayIngest(context: ClientContext, { buffer }: Committing, mutations: readonly Mutation[]): boolean {
  if (!context.router.isRemote || !context.ingests() || buffer.longestValue > MAX_REMOTE_VALUE_BYTES) return false;
  return mutations.every(({ op }) => op === 'put' || op === 'insert');
}

/** Like `commitNewKeys`, this is not atomic. The keys that the stores reject are committed in the ordinary way. */
async function ingestNewKeys(
  context: ClientContext,
  committing: Committing,
  mutations: readonly Mutation[],
): Promise<Committed> {
  const pairs = mutations as readonly KvPair[];
  const rejected = new Set(await ingestPairs(context, { pairs, asOf: committing.startTs, areDistinct: false }));
  if (rejected.size === 0) return { commitTs: committing.startTs };
  const left = mutations.filter(({ key }) => rejected.has(key));
  return new Committer(context, committing, left).run();
}

async function commitInPieces(context: ClientContext, committing: Committing): Promise<{ readonly commitTs: Ts }> {
  const mutations = await sortMutations(context, committing);
  if (committing.writesNewKeys) return commitNewKeys(context, committing, mutations);
  return new Committer(context, committing, mutations).run();
}

/** See `Transaction.prepare`. */
export async function prepareTransaction(
  context: ClientContext,
  committing: Committing,
  record: (locks: PreparedLocks) => Promise<void>,
): Promise<void> {
  const { buffer, locked } = committing;
  const isLarge = buffer.packed !== undefined || buffer.size + (locked?.size ?? 0) > FEW_COMMITTED_KEYS;
  const mutations = isLarge ? await sortMutations(context, committing) : mutationsOf(committing);
  if (mutations.length > 0) await new Committer(context, committing, mutations).prepare(record);
}

/** Sorts the keys of a large transaction. If that is interrupted, the transaction is rolled back. */
function sortMutations(context: ClientContext, committing: Committing): Promise<ManyMutations> {
  const yieldPoint = async (): Promise<void> => {
    await yieldNow(context.timers);
    committing.checkInterrupted?.();
  };
  return manyMutationsOf(committing, yieldPoint).catch(async (error: unknown) => {
    committing.buffer.release();
    await context.background.run(() => unlock(context, committing, newBackOff(context, MAX_CLEAN_UP_BACK_OFF_MS)));
    throw error;
  });
}

/**
 * Commits each batch as its own transaction. This is safe because the keys are not read until all are written, and are
 * not needed if the commit fails.
 */
async function commitNewKeys(
  context: ClientContext,
  committing: Committing,
  mutations: ManyMutations,
): Promise<{ readonly commitTs: Ts }> {
  let commitTs = committing.startTs;
  for (let at = 0; at < mutations.length; ) {
    const end = mutations.endOfPiece(at, NEW_KEYS_PIECE, ONE_PC_MAX_BYTES / 4);
    const piece = mutations.slice(at, end);
    at = end;
    let sizeBytes = 0;
    for (const { key, value } of piece) sizeBytes += key.length + (value?.length ?? 0);
    if (piece.length > 0) ({ commitTs } = await new Committer(context, { ...committing, sizeBytes }, piece).run());
    await yieldNow(context.timers);
  }
  return { commitTs };
}

class Committer implements HeartBeatSender {
  readonly #context: ClientContext;
  readonly #committing: Committing;
  /** The mutations of a small transaction. A large one uses `#many` instead. */
  readonly #few: readonly Mutation[] | undefined;
  readonly #many: ManyMutations | undefined;
  readonly #batch: typeof LOCAL_BATCH;
  readonly #primary: Key;
  readonly #backOff: BackOff;
  /** The keys that may be locked by now. A large transaction counts them in `#begun` instead. */
  #prewritten: Key[] = [];
  #begun = 0;
  /**
   * The next request may find the effects of a failed one. Over the network this includes a rejected request, which may
   * be delivered twice.
   */
  #isRetry = false;
  /** A request that decides the outcome may have been carried out although its reply was lost. */
  #isOpen = false;
  #hasLocks = false;
  #isInterrupted = false;
  /** The last wait for a range lock. */
  #rangeWaits = Promise.resolve();

  constructor(context: ClientContext, committing: Committing, mutations: readonly Mutation[] | ManyMutations) {
    this.#context = context;
    this.#committing = committing;
    if ('endOfPiece' in mutations) this.#many = mutations;
    else this.#few = mutations;
    this.#batch = context.router.isRemote ? REMOTE_BATCH : this.#many === undefined ? LOCAL_BATCH : LOCAL_RUN;
    this.#primary = committing.primary ?? choosePrimary(mutations);
    this.#backOff = newBackOff(context, MAX_PREWRITE_BACK_OFF_MS);
  }

  run(): ValueOrPromise<Committed> {
    const { sizeBytes, buffer, hasUnlockedInserts, sharesKeys, references } = this.#committing;
    if (buffer.longestValue > MAX_REMOTE_VALUE_BYTES) return this.#runWithLargeValue();
    const few = this.#few;
    const bytes = hasUnlockedInserts === true ? buffer.contentBytes : sizeBytes;
    if (few === undefined || bytes > ONE_PC_MAX_BYTES || references !== undefined) return this.#runInBatches();
    // Shoal's stores keep the versions of a one-phase commit in order, but a remote store may be TiKV.
    if (sharesKeys === true && this.#context.router.isRemote) return this.#runInBatches();
    const located = this.#context.router.locate(few[0]!.key);
    if (!isPromise(located)) return this.#runFrom(located, few);
    return located.then(
      (first) => this.#runFrom(first, few),
      (error: unknown) => this.#giveUp(error),
    );
  }

  #runWithLargeValue(): Promise<Committed> {
    return this.#requireValueSizes().then(
      () => this.#runInBatches(),
      (error: unknown) => this.#giveUp(error),
    );
  }

  async #requireValueSizes(): Promise<void> {
    const { buffer } = this.#committing;
    if (buffer.longestValue <= MAX_REMOTE_VALUE_BYTES) return;
    const limit = await valueLimitOf(this.#context);
    const key = buffer.keyOfValueAbove(limit.bytes);
    if (key !== undefined) throw valueTooLarge(key, buffer.get(key)!.value!.length, limit);
  }

  /** Runs the prewrite of a two-phase commit, and stops there. */
  async prepare(record: (locks: PreparedLocks) => Promise<void>): Promise<void> {
    const mutations = this.#few ?? this.#many!;
    try {
      await this.#requireValueSizes();
      const ranges = await lockedRanges(this.#context, mutations);
      await record({ startTs: this.#committing.startTs, primary: this.#primary, keyCount: mutations.length, ranges });
      await this.#prewritePieces({ isAsync: false, minCommitTs: NO_TS });
    } catch (error) {
      await this.#giveUp(regionFailure(error));
    }
  }

  #runFrom(first: RegionService, few: readonly Mutation[]): ValueOrPromise<Committed> {
    const last = few[few.length - 1]!.key;
    const { end } = first.range;
    if (end !== undefined && last >= end) return this.#runInBatches();
    const { ranges } = this.#committing;
    if (ranges?.needsValidation === true && ranges.readsWithin(first.range) === undefined) return this.#runInBatches();
    const minCommitTs = this.#context.oracle.getTs();
    if (!isPromise(minCommitTs)) return this.#onePhase(first, few, minCommitTs);
    return minCommitTs.then(
      (late) => this.#onePhase(first, few, late),
      (error: unknown) => this.#giveUp(regionFailure(error)),
    );
  }

  // One-phase commit.

  #onePhase(region: RegionService, few: readonly Mutation[], minCommitTs: Ts): ValueOrPromise<Committed> {
    let reply: ValueOrPromise<PrewriteReply>;
    try {
      const { ranges } = this.#committing;
      const reads = ranges?.needsValidation === true ? ranges.readsWithin(region.range) : undefined;
      reply = region.prewrite(this.#request(few, { tryOnePc: true, minCommitTs, reads }));
    } catch (error) {
      return this.#onePhaseFailed(region, error);
    }
    if (!isPromise(reply)) return this.#onePhaseReplied(region, reply);
    return reply.then(
      (late) => this.#onePhaseReplied(region, late),
      (error: unknown) => this.#onePhaseFailed(region, error),
    );
  }

  #onePhaseReplied(region: RegionService, reply: PrewriteReply): ValueOrPromise<Committed> {
    if (reply.kind === 'one-pc') {
      this.#committing.ranges?.committedIn(region.range);
      return { commitTs: reply.commitTs };
    }
    if (reply.kind === 'max-timestamp-not-synced')
      return this.#onePhaseAfter(this.#backOff.wait('max-timestamp', 'a new leader'));
    if (reply.kind === 'failed' && this.#waitsFor(reply.errors))
      return this.#onePhaseAfter(this.#settleLocks(reply.errors));
    if (reply.kind !== 'failed') return this.#runInBatches();
    const [error] = reply.errors;
    // A duplicate of the request could still commit once the lock is gone, unless a rollback record prevents it.
    const isPassing = error?.kind === 'key-is-locked' || error?.kind === 'range-locked';
    if ((isPassing || this.#committing.ranges?.needsValidation === true) && this.#context.router.isRemote)
      this.#isOpen = true;
    return this.#giveUp(this.#failureOf(error!));
  }

  async #onePhaseFailed(region: RegionService, error: unknown): Promise<Committed> {
    this.#noteFailure(error, true);
    // TiKV's Raft entry holds each key up to three times, so a transaction of long keys may not fit into one.
    if (error instanceof RegionError && error.kind === 'raft-entry-too-large') return this.#runInBatches();
    if (!isRetryable(error)) return this.#giveUp(regionFailure(error));
    this.#context.router.failed(region, error);
    return this.#onePhaseAfter(waitAfter(error, this.#backOff));
  }

  async #onePhaseAfter(wait: Promise<void>): Promise<Committed> {
    try {
      await wait;
    } catch (error) {
      return this.#giveUp(error);
    }
    return this.run();
  }

  #waitsFor(errors: readonly KeyError[]): boolean {
    return this.#committing.hasUnlockedInserts !== true && errors.some((error) => error.kind === 'key-is-locked');
  }

  #failureOf(error: KeyError): TransactionError {
    const failure = keyFailure(error);
    this.#isOpen ||= mayHaveWritten(error);
    if (this.#committing.hasUnlockedInserts !== true) return failure;
    return new TransactionError(
      'write-conflict',
      `another transaction has locked or written the key: ${failure.message}`,
      failure.key,
    );
  }

  #noteFailure(error: unknown, decides: boolean): void {
    if (this.#context.router.isRemote || mayHaveRun(error)) this.#isRetry = true;
    if (decides && mayHaveRun(error)) this.#isOpen = true;
  }

  // Two-phase commit and async commit.

  async #runInBatches(): Promise<Committed> {
    const { sizeBytes, isPessimistic, hasUnlockedInserts } = this.#committing;
    // A pessimistic transaction keeps its locks alive itself, if it has any.
    const isLarge = hasUnlockedInserts === true || (sizeBytes > HEART_BEAT_BYTES && !isPessimistic);
    if (isLarge) this.#context.heartBeats.add(this);
    try {
      return await this.#commitInBatches();
    } finally {
      if (isLarge) this.#context.heartBeats.delete(this);
    }
  }

  async #commitInBatches(): Promise<Committed> {
    let minCommitTs: Ts | undefined;
    this.#prewritten = [];
    this.#begun = 0;
    try {
      const isAsync = this.#fitsAsyncCommit();
      const lowest = isAsync ? await this.#context.oracle.getTs() : NO_TS;
      minCommitTs = await this.#prewritePieces({ isAsync, minCommitTs: lowest });
    } catch (error) {
      return this.#giveUp(regionFailure(error));
    }
    if (!this.#hasLocks) {
      this.#committing.buffer.release();
      return { commitTs: this.#committing.startTs };
    }
    const committed = minCommitTs === undefined ? await this.#commitPrimary() : { commitTs: minCommitTs };
    const { background, router, timers } = this.#context;
    const finished = this.#commitAll(committed.commitTs).catch(reportIfBug);
    await background.run(() => finished);
    if (this.#many !== undefined && !router.isRemote) await within(timers, SECONDARIES_WAIT_MS, finished);
    return committed;
  }

  /** Returns the commit_ts of an async commit, or undefined for an ordinary two-phase commit. */
  async #prewritePieces(mode: PrewriteMode): Promise<Ts | undefined> {
    if (this.#few !== undefined) return this.#prewriteAll(this.#few, mode, this.#prewritten);
    const many = this.#many!;
    await runYielding(this.#context.timers, this.#batch.pieces, () => {
      if (this.#begun === many.length) return undefined;
      this.#checkInterrupted();
      const from = this.#begun;
      this.#begun = this.#endOfPiece(many, from, LOCAL_RUN.keys);
      return this.#prewriteAll(many.slice(from, this.#begun), mode).then(() => undefined);
    });
    return undefined;
  }

  #endOfPiece(many: ManyMutations, from: number, localKeys: number): number {
    const { keys, bytes, atOnce } = this.#batch;
    if (this.#context.router.isRemote) return many.endOfPiece(from, keys * atOnce, bytes * atOnce);
    return many.endOfPiece(from, localKeys, bytes);
  }

  #checkInterrupted(): void {
    this.#isInterrupted = true;
    this.#committing.checkInterrupted?.();
    this.#isInterrupted = false;
  }

  /** Appends to `begun` the keys that may be locked from now on. */
  async #prewriteAll(mutations: readonly Mutation[], mode: PrewriteMode, begun?: Key[]): Promise<Ts | undefined> {
    let commitTs = NO_TS;
    let isAsync = mode.isAsync;
    await inParallel(await this.#batches(mutations), this.#batch.atOnce, async (batch) => {
      this.#hasLocks ||= batch.mutations.some(({ op }) => op !== 'check-not-exists');
      begun?.push(...lockingKeys(batch.mutations));
      const promised = await this.#prewriteBatch(batch, { ...mode, isAsync });
      if (promised === undefined) isAsync = false;
      else if (promised > commitTs) commitTs = promised;
    });
    return isAsync ? commitTs : undefined;
  }

  async #prewriteBatch(batch: Batch, mode: PrewriteMode): Promise<Ts | undefined> {
    for (;;) {
      const secondaries = mode.isAsync ? this.#secondaries(batch.mutations) : undefined;
      const request = this.#request(batch.mutations, { tryOnePc: false, minCommitTs: mode.minCommitTs, secondaries });
      let reply: PrewriteReply;
      try {
        reply = await batch.region.prewrite(request);
      } catch (error) {
        this.#noteFailure(error, mode.isAsync);
        if (!isRetryable(error)) throw error;
        this.#context.router.failed(batch.region, error);
        await waitAfter(error, this.#backOff);
        return this.#prewriteAll(batch.mutations, mode);
      }
      if (reply.kind === 'prewritten') return reply.minCommitTs === NO_TS ? undefined : reply.minCommitTs;
      if (reply.kind === 'one-pc') return reply.commitTs;
      if (reply.kind === 'max-timestamp-not-synced') await this.#backOff.wait('max-timestamp', 'a new leader');
      else if (this.#waitsFor(reply.errors)) await this.#settleLocks(reply.errors);
      else await this.#waitForRange(reply.errors[0]!);
    }
  }

  /**
   * Only a large transaction waits for a range lock, one key at a time. A small one has announced its writes or can be
   * retried, and the locks of an async commit would block readers during the wait.
   */
  async #waitForRange(error: KeyError): Promise<void> {
    const { untilWritable } = this.#committing;
    if (error.kind !== 'range-locked' || this.#many === undefined || untilWritable === undefined)
      throw this.#failureOf(error);
    this.#rangeWaits = this.#rangeWaits.then(() => untilWritable(error.key));
    await this.#rangeWaits;
  }

  /** The point of no return of a two-phase commit. */
  async #commitPrimary(): Promise<Committed> {
    const { startTs } = this.#committing;
    const backOff = newBackOff(this.#context, MAX_COMMIT_BACK_OFF_MS);
    // A commit whose response was lost may have succeeded, so it is retried with the same timestamp.
    let commitTs: Ts | undefined;
    for (;;) {
      let done: Done;
      let region: RegionService | undefined;
      try {
        commitTs ??= await this.#newCommitTs();
        region = await this.#context.router.locate(this.#primary);
        done = await region.commit({ keys: [this.#primary], startTs, commitTs });
      } catch (error) {
        this.#noteFailure(error, true);
        if (!isRetryable(error)) return this.#giveUp(regionFailure(error));
        if (region !== undefined) this.#context.router.failed(region, error);
        try {
          await waitAfter(error, backOff);
        } catch (exhausted) {
          return this.#giveUp(exhausted);
        }
        continue;
      }
      if (done.kind === 'ok') return { commitTs };
      if (done.error.kind === 'commit-ts-expired') {
        commitTs = undefined;
        continue;
      }
      this.#isOpen = mayHaveWritten(done.error);
      return this.#giveUp(keyFailure(done.error));
    }
  }

  async #newCommitTs(): Promise<Ts> {
    const { bound, sharesKeys, ranges, references } = this.#committing;
    // Skip one timestamp, which a store may already have chosen as another transaction's commit_ts.
    if (sharesKeys === true) await this.#context.oracle.getTs();
    const commitTs = await (references?.validate() ?? this.#context.oracle.getTs());
    if (bound !== undefined && commitTs > bound.allowedUntil) await bound.allow(commitTs);
    if (ranges?.needsValidation === true) await ranges.validate(commitTs);
    return commitTs;
  }

  /** Commits all keys. Committing the primary again is harmless. */
  #commitAll(commitTs: Ts): Promise<void> {
    const { startTs } = this.#committing;
    const backOff = newBackOff(this.#context, MAX_COMMIT_BACK_OFF_MS);
    const commit = (keys: readonly Key[], told?: Pick<CommitRequest, 'known' | 'from'>): Promise<void> =>
      forEachRegion(this.#context, keys, backOff, (region, group) =>
        region.commit({ keys: group, startTs, commitTs, ...told }),
      );
    const many = this.#many;
    if (many === undefined) return this.#lastOfAll(inKeyBatches(this.#context, this.#keys(), commit));
    const { garbage, router } = this.#context;
    const commitPiece = ({ start, end, from }: Piece): Promise<void> => {
      if (router.hasShortcuts !== true || garbage.safePoint >= commitTs) return commit(many.keys(start, end));
      // In a single process, pass the mutations again so that the store need not read them from the locks.
      const mutations = many.slice(start, end);
      const known = new Map(mutations.map((mutation) => [mutation.key, mutation]));
      return commit(lockingKeys(mutations), { known, from });
    };
    return this.#lastOfAll(this.#forPieces(many, commitPiece));
  }

  /** Releases the write buffer when `work` ends. */
  #lastOfAll(work: Promise<void>): Promise<void> {
    return work.finally(() => this.#committing.buffer.release());
  }

  /** Calls `work`, in key order, for each slice of a large transaction that may hold locks. */
  #forPieces(many: ManyMutations, work: (piece: Piece) => Promise<void>): Promise<void> {
    /** The start offsets of the slices in progress. */
    const open = new Set<number>();
    let at = 0;
    return runYielding(this.#context.timers, this.#batch.pieces, () => {
      if (at >= this.#begun) return undefined;
      const start = at;
      open.add(start);
      const [oldest = start] = open;
      const [from] = many.keys(oldest, oldest + 1);
      at = this.#endOfPiece(many, start, LOCAL_BATCH.keys);
      return work({ start, end: Math.min(at, this.#begun), from }).then(() => void open.delete(start));
    });
  }

  heartBeat(): Promise<void> {
    return keepAlive(this.#context, this.#primary, this.#committing);
  }

  // Failure handling.

  /** Rolls back and throws, unless the transaction turns out to be committed. */
  async #giveUp(error: unknown): Promise<Committed> {
    if (this.#isOpen) {
      const commitTs = await this.#closeOutcome(error);
      if (commitTs !== undefined) {
        await this.#context.background.run(() => this.#commitAll(commitTs));
        return { commitTs };
      }
    }
    try {
      // An interrupted statement does not wait for the rollback.
      await (this.#isInterrupted ? this.#context.background.run(() => this.#undo()) : this.#undo());
    } catch (error) {
      // The next transaction that meets the locks resolves them.
      reportIfBug(error);
    }
    const isSettled = error instanceof TransactionError && error.kind === 'undetermined';
    throw isSettled ? new TransactionError('unavailable', error.message) : error;
  }

  /**
   * Writes a rollback record on the primary, or returns the commit_ts found there. Throws 'undetermined' if it can do
   * neither.
   */
  async #closeOutcome(cause: unknown): Promise<Ts | undefined> {
    const { startTs } = this.#committing;
    const backOff = newBackOff(this.#context, MAX_CLEAN_UP_BACK_OFF_MS);
    for (;;) {
      let region: RegionService | undefined;
      try {
        region = await this.#context.router.locate(this.#primary);
        const done = await region.batchRollback({ keys: [this.#primary], startTs });
        if (done.kind === 'ok') return undefined;
        if (done.error.kind === 'committed') return done.error.commitTs;
        throw undetermined(cause);
      } catch (error) {
        if (!isRetryable(error)) throw undetermined(cause);
        if (region !== undefined) this.#context.router.failed(region, error);
        await waitAfter(error, backOff).catch(
          recoverWith(() => {
            throw undetermined(cause);
          }),
        );
      }
    }
  }

  async #undo(): Promise<void> {
    const { startTs } = this.#committing;
    const backOff = newBackOff(this.#context, MAX_CLEAN_UP_BACK_OFF_MS);
    const rollBack = (piece: readonly Key[]): Promise<void> =>
      forEachRegion(this.#context, piece, backOff, (region, keys) => region.batchRollback({ keys, startTs }));
    const many = this.#many;
    await this.#lastOfAll(
      many === undefined
        ? inKeyBatches(this.#context, this.#prewritten, rollBack)
        : rollBack([this.#primary]).then(() => this.#removeLocks(many, backOff)),
    );
    await unlock(this.#context, this.#committing, backOff);
  }

  /** Removes the remaining locks. The primary is already rolled back, so unlocked keys need no rollback record. */
  #removeLocks(many: ManyMutations, backOff: BackOff): Promise<void> {
    const { startTs } = this.#committing;
    return this.#forPieces(many, ({ start, end, from }) =>
      forEachRegion(this.#context, many.keys(start, end), backOff, (region, keys) =>
        region.resolveLock({ keys, startTs, commitTs: NO_TS, from }),
      ),
    );
  }

  async #settleLocks(errors: readonly KeyError[]): Promise<void> {
    let isAlive = false;
    for (const error of errors) {
      if (error.kind !== 'key-is-locked') continue;
      const resolution = await this.#context.resolver.resolve(error.lock, NO_TS);
      if (resolution !== 'resolved') isAlive = true;
    }
    await (isAlive ? this.#backOff.wait('lock', 'a lock') : this.#backOff.afterSettledLocks());
  }

  // Request building.

  #request(
    mutations: readonly Mutation[],
    mode: {
      readonly tryOnePc: boolean;
      readonly minCommitTs: Ts;
      readonly secondaries?: readonly Key[] | undefined;
      readonly reads?: readonly RangeRead[] | undefined;
    },
  ): PrewriteRequest {
    const { startTs, isPessimistic, forUpdateTs } = this.#committing;
    // Below the safe point, conflicting deletions may have been garbage-collected. Pessimistic locks do not depend on
    // them.
    if (!isPessimistic) this.#context.garbage.require(startTs);
    return {
      mutations,
      primary: this.#primary,
      startTs,
      lockTtlMs: this.#lockTtlMs(mutations),
      forUpdateTs: isPessimistic ? forUpdateTs : NO_TS,
      txnSize: this.#few?.length ?? this.#many!.length,
      minCommitTs: mode.minCommitTs === NO_TS ? leastCommitTs(this.#committing) : mode.minCommitTs,
      maxCommitTs: this.#committing.bound?.allowedUntil ?? NO_TS,
      secondaries: mode.secondaries,
      tryOnePc: mode.tryOnePc,
      reads: mode.reads,
      isRetryRequest: this.#isRetry,
      areKeysNew: this.#committing.writesNewKeys && !this.#isRetry && this.#context.router.hasShortcuts === true,
    };
  }

  #lockTtlMs(mutations: readonly Mutation[]): number {
    const { isPessimistic, sizeBytes, isPrepared } = this.#committing;
    if (isPrepared === true && mutations.some(({ key }) => key === this.#primary)) return NEVER_EXPIRES;
    const ageMs = ageMsOf(this.#context, this.#committing);
    if (isPessimistic) return MANAGED_TTL_MS + ageMs;
    const bySize = Math.round(TTL_PER_ROOT_MIB_MS * Math.sqrt(sizeBytes / MIB));
    return Math.min(MANAGED_TTL_MS, Math.max(OPTIMISTIC_TTL_MS, bySize)) + ageMs;
  }

  #fitsAsyncCommit(): boolean {
    const { sharesKeys, ranges, references } = this.#committing;
    if (sharesKeys === true || ranges?.needsValidation === true || references !== undefined) return false;
    if (this.#few === undefined || this.#few.length > ASYNC_COMMIT_MAX_KEYS) return false;
    let keyBytes = 0;
    for (const { key } of this.#few) keyBytes += key.length;
    return keyBytes <= ASYNC_COMMIT_MAX_KEY_BYTES;
  }

  /** Returns the keys that a small transaction locks. */
  #keys(): readonly Key[] {
    return lockingKeys(this.#few ?? []);
  }

  /** Only the primary's lock lists the others; the others carry an empty list. */
  #secondaries(mutations: readonly Mutation[]): readonly Key[] {
    const hasPrimary = mutations.some((mutation) => mutation.key === this.#primary);
    return hasPrimary ? this.#keys().filter((key) => key !== this.#primary) : [];
  }

  async #batches(mutations: readonly Mutation[]): Promise<Batch[]> {
    const batches: Batch[] = [];
    for (let from = 0, end = 0; from < mutations.length; from = end) {
      const region = await this.#context.router.locate(mutations[from]!.key);
      end = endOfBatch(mutations, from, region.range.end, this.#batch);
      batches.push({ region, mutations: mutations.slice(from, end) });
    }
    return batches;
  }
}

/** Releases the pessimistic locks of a transaction that did not commit. */
async function unlock(context: ClientContext, committing: Committing, backOff: BackOff): Promise<void> {
  const { startTs, locked, isPessimistic } = committing;
  if (!isPessimistic || locked === undefined) return;
  await inKeyBatches(context, [...locked.keys()], (piece) =>
    forEachRegion(context, piece, backOff, (region, keys) =>
      region.pessimisticRollback({ keys, startTs, forUpdateTs: MAX_TS }),
    ),
  );
}

/** Returns the end of the batch that starts at `from` in the sorted mutations. A batch has at least one mutation. */
function endOfBatch(
  mutations: readonly Mutation[],
  from: number,
  below: Key | undefined,
  max: typeof LOCAL_BATCH,
): number {
  const limit = Math.min(mutations.length, from + max.keys);
  let end = from;
  for (let roomBytes = max.bytes; end < limit; end++) {
    const { key, value } = mutations[end]!;
    roomBytes -= key.length + (value?.length ?? 0);
    if (roomBytes < 0 || (below !== undefined && key >= below)) break;
  }
  return Math.max(end, from + 1);
}

function choosePrimary(mutations: readonly Mutation[] | ManyMutations): Key {
  for (let at = 0; at < mutations.length; at += FEW_COMMITTED_KEYS) {
    const first = mutations.slice(at, at + FEW_COMMITTED_KEYS).find((mutation) => mutation.op !== 'check-not-exists');
    if (first !== undefined) return first.key;
  }
  return mutations.slice(0, 1)[0]!.key;
}

/** Returns the initial min_commit_ts. Readers can push it forward instead of waiting for the lock. */
function leastCommitTs({ startTs, forUpdateTs }: Committing): Ts {
  return ((forUpdateTs > startTs ? forUpdateTs : startTs) + 1n) as Ts;
}

function undetermined(cause: unknown): TransactionError {
  const message = cause instanceof Error ? cause.message : String(cause);
  return new TransactionError('undetermined', `the outcome of the commit is not known: ${message}`);
}
