/** Counts the rows and bytes that a statement examines, for logs, monitoring and resource groups. */

import { bytesOfPairs, type KvPair } from '../../../base/index.ts';
import { packedRowsBytes, type UndecodedRows } from '../../../engine/index.ts';
import type { StatementContext } from '../../statement/statement-context.ts';
import type { ReadSource } from '../../statement/usage.ts';

export type ExaminedCounters = Pick<StatementContext, 'rowsExamined' | 'bytesExamined' | 'usage'>;

/** `source` is undefined for rows whose use of an index is counted elsewhere. */
export function countExamined(statement: ExaminedCounters, rows: number, bytes: number, source?: ReadSource): void {
  statement.rowsExamined += rows;
  statement.bytesExamined += bytes;
  if (source !== undefined) statement.usage.countScannedRows(source, rows);
}

export function countExaminedPairs(statement: ExaminedCounters, pairs: readonly KvPair[], source?: ReadSource): void {
  countExamined(statement, pairs.length, bytesOfPairs(pairs), source);
}

export function countExaminedPackedRows(
  statement: ExaminedCounters,
  rows: Pick<UndecodedRows, 'count' | 'places'>,
  source?: ReadSource,
): void {
  countExamined(statement, rows.count, packedRowsBytes(rows), source);
}
