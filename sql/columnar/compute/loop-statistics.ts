/**
 * EXPLAIN ANALYZE statistics for operators that are compiled into a single loop. Each operator counts its own rows. Its
 * time is measured from when it starts until the whole loop ends.
 */

import type { OperatorProfiler, OperatorStatistics } from '../../execution/executor/instrumented-operator.ts';
import { type ProfiledLoop, type Step, type Stream, withStep } from './stream.ts';

/** Starts timing the step. */
export function profiledLoop(statistics: OperatorStatistics, watch: OperatorProfiler): ProfiledLoop {
  const startMs = watch.nowMs();
  statistics.loops++;
  return {
    begins: () => {
      statistics.firstMs += watch.nowMs() - startMs;
    },
    ends: () => {
      statistics.totalMs += watch.nowMs() - startMs;
    },
  };
}

export function profiledStream(stream: Stream, statistics: OperatorStatistics, loop: ProfiledLoop): Stream {
  const count: Step = (writer, columns) => {
    writer.line(`${writer.constant(statistics, 'statistics', () => statistics)}.rows++;`);
    return columns;
  };
  return { ...withStep(stream, count), watched: [...(stream.watched ?? []), loop] };
}
