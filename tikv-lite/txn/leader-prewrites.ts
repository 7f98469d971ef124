/**
 * Prewrites and one-phase commits on a region's leader. A prewrite chooses its min_commit_ts and adds its locks to the
 * lock table in one synchronous step, before it is proposed. If the proposal fails, the locks are withdrawn.
 */

import { chain, type Key, NO_TS, type Ts, type ValueOrPromise, withFinally } from '../../base/index.ts';
import { rangeContains } from '../kv/key-tree.ts';
import type { Changes } from '../mvcc/changes.ts';
import { keysLookedAt, type PrewriteRequest, type PrewriteResult, prewrite } from '../mvcc/commands/prewrite.ts';
import { lostLock } from '../mvcc/key-error.ts';
import type { MvccReader } from '../mvcc/reader.ts';
import type { LatchTicket } from './latches.ts';
import type { LeaderContext } from './leader-context.ts';
import { MAX_PROPOSAL_BYTES } from './leader-writes.ts';
import { afterValidation } from './range-watches.ts';
import type { PrewriteReply } from './region-service.ts';
import { sizeOfMutations } from './write-quota.ts';

/** A one-phase commit of more keys reads them ahead, yielding between slices. */
const MANY_MUTATIONS = 256;

export class LeaderPrewrites {
  readonly #context: LeaderContext;
  /** For each prewrite of a large transaction in flight, the function that ends its entry in the lock table. */
  readonly #largePrewriteCleanups = new WeakMap<Changes, () => void>();

  constructor(context: LeaderContext) {
    this.#context = context;
  }

  run(request: PrewriteRequest): ValueOrPromise<PrewriteReply> {
    const { announcer } = this.#context.concurrency;
    if (announcer === undefined) return this.#run(request);
    const announcement = announcer.announce(request);
    let mayLeaveLocks = true;
    const noteOutcome = (reply: PrewriteReply): PrewriteReply => {
      mayLeaveLocks = reply.kind === 'prewritten';
      return reply;
    };
    return withFinally(
      () => chain(this.#run(request), noteOutcome),
      () => announcer.end(announcement, mayLeaveLocks),
    );
  }

  #run(request: PrewriteRequest): ValueOrPromise<PrewriteReply> {
    const reserved = this.#context.reservations.reservationForPrewrite(request);
    if (reserved !== undefined)
      return this.#context.reservations
        .run(reserved, (reader, maxTs) =>
          this.#prewriteAndPublish(reader, this.#withRetryChecks(request), keysOf(request), maxTs),
        )
        .then((result) => this.#finishPrewrite(request, result, reserved.ticket));
    const admitted = this.#context.kv.activeThrottle?.admit(request.mutations.length, sizeOfMutations(request));
    return admitted === undefined ? this.#runAdmitted(request) : admitted.then(() => this.#runAdmitted(request));
  }

  #runAdmitted(request: PrewriteRequest): ValueOrPromise<PrewriteReply> {
    const { reads, startTs } = request;
    if (reads === undefined) return this.#prewrite(request, undefined);
    return this.#context.watches.watchDuringPrewrite(startTs, reads, (areUnchanged) =>
      this.#prewrite(request, areUnchanged),
    );
  }

  #prewrite(request: PrewriteRequest, areUnchanged: (() => boolean) | undefined): ValueOrPromise<PrewriteReply> {
    const promisesCommitTs = request.tryOnePc || request.secondaries !== undefined;
    if (promisesCommitTs && !this.#context.lifecycle.isMaxTsSynced) return { kind: 'max-timestamp-not-synced' };
    const isLong = request.tryOnePc && request.mutations.length > MANY_MUTATIONS;
    const keys = keysOf(request);
    const step = (reader: MvccReader): PrewriteResult => {
      const allowed = areUnchanged ? afterValidation(request, areUnchanged(), this.#context.maxTs) : request;
      return this.#prewriteAndPublish(reader, this.#withRetryChecks(allowed), keys);
    };
    const keysToRead = (reader: MvccReader): readonly Key[] =>
      keysLookedAt(reader, this.#context.maxTs, this.#withRetryChecks(request));
    return this.#context.writes.runWithLatches(keys, (ticket) =>
      chain(
        isLong
          ? this.#context.writes.runReadingAhead(ticket, keysToRead, step)
          : this.#context.writes.run(ticket, step),
        (result) => this.#finishPrewrite(request, result, ticket),
      ),
    );
  }

  /** A prewrite of a pessimistic transaction that has already committed here is a duplicate, so it gets the checks of a retry. */
  #withRetryChecks(request: PrewriteRequest): PrewriteRequest {
    const isDuplicate = request.forUpdateTs !== NO_TS && this.#context.concurrency.committed.has(request.startTs);
    const checked = isDuplicate ? { ...request, isRetryRequest: true } : request;
    return this.#context.hasShortcuts ? checked : { ...checked, readsEveryKey: true };
  }

  /** Runs synchronously, so that no read can come between choosing a commit_ts and publishing the lock. */
  #prewriteAndPublish(
    reader: MvccReader,
    request: PrewriteRequest,
    keys: readonly Key[],
    maxTs = this.#context.maxTs,
  ): PrewriteResult {
    let result = prewrite(reader, maxTs, request);
    if (result.kind === 'one-pc' && result.changes.sizeBytes > MAX_PROPOSAL_BYTES) {
      const asTwoPhase = { ...request, tryOnePc: false, secondaries: undefined };
      result = prewrite(reader, this.#context.maxTs, asTwoPhase);
    }
    // A repeated request that finds its own locks or its own commit writes nothing, so no range lock is in its way.
    const writes = result.kind !== 'failed' && result.changes.operations.length > 0;
    const conflict = writes ? this.#context.rangeTable.firstBlockedWrite(keys, request.startTs) : undefined;
    if (conflict !== undefined) return { kind: 'failed', errors: [{ kind: 'range-locked', ...conflict }] };
    const intents = writes ? request.heldIntents?.map((at) => keys[at]!) : undefined;
    const lost = intents && this.#context.rangeTable.firstLostIntent(intents, request.startTs);
    if (lost !== undefined) return { kind: 'failed', errors: [lostLock(lost)] };
    if (result.kind === 'prewritten') {
      for (const { key, lock } of result.changes.locks) if (lock !== undefined) this.#context.locks.publish(key, lock);
      const lock = result.changes.storedLocks?.[0]?.model ?? result.changes.locks[0]?.lock;
      if (lock !== undefined && this.#context.locks.stored.isLargeTransactionLock(lock))
        this.#largePrewriteCleanups.set(result.changes, this.#context.locks.trackLargePrewrite({ keys, lock }));
    } else if (result.kind === 'one-pc' && result.guard !== undefined) {
      this.#context.locks.addOnePhaseLock(keys, result.guard);
    }
    return result;
  }

  #finishPrewrite(
    request: PrewriteRequest,
    result: PrewriteResult,
    ticket: LatchTicket,
  ): ValueOrPromise<PrewriteReply> {
    if (result.kind === 'failed') {
      this.#context.writes.release(ticket);
      return result;
    }
    const reply: PrewriteReply =
      result.kind === 'one-pc'
        ? { kind: 'one-pc', commitTs: result.commitTs }
        : { kind: 'prewritten', minCommitTs: result.minCommitTs };
    const isGuarded = result.kind === 'one-pc' && result.guard !== undefined;
    // Locks stay if the outcome is unknown, but guards never do. A replaced lock is restored unless its key
    // has moved to another region.
    const undo = (isUndetermined: boolean): void => {
      this.#largePrewriteCleanups.get(result.changes)?.();
      const { kv, locks } = this.#context;
      if (isGuarded) locks.removeOnePhaseLock(keysOf(request), request.startTs);
      else if (!isUndetermined) {
        for (const { key, replaced } of result.changes.locks)
          locks.unpublish(key, rangeContains(kv.regionRange, key) ? replaced : undefined);
      }
    };
    const onApplied = (): void => {
      if (isGuarded) this.#context.locks.removeOnePhaseLock(keysOf(request), request.startTs);
      if (result.kind === 'one-pc') this.#committedInOnePhase(request, result.commitTs);
      else this.#largePrewriteCleanups.get(result.changes)?.();
    };
    return chain(this.#context.writes.write(result.changes, ticket, { onApplied, undo }), () => reply);
  }

  #committedInOnePhase({ startTs, forUpdateTs }: PrewriteRequest, commitTs: Ts): void {
    if (forUpdateTs !== NO_TS) this.#context.concurrency.committed.add(startTs);
    this.#context.rangeLocks.onTxnDecided(startTs, commitTs);
  }
}

function keysOf({ mutations }: PrewriteRequest): readonly Key[] {
  return mutations.map(({ key }) => key);
}
