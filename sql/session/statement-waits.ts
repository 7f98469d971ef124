/**
 * The waits of one statement. A call that must wait (SLEEP, GET_LOCK, the locks of a cluster) or takes long (BENCHMARK)
 * suspends the statement; when the time has come the statement runs again from its start, and each call finds the answer of
 * its number. Expressions are evaluated without promises, so there is no place inside one to go on from; what the first part
 * of the statement did to the session is undone before it does it again.
 */

import { type Env, Task, type TaskOwner } from '../../base/index.ts';
import { StatementSuspended } from '../../engine/index.ts';
import type { UserLocks } from '../cluster/user-locks.ts';
import { statementDeadline } from '../statement/frame.ts';
import { MAX_WAIT_MS } from '../statement/limits.ts';
import { RepeatedCalls } from './repeated-calls.ts';

/** Of the session whose statement waits. */
export interface WaitingSession extends TaskOwner {
  /** Throws 1317 when the statement was killed. */
  checkKilled(): void;
  /** Writes down what happens to the session until the answer is called; what that answers does it again. */
  record(): () => () => void;
}

/** What a call may wait for. */
type Answer = number | string | Uint8Array | null;

export class StatementWaits {
  readonly #env: Env;
  readonly #session: WaitingSession;
  readonly #answers: Answer[] = [];
  /** What calls did that were made while the statement was suspended, by their numbers. */
  #effects: Map<number, () => void> | undefined;
  #cursor = 0;
  /** Monotonic milliseconds at which the statement's time is up; 0 for never. */
  #deadlineMs = 0;
  /** The statement's time was up while it waited. */
  isOverdue = false;
  /** Ends the present wait early: the statement was killed. */
  #wake: (() => void) | undefined;
  #isSleeping = false;
  /** KILL woke the statement up out of SLEEP, which answers 1 from then on. */
  wasWokenUp = false;

  constructor(env: Env, session: WaitingSession) {
    this.#env = env;
    this.#session = session;
  }

  /** For a statement inside this one. */
  inner(): StatementWaits {
    return new StatementWaits(this.#env, this.#session);
  }

  /** A new statement. */
  clear(deadlineMs: number): void {
    this.#deadlineMs = deadlineMs;
    this.isOverdue = false;
    this.wasWokenUp = false;
    if (this.#answers.length > 0) this.#answers.length = 0;
    this.#effects = undefined;
    this.#cursor = 0;
  }

  /** The same statement, from its start. */
  restart(): void {
    this.#cursor = 0;
  }

  /** As the process list says it. */
  get stage(): string | undefined {
    if (this.#isSleeping) return 'User sleep';
    return this.#wake === undefined ? undefined : 'User lock';
  }

  interrupt(): void {
    if (this.#isSleeping) this.wasWokenUp = true;
    this.#wake?.();
  }

  #known(): Answer | undefined {
    const answer = this.#answers[this.#cursor];
    if (answer !== undefined) this.#cursor++;
    return answer;
  }

  sleep(seconds: number): number {
    const known = this.#known();
    if (known !== undefined) return Number(known);
    if (this.wasWokenUp) return this.#answer(1);
    this.#isSleeping = true;
    return this.#suspend(seconds * 1000, 1, () => () => undefined);
  }

  getLock(locks: UserLocks, name: string, connectionId: number, timeoutSeconds: number): number {
    const known = this.#known();
    if (known !== undefined) return Number(known);
    if (locks.tryTake(name, connectionId)) return this.#answer(1);
    if (timeoutSeconds === 0) return this.#answer(0);
    const timeoutMs = timeoutSeconds < 0 ? MAX_WAIT_MS : timeoutSeconds * 1000;
    return this.#suspend(timeoutMs, 0, (granted) => locks.wait(name, connectionId, () => granted(1)));
  }

  /** What `act` answers, which it does once however often the statement runs. */
  once(act: () => number | null): number | null {
    const known = this.#known();
    return known === undefined ? this.#answer(act()) : (known as number | null);
  }

  /** Calls `action` so many times; where that takes long most of the calls are made while the statement is suspended. */
  repeat(times: number, action: () => void): void {
    const own = this.#cursor;
    if (this.#known() !== undefined) {
      this.#effects?.get(own)?.();
      return;
    }
    this.#answer(0);
    const task = new Task(this.#env, this.#session, statementDeadline(this.#deadlineMs));
    // What is waited for inside a call has the numbers behind, and is of no use to the next call.
    const calls = new RepeatedCalls(
      times,
      () => {
        this.#cursor = own + 1;
        action();
        if (this.#answers.length > own + 1) this.#answers.length = own + 1;
      },
      task,
      this.#env.clock,
    );
    const stop = this.#session.record();
    const isOver = (): void => {
      this.#cursor = own + 1;
      this.#effects ??= new Map();
      this.#effects.set(own, stop());
    };
    let pending: Promise<void> | undefined;
    try {
      pending = calls.runSlice();
    } catch (error) {
      isOver();
      throw error;
    }
    if (pending !== undefined) throw new StatementSuspended(this.#finish(calls, task, pending).finally(isOver));
    isOver();
    this.#effects?.get(own)?.();
  }

  async #finish(calls: RepeatedCalls, task: Task, first: Promise<void>): Promise<void> {
    for (let pending: Promise<void> | undefined = first; pending !== undefined; pending = calls.runSlice()) {
      await pending;
      task.checkInterrupted();
    }
  }

  /** What a request to others will answer; its signal is given when the statement is killed. */
  ask<Value extends Answer>(request: (signal: AbortSignal) => Promise<Value>): Value {
    const known = this.#known();
    if (known !== undefined) return known as Value;
    const controller = new AbortController();
    this.#wake = () => controller.abort();
    const ready = request(controller.signal).then(
      (answer) => {
        this.#wake = undefined;
        this.#answers.push(answer);
      },
      (error: unknown) => {
        this.#wake = undefined;
        throw error;
      },
    );
    throw new StatementSuspended(ready);
  }

  #answer<Value extends number | null>(value: Value): Value {
    this.#answers.push(value);
    this.#cursor++;
    return value;
  }

  /**
   * Answers 0 after the time, `interrupted` when the statement is killed or its time is up before, or what `start` is given;
   * `start` answers how to give up.
   */
  #suspend(wantedMs: number, interrupted: number, start: (granted: (value: number) => void) => () => void): never {
    const leftMs = this.#deadlineMs === 0 ? MAX_WAIT_MS : Math.max(0, this.#deadlineMs - this.#env.clock.monotonicMs());
    const timeoutMs = Math.min(wantedMs, leftMs, MAX_WAIT_MS);
    const isShortened = wantedMs > leftMs;
    const ready = new Promise<void>((resolve) => {
      const finish = (value: number): void => {
        timer.cancel();
        this.#isSleeping = false;
        this.#wake = undefined;
        this.#answers.push(value);
        resolve();
      };
      const giveUp = start((value) => finish(value));
      const timer = this.#env.timers.after(timeoutMs, () => {
        giveUp();
        if (isShortened) this.isOverdue = true;
        finish(isShortened ? interrupted : 0);
      });
      this.#wake = () => {
        giveUp();
        finish(interrupted);
      };
    });
    throw new StatementSuspended(ready);
  }
}
