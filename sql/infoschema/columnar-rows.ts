/**
 * The system tables about columnar replicas: information_schema.tiflash_replica and tiflash_indexes as in TiDB, and
 * the more detailed columnar_copies.
 */

import { isVectorIndex, type TableInfo } from '../../engine/index.ts';
import { columnarReplicasOf, needsColumnarReplica } from '../schema/catalog/columnar-replicas.ts';
import { type ColumnarReplicaStatus, NO_REPLICA } from '../session/state/columnar-status.ts';
import type { RowProvider, RowProviders, VirtualContext } from './virtual-rows.ts';

interface VisibleTable {
  readonly database: string;
  readonly table: TableInfo;
  /** The replica count requested with ALTER TABLE. */
  readonly wanted: number;
  readonly status: ColumnarReplicaStatus;
}

function visibleTables({ catalog, server, statement: { access } }: VirtualContext): VisibleTable[] {
  return [...catalog.databases].flatMap(([database, { tables }]) =>
    [...tables.values()]
      .filter((table) => access.seesTable(database, table.name))
      .map((table) => ({
        database,
        table,
        wanted: columnarReplicasOf(table),
        status: server.columnar?.statusOf(table) ?? NO_REPLICA,
      })),
  );
}

const tiflashReplicaRows: RowProvider = (context) =>
  visibleTables(context)
    .filter(({ table, status }) => needsColumnarReplica(table) || status.isAutomatic)
    .map(({ database, table, wanted, status }) => ({
      TABLE_SCHEMA: database,
      TABLE_NAME: table.name,
      TABLE_ID: table.id,
      REPLICA_COUNT: Math.max(1, wanted),
      LOCATION_LABELS: '',
      AVAILABLE: status.isAvailable ? 1 : 0,
      PROGRESS: status.progress,
      AVAILABLE_REPLICAS: status.availableReplicas,
    }));

const columnarReplicaRows: RowProvider = (context) =>
  visibleTables(context)
    .filter(({ table, status }) => needsColumnarReplica(table) || status.reason !== undefined)
    .map(({ database, table, wanted, status }) => ({
      TABLE_SCHEMA: database,
      TABLE_NAME: table.name,
      TABLE_ID: table.id,
      ORIGIN:
        wanted > 0 ? 'ALTER TABLE' : needsColumnarReplica(table) ? 'INDEX' : status.isAutomatic ? 'AUTOMATIC' : 'NONE',
      AVAILABLE: status.isAvailable ? 1 : 0,
      PROGRESS: status.progress,
      MEMORY_BYTES: status.memoryBytes,
      FILE_BYTES: status.diskBytes,
      REASON: status.reason ?? (wanted > 0 ? 'ALTER TABLE … SET TIFLASH REPLICA' : 'the table has a vector index'),
    }));

const vectorIndexes: RowProvider = (context) =>
  visibleTables(context).flatMap(({ database, table, status }) =>
    table.indexes.filter(isVectorIndex).map((index) => {
      const column = table.columns[index.columns[0]!.columnOffset]!;
      const reports = status.vectorIndexes?.filter(({ id }) => id === index.id) ?? [];
      const sum = (kind: 'indexed' | 'waiting' | 'recent'): number =>
        reports.reduce((rows, report) => rows + report[kind], 0);
      const [indexed, waiting] = [sum('indexed'), sum('waiting')];
      return {
        TIDB_DATABASE: database,
        TIDB_TABLE: table.name,
        TABLE_ID: table.id,
        COLUMN_NAME: column.name,
        INDEX_NAME: index.name,
        COLUMN_ID: column.id,
        INDEX_ID: index.id,
        INDEX_KIND: 'HNSW',
        ROWS_STABLE_INDEXED: indexed,
        ROWS_STABLE_NOT_INDEXED: waiting,
        ROWS_DELTA_INDEXED: 0,
        ROWS_DELTA_NOT_INDEXED: sum('recent'),
        PROGRESS:
          reports.length === 0
            ? 0
            : (status.isAvailable ? 1 : status.progress) * (waiting === 0 ? 1 : indexed / (indexed + waiting)),
      };
    }),
  );

export const columnarRows: RowProviders = {
  tiflash_indexes: vectorIndexes,
  tiflash_replica: tiflashReplicaRows,
  columnar_copies: columnarReplicaRows,
};
