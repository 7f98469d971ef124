/**
 * The Apply operator, a correlated nested-loop join: runs an inner plan once for each outer row, for correlated
 * subqueries and LATERAL. Before each run, the outer columns are written to `parameters`, the parameter array of the
 * evaluation context, after the statement's own parameters.
 *
 * | kind | output |
 * |---|---|
 * | inner, left | the outer and the inner columns (LATERAL) |
 * | semi, anti | the outer rows for which the inner plan has a row (semi) or has none (anti) |
 * | exists | the outer columns and 1 or 0 |
 * | scalar | the outer columns and the inner plan's single value; NULL for no row, error 1242 for several |
 * | any | the outer columns and 1, NULL or 0: whether `test` (on outer, then inner columns) is true for some inner row |
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { CompiledExpression, CompiledPredicate } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import { reportSeveralRows } from '../expression/functions/subquery-checks.ts';
import { booleanType, withNullable } from '../expression/result-types.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { MAX_BATCH_ROWS, RowStore, rowAt, sliceBatch } from '../vector/row-store.ts';
import type { Operator } from './operator.ts';

export type ApplyKind = 'inner' | 'left' | 'semi' | 'anti' | 'exists' | 'scalar' | 'any';

export interface ApplyPrefetch {
  /**
   * Fetches what the inner plan will read for the leading outer rows from `from` to `end`, and returns their number,
   * which is at least 1. It may overwrite the bound parameters.
   */
  fetch(outer: Batch, from: number, end: number): Promise<number>;
  close?(): ValueOrPromise<void>;
}

export interface ApplyOptions {
  readonly kind: ApplyKind;
  /** Creates the inner plan for one run. Its expressions should already be compiled. */
  readonly inner: () => Operator;
  readonly innerOutput: readonly FieldType[];
  /** Maps each outer column to its index in `parameters`. */
  readonly bindings: readonly { readonly column: number; readonly parameter: number }[];
  readonly parameters: Datum[];
  /** Discards state that the runs share, if it depends on the outer row. */
  readonly forget?: (() => Promise<void>) | undefined;
  /**
   * Returns the number of warnings so far. It is given if the inner plan is deterministic for equal `bindings`, in
   * which case the result of a run without warnings is reused.
   */
  readonly warnings?: (() => number) | undefined;
  /** If given, the inner plan runs only for the outer rows that pass. For other rows, it counts as empty. */
  readonly guard?: CompiledPredicate | undefined;
  /** The result for each outer row is returned before the inner plan runs for the next one. */
  readonly isSequential?: boolean | undefined;
  /** The number of rows that the consumer is expected to take. It sizes the first batch. */
  readonly expectedRows?: number | undefined;
  readonly prefetch?: ApplyPrefetch | undefined;
  /** Kind 'any' only. */
  readonly test?: CompiledExpression;
}

/** A run of the inner plan of a join, which has more rows than have been returned. */
interface InnerPlanCursor {
  readonly inner: Operator;
  readonly outer: Datum[];
  hasRows: boolean;
}

export class Apply implements Operator {
  readonly output: readonly FieldType[];
  readonly #outer: Operator;
  readonly #options: ApplyOptions;
  readonly #context: EvaluationContext;
  #outerBatch: Batch | null = null;
  #outerRowIndex = 0;
  /** The first row of the batch for which nothing was prefetched. */
  #prefetchedRowsEnd = 0;
  #pendingOutput: Batch | null = null;
  /** The result of the last run and its parameter values, for the kinds with one result per outer row. */
  #cachedResult: Datum | undefined;
  #cachedResultKey: readonly Datum[] = [];
  #warningCountBeforeSubquery = 0;
  #innerPlanCursor: InnerPlanCursor | undefined;
  /** A batch is returned as soon as it has this many rows. */
  #targetBatchRows: number;

  constructor(outer: Operator, options: ApplyOptions, context: EvaluationContext) {
    this.#outer = outer;
    this.#options = options;
    this.#context = context;
    this.output = outputTypesOf(outer.output, options);
    this.#targetBatchRows = Math.max(1, Math.min(MAX_BATCH_ROWS, options.expectedRows ?? MAX_BATCH_ROWS));
  }

  open(): ValueOrPromise<void> {
    this.#outerBatch = null;
    this.#pendingOutput = null;
    this.#cachedResult = undefined;
    return this.#outer.open();
  }

  async next(): Promise<Batch | null> {
    if (this.#pendingOutput !== null) return this.#takePendingOutput(this.#pendingOutput);
    const result = new RowStore(this.output);
    const wanted = this.#options.isSequential === true ? 1 : this.#targetBatchRows;
    this.#targetBatchRows = Math.min(MAX_BATCH_ROWS, 2 * this.#targetBatchRows);
    while (result.length < wanted) {
      if (this.#innerPlanCursor !== undefined) {
        await this.#appendJoinedRows(this.#innerPlanCursor, result, wanted);
        continue;
      }
      if (this.#outerBatch === null || this.#outerRowIndex >= this.#outerBatch.length) {
        if (result.length > 0) break;
        this.#outerBatch = await this.#outer.next();
        this.#outerRowIndex = 0;
        this.#prefetchedRowsEnd = 0;
        if (this.#outerBatch === null) break;
        this.#context.checkInterrupted();
      }
      const { prefetch } = this.#options;
      if (prefetch !== undefined && this.#outerRowIndex >= this.#prefetchedRowsEnd) {
        const end = Math.min(this.#outerBatch.length, this.#outerRowIndex + wanted);
        this.#prefetchedRowsEnd =
          this.#outerRowIndex + (await prefetch.fetch(this.#outerBatch, this.#outerRowIndex, end));
      }
      await this.#runInnerPlan(rowAt(this.#outerBatch, this.#outerRowIndex++), result);
    }
    if (result.length === 0) return null;
    return result.length > 2 * MAX_BATCH_ROWS ? this.#takePendingOutput(result.view()) : result.view();
  }

  #takePendingOutput(batch: Batch): Batch {
    if (batch.length <= MAX_BATCH_ROWS) {
      this.#pendingOutput = null;
      return batch;
    }
    this.#pendingOutput = sliceBatch(batch, MAX_BATCH_ROWS, batch.length);
    return sliceBatch(batch, 0, MAX_BATCH_ROWS);
  }

  async #runInnerPlan(outer: Datum[], result: RowStore): Promise<void> {
    const { bindings, parameters, forget, warnings, guard } = this.#options;
    if (guard !== undefined && !guard.test(outer, this.#context)) {
      this.#appendUnmatchedRow(outer, result);
      return;
    }
    if (this.#cachedResult !== undefined && this.#hasSameParameters(outer)) {
      this.#appendSubqueryResult(outer, this.#cachedResult, result);
      return;
    }
    if (forget !== undefined) await forget();
    for (const { column, parameter } of bindings) parameters[parameter] = outer[column]!;
    this.#warningCountBeforeSubquery = warnings?.() ?? 0;
    const inner = this.#options.inner();
    const { kind } = this.#options;
    if (kind === 'inner' || kind === 'left') {
      this.#innerPlanCursor = { inner, outer, hasRows: false };
      return inner.open();
    }
    try {
      const opening = inner.open();
      if (opening !== undefined) await opening;
      await this.#consumeInnerRows(inner, outer, result);
    } finally {
      await inner.close();
    }
    const pause = this.#context.yieldIfDue?.();
    if (pause !== undefined) await pause;
  }

  /** Returns whether the row has the same parameter values as the last run, as consecutive rows often do. */
  #hasSameParameters(outer: readonly Datum[]): boolean {
    return this.#options.bindings.every(({ column }, i) => outer[column] === this.#cachedResultKey[i]);
  }

  async #consumeInnerRows(inner: Operator, outer: Datum[], result: RowStore): Promise<void> {
    const { kind, warnings, bindings } = this.#options;
    if (kind === 'any') return this.#evaluateAnySubquery(inner, outer, result);
    const answer =
      kind === 'scalar' ? await readScalarSubquery(inner, this.#context) : (await inner.next()) === null ? 0 : 1;
    this.#cachedResult = undefined;
    if (warnings !== undefined && warnings() === this.#warningCountBeforeSubquery) {
      this.#cachedResult = answer;
      this.#cachedResultKey = bindings.map(({ column }) => outer[column]!);
    }
    this.#appendSubqueryResult(outer, answer, result);
  }

  #appendSubqueryResult(outer: Datum[], answer: Datum, result: RowStore): void {
    const { kind } = this.#options;
    if (kind === 'scalar' || kind === 'exists') result.appendRow([...outer, answer]);
    else if ((answer === 1) === (kind === 'semi')) result.appendRow(outer);
  }

  /** Adds the rows of a run until the result has `wanted` rows or the run ends. */
  async #appendJoinedRows(run: InnerPlanCursor, result: RowStore, wanted: number): Promise<void> {
    const { inner, outer } = run;
    for (let batch = await inner.next(); batch !== null; batch = await inner.next()) {
      run.hasRows = true;
      for (let i = 0; i < batch.length; i++) result.appendRow([...outer, ...rowAt(batch, i)]);
      if (result.length >= wanted) return;
    }
    if (!run.hasRows) this.#appendUnmatchedRow(outer, result);
    await this.#closeInnerExecution();
    const pause = this.#context.yieldIfDue?.();
    if (pause !== undefined) await pause;
  }

  #closeInnerExecution(): ValueOrPromise<void> {
    const run = this.#innerPlanCursor;
    this.#innerPlanCursor = undefined;
    return run?.inner.close();
  }

  /** Adds the result for an outer row for which the inner plan has no row. */
  #appendUnmatchedRow(outer: Datum[], result: RowStore): void {
    const { kind, innerOutput } = this.#options;
    if (kind === 'left') result.appendRow([...outer, ...innerOutput.map(() => null)]);
    else if (kind === 'any') result.appendRow([...outer, 0]);
    else if (kind !== 'inner') this.#appendSubqueryResult(outer, kind === 'scalar' ? null : 0, result);
  }

  async #evaluateAnySubquery(inner: Operator, outer: Datum[], result: RowStore): Promise<void> {
    let answer: Datum = 0;
    for (let batch = await inner.next(); batch !== null && answer !== 1; batch = await inner.next()) {
      for (let i = 0; i < batch.length && answer !== 1; i++) {
        const value = this.#options.test!.evaluateRow([...outer, ...rowAt(batch, i)], this.#context);
        if (value === null) answer = null;
        else if (value !== 0) answer = 1;
      }
    }
    result.appendRow([...outer, answer]);
  }

  close(): ValueOrPromise<void> {
    this.#outerBatch = null;
    this.#pendingOutput = null;
    const closed = chain(this.#closeInnerExecution(), () => this.#options.prefetch?.close?.());
    return chain(closed, () => this.#outer.close());
  }
}

async function readScalarSubquery(inner: Operator, context: EvaluationContext): Promise<Datum> {
  const first = await inner.next();
  if (first !== null && (first.length > 1 || (await inner.next()) !== null)) return reportSeveralRows(context);
  return first === null ? null : first.columns[0]!.values[0]!;
}

function outputTypesOf(outer: readonly FieldType[], options: ApplyOptions): FieldType[] {
  switch (options.kind) {
    case 'inner':
      return [...outer, ...options.innerOutput];
    case 'left':
      return [...outer, ...options.innerOutput.map((type) => withNullable(type, true))];
    case 'scalar':
      return [...outer, withNullable(options.innerOutput[0]!, true)];
    case 'any':
      return [...outer, booleanType()];
    case 'exists':
      return [...outer, withNullable(booleanType(), false)];
    default:
      return [...outer];
  }
}
