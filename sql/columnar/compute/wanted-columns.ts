/** Column pruning for compiled columnar queries. A join stores only the columns that the operators above it use. */

import { compileExpression, type Expression } from '../../../engine/index.ts';
import type { PhysicalHashJoin } from '../../planning/plan/physical-plan.ts';
import { Unsupported } from './form.ts';
import type { Columns } from './term.ts';

/** Column positions, or undefined for all columns. */
export type RequiredColumns = ReadonlySet<number> | undefined;

export function columnsIn(expressions: readonly Expression[]): ReadonlySet<number> {
  return new Set(expressions.flatMap((expression) => compileExpression(expression).columns));
}

export function withColumnsIn(wanted: RequiredColumns, expressions: readonly Expression[]): RequiredColumns {
  return wanted && new Set([...wanted, ...columnsIn(expressions)]);
}

/** Returns the columns of each side that are needed after the probe. Use as a join key does not count. */
export function requiredJoinColumns(
  { left, right, type, conditions }: PhysicalHashJoin,
  wanted: RequiredColumns,
): { readonly left: ReadonlySet<number>; readonly right: ReadonlySet<number> } {
  const width = left.columns.length;
  const isWide = type === 'inner' || type === 'left';
  const all = wanted ?? new Set(Array.from({ length: width + (isWide ? right.columns.length : 0) }, (_, c) => c));
  const used = [...all, ...columnsIn(conditions)];
  return {
    left: new Set(used.filter((c) => c < width)),
    right: new Set(used.filter((c) => c >= width).map((c) => c - width)),
  };
}

/** Returns the columns in `wanted`, in the order in which they are stored. */
export function keptColumns<T>(columns: readonly T[], wanted: ReadonlySet<number>): readonly T[] {
  return columns.filter((_, c) => wanted.has(c));
}

/** Reverses `keptColumns`. Returns `width` columns, of which only the stored ones can be loaded. */
export function atOriginalPositions(kept: Columns, wanted: ReadonlySet<number>, width: number): Columns {
  let next = 0;
  return Array.from({ length: width }, (_, c) =>
    wanted.has(c)
      ? kept[next++]!
      : () => {
          throw new Unsupported('the column was pruned from the join');
        },
  );
}

export function allColumnPositions(columns: readonly unknown[]): ReadonlySet<number> {
  return new Set(columns.keys());
}
