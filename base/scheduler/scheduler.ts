/**
 * The cooperative scheduler of one event loop. Long-running tasks run in time slices, and each iteration of the event
 * loop runs at most one slice.
 *
 * Event-driven work (short statements, Raft ticks and Raft messages) bypasses the scheduler. It therefore waits for at
 * most one slice per iteration, no matter how many long tasks there are. See base/README.md for the rules that tasks
 * must follow.
 */

import type { Clock, TimerHandle, Timers } from '../env/env.ts';
import type { ValueOrPromise } from '../value-or-promise.ts';
import { FairQueue, type SchedulingGroup } from './fair-queue.ts';
import { UrgentWork } from './urgent-work.ts';

/** How long a task may hold the event loop before it yields. */
export const TIME_SLICE_MS = 1;
/** Clients count as active for this long after a request, which covers the time of a commit. */
export const CLIENTS_ACTIVE_MS = 5;
/** The longest delay of a low-priority slice, so that such work also proceeds on a server that is never idle. */
const MAX_LOW_PRIORITY_DELAY_MS = 3;
/** How often throttled groups are examined, which bounds the time that KILL takes to reach their tasks. */
const THROTTLE_POLL_MS = 50;
const MAX_SKIPPED_SLICES = 16;

export type LoopTimers = Pick<Timers, 'after' | 'nextTurn'>;

export class Scheduler {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #timers: LoopTimers;
  readonly #idleMs: () => number;
  /** Waiting tasks that belong to no group, in order of arrival. */
  #ungrouped: (() => void)[] = [];
  #grouped = new FairQueue();
  #urgent: UrgentWork;
  /** Low-priority tasks wait one after the other, so that their delays add up. */
  #lastLowPriority: Promise<void> = Promise.resolve();
  #lastRequestMs = Number.NEGATIVE_INFINITY;
  #isDispatchDue = false;
  #throttleTimer: TimerHandle | undefined;
  #wasLastUngrouped = false;
  #skipsNext = false;
  #skipped = 0;
  /** The busy time up to which work has been charged to a group. */
  #chargedUntilMs = 0;
  /** The time charged to groups in this iteration of the loop. */
  #iterationMs = 0;

  /** `idleMs` returns the total time that the loop has waited for events; that time is charged to no group. */
  constructor(clock: Pick<Clock, 'monotonicMs'>, timers: LoopTimers, idleMs: () => number = () => 0) {
    this.#clock = clock;
    this.#timers = timers;
    this.#idleMs = idleMs;
    this.#urgent = new UrgentWork(clock, timers, this.#wake);
  }

  /** Forgets all waiting tasks. The simulator calls it when a machine crashes and loses its timers. */
  reset(): void {
    this.#ungrouped = [];
    this.#grouped = new FairQueue();
    this.#urgent = new UrgentWork(this.#clock, this.#timers, this.#wake);
    this.#lastLowPriority = Promise.resolve();
    this.#isDispatchDue = false;
  }

  // ---- yielding ---------------------------------------------------------------------------------------------------------

  /** Ends a slice of work that belongs to no group. Resolves in a later iteration, after the slices that already wait. */
  yield(): Promise<void> {
    return new Promise((resolve) => {
      this.#ungrouped.push(resolve);
      this.#wake();
    });
  }

  /** Like `yield`, but first waits briefly while clients are active. */
  yieldToClients(): Promise<void> {
    this.#lastLowPriority = this.#lastLowPriority
      .then(() => this.waitWhileClientsAreActive(MAX_LOW_PRIORITY_DELAY_MS))
      .then(() => this.yield());
    return this.#lastLowPriority;
  }

  async waitWhileClientsAreActive(maxMs: number): Promise<void> {
    for (let ms = 0; ms < maxMs && this.#clock.monotonicMs() - this.#lastRequestMs < CLIENTS_ACTIVE_MS; ms++) {
      await new Promise<void>((resolve) => this.#timers.after(1, resolve));
    }
  }

  /** Ends a slice of `group`'s work. A cancelled task is resumed even while its group is throttled. */
  yieldInGroup(group: SchedulingGroup, isCancelled: () => boolean): Promise<void> {
    this.charge(group);
    return new Promise((resolve) => {
      const run = (): void => {
        this.#chargedUntilMs = this.#busyMs();
        // The slice runs after this call returns, so nothing else may be dispatched in this iteration.
        this.#iterationMs = TIME_SLICE_MS;
        resolve();
      };
      this.#grouped.add(group, { run, isCancelled });
      this.#wake();
    });
  }

  /** Starts `work` for `group`: at once if nothing waits and this iteration has time left, otherwise in fair order. */
  startInGroup<T>(
    group: SchedulingGroup,
    isCancelled: () => boolean,
    work: () => ValueOrPromise<T>,
  ): ValueOrPromise<T> {
    // The dispatch also marks the start of the next iteration.
    this.#wake();
    const isFree = this.#grouped.isEmpty && this.#iterationMs < TIME_SLICE_MS;
    if (isFree && (group.isBurstable || group.throttledForMs() === 0)) return this.#runCharged(group, work);
    return new Promise<T>((resolve, reject) => {
      const run = (): void => {
        try {
          resolve(this.#runCharged(group, work));
        } catch (error) {
          reject(error);
        }
      };
      this.#grouped.add(group, { run, isCancelled });
    });
  }

  /** Charges `group` with the busy time since the last charge or dispatch, so that no time is counted twice. */
  charge(group: SchedulingGroup): void {
    const nowMs = this.#busyMs();
    const ms = Math.max(0, nowMs - this.#chargedUntilMs);
    this.#chargedUntilMs = nowMs;
    this.#iterationMs += ms;
    group.charge(ms);
  }

  // ---- reports from event-driven work -----------------------------------------------------------------------------------

  /** Records that a client has sent a request. */
  noteRequest(): void {
    this.#lastRequestMs = this.#clock.monotonicMs();
  }

  /** Registers short work that a client waits for. The caller must call the returned function once, when the work ends. */
  beginUrgentWork(): () => void {
    return this.#urgent.begin();
  }

  /** Keeps this iteration free of ungrouped slices, for events of which the loop delivers only one per iteration. */
  skipNextSlice(): void {
    this.#skipsNext = this.#ungrouped.length > 0 && this.#skipped < MAX_SKIPPED_SLICES;
  }

  // ---- dispatching ------------------------------------------------------------------------------------------------------

  #busyMs(): number {
    return this.#clock.monotonicMs() - this.#idleMs();
  }

  #runCharged<T>(group: SchedulingGroup, work: () => ValueOrPromise<T>): ValueOrPromise<T> {
    this.#chargedUntilMs = this.#busyMs();
    try {
      return work();
    } finally {
      this.charge(group);
    }
  }

  readonly #wake = (): void => {
    if (this.#isDispatchDue) return;
    this.#isDispatchDue = true;
    this.#timers.nextTurn(this.#dispatch);
  };

  /** Runs once per iteration. While both queues have work, they get alternate iterations. */
  readonly #dispatch = (): void => {
    this.#isDispatchDue = false;
    this.#iterationMs = 0;
    const mustAlternate = this.#wasLastUngrouped && this.#grouped.hasRunnable();
    this.#wasLastUngrouped = !mustAlternate && this.#dispatchUngrouped();
    if (!this.#wasLastUngrouped) while (this.#iterationMs < TIME_SLICE_MS && this.#grouped.runNext());

    this.#throttleTimer?.cancel();
    if (this.#grouped.hasRunnable() || (this.#ungrouped.length > 0 && !this.#urgent.isPausing)) this.#wake();
    else if (!this.#grouped.isEmpty) {
      const delayMs = Math.min(this.#grouped.throttledForMs(), THROTTLE_POLL_MS);
      this.#throttleTimer = this.#timers.after(delayMs, this.#wake);
    }
  };

  #dispatchUngrouped(): boolean {
    if (this.#ungrouped.length === 0) return false;
    if (this.#skipsNext) {
      this.#skipsNext = false;
      this.#skipped++;
      return false;
    }
    if (this.#urgent.pauseIfLate()) return false;
    this.#skipped = 0;
    this.#ungrouped.shift()?.();
    return true;
  }
}

/** Adds a scheduler to the timers of an event loop. */
export function withScheduler(clock: Pick<Clock, 'monotonicMs'>, timers: LoopTimers, idleMs?: () => number): Timers {
  return { ...timers, scheduler: new Scheduler(clock, timers, idleMs) };
}
