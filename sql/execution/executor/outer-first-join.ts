/**
 * A hash join reads its right side first, whereas MySQL's nested loops read the outer table first. Applications rely on
 * that order when they lock a parent row together with its children, so a statement that locks rows keeps it.
 */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { type Batch, HashJoin, type JoinOptions, type Operator } from '../../../engine/index.ts';
import type { ExecutionContext } from './execution-context.ts';
import { ForwardingOperator } from './forwarding-operator.ts';

/** `isLeftOuter` tells that a nested-loop join would begin with the left side. */
export function hashJoin(
  left: Operator,
  right: Operator,
  options: JoinOptions,
  { locks, evaluation }: ExecutionContext,
  isLeftOuter: boolean,
): Operator {
  if (locks === undefined || !isLeftOuter) return new HashJoin(left, right, options, evaluation);
  const outer = new PeekableInput(left);
  return new HashJoin(outer, new DeferredInnerInput(outer, right), options, evaluation);
}

/** Can read its first batch before it is asked for it. */
class PeekableInput extends ForwardingOperator {
  #firstBatch: Batch | null | undefined;
  #hasReadFirstBatch = false;

  override open(): ValueOrPromise<void> {
    this.#firstBatch = undefined;
    this.#hasReadFirstBatch = false;
    return this.input.open();
  }

  /** Returns whether there is a row. */
  begin(): ValueOrPromise<boolean> {
    if (this.#hasReadFirstBatch) return this.#firstBatch !== null;
    this.#hasReadFirstBatch = true;
    return chain(this.input.next(), (first) => {
      this.#firstBatch = first;
      return first !== null;
    });
  }

  override next(): ValueOrPromise<Batch | null> {
    const first = this.#firstBatch;
    this.#hasReadFirstBatch = true;
    if (first !== null) this.#firstBatch = undefined;
    return first === undefined ? this.input.next() : first;
  }
}

/** Reads `source` only after the outer side has returned a row. */
class DeferredInnerInput extends ForwardingOperator {
  readonly #outer: PeekableInput;

  constructor(outer: PeekableInput, source: Operator) {
    super(source);
    this.#outer = outer;
  }

  override next(): ValueOrPromise<Batch | null> {
    return chain(this.#outer.begin(), (hasRows) => (hasRows ? this.input.next() : null));
  }
}
