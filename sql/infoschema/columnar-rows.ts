/**
 * The system tables about columnar replicas: information_schema.tiflash_replica as in TiDB, and the more detailed
 * columnar_copies.
 */

import type { TableInfo } from '../../engine/index.ts';
import { columnarReplicasOf } from '../schema/catalog/columnar-replicas.ts';
import type { ColumnarReplicaStatus } from '../session/state/columnar-status.ts';
import type { RowProvider, RowProviders, VirtualContext } from './virtual-rows.ts';

const NO_REPLICA: ColumnarReplicaStatus = {
  isAvailable: false,
  progress: 0,
  isAutomatic: false,
  reason: undefined,
  memoryBytes: 0,
  diskBytes: 0,
};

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

const replicas: RowProvider = (context) =>
  visibleTables(context)
    .filter(({ wanted, status }) => wanted > 0 || status.isAutomatic)
    .map(({ database, table, wanted, status }) => ({
      TABLE_SCHEMA: database,
      TABLE_NAME: table.name,
      TABLE_ID: table.id,
      REPLICA_COUNT: Math.max(1, wanted),
      LOCATION_LABELS: '',
      AVAILABLE: status.isAvailable ? 1 : 0,
      PROGRESS: status.progress,
    }));

const copies: RowProvider = (context) =>
  visibleTables(context)
    .filter(({ wanted, status }) => wanted > 0 || status.reason !== undefined)
    .map(({ database, table, wanted, status }) => ({
      TABLE_SCHEMA: database,
      TABLE_NAME: table.name,
      TABLE_ID: table.id,
      ORIGIN: wanted > 0 ? 'ALTER TABLE' : status.isAutomatic ? 'AUTOMATIC' : 'NONE',
      AVAILABLE: status.isAvailable ? 1 : 0,
      PROGRESS: status.progress,
      MEMORY_BYTES: status.memoryBytes,
      FILE_BYTES: status.diskBytes,
      REASON: status.reason ?? 'ALTER TABLE … SET TIFLASH REPLICA',
    }));

export const columnarRows: RowProviders = { tiflash_replica: replicas, columnar_copies: copies };
