/**
 * Cheap compilation of long lists of operands that are the same for all rows, such as an IN list with thousands of
 * values.
 */

import type { Datum } from '../types/datum.ts';
import { type CompiledNode, NO_ROW } from './compiled-node.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import type { Expression } from './expression.ts';
import { functionTraits } from './registry.ts';

export type Compile = (expression: Expression) => CompiledNode;

export function isSameForAllRows(value: Expression): boolean {
  // The error of a failed subquery must be raised only for the rows that reach it.
  if (value.kind === 'parameter') return value.mayFail !== true;
  if (value.kind !== 'call') return value.kind !== 'column';
  return functionTraits(value.name).volatility === 'immutable' && value.args.every(isSameForAllRows);
}

export interface CompiledRuntimeConstants {
  /** Whether none of the values can warn or throw. */
  readonly quiet: boolean;
  readonly valuesIn: (context: EvaluationContext) => Datum[];
}

/** Constants and parameters are read directly, because creating a closure for each would dominate the cost. */
export function compileRuntimeConstants(values: readonly Expression[], compile: Compile): CompiledRuntimeConstants {
  const compiled = values.map((value) => (value.kind === 'call' ? compile(value) : undefined));
  return {
    quiet: compiled.every((node) => node?.quiet !== false),
    valuesIn: (context) =>
      values.map((value, i) => {
        if (value.kind === 'constant') return value.value;
        return value.kind === 'parameter'
          ? (context.parameters[value.index] as Datum)
          : compiled[i]!.row(NO_ROW, context);
      }),
  };
}
