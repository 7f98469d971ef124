/** Estimates the number of rows in the ranges of an index from the column statistics. */

import { listedRow, pointKeyPartMask } from '../plan/key-ranges.ts';
import type { DataSource } from '../plan/logical-plan.ts';
import type { KeyCondition, KeyPartCondition, KeyRanges } from '../plan/physical-plan.ts';

const LISTED_ROWS_SAMPLE_SIZE = 256;

/** Estimates the selectivity of an OR over `count` listed rows from a sample of them. */
export function shareOfListedRows(count: number, shareOf: (row: number) => number): number {
  const sampled = Math.min(count, LISTED_ROWS_SAMPLE_SIZE);
  const step = count / sampled;
  let none = 1;
  for (let i = 0; i < sampled; i++) none *= 1 - shareOf(Math.floor(i * step));
  return 1 - none ** step;
}

/** `offsets` are the table offsets of the key columns. The result is at least 1. */
export function rowsInRanges({ figures }: DataSource, offsets: readonly number[], ranges: KeyRanges): number {
  if (figures.rows === 0) return 1;
  const { condition } = ranges;
  const share = condition === undefined ? 1 : shareOf(condition, (1 << ranges.points.length) - 1);
  return Math.max(1, figures.rowsInKey(offsets, ranges) * share);

  /** `listed` has a bit for each part with a list of values. A part narrows the ranges only if all before it have one. */
  function shareOf(node: KeyCondition, listed: number): number {
    if (node.kind === 'or') return 1 - node.conditions.reduce((none, part) => none * (1 - shareOf(part, listed)), 1);
    if (node.kind === 'and') {
      if (node.listedRows !== undefined)
        return shareOfListedRows(node.listedRows, (row) => shareOf(listedRow(node.conditions, row), listed));
      const together = listed | pointKeyPartMask(node, true);
      return node.conditions.reduce((all, part) => all * shareOf(part, together), 1);
    }
    const before = (1 << node.part) - 1;
    return (listed & before) === before ? Math.min(1, rowsOfPart(node) / figures.rows) : 1;
  }

  function rowsOfPart(node: KeyPartCondition): number {
    const column = figures.column(offsets[node.part] ?? -1);
    switch (node.kind) {
      case 'points':
        if (!node.nullSafe) return column.rowsIn(node.values);
        return figures.rowsInKey([offsets[node.part] ?? -1], { points: [node], low: undefined, high: undefined });
      case 'bounds':
        return column.rowsBetween(node.low, node.high);
      case 'others':
        return figures.rows - column.nullRows - column.rowsIn(node.values);
      case 'switch':
        return 0;
      case 'like':
        return column.rowsLike(node.pattern);
    }
  }
}
