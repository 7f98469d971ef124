/** The loop of BENCHMARK(): many calls of one function, in time slices. */

import { BatchSizer, type Clock, type Task } from '../../../base/index.ts';
import { StatementSuspended } from '../../../engine/index.ts';

/** The clock is read only between batches of calls. */
const CALL_BATCH_SIZE_OPTIONS = { firstSize: 1, maxSize: 1024, slices: 0.25 };

export class RepeatedCalls {
  readonly #action: () => void;
  readonly #task: Task;
  readonly #clock: Clock;
  readonly #batches = new BatchSizer(CALL_BATCH_SIZE_OPTIONS);
  readonly #totalCalls: number;
  #completedCalls = 0;

  constructor(times: number, action: () => void, task: Task, clock: Clock) {
    this.#totalCalls = times;
    this.#action = action;
    this.#task = task;
    this.#clock = clock;
  }

  /** Makes calls until it must wait, and returns the promise to wait for. Returns undefined when all calls are done. */
  runSlice(): Promise<void> | undefined {
    while (this.#completedCalls < this.#totalCalls) {
      const pause = this.#task.yieldIfDue();
      if (pause !== undefined) return pause;
      const startMs = this.#clock.monotonicMs();
      const end = Math.min(this.#totalCalls, this.#completedCalls + this.#batches.size);
      try {
        for (; this.#completedCalls < end; this.#completedCalls++) this.#action();
      } catch (error) {
        // The call is repeated later, and then finds the result that it waited for.
        if (error instanceof StatementSuspended) return error.ready;
        throw error;
      }
      this.#batches.record(this.#clock.monotonicMs() - startMs);
    }
    return undefined;
  }
}
