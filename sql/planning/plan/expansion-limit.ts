/**
 * Limits how much a statement can expand during binding. BETWEEN, NULLIF and similar forms repeat an operand, and a
 * view or CTE may reference another one twice. Twenty such levels give a million nodes for every pass over the plan,
 * and those passes do not yield the event loop.
 */

import { flatMap, type Steps } from '../../../base/index.ts';
import { type Expression, sqlErrors } from '../../../engine/index.ts';
import { nestingTooDeep } from '../../../parser/index.ts';
import { childrenOf, type LogicalPlan } from './logical-plan.ts';

/** An expression may have this many nodes, plus `MAX_EXPANSION_FACTOR` for each node in the SQL text. */
const MAX_EXPRESSION_NODES = 1 << 17;
const MAX_EXPANSION_FACTOR = 64;
/** The maximum number of queries added by repeated references to views and CTEs. */
const MAX_QUERY_EXPANSIONS = 1 << 15;
/** A view counts as several queries, because it is bound at each reference. */
const VIEW_EXPANSION_WEIGHT = 8;
/** The maximum number of expression nodes that such references add. */
const MAX_REPEATED_NODES = 1 << 18;
/** Smaller expressions are cheaper to count again than to cache. */
const MIN_NODES_TO_CACHE = 32;

/**
 * Each join lists the columns of all its tables, and this limits their sum in a statement (error 1116). It allows 61 tables of
 * the most columns, or 512 tables of 64 columns.
 */
const MAX_JOINED_COLUMNS = 1 << 23;

const MAX_SMALL_NODES = 192;
/** A join or a query block costs the optimizer as much as so many expression nodes. */
const NODES_PER_JOIN = 24;

const nodeCountCache = new WeakMap<Expression, number>();

/** Counts nodes. A shared subexpression counts once per use. */
export function nodeCount(expression: Expression): number {
  if (expression.kind !== 'call') return 1;
  let count = nodeCountCache.get(expression);
  if (count !== undefined) return count;
  count = 1;
  for (const arg of expression.args) count += nodeCount(arg);
  if (count >= MIN_NODES_TO_CACHE) nodeCountCache.set(expression, count);
  return count;
}

/** Tracks the expansion of one statement. Its methods throw 1436 if it grows too large. */
export class ExpansionBudget {
  #writtenNodeCount = 0;
  #namedQueryCount = 0;
  #repeatedQueryCount = 0;
  #joinAndBlockCount = 0;
  #joinedColumnCount = 0;
  #repeatedNodeCount = 0;
  #repetitionDepth = 0;
  #boundDefinitions: Set<object> | undefined;

  get namedQueryCount(): number {
    return this.#namedQueryCount;
  }

  /** Whether so little has been bound that optimizing it needs no pauses, which would cost more than they are worth. */
  get isSmall(): boolean {
    return this.#writtenNodeCount + NODES_PER_JOIN * this.#joinAndBlockCount < MAX_SMALL_NODES;
  }

  /** Accounts for one AST node that was bound to `bound`, and returns `bound`. */
  expression(bound: Expression): Expression {
    if (nodeCount(bound) > MAX_EXPRESSION_NODES + MAX_EXPANSION_FACTOR * ++this.#writtenNodeCount)
      throw nestingTooDeep();
    if (this.#repetitionDepth > 0 && ++this.#repeatedNodeCount > MAX_REPEATED_NODES) throw nestingTooDeep();
    return bound;
  }

  /** Runs the steps that bind a view or a CTE, whose expressions count as repeated from the second time on. */
  *definition<T>(definition: object, bind: Steps<T>): Steps<T> {
    const repetitions = this.#boundDefinitions?.has(definition) === true ? 1 : 0;
    (this.#boundDefinitions ??= new Set()).add(definition);
    this.#repetitionDepth += repetitions;
    try {
      return yield* bind;
    } finally {
      this.#repetitionDepth -= repetitions;
    }
  }

  /** Accounts for a name that expands to `queries` queries. */
  name(queries: number, { isRepeated }: { readonly isRepeated: boolean }): void {
    this.#namedQueryCount += queries;
    if (isRepeated) this.#repeatedQueryCount += queries;
    if (this.#repeatedQueryCount > MAX_QUERY_EXPANSIONS) throw nestingTooDeep();
  }

  /** Accounts for a query block, which may have no expression. */
  query(): void {
    this.#joinAndBlockCount++;
  }

  /** Accounts for a join, and returns it. Throws 1116. */
  join<Bound extends { readonly plan: LogicalPlan }>(bound: Bound): Bound {
    this.#joinAndBlockCount++;
    this.#joinedColumnCount += bound.plan.columns.length;
    if (this.#joinedColumnCount > MAX_JOINED_COLUMNS) throw sqlErrors.tooManyJoinedColumns();
    return bound;
  }

  chargeView(): void {
    this.name(VIEW_EXPANSION_WEIGHT, { isRepeated: true });
  }
}

/** Each correlated subquery of a block adds a level. The optimizer's rules recurse, and overflow the stack near 1,700. */
const MAX_PLAN_HEIGHT = 1_536;

/** Throws 1436 if so many subqueries of one block would make its plan too high. */
export function checkSubqueryCount(count: number): void {
  if (count > MAX_PLAN_HEIGHT) throw nestingTooDeep();
}

/** Returns the kinds of a plan's nodes. Throws 1436 if it is too high for recursive passes. This pass does not recurse. */
export function checkedNodeKinds(plan: LogicalPlan): ReadonlySet<LogicalPlan['kind']> {
  const kinds = new Set<LogicalPlan['kind']>();
  let level: readonly LogicalPlan[] = [plan];
  for (let height = 1; level.length > 0; height++) {
    if (height > MAX_PLAN_HEIGHT) throw nestingTooDeep();
    for (const { kind } of level) kinds.add(kind);
    level = flatMap(level, childrenOf);
  }
  return kinds;
}
