/**
 * Turns a physical plan into pipelines. `stream` returns the last pipeline of a plan, after running those that fill
 * the join tables, groups and buffers that it reads.
 */

import type { EvaluationContext, Expression, MemoryTracker } from '../../../../engine/index.ts';
import type { PhysicalPlan } from '../../../planning/plan/physical-plan.ts';
import { expressionsOf } from '../../plan-properties.ts';
import { profiledLoop, profiledStream } from '../loop-statistics.ts';
import { newNumericRowBuffer, RowsSink } from '../row-writer.ts';
import type { ComputedRows } from '../source.ts';
import { type LoopYieldContext, runPipeline, type Sink, type Stream, streamOf } from '../stream.ts';
import { profileExpressions } from '../terms/interpreted-calls.ts';
import type { RequiredColumns } from '../wanted-columns.ts';
import type { RunningMinMax } from '../zone-map-filter.ts';
import type { FusedExecutionAttempt, FusedStatementContext } from './attempt.ts';
import { columnsOfRows, rowsOfColumns, withActualBounds } from './buffers.ts';
import { fallbackOf, noteFallback } from './fallback.ts';
import { type FusedPlan, isFused, type PlanOf } from './fusable.ts';
import { ScopedMemoryTracker } from './held-memory.ts';
import type { KeyFilter } from './key-filter.ts';
import { encodeRows } from './operator-rows.ts';

/** Says that a top-N needs no row whose value in a column sorts after a bound, which tightens as rows arrive. */
export interface TopNCutoff {
  readonly column: number;
  readonly descending: boolean;
  /** Returns undefined while there is no bound. */
  bound(): number | undefined;
}

/** What the operators above a plan need from it. */
export interface StreamRequirements {
  /** The output columns that are read. The others may be pruned. */
  readonly wanted?: RequiredColumns;
  /** The conditions that are applied to the output next. */
  readonly conditions?: readonly Expression[];
  readonly filters?: readonly KeyFilter[];
  readonly cutoff?: TopNCutoff | undefined;
  /** The consumer wants nothing but these minimums and maximums. Only a scan uses them. */
  readonly extremes?: readonly RunningMinMax[] | undefined;
  /** The values are final output, which no later step computes with. */
  readonly isOutput?: boolean | undefined;
  /** The consumer sorts the rows, so the stream may leave a sort of its own to it (`Stream.pendingOrder`). */
  readonly isSortedAgain?: boolean | undefined;
}

/** Builds the stream of one kind of operator. */
export type OperatorStream<Kind extends FusedPlan['kind'] = FusedPlan['kind']> = (
  builder: PipelineBuilder,
  plan: PlanOf<Kind>,
  demand: StreamRequirements,
) => Promise<Stream> | Stream;

/** What all pipelines of one execution of a fused plan share. */
export interface FusedExecution extends FusedStatementContext {
  readonly root: PhysicalPlan;
  readonly attempt: FusedExecutionAttempt;
  /** Builds the stream of the plan's top operator, which asks the builder for those of its inputs. */
  readonly operatorStream: OperatorStream;
}

/** A runtime filter counts as selective if it has fewer keys than this share of the rows that it filters. */
const SELECTIVE_FILTER_RATIO = 0.25;

export function builderFor(
  attempt: FusedExecutionAttempt,
  { root, operatorStream }: Pick<FusedExecution, 'root' | 'operatorStream'>,
): PipelineBuilder {
  return new PipelineBuilder(
    { ...attempt.statement, context: attempt.context, root, attempt, operatorStream },
    attempt.memory,
  );
}

export class PipelineBuilder {
  readonly run: FusedExecution;
  readonly evaluation: EvaluationContext;
  /** Holds what the streams of this builder read. */
  readonly memory: MemoryTracker;
  readonly pacing: LoopYieldContext;

  constructor(run: FusedExecution, memory: MemoryTracker) {
    const { evaluation } = run.context;
    this.run = run;
    this.evaluation = evaluation;
    this.memory = memory;
    this.pacing = {
      memory,
      nowMicros: () => evaluation.currentMicros(),
      pause: () => {
        evaluation.checkInterrupted();
        return run.attempt.whenWritten() ?? evaluation.yieldIfDue?.();
      },
    };
  }

  async stream(plan: PhysicalPlan, demand: StreamRequirements = {}): Promise<Stream> {
    if (!isFused(plan) || fallbackOf(this.run, plan) !== undefined) return this.#streamFromOperator(plan);
    try {
      return await this.withProfiling(
        plan,
        async () => (await this.#tryParallelStream(plan, demand)) ?? this.run.operatorStream(this, plan, demand),
      );
    } catch (error) {
      noteFallback(this.run, plan, error);
      throw error;
    }
  }

  /** Adds the statistics for EXPLAIN ANALYZE to the stream of a plan. */
  async withProfiling(plan: PhysicalPlan, make: () => Promise<Stream> | Stream): Promise<Stream> {
    const { watch, root } = this.run;
    if (watch === undefined) return make();
    const statistics = watch.ensureStatistics(plan);
    statistics.isColumnar = true;
    profileExpressions(this.evaluation, expressionsOf(plan) ?? [], statistics);
    // The top operator is counted by the wrapper around the whole fused part.
    if (plan === root) return make();
    const loop = profiledLoop(statistics, watch);
    return profiledStream(await make(), statistics, loop);
  }

  noteSpills(plan: PhysicalPlan, parts: number): void {
    if (this.run.watch !== undefined) this.run.watch.ensureStatistics(plan).spills = parts;
  }

  /** Other threads cannot use this one's join tables, so a plan with a selective runtime filter stays here. */
  async #tryParallelStream(plan: PhysicalPlan, demand: StreamRequirements): Promise<Stream | undefined> {
    const { parallelism } = this.run;
    const isSelective = ({ side }: KeyFilter): boolean =>
      (side.table?.count ?? 0) < plan.estimatedRows * SELECTIVE_FILTER_RATIO;
    if (parallelism === undefined || demand.filters?.some(isSelective) === true) return undefined;
    const rest = await parallelism.run(plan, { ...this.run, memory: this.memory });
    return rest && this.stream(rest, demand);
  }

  /** Runs a subplan that is not fused with ordinary operators, and encodes its rows as numbers. */
  async #streamFromOperator(plan: PhysicalPlan): Promise<Stream> {
    return streamOf(await encodeRows(this.run.factoryOf(plan)(this.run.context), this.memory, this.pacing));
  }

  /** Computes all rows of a plan. */
  async materialize(plan: PhysicalPlan): Promise<ComputedRows> {
    const buffer = new RowsSink(newNumericRowBuffer, this.memory);
    await this.runIntoSink((inner) => inner.stream(plan), buffer.sink);
    const { rows } = buffer;
    if (rows === undefined) return rowsOfColumns([], 0);
    return rowsOfColumns(
      columnsOfRows(rows).map((column) => withActualBounds(column, rows.count)),
      rows.count,
    );
  }

  /** Runs a pipeline into the sink. The tables and buffers that only this pipeline reads are released afterwards. */
  runIntoSink(input: (builder: PipelineBuilder) => Promise<Stream>, sink: Sink): Promise<void> {
    return this.withScopedMemory(async (inner) => inner.drain(await input(inner), sink));
  }

  /** Calls `work` with a builder whose memory is released afterwards. */
  async withScopedMemory<T>(work: (builder: PipelineBuilder) => Promise<T>): Promise<T> {
    const memory = new ScopedMemoryTracker(this.memory);
    try {
      return await work(new PipelineBuilder(this.run, memory));
    } finally {
      memory.release();
    }
  }

  async drain(stream: Stream, sink: Sink, isDone?: () => boolean): Promise<void> {
    for await (const _ of runPipeline(stream, sink, this.pacing)) if (isDone?.() === true) return;
  }

  /** Runs a computation, and pauses between its steps if that is due. */
  async runWithYields<T>(steps: Generator<void, T>): Promise<T> {
    for (;;) {
      const step = steps.next();
      if (step.done === true) return step.value;
      await this.pacing.pause();
    }
  }
}
