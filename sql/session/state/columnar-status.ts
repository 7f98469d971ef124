/** The status of columnar replicas as sessions see it. `sql/columnar` implements it. */

import type { TableInfo } from '../../../engine/index.ts';

/** The live rows of a vector index in one partition or shard. Searches scan those that are not indexed. */
export interface VectorIndexRows {
  readonly id: number;
  readonly indexed: number;
  /** The rows whose index is still to be built. */
  readonly waiting: number;
  /** The newest rows, which are too few for an index. */
  readonly recent: number;
}

export interface ColumnarReplicaStatus {
  readonly isAvailable: boolean;
  /** The number of up-to-date copies that every row has. */
  readonly availableReplicas: number;
  /** The load progress, from 0 to 1. */
  readonly progress: number;
  /** The replica was created automatically, without ALTER TABLE. */
  readonly isAutomatic: boolean;
  /** The reason why the table has an automatic replica or not, or undefined if it was never considered. */
  readonly reason: string | undefined;
  readonly memoryBytes: number;
  readonly diskBytes: number;
  readonly vectorIndexes?: readonly VectorIndexRows[] | undefined;
}

export const NO_REPLICA: ColumnarReplicaStatus = {
  isAvailable: false,
  availableReplicas: 0,
  progress: 0,
  isAutomatic: false,
  reason: undefined,
  memoryBytes: 0,
  diskBytes: 0,
};

export interface ColumnarStatus {
  statusOf(table: TableInfo): ColumnarReplicaStatus;
}
