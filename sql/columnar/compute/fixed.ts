/** Properties of expressions that decide when a loop may evaluate them. */

import {
  type CallExpression,
  compileExpression,
  type EvaluationContext,
  type Expression,
  evaluateIfWarningFree,
} from '../../../engine/index.ts';
import { isExecutionConstant, rewrite } from '../../planning/plan/expressions.ts';
import { INFALLIBLE_FUNCTIONS } from '../../planning/plan/speculation.ts';
import { membersReadBy } from './json/read-members.ts';

/** Returns whether the expression can neither warn nor fail for any row. Constant parts are evaluated to find out. */
export function raisesNoWarnings(expression: Expression, evaluation: EvaluationContext): boolean {
  if (compileExpression(expression).quiet) return true;
  let mayWarn = false;
  // The parts that are decided here are replaced, and the row engine judges the rest.
  const rest = rewrite(expression, (node): Expression | undefined => {
    if (node.kind === 'constant') return node;
    if (isExecutionConstant(node)) {
      const value = evaluateIfWarningFree(node, evaluation);
      mayWarn ||= value === undefined;
      return { kind: 'constant', value: value ?? null, type: node.type };
    }
    if (node.kind !== 'call' || !isWarningFreeCall(node, evaluation)) return undefined;
    mayWarn ||= !node.args.every((arg) => raisesNoWarnings(arg, evaluation));
    return { kind: 'column', index: 0, name: node.name, type: node.type };
  });
  return !mayWarn && compileExpression(rest).quiet;
}

function isWarningFreeCall(call: CallExpression, evaluation: EvaluationContext): boolean {
  const { name, args, type } = call;
  const [first, second] = args;
  if (name === 'like') return args.length === 2 && isExecutionConstant(second!);
  if (name === 'json_extract') return first?.type.class === 'json' && membersReadBy(call, evaluation) !== undefined;
  if (name === 'date') return first?.kind === 'column' && first.type.name === 'timestamp';
  if (name === 'cast') return first?.type.class === 'datetime' && (type.class === 'datetime' || type.class === 'time');
  return INFALLIBLE_FUNCTIONS.has(name);
}
