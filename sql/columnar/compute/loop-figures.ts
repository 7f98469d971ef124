/** EXPLAIN ANALYZE of steps that share a loop: each counts its rows; time is that from the step's beginning to the loop's end. */

import type { OperatorFigures, OperatorWatch } from '../../executor/instrumented-operator.ts';
import { type Step, type Stream, type WatchedLoop, withStep } from './stream.ts';

/** The step begins now. */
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
