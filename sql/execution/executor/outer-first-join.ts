/**
 * A hash join reads its right side first, whereas MySQL's nested loops read the outer table first. Applications rely on
 * that order when they lock a parent row together with its children, so a statement that locks rows keeps it.
 */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { type Batch, ForwardingOperator, HashJoin, type JoinOptions, type Operator } from '../../../engine/index.ts';
import { BufferedInput } from './buffered-input.ts';
import type { ExecutionContext } from './execution-context.ts';

/** `isLeftOuter` tells that a nested-loop join would begin with the left side. */
export function hashJoin(
  left: Operator,
  right: Operator,
  options: JoinOptions,
  { locks, evaluation }: ExecutionContext,
  isLeftOuter: boolean,
): Operator {
  if (locks === undefined || !isLeftOuter) return new HashJoin(left, right, options, evaluation);
  const outer = new BufferedInput(left, 0);
  return new HashJoin(outer, new DeferredInnerInput(outer, right), options, evaluation);
}

/** Reads `source` only after the outer side has returned a row. */
class DeferredInnerInput extends ForwardingOperator {
  readonly #outer: BufferedInput;

  constructor(outer: BufferedInput, source: Operator) {
    super(source);
    this.#outer = outer;
  }

  override next(): ValueOrPromise<Batch | null> {
    return chain(this.#outer.readAhead(), (allBatches) => (allBatches === undefined ? this.input.next() : null));
  }
}
