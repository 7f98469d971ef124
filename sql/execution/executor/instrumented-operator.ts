/**
 * Operator instrumentation for EXPLAIN ANALYZE. It counts rows, and measures time including that of child operators.
 */

import { chain, memoized, type ValueOrPromise } from '../../../base/index.ts';
import { type Batch, ForwardingOperator, type Operator } from '../../../engine/index.ts';
import type { PhysicalPlan } from '../../planning/plan/physical-plan.ts';

/** Statistics over all executions of one plan node. */
export interface OperatorStatistics {
  loops: number;
  rows: number;
  /** The time until the first rows were returned. */
  firstMs: number;
  totalMs: number;
  /** Set if the node ran in a generated columnar loop. */
  isColumnar?: boolean;
  /** Why the node left the generated loops for an ordinary operator. */
  fallback?: string;
  /** How often the node's generated loops called the row engine, by a description of the expression and the reason. */
  interpreted?: Map<string, number>;
  /** The number of partitions or sorted runs, if the node's data did not fit into memory in the loops. */
  spills?: number;
  /** The number of threads that ran the node, if there were several. */
  threads?: number;
  /** For a columnar scan, the number of packs and how many the zone maps skipped. */
  packs?: { readonly packs: number; readonly skipped: number };
  /** For a columnar scan, the query's reads of the table's sealed columns. */
  reads?: { readonly hits: number; readonly misses: number; readonly bytes: number } | undefined;
}

export class OperatorProfiler {
  readonly #clock: () => number;
  readonly #statistics = new Map<PhysicalPlan, OperatorStatistics>();

  /** `clock` returns fractional milliseconds. */
  constructor(clock: () => number) {
    this.#clock = clock;
  }

  statisticsOf(plan: PhysicalPlan): OperatorStatistics | undefined {
    return this.#statistics.get(plan);
  }

  instrument(plan: PhysicalPlan, operator: Operator): Operator {
    return new InstrumentedOperator(operator, this.ensureStatistics(plan), this.#clock);
  }

  nowMs(): number {
    return this.#clock();
  }

  /** Returns a node's statistics, which alternative executors update directly. */
  ensureStatistics(plan: PhysicalPlan): OperatorStatistics {
    return memoized(this.#statistics, plan, () => ({ loops: 0, rows: 0, firstMs: 0, totalMs: 0 }));
  }
}

class InstrumentedOperator extends ForwardingOperator {
  readonly #statistics: OperatorStatistics;
  readonly #clock: () => number;
  #spentMs = 0;
  #hasRows = false;

  constructor(operator: Operator, figures: OperatorStatistics, clock: () => number) {
    super(operator);
    this.#statistics = figures;
    this.#clock = clock;
  }

  override open(): ValueOrPromise<void> {
    this.#statistics.loops++;
    this.#spentMs = 0;
    this.#hasRows = false;
    const opened = this.input.open();
    const startMs = this.#clock();
    return chain(opened, () => this.#addElapsed(startMs));
  }

  override next(): ValueOrPromise<Batch | null> {
    const startMs = this.#clock();
    return chain(this.input.next(), (batch) => this.#recordBatch(batch, startMs));
  }

  #recordBatch(batch: Batch | null, startMs: number): Batch | null {
    this.#addElapsed(startMs);
    if (!this.#hasRows) {
      this.#hasRows = true;
      this.#statistics.firstMs += this.#spentMs;
    }
    if (batch !== null) this.#statistics.rows += batch.length;
    return batch;
  }

  #addElapsed(startMs: number): void {
    const spentMs = this.#clock() - startMs;
    this.#spentMs += spentMs;
    this.#statistics.totalMs += spentMs;
  }
}
