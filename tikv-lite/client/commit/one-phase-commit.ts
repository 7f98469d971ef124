/**
 * One-phase commit, which writes the versions of a transaction with one Raft entry and no locks. One region must hold
 * all its keys. Every other transaction, and every one that the region declines, uses two phases.
 */

import { isPromise, NO_TS, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import type { Mutation } from '../../mvcc/commands/prewrite.ts';
import type { RangeRead } from '../../mvcc/range-lock.ts';
import { RegionError } from '../../raftstore/region-kv.ts';
import { MAX_RESERVED_KEYS, type PrewriteReply, type RegionService } from '../../txn/region-service.ts';
import { backOffAfterError, isRetryable, regionFailure } from '../failures.ts';
import type { RangeLocks } from '../locks/range-locks.ts';
import { MAX_REMOTE_VALUE_BYTES } from '../storage.ts';
import type { CommitResult, CommitState } from './commit-state.ts';
import { TwoPhaseCommit } from './two-phase-commit.ts';

/** The limit on the data of one request. Above it, the region would write locks anyway. */
export const ONE_PC_MAX_BYTES = 4 << 20;

export class OnePhaseCommit {
  readonly #state: CommitState;
  readonly #twoPhase: TwoPhaseCommit;
  /** The commit_ts, if the client has chosen it and has validated the ranges up to it. */
  #validatedTs: Ts | undefined;

  constructor(state: CommitState) {
    this.#state = state;
    this.#twoPhase = new TwoPhaseCommit(state);
  }

  run(): ValueOrPromise<CommitResult> {
    const { context, committing, few } = this.#state;
    const { sizeBytes, buffer, hasUnlockedInserts, sharesKeys, references } = committing;
    const bytes = hasUnlockedInserts === true ? buffer.contentBytes : sizeBytes;
    if (few === undefined || bytes > ONE_PC_MAX_BYTES || buffer.longestValue > MAX_REMOTE_VALUE_BYTES)
      return this.#state.requireValueSizes().then(
        () => this.#twoPhase.run(),
        (error: unknown) => this.#twoPhase.abort(regionFailure(error)),
      );
    // Shoal's stores keep the versions of a one-phase commit in order, but a remote store may be TiKV.
    if (references !== undefined || (sharesKeys === true && context.router.isRemote)) return this.#twoPhase.run();
    const located = context.router.locate(few[0]!.key);
    if (!isPromise(located)) return this.#commitStartingAtRegion(located, few);
    return located.then(
      (first) => this.#commitStartingAtRegion(first, few),
      (error: unknown) => this.#twoPhase.abort(error),
    );
  }

  #commitStartingAtRegion(first: RegionService, few: readonly Mutation[]): ValueOrPromise<CommitResult> {
    const last = few[few.length - 1]!.key;
    const { end } = first.range;
    if (end !== undefined && last >= end) return this.#twoPhase.run();
    if (this.#validatedTs !== undefined) return this.#prewrite(first, few, this.#validatedTs, undefined);
    const { ranges } = this.#state.committing;
    const reads = ranges?.needsValidation === true ? ranges.readsForPrewrite([first]) : undefined;
    if (ranges?.needsValidation === true && reads === undefined) return this.#validateFirst(first, few, ranges);
    const minCommitTs = this.#state.context.oracle.getTs();
    if (!isPromise(minCommitTs)) return this.#prewrite(first, few, minCommitTs, reads);
    return minCommitTs.then(
      (late) => this.#prewrite(first, few, late, reads),
      (error: unknown) => this.#twoPhase.abort(regionFailure(error)),
    );
  }

  /** Chooses the commit_ts for ranges that the prewrite cannot validate (`../../txn/commit-reservations.ts`). */
  async #validateFirst(region: RegionService, few: readonly Mutation[], ranges: RangeLocks): Promise<CommitResult> {
    if (!ranges.combinesRequests || few.length > MAX_RESERVED_KEYS) return this.#twoPhase.run();
    try {
      const [reservedTs, nowTs] = await Promise.all([
        this.#reserveCommitTs(region, few),
        this.#state.context.oracle.getTs(),
      ]);
      // If an earlier attempt has committed, only a one-phase prewrite reports its commit_ts.
      if (reservedTs !== NO_TS || this.#state.isOpen) {
        const commitTs = reservedTs > nowTs ? reservedTs : nowTs;
        await ranges.validate(commitTs);
        this.#validatedTs = commitTs;
      }
    } catch (error) {
      return this.#twoPhase.abort(regionFailure(error));
    }
    return this.#validatedTs === undefined ? this.#twoPhase.run() : this.run();
  }

  async #reserveCommitTs(region: RegionService, few: readonly Mutation[]): Promise<Ts> {
    const { context, committing, primary } = this.#state;
    const keys = few.map(({ key }) => key);
    try {
      return await region.reserveCommit({
        keys,
        primary,
        startTs: committing.startTs,
        lockTtlMs: this.#state.lockTtlMs(few),
      });
    } catch (error) {
      if (!isRetryable(error)) throw error;
      context.router.onRequestFailed(region, error);
      return NO_TS;
    }
  }

  #prewrite(
    region: RegionService,
    few: readonly Mutation[],
    minCommitTs: Ts,
    reads: readonly RangeRead[] | undefined,
  ): ValueOrPromise<CommitResult> {
    let reply: ValueOrPromise<PrewriteReply>;
    try {
      reply = region.prewrite(
        this.#state.request(few, { tryOnePc: true, minCommitTs, reads, validatedTs: this.#validatedTs }),
      );
    } catch (error) {
      return this.#onPrewriteError(region, error);
    }
    if (!isPromise(reply)) return this.#onPrewriteReply(region, reply);
    return reply.then(
      (late) => this.#onPrewriteReply(region, late),
      (error: unknown) => this.#onPrewriteError(region, error),
    );
  }

  #onPrewriteReply(region: RegionService, reply: PrewriteReply): ValueOrPromise<CommitResult> {
    if (reply.kind === 'one-pc') {
      this.#state.committing.ranges?.onRegionCommitted(region.range);
      return { commitTs: reply.commitTs };
    }
    if (reply.kind === 'max-timestamp-not-synced')
      return this.#retryAfter(this.#state.backOff.wait('max-timestamp', 'a new leader'));
    if (reply.kind === 'failed' && this.#state.shouldWaitForLocks(reply.errors))
      return this.#retryAfter(this.#state.resolveLocks(reply.errors));
    if (reply.kind !== 'failed') return this.#twoPhase.run();
    const [error] = reply.errors;
    // A duplicate of the request could still commit once the lock is gone, unless a rollback record prevents it.
    const isPassing = error?.kind === 'key-is-locked' || error?.kind === 'range-locked';
    if ((isPassing || this.#state.committing.ranges?.needsValidation === true) && this.#state.context.router.isRemote)
      this.#state.isOpen = true;
    return this.#twoPhase.abort(this.#state.failureOf(error!));
  }

  async #onPrewriteError(region: RegionService, error: unknown): Promise<CommitResult> {
    this.#state.noteFailure(error, true);
    // TiKV's Raft entry holds each key up to three times, so a transaction of long keys may not fit into one.
    if (error instanceof RegionError && error.kind === 'raft-entry-too-large') return this.#twoPhase.run();
    if (!isRetryable(error)) return this.#twoPhase.abort(regionFailure(error));
    this.#state.context.router.onRequestFailed(region, error);
    return this.#retryAfter(backOffAfterError(error, this.#state.backOff));
  }

  async #retryAfter(wait: Promise<void>): Promise<CommitResult> {
    try {
      await wait;
    } catch (error) {
      return this.#twoPhase.abort(error);
    }
    return this.run();
  }
}
