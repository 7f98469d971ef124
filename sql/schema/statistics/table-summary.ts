/**
 * The per-table summary of statistics that system tables show, such as row counts and sizes. It is small enough to keep
 * in memory for all tables.
 */

import type { IndexInfo, TableInfo } from '../../../engine/index.ts';
import type { CollectedTable, IndexStatistics } from './collected-table.ts';

/** InnoDB's page size. Sizes are reported as multiples of it. */
export const PAGE_BYTES = 16_384;

/** The values at collection time. */
export interface CollectedSummary {
  readonly rows: number;
  readonly rowBytes: number;
  readonly sampledRows: number;
  /** True if a column has a histogram from ANALYZE TABLE … UPDATE HISTOGRAM. */
  readonly hasHistograms: boolean;
  /** By index id. */
  readonly indexes: Readonly<Record<number, Pick<IndexStatistics, 'distinct' | 'entryBytes'>>>;
}

export interface TableSummary {
  readonly rows: number;
  readonly dataBytes: number;
  /** Since the epoch, or 0 if nothing was collected. */
  readonly atSeconds: number;
  readonly sampledPages: number;
  /** Returns the size of the index's entries, or 0 for a clustered primary key. */
  indexBytes(index: IndexInfo): number;
  /** Returns the distinct count of the first `length` columns. */
  distinct(index: IndexInfo, length: number): number;
}

export function summaryOf({ rows, rowBytes, sampledRows, columns, indexes }: CollectedTable): CollectedSummary {
  const figures = [...indexes].map(([id, { distinct, entryBytes }]) => [id, { distinct, entryBytes }] as const);
  const hasHistograms = [...columns.values()].some(({ histogram }) => histogram !== undefined);
  const summary = { rows, rowBytes: Math.round(rowBytes), sampledRows, hasHistograms };
  return { ...summary, indexes: Object.fromEntries(figures) };
}

/** The row size assumed without statistics. */
const DEFAULT_ROW_BYTES = 64;

export function summarize(
  table: TableInfo,
  rows: number,
  collected: CollectedSummary | undefined,
  atSeconds: number,
): TableSummary {
  const isItself = (index: IndexInfo): boolean => index.primary && (table.pkIsHandle || table.isCommonHandle);
  const growth = collected === undefined || collected.rows === 0 ? 1 : rows / collected.rows;
  const rowBytes = collected?.rowBytes || DEFAULT_ROW_BYTES;
  return {
    rows,
    atSeconds,
    dataBytes: pageCountOf(rows * rowBytes) * PAGE_BYTES,
    sampledPages: pageCountOf((collected?.sampledRows ?? 0) * rowBytes),
    indexBytes: (index) => {
      if (isItself(index)) return 0;
      return pageCountOf(rows * (collected?.indexes[index.id]?.entryBytes ?? DEFAULT_ROW_BYTES / 2)) * PAGE_BYTES;
    },
    distinct: (index, length) => {
      const isWhole = length === index.columns.length && (index.primary || index.unique);
      const measured = isWhole ? undefined : collected?.indexes[index.id]?.distinct[length - 1];
      // The distinct count of nearly unique columns grows with the table.
      if (measured === undefined) return rows;
      const isGrowing = measured * 10 > (collected?.rows ?? 0);
      return Math.min(rows, Math.round(isGrowing ? measured * growth : measured));
    },
  };
}

function pageCountOf(bytes: number): number {
  return Math.max(1, Math.ceil(bytes / PAGE_BYTES));
}
