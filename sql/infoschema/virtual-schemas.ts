/**
 * Assembles the system schemas (information_schema, performance_schema, mysql and sys) from their table definitions and
 * row providers.
 */

import { chain, defined } from '../../base/index.ts';
import { STOPWORDS } from '../../engine/index.ts';
import type { CatalogSnapshot } from '../schema/catalog/catalog-snapshot.ts';
import type { VirtualSchema, VirtualTable } from '../schema/catalog/virtual-schema.ts';
import type { StatementContext } from '../statement/statement-context.ts';
import { accountRows } from './account-rows.ts';
import { columnarRows } from './columnar-rows.ts';
import { EVENT_TABLES } from './definitions/event-tables.ts';
import { INFORMATION_SCHEMA_TABLES } from './definitions/information-schema.ts';
import { MONITORING_TABLES } from './definitions/monitoring-tables.ts';
import { MYSQL_SCHEMA_TABLES } from './definitions/mysql-schema.ts';
import { parseTables, type SystemTableDefinition } from './definitions/parse-tables.ts';
import { PERFORMANCE_SCHEMA_TABLES } from './definitions/performance-schema.ts';
import { RECYCLE_BIN_TABLE } from './definitions/recycle-bin-table.ts';
import { TIDB_INDEXES_TABLE } from './definitions/tidb-indexes-table.ts';
import { VECTOR_INDEX_TABLE } from './definitions/vector-index-table.ts';
import { jobRows } from './job-rows.ts';
import { lockRows, transactionRows } from './lock-rows.ts';
import { logRows, mysqlLogRowProviders } from './log-rows.ts';
import { memberRows } from './member-rows.ts';
import { performanceRows } from './performance-rows.ts';
import { placementRows } from './placement-rows.ts';
import { grantTableRows, privilegeRows } from './privilege-rows.ts';
import { programRows } from './program-rows.ts';
import { recycleBinRows } from './recycle-bin-rows.ts';
import { regionRows } from './region-rows.ts';
import { replicationContinuity, replicationRows } from './replication-rows.ts';
import { resourceRows, runawayQueryProviders } from './resource-rows.ts';
import { schemaRows } from './schema-rows.ts';
import { serverRows } from './server-rows.ts';
import { spatialRows } from './spatial-rows.ts';
import { digestRows, statementSummaryRows } from './statement-rows.ts';
import { innodbStatisticsRows, statisticsRows } from './statistics-rows.ts';
import { innodbMetrics } from './status-variables.ts';
import { SYS_TABLES, SysDefinitions, sysRows } from './sys/sys-schema.ts';
import { tableUsageRows } from './table-usage-rows.ts';
import { threadRows } from './thread-rows.ts';
import { ttlTables } from './ttl-rows.ts';
import { unfilledTableProvider } from './unfilled-tables.ts';
import type { ShownServices } from './virtual-rows.ts';
import { type RowProvider, type RowProviders, rowsInColumnOrder, type VirtualContext } from './virtual-rows.ts';

/** A statement may describe a different catalog than the cluster's, as SHOW COLUMNS does for a temporary table. */
type ContextWithCatalog = StatementContext & { readonly described?: CatalogSnapshot | undefined };

export const SCHEMAS: readonly (readonly [name: string, lines: string, providers: RowProviders])[] = [
  [
    'information_schema',
    INFORMATION_SCHEMA_TABLES + RECYCLE_BIN_TABLE + VECTOR_INDEX_TABLE + TIDB_INDEXES_TABLE + MONITORING_TABLES,
    {
      ...schemaRows,
      ...serverRows,
      ...privilegeRows,
      ...regionRows,
      ...memberRows,
      ...placementRows,
      ...statisticsRows,
      ...jobRows,
      ...recycleBinRows,
      ...columnarRows,
      ...transactionRows,
      ...spatialRows,
      replication_continuity: replicationContinuity,
      innodb_metrics: innodbMetrics,
      innodb_ft_default_stopword: () => STOPWORDS.map((value) => ({ value })),
      ...statementSummaryRows,
      ...logRows,
      ...resourceRows,
      ...programRows,
    },
  ],
  [
    'performance_schema',
    EVENT_TABLES + PERFORMANCE_SCHEMA_TABLES,
    {
      ...performanceRows,
      ...accountRows,
      ...threadRows,
      ...lockRows,
      ...digestRows,
      ...replicationRows,
      ...tableUsageRows,
    },
  ],
  [
    'mysql',
    MYSQL_SCHEMA_TABLES,
    { ...grantTableRows, ...innodbStatisticsRows, ...mysqlLogRowProviders, ...runawayQueryProviders, ...ttlTables },
  ],
  ['sys', SYS_TABLES, sysRows],
];

const sysDefinitions = new SysDefinitions(SCHEMAS.length - 1);

/** The definitions are parsed on first use, and shared by all servers in a process. */
const tablesBySchema: (readonly SystemTableDefinition[])[] = [];

export type ProviderDecorator = (schema: string, table: string, provider: RowProvider) => RowProvider;

/** `catalog` returns the latest schema on each call. `tables` supplies the ids and statistics of stored tables. */
export function createVirtualSchemas(
  server: ShownServices,
  catalog: () => CatalogSnapshot,
  tables: Pick<VirtualContext, 'nextId' | 'statistics'>,
  decorate: ProviderDecorator = (_schema, _table, provider) => provider,
): readonly VirtualSchema[] {
  const virtualTable = (table: SystemTableDefinition, provider: RowProvider): VirtualTable => ({
    get info() {
      return table.info;
    },
    rows: (statement: ContextWithCatalog, offsets, filters) => {
      const columns = offsets.map((offset) => defined(table.info.columns[offset], 'the table has the column'));
      const selected = new Set(columns.map((column) => column.name));
      const described = statement.described ?? catalog();
      const records = provider({ server, catalog: described, statement, filters, selected, ...tables });
      return chain(records, (ready) => rowsInColumnOrder(columns, ready));
    },
  });
  return SCHEMAS.map(([name, lines, providers], i) => {
    const schema = { name, tables: new Map<string, VirtualTable>() };
    tablesBySchema[i] ??= parseTables(lines, i);
    for (const table of tablesBySchema[i]) {
      const key = table.name.toLowerCase();
      schema.tables.set(
        key,
        virtualTable(table, decorate(name, key, providers[key] ?? unfilledTableProvider(name, table.name))),
      );
    }
    return name === 'sys' ? withSysDefinitions(schema) : schema;
  });
}

function withSysDefinitions({ name, tables }: VirtualSchema): VirtualSchema {
  return {
    name,
    isCaseSensitive: true,
    tables,
    get views() {
      return sysDefinitions.views;
    },
    get programs() {
      return sysDefinitions.programs;
    },
  };
}
