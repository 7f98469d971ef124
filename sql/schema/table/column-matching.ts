/**
 * Matches the columns of two tables that declare the same columns. Their offsets and ids may still differ, because those
 * depend on the order in which columns and functional indexes were added.
 */

import type { ColumnInfo, Datum, EvaluationContext, TableInfo } from '../../../engine/index.ts';
import { sameStoredFormat } from './stored-type.ts';
import type { TableRules } from './table-rules.ts';

/** A declared column is identified by its name, and the hidden column of a functional index by its expression. */
export function isMatchingColumn(from: ColumnInfo, to: ColumnInfo): boolean {
  if ((from.isIndexExpression === true) !== (to.isIndexExpression === true)) return false;
  if (to.isIndexExpression !== true) return from.name === to.name;
  return from.generated?.text === to.generated?.text && sameStoredFormat(from.type, to.type);
}

export class ColumnMatching {
  /** For each column of the target, its offset in the source, or -1. */
  readonly #offsets: readonly number[];

  constructor(from: TableInfo, to: TableInfo) {
    this.#offsets = to.columns.map((column) => from.columns.findIndex((each) => isMatchingColumn(each, column)));
  }

  /** Returns a row of the source in the target's order. Hidden columns that the source lacks are NULL. */
  reorder(row: readonly Datum[]): Datum[] {
    return this.#offsets.map((offset) => row[offset] ?? null);
  }

  /** Like `reorder`, but computes the missing columns by the target's rules. */
  convert(row: readonly Datum[], { generated }: TableRules, evaluation: EvaluationContext): Datum[] {
    const values = this.reorder(row);
    for (const { offset, value } of generated)
      if (this.#offsets[offset] === -1) values[offset] = value(values, evaluation, 1);
    return values;
  }
}
