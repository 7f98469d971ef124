/**
 * Two-phase commit and async commit, and the rollback of a commit that has failed. The keys that remain after the
 * outcome is decided are committed in the background. A large transaction is prewritten in batches, yielding between
 * them so that other sessions are not delayed. Each of its regions is then told the outcome, and cleans up by itself.
 *
 * If a request that can decide the outcome gets no response, the store may have executed it or may still do so. The
 * client then reports failure only after it has written a rollback record on the primary key, which rules out a commit.
 * If that write fails too, the outcome is 'undetermined'.
 */

import {
  assert,
  chain,
  defined,
  type Key,
  type KeyRange,
  messageOf,
  NO_TS,
  reportIfBug,
  type Ts,
  withTimeout,
} from '../../../base/index.ts';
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
import { resolveLocksIn } from '../resolve-regions.ts';
import { TransactionError } from '../storage.ts';
import type { PrewriteBatchLimits } from '../traits/store-traits.ts';
import type { CommitResult, CommitState, CommittingTransaction } from './commit-state.ts';
import { lockingKeys } from './mutations.ts';

/**
 * A large transaction waits this long for the cleanup of its locks, or of the previous one's. This is backpressure for a
 * client that sends one large transaction after another.
 */
const CLEANUP_WAIT_MS = 3000;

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

interface RegionBatch {
  readonly region: RegionService;
  readonly mutations: readonly Mutation[];
}

export class TwoPhaseCommit implements HeartBeatSender {
  readonly #state: CommitState;
  readonly #batchLimits: PrewriteBatchLimits;
  /** The keys that a small transaction may have locked by now. */
  #prewritten: Key[] = [];
  /** The regions to which prewrites were sent. */
  readonly #prewrittenRegions = new Set<KeyRange>();
  #isPrimaryCommitted = false;
  #hasLocks = false;
  #rejectedCommitTsCount = 0;
  /** The last wait for a range lock. */
  #rangeLockWaits = Promise.resolve();

  constructor(state: CommitState) {
    this.#state = state;
    this.#batchLimits = state.context.traits.prewriteBatches;
  }

  /** `reads` are the ranges that the prewrites of an async commit validate. */
  async run(protocol: 'async' | 'two-phase' | 'large-two-phase', reads?: readonly RangeRead[]): Promise<CommitResult> {
    assert((protocol === 'large-two-phase') === (this.#state.large !== undefined), 'the protocol suits the size');
    this.#state.enter('prewriting');
    const { sizeBytes, isPessimistic, hasUnlockedInserts } = this.#state.committing;
    // A pessimistic transaction keeps its locks alive itself, if it has any.
    const sendsHeartBeats = hasUnlockedInserts || (sizeBytes > HEARTBEAT_THRESHOLD_BYTES && !isPessimistic);
    if (sendsHeartBeats) this.#state.context.heartBeats.add(this);
    try {
      return await this.#commit(protocol === 'async', reads);
    } finally {
      if (sendsHeartBeats) this.#state.context.heartBeats.delete(this);
      if (this.#rejectedCommitTsCount > 0)
        this.#state.context.heartBeats.prioritized.delete(this.#state.committing.startTs);
    }
  }

  /** Runs the prewrite of a two-phase commit, and stops there. */
  async prepare(): Promise<CommitResult> {
    const { context, committing, primary, mutations } = this.#state;
    const { startTs } = committing;
    const record = defined(committing.recordPrepared, 'a prepared transaction is recorded');
    this.#state.enter('prewriting');
    try {
      this.#state.requireValueSizes();
      await record({ startTs, primary, keyCount: mutations.length, ranges: await lockedRanges(context, mutations) });
      await this.#prewriteChunks({ isAsync: false, minCommitTs: NO_TS });
    } catch (error) {
      return this.abort(regionFailure(error));
    }
    this.#state.enter('prepared');
    return { commitTs: startTs };
  }

  async #commit(isAsync: boolean, reads: readonly RangeRead[] | undefined): Promise<CommitResult> {
    let asyncTs: Ts | undefined;
    try {
      this.#state.requireValueSizes();
      const minCommitTs = isAsync ? await this.#state.context.oracle.getTs() : NO_TS;
      asyncTs = await this.#prewriteChunks({ isAsync, minCommitTs, reads });
    } catch (error) {
      return this.abort(regionFailure(error));
    }
    if (!this.#hasLocks) {
      this.#state.enter('only-checked');
      this.#state.committing.buffer.release();
      return { commitTs: this.#state.committing.startTs };
    }
    const committed = asyncTs === undefined ? await this.#commitPrimary() : this.#state.committedAt(asyncTs);
    const { background, timers, traits } = this.#state.context;
    const finished = this.#commitAll(committed.commitTs).catch(reportIfBug);
    if (this.#state.large === undefined)
      this.#state.committing.ranges?.deferReleaseToCommits?.([...this.#prewrittenRegions], finished);
    await background.run(() => finished);
    if (this.#state.large === undefined) return committed;
    const previous = background.followLargeCleanup(finished);
    // The client's next statement and the cleanup together would leave too little time for the short statements of others.
    const repliesEarly = traits.cleansUpAfterReply && !this.#state.committing.wasOvertaken;
    await withTimeout(timers, CLEANUP_WAIT_MS, repliesEarly ? previous : finished);
    return committed;
  }

  /** Returns the commit_ts of an async commit, or undefined for an ordinary two-phase commit. */
  async #prewriteChunks(mode: PrewriteMode): Promise<Ts | undefined> {
    if (this.#state.small !== undefined) return this.#prewriteAll(this.#state.small, mode, this.#prewritten);
    const large = this.#state.large!;
    const { keys, bytes, chunkRequests, chunks } = this.#batchLimits;
    let sent = 0;
    await runYielding(this.#state.context.timers, chunks, () => {
      if (sent === large.length) return undefined;
      this.#state.checkInterrupted();
      const from = sent;
      sent = large.endOfPiece(from, keys * chunkRequests, bytes * chunkRequests);
      const piece = large.slice(from, sent);
      const { length } = piece;
      return this.#prewriteAll(piece, mode).then(() => {
        this.#state.prewrittenKeys += length;
      });
    });
    return undefined;
  }

  /** Appends to `begun` the keys that may be locked from now on. */
  async #prewriteAll(mutations: readonly Mutation[], mode: PrewriteMode, begun?: Key[]): Promise<Ts | undefined> {
    let commitTs = NO_TS;
    let isAsync = mode.isAsync;
    await inParallel(await this.#batches(mutations), this.#batchLimits.atOnce, async (batch) => {
      this.#hasLocks ||= batch.mutations.some(({ op }) => op !== 'check-not-exists');
      begun?.push(...lockingKeys(batch.mutations));
      this.#prewrittenRegions.add(batch.region.range);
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
      else if (!(await this.#removeLeftoverLocks(reply.errors))) await this.#waitForRangeLock(reply.errors[0]!);
    }
  }

  /**
   * Unlocked inserts do not wait for locks. A large transaction is costly to repeat, so it removes those of transactions
   * that have ended. Returns whether that has removed all obstacles.
   */
  async #removeLeftoverLocks(errors: readonly KeyError[]): Promise<boolean> {
    const locks = errors.flatMap((error) => (error.kind === 'key-is-locked' ? [error.lock] : []));
    if (locks.length === 0 || this.#state.large === undefined) return false;
    if (!(await this.#state.context.resolver.resolveForWrite(locks))) return false;
    await this.#state.backOff.afterResolvedLock(locks[0]!);
    return true;
  }

  /**
   * Only a large transaction waits for a range lock, one key at a time. A small one has announced its writes or can be
   * retried, and the locks of an async commit would block readers during the wait.
   */
  async #waitForRangeLock(error: KeyError): Promise<void> {
    const { untilWritable } = this.#state.committing;
    if (error.kind !== 'range-locked' || this.#state.large === undefined || untilWritable === undefined)
      throw this.#state.failureOf(error);
    this.#rangeLockWaits = this.#rangeLockWaits.then(() => untilWritable(error.key));
    await this.#rangeLockWaits;
  }

  /** The point of no return of a two-phase commit. */
  async #commitPrimary(): Promise<CommitResult> {
    this.#state.enter('committing-primary');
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
        return this.#state.committedAt(commitTs);
      }
      if (done.error.kind === 'commit-ts-expired') {
        this.#rejectedCommitTsCount++;
        commitTs = undefined;
        continue;
      }
      this.#state.mayHaveCommitted = mayHaveWritten(done.error);
      return this.abort(keyFailure(done.error));
    }
  }

  async #newCommitTs(): Promise<Ts> {
    const { bound, sharesKeys, ranges, references } = this.#state.committing;
    const isRepeated = this.#rejectedCommitTsCount > 0;
    if (isRepeated) await this.#claimPriority();
    // Skip one timestamp, which a store may already have chosen as another transaction's commit_ts.
    if (sharesKeys) await this.#state.context.oracle.getTs();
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
    if (ranges?.combinesRequests === true) ranges.onRegionCommitted?.(range);
  }

  /** Commits the remaining keys. */
  #commitAll(commitTs: Ts): Promise<void> {
    const { large, context, committing, primary } = this.#state;
    const { startTs } = committing;
    assert(this.#state.isCommitted, 'secondary keys are committed only after the outcome is decided');
    committing.buffer.release();
    if (large !== undefined) return resolveLocksIn(context, [...this.#prewrittenRegions], { startTs, commitTs });
    const backOff = newBackOff(context, MAX_COMMIT_BACK_OFF_MS);
    const isSecondary = context.traits.marksSecondaryCommits;
    const left = this.#keys().filter((key) => !this.#isPrimaryCommitted || key !== primary);
    return inKeyBatches(context, left, (keys) =>
      forEachRegion(context, keys, backOff, (region, group) =>
        chain(region.commit({ keys: group, startTs, commitTs, isSecondary }), (done) => {
          if (done.kind === 'ok') this.#markRegionCommitted(region);
        }),
      ),
    );
  }

  heartBeat(): Promise<void> {
    return keepAlive(this.#state.context, this.#state.primary, this.#state.committing);
  }

  // Failure handling.

  /** Rolls back and throws, unless the transaction turns out to be committed. */
  async abort(error: unknown): Promise<CommitResult> {
    this.#state.enter('failing');
    if (this.#state.mayHaveCommitted) {
      const commitTs = await this.#resolveOutcome(error);
      if (commitTs !== undefined) {
        const committed = this.#state.committedAt(commitTs);
        await this.#state.context.background.run(() => this.#commitAll(commitTs));
        return committed;
      }
      this.#state.mayHaveCommitted = false;
    }
    this.#state.enter('aborted');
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
    this.#state.enter('undetermined');
    throw new TransactionError('undetermined', `the outcome of the commit is not known: ${messageOf(cause)}`);
  }

  async #rollBack(): Promise<void> {
    assert(this.#state.isAborted, 'locks are rolled back only if the transaction cannot commit any more');
    const { startTs } = this.#state.committing;
    const backOff = newBackOff(this.#state.context, MAX_CLEAN_UP_BACK_OFF_MS);
    const rollBack = (piece: readonly Key[]): Promise<void> =>
      forEachRegion(this.#state.context, piece, backOff, (region, keys) => region.batchRollback({ keys, startTs }));
    const { context, committing, large, primary } = this.#state;
    committing.buffer.release();
    await inKeyBatches(context, large === undefined ? this.#prewritten : [primary], rollBack);
    await unlock(committing, backOff);
    if (large !== undefined) await resolveLocksIn(context, [...this.#prewrittenRegions], { startTs, commitTs: NO_TS });
  }

  /** Returns the keys that a small transaction locks. */
  #keys(): readonly Key[] {
    return lockingKeys(this.#state.small ?? []);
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
