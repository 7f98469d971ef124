/**
 * Operator fusion. A scan of a columnar replica is compiled to JavaScript loops, together with the operators above it
 * (`pipeline/`). A plan may mix such fused parts with ordinary operators. The loops represent values as numbers. If a
 * value cannot be represented that way, the fused part is restarted with an ordinary operator at its top.
 */

import type { Batch, EvaluationContext, FieldType, Operator } from '../../../engine/index.ts';
import type { TableView } from '../../../tikv-lite/index.ts';
import { compileWatched, currentWatch } from '../../executor/compile-plan.ts';
import type { ExecutionContext, OperatorFactory } from '../../executor/execution-context.ts';
import type { OperatorWatch } from '../../executor/instrumented-operator.ts';
import { type PhysicalPlan, type PhysicalScan, physicalChildren } from '../../plan/physical-plan.ts';
import { Unfit } from './form.ts';
import { KernelState } from './kernel.ts';
import { PipelineBuilder } from './pipeline/builder.ts';
import { HeldMemory, isOutOfMemory } from './pipeline/held-memory.ts';
import { decodeRows } from './pipeline/operator-rows.ts';
import { numberRows, RowsSink } from './row-writer.ts';
import { typesOf } from './source.ts';
import { drive } from './stream.ts';

export { isWorthFusing } from './pipeline/fusable.ts';

/** Provides the rest of the plan to a fused part. Operators are compiled on demand. */
export interface FusedParts {
  viewOf(scan: PhysicalScan, evaluation?: EvaluationContext): TableView;
  /** The maximum number of rows in an output batch. */
  readonly batchRows: number;
  /** The memory limit for the loops. The statement's quota also applies. */
  readonly loopBytes: number;
  /** Compiles a subplan that cannot be fused. */
  factoryOf(plan: PhysicalPlan): OperatorFactory;
  /** Compiles the same plan with an ordinary operator at the top. */
  whole(): OperatorFactory;
}

export function compileFused(plan: PhysicalPlan, parts: FusedParts): OperatorFactory {
  for (const scan of collectScans(plan)) parts.viewOf(scan);
  const others = new Map<PhysicalPlan, OperatorFactory>();
  const factoryOf = (part: PhysicalPlan): OperatorFactory => {
    const known = others.get(part) ?? compileWatched(watch, () => parts.factoryOf(part));
    others.set(part, known);
    return known;
  };
  const watch = currentWatch();
  const whole = (): OperatorFactory => compileWatched(watch, parts.whole);
  return (context) => new FusedQuery(plan, { ...parts, factoryOf, whole }, watch, context);
}

/**
 * Returns the scans whose views must be taken before the query starts, all at one timestamp. Scans below an exchange
 * read other nodes' replicas.
 */
function collectScans(plan: PhysicalPlan): readonly PhysicalScan[] {
  if (plan.kind === 'exchange') return [];
  if (plan.kind === 'scan') return plan.isColumnar === true ? [plan] : [];
  return physicalChildren(plan).flatMap(collectScans);
}

class FusedQuery implements Operator {
  readonly output: readonly FieldType[];
  readonly #plan: PhysicalPlan;
  readonly #parts: FusedParts;
  readonly #context: ExecutionContext;
  readonly #memory: HeldMemory;
  /** Collects statistics for EXPLAIN ANALYZE. */
  readonly #watch: OperatorWatch | undefined;
  #batches: AsyncGenerator<Batch, void> | undefined;
  #hasAnswered = false;
  /** The ordinary operator that takes over after a fallback. */
  #instead: Operator | undefined;

  constructor(plan: PhysicalPlan, parts: FusedParts, watch: OperatorWatch | undefined, context: ExecutionContext) {
    this.#watch = watch;
    this.output = typesOf(plan);
    this.#plan = plan;
    this.#parts = parts;
    this.#context = context;
    this.#memory = new HeldMemory(context.evaluation.memory, parts.loopBytes);
  }

  async open(): Promise<void> {
    await this.close();
    this.#hasAnswered = false;
  }

  async next(): Promise<Batch | null> {
    if (this.#instead !== undefined) return this.#instead.next();
    try {
      this.#batches ??= this.#run();
      const { value } = await this.#batches.next();
      this.#hasAnswered = true;
      return value ?? null;
    } catch (error) {
      if (!(error instanceof Unfit || (isOutOfMemory(error) && !this.#hasAnswered))) throw error;
      await this.close();
      this.#instead = this.#parts.whole()(this.#context);
      await this.#instead.open();
      if (!this.#hasAnswered) return this.#instead.next();
      // After rows were returned, only a real error gets here, such as a DOUBLE out of range. The ordinary operators
      // raise the proper SQL error.
      while ((await this.#instead.next()) !== null);
      throw error;
    }
  }

  async close(): Promise<void> {
    const batches = this.#batches;
    this.#batches = undefined;
    await batches?.return();
    this.#memory.release();
    const instead = this.#instead;
    this.#instead = undefined;
    await instead?.close();
  }

  async *#run(): AsyncGenerator<Batch, void> {
    const { viewOf, factoryOf, batchRows } = this.#parts;
    const run = { root: this.#plan, context: this.#context, watch: this.#watch, viewOf, factoryOf };
    const builder = new PipelineBuilder(run, this.#memory);
    const stream = await builder.stream(this.#plan, { isAnswer: true });
    const state = new KernelState();
    const output = new RowsSink(numberRows, this.#memory);
    // The output of each call of a loop is returned before the next call.
    for await (const _ of drive(stream, output.sink, builder.pacing, state)) {
      const { rows } = output;
      if (rows === undefined || rows.count === 0) continue;
      yield* decodeRows(rows, this.output, batchRows);
      rows.count = 0;
      for (const list of state.passing) list.clear();
    }
  }
}
