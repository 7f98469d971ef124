/**
 * Decides which expressions can be pushed down to the coprocessor: all their parts must have a tipb form with exactly
 * the same meaning.
 */

import type { AggregateDescriptor, CallExpression, Expression } from '../../engine/index.ts';
import type { DagRequest } from './dag.ts';
import type { CoprocessorRequest, TikvDag } from './request.ts';
import { signatureOf } from './signatures.ts';

/** What the stores of a storage evaluate with exactly the results of the gateway. */
export interface CoprocessorAbilities {
  /** Returns whether the expression can be part of a DAG. */
  evaluates(expression: Expression): boolean;
  /** Returns whether an expression that the stores evaluate can be a condition of a selection. */
  filters(condition: Expression): boolean;
  /** Returns whether the stores run a DAG whose expressions have passed the checks above. */
  runs(dag: DagRequest): boolean;
  /** Returns whether the stores run the table scan over many single keys, for an index lookup. */
  looksUp(dag: DagRequest): boolean;
}

/** TiKV's abilities. The transport supplies them, because they need its protobuf code, which the library must not load. */
export interface TikvDialect extends CoprocessorAbilities {
  /** Returns undefined if TiKV might not evaluate the DAG as Shoal does with these values. */
  translate(dag: DagRequest, execution: Pick<CoprocessorRequest, 'parameters' | 'settings'>): TikvDag | undefined;
}

export const SHOAL_ABILITIES: CoprocessorAbilities = {
  evaluates: isPushable,
  filters: () => true,
  runs: () => true,
  looksUp: () => true,
};

const PARTIAL_AGGREGATES: ReadonlySet<string> = new Set([
  'count',
  'sum',
  'min',
  'max',
  'any_value',
  'bit_and',
  'bit_or',
  'bit_xor',
]);

export function isPushable(expression: Expression): boolean {
  // A store knows a collation only by its id, which stands for the ordering used by stored columns.
  if (expression.type.collation.root !== undefined) return false;
  // To a store, a vector is a binary string, which has another order.
  if (expression.type.vector !== undefined) return false;
  switch (expression.kind) {
    case 'column':
      return true;
    case 'parameter':
      return expression.type.class !== 'json' && expression.mayFail !== true;
    case 'constant':
      return expression.type.class !== 'json' && expression.isHexLiteral !== true;
    case 'call': {
      if (expression.type.class === 'json' || signatureOf(expression) === undefined) return false;
      return expression.args.every(isPushable) && (expression.name !== 'like' || hasPushableLikeEscape(expression));
    }
  }
}

/** LIKE's escape is one character; without one it is the backslash. */
function hasPushableLikeEscape({ args }: CallExpression): boolean {
  const mark = args[2];
  if (mark === undefined) return true;
  return mark.kind === 'constant' && typeof mark.value === 'string' && mark.value.length === 1;
}

/**
 * Returns whether the partial aggregation can run on a store. Sums of doubles cannot, because they depend on the order
 * of addition and so on page and region boundaries.
 */
export function isPushableAggregate({ name, args, distinct, type }: AggregateDescriptor): boolean {
  if (distinct || !PARTIAL_AGGREGATES.has(name) || type.class === 'json') return false;
  if (name === 'sum' && type.class === 'real') return false;
  if (name === 'count' && args.length > 1) return false;
  return args.every(isPushable);
}
