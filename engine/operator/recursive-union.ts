/**
 * The operator for WITH RECURSIVE. It first returns the rows of the non-recursive part. It then runs the recursive part
 * on the rows of the previous iteration, until an iteration adds no rows. With `distinct` (UNION), duplicates are
 * removed. More than `maxDepth` iterations (cte_max_recursion_depth) raise error 3636.
 */

import type { ValueOrPromise } from '../../base/index.ts';
import { sqlErrors } from '../errors/sql-errors.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { gatherBatch, sliceBatch } from '../vector/row-store.ts';
import { columnExpressions } from './columns.ts';
import { Grouping } from './grouping.ts';
import type { Operator } from './operator.ts';
import { SpillableRowBuffer } from './row-buffer.ts';

export interface RecursiveUnionOptions {
  /** Creates the plan for one iteration, which reads the previous iteration's rows from `working`. */
  readonly step: (working: () => Operator) => Operator;
  readonly distinct: boolean;
  readonly maxDepth: number;
}

export class RecursiveUnion implements Operator {
  readonly output: readonly FieldType[];
  readonly #seed: Operator;
  readonly #options: RecursiveUnionOptions;
  readonly #context: EvaluationContext;
  #seenRows: Grouping;
  #currentInput: Operator;
  /** The rows of this iteration and of the previous one. */
  #nextIterationRows: SpillableRowBuffer;
  #workingTable: SpillableRowBuffer | undefined;
  #depth = 0;
  #chargedBytes = 0;

  constructor(
    seed: Operator,
    output: readonly FieldType[],
    options: RecursiveUnionOptions,
    context: EvaluationContext,
  ) {
    this.output = output;
    this.#seed = seed;
    this.#options = options;
    this.#context = context;
    this.#seenRows = new Grouping(columnExpressions(output), false);
    this.#currentInput = seed;
    this.#nextIterationRows = new SpillableRowBuffer(output, context);
  }

  open(): ValueOrPromise<void> {
    this.#seenRows = new Grouping(columnExpressions(this.output), false);
    this.#currentInput = this.#seed;
    this.#nextIterationRows = new SpillableRowBuffer(this.output, this.#context);
    this.#depth = 0;
    return this.#seed.open();
  }

  async next(): Promise<Batch | null> {
    for (;;) {
      const batch = await this.#currentInput.next();
      if (batch !== null) {
        this.#context.checkInterrupted();
        const fresh = this.#options.distinct ? this.#unseenRows(batch) : batch;
        if (fresh === undefined) continue;
        await this.#nextIterationRows.append(fresh);
        return sliceBatch(fresh, 0, fresh.length);
      }
      if (this.#nextIterationRows.length === 0) return null;
      await this.#startNextIteration();
    }
  }

  async #startNextIteration(): Promise<void> {
    if (this.#depth > 0) await this.#currentInput.close();
    if (++this.#depth > this.#options.maxDepth + 1) throw sqlErrors.cteMaxRecursionDepth(this.#depth);
    await this.#workingTable?.close();
    const working = this.#nextIterationRows;
    this.#workingTable = working;
    this.#nextIterationRows = new SpillableRowBuffer(this.output, this.#context);
    this.#currentInput = this.#options.step(() => working.reader());
    await this.#currentInput.open();
    await this.#context.yieldIfDue?.();
  }

  #unseenRows(batch: Batch): Batch | undefined {
    const rows = this.#seenRows.rowsWithNewKeys(batch, this.#context);
    this.#context.memory.consume(this.#seenRows.bytes - this.#chargedBytes);
    this.#chargedBytes = this.#seenRows.bytes;
    return rows.length === 0 ? undefined : gatherBatch(batch, rows);
  }

  async close(): Promise<void> {
    this.#context.memory.release(this.#chargedBytes);
    this.#chargedBytes = 0;
    this.#seenRows = new Grouping(columnExpressions(this.output), false);
    await this.#workingTable?.close();
    await this.#nextIterationRows.close();
    if (this.#depth > 0) await this.#currentInput.close();
    await this.#seed.close();
  }
}
