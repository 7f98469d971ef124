/**
 * A table's row expiry setting (`TTL = column + INTERVAL n unit`). It is stored as JSON in the table options, which
 * cluster members of every version preserve. The options `ttl_enable` and `ttl_job_interval`, which versions before
 * 0.6.0 stored, have no effect.
 */

import type { ColumnInfo, TableInfo } from '../../../engine/index.ts';

const TTL_TABLE_OPTION = 'ttl';

export interface TableTtl {
  /** The id, so that the setting follows a renamed column. */
  readonly columnId: number;
  /** The SQL text after INTERVAL, such as `3 MONTH` or `'1:30' HOUR_MINUTE`. */
  readonly interval: string;
  readonly isEnabled: boolean;
  /** TTL_JOB_INTERVAL as it was written, and its length. */
  readonly jobInterval: string;
  readonly jobIntervalMs: number;
}

export function ttlOf({ options }: Pick<TableInfo, 'options'>): TableTtl | undefined {
  const text = options[TTL_TABLE_OPTION];
  return text === undefined ? undefined : (JSON.parse(text) as TableTtl);
}

/** Returns whether date arithmetic would round the interval, as it does 0.25 YEAR to zero. Such a TTL deletes no rows. */
export function isFractional({ interval }: Pick<TableTtl, 'interval'>): boolean {
  return /^\d+\.\d*[1-9]\d* (?!SECOND$)/.test(interval);
}

/** Returns why the setting deletes no rows, or undefined if it does. */
export function whyInactive(ttl: TableTtl): string | undefined {
  if (!ttl.isEnabled) return 'TTL_ENABLE is OFF';
  return isFractional(ttl) ? 'the TTL interval is not a whole number' : undefined;
}

export function isActive(ttl: TableTtl | undefined): ttl is TableTtl {
  return ttl !== undefined && whyInactive(ttl) === undefined;
}

export function ttlColumn({ columns }: TableInfo, { columnId }: TableTtl): ColumnInfo | undefined {
  return columns.find(({ id }) => id === columnId);
}

/** Returns the table with the setting, or without one if `ttl` is undefined. */
export function withTtl(table: TableInfo, ttl: TableTtl | undefined): TableInfo {
  const { [TTL_TABLE_OPTION]: _, ...others } = table.options;
  return { ...table, options: ttl === undefined ? others : { ...others, [TTL_TABLE_OPTION]: JSON.stringify(ttl) } };
}

/** Sets TTL_ENABLE='OFF'. A table that is brought back from the past would otherwise lose its old rows at once. */
export function withTtlDisabled(table: TableInfo): TableInfo {
  const ttl = ttlOf(table);
  return ttl?.isEnabled === true ? withTtl(table, { ...ttl, isEnabled: false }) : table;
}
