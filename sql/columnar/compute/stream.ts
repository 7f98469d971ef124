/**
 * Compiles the pipelines of a columnar query to JavaScript loops. A `Stream` is one pipeline: a row source and the
 * steps that each row goes through. All steps share one loop body, so a row is not materialized before it has passed
 * the filters. A pipeline breaker (a join's build side, an aggregation) ends the loop.
 */

import { assert, BatchSizer } from '../../../base/index.ts';
import {
  compileExpression,
  type EvaluationContext,
  type Expression,
  type MemoryTracker,
} from '../../../engine/index.ts';
import { conjuncts } from '../../planning/plan/expressions.ts';
import { type Kernel, KernelState, KernelWriter } from './kernel.ts';
import type { SortKey } from './sort/sort-words.ts';
import { type ComputedRows, RowsSource, type Source } from './source.ts';
import { type Columns, type CompiledTerm, TermWriter } from './term.ts';

/** Generates the code of one step, and returns its output columns. */
export type Step = (writer: KernelWriter, columns: Columns) => Columns;

export interface Stream {
  readonly source: Source;
  readonly steps: readonly Step[];
  /** Set if the rows have yet to be sorted. `terms` returns the keys in the loop that is being generated. */
  readonly pendingOrder?: { readonly keys: readonly SortKey[]; terms(): readonly CompiledTerm[] };
  /** Limits the source rows per call of a loop, because joins multiply them. */
  readonly maxBatchRows?: number | undefined;
  /** Observers of the loop's start and end. */
  readonly watched?: readonly ProfiledLoop[];
}

export interface ProfiledLoop {
  begins(): void;
  ends(): void;
}

export function streamOf(rows: ComputedRows): Stream {
  return { source: new RowsSource(rows), steps: [] };
}

/** A stream without rows. No loop is generated for it, so it needs no columns. */
export const NO_ROWS: Stream = { source: { chunks: () => [], columns: () => [] }, steps: [] };

export function withStep(stream: Stream, step: Step): Stream {
  return { ...stream, steps: [...stream.steps, step] };
}

let scopes = 0;

/** Returns a new scope, which separates the slots of one expression that is used in several parts of a loop. */
export function newSlotScope(): string {
  return `in ${++scopes}`;
}

export function filterStep(conditions: readonly Expression[], evaluation: EvaluationContext): Step {
  const scope = newSlotScope();
  return (writer, columns) => {
    const terms = new TermWriter(writer, columns, evaluation, scope);
    for (const condition of conditions.flatMap(conjuncts)) {
      const truth = terms.isTrueCode(condition);
      writer.line(`if (!(${truth})) continue;`);
    }
    return columns;
  };
}

/** Returns whether an expression is evaluated only where it is used. Others must raise their warnings for every row. */
export function isLazilyEvaluated(expression: Expression): boolean {
  return compileExpression(expression).quiet;
}

/** `isOutput` means that the values are final output, which no later step computes with. */
export function projectStep(expressions: readonly Expression[], evaluation: EvaluationContext, isOutput = false): Step {
  const scope = newSlotScope();
  return (writer, columns) => {
    const terms = new TermWriter(writer, columns, evaluation, scope);
    return expressions.map((expression) => {
      if (expression.kind === 'column') return columns[expression.index]!;
      let term: CompiledTerm | undefined;
      const load = (): CompiledTerm => {
        term ??= isOutput ? terms.outputTerm(expression) : terms.value(expression);
        return term;
      };
      if (!isLazilyEvaluated(expression)) load();
      return load;
    });
  };
}

/** Generates the code that consumes the rows at the end of a loop. */
export type Sink = (writer: KernelWriter, columns: Columns) => void;

/** Rows per call of a generated loop, which cannot yield or be killed inside a call. No chunk has more than the maximum. */
const ROW_BATCH_SIZING = { firstSize: 1024, maxSize: 65_536, slices: 2 };

export interface LoopYieldContext {
  /** Is charged for the values that the loops compute and keep. */
  readonly memory: MemoryTracker;
  nowMicros(): number;
  /** Called after each call of a loop. Returns a promise if the query should yield. */
  pause(): Promise<unknown> | undefined;
}

/** Generates the stream's source and steps for one layout, and returns the columns after them. */
export function emitPipelineSteps(writer: KernelWriter, { source, steps }: Stream, layout: string): Columns {
  return steps.reduce((columns, step) => step(writer, columns), source.columns(writer, layout));
}

/** Runs the stream over all its rows. The generator yields after each call of a loop. */
export async function* runPipeline(
  stream: Stream,
  sink: Sink,
  { nowMicros, pause, memory }: LoopYieldContext,
  state = new KernelState(memory),
): AsyncGenerator<void, void> {
  const { source, watched = [], maxBatchRows = Number.POSITIVE_INFINITY } = stream;
  const batches = new BatchSizer(ROW_BATCH_SIZING);
  const kernels = new Map<string, Kernel>();
  for (const loop of watched) loop.begins();
  try {
    for (const { from, to, rows, columns, base, layout } of source.chunks()) {
      assert(from <= to && to <= (rows?.length ?? to), 'a chunk is a range within its selection vector');
      if (from === to) {
        await pause();
        continue;
      }
      const key = rows === undefined ? layout : `${layout} selected`;
      let kernel = kernels.get(key);
      if (kernel === undefined) {
        const writer = new KernelWriter(state);
        sink(writer, emitPipelineSteps(writer, stream, layout));
        kernel = writer.finish(rows !== undefined);
        kernels.set(key, kernel);
      }
      for (let at = from; at < to;) {
        const end = Math.min(at + Math.min(batches.size, maxBatchRows), to);
        const startMicros = nowMicros();
        kernel(state.slots, at, end, rows, columns, base);
        batches.record((nowMicros() - startMicros) / 1000);
        at = end;
        const wait = pause();
        if (wait !== undefined) await wait;
        yield;
      }
    }
  } finally {
    for (const loop of watched) loop.ends();
  }
}
