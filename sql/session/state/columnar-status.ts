/** The status of columnar replicas as sessions see it. `sql/columnar` implements it. */

import type { TableInfo } from '../../../engine/index.ts';

export interface ColumnarReplicaStatus {
  readonly isAvailable: boolean;
  /** The load progress, from 0 to 1. */
  readonly progress: number;
  /** The replica was created automatically, without ALTER TABLE. */
  readonly isAutomatic: boolean;
  /** The reason why the table has an automatic replica or not, or undefined if it was never considered. */
  readonly reason: string | undefined;
  readonly memoryBytes: number;
  readonly diskBytes: number;
}

export interface ColumnarStatus {
  statusOf(table: TableInfo): ColumnarReplicaStatus;
}
