/**
 * One attempt to compute a plan in loops. It may fail and be repeated by ordinary operators, so its warnings are held
 * back until it commits.
 */

import { defined, type SpillFile } from '../../../../base/index.ts';
import {
  BatchSpillFile,
  deriveEvaluation,
  type EvaluationContext,
  type MemoryTracker,
} from '../../../../engine/index.ts';
import {
  type ExecutionContext,
  type OperatorFactory,
  withEvaluation,
} from '../../../execution/executor/execution-context.ts';
import type { OperatorProfiler } from '../../../execution/executor/instrumented-operator.ts';
import type { PhysicalPlan, PhysicalScan } from '../../../planning/plan/physical-plan.ts';
import type { TableView } from '../../storage/table-view.ts';
import { Unsupported } from '../form.ts';
import type { SpillTarget } from '../spill/spilled-rows.ts';
import { isOutOfMemory, ScopedMemoryTracker } from './held-memory.ts';

export interface ParallelExecutionContext extends Pick<FusedStatementContext, 'context' | 'watch' | 'factoryOf'> {
  /** Holds the rows that the threads return. */
  readonly memory: MemoryTracker;
}

export interface ParallelExecutor {
  /**
   * Runs most of the plan's work on several threads, and returns the plan that completes it from their rows. Returns
   * undefined if the top operator should run in this thread alone.
   */
  run(plan: PhysicalPlan, run: ParallelExecutionContext): Promise<PhysicalPlan | undefined>;
}

/** What a fused part needs from the statement that it runs in. */
export interface FusedStatementContext {
  readonly context: ExecutionContext;
  /** Collects statistics for EXPLAIN ANALYZE. */
  readonly watch: OperatorProfiler | undefined;
  /** The maximum number of rows in an output batch. */
  readonly batchRows: number;
  /** The memory limit for the loops. The statement's quota also applies. */
  readonly loopBytes: number;
  readonly parallelism?: ParallelExecutor | undefined;
  /** The view leaves out the partitions that the scan's conditions rule out. */
  viewOf(scan: PhysicalScan, evaluation?: EvaluationContext): TableView;
  /** Compiles a subplan that cannot be fused. */
  factoryOf(plan: PhysicalPlan): OperatorFactory;
}

/** The largest value of max_error_count. Later warnings are only counted. */
const MAX_DEFERRED_WARNINGS = 65_535;

/** Returns why ordinary operators should take over after this error, or undefined if it ends the statement. */
export function fallbackReasonOf(error: unknown): string | undefined {
  if (error instanceof Unsupported) return error.message;
  return isOutOfMemory(error) ? 'the memory quota was reached' : undefined;
}

export class FusedExecutionAttempt implements SpillTarget {
  readonly statement: FusedStatementContext;
  /** The context for everything that the attempt evaluates. */
  readonly context: ExecutionContext;
  readonly memory: ScopedMemoryTracker;
  #file: SpillFile | undefined;
  #warnings = 0;
  #deferredWarnings: (() => void)[] | undefined = [];

  constructor(statement: FusedStatementContext) {
    const { context } = statement;
    const defer = (report: () => void): void => {
      this.#warnings++;
      if (this.#deferredWarnings === undefined) report();
      else if (this.#deferredWarnings.length < MAX_DEFERRED_WARNINGS) this.#deferredWarnings.push(report);
    };
    this.statement = statement;
    this.context = withEvaluation(context, deriveEvaluation(context.evaluation, { defer }));
    this.memory = new ScopedMemoryTracker(context.evaluation.memory, statement.loopBytes);
  }

  /** Half of the memory is left for the aggregations above, as it is of the statement's quota. */
  isSpillDue(heldBytes: number): boolean {
    const { spill } = this.context.evaluation;
    if (spill === undefined) return false;
    return (
      this.memory.bytes + heldBytes > this.statement.loopBytes / 2 || spill.shouldSpill('loops', heldBytes, heldBytes)
    );
  }

  get spillFile(): SpillFile {
    this.#file ??= new BatchSpillFile(defined(this.context.evaluation.spill, 'the statement may spill'));
    return this.#file;
  }

  /** Backpressure: returns a promise while too much spilled data waits for the disk. */
  whenWritten(): Promise<void> | undefined {
    return this.#file?.whenWritten();
  }

  async closeSpillFile(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close();
  }

  close(): Promise<void> {
    this.memory.release();
    return this.closeSpillFile();
  }

  /** Reports the warnings so far, and later ones at once. */
  commit(): void {
    const held = this.#deferredWarnings;
    this.#deferredWarnings = undefined;
    if (held === undefined) return;
    for (let n = 0; n < this.#warnings; n++) (held[n] ?? held.at(-1))?.();
  }

  /** Closes the attempt, and drops its warnings if the work will be repeated. */
  fail(error: unknown): Promise<void> {
    if (fallbackReasonOf(error) === undefined) this.commit();
    this.#deferredWarnings = undefined;
    return this.close();
  }
}
