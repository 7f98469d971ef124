/**
 * Tracks which columns of a pipeline come unchanged from its scan, so that a join can push its keys into the scan's
 * runtime filter. Tracking stops at a step that may raise a warning, because that step must see every row.
 */

import type { ColumnInfo, EvaluationContext, Expression } from '../../../engine/index.ts';
import { isQuiet } from './column-predicates.ts';
import type { JoinTable } from './join-table.ts';
import type { RuntimeFilter } from './runtime-filter.ts';

export interface ScannedColumns {
  readonly runtimeFilter: RuntimeFilter;
  readonly evaluation: EvaluationContext;
  /** The table columns by position in the pipeline. Computed and joined columns are undefined. */
  readonly columns: readonly (ColumnInfo | undefined)[];
}

/** Returns the tracked columns after a step that evaluates `expressions` without moving columns. */
export function behind(
  scanned: ScannedColumns | undefined,
  expressions: readonly Expression[],
): ScannedColumns | undefined {
  return scanned && expressions.every((expression) => isQuiet(expression, scanned.evaluation)) ? scanned : undefined;
}

export function projected(
  scanned: ScannedColumns | undefined,
  expressions: readonly Expression[],
): ScannedColumns | undefined {
  const before = behind(scanned, expressions);
  return before && { ...before, columns: expressions.map((expression) => columnOf(before, expression)) };
}

/** Adds runtime filters to the scan, so that it keeps only rows whose `keys` occur in `table`. */
export function keepPartners(scanned: ScannedColumns | undefined, keys: readonly Expression[], table: JoinTable): void {
  const before = behind(scanned, keys);
  if (before === undefined) return;
  for (const [k, key] of keys.entries()) {
    const column = columnOf(before, key);
    if (column?.type.class !== 'int' || table.shapes[k]!.form.kind !== 'int') continue;
    before.runtimeFilter.keepOnly(column, table.columns[k]!, table.count);
  }
}

function columnOf({ columns }: ScannedColumns, expression: Expression): ColumnInfo | undefined {
  return expression.kind === 'column' ? columns[expression.index] : undefined;
}
