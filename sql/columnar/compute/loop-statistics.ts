/**
 * EXPLAIN ANALYZE statistics for steps that are fused into one loop. Each step counts its own rows. Its time runs from
 * the step's start to the end of the loop.
 */

import type { OperatorStatistics, OperatorWatch } from '../../executor/instrumented-operator.ts';
import { type Step, type Stream, type WatchedLoop, withStep } from './stream.ts';

/** Starts timing the step. */
export function watchedLoop(statistics: OperatorStatistics, watch: OperatorWatch): WatchedLoop {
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

export function watchedStream(stream: Stream, statistics: OperatorStatistics, loop: WatchedLoop): Stream {
  const count: Step = (writer, columns, next) => {
    writer.line(`${writer.constant(statistics, 'statistics', () => statistics)}.rows++;`);
    next(columns);
  };
  return { ...withStep(stream, count, stream.scanned), watched: [...(stream.watched ?? []), loop] };
}
