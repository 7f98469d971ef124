/**
 * Turns a physical plan into pipelines. `stream` returns the last pipeline of a plan, after running those that fill
 * the join tables, groups and buffers that it reads.
 */

import type { EvaluationContext, Expression, MemoryTracker } from '../../../../engine/index.ts';
import type { TableView } from '../../../../tikv-lite/index.ts';
import type { ExecutionContext, OperatorFactory } from '../../../executor/execution-context.ts';
import type { OperatorWatch } from '../../../executor/instrumented-operator.ts';
import type { PhysicalPlan, PhysicalScan } from '../../../plan/physical-plan.ts';
import { watchedLoop, watchedStream } from '../loop-statistics.ts';
import type { ComputedRows } from '../source.ts';
import { drive, type Pacing, type Sink, type Stream, streamOf } from '../stream.ts';
import type { WantedColumns } from '../wanted-columns.ts';
import { aggregateStream } from './aggregate.ts';
import { type FusedPlan, isFused } from './fusable.ts';
import { HeldMemory } from './held-memory.ts';
import { hashJoinStream } from './join.ts';
import type { KeyFilter } from './key-filter.ts';
import { encodeRows } from './operator-rows.ts';
import { filterStream, projectStream, scanStream } from './scan.ts';

/** What the operators above a plan need from it. */
export interface Demand {
  /** The output columns that are read. The others may be pruned. */
  readonly wanted?: WantedColumns;
  /** The conditions that are applied to the output next. */
  readonly conditions?: readonly Expression[];
  readonly filters?: readonly KeyFilter[];
  /** The values are final output, which no later step computes with. */
  readonly isAnswer?: boolean;
}

/** What all pipelines of one execution of a fused plan share. */
export interface FusedRun {
  readonly root: PhysicalPlan;
  readonly context: ExecutionContext;
  /** Collects statistics for EXPLAIN ANALYZE. */
  readonly watch: OperatorWatch | undefined;
  /** The view leaves out the partitions that the scan's conditions rule out. */
  viewOf(scan: PhysicalScan, evaluation: EvaluationContext): TableView;
  /** Compiles a subplan that cannot be fused. */
  factoryOf(plan: PhysicalPlan): OperatorFactory;
}

export class PipelineBuilder {
  readonly run: FusedRun;
  readonly evaluation: EvaluationContext;
  /** Holds what the streams of this builder read. */
  readonly memory: MemoryTracker;
  readonly pacing: Pacing;

  constructor(run: FusedRun, memory: MemoryTracker) {
    const { evaluation } = run.context;
    this.run = run;
    this.evaluation = evaluation;
    this.memory = memory;
    this.pacing = {
      nowMicros: () => evaluation.currentMicros(),
      pause: () => {
        evaluation.checkInterrupted();
        return evaluation.yieldIfDue?.();
      },
    };
  }

  async stream(plan: PhysicalPlan, demand: Demand = {}): Promise<Stream> {
    if (!isFused(plan)) return streamOf(await this.#fromOperator(plan));
    const { watch, root } = this.run;
    if (watch === undefined) return this.#fused(plan, demand);
    const statistics = watch.countFor(plan);
    statistics.isColumnar = true;
    // The top operator is counted by the wrapper around the whole fused part.
    if (plan === root) return this.#fused(plan, demand);
    const loop = watchedLoop(statistics, watch);
    return watchedStream(await this.#fused(plan, demand), statistics, loop);
  }

  #fused(plan: FusedPlan, demand: Demand): Promise<Stream> | Stream {
    switch (plan.kind) {
      case 'scan':
        return scanStream(this, plan, demand);
      case 'filter':
        return filterStream(this, plan, demand);
      case 'project':
        return projectStream(this, plan, demand);
      case 'hash-join':
        return hashJoinStream(this, plan, demand);
      case 'aggregate':
        return aggregateStream(this, plan, demand);
    }
  }

  /** Runs a subplan that is not fused with ordinary operators, and encodes its rows as numbers. */
  #fromOperator(plan: PhysicalPlan): Promise<ComputedRows> {
    return encodeRows(this.run.factoryOf(plan)(this.run.context), this.memory, this.pacing);
  }

  /** Runs a pipeline into the sink. The tables and buffers that only this pipeline reads are released afterwards. */
  async consume(input: (builder: PipelineBuilder) => Promise<Stream>, sink: Sink): Promise<void> {
    const memory = new HeldMemory(this.memory);
    try {
      for await (const _ of drive(await input(new PipelineBuilder(this.run, memory)), sink, this.pacing));
    } finally {
      memory.release();
    }
  }
}
