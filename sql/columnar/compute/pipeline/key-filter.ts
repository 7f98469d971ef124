/**
 * Runtime filters from join keys. A join computes one side before the pipeline of its other side exists, so the
 * keys travel down that side's plan while the pipeline is built. A filter may let extra rows pass. It does not pass an
 * operator that may raise a warning, because that operator must see every row.
 */

import type { EvaluationContext, Expression } from '../../../../engine/index.ts';
import { raisesNoWarnings } from '../fixed.ts';
import type { ColumnShape, NumberColumn } from '../number-rows.ts';
import { type Step, type Stream, withStep } from '../stream.ts';

/** The keys on one side of a join. */
export interface JoinKeys {
  /** Its first columns are the keys, as far as they are known. */
  readonly table:
    | {
        readonly count: number;
        readonly shapes: readonly (ColumnShape | undefined)[];
        readonly columns: readonly (NumberColumn | undefined)[];
      }
    | undefined;
  /** Present if the keys have a hash table or Bloom filter. Returns a step that probes it with the given columns. */
  filterStep?(columns: readonly number[]): Step;
}

/** Says that a plan's row is needed only if its keys occur on the other side of a join. */
export interface KeyFilter {
  readonly side: JoinKeys;
  /** For each key of the table, the plan's output column that must equal it, if there is one. */
  readonly columns: readonly (number | undefined)[];
}

/** Translates filters to an operator's input. `source` returns the input column that an output column repeats. */
export function mapFiltersToInput(
  filters: readonly KeyFilter[],
  source: (column: number) => number | undefined,
): readonly KeyFilter[] {
  return filters
    .map(({ side, columns }) => ({ side, columns: columns.map((c) => (c === undefined ? c : source(c))) }))
    .filter(({ columns }) => columns.some((column) => column !== undefined));
}

/** Returns the filters if they may pass an operator that evaluates `expressions`, and otherwise none. */
export function pushableFilters(
  filters: readonly KeyFilter[],
  expressions: readonly Expression[],
  evaluation: EvaluationContext,
): readonly KeyFilter[] {
  return filters.length > 0 && expressions.every((expression) => raisesNoWarnings(expression, evaluation))
    ? filters
    : [];
}

/** Applies the filters whose keys are all known by probing their tables. This pays before an expensive sink. */
export function applyKeyFilters(stream: Stream, filters: readonly KeyFilter[]): Stream {
  let result = stream;
  for (const { side, columns } of filters) {
    const step = columns.every((column) => column !== undefined) ? side.filterStep?.(columns) : undefined;
    if (step !== undefined) result = withStep(result, step);
  }
  return result;
}
