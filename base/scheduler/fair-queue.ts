/**
 * Start-time fair queueing between groups of tasks. Tasks of one group wait in order of arrival, and the group that has used the
 * least time relative to its weight runs next. So 1,000 tasks of one group delay another group no more than one task would.
 */

export interface WaitingTask {
  run(): void;
  isCancelled(): boolean;
}

/** A resource group, as the scheduler sees it. A subclass can add a quota by overriding `charge` and `throttledForMs`. */
export class SchedulingGroup {
  weight: number;
  /** Whether the group may exceed its quota while no other group wants the time. */
  isBurstable = false;
  /** The event-loop time that the group has used. */
  cpuMs = 0;
  /** That time divided by the weight, which orders the groups. */
  virtualMs = 0;
  readonly waiting: WaitingTask[] = [];

  constructor(weight: number) {
    this.weight = weight;
  }

  charge(ms: number): void {
    this.cpuMs += ms;
    this.virtualMs += ms / this.weight;
  }

  /** Returns the time until the group is within its quota again, or 0 if it is. */
  throttledForMs(): number {
    return 0;
  }
}

export class FairQueue {
  /** The groups that have waiting tasks. */
  readonly #groups = new Set<SchedulingGroup>();
  #virtualTimeMs = 0;

  get isEmpty(): boolean {
    return this.#groups.size === 0;
  }

  add(group: SchedulingGroup, task: WaitingTask): void {
    // A group earns no credit while it is idle.
    if (group.waiting.length === 0) group.virtualMs = Math.max(group.virtualMs, this.#virtualTimeMs);
    group.waiting.push(task);
    this.#groups.add(group);
  }

  hasRunnable(): boolean {
    return !this.isEmpty && this.#nextGroup() !== undefined;
  }

  /** Runs the next task. Returns false if there is none, or if all groups are throttled. */
  runNext(): boolean {
    const group = this.#nextGroup();
    if (group === undefined) return false;
    const task = group.waiting.shift();
    if (group.waiting.length === 0) this.#groups.delete(group);
    this.#virtualTimeMs = group.virtualMs;
    task?.run();
    return true;
  }

  /** Returns the time until the first throttled group may run. */
  throttledForMs(): number {
    return Math.min(...[...this.#groups].map((group) => group.throttledForMs()));
  }

  /** Moves a cancelled task of a throttled group to the front, so that it can end without waiting for the quota. */
  #nextGroup(): SchedulingGroup | undefined {
    let next: SchedulingGroup | undefined;
    let bursting: SchedulingGroup | undefined;
    for (const group of this.#groups) {
      if (group.throttledForMs() === 0) {
        if (next === undefined || group.virtualMs < next.virtualMs) next = group;
      } else if (group.isBurstable) {
        if (bursting === undefined || group.virtualMs < bursting.virtualMs) bursting = group;
      } else {
        const cancelled = group.waiting.findIndex((task) => task.isCancelled());
        if (cancelled < 0) continue;
        group.waiting.unshift(...group.waiting.splice(cancelled, 1));
        return group;
      }
    }
    return next ?? bursting;
  }
}
