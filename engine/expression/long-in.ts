/** Compiles IN with a long list that is the same for all rows into a hash set, which is built once per execution. */

import { type CompiledNode, nodeFromRowFunction } from './compiled-node.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import type { CallExpression } from './expression.ts';
import { type Compile, compileRuntimeConstants, isSameForAllRows } from './fixed-values.ts';
import { buildMembershipTest, type Membership } from './functions/in-list.ts';
import { memoizePerExecution } from './once-in-execution.ts';

const LONG_IN_LIST_ITEMS = 64;

/** Returns undefined if the list is short or depends on the row. */
export function compileLongInList(node: CallExpression, compile: Compile): CompiledNode | undefined {
  const items = node.args.slice(1);
  if (items.length < LONG_IN_LIST_ITEMS || !items.every(isSameForAllRows)) return undefined;
  const value = compile(node.args[0]!);
  const list = compileRuntimeConstants(items, compile);
  const make = (context: EvaluationContext): Membership => buildMembershipTest(node, list.valuesIn(context));
  let ofConstants: Membership | undefined;
  const testIn = items.every(({ kind }) => kind === 'constant')
    ? (context: EvaluationContext) => (ofConstants ??= make(context))
    : memoizePerExecution(items, make);
  const traits = { type: node.type, pure: true, quiet: list.quiet };
  const compiled = nodeFromRowFunction(traits, [value], (row, context) => testIn(context)(value.row(row, context)));
  if (compiled.constant) return compiled;
  return { ...compiled, values: (batch, context) => value.values(batch, context).map(testIn(context)) };
}
