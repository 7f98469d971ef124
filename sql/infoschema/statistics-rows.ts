/**
 * The rows of the system tables that show optimizer statistics: information_schema.column_statistics,
 * analyze_status, stats_meta, mysql.innodb_table_stats and mysql.innodb_index_stats. As in InnoDB, sizes are given as numbers of 16 KB pages.
 */

import { type IndexInfo, isOrderedIndex, type TableInfo } from '../../engine/index.ts';
import { fullAccess } from '../schema/privilege/account-access.ts';
import { histogramJson } from '../schema/statistics/histogram.ts';
import { PAGE_BYTES, type TableSummary } from '../schema/statistics/table-summary.ts';
import {
  entriesOrWarning,
  localTime,
  type RowProviders,
  type VirtualContext,
  type VirtualRow,
  zonedTime,
} from './virtual-rows.ts';
import { type NameFilterColumns, storedTables, type TableInSchema, type Visibility } from './wanted-tables.ts';

/** The statistics tables name their schema column differently. */
const NAME_COLUMNS: NameFilterColumns = { schema: ['SCHEMA_NAME', 'DATABASE_NAME'], table: 'TABLE_NAME' };

function* baseTables(context: VirtualContext, access: Visibility): Generator<TableInSchema> {
  for (const located of storedTables(context, NAME_COLUMNS, access))
    if (located.table.view === undefined) yield located;
}

/** Lists histograms only for columns that the current account may read. */
async function columnStatistics(context: VirtualContext): Promise<VirtualRow[]> {
  const { access } = context.statement;
  const rows: VirtualRow[] = [];
  for (const { schema, table } of baseTables(context, access)) {
    const histograms = await context.statistics.histograms(table);
    for (const { id, name } of [...table.columns].sort((left, right) => (left.name < right.name ? -1 : 1))) {
      const text = histograms.get(id);
      if (text === undefined || !access.columnPrivileges(schema, table.name, name).includes('SELECT')) continue;
      rows.push({
        SCHEMA_NAME: schema,
        TABLE_NAME: table.name,
        COLUMN_NAME: name,
        HISTOGRAM: histogramJson(text),
      });
    }
  }
  return rows;
}

/** Skips tables that have never been analyzed. An account that may read the tables in `mysql` sees all their rows. */
function* analyzedTables(
  context: VirtualContext,
): Generator<{ table: TableInfo; summary: TableSummary; base: VirtualRow }> {
  for (const { schema, table } of baseTables(context, fullAccess)) {
    const summary = context.statistics.summary(table);
    const updated = zonedTime(summary.atSeconds * 1_000_000, context.statement.evaluation.timeZone);
    const base = { database_name: schema, table_name: table.name, last_update: updated };
    if (summary.atSeconds > 0) yield { table, summary, base };
  }
}

function* tableStatistics(context: VirtualContext): Generator<VirtualRow> {
  for (const { table, summary, base } of analyzedTables(context)) {
    const bytes = table.indexes.reduce((sum, index) => sum + summary.indexBytes(index), 0);
    yield {
      ...base,
      n_rows: summary.rows,
      clustered_index_size: summary.dataBytes / PAGE_BYTES,
      sum_of_other_index_sizes: bytes / PAGE_BYTES,
    };
  }
}

function* indexStatistics(context: VirtualContext): Generator<VirtualRow> {
  for (const { table, summary, base } of analyzedTables(context)) {
    const primary = table.indexes.find((index) => index.primary);
    const keys = indexColumnNames(table, primary);
    const rows = (name: string, names: readonly string[], index: IndexInfo | undefined): VirtualRow[] => {
      const pages = Math.max(1, (index && summary.indexBytes(index)) || summary.dataBytes) / PAGE_BYTES;
      const own = index?.columns.length ?? 0;
      const figure = (stat: string, value: number, description: string, sampled: number | null): VirtualRow => ({
        ...base,
        index_name: name,
        stat_name: stat,
        stat_value: value,
        sample_size: sampled,
        stat_description: description,
      });
      return [
        ...names.map((_, i) => {
          const value = index === undefined || i >= own ? summary.rows : summary.distinct(index, i + 1);
          const stat = `n_diff_pfx${String(i + 1).padStart(2, '0')}`;
          return figure(stat, value, names.slice(0, i + 1).join(','), summary.sampledPages);
        }),
        figure('n_leaf_pages', pages, 'Number of leaf pages in the index', null),
        figure('size', pages, 'Number of pages in the index', null),
      ];
    };
    if (primary === undefined) yield* rows('GEN_CLUST_INDEX', ['DB_ROW_ID'], undefined);
    for (const index of table.indexes) {
      if (index.state !== 'public' || !isOrderedIndex(index)) continue;
      const names = indexColumnNames(table, index);
      const behind = index.unique || index.primary ? [] : keys.filter((name) => !names.includes(name));
      yield* rows(index.name, [...names, ...behind], index);
    }
  }
}

function indexColumnNames(table: TableInfo, index: IndexInfo | undefined): readonly string[] {
  return index?.columns.map(({ columnOffset }) => table.columns[columnOffset]?.name ?? '') ?? ['DB_ROW_ID'];
}

/** A partitioned table has only statistics of all its partitions, which TiDB calls `global`. */
function partitionName(table: TableInfo | undefined): string {
  return table?.partitioning === undefined ? '' : 'global';
}

async function statsMeta(context: VirtualContext): Promise<VirtualRow[]> {
  const { timeZone } = context.statement.evaluation;
  const freshnessOf = await context.statistics.freshness();
  const tables = [...storedTables(context)].filter(({ table }) => table.view === undefined);
  return tables.map(({ schema, table }) => {
    const { rows, changed, updatedSeconds, collectedSeconds, health } = freshnessOf(table);
    return {
      TABLE_SCHEMA: schema,
      TABLE_NAME: table.name,
      PARTITION_NAME: partitionName(table),
      UPDATE_TIME: localTime(updatedSeconds * 1000, timeZone),
      MODIFY_COUNT: changed,
      ROW_COUNT: rows ?? null,
      LAST_ANALYZE_TIME: localTime(collectedSeconds * 1000, timeZone),
      HEALTHY: health,
    };
  });
}

/** Lists the jobs of the tables that exist and that the account may see, newest first. */
async function analyzeStatus(context: VirtualContext): Promise<VirtualRow[]> {
  const { catalog, server, statement } = context;
  const { timeZone } = statement.evaluation;
  const jobs = entriesOrWarning(await server.gateways.analyzeJobs(), context);
  return jobs
    .toReversed()
    .sort((a, b) => b.startMs - a.startMs)
    .flatMap(({ identity, connectionId, startMs, endMs, failure, ...job }) => {
      const table = catalog.tableByIdentity(identity);
      const schema = table && catalog.databaseOf(table)?.info.name;
      if (table === undefined || schema === undefined || !statement.access.seesTable(schema, table.name)) return [];
      const endState = failure === undefined ? 'finished' : 'failed';
      return {
        TABLE_SCHEMA: schema,
        TABLE_NAME: table.name,
        PARTITION_NAME: partitionName(table),
        JOB_INFO: `${connectionId === undefined ? 'auto ' : ''}analyze table all indexes, all columns`,
        PROCESSED_ROWS: job.processedRows,
        START_TIME: localTime(startMs, timeZone),
        END_TIME: localTime(endMs, timeZone),
        STATE: endMs === 0 ? 'running' : endState,
        FAIL_REASON: failure ?? null,
        INSTANCE: job.instance,
        PROCESS_ID: endMs === 0 ? (connectionId ?? null) : null,
        ESTIMATED_TOTAL_ROWS: job.estimatedRows ?? null,
      };
    });
}

export const statisticsRows: RowProviders = {
  column_statistics: columnStatistics,
  stats_meta: statsMeta,
  analyze_status: analyzeStatus,
};

export const innodbStatisticsRows: RowProviders = {
  innodb_table_stats: tableStatistics,
  innodb_index_stats: indexStatistics,
};
