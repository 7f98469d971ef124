/** The loop of BENCHMARK(): many calls of one function, in time slices. */

import { BatchSizer, type Clock, type Task } from '../../../base/index.ts';
import { StatementSuspended } from '../../../engine/index.ts';

/** The clock is read only between batches of calls. */
const CALL_BATCH_SIZE_OPTIONS = { firstSize: 1, maxSize: 1024, slices: 0.25 };

/** Makes the calls, and yields a promise whenever it must wait. */
export function* repeatCalls(
  times: number,
  task: Task,
  clock: Clock,
  action: () => void,
): Generator<Promise<void>, undefined> {
  const batches = new BatchSizer(CALL_BATCH_SIZE_OPTIONS);
  let completed = 0;
  const runBatch = (): Promise<void> | undefined => {
    const startMs = clock.monotonicMs();
    const end = Math.min(times, completed + batches.size);
    try {
      for (; completed < end; completed++) action();
    } catch (error) {
      // The call is repeated later, and then finds the result that it waited for.
      if (error instanceof StatementSuspended) return error.ready;
      throw error;
    }
    batches.record(clock.monotonicMs() - startMs);
    return undefined;
  };
  while (completed < times) {
    const wait = task.yieldIfDue() ?? runBatch();
    if (wait === undefined) continue;
    yield wait;
    task.checkInterrupted();
  }
}
