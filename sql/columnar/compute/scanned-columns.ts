/**
 * Which columns of a stream are still those of its scan, so that a join can tell the scan's sieve its keys. Nothing is known behind
 * a step that may warn: it has to see every row.
 */

import type { ColumnInfo, EvaluationContext, Expression } from '../../../engine/index.ts';
import { isQuiet } from './demands.ts';
import type { JoinTable } from './join-table.ts';
import type { Sieve } from './sieve.ts';

export interface ScannedColumns {
  readonly sieve: Sieve;
  readonly evaluation: EvaluationContext;
  /** By position in the stream; none where it is computed, or comes from a join. */
  readonly columns: readonly (ColumnInfo | undefined)[];
}

/** Behind a step that computes `expressions` and leaves the columns where they are. */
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

/** Rows of the stream are wanted only where each of `keys` is a value that `table` has for it. */
export function keepPartners(scanned: ScannedColumns | undefined, keys: readonly Expression[], table: JoinTable): void {
  const before = behind(scanned, keys);
  if (before === undefined) return;
  for (const [k, key] of keys.entries()) {
    const column = columnOf(before, key);
    if (column?.type.class !== 'int' || table.shapes[k]!.form.kind !== 'int') continue;
    before.sieve.keepOnly(column, table.columns[k]!, table.count);
  }
}

function columnOf({ columns }: ScannedColumns, expression: Expression): ColumnInfo | undefined {
  return expression.kind === 'column' ? columns[expression.index] : undefined;
}
