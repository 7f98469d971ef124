/** What statements read, counted for whoever asks: logs and resource groups. */

import { bytesOfPairs, type KvPair } from '../../base/index.ts';
import type { PackedRows } from '../../engine/index.ts';
import type { StatementContext } from '../statement/statement-context.ts';

type Examining = Pick<StatementContext, 'rowsExamined' | 'bytesExamined'>;

export function countPairs(statement: Examining, pairs: readonly KvPair[]): void {
  statement.rowsExamined += pairs.length;
  statement.bytesExamined += bytesOfPairs(pairs);
}

export function countPacked(statement: Examining, { count, places }: Pick<PackedRows, 'count' | 'places'>): void {
  let bytes = 0;
  for (let at = 0; at < 4 * count; at += 2) bytes += places[at + 1]! - places[at]!;
  statement.rowsExamined += count;
  statement.bytesExamined += bytes;
}
