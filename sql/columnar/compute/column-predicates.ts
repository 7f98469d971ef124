/**
 * Extracts single-column predicates from the conditions of a columnar scan, so that rows can be filtered before the
 * query's compiled code sees them.
 */

import {
  type ColumnInfo,
  compileExpression,
  type Datum,
  type EvaluationContext,
  type Expression,
  NO_ROW,
  truthOf,
} from '../../../engine/index.ts';
import { impliedRanges } from '../../execution/executor/implied-ranges/implied-ranges.ts';
import {
  columnUids,
  conjuncts,
  isExecutionConstant,
  isVolatile,
  SWAPPED_OPERATORS,
} from '../../planning/plan/expressions.ts';
import type { PhysicalScan } from '../../planning/plan/physical-plan.ts';
import { ZONE_MAP_ROWS } from '../storage/limits.ts';
import { numberEncodingOf } from '../storage/number-form.ts';
import type { TableView } from '../storage/table-view.ts';
import { raisesNoWarnings } from './fixed.ts';
import { comparableNumber, type OrderedEncoding, storedEncodingOf } from './form.ts';

/** One end of a range. NaN stands for NULL and matches nothing. */
export interface RangeEndpoint {
  readonly number: number;
  readonly isIncluded: boolean;
}

export interface NumberRange {
  readonly low: RangeEndpoint;
  readonly high: RangeEndpoint;
}

export type ColumnPredicate = { readonly column: ColumnInfo } & (
  | ({ readonly kind: 'range' } & NumberRange)
  | { readonly kind: 'members'; readonly members: readonly number[] }
  | { readonly kind: 'other than'; readonly number: number }
  /** A predicate on a string column. It is also called for NULL. */
  | { readonly kind: 'text'; passes(text: Datum): boolean }
);

/** Zone maps can also test whether a column is in one of several ranges. */
export type ZoneMapPredicate =
  ColumnPredicate | { readonly column: ColumnInfo; readonly kind: 'ranges'; readonly ranges: readonly NumberRange[] };

type Call = Extract<Expression, { kind: 'call' }>;

const NO_LOWER_BOUND: RangeEndpoint = { number: Number.NEGATIVE_INFINITY, isIncluded: true };
const NO_UPPER_BOUND: RangeEndpoint = { number: Number.POSITIVE_INFINITY, isIncluded: true };

/**
 * Returns the predicates in `conditions`, which refer to the scan's columns and must be given in evaluation order.
 *
 * Single rows are not dropped ahead of a condition that may warn. Packs are, as an index or a partition would skip their
 * rows, unless the scan has so few rows that it may as well raise all warnings.
 */
export function scanPredicatesOf(
  plan: PhysicalScan,
  conditions: readonly Expression[],
  { blocks }: TableView,
  evaluation: EvaluationContext,
): { readonly forRows: readonly ColumnPredicate[]; readonly forPacks: readonly ZoneMapPredicate[] } {
  const isSmall = blocks.length <= 1 && (blocks[0]?.length ?? 0) <= ZONE_MAP_ROWS;
  const forRows: ColumnPredicate[] = [];
  const forPacks: ZoneMapPredicate[] = [];
  let mayHaveWarned = false;
  for (const condition of conditions.flatMap(conjuncts)) {
    const isQuiet = raisesNoWarnings(condition, evaluation);
    mayHaveWarned ||= !isQuiet;
    if (isVolatile(condition) || (mayHaveWarned && isSmall)) break;
    const predicate = isQuiet && condition.kind === 'call' ? predicateOf(condition, plan, evaluation) : undefined;
    if (predicate !== undefined && !mayHaveWarned) forRows.push(predicate);
    forPacks.push(...(predicate === undefined ? impliedPredicates(condition, plan, evaluation) : [predicate]));
  }
  return { forRows, forPacks };
}

function impliedPredicates(
  condition: Expression,
  plan: PhysicalScan,
  evaluation: EvaluationContext,
): readonly ZoneMapPredicate[] {
  return [...columnUids(condition)].flatMap((index): ZoneMapPredicate[] => {
    const column = columnAt(plan, index);
    const form = column && numberEncodingOf(column.type);
    if (column === undefined || form === undefined) return [];
    const boundOf = (value: Datum | undefined): RangeEndpoint | undefined => {
      const number = value === undefined ? undefined : comparableNumber(form, value);
      return number === undefined ? undefined : { number, isIncluded: true };
    };
    const ranges = impliedRanges([condition], { index, type: column.type }, evaluation)?.map(({ low, high }) => ({
      low: boundOf(low) ?? NO_LOWER_BOUND,
      high: boundOf(high) ?? NO_UPPER_BOUND,
    }));
    return ranges === undefined ? [] : [{ column, kind: 'ranges', ranges }];
  });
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
  const form = storedEncodingOf(column.type, evaluation.timeZone);
  if (form !== undefined) return numericPredicateOf(call, column, form, evaluation);
  if (column.type.class !== 'string') return undefined;
  const row = new Array<Datum>(index + 1).fill(null);
  const truth = truthOf(call.type);
  const passes = (text: Datum): boolean => {
    row[index] = text;
    return truth(evaluateRow(row, evaluation)) === 1;
  };
  return { column, kind: 'text', passes };
}

function numericPredicateOf(
  { name, args }: Call,
  column: ColumnInfo,
  form: OrderedEncoding,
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
    ? [second, SWAPPED_OPERATORS[name], first]
    : [first, SWAPPED_OPERATORS[name] && name, second];
  if (operator === undefined || operator === '<=>' || value.kind !== 'column' || !isExecutionConstant(fixed))
    return undefined;
  const number = numberOf(fixed);
  if (number === undefined) return undefined;
  if (operator === '<>') return { column, kind: 'other than', number };
  const bound = { number, isIncluded: operator.endsWith('=') };
  const [low, high] = [
    operator.startsWith('<') ? NO_LOWER_BOUND : bound,
    operator.startsWith('>') ? NO_UPPER_BOUND : bound,
  ];
  return { column, kind: 'range', low, high };
}
