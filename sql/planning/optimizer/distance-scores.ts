/**
 * Recognizes scores that are strictly monotone functions of a distance, such as `1 - d / 2` or `1 / (1 + d)`. Their
 * constants are usually parameters of a cached plan, so the direction is expressed as conditions for each execution.
 */

import { type Expression, fieldTypes } from '../../../engine/index.ts';
import { isExecutionConstant, isNotNull, rewrite, sameExpression } from '../plan/expressions.ts';
import type { OptimizerContext } from './optimizer-context.ts';

type Calls = Pick<OptimizerContext, 'call'>;

const ZERO: Expression = { kind: 'constant', value: 0, type: fieldTypes.double() };
/** This bounds the size of the conditions, which repeat parts of the score. */
const MAX_SCORE_DEPTH = 8;

export interface Score {
  /** The innermost operand. The analysis assumes that it is never negative. */
  readonly distance: Expression;
  /** The score falls with the distance, provided that the product of `factors` is positive. */
  readonly isReversed: boolean;
  readonly factors: readonly Expression[];
  /** The score is monotone only if these are true. */
  readonly conditions: readonly Expression[];
}

export function scoreOf(expression: Expression, calls: Calls, depth = 0): Score {
  const itself = { distance: expression, isReversed: false, factors: [], conditions: [] };
  if (expression.kind !== 'call' || expression.type.class !== 'real' || depth > MAX_SCORE_DEPTH) return itself;
  const { name, args } = expression;
  const [operand, ...others] = args.filter((arg) => !isExecutionConstant(arg));
  if (operand?.type.class !== 'real' || others.length > 0) return itself;
  const constants = args.filter((arg) => arg !== operand);
  const isFirst = operand === args[0];
  const inner = scoreOf(operand, calls, depth + 1);
  const extend = (
    reverses: boolean,
    factors: readonly Expression[],
    conditions: readonly Expression[] | undefined,
  ): Score =>
    conditions === undefined
      ? itself
      : {
          distance: inner.distance,
          isReversed: inner.isReversed !== reverses,
          factors: [...inner.factors, ...factors],
          conditions: [...new Set([...inner.conditions, ...conditions])],
        };
  /** Returns the conditions under which the operand rises from a value that compares so with zero. */
  const staysPositive = (operator: '>' | '>='): Expression[] | undefined => {
    const rises = directionConditions(inner, false, calls);
    const least = rewrite(operand, (node) => (sameExpression(node, inner.distance) ? ZERO : undefined));
    return rises && [...rises, calls.call(operator, [least, ZERO])];
  };
  switch (name) {
    case '+':
    case '-':
      return extend(name === '-' && !isFirst, [], constants.map(isNotNull));
    case 'unary -':
    case 'exp':
      return extend(name === 'unary -', [], []);
    case '*':
      return extend(false, constants, []);
    case '/':
      return extend(!isFirst, constants, isFirst ? [] : staysPositive('>'));
    case 'sqrt':
    case 'pow':
    case 'power':
      return isFirst ? extend(false, constants, staysPositive('>=')) : itself;
    default:
      return itself;
  }
}

/** Returns the conditions under which the score rises or falls with the distance, or undefined if it never does. */
export function directionConditions(score: Score, falls: boolean, calls: Calls): readonly Expression[] | undefined {
  const { isReversed, factors, conditions } = score;
  if (factors.length === 0) return isReversed === falls ? conditions : undefined;
  const sign = factors.map((factor) => calls.call('sign', [factor])).reduce((a, b) => calls.call('*', [a, b]));
  return [...conditions, calls.call(isReversed === falls ? '>' : '<', [sign, ZERO])];
}
