/**
 * The Projection operator, which computes a list of expressions for each row and preserves the order. If values may be
 * long, each input batch is split into smaller ones.
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { CompiledExpression } from '../expression/compile.ts';
import { mayProduceLongValues } from '../expression/compiled-node.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { batchBytes, plainVector, rowAt, sliceBatch, TARGET_BATCH_BYTES } from '../vector/row-store.ts';
import type { Operator } from './operator.ts';

type Project = (batch: Batch, expressions: readonly CompiledExpression[], context: EvaluationContext) => Batch;

/** The size of the first batch, before the length of the values is known. */
const FIRST_SLICE_ROWS = 1;

export class Projection implements Operator {
  readonly output: readonly FieldType[];
  readonly #input: Operator;
  readonly #expressions: readonly CompiledExpression[];
  readonly #context: EvaluationContext;
  readonly #project: Project;
  readonly #mayProduceLongValues: boolean;
  /** The batch that is being split, and the position in it. */
  #unfinishedBatch: Batch | null = null;
  #nextRowIndex = 0;
  #sliceRows = FIRST_SLICE_ROWS;

  constructor(input: Operator, expressions: readonly CompiledExpression[], context: EvaluationContext) {
    this.output = expressions.map((expression) => expression.type);
    this.#input = input;
    this.#expressions = expressions;
    this.#context = context;
    this.#project = expressions.some((expression) => expression.sequential) ? projectRows : projectColumns;
    this.#mayProduceLongValues = expressions.some(mayProduceLongValues);
  }

  open(): ValueOrPromise<void> {
    this.#unfinishedBatch = null;
    return this.#input.open();
  }

  next(): ValueOrPromise<Batch | null> {
    if (this.#unfinishedBatch !== null) return this.#nextSlice(this.#unfinishedBatch);
    return chain(this.#input.next(), (batch) => {
      if (batch === null) return null;
      this.#context.checkInterrupted();
      if (batch.project !== undefined && this.#expressions.every(({ plainColumn }) => plainColumn !== undefined))
        return batch.project(this.#expressions.map(({ plainColumn }) => plainColumn!));
      if (!this.#mayProduceLongValues) return this.#project(batch, this.#expressions, this.#context);
      this.#nextRowIndex = 0;
      return this.#nextSlice(batch);
    });
  }

  #nextSlice(batch: Batch): Batch {
    const start = this.#nextRowIndex;
    const end = Math.min(start + this.#sliceRows, batch.length);
    const rows = start === 0 && end === batch.length ? batch : sliceBatch(batch, start, end);
    const slice = this.#project(rows, this.#expressions, this.#context);
    this.#sliceRows = Math.max(1, Math.floor((TARGET_BATCH_BYTES * slice.length) / batchBytes(slice)));
    this.#nextRowIndex = end;
    this.#unfinishedBatch = end < batch.length ? batch : null;
    return slice;
  }

  close(): ValueOrPromise<void> {
    this.#unfinishedBatch = null;
    return this.#input.close();
  }
}

function projectColumns(batch: Batch, expressions: readonly CompiledExpression[], context: EvaluationContext): Batch {
  return { length: batch.length, columns: expressions.map((expression) => expression.evaluate(batch, context)) };
}

/** With user variables the select list is evaluated row by row, from left to right. */
function projectRows(batch: Batch, expressions: readonly CompiledExpression[], context: EvaluationContext): Batch {
  const columns = expressions.map(() => new Array<Datum>(batch.length));
  for (let i = 0; i < batch.length; i++) {
    const row = rowAt(batch, i);
    for (let c = 0; c < expressions.length; c++) columns[c]![i] = expressions[c]!.evaluateRow(row, context);
  }
  return { length: batch.length, columns: columns.map((values, c) => plainVector(expressions[c]!.type, values)) };
}
