/**
 * Operator fusion. A scan of a columnar replica is compiled to JavaScript loops, together with the operators above it
 * (`pipeline/`). A plan may mix such fused parts with ordinary operators. The loops represent values as numbers. If a
 * value cannot be represented that way, the fused part is restarted with an ordinary operator at its top.
 */

import { memoized } from '../../../base/index.ts';
import {
  type Batch,
  type FieldType,
  type MemoryTracker,
  type Operator,
  SpillableRowBuffer,
} from '../../../engine/index.ts';
import { compileInstrumented, currentProfiler } from '../../execution/executor/compile-plan.ts';
import type { OperatorFactory } from '../../execution/executor/execution-context.ts';
import { batchesOf } from '../../execution/executor/generator-operator.ts';
import type { PhysicalPlan } from '../../planning/plan/physical-plan.ts';
import { typesOf } from '../../planning/plan/plan-walk.ts';
import { localScansOf } from '../plan-properties.ts';
import { Unsupported } from './form.ts';
import { KernelState } from './kernel.ts';
import { FusedExecutionAttempt, type FusedStatementContext } from './pipeline/attempt.ts';
import { builderFor } from './pipeline/builder.ts';
import { fallbackOf, noteFallback, resetOperatorStatistics } from './pipeline/fallback.ts';
import { isOutOfMemory, ScopedMemoryTracker } from './pipeline/held-memory.ts';
import { decodeRows } from './pipeline/operator-rows.ts';
import { operatorStream } from './pipeline/operator-stream.ts';
import { newNumericRowBuffer, RowsSink } from './row-writer.ts';
import { spilledGroups } from './spill/spilled-groups.ts';
import { runPipeline } from './stream.ts';

export { isWorthFusing } from './pipeline/fusable.ts';

/** Provides the rest of the plan to a fused part. Operators are compiled on demand. */
export interface FusedCompileOptions extends Omit<FusedStatementContext, 'context' | 'watch'> {
  /** Compiles the same plan with an ordinary operator at the top. */
  whole(): OperatorFactory;
}

export function compileFused(plan: PhysicalPlan, parts: FusedCompileOptions): OperatorFactory {
  // The views are taken before the query starts, all at one timestamp.
  for (const scan of localScansOf(plan)) parts.viewOf(scan);
  const others = new WeakMap<PhysicalPlan, OperatorFactory>();
  const factoryOf = (part: PhysicalPlan): OperatorFactory =>
    memoized(others, part, () => compileInstrumented(watch, () => parts.factoryOf(part)));
  const watch = currentProfiler();
  const whole = (): OperatorFactory => compileInstrumented(watch, parts.whole);
  return (context) => new FusedQuery(plan, { ...parts, factoryOf, watch, context }, whole);
}

/** The output buffer of one call of a loop is not charged to the statement, and may not grow beyond this. */
const MAX_OUTPUT_BYTES = 1 << 30;
const NO_OP_MEMORY_TRACKER: MemoryTracker = { consume: () => undefined, release: () => undefined };

class FusedQuery implements Operator {
  readonly output: readonly FieldType[];
  readonly #plan: PhysicalPlan;
  readonly #statement: FusedStatementContext;
  readonly #fallbackFactory: () => OperatorFactory;
  #runningAttempt:
    | { readonly attempt: FusedExecutionAttempt; readonly batches: AsyncGenerator<Batch, void> }
    | undefined;
  #hasReturnedRows = false;
  /** The ordinary operator that takes over after a fallback. */
  #fallback: Operator | undefined;

  constructor(plan: PhysicalPlan, statement: FusedStatementContext, whole: () => OperatorFactory) {
    this.output = typesOf(plan);
    this.#plan = plan;
    this.#statement = statement;
    this.#fallbackFactory = whole;
  }

  async open(): Promise<void> {
    await this.close();
    this.#hasReturnedRows = false;
    if (fallbackOf(this.#statement, this.#plan) === 'rows') await this.#fallBack();
  }

  async next(): Promise<Batch | null> {
    while (this.#fallback === undefined) {
      const batch = await this.#nextFromAttempt();
      if (batch !== undefined) return batch;
      await this.open();
    }
    return this.#fallback.next();
  }

  /**
   * Returns undefined if the query has to start again. The caller does that, because the failed attempt and its error
   * retain the attempt's buffers until this method returns.
   */
  async #nextFromAttempt(): Promise<Batch | null | undefined> {
    if (this.#runningAttempt === undefined) {
      const attempt = new FusedExecutionAttempt(this.#statement);
      this.#runningAttempt = { attempt, batches: this.#run(attempt) };
    }
    const { attempt, batches } = this.#runningAttempt;
    try {
      const { value } = await batches.next();
      attempt.commit();
      this.#hasReturnedRows = true;
      return value ?? null;
    } catch (error) {
      await attempt.fail(error);
      if (!(error instanceof Unsupported || (isOutOfMemory(error) && !this.#hasReturnedRows))) throw error;
      noteFallback(this.#statement, this.#plan, error);
      resetOperatorStatistics(this.#statement, this.#plan);
      if (!this.#hasReturnedRows) return undefined;
      const instead = await this.#fallBack();
      // After rows were returned, only a real error gets here, such as a DOUBLE out of range. The ordinary operators
      // raise the proper SQL error.
      while ((await instead.next()) !== null);
      throw error;
    }
  }

  async #fallBack(): Promise<Operator> {
    await this.close();
    const instead = this.#fallbackFactory()(this.#statement.context);
    this.#fallback = instead;
    const statistics = this.#statement.watch?.ensureStatistics(this.#plan);
    if (statistics !== undefined) statistics.isColumnar = this.#plan.kind === 'scan';
    await instead.open();
    return instead;
  }

  async close(): Promise<void> {
    const [running, instead] = [this.#runningAttempt, this.#fallback];
    this.#runningAttempt = undefined;
    this.#fallback = undefined;
    await running?.batches.return();
    await running?.attempt.close();
    await instead?.close();
  }

  /** Returns the output of each call of a loop before the next call, unless a later row could force a fallback. */
  async *#run(attempt: FusedExecutionAttempt): AsyncGenerator<Batch, void> {
    const { batchRows, context } = this.#statement;
    const builder = builderFor(attempt, { root: this.#plan, operatorStream });
    const plan = this.#plan;
    if ((plan.kind === 'aggregate' || plan.kind === 'distinct') && fallbackOf(this.#statement, plan) === 'partitions') {
      if (this.#statement.watch !== undefined) this.#statement.watch.ensureStatistics(plan).isColumnar = true;
      yield* spilledGroups(builder, plan);
      return;
    }
    const stream = await builder.stream(plan, { isOutput: true });
    const state = new KernelState(attempt.memory);
    state.isStreaming = true;
    const output = new RowsSink(newNumericRowBuffer, new ScopedMemoryTracker(NO_OP_MEMORY_TRACKER, MAX_OUTPUT_BYTES));
    let held: SpillableRowBuffer | undefined;
    try {
      for await (const _ of runPipeline(stream, output.sink, builder.pacing, state)) {
        const { rows } = output;
        if (rows === undefined || rows.count === 0) continue;
        if (state.mayFallBack) held ??= new SpillableRowBuffer(this.output, context.evaluation);
        for (const batch of decodeRows(rows, this.output, batchRows)) {
          if (held === undefined) yield batch;
          else await held.append(batch);
        }
        rows.count = 0;
        for (const list of state.passing) list.clear();
      }
      if (held === undefined) return;
      attempt.memory.release();
      yield* batchesOf(held.reader());
    } finally {
      await held?.close();
    }
  }
}
