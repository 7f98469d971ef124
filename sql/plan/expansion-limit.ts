/**
 * How much larger than its text a statement becomes. BETWEEN, NULLIF and their like name an operand twice, a view or a common
 * table expression may name another one twice: twenty of them in each other are a million, for everybody who walks the plan, and
 * planning gives way to nobody.
 */

import type { Expression } from '../../engine/index.ts';
import { nestingTooDeep } from '../../parser/index.ts';
import { childrenOf, type LogicalPlan } from './logical-plan.ts';

/** Nodes that an expression may have in any case, and for each one that the statement spells out. */
const MAX_NODES = 1 << 17;
const NODES_PER_WRITTEN = 64;
/** Queries that are there once more because a name stands for them. */
const MAX_REPEATED_QUERIES = 1 << 15;
/** A view is also parsed and bound each time. */
const QUERIES_PER_VIEW = 8;
/** Smaller expressions are counted faster than they are remembered. */
const REMEMBERED_NODES = 32;

const counted = new WeakMap<Expression, number>();

/** A part that stands in several places counts for each. */
export function nodeCount(expression: Expression): number {
  if (expression.kind !== 'call') return 1;
  let count = counted.get(expression);
  if (count !== undefined) return count;
  count = 1;
  for (const arg of expression.args) count += nodeCount(arg);
  if (count >= REMEMBERED_NODES) counted.set(expression, count);
  return count;
}

/** Of one statement. Its methods throw 1436 where it grows too much. */
export class Expansion {
  #written = 0;
  #namedQueries = 0;
  #repeatedQueries = 0;

  get namedQueries(): number {
    return this.#namedQueries;
  }

  /** A node of the text has become `bound`, which is answered. */
  expression(bound: Expression): Expression {
    if (nodeCount(bound) > MAX_NODES + NODES_PER_WRITTEN * ++this.#written) throw nestingTooDeep();
    return bound;
  }

  /** A name stands for so many queries. */
  name(queries: number, { isRepeated }: { readonly isRepeated: boolean }): void {
    this.#namedQueries += queries;
    if (isRepeated) this.#repeatedQueries += queries;
    if (this.#repeatedQueries > MAX_REPEATED_QUERIES) throw nestingTooDeep();
  }

  view(): void {
    this.name(QUERIES_PER_VIEW, { isRepeated: true });
  }
}

/** Each correlated subquery of a block adds a level. The optimizer's rules recurse, and overflow the stack near 1,700. */
const MAX_PLAN_HEIGHT = 1_536;

/** Throws 1436 for a plan that is too high for recursive passes. The check itself does not recurse. */
export function checkPlanHeight(plan: LogicalPlan): void {
  let level: readonly LogicalPlan[] = [plan];
  for (let height = 1; level.length > 0; height++) {
    if (height > MAX_PLAN_HEIGHT) throw nestingTooDeep();
    level = level.flatMap(childrenOf);
  }
}
