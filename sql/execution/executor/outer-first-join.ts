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
  const outer = new ReadAhead(left);
  return new HashJoin(outer, new DeferredInnerInput(outer, right), options, evaluation);
}

/** Can read its first batch before it is asked for it. */
class ReadAhead extends ForwardingOperator {
  #first: Batch | null | undefined;
  #hasBegun = false;

  override open(): ValueOrPromise<void> {
    this.#first = undefined;
    this.#hasBegun = false;
    return this.input.open();
  }

  /** Returns whether there is a row. */
  begin(): ValueOrPromise<boolean> {
    if (this.#hasBegun) return this.#first !== null;
    this.#hasBegun = true;
    return chain(this.input.next(), (first) => {
      this.#first = first;
      return first !== null;
    });
  }

  override next(): ValueOrPromise<Batch | null> {
    const first = this.#first;
    this.#hasBegun = true;
    if (first !== null) this.#first = undefined;
    return first === undefined ? this.input.next() : first;
  }
}

/** Reads `source` only after the outer side has returned a row. */
class DeferredInnerInput extends ForwardingOperator {
  readonly #outer: ReadAhead;

  constructor(outer: ReadAhead, source: Operator) {
    super(source);
    this.#outer = outer;
  }

  override next(): ValueOrPromise<Batch | null> {
    return chain(this.#outer.begin(), (hasRows) => (hasRows ? this.input.next() : null));
  }
}
