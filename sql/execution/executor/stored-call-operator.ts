/** Calls a stored function or LOAD_FILE() once, and returns its result as one row. */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import {
  type Batch,
  type CompiledExpression,
  type FieldType,
  type Operator,
  RowStore,
  type TypedValue,
} from '../../../engine/index.ts';
import type { WaitingFunction } from '../../planning/plan/logical-plan.ts';
import type { ExecutionContext } from './execution-context.ts';

const NO_ROW = [] as const;

export class StoredCallOperator implements Operator {
  readonly output: readonly FieldType[];
  readonly #program: WaitingFunction;
  readonly #args: readonly CompiledExpression[];
  readonly #context: ExecutionContext;
  #isDone = false;

  constructor(
    output: readonly FieldType[],
    program: WaitingFunction,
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
    return chain(answer, (value) => {
      const store = new RowStore(this.output);
      store.appendRow([value]);
      return store.view();
    });
  }

  close(): void {
    this.#isDone = true;
  }
}
