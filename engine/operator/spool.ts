/**
 * Materializes rows once for several readers, as for a CTE that is referenced more than once or the inner side of a
 * repeated plan. The first reader that is opened fills the spool. Its owner closes it, not the readers.
 */

import { chain, isPromise, type ValueOrPromise } from '../../base/index.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Operator } from './operator.ts';
import { drainBatches } from './pull.ts';
import { LazyOperator, SpillableRowBuffer } from './row-buffer.ts';

export class Spool {
  readonly output: readonly FieldType[];
  readonly #input: Operator;
  readonly #context: EvaluationContext;
  readonly #rows: SpillableRowBuffer;
  #pendingMaterialization: ValueOrPromise<void> | null = null;

  constructor(input: Operator, context: EvaluationContext) {
    this.output = input.output;
    this.#input = input;
    this.#context = context;
    this.#rows = new SpillableRowBuffer(input.output, context);
  }

  /** Returns a new reader that starts at the first row. */
  reader(): Operator {
    return new LazyOperator(this.output, () => chain(this.#materializeInput(), () => this.#rows.reader()));
  }

  #materializeInput(): ValueOrPromise<void> {
    if (this.#pendingMaterialization !== null) return this.#pendingMaterialization;
    const filled = chain(this.#input.open(), () =>
      drainBatches(this.#input, this.#context, (batch) => this.#rows.append(batch)),
    );
    this.#pendingMaterialization = filled;
    if (isPromise(filled)) {
      return filled.then(() => {
        this.#pendingMaterialization = undefined;
      });
    }
    return filled;
  }

  close(): ValueOrPromise<void> {
    return chain(this.#rows.close(), () => this.#input.close());
  }
}
