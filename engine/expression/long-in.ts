/** Compiles IN with a long list that is the same for all rows into a hash set, which is built once per execution. */

import { type CompiledNode, liftRows } from './compiled-node.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import type { CallExpression } from './expression.ts';
import { type Compile, compileFixed, isSameForAllRows } from './fixed-values.ts';
import { type Membership, membership } from './functions/in-list.ts';
import { onceInExecution } from './once-in-execution.ts';

const MANY_ITEMS = 64;

/** Returns undefined if the list is short or depends on the row. */
export function compileLongIn(node: CallExpression, compile: Compile): CompiledNode | undefined {
  const items = node.args.slice(1);
  if (items.length < MANY_ITEMS || !items.every(isSameForAllRows)) return undefined;
  const value = compile(node.args[0]!);
  const list = compileFixed(items, compile);
  const make = (context: EvaluationContext): Membership => membership(node, list.valuesIn(context));
  let ofConstants: Membership | undefined;
  const testIn = items.every(({ kind }) => kind === 'constant')
    ? (context: EvaluationContext) => (ofConstants ??= make(context))
    : onceInExecution(items, make);
  const traits = { type: node.type, pure: true, quiet: list.quiet };
  const compiled = liftRows(traits, [value], (row, context) => testIn(context)(value.row(row, context)));
  if (compiled.constant) return compiled;
  return { ...compiled, values: (batch, context) => value.values(batch, context).map(testIn(context)) };
}
