/** Counts the rows and bytes that a statement examines, for logs and resource groups. */

import { bytesOfPairs, type KvPair } from '../../../base/index.ts';
import { type PackedRows, packedRowsBytes } from '../../../engine/index.ts';
import type { StatementContext } from '../../statement/statement-context.ts';

type ExaminedCounters = Pick<StatementContext, 'rowsExamined' | 'bytesExamined'>;

export function countExaminedPairs(statement: ExaminedCounters, pairs: readonly KvPair[]): void {
  statement.rowsExamined += pairs.length;
  statement.bytesExamined += bytesOfPairs(pairs);
}

export function countExaminedPackedRows(statement: ExaminedCounters, rows: Pick<PackedRows, 'count' | 'places'>): void {
  statement.rowsExamined += rows.count;
  statement.bytesExamined += packedRowsBytes(rows);
}
