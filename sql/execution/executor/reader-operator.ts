/** The reader for coprocessor pushdown. The stores run a DAG over their rows and return batches in scan order. */

import type { KeyRange, ValueOrPromise } from '../../../base/index.ts';
import type { Batch, FieldType, Operator } from '../../../engine/index.ts';
import type { DagStream } from '../../../tikv-lite/index.ts';
import type { PhysicalReader } from '../../planning/plan/physical-plan.ts';
import type { ReadSource } from '../../statement/usage.ts';
import { compileDagParameters, type PushdownStreamOpener } from './dag-parameters.ts';
import type { ExecutionContext, OperatorFactory } from './execution-context.ts';
import { compileScanRanges } from './key-ranges.ts';
import { LookupOperator } from './lookup-operator.ts';
import { scanSource } from './plan-usage.ts';
import { withScanFilter } from './scan-filter.ts';

/** The state that all executions of one reader share. */
export interface CompiledReader {
  readonly plan: PhysicalReader;
  readonly source: ReadSource;
  readonly ranges: (context: ExecutionContext) => readonly KeyRange[];
  readonly output: readonly FieldType[];
  /** Begins an execution. */
  readonly start: (context: ExecutionContext) => PushdownStreamOpener;
}

export function compileReader(plan: PhysicalReader): OperatorFactory {
  const compiled: CompiledReader = {
    plan,
    source: scanSource(plan.scan),
    ranges: compileScanRanges(plan.scan),
    output: plan.columns.map((column) => column.type),
    start: compileDagParameters(plan.computed),
  };
  const { lookup } = plan;
  if (lookup !== undefined) return (context) => new LookupOperator(compiled, lookup, withScanFilter(plan, context));
  return (context) => new ReaderOperator(compiled, withScanFilter(plan, context));
}

class ReaderOperator implements Operator {
  readonly output: readonly FieldType[];
  readonly #reader: CompiledReader;
  readonly #context: ExecutionContext;
  #rows: DagStream | undefined;

  constructor(reader: CompiledReader, context: ExecutionContext) {
    this.#reader = reader;
    this.#context = context;
    this.output = reader.output;
  }

  open(): void {
    const { plan, ranges, source, start } = this.#reader;
    const scanned = ranges(this.#context);
    this.#rows = start(this.#context)(plan.dag, scanned, source);
  }

  next(): ValueOrPromise<Batch | null> {
    this.#context.evaluation.checkInterrupted();
    return this.#rows?.next() ?? null;
  }

  close(): ValueOrPromise<void> {
    return this.#rows?.close();
  }
}
