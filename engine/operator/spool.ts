/**
 * Materializes rows once for several readers, as for a CTE that is referenced more than once or the inner side of a
 * repeated plan. The first reader that is opened fills the spool. Its owner closes it, not the readers.
 */

import { chain, isPromise, type ValueOrPromise } from '../../base/index.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Operator } from './operator.ts';
import { drain } from './pull.ts';
import { Deferred, SpillableRowBuffer } from './row-buffer.ts';

export class Spool {
  readonly output: readonly FieldType[];
  readonly #input: Operator;
  readonly #context: EvaluationContext;
  readonly #rows: SpillableRowBuffer;
  #filling: ValueOrPromise<void> | null = null;

  constructor(input: Operator, context: EvaluationContext) {
    this.output = input.output;
    this.#input = input;
    this.#context = context;
    this.#rows = new SpillableRowBuffer(input.output, context);
  }

  /** Returns a new reader that starts at the first row. */
  reader(): Operator {
    return new Deferred(this.output, () => chain(this.#fill(), () => this.#rows.reader()));
  }

  #fill(): ValueOrPromise<void> {
    if (this.#filling !== null) return this.#filling;
    const filled = chain(this.#input.open(), () =>
      drain(this.#input, this.#context, (batch) => this.#rows.append(batch)),
    );
    this.#filling = filled;
    if (isPromise(filled)) {
      return filled.then(() => {
        this.#filling = undefined;
      });
    }
    return filled;
  }

  close(): ValueOrPromise<void> {
    return chain(this.#rows.close(), () => this.#input.close());
  }
}
