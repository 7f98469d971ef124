/** The Filter operator, which passes on the rows for which a predicate is true, in their order. */

import type { ValueOrPromise } from '../../base/index.ts';
import type { CompiledPredicate } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Batch } from '../vector/batch.ts';
import { selectRows } from '../vector/row-store.ts';
import { ForwardingOperator } from './forwarding-operator.ts';
import type { Operator } from './operator.ts';
import { pullNextBatch } from './pull.ts';

export class Filter extends ForwardingOperator {
  readonly #context: EvaluationContext;
  readonly #filterBatch: (batch: Batch | null) => Batch | null | undefined;

  constructor(input: Operator, predicate: CompiledPredicate, context: EvaluationContext) {
    super(input);
    this.#context = context;
    this.#filterBatch = (batch) => batch && selectRows(batch, predicate.select(batch, context));
  }

  override next(): ValueOrPromise<Batch | null> {
    return pullNextBatch(this.input, this.#context, this.#filterBatch);
  }
}
