/**
 * Extracts single-column predicates from the conditions of a columnar scan, so that rows can be filtered before the
 * query's compiled code sees them. Extraction stops at the first condition that may raise a warning, because that
 * condition must be evaluated for every row.
 */

import {
  type ColumnInfo,
  compileExpression,
  type Datum,
  type EvaluationContext,
  type Expression,
} from '../../../engine/index.ts';
import { conjuncts, isExecutionConstant, isVolatile } from '../../planning/plan/expressions.ts';
import type { PhysicalScan } from '../../planning/plan/physical-plan.ts';
import { raisesNoWarnings } from './fixed.ts';
import { comparableNumber, type OrderedForm, storedFormOf } from './form.ts';

/** One end of a range. NaN stands for NULL and matches nothing. */
export interface Bound {
  readonly number: number;
  readonly isIncluded: boolean;
}

export type ColumnPredicate = { readonly column: ColumnInfo } & (
  | { readonly kind: 'range'; readonly low: Bound; readonly high: Bound }
  | { readonly kind: 'members'; readonly members: readonly number[] }
  | { readonly kind: 'other than'; readonly number: number }
  /** A predicate on a string column. It is also called for NULL. */
  | { readonly kind: 'text'; passes(text: Datum): boolean }
);

type Call = Extract<Expression, { kind: 'call' }>;

const MIRRORED: Readonly<Record<string, string>> = { '=': '=', '<>': '<>', '<': '>', '<=': '>=', '>': '<', '>=': '<=' };
const NO_LOW: Bound = { number: Number.NEGATIVE_INFINITY, isIncluded: true };
const NO_HIGH: Bound = { number: Number.POSITIVE_INFINITY, isIncluded: true };
const NO_ROW: readonly Datum[] = [];

/** Returns the predicates in `conditions`, which refer to the scan's columns and must be given in evaluation order. */
export function columnPredicatesOf(
  plan: PhysicalScan,
  conditions: readonly Expression[],
  evaluation: EvaluationContext,
): readonly ColumnPredicate[] {
  const predicates: ColumnPredicate[] = [];
  for (const condition of conditions.flatMap(conjuncts)) {
    if (!raisesNoWarnings(condition, evaluation)) break;
    const predicate = condition.kind === 'call' ? predicateOf(condition, plan, evaluation) : undefined;
    if (predicate !== undefined) predicates.push(predicate);
  }
  return predicates;
}

/** Returns undefined for the hidden row id. */
export function columnAt({ table, offsets }: PhysicalScan, index: number): ColumnInfo | undefined {
  return table.columns[offsets[index]!];
}

function predicateOf(call: Call, plan: PhysicalScan, evaluation: EvaluationContext): ColumnPredicate | undefined {
  const { columns, evaluateRow } = compileExpression(call);
  const [index] = columns;
  const column = index === undefined || columns.length > 1 ? undefined : columnAt(plan, index);
  if (index === undefined || column === undefined) return undefined;
  const form = storedFormOf(column.type, evaluation.timeZone);
  if (form !== undefined) return numericPredicateOf(call, column, form, evaluation);
  if (column.type.class !== 'string' || isVolatile(call)) return undefined;
  const row = new Array<Datum>(index + 1).fill(null);
  const passes = (text: Datum): boolean => {
    row[index] = text;
    const truth = evaluateRow(row, evaluation);
    return truth !== null && truth !== 0;
  };
  return { column, kind: 'text', passes };
}

function numericPredicateOf(
  { name, args }: Call,
  column: ColumnInfo,
  form: OrderedForm,
  evaluation: EvaluationContext,
): ColumnPredicate | undefined {
  const [first, second] = args;
  if (first === undefined || second === undefined) return undefined;
  const numberOf = (fixed: Expression): number | undefined =>
    comparableNumber(form, compileExpression(fixed).evaluateRow(NO_ROW, evaluation));
  if (name === 'in') {
    const items = args.slice(1);
    const isPlain = first.kind === 'column' && items.every(isExecutionConstant);
    return isPlain
      ? { column, kind: 'members', members: items.map((item) => numberOf(item) ?? Number.NaN) }
      : undefined;
  }
  const [value, operator, fixed] = isExecutionConstant(first)
    ? [second, MIRRORED[name], first]
    : [first, MIRRORED[name] && name, second];
  if (operator === undefined || value.kind !== 'column' || !isExecutionConstant(fixed)) return undefined;
  const number = numberOf(fixed);
  if (number === undefined) return undefined;
  if (operator === '<>') return { column, kind: 'other than', number };
  const bound = { number, isIncluded: operator.endsWith('=') };
  const [low, high] = [operator.startsWith('<') ? NO_LOW : bound, operator.startsWith('>') ? NO_HIGH : bound];
  return { column, kind: 'range', low, high };
}
