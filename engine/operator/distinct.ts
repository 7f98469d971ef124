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
import { pullNextBatch } from './pull.ts';

export class Distinct implements Operator {
  readonly output: readonly FieldType[];
  readonly #input: Operator;
  readonly #columns: readonly CompiledExpression[];
  readonly #context: EvaluationContext;
  readonly #spillLevel: number;
  #seen: Grouping;
  #spill: HashSpill | undefined;
  #trackedBytes = 0;

  constructor(input: Operator, context: EvaluationContext, level = 0) {
    this.output = input.output;
    this.#input = input;
    this.#columns = columnExpressions(input.output);
    this.#context = context;
    this.#spillLevel = level;
    this.#seen = new Grouping(this.#columns, false);
  }

  open(): ValueOrPromise<void> {
    return chain(this.#releaseResources(), () => this.#input.open());
  }

  next(): ValueOrPromise<Batch | null> {
    if (this.#spill?.isFinished === true) return this.#spill.next();
    return pullNextBatch(this.#input, this.#context, (batch) =>
      batch === null ? this.#nextAfterInputEnds() : this.#unseenRows(batch),
    );
  }

  #unseenRows(batch: Batch): ValueOrPromise<Batch | undefined> {
    if (this.#spill !== undefined) {
      const groups = this.#seen.assign(batch, this.#context);
      return chain(this.#spill.add(batch, groups), () => undefined);
    }
    const rows = this.#seen.newRows(batch, this.#context);
    this.#trackMemory();
    if (rows.length === 0) return undefined;
    return rows.length === batch.length ? batch : gatherBatch(batch, rows);
  }

  #trackMemory(): void {
    const { bytes } = this.#seen;
    this.#context.memory.consume(bytes - this.#trackedBytes);
    this.#trackedBytes = bytes;
    if (this.#context.spill?.isDue('table', bytes, 0) !== true) return;
    this.#seen.close();
    this.#spill = new HashSpill(this.#context, this.#spillLevel, { types: this.output, keys: this.#columns });
  }

  #nextAfterInputEnds(): ValueOrPromise<Batch | null> {
    if (this.#spill === undefined) return null;
    this.#clearSeen();
    this.#spill.finish((part) => new Distinct(part, this.#context, this.#spillLevel + 1));
    return this.#spill.next();
  }

  #clearSeen(): void {
    this.#context.memory.release(this.#trackedBytes);
    this.#trackedBytes = 0;
    this.#seen = new Grouping(this.#columns, false);
  }

  #releaseResources(): ValueOrPromise<void> {
    this.#clearSeen();
    const overflow = this.#spill;
    this.#spill = undefined;
    return overflow?.close();
  }

  close(): ValueOrPromise<void> {
    return chain(this.#releaseResources(), () => this.#input.close());
  }
}
