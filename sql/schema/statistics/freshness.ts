/** How well the statistics of a table still describe it, for SHOW STATS_META and SHOW STATS_HEALTHY. */

import type { TableStatistics } from '../catalog/table-statistics.ts';
import type { TableRowCount } from './table-count.ts';

export interface Freshness {
  /** Undefined if the table has not been counted yet. */
  readonly rows: number | undefined;
  /** The rows that have changed since the last collection. */
  readonly changed: number;
  /** In seconds since the epoch, or 0 for never. */
  readonly updatedSeconds: number;
  readonly collectedSeconds: number;
  /** TiDB's measure, from 0 to 100: the share of the analyzed rows that the changes have not outnumbered. */
  readonly health: number;
}

/** If `isShared`, other gateways may have changed the stored count since this one loaded it. */
export function freshnessOf(
  tableId: number,
  { counters, isShared }: { readonly counters: TableStatistics; readonly isShared: boolean },
  stored: TableRowCount | undefined,
  last: Pick<TableRowCount, 'collected' | 'summary'> | undefined,
): Freshness {
  const unstored = counters.unstoredChanges(tableId);
  const base = isShared ? stored : undefined;
  const rows = base?.rows === undefined ? counters.rows(tableId) : Math.max(0, base.rows + unstored.rows);
  const changed = Math.max(0, base === undefined ? counters.changes(tableId) : base.changed + unstored.changed);
  const { collected = 0, summary } = ((stored?.collected ?? 0) > (last?.collected ?? 0) ? stored : last) ?? {};
  const analyzedRows = summary?.rows || (rows ?? 0);
  const health = changed === 0 ? 100 : Math.max(0, Math.floor((100 * (analyzedRows - changed)) / analyzedRows));
  return {
    rows,
    changed,
    updatedSeconds: Math.max(stored?.updated ?? 0, collected),
    collectedSeconds: collected,
    health: collected === 0 ? 0 : health,
  };
}
