/**
 * EXPLAIN ANALYZE statistics for steps that are fused into one loop. Each step counts its own rows. Its time runs from
 * the step's start to the end of the loop.
 */

import type { OperatorFigures, OperatorWatch } from '../../executor/instrumented-operator.ts';
import { type Step, type Stream, type WatchedLoop, withStep } from './stream.ts';

/** Starts timing the step. */
export function watchedLoop(figures: OperatorFigures, watch: OperatorWatch): WatchedLoop {
  const startMs = watch.nowMs();
  figures.loops++;
  return {
    begins: () => {
      figures.firstMs += watch.nowMs() - startMs;
    },
    ends: () => {
      figures.totalMs += watch.nowMs() - startMs;
    },
  };
}

export function watchedStream(stream: Stream, figures: OperatorFigures, loop: WatchedLoop): Stream {
  const count: Step = (writer, columns, next) => {
    writer.line(`${writer.constant(figures, 'figures', () => figures)}.rows++;`);
    next(columns);
  };
  return { ...withStep(stream, count, stream.scanned), watched: [...(stream.watched ?? []), loop] };
}
