/**
 * One attempt at a one-phase commit, which writes the versions of a transaction with one Raft entry and no locks. An
 * attempt ends with the outcome, with the fallback of its plan, or with a new plan.
 */

import { assert, defined, isPromise, NO_TS, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import type { Mutation } from '../../mvcc/commands/prewrite.ts';
import type { RangeRead } from '../../mvcc/range-lock.ts';
import { RegionError } from '../../raftstore/region-kv.ts';
import type { PrewriteReply, RegionService } from '../../txn/region-service.ts';
import { backOffAfterError, isRetryable, regionFailure } from '../failures.ts';
import type { CommitPlan } from './commit-plan.ts';
import type { CommitResult, CommitState } from './commit-state.ts';
import { TwoPhaseCommit } from './two-phase-commit.ts';

type OnePhasePlan = Extract<CommitPlan, { protocol: 'one-phase' | 'reserved-one-phase' }>;
type PlanAgain = (state: CommitState) => ValueOrPromise<CommitResult>;

export class OnePhaseCommit {
  readonly #state: CommitState;
  readonly #plan: OnePhasePlan;
  readonly #region: RegionService;
  readonly #mutations: readonly Mutation[];
  /** The ranges that the prewrite has to validate. */
  readonly #reads: readonly RangeRead[] | undefined;
  readonly #planAgain: PlanAgain;

  constructor(
    state: CommitState,
    plan: OnePhasePlan,
    region: RegionService,
    reads: readonly RangeRead[] | undefined,
    planAgain: PlanAgain,
  ) {
    this.#state = state;
    this.#plan = plan;
    this.#region = region;
    this.#mutations = defined(state.small, 'only a small transaction commits in one phase');
    this.#reads = reads;
    this.#planAgain = planAgain;
  }

  run(): ValueOrPromise<CommitResult> {
    const { validatedTs, context } = this.#state;
    if (validatedTs === undefined && this.#plan.protocol === 'reserved-one-phase') return this.#reserveAndValidate();
    this.#state.enter('one-phase');
    if (validatedTs !== undefined) return this.#prewrite(validatedTs, undefined);
    const minCommitTs = context.oracle.getTs();
    if (!isPromise(minCommitTs)) return this.#prewrite(minCommitTs, this.#reads);
    return minCommitTs.then(
      (late) => this.#prewrite(late, this.#reads),
      (error: unknown) => this.#abort(regionFailure(error)),
    );
  }

  /** Chooses the commit_ts for ranges that the prewrite cannot validate (`../../txn/commit-reservations.ts`). */
  async #reserveAndValidate(): Promise<CommitResult> {
    const state = this.#state;
    const ranges = defined(state.committing.ranges, 'a commit is reserved in order to validate ranges');
    state.enter('reserving');
    try {
      const [reservedTs, nowTs] = await Promise.all([this.#reserveCommitTs(), state.context.oracle.getTs()]);
      // If an earlier attempt has committed, only a one-phase prewrite reports its commit_ts.
      if (reservedTs !== NO_TS || state.mayHaveCommitted) {
        const commitTs = reservedTs > nowTs ? reservedTs : nowTs;
        await ranges.validate(commitTs);
        state.validatedTs = commitTs;
      }
    } catch (error) {
      return this.#abort(regionFailure(error));
    }
    return state.validatedTs === undefined ? this.#fallBack() : this.#retry();
  }

  async #reserveCommitTs(): Promise<Ts> {
    const { context, committing, primary } = this.#state;
    const keys = this.#mutations.map(({ key }) => key);
    const lockTtlMs = this.#state.lockTtlMs(this.#mutations);
    try {
      return await this.#region.reserveCommit({ keys, primary, startTs: committing.startTs, lockTtlMs });
    } catch (error) {
      if (!isRetryable(error)) throw error;
      context.router.onRequestFailed(this.#region, error);
      return NO_TS;
    }
  }

  #prewrite(minCommitTs: Ts, reads: readonly RangeRead[] | undefined): ValueOrPromise<CommitResult> {
    const { validatedTs } = this.#state;
    let reply: ValueOrPromise<PrewriteReply>;
    try {
      const request = this.#state.request(this.#mutations, { tryOnePc: true, minCommitTs, reads, validatedTs });
      reply = this.#region.prewrite(request);
    } catch (error) {
      return this.#onPrewriteError(error);
    }
    if (!isPromise(reply)) return this.#onPrewriteReply(reply);
    return reply.then(
      (late) => this.#onPrewriteReply(late),
      (error: unknown) => this.#onPrewriteError(error),
    );
  }

  #onPrewriteReply(reply: PrewriteReply): ValueOrPromise<CommitResult> {
    const state = this.#state;
    const { ranges } = state.committing;
    if (reply.kind === 'one-pc') {
      ranges?.onRegionCommitted?.(this.#region.range);
      return state.committedAt(reply.commitTs);
    }
    if (reply.kind === 'prewritten') return this.#fallBack();
    if (reply.kind === 'max-timestamp-not-synced')
      return this.#retryAfter(state.backOff.wait('max-timestamp', 'a new leader'));
    if (state.shouldWaitForLocks(reply.errors)) return this.#retryAfter(state.resolveLocks(reply.errors));
    const [error] = reply.errors;
    assert(error !== undefined, 'a failed prewrite names an error');
    // A duplicate of the request could still commit once the lock is gone, unless a rollback record prevents it.
    const isTemporary = error.kind === 'key-is-locked' || error.kind === 'range-locked';
    if ((isTemporary || ranges?.needsValidation === true) && state.context.traits.mayRepeatRequests)
      state.mayHaveCommitted = true;
    return this.#abort(state.failureOf(error));
  }

  async #onPrewriteError(error: unknown): Promise<CommitResult> {
    this.#state.noteFailure(error, true);
    // TiKV's Raft entry holds each key up to three times, so a transaction of long keys may not fit into one.
    if (error instanceof RegionError && error.kind === 'raft-entry-too-large') return this.#fallBack();
    if (!isRetryable(error)) return this.#abort(regionFailure(error));
    this.#state.context.router.onRequestFailed(this.#region, error);
    return this.#retryAfter(backOffAfterError(error, this.#state.backOff));
  }

  async #retryAfter(wait: Promise<void>): Promise<CommitResult> {
    try {
      await wait;
    } catch (error) {
      return this.#abort(error);
    }
    return this.#retry();
  }

  #retry(): ValueOrPromise<CommitResult> {
    this.#state.enter('planning');
    return this.#planAgain(this.#state);
  }

  #fallBack(): Promise<CommitResult> {
    return new TwoPhaseCommit(this.#state).run(this.#plan.fallback, this.#reads);
  }

  #abort(error: unknown): Promise<CommitResult> {
    return new TwoPhaseCommit(this.#state).abort(error);
  }
}
