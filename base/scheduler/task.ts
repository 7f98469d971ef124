/**
 * A task is one long-running job under the cooperative scheduler. It measures its time slices and yields to the
 * scheduler after each. It can be killed or can time out.
 */

import { reportIfBug } from '../bugs.ts';
import type { Env, Timers } from '../env/env.ts';
import { pause } from '../env/pauses.ts';
import type { SchedulingGroup } from './fair-queue.ts';
import { TIME_SLICE_MS } from './scheduler.ts';

/**
 * - `high` resumes in the next iteration of the event loop, without queueing.
 * - `normal` waits for the slices of other tasks, or for its group's fair share.
 * - `low` also waits a few milliseconds while clients are active.
 * - `background` sleeps after each slice, so that it uses a tenth of the time.
 */
export type Priority = 'high' | 'normal' | 'low' | 'background';

/** What a task works for, typically a session. */
export interface TaskOwner {
  /** Defaults to `normal`. */
  readonly priority?: Priority;
  /** Cancels the task by throwing. */
  checkKilled?(): void;
  /** Asked at each yield of a normal task, because a statement can be moved to another group while it runs. */
  schedulingGroup?(): SchedulingGroup | undefined;
}

export interface Deadline {
  /** On the monotonic clock. */
  readonly atMs: number;
  error(): Error;
}

/** What long work calls regularly. It returns a promise if the work must wait, and throws if the work must end. */
export type YieldPoint = () => Promise<void> | undefined;

export type TaskEnv = Pick<Env, 'clock' | 'timers'>;

const BACKGROUND_SLEEP_FACTOR = 9;
/** A slice can seem long because the machine was busy, and shutdown waits for a sleeping task. */
const MAX_BACKGROUND_SLEEP_MS = 100;
const NOT_STARTED = -1;

export class Task {
  /** The number of slices that have ended. */
  slices = 0;
  /** The length of those slices in total. */
  workMs = 0;
  readonly #env: TaskEnv;
  readonly #owner: TaskOwner;
  #deadline: Deadline | undefined;
  #sliceStartMs = NOT_STARTED;

  constructor(env: TaskEnv, owner: TaskOwner = {}, deadline?: Deadline) {
    this.#env = env;
    this.#owner = owner;
    this.#deadline = deadline;
  }

  /** Returns a promise to wait for if the time slice is over. The first call starts the first slice. Never throws. */
  yieldIfDue(): Promise<void> | undefined {
    const nowMs = this.#env.clock.monotonicMs();
    if (this.#sliceStartMs === NOT_STARTED) this.#sliceStartMs = nowMs;
    return nowMs - this.#sliceStartMs < TIME_SLICE_MS ? undefined : this.#endSlice(nowMs - this.#sliceStartMs);
  }

  /** Ends the slice now, however short it was. */
  yield(): Promise<void> {
    return this.#endSlice(this.#sliceStartMs === NOT_STARTED ? 0 : this.#env.clock.monotonicMs() - this.#sliceStartMs);
  }

  /** Throws if the task was killed or its deadline has passed. */
  checkInterrupted(): void {
    this.#owner.checkKilled?.();
    this.checkDeadline();
  }

  checkDeadline(): void {
    const deadline = this.#deadline;
    if (deadline !== undefined && this.#env.clock.monotonicMs() >= deadline.atMs) throw deadline.error();
  }

  /** Treats the deadline as passed. Used when a timer for it has fired, which can be slightly early. */
  expire(): void {
    this.#deadline &&= { ...this.#deadline, atMs: Number.NEGATIVE_INFINITY };
  }

  /** Returns a function that yields when due, and checks for interruption after each yield. */
  yieldPoint(): YieldPoint {
    return () => this.yieldIfDue()?.then(() => this.checkInterrupted());
  }

  #endSlice(sliceMs: number): Promise<void> {
    this.slices++;
    this.workMs += sliceMs;
    return this.#wait(sliceMs).then(() => {
      this.#sliceStartMs = this.#env.clock.monotonicMs();
    });
  }

  #wait(sliceMs: number): Promise<void> {
    const { timers } = this.#env;
    switch (this.#owner.priority ?? 'normal') {
      case 'high':
        return new Promise((resolve) => timers.nextTurn(resolve));
      case 'normal': {
        const group = this.#owner.schedulingGroup?.();
        if (group === undefined) return timers.scheduler.yield();
        return timers.scheduler.yieldInGroup(group, () => isKilled(this.#owner));
      }
      case 'low':
        return timers.scheduler.yieldToClients();
      case 'background':
        return pause(timers, Math.min(MAX_BACKGROUND_SLEEP_MS, Math.ceil(sliceMs * BACKGROUND_SLEEP_FACTOR)));
    }
  }
}

export function isKilled(owner: TaskOwner): boolean {
  try {
    owner.checkKilled?.();
    return false;
  } catch (error) {
    reportIfBug(error);
    return true;
  }
}

/** Yields unconditionally. For work that is divided into batches of a fixed size, each about one time slice long. */
export function yieldNow(timers: Timers): Promise<void> {
  return timers.scheduler.yield();
}

/** Yields until the sockets have been polled. One yield is not enough: it can resume before the loop polls again. */
export async function yieldToSockets(timers: Timers): Promise<void> {
  await yieldNow(timers);
  await yieldNow(timers);
}
