/** What is made of expressions that are the same for all rows, such as a set of their values, is made once. */

import type { EvaluationContext } from './evaluation-context.ts';
import type { Expression } from './expression.ts';

/** And again whenever a parameter of `fixed` has changed, as those do that stand for the row of an outer query. */
export function onceInExecution<T>(
  fixed: readonly Expression[],
  make: (context: EvaluationContext) => T,
): (context: EvaluationContext) => T {
  const slots: number[] = [];
  addChanging(fixed, slots);
  const all = new WeakMap<EvaluationContext, { readonly given: readonly unknown[]; readonly made: T }>();
  return (context) => {
    const { parameters } = context;
    const known = all.get(context);
    if (known?.given.every((given, i) => given === parameters[slots[i]!]) === true) return known.made;
    const made = make(context);
    all.set(context, { given: slots.map((slot) => parameters[slot]), made });
    return made;
  };
}

/** What the client has given for markers stays as it is. */
function addChanging(expressions: readonly Expression[], slots: number[]): void {
  for (const expression of expressions) {
    if (expression.kind === 'call') addChanging(expression.args, slots);
    else if (expression.kind === 'parameter' && expression.origin !== 'marker') slots.push(expression.index);
  }
}
