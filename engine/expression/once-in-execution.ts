/**
 * Caches a value that is derived from row-independent expressions, such as the hash set of an IN list, for one
 * execution.
 */

import type { EvaluationContext } from './evaluation-context.ts';
import type { Expression } from './expression.ts';

/** The value is recomputed whenever a parameter in `fixed` changes, as the parameters of a correlated subquery do. */
export function memoizePerExecution<T>(
  fixed: readonly Expression[],
  make: (context: EvaluationContext) => T,
): (context: EvaluationContext) => T {
  const slots: number[] = [];
  collectMutableParameterSlots(fixed, slots);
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

/** Collects the parameters that can change during an execution. The client's placeholders cannot. */
function collectMutableParameterSlots(expressions: readonly Expression[], slots: number[]): void {
  for (const expression of expressions) {
    if (expression.kind === 'call') collectMutableParameterSlots(expression.args, slots);
    else if (expression.kind === 'parameter' && expression.origin !== 'marker' && expression.origin !== 'variable')
      slots.push(expression.index);
  }
}
