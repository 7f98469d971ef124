/**
 * Two-phase commit and async commit, and the rollback of a commit that has failed. The keys that remain after the
 * outcome is decided are committed in the background. A large transaction is prewritten and committed in batches,
 * yielding between them so that other sessions are not delayed.
 *
 * If a request that can decide the outcome gets no response, the store may have executed it or may still do so. The
 * client then reports failure only after it has written a rollback record on the primary key, which rules out a commit.
 * If that write fails too, the outcome is 'undetermined'.
 */

import {
  chain,
  type Key,
  type KeyRange,
  messageOf,
  NO_TS,
  reportIfBug,
  type Ts,
  withTimeout,
} from '../../../base/index.ts';
import type { CommitRequest } from '../../mvcc/commands/commit.ts';
import type { Mutation } from '../../mvcc/commands/prewrite.ts';
import type { KeyError } from '../../mvcc/key-error.ts';
import type { RangeRead } from '../../mvcc/range-lock.ts';
import type { OkOrFailed, PrewriteReply, RegionService } from '../../txn/region-service.ts';
import { type BackOff, MAX_CLEAN_UP_BACK_OFF_MS, MAX_COMMIT_BACK_OFF_MS } from '../back-off.ts';
import { newBackOff } from '../client-context.ts';
import { backOffOrThrow, keyFailure, mayHaveWritten, regionFailure } from '../failures.ts';
import { type HeartBeatSender, keepAlive } from '../heart-beats.ts';
import { dropLocks } from '../locks/release-locks.ts';
import { lockedRanges } from '../prepared-transactions.ts';
import { endOfBatch, forEachRegion, inKeyBatches, inParallel, runYielding, withRegionOf } from '../region-groups.ts';
import { type PreparedLocks, TransactionError } from '../storage.ts';
import type { CommitResult, CommitState, CommittingTransaction } from './commit-state.ts';
import { type LargeMutationList, lockingKeys } from './mutations.ts';

/** TiDB's bounds for async commit: every secondary is listed in the primary's lock. */
const ASYNC_COMMIT_MAX_KEYS = 256;
const ASYNC_COMMIT_MAX_KEY_BYTES = 4096;
/**
 * The size of one prewrite request (one log entry locally, client-go's size over the network) and the number of
 * concurrent requests. A large local commit yields between requests and builds the next ones while the previous one is
 * written.
 */
const LOCAL_BATCH_LIMITS = { keys: 128, bytes: 128 * 1024, atOnce: 2, pieces: 8 };
const REMOTE_BATCH_LIMITS = { keys: 1024, bytes: 16 * 1024, atOnce: 16, pieces: 1 };
/** The locks of a large transaction are written as sorted batches, which is much cheaper than removing them. */
const LOCAL_SORTED_BATCH_LIMITS = { ...LOCAL_BATCH_LIMITS, keys: 512 };

/**
 * In a single process, a large transaction waits this long for its remaining keys to be committed. That work saturates
 * the event loop, and until it ends, the session's next reads would have to resolve locks in competition with it.
 */
const SECONDARIES_WAIT_MS = 3000;

/** A commit of this size may outlast its lock TTL, so it sends heartbeats. */
const HEARTBEAT_THRESHOLD_BYTES = 8 << 20;

/** Only readers that ignore the commit priority, such as older gateways, make a store reject more than one commit_ts. */
const MAX_REJECTED_COMMIT_TS = 16;

interface PrewriteMode {
  readonly isAsync: boolean;
  readonly minCommitTs: Ts;
  /** The ranges that each prewrite of an async commit has to validate. */
  readonly reads?: readonly RangeRead[] | undefined;
}

/** A slice of the mutations of a large transaction. */
interface MutationChunk {
  readonly start: number;
  readonly end: number;
  /** All slices below this key are finished. */
  readonly from: Key | undefined;
}

interface RegionBatch {
  readonly region: RegionService;
  readonly mutations: readonly Mutation[];
}

export class TwoPhaseCommit implements HeartBeatSender {
  readonly #state: CommitState;
  readonly #batchLimits: typeof LOCAL_BATCH_LIMITS;
  /** The keys that may be locked by now. A large transaction counts them in `#sentMutationCount` instead. */
  #prewritten: Key[] = [];
  #sentMutationCount = 0;
  /** The regions in which a small transaction has prewritten keys. */
  readonly #prewrittenRegions: KeyRange[] = [];
  #isPrimaryCommitted = false;
  #hasLocks = false;
  #rejectedCommitTsCount = 0;
  /** The last wait for a range lock. */
  #rangeLockWaits = Promise.resolve();

  constructor(state: CommitState) {
    this.#state = state;
    const localLimits = state.many === undefined ? LOCAL_BATCH_LIMITS : LOCAL_SORTED_BATCH_LIMITS;
    this.#batchLimits = state.context.router.isRemote ? REMOTE_BATCH_LIMITS : localLimits;
  }

  async run(): Promise<CommitResult> {
    const { sizeBytes, isPessimistic, hasUnlockedInserts } = this.#state.committing;
    // A pessimistic transaction keeps its locks alive itself, if it has any.
    const isLarge = hasUnlockedInserts === true || (sizeBytes > HEARTBEAT_THRESHOLD_BYTES && !isPessimistic);
    if (isLarge) this.#state.context.heartBeats.add(this);
    try {
      return await this.#commitInBatches();
    } finally {
      if (isLarge) this.#state.context.heartBeats.delete(this);
      if (this.#rejectedCommitTsCount > 0)
        this.#state.context.heartBeats.prioritized.delete(this.#state.committing.startTs);
    }
  }

  /** Runs the prewrite of a two-phase commit, and stops there. */
  async prepare(record: (locks: PreparedLocks) => Promise<void>): Promise<void> {
    const { context, committing, primary, few, many } = this.#state;
    const mutations = few ?? many!;
    try {
      await this.#state.requireValueSizes();
      const ranges = await lockedRanges(context, mutations);
      await record({ startTs: committing.startTs, primary, keyCount: mutations.length, ranges });
      await this.#prewriteChunks({ isAsync: false, minCommitTs: NO_TS });
    } catch (error) {
      await this.abort(regionFailure(error));
    }
  }

  async #commitInBatches(): Promise<CommitResult> {
    let minCommitTs: Ts | undefined;
    this.#prewritten = [];
    this.#sentMutationCount = 0;
    try {
      const fits = this.#fitsAsyncCommit();
      const validates = this.#state.committing.ranges?.needsValidation === true;
      const reads = fits && validates ? await this.#readsToValidate() : undefined;
      const isAsync = fits && (!validates || reads !== undefined);
      const lowest = isAsync ? await this.#state.context.oracle.getTs() : NO_TS;
      minCommitTs = await this.#prewriteChunks({ isAsync, minCommitTs: lowest, reads });
    } catch (error) {
      return this.abort(regionFailure(error));
    }
    if (!this.#hasLocks) {
      this.#state.committing.buffer.release();
      return { commitTs: this.#state.committing.startTs };
    }
    const committed = minCommitTs === undefined ? await this.#commitPrimary() : { commitTs: minCommitTs };
    const { background, router, timers } = this.#state.context;
    const finished = this.#commitAll(committed.commitTs).catch(reportIfBug);
    this.#state.committing.ranges?.deferReleaseToCommits(this.#prewrittenRegions, finished);
    await background.run(() => finished);
    if (this.#state.many !== undefined && !router.isRemote) await withTimeout(timers, SECONDARIES_WAIT_MS, finished);
    return committed;
  }

  async #readsToValidate(): Promise<readonly RangeRead[] | undefined> {
    const { committing, few = [] } = this.#state;
    if (committing.ranges?.combinesRequests !== true) return undefined;
    return committing.ranges.readsForPrewrite((await this.#batches(few)).map(({ region }) => region));
  }

  /** Returns the commit_ts of an async commit, or undefined for an ordinary two-phase commit. */
  async #prewriteChunks(mode: PrewriteMode): Promise<Ts | undefined> {
    if (this.#state.few !== undefined) return this.#prewriteAll(this.#state.few, mode, this.#prewritten);
    const many = this.#state.many!;
    await runYielding(this.#state.context.timers, this.#batchLimits.pieces, () => {
      if (this.#sentMutationCount === many.length) return undefined;
      this.#state.checkInterrupted();
      const from = this.#sentMutationCount;
      this.#sentMutationCount = this.#endOfChunk(many, from, LOCAL_SORTED_BATCH_LIMITS.keys);
      return this.#prewriteAll(many.slice(from, this.#sentMutationCount), mode).then(() => undefined);
    });
    return undefined;
  }

  #endOfChunk(many: LargeMutationList, from: number, localKeys: number): number {
    const { keys, bytes, atOnce } = this.#batchLimits;
    if (this.#state.context.router.isRemote) return many.endOfPiece(from, keys * atOnce, bytes * atOnce);
    return many.endOfPiece(from, localKeys, bytes);
  }

  /** Appends to `begun` the keys that may be locked from now on. */
  async #prewriteAll(mutations: readonly Mutation[], mode: PrewriteMode, begun?: Key[]): Promise<Ts | undefined> {
    let commitTs = NO_TS;
    let isAsync = mode.isAsync;
    await inParallel(await this.#batches(mutations), this.#batchLimits.atOnce, async (batch) => {
      this.#hasLocks ||= batch.mutations.some(({ op }) => op !== 'check-not-exists');
      begun?.push(...lockingKeys(batch.mutations));
      if (begun !== undefined) this.#prewrittenRegions.push(batch.region.range);
      const promised = await this.#prewriteBatch(batch, { ...mode, isAsync });
      if (promised === undefined) isAsync = false;
      else if (promised > commitTs) commitTs = promised;
    });
    return isAsync ? commitTs : undefined;
  }

  async #prewriteBatch(batch: RegionBatch, mode: PrewriteMode): Promise<Ts | undefined> {
    for (;;) {
      const secondaries = mode.isAsync ? this.#secondaries(batch.mutations) : undefined;
      const request = this.#state.request(batch.mutations, {
        tryOnePc: false,
        minCommitTs: mode.minCommitTs,
        secondaries,
        reads: mode.isAsync ? mode.reads : undefined,
      });
      let reply: PrewriteReply;
      try {
        reply = await batch.region.prewrite(request);
      } catch (error) {
        this.#state.noteFailure(error, mode.isAsync);
        await backOffOrThrow(this.#state.context.router, batch.region, error, this.#state.backOff);
        return this.#prewriteAll(batch.mutations, mode);
      }
      if (reply.kind === 'prewritten') return reply.minCommitTs === NO_TS ? undefined : reply.minCommitTs;
      if (reply.kind === 'one-pc') return reply.commitTs;
      if (reply.kind === 'max-timestamp-not-synced') await this.#state.backOff.wait('max-timestamp', 'a new leader');
      else if (this.#state.shouldWaitForLocks(reply.errors)) await this.#state.resolveLocks(reply.errors);
      else await this.#waitForRangeLock(reply.errors[0]!);
    }
  }

  /**
   * Only a large transaction waits for a range lock, one key at a time. A small one has announced its writes or can be
   * retried, and the locks of an async commit would block readers during the wait.
   */
  async #waitForRangeLock(error: KeyError): Promise<void> {
    const { untilWritable } = this.#state.committing;
    if (error.kind !== 'range-locked' || this.#state.many === undefined || untilWritable === undefined)
      throw this.#state.failureOf(error);
    this.#rangeLockWaits = this.#rangeLockWaits.then(() => untilWritable(error.key));
    await this.#rangeLockWaits;
  }

  /** The point of no return of a two-phase commit. */
  async #commitPrimary(): Promise<CommitResult> {
    const { startTs } = this.#state.committing;
    const backOff = newBackOff(this.#state.context, MAX_COMMIT_BACK_OFF_MS, () => this.#state.checkInterrupted());
    // A commit whose response was lost may have succeeded, so it is retried with the same timestamp.
    let commitTs: Ts | undefined;
    for (;;) {
      let done: OkOrFailed;
      let region: RegionService | undefined;
      try {
        commitTs ??= await this.#newCommitTs();
        region = await this.#state.context.router.locate(this.#state.primary);
        done = await region.commit({ keys: [this.#state.primary], startTs, commitTs });
      } catch (error) {
        this.#state.noteFailure(error, true);
        try {
          await backOffOrThrow(this.#state.context.router, region, error, backOff);
        } catch (failure) {
          return this.abort(failure);
        }
        continue;
      }
      if (done.kind === 'ok') {
        this.#isPrimaryCommitted = true;
        this.#markRegionCommitted(region);
        return { commitTs };
      }
      if (done.error.kind === 'commit-ts-expired') {
        this.#rejectedCommitTsCount++;
        commitTs = undefined;
        continue;
      }
      this.#state.isOpen = mayHaveWritten(done.error);
      return this.abort(keyFailure(done.error));
    }
  }

  async #newCommitTs(): Promise<Ts> {
    const { bound, sharesKeys, ranges, references } = this.#state.committing;
    const isRepeated = this.#rejectedCommitTsCount > 0;
    if (isRepeated) await this.#claimPriority();
    // Skip one timestamp, which a store may already have chosen as another transaction's commit_ts.
    if (sharesKeys === true) await this.#state.context.oracle.getTs();
    // The check of the foreign keys holds for every later timestamp.
    const commitTs = await ((isRepeated ? undefined : references?.validate()) ?? this.#state.context.oracle.getTs());
    if (bound !== undefined && commitTs > bound.allowedUntil) await bound.allow(commitTs);
    if (ranges?.needsValidation === true) await ranges.validate(commitTs);
    return commitTs;
  }

  /** Makes readers wait for the next attempt instead of pushing it (`../commit-priority.ts`). */
  async #claimPriority(): Promise<void> {
    const { context, committing, primary } = this.#state;
    this.#state.checkInterrupted();
    if (this.#rejectedCommitTsCount > MAX_REJECTED_COMMIT_TS)
      throw new TransactionError('write-conflict', 'concurrent readers kept postponing the commit', primary);
    context.heartBeats.prioritized.add(committing.startTs);
    await this.heartBeat();
  }

  #markRegionCommitted({ range }: RegionService): void {
    const { ranges } = this.#state.committing;
    if (ranges?.combinesRequests === true) ranges.onRegionCommitted(range);
  }

  /** Commits the remaining keys. A large transaction commits its primary again, which is harmless. */
  #commitAll(commitTs: Ts): Promise<void> {
    const { startTs } = this.#state.committing;
    const backOff = newBackOff(this.#state.context, MAX_COMMIT_BACK_OFF_MS);
    const { many, context } = this.#state;
    // A large transaction commits batch after batch, so a delay would add up.
    const isSecondary = many === undefined && context.router.isRemote && !context.isTikv;
    const commit = (keys: readonly Key[], told?: Pick<CommitRequest, 'known' | 'from'>): Promise<void> =>
      forEachRegion(this.#state.context, keys, backOff, (region, group) =>
        chain(region.commit({ keys: group, startTs, commitTs, isSecondary, ...told }), (done) => {
          if (done.kind === 'ok') this.#markRegionCommitted(region);
        }),
      );
    const isLeft = (key: Key): boolean => !this.#isPrimaryCommitted || key !== this.#state.primary;
    if (many === undefined) return this.#releaseBufferAfter(inKeyBatches(context, this.#keys().filter(isLeft), commit));
    const { garbage, router } = this.#state.context;
    const commitPiece = ({ start, end, from }: MutationChunk): Promise<void> => {
      if (router.trustsHints !== true || garbage.safePoint >= commitTs) return commit(many.keys(start, end));
      // In a single process, pass the mutations again so that the store need not read them from the locks.
      const mutations = many.slice(start, end);
      const known = new Map(mutations.map((mutation) => [mutation.key, mutation]));
      return commit(lockingKeys(mutations), { known, from });
    };
    return this.#releaseBufferAfter(this.#forEachChunk(many, commitPiece));
  }

  /** Releases the write buffer when `work` ends. */
  #releaseBufferAfter(work: Promise<void>): Promise<void> {
    return work.finally(() => this.#state.committing.buffer.release());
  }

  /** Calls `work`, in key order, for each slice of a large transaction that may hold locks. */
  #forEachChunk(many: LargeMutationList, work: (piece: MutationChunk) => Promise<void>): Promise<void> {
    /** The start offsets of the slices in progress. */
    const open = new Set<number>();
    let at = 0;
    return runYielding(this.#state.context.timers, this.#batchLimits.pieces, () => {
      if (at >= this.#sentMutationCount) return undefined;
      const start = at;
      open.add(start);
      const [oldest = start] = open;
      const [from] = many.keys(oldest, oldest + 1);
      at = this.#endOfChunk(many, start, LOCAL_BATCH_LIMITS.keys);
      return work({ start, end: Math.min(at, this.#sentMutationCount), from }).then(() => void open.delete(start));
    });
  }

  heartBeat(): Promise<void> {
    return keepAlive(this.#state.context, this.#state.primary, this.#state.committing);
  }

  // Failure handling.

  /** Rolls back and throws, unless the transaction turns out to be committed. */
  async abort(error: unknown): Promise<CommitResult> {
    if (this.#state.isOpen) {
      const commitTs = await this.#resolveOutcome(error);
      if (commitTs !== undefined) {
        await this.#state.context.background.run(() => this.#commitAll(commitTs));
        return { commitTs };
      }
    }
    try {
      // An interrupted statement does not wait for the rollback.
      await (this.#state.isInterrupted ? this.#state.context.background.run(() => this.#rollBack()) : this.#rollBack());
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
  async #resolveOutcome(cause: unknown): Promise<Ts | undefined> {
    const { context, committing, primary } = this.#state;
    const done = await withRegionOf(context.router, primary, newBackOff(context, MAX_CLEAN_UP_BACK_OFF_MS), (region) =>
      region.batchRollback({ keys: [primary], startTs: committing.startTs }),
    ).catch(reportIfBug);
    if (done?.kind === 'ok') return undefined;
    if (done?.error.kind === 'committed') return done.error.commitTs;
    throw new TransactionError('undetermined', `the outcome of the commit is not known: ${messageOf(cause)}`);
  }

  async #rollBack(): Promise<void> {
    const { startTs } = this.#state.committing;
    const backOff = newBackOff(this.#state.context, MAX_CLEAN_UP_BACK_OFF_MS);
    const rollBack = (piece: readonly Key[]): Promise<void> =>
      forEachRegion(this.#state.context, piece, backOff, (region, keys) => region.batchRollback({ keys, startTs }));
    const many = this.#state.many;
    await this.#releaseBufferAfter(
      many === undefined
        ? inKeyBatches(this.#state.context, this.#prewritten, rollBack)
        : rollBack([this.#state.primary]).then(() => this.#removeLocks(many, backOff)),
    );
    await unlock(this.#state.committing, backOff);
  }

  /** Removes the remaining locks. The primary is already rolled back, so unlocked keys need no rollback record. */
  #removeLocks(many: LargeMutationList, backOff: BackOff): Promise<void> {
    const { startTs } = this.#state.committing;
    return this.#forEachChunk(many, ({ start, end, from }) =>
      forEachRegion(this.#state.context, many.keys(start, end), backOff, (region, keys) =>
        region.resolveLock({ keys, startTs, commitTs: NO_TS, from }),
      ),
    );
  }

  #fitsAsyncCommit(): boolean {
    const { sharesKeys, references } = this.#state.committing;
    if (sharesKeys === true || references !== undefined) return false;
    if (this.#state.few === undefined || this.#state.few.length > ASYNC_COMMIT_MAX_KEYS) return false;
    let keyBytes = 0;
    for (const { key } of this.#state.few) keyBytes += key.length;
    return keyBytes <= ASYNC_COMMIT_MAX_KEY_BYTES;
  }

  /** Returns the keys that a small transaction locks. */
  #keys(): readonly Key[] {
    return lockingKeys(this.#state.few ?? []);
  }

  /** Only the primary's lock lists the others; the others carry an empty list. */
  #secondaries(mutations: readonly Mutation[]): readonly Key[] {
    const hasPrimary = mutations.some((mutation) => mutation.key === this.#state.primary);
    return hasPrimary ? this.#keys().filter((key) => key !== this.#state.primary) : [];
  }

  async #batches(mutations: readonly Mutation[]): Promise<RegionBatch[]> {
    const batches: RegionBatch[] = [];
    for (let from = 0, end = 0; from < mutations.length; from = end) {
      const region = await this.#state.context.router.locate(mutations[from]!.key);
      end = endOfBatch(mutations, from, region.range.end, this.#batchLimits);
      batches.push({ region, mutations: mutations.slice(from, end) });
    }
    return batches;
  }
}

/** Releases the pessimistic locks of a transaction that did not commit. */
export async function unlock(committing: CommittingTransaction, backOff: BackOff): Promise<void> {
  const { context, startTs, locked, isPessimistic } = committing;
  if (!isPessimistic || locked === undefined) return;
  await inKeyBatches(context, [...locked.keys()], (piece) =>
    forEachRegion(context, piece, backOff, (region, keys) => dropLocks(region, startTs, keys)),
  );
}
