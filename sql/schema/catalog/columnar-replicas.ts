/**
 * The number of columnar replicas of a table (SET TIFLASH REPLICA). It is stored in the table options, which cluster
 * members of every version preserve.
 */

import { runtime } from '../../../base/index.ts';
import { isVectorIndex, sqlErrors, type TableInfo } from '../../../engine/index.ts';

const REPLICA_TABLE_OPTION = 'tiflash_replica';

export function columnarReplicasOf({ options }: Pick<TableInfo, 'options'>): number {
  return Number(options[REPLICA_TABLE_OPTION] ?? 0);
}

/** Returns whether the table's definition calls for a replica. A vector index is stored in one. */
export function needsColumnarReplica(table: TableInfo): boolean {
  return columnarReplicasOf(table) > 0 || table.indexes.some(isVectorIndex);
}

/** Returns the options with `count` replicas. A count of 0 removes the option. */
export function withColumnarReplicas(options: TableInfo['options'], count: number): TableInfo['options'] {
  const { [REPLICA_TABLE_OPTION]: _, ...others } = options;
  return count === 0 ? others : { ...others, [REPLICA_TABLE_OPTION]: String(count) };
}

/** Throws 1235 where no replica can be kept. */
export function checkReplicaCount(count: number): void {
  if (runtime === 'browser' && count > 0) throw sqlErrors.notSupportedYet('columnar replicas in a browser');
}
