/** Counts the calls of the row engine from generated loops for EXPLAIN ANALYZE, and explains why they were needed. */

import { type EvaluationContext, type Expression, printExpression } from '../../../../engine/index.ts';
import type { OperatorStatistics } from '../../../execution/executor/instrumented-operator.ts';
import { COMPARISON_TRUTH_TABLE } from '../text/entry-test.ts';
import type { TermContext } from './term-code.ts';

/** For each profiled execution, the statistics of the operator that each expression belongs to. */
const statisticsByExecution = new WeakMap<EvaluationContext, Map<Expression, OperatorStatistics>>();

const MAX_PRINTED_LENGTH = 100;

/** When the row engine is called. */
export type InterpreterCallFrequency = 'row by row' | 'per distinct input' | 'for special values';

export function profileExpressions(
  evaluation: EvaluationContext,
  expressions: readonly Expression[],
  statistics: OperatorStatistics,
): void {
  const operators = statisticsByExecution.get(evaluation) ?? new Map<Expression, OperatorStatistics>();
  statisticsByExecution.set(evaluation, operators);
  for (const expression of expressions) {
    operators.set(expression, statistics);
    if (expression.kind === 'call') profileExpressions(evaluation, expression.args, statistics);
  }
}

/** Returns a function that counts one call, or undefined if the execution is not profiled. */
export function callCounter(
  context: TermContext,
  expression: Expression,
  frequency: InterpreterCallFrequency,
): (() => void) | undefined {
  const statistics = statisticsByExecution.get(context.evaluation)?.get(expression);
  if (statistics === undefined) return undefined;
  const printed = printExpression(expression);
  const shown = printed.length > MAX_PRINTED_LENGTH ? `${printed.slice(0, MAX_PRINTED_LENGTH)}...` : printed;
  // A comparison on a small dictionary has a kernel, but a table of its results is faster.
  const hasKernel = frequency === 'for special values' || (frequency !== 'row by row' && isPlainComparison(expression));
  const reason = hasKernel ? '' : `, no kernel for ${describeUncompilableCall(context, expression)}`;
  const description = `${shown} ${frequency}${reason}`;
  return () => {
    statistics.interpreted ??= new Map();
    statistics.interpreted.set(description, (statistics.interpreted.get(description) ?? 0) + 1);
  };
}

function isPlainComparison(expression: Expression): boolean {
  if (expression.kind !== 'call' || !(expression.name in COMPARISON_TRUTH_TABLE || expression.name === 'like'))
    return false;
  return expression.args.every(({ kind }) => kind !== 'call');
}

/** Names the innermost call that cannot be compiled, with the types of its arguments. */
function describeUncompilableCall(context: TermContext, expression: Expression): string {
  if (expression.kind !== 'call') return expression.type.name;
  const { effects } = context;
  const inner = expression.args.find((arg) => arg.kind === 'call' && context.tryTerm(arg) === undefined);
  context.effects = effects;
  if (inner !== undefined) return describeUncompilableCall(context, inner);
  const types = [...new Set(expression.args.map(({ type }) => type.name))].join(', ');
  return expression.name.startsWith('cast')
    ? `cast(${types} as ${expression.type.name})`
    : `${expression.name}(${types})`;
}
