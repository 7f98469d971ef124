/**
 * Implements waits inside expressions by restarting the statement. Expressions are evaluated synchronously, so they
 * cannot pause and resume. A call that waits (SLEEP, GET_LOCK) or takes long (BENCHMARK) therefore interrupts the
 * statement. When the wait ends, its result is recorded, the statement's effects on the session are undone, and the
 * statement runs again from the start. In that run, the n-th such call returns the n-th recorded result instead of
 * waiting.
 */

import { chain, type Env, isPromise, Task, type TaskOwner, type ValueOrPromise } from '../../../base/index.ts';
import { StatementSuspended } from '../../../engine/index.ts';
import type { UserLocks } from '../../coordination/locks/user-locks.ts';
import { statementDeadline } from '../../statement/frame.ts';
import { MAX_WAIT_MS } from '../../statement/limits.ts';
import { repeatCalls } from './repeated-calls.ts';
import type { SessionState } from './session-state.ts';

/** The session of the waiting statement. */
interface WaitingSession extends TaskOwner {
  readonly env: Env;
  readonly state: SessionState;
}

/** The result of a wait. */
type WaitResult = number | string | Uint8Array | null;

export class StatementWaits {
  readonly #env: Env;
  readonly #session: WaitingSession;
  readonly #recordedResults: WaitResult[] = [];
  /** The effects of calls that ran while the statement was suspended, by sequence number. */
  #deferredSideEffects: Map<number, () => void> | undefined;
  #nextResultIndex = 0;
  /** The statement's deadline in monotonic milliseconds, or 0 if it has none. */
  #deadlineMs = 0;
  /** The statement timed out while it waited. */
  isOverdue = false;
  /** Ends the current wait early, when the statement is killed. */
  #wake: (() => void) | undefined;
  #isSleeping = false;
  /** KILL interrupted a SLEEP. All later SLEEP calls return 1 immediately. */
  wasWokenUp = false;

  constructor(session: WaitingSession) {
    this.#env = session.env;
    this.#session = session;
  }

  /** Resets the state for a new statement. */
  clear(deadlineMs: number): void {
    this.#deadlineMs = deadlineMs;
    this.isOverdue = false;
    this.wasWokenUp = false;
    if (this.#recordedResults.length > 0) this.#recordedResults.length = 0;
    this.#deferredSideEffects = undefined;
    this.#nextResultIndex = 0;
  }

  /** Rewinds to the first call, for a restart of the same statement. */
  restart(): void {
    this.#nextResultIndex = 0;
  }

  /** The wait state for the process list. */
  get stage(): string | undefined {
    if (this.#isSleeping) return 'User sleep';
    return this.#wake === undefined ? undefined : 'User lock';
  }

  interrupt(): void {
    if (this.#isSleeping) this.wasWokenUp = true;
    this.#wake?.();
  }

  #recordedResult(): WaitResult | undefined {
    const answer = this.#recordedResults[this.#nextResultIndex];
    if (answer !== undefined) this.#nextResultIndex++;
    return answer;
  }

  sleep(seconds: number): number {
    const known = this.#recordedResult();
    if (known !== undefined) return Number(known);
    if (this.wasWokenUp) return this.#recordResult(1);
    this.#isSleeping = true;
    return this.#suspendForSleep(seconds * 1000);
  }

  getLock(locks: UserLocks, name: string, connectionId: number, timeoutSeconds: number): number {
    return this.suspendUntil((signal) => {
      const wantedMs = timeoutSeconds < 0 ? MAX_WAIT_MS : Math.min(timeoutSeconds * 1000, MAX_WAIT_MS);
      // With a timeout of 0, the call would not look for a deadlock.
      const timeoutMs = Math.min(wantedMs, Math.max(1, this.#msUntilDeadline()));
      return chain(locks.take(name, connectionId, timeoutMs, signal), (result) => {
        if (result === 0 && timeoutMs < wantedMs && !signal.aborted) this.isOverdue = true;
        return result;
      });
    });
  }

  #msUntilDeadline(): number {
    return this.#deadlineMs === 0 ? MAX_WAIT_MS : Math.max(0, this.#deadlineMs - this.#env.clock.monotonicMs());
  }

  /** Calls `action` `times` times. If that takes long, most calls are made while the statement is suspended. */
  repeat(times: number, action: () => void): void {
    const own = this.#nextResultIndex;
    if (this.#recordedResult() !== undefined) {
      this.#deferredSideEffects?.get(own)?.();
      return;
    }
    this.#recordResult(0);
    const task = new Task(this.#env, this.#session, statementDeadline(this.#deadlineMs));
    // Waits inside one call use the following sequence numbers, and their results are discarded before the next call.
    const calls = repeatCalls(times, task, this.#env.clock, () => {
      this.#nextResultIndex = own + 1;
      action();
      if (this.#recordedResults.length > own + 1) this.#recordedResults.length = own + 1;
    });
    const stop = this.#session.state.recordSideEffects();
    const isOver = (): void => {
      this.#nextResultIndex = own + 1;
      this.#deferredSideEffects ??= new Map();
      this.#deferredSideEffects.set(own, stop());
    };
    let pending: Promise<void> | undefined;
    try {
      pending = calls.next().value;
    } catch (error) {
      isOver();
      throw error;
    }
    if (pending !== undefined) throw new StatementSuspended(this.#finishRepeatedCalls(calls, pending).finally(isOver));
    isOver();
    this.#deferredSideEffects?.get(own)?.();
  }

  async #finishRepeatedCalls(calls: Iterable<Promise<void>>, first: Promise<void>): Promise<void> {
    await first;
    for (const pending of calls) await pending;
  }

  /**
   * Returns the result of `request`, which runs only once, however often the statement restarts. If the result is a
   * promise, the statement is suspended until it resolves. KILL aborts the signal.
   */
  suspendUntil<Value extends WaitResult>(request: (signal: AbortSignal) => ValueOrPromise<Value>): Value {
    const known = this.#recordedResult();
    if (known !== undefined) return known as Value;
    const controller = new AbortController();
    const result = request(controller.signal);
    if (!isPromise(result)) return this.#recordResult(result);
    this.#wake = () => controller.abort();
    const ready = result.then(
      (answer) => {
        this.#wake = undefined;
        this.#recordedResults.push(answer);
      },
      (error: unknown) => {
        this.#wake = undefined;
        throw error;
      },
    );
    throw new StatementSuspended(ready);
  }

  #recordResult<Value extends WaitResult>(value: Value): Value {
    this.#recordedResults.push(value);
    this.#nextResultIndex++;
    return value;
  }

  /** Suspends the statement. The result is 0 after `wantedMs`, and 1 after KILL or the deadline. */
  #suspendForSleep(wantedMs: number): never {
    const leftMs = this.#msUntilDeadline();
    const isShortened = wantedMs > leftMs;
    const ready = new Promise<void>((resolve) => {
      const finish = (value: number): void => {
        timer.cancel();
        this.#isSleeping = false;
        this.#wake = undefined;
        this.#recordedResults.push(value);
        resolve();
      };
      const timer = this.#env.timers.after(Math.min(wantedMs, leftMs, MAX_WAIT_MS), () => {
        if (isShortened) this.isOverdue = true;
        finish(isShortened ? 1 : 0);
      });
      this.#wake = () => finish(1);
    });
    throw new StatementSuspended(ready);
  }
}
