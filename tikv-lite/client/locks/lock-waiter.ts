/**
 * Repeats a lock request of a transaction until it is granted. A store makes a request wait only briefly, so that the
 * client can resolve the locks of dead transactions, follow the region and notice that its statement was killed. The
 * transaction keeps its place in the store's queue between these requests, and gives it up with a last one that does not wait.
 */

import { isKilled, isPromise, type Key, NO_TS, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import type { KeyError } from '../../mvcc/key-error.ts';
import { isExpired } from '../../mvcc/lock.ts';
import type { Failed, RegionService } from '../../txn/region-service.ts';
import { type ClientContext, newBackOff } from '../client-context.ts';
import { backOffAfterError, isRetryable, regionFailure, requestMayHaveExecuted } from '../failures.ts';
import { type LockWaitState, TransactionError, type TransactionOptions } from '../storage.ts';

/** How often a lock wait checks whether it was interrupted. */
const WAIT_PER_ATTEMPT_MS = 200;
/**
 * TiKV forgets a waiter between two requests, which can cost it its place or make it the victim of a deadlock. After the
 * first request, the slices there are therefore as long as TiKV allows by default.
 */
const TIKV_WAIT_PER_ATTEMPT_MS = 1000;

/** How long a call may wait for locks, over all its requests. */
export interface WaitLimit {
  /** On the monotonic clock. Undefined if the call does not wait. */
  readonly deadlineMs: number | undefined;
  /** If set, a key that another transaction holds is skipped instead of causing an error. It is a recent timestamp. */
  readonly skipsAt: Ts | undefined;
}

export interface LockRequest<Reply> {
  /** The request goes to the region of this key. */
  readonly key: Key;
  readonly waitLimit: WaitLimit;
  /** `keepsPlace` promises another request if this one times out. */
  send(region: RegionService, waitMs: number, keepsPlace: boolean): ValueOrPromise<Reply | Failed>;
  /** Returns what the transaction wants of a key on which the request is blocked. */
  modeAt(key: Key): LockWaitState['mode'];
  /** Called if a request may have been granted although its response was lost. */
  mayHold?(): void;
  /** Called for each reply that names another transaction's lock. */
  blocked?(kind: LockConflictError['kind']): void;
}

interface LockedReply {
  readonly kind: 'locked';
  readonly hasWaited?: boolean | undefined;
}

type LockConflictError = Extract<KeyError, { kind: 'key-is-locked' | 'range-locked' }>;

export class LockWaiter {
  /** The current wait, for the system tables. */
  state: LockWaitState | undefined;
  /** While it is set, no request waits at a store. It runs before the first wait, and must unset itself. */
  beforeWait: (() => ValueOrPromise<void>) | undefined;
  /** The last request has asked the store to keep the transaction's place. */
  #keepsQueuePosition = false;
  readonly #context: ClientContext;
  readonly checkInterrupted: (() => void) | undefined;
  readonly #onLockWait: TransactionOptions['onLockWait'];

  constructor(context: ClientContext, { checkInterrupted, onLockWait }: TransactionOptions) {
    this.#onLockWait = onLockWait;
    this.#context = context;
    this.checkInterrupted = checkInterrupted;
  }

  waitLimit(waitTimeoutMs: number, skipsAt?: Ts): WaitLimit {
    const waits = waitTimeoutMs > 0 && skipsAt === undefined;
    return { deadlineMs: waits ? this.#context.clock.monotonicMs() + waitTimeoutMs : undefined, skipsAt };
  }

  /**
   * Returns the first reply that is not about another transaction's lock, or undefined if the key was skipped. Throws
   * TransactionError 'lock-wait-timeout' and 'lock-not-available'.
   */
  request<Reply extends LockedReply>(request: LockRequest<Reply>): ValueOrPromise<Reply | Failed | undefined> {
    const region = this.#context.router.locate(request.key);
    if (isPromise(region)) return this.#retryLockRequest(request, undefined);
    let reply: ValueOrPromise<Reply | Failed>;
    try {
      reply = this.#send(request, region, this.#waitPerAttemptMs(request.waitLimit));
    } catch (error) {
      if (!isRetryable(error)) throw regionFailure(error);
      return this.#retryLockRequest(request, undefined);
    }
    return isPromise(reply) || blockedBy(reply) !== undefined
      ? this.#retryLockRequest(request, { region, reply })
      : reply;
  }

  #send<Reply>(request: LockRequest<Reply>, region: RegionService, waitMs: number): ValueOrPromise<Reply | Failed> {
    this.#keepsQueuePosition = waitMs >= WAIT_PER_ATTEMPT_MS;
    return request.send(region, waitMs, this.#keepsQueuePosition);
  }

  async #retryLockRequest<Reply extends LockedReply>(
    request: LockRequest<Reply>,
    first: { readonly region: RegionService; readonly reply: ValueOrPromise<Reply | Failed> } | undefined,
  ): Promise<Reply | Failed | undefined> {
    const { clock, router, resolver, traits } = this.#context;
    const { waitLimit } = request;
    const { skipsAt } = waitLimit;
    const backOff = newBackOff(this.#context);
    let isLeaving = false;
    let isResolving = false;
    let waitStartMs: number | undefined;
    try {
      for (let attempt = 0, sent = first; ; attempt++, sent = undefined) {
        const region = sent?.region ?? (await this.waitInterruptibly(router.locate(request.key)));
        const sentMs = clock.monotonicMs();
        let reply: Reply | Failed;
        try {
          reply = await (sent?.reply ?? this.#send(request, region, isLeaving ? 0 : this.#waitPerAttemptMs(waitLimit)));
        } catch (error) {
          if (!isRetryable(error)) throw regionFailure(error);
          if (requestMayHaveExecuted(error)) request.mayHold?.();
          router.onRequestFailed(region, error);
          await this.waitInterruptibly(backOffAfterError(error, backOff));
          this.checkInterrupted?.();
          continue;
        }
        const blocked = blockedBy(reply);
        if (blocked !== undefined || (reply.kind === 'locked' && reply.hasWaited === true)) waitStartMs ??= sentMs;
        if (blocked === undefined) return reply;
        request.blocked?.(blocked.kind);
        const { key } = this.#recordLockWait(request, blocked);
        isLeaving = this.#keepsQueuePosition && isKilled({ checkKilled: () => this.checkInterrupted?.() });
        if (isLeaving) continue;
        this.checkInterrupted?.();
        if (skipsAt !== undefined && (attempt > 0 || isUnexpiredPessimisticLock(blocked, skipsAt))) return undefined;
        if (blocked.kind === 'key-is-locked' && !traits.remembersWaiters && this.#waitPerAttemptMs(waitLimit) > 0) {
          // TiKV forgets a waiter between two requests. Another could overtake it then, or close a cycle and leave it to be
          // the victim. So the holder is checked during the next request, which ends if the lock is resolved.
          if (isResolving) continue;
          isResolving = true;
          await this.#context.background.run(() =>
            resolver.resolve(blocked.lock, NO_TS).finally(() => (isResolving = false)),
          );
          continue;
        }
        // The stores themselves remove the range locks of dead transactions.
        if (blocked.kind === 'key-is-locked' && (await resolver.resolve(blocked.lock, NO_TS)) === 'resolved') {
          await backOff.afterResolvedLock(blocked.lock);
          continue;
        }
        if (skipsAt !== undefined) return undefined;
        if (waitLimit.deadlineMs === undefined)
          throw new TransactionError('lock-not-available', 'another transaction holds the lock', key);
        if (this.#waitMs(waitLimit) <= 0 && !this.#keepsQueuePosition)
          throw new TransactionError('lock-wait-timeout', 'another transaction held the lock too long', key);
        if (this.beforeWait !== undefined) await this.beforeWait();
      }
    } finally {
      this.state = undefined;
      if (waitStartMs !== undefined && waitLimit.deadlineMs !== undefined)
        this.#onLockWait?.(clock.monotonicMs() - waitStartMs);
    }
  }

  #recordLockWait(request: LockRequest<unknown>, blocked: LockConflictError): LockWaitState {
    const { key, holderTs } =
      blocked.kind === 'range-locked' ? blocked : { key: blocked.lock.key, holderTs: blocked.lock.startTs };
    const sinceMs = this.state?.sinceMs ?? this.#context.clock.monotonicMs();
    this.state = { key, holderTs, sinceMs, mode: request.modeAt(key) };
    return this.state;
  }

  /** Waits for `work`, but ends early if the statement is killed. */
  waitInterruptibly<T>(work: ValueOrPromise<T>): ValueOrPromise<T> {
    return this.#context.waits.waitFor(work, this.checkInterrupted);
  }

  /** Returns a new timestamp. Throws TransactionError. */
  freshTs(): ValueOrPromise<Ts> {
    const ts = this.waitInterruptibly(this.#context.oracle.getTs());
    return isPromise(ts) ? ts.catch((error: unknown) => Promise.reject(regionFailure(error))) : ts;
  }

  #waitMs({ deadlineMs }: WaitLimit): number {
    return deadlineMs === undefined ? 0 : deadlineMs - this.#context.clock.monotonicMs();
  }

  /** Splits an interruptible wait into short waits. */
  #waitPerAttemptMs(waitLimit: WaitLimit): number {
    if (this.beforeWait !== undefined) return 0;
    const leftMs = Math.max(0, this.#waitMs(waitLimit));
    if (this.checkInterrupted === undefined) return leftMs;
    return Math.min(
      leftMs,
      this.#context.traits.remembersWaiters || this.state === undefined
        ? WAIT_PER_ATTEMPT_MS
        : TIKV_WAIT_PER_ATTEMPT_MS,
    );
  }
}

/** Other locks may be left over from a transaction that has committed or died, so their primary lock must be asked. */
function isUnexpiredPessimisticLock(blocked: LockConflictError, ts: Ts): boolean {
  return blocked.kind === 'key-is-locked' && blocked.lock.kind === 'pessimistic' && !isExpired(blocked.lock, ts);
}

function blockedBy(reply: { readonly kind: 'locked' } | Failed): LockConflictError | undefined {
  if (reply.kind !== 'failed') return undefined;
  const { error } = reply;
  return error.kind === 'key-is-locked' || error.kind === 'range-locked' ? error : undefined;
}
