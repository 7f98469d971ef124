/** The Sort operator, a stable sort that spills to disk when memory is short (`sorted-rows.ts`). */

import { chain, type ValueOrPromise } from '../../base/index.ts';
import type { SortItem } from '../expression/compile.ts';
import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Batch } from '../vector/batch.ts';
import { ForwardingOperator } from './forwarding-operator.ts';
import type { Operator } from './operator.ts';
import { drainBatches } from './pull.ts';
import { SortedRows, SortKeyAppender } from './sorted-rows.ts';

export class Sort extends ForwardingOperator {
  readonly #items: readonly SortItem[];
  readonly #context: EvaluationContext;
  #rows: SortedRows | undefined;

  constructor(input: Operator, items: readonly SortItem[], context: EvaluationContext) {
    super(input);
    this.#items = items;
    this.#context = context;
  }

  override open(): ValueOrPromise<void> {
    return chain(this.#rows?.close(), () => {
      this.#rows = undefined;
      return this.input.open();
    });
  }

  override next(): ValueOrPromise<Batch | null> {
    if (this.#rows !== undefined) return this.#rows.next();
    const keyed = new SortKeyAppender(this.output, this.#items, this.#context);
    const rows = new SortedRows(this.output, keyed, this.#context);
    this.#rows = rows;
    const collected = drainBatches(this.input, this.#context, (batch) => rows.add(keyed.with(batch)));
    return chain(collected, () => rows.next());
  }

  override close(): ValueOrPromise<void> {
    return chain(this.#rows?.close(), () => {
      this.#rows = undefined;
      return this.input.close();
    });
  }
}
