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
export const RECENT_REQUEST_WINDOW_MS = 5;
/** The longest delay of a low-priority slice, so that such work also proceeds on a server that is never idle. */
const MAX_LOW_PRIORITY_DELAY_MS = 3;
const MAX_CLEANUP_DELAY_MS = 100;
const CLEANUP_POLL_MS = 10;
/** How often throttled groups are examined, which bounds the time that KILL takes to reach their tasks. */
const THROTTLE_POLL_MS = 50;
const MAX_SKIPPED_SLICES = 16;
/** The places of the time of the last request, and of the latest time at which a request began that has been answered. */
const [LAST_REQUEST, NEWEST_ANSWERED] = [0, 1];

export type LoopTimers = Pick<Timers, 'after' | 'nextTurn'>;

export class Scheduler {
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  readonly #timers: LoopTimers;
  readonly #idleMs: () => number;
  /** Waiting tasks that belong to no group, in order of arrival. */
  #ungroupedTasks: (() => void)[] = [];
  #resourceGroupQueue = new FairQueue();
  #urgent: UrgentWork;
  /** Low-priority tasks wait one after the other, so that their delays add up. */
  #lowPriorityQueueTail: Promise<void> = Promise.resolve();
  #requestTimes: Float64Array = Float64Array.of(Number.NEGATIVE_INFINITY, Number.NEGATIVE_INFINITY);
  #priorityWork = new Set<object>();
  #isDispatchDue = false;
  #throttleTimer: TimerHandle | undefined;
  #wasLastTaskUngrouped = false;
  #skipsNextSlice = false;
  #skippedSlices = 0;
  /** The busy time up to which work has been charged to a group. */
  #cpuAccountedUntilMs = 0;
  /** The time charged to groups in this iteration of the loop. */
  #usedThisIterationMs = 0;

  /** `idleMs` returns the total time that the loop has waited for events; that time is charged to no group. */
  constructor(clock: Pick<Clock, 'monotonicMs'>, timers: LoopTimers, idleMs: () => number = () => 0) {
    this.#clock = clock;
    this.#timers = timers;
    this.#idleMs = idleMs;
    this.#urgent = new UrgentWork(clock, timers, this.#wake);
  }

  /** Forgets all waiting tasks. The simulator calls it when a machine crashes and loses its timers. */
  reset(): void {
    this.#ungroupedTasks = [];
    this.#resourceGroupQueue = new FairQueue();
    this.#urgent = new UrgentWork(this.#clock, this.#timers, this.#wake);
    this.#lowPriorityQueueTail = Promise.resolve();
    this.#priorityWork = new Set();
    this.#isDispatchDue = false;
  }

  // ---- yielding ---------------------------------------------------------------------------------------------------------

  /** Ends a slice of work that belongs to no group. Resolves in a later iteration, after the slices that already wait. */
  yield(): Promise<void> {
    return new Promise((resolve) => {
      this.#ungroupedTasks.push(resolve);
      this.#wake();
    });
  }

  /** Like `yield`, but first waits briefly while clients are active. */
  yieldToClients(): Promise<void> {
    this.#lowPriorityQueueTail = this.#lowPriorityQueueTail
      .then(() => this.waitWhileClientsAreActive(MAX_LOW_PRIORITY_DELAY_MS))
      .then(() => this.yield());
    return this.#lowPriorityQueueTail;
  }

  /** Like `yield`, for cleanup that nobody depends on. It first pauses if priority work is running. */
  async yieldToPriorityWork(): Promise<void> {
    for (let ms = 0; ms < MAX_CLEANUP_DELAY_MS && this.#priorityWork.size > 0; ms += CLEANUP_POLL_MS)
      await new Promise<void>((resolve) => this.#timers.after(CLEANUP_POLL_MS, resolve));
    await this.yield();
  }

  /** Waits until no client has sent a request for `quietMs`, but for at most about `maxMs`. */
  async waitWhileClientsAreActive(maxMs: number, quietMs = RECENT_REQUEST_WINDOW_MS): Promise<void> {
    for (let ms = 0; ms < maxMs && this.#clock.monotonicMs() - this.#requestTimes[LAST_REQUEST]! < quietMs; ms++) {
      await new Promise<void>((resolve) => this.#timers.after(1, resolve));
    }
  }

  /** Ends a slice of `group`'s work. A cancelled task is resumed even while its group is throttled. */
  yieldInGroup(group: SchedulingGroup, isCancelled: () => boolean): Promise<void> {
    this.charge(group);
    return new Promise((resolve) => {
      const run = (): void => {
        this.#cpuAccountedUntilMs = this.#busyMs();
        // The slice runs after this call returns, so nothing else may be dispatched in this iteration.
        this.#usedThisIterationMs = TIME_SLICE_MS;
        resolve();
      };
      this.#resourceGroupQueue.add(group, { run, isCancelled });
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
    const isFree = this.#resourceGroupQueue.isEmpty && this.#usedThisIterationMs < TIME_SLICE_MS;
    if (isFree && (group.isBurstable || group.throttledForMs() === 0)) return this.#runAndChargeGroup(group, work);
    return new Promise<T>((resolve, reject) => {
      const run = (): void => {
        try {
          resolve(this.#runAndChargeGroup(group, work));
        } catch (error) {
          reject(error);
        }
      };
      this.#resourceGroupQueue.add(group, { run, isCancelled });
    });
  }

  /** Charges `group` with the busy time since the last charge or dispatch, so that no time is counted twice. */
  charge(group: SchedulingGroup): void {
    const nowMs = this.#busyMs();
    const ms = Math.max(0, nowMs - this.#cpuAccountedUntilMs);
    this.#cpuAccountedUntilMs = nowMs;
    this.#usedThisIterationMs += ms;
    group.charge(ms);
  }

  // ---- reports from event-driven work -----------------------------------------------------------------------------------

  /**
   * Makes the threads of a process see the requests of each other's clients. The first passes nothing, and the others pass
   * its result. A lost update is harmless.
   */
  shareRequestTimes(shared?: Float64Array): Float64Array {
    if (shared !== undefined) this.#requestTimes = shared;
    else if (!(this.#requestTimes.buffer instanceof SharedArrayBuffer)) {
      const own = this.#requestTimes;
      this.#requestTimes = new Float64Array(new SharedArrayBuffer(own.byteLength));
      this.#requestTimes.set(own);
    }
    return this.#requestTimes;
  }

  /** Records that a client has sent a request. */
  noteRequest(): void {
    this.#requestTimes[LAST_REQUEST] = this.#clock.monotonicMs();
  }

  /** Records that the request which a client sent at `beganMs` has been answered. */
  noteAnswer(beganMs: number): void {
    if (beganMs > this.#requestTimes[NEWEST_ANSWERED]!) this.#requestTimes[NEWEST_ANSWERED] = beganMs;
  }

  /** Tells work that began at `beganMs` whether shorter requests run beside it: one began later and has been answered. */
  hasOvertaken(beganMs: number): boolean {
    return this.#requestTimes[NEWEST_ANSWERED]! > beganMs;
  }

  /** Registers short work that a client waits for. The caller must call the returned function once, when the work ends. */
  beginUrgentWork(): () => void {
    return this.#urgent.begin();
  }

  /** Registers long work that delays all later commits in a change feed, until the returned function is called. */
  beginPriorityWork(): () => void {
    const end = (): void => void this.#priorityWork.delete(end);
    this.#priorityWork.add(end);
    return end;
  }

  /** Keeps this iteration free of ungrouped slices, for events of which the loop delivers only one per iteration. */
  skipNextSlice(): void {
    this.#skipsNextSlice = this.#ungroupedTasks.length > 0 && this.#skippedSlices < MAX_SKIPPED_SLICES;
  }

  // ---- dispatching ------------------------------------------------------------------------------------------------------

  #busyMs(): number {
    return this.#clock.monotonicMs() - this.#idleMs();
  }

  #runAndChargeGroup<T>(group: SchedulingGroup, work: () => ValueOrPromise<T>): ValueOrPromise<T> {
    this.#cpuAccountedUntilMs = this.#busyMs();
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
    this.#usedThisIterationMs = 0;
    const mustAlternate = this.#wasLastTaskUngrouped && this.#resourceGroupQueue.hasRunnable();
    this.#wasLastTaskUngrouped = !mustAlternate && this.#dispatchUngrouped();
    if (!this.#wasLastTaskUngrouped)
      while (this.#usedThisIterationMs < TIME_SLICE_MS && this.#resourceGroupQueue.runNext());

    this.#throttleTimer?.cancel();
    if (this.#resourceGroupQueue.hasRunnable() || (this.#ungroupedTasks.length > 0 && !this.#urgent.isPausing))
      this.#wake();
    else if (!this.#resourceGroupQueue.isEmpty) {
      const delayMs = Math.min(this.#resourceGroupQueue.throttledForMs(), THROTTLE_POLL_MS);
      this.#throttleTimer = this.#timers.after(delayMs, this.#wake);
    }
  };

  #dispatchUngrouped(): boolean {
    if (this.#ungroupedTasks.length === 0) return false;
    if (this.#skipsNextSlice) {
      this.#skipsNextSlice = false;
      this.#skippedSlices++;
      return false;
    }
    if (this.#urgent.pauseIfLate()) return false;
    this.#skippedSlices = 0;
    this.#ungroupedTasks.shift()?.();
    return true;
  }
}

/** Adds a scheduler to the timers of an event loop. */
export function withScheduler(clock: Pick<Clock, 'monotonicMs'>, timers: LoopTimers, idleMs?: () => number): Timers {
  return { ...timers, scheduler: new Scheduler(clock, timers, idleMs) };
}
