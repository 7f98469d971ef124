/** The Filter operator, which passes on the rows for which a predicate is true, in their order. */

import type { ValueOrPromise } from '../../base/index.ts';
import type { CompiledPredicate } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch } from '../vector/batch.ts';
import { selectRows } from '../vector/row-store.ts';
import type { Operator } from './operator.ts';
import { pullNextBatch } from './pull.ts';

export class Filter implements Operator {
  readonly output: readonly FieldType[];
  readonly #input: Operator;
  readonly #context: EvaluationContext;
  readonly #filterBatch: (batch: Batch | null) => Batch | null | undefined;

  constructor(input: Operator, predicate: CompiledPredicate, context: EvaluationContext) {
    this.output = input.output;
    this.#input = input;
    this.#context = context;
    this.#filterBatch = (batch) => batch && selectRows(batch, predicate.select(batch, context));
  }

  open(): ValueOrPromise<void> {
    return this.#input.open();
  }

  next(): ValueOrPromise<Batch | null> {
    return pullNextBatch(this.#input, this.#context, this.#filterBatch);
  }

  close(): ValueOrPromise<void> {
    return this.#input.close();
  }
}
