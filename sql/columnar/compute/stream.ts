/**
 * Plans as generated loops. A stream is a source of rows and the steps that each row passes; the loop has all of them in one
 * body, so that a row is never put together before it is known to be wanted. Where all rows are needed first (the right side
 * of a join, groups) a loop of its own ends there.
 */

import { BatchSizer } from '../../../base/index.ts';
import type { EvaluationContext, Expression } from '../../../engine/index.ts';
import { type Kernel, KernelState, KernelWriter } from './kernel.ts';
import type { ScannedColumns } from './scanned-columns.ts';
import type { Source } from './source.ts';
import { type Columns, TermWriter } from './term.ts';

/** Writes what becomes of a row; `next` goes on with the columns that it has then, at most once. */
export type Step = (writer: KernelWriter, columns: Columns, next: (columns: Columns) => void) => void;

export interface Stream {
  readonly source: Source;
  readonly steps: readonly Step[];
  readonly scanned?: ScannedColumns | undefined;
  /** Told when the loop begins and when it is over. */
  readonly watched?: readonly WatchedLoop[];
}

export interface WatchedLoop {
  begins(): void;
  ends(): void;
}

/** `scanned`: what is known of the columns behind the step. */
export function withStep(stream: Stream, step: Step, scanned?: ScannedColumns): Stream {
  return { ...stream, scanned, steps: [...stream.steps, step] };
}

let scopes = 0;

/** Tells apart what the same expression needs in different places of one loop. */
export function newScope(): string {
  return `in ${++scopes}`;
}

export function filterStep(conditions: readonly Expression[], evaluation: EvaluationContext): Step {
  const scope = newScope();
  return (writer, columns, next) => {
    const terms = new TermWriter(writer, columns, evaluation, scope);
    for (const condition of conditions.flatMap(conjuncts)) {
      const truth = terms.truth(condition);
      writer.line(`if (!(${truth})) continue;`);
    }
    next(columns);
  };
}

export function conjuncts(condition: Expression): readonly Expression[] {
  return condition.kind === 'call' && condition.name === 'and' ? condition.args.flatMap(conjuncts) : [condition];
}

/** `isAnswer`: nobody computes with the values. */
export function projectStep(expressions: readonly Expression[], evaluation: EvaluationContext, isAnswer = false): Step {
  const scope = newScope();
  return (writer, columns, next) => {
    const terms = new TermWriter(writer, columns, evaluation, scope);
    next(
      expressions.map((expression) => {
        if (expression.kind === 'column') return columns[expression.index]!;
        // Computed for every row, as it warns for every row.
        const term = isAnswer ? terms.answer(expression) : terms.value(expression);
        return () => term;
      }),
    );
  };
}

/** What a loop does with its rows at the end. */
export type Sink = (writer: KernelWriter, columns: Columns) => void;

/** Rows per call of a generated loop, which cannot yield or be killed inside a call. No chunk has more than the maximum. */
const ROW_BATCHES = { firstSize: 1024, maxSize: 65_536, slices: 2 };

export interface Pacing {
  nowMicros(): number;
  /** Asked after each call of a loop. */
  pause(): Promise<unknown> | undefined;
}

/** Works through all rows of the stream, and answers after each call of a loop. */
export async function* drive(
  { source, steps, watched = [] }: Stream,
  sink: Sink,
  { nowMicros, pause }: Pacing,
  state = new KernelState(),
): AsyncGenerator<void, void> {
  const batches = new BatchSizer(ROW_BATCHES);
  const kernels = new Map<string, Kernel>();
  for (const loop of watched) loop.begins();
  for (const { from, to, rows, columns, base, layout } of source.chunks()) {
    const key = rows === undefined ? layout : `${layout} selected`;
    let kernel = kernels.get(key);
    if (kernel === undefined) {
      const writer = new KernelWriter(state);
      const write = (at: number, current: Columns): void => {
        const step = steps[at];
        if (step === undefined) sink(writer, current);
        else step(writer, current, (next) => write(at + 1, next));
      };
      write(0, source.columns(writer, layout));
      kernel = writer.finish(rows !== undefined);
      kernels.set(key, kernel);
    }
    for (let at = from; at < to; ) {
      const end = Math.min(at + batches.size, to);
      const startMicros = nowMicros();
      kernel(state.slots, at, end, rows, columns, base);
      batches.record((nowMicros() - startMicros) / 1000);
      at = end;
      const wait = pause();
      if (wait !== undefined) await wait;
      yield;
    }
  }
  for (const loop of watched) loop.ends();
}
