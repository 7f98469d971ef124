/**
 * The hash-based DISTINCT operator. Rows are compared with `=` for each column's type, with NULLs equal to each other,
 * and are returned in order of first appearance. When memory is short, rows not seen yet are spilled and returned after
 * the others.
 */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { CompiledExpression } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { gatherBatch } from '../vector/row-store.ts';
import { columnExpressions } from './columns.ts';
import { Grouping } from './grouping.ts';
import { HashSpill } from './hash-spill.ts';
import type { Operator } from './operator.ts';
import { pull } from './pull.ts';

export class Distinct implements Operator {
  readonly output: readonly FieldType[];
  readonly #input: Operator;
  readonly #columns: readonly CompiledExpression[];
  readonly #context: EvaluationContext;
  readonly #level: number;
  #seen: Grouping;
  #overflow: HashSpill | undefined;
  #charged = 0;

  constructor(input: Operator, context: EvaluationContext, level = 0) {
    this.output = input.output;
    this.#input = input;
    this.#columns = columnExpressions(input.output);
    this.#context = context;
    this.#level = level;
    this.#seen = new Grouping(this.#columns, false);
  }

  open(): ValueOrPromise<void> {
    return chain(this.#release(), () => this.#input.open());
  }

  next(): ValueOrPromise<Batch | null> {
    if (this.#overflow?.isFinished === true) return this.#overflow.next();
    return pull(this.#input, this.#context, (batch) => (batch === null ? this.#end() : this.#fresh(batch)));
  }

  #fresh(batch: Batch): ValueOrPromise<Batch | undefined> {
    if (this.#overflow !== undefined) {
      const groups = this.#seen.assign(batch, this.#context);
      return chain(this.#overflow.add(batch, groups), () => undefined);
    }
    const rows = this.#seen.newRows(batch, this.#context);
    this.#charge();
    if (rows.length === 0) return undefined;
    return rows.length === batch.length ? batch : gatherBatch(batch, rows);
  }

  #charge(): void {
    const { bytes } = this.#seen;
    this.#context.memory.consume(bytes - this.#charged);
    this.#charged = bytes;
    if (this.#context.spill?.isDue('table', bytes, 0) !== true) return;
    this.#seen.close();
    this.#overflow = new HashSpill(this.#context, this.#level, { types: this.output, keys: this.#columns });
  }

  #end(): ValueOrPromise<Batch | null> {
    if (this.#overflow === undefined) return null;
    this.#forget();
    this.#overflow.finish((part) => new Distinct(part, this.#context, this.#level + 1));
    return this.#overflow.next();
  }

  #forget(): void {
    this.#context.memory.release(this.#charged);
    this.#charged = 0;
    this.#seen = new Grouping(this.#columns, false);
  }

  #release(): ValueOrPromise<void> {
    this.#forget();
    const overflow = this.#overflow;
    this.#overflow = undefined;
    return overflow?.close();
  }

  close(): ValueOrPromise<void> {
    return chain(this.#release(), () => this.#input.close());
  }
}
