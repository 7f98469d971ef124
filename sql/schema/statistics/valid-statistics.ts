/**
 * Validates statistics when they are stored and loaded. Every number must be finite and within its range. Earlier
 * versions could store NaN (which JSON turns into null) or absurd row counts. Such a number is replaced by a plausible
 * one, so that the rest, in particular the users' histograms, stays usable until the table is analyzed again.
 */

import type { CollectedTable, IndexStatistics } from './collected-table.ts';
import type { Distribution } from './distribution.ts';
import type { TableRowCount } from './table-count.ts';

export interface Validated<T> {
  readonly value: T;
  /** True if a number had to be replaced. */
  readonly wasRepaired: boolean;
}

/** No table has more rows, and no row has more bytes. */
const MAX_STATISTIC_VALUE = 2 ** 50;

type IndexSummary = Pick<IndexStatistics, 'distinct' | 'entryBytes'>;

class Validator {
  wasRepaired = false;

  /** Returns `figure` if it is a number from 0 to `max`, otherwise `fallback`. */
  validNumber(figure: unknown, fallback: number, max = MAX_STATISTIC_VALUE): number {
    if (typeof figure === 'number' && figure >= 0 && figure <= max) return figure;
    this.wasRepaired = true;
    return fallback;
  }

  rows(figure: unknown, fallback: number): number {
    return this.validNumber(Number.isInteger(figure) ? figure : undefined, fallback);
  }

  validFraction(figure: unknown): number {
    return this.validNumber(figure, 0, 1);
  }

  index(index: IndexSummary, rows: number): IndexSummary {
    const distinct = index.distinct.map((count) => this.validNumber(count, rows));
    return { distinct, entryBytes: this.validNumber(index.entryBytes, 0) };
  }

  distribution({ distinct, nullShare, frequent, bounds, spread }: Distribution): Distribution {
    return {
      distinct: this.validNumber(distinct, frequent.length + new Set(bounds).size),
      nullShare: this.validFraction(nullShare),
      frequent: frequent.map(({ key, share }) => ({ key, share: this.validFraction(share) })),
      bounds,
      spread: spread.map((share) => this.validFraction(share)),
    };
  }
}

export function validateTableStatistics(table: CollectedTable): Validated<CollectedTable> {
  const check = new Validator();
  const sampledRows = check.rows(table.sampledRows, 0);
  const rows = check.rows(table.rows, sampledRows);
  const columns = [...table.columns].map(
    ([id, column]) => [id, { ...column, distribution: check.distribution(column.distribution) }] as const,
  );
  const indexes = [...table.indexes].map(([id, index]) => [id, { ...index, ...check.index(index, rows) }] as const);
  const value: CollectedTable = {
    rows,
    sampledRows,
    rowBytes: check.validNumber(table.rowBytes, 0),
    atSeconds: check.validNumber(table.atSeconds, 0),
    columns: new Map(columns),
    indexes: new Map(indexes),
  };
  return { value, wasRepaired: check.wasRepaired };
}

export function validateCount(count: TableRowCount): Validated<TableRowCount> {
  const check = new Validator();
  // Gateways add their changes in any order, so a count may be negative for a while.
  const isValid = (figure: unknown): boolean =>
    Number.isInteger(figure) && Math.abs(figure as number) <= MAX_STATISTIC_VALUE;
  const hasValidRows = count.rows === undefined || isValid(count.rows);
  const hasValidChanges = isValid(count.changed);
  let { summary } = count;
  if (summary !== undefined) {
    const sampledRows = check.rows(summary.sampledRows, 0);
    const rows = check.rows(summary.rows, sampledRows);
    const indexes = Object.entries(summary.indexes).map(([id, index]) => [id, check.index(index, rows)]);
    const rowBytes = check.validNumber(summary.rowBytes, 0);
    summary = { ...summary, rows, sampledRows, rowBytes, indexes: Object.fromEntries(indexes) };
  }
  const value: TableRowCount = {
    ...count,
    rows: hasValidRows ? count.rows : undefined,
    changed: hasValidChanges ? count.changed : 0,
    collected: check.validNumber(count.collected, 0),
    ...(count.updated === undefined ? {} : { updated: check.validNumber(count.updated, 0) }),
    summary,
  };
  return { value, wasRepaired: check.wasRepaired || !hasValidRows || !hasValidChanges };
}
