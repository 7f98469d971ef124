/** Calls a stored function or LOAD_FILE() once, and returns its result as one row. */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import {
  type Batch,
  batchOf,
  type CompiledExpression,
  type FieldType,
  NO_ROW,
  type Operator,
  type TypedValue,
} from '../../../engine/index.ts';
import type { AsyncSqlFunction } from '../../planning/plan/logical-plan.ts';
import type { ExecutionContext } from './execution-context.ts';

export class StoredCallOperator implements Operator {
  readonly output: readonly FieldType[];
  readonly #program: AsyncSqlFunction;
  readonly #args: readonly CompiledExpression[];
  readonly #context: ExecutionContext;
  #isDone = false;

  constructor(
    output: readonly FieldType[],
    program: AsyncSqlFunction,
    args: readonly CompiledExpression[],
    context: ExecutionContext,
  ) {
    this.output = output;
    this.#program = program;
    this.#args = args;
    this.#context = context;
  }

  open(): void {
    this.#isDone = false;
  }

  next(): ValueOrPromise<Batch | null> {
    if (this.#isDone) return null;
    this.#isDone = true;
    const { evaluation, statement } = this.#context;
    const args = this.#args.map(
      ({ type, evaluateRow }): TypedValue => ({ type, value: evaluateRow(NO_ROW, evaluation) ?? null }),
    );
    const answer =
      this.#program === 'load_file'
        ? statement.loadFile(args[0]?.value ?? null)
        : statement.callFunction(this.#program, args);
    return chain(answer, (value) => batchOf([[value]], this.output, 1));
  }

  close(): void {
    this.#isDone = true;
  }
}
