/** Compiles bound expressions and predicates into closures. This is done once per plan, not for each execution. */

import { assertNever, defined } from '../../base/index.ts';
import type { Datum } from '../types/datum.ts';
import type { Batch, Vector } from '../vector/batch.ts';
import {
  type CompiledNode,
  columnNode,
  constantNode,
  fallibleParameterNode,
  NO_ROW,
  parameterNode,
  type RowFunction,
} from './compiled-node.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import type { CallExpression, Expression } from './expression.ts';
import { compileOrAsHashLookup } from './keyed-or.ts';
import { withLengthReports } from './long-calls.ts';
import { compileLongInList } from './long-in.ts';
import { compileOrAsIntervalSearch } from './ranged-or.ts';
import { findFunction, functionTraits } from './registry.ts';
import { compileRowSet } from './row-set.ts';
import { asTruthValue, truthOf } from './truth.ts';
import { withCopiedSubstring, withMemoryCheck } from './working-memory.ts';

export interface CompiledExpression extends Omit<CompiledNode, 'row' | 'values'> {
  /** Evaluates a batch. The result may be a column of the batch itself, so the caller must not modify it. */
  evaluate(batch: Batch, context: EvaluationContext): Vector;
  /** Evaluates a single row, for point lookups and constants. */
  readonly evaluateRow: RowFunction;
}

/** Row numbers, ascending. */
export type Selection = readonly number[];

export interface CompiledPredicate {
  /** The input columns that the predicate reads. */
  readonly columns: readonly number[];
  /** True when rows must be evaluated one by one, in order. */
  readonly sequential: boolean;
  /** Returns the rows for which the predicate is true, that is, neither false nor NULL. */
  select(batch: Batch, context: EvaluationContext): Selection;
  test(row: readonly Datum[], context: EvaluationContext): boolean;
}

function compileNode(expression: Expression): CompiledNode {
  switch (expression.kind) {
    case 'column':
      return columnNode(expression.type, expression.index);
    case 'constant': {
      const { type, value } = expression;
      return constantNode(type, () => value);
    }
    case 'parameter':
      return (expression.mayFail === true ? fallibleParameterNode : parameterNode)(expression.type, expression.index);
    case 'call': {
      if (expression.name === 'row in') return compileRowSet(expression, compileNode);
      const compileLong =
        expression.name === 'or' ? compileLongOr : expression.name === 'in' ? compileLongInList : undefined;
      const long = compileLong?.(expression, compileNode);
      if (long !== undefined) return long;
      const definition = defined(findFunction(expression.name), `function ${expression.name} is not registered`);
      const args = expression.args.map((arg, i) =>
        withLengthReports(expression, withMemoryCheck(expression.name, i, compileNode(arg))),
      );
      return withCopiedSubstring(expression, definition.compile(expression, args));
    }
    default:
      return assertNever(expression);
  }
}

/** Returns whether the result depends only on the inputs, so that it is the same in every session and at any time. */
export function isPure(expression: Expression): boolean {
  if (expression.kind !== 'call') return true;
  return functionTraits(expression.name).volatility === 'immutable' && expression.args.every(isPure);
}

export function compileExpression(expression: Expression): CompiledExpression {
  const node = compileNode(expression);
  const { type } = node;
  return {
    type,
    constant: node.constant,
    sequential: node.sequential,
    quiet: node.quiet,
    columns: node.columns,
    plainColumn: node.plainColumn,
    evaluate: (batch, context) => ({ kind: 'plain', type, values: node.values(batch, context) }),
    evaluateRow: node.row,
  };
}

export function compilePredicate(expression: Expression): CompiledPredicate {
  const node = compileNode(asTruthValue(expression));
  const truth = truthOf(node.type);
  return {
    columns: node.columns,
    sequential: node.sequential,
    select: (batch, context) => {
      if (node.constant) return truth(node.row(NO_ROW, context)) === 1 ? allRows(batch.length) : [];
      return selectTrue(node.values(batch, context), truth);
    },
    test: (row, context) => truth(node.row(row, context)) === 1,
  };
}

export function allRows(length: number): number[] {
  const selection = new Array<number>(length);
  for (let i = 0; i < length; i++) selection[i] = i;
  return selection;
}

function selectTrue(values: readonly Datum[], truth: (value: Datum) => number | null): number[] {
  const selection: number[] = [];
  for (let i = 0; i < values.length; i++) {
    const value = values[i]!;
    if (value === 1 || (value !== 0 && value !== null && truth(value) === 1)) selection.push(i);
  }
  return selection;
}

export interface SortItem {
  readonly expression: CompiledExpression;
  readonly descending: boolean;
}

function compileLongOr(or: CallExpression): CompiledNode | undefined {
  return compileOrAsIntervalSearch(or, compileNode) ?? compileOrAsHashLookup(or, compileNode);
}
