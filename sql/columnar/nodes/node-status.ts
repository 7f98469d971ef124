/** The status that a columnar node reports, as JSON. Later versions may add fields. */

import type { VectorIndexRows } from '../../session/state/columnar-status.ts';
import type { Shard } from '../shard.ts';

export interface NodeTableStatus {
  readonly id: number;
  /** The node has loaded its whole shard and has caught up with the stores. */
  readonly isAvailable: boolean;
  /** The number of rows read during the initial load, including those of other shards. */
  readonly loadedRows: number;
  readonly memoryBytes: number;
  readonly diskBytes: number;
  readonly vectorIndexes?: readonly VectorIndexRows[] | undefined;
}

export interface ShardStatus extends NodeTableStatus {
  readonly shard: Shard;
}

export interface NodeStatus {
  readonly build: string;
  /** The addresses of all nodes in shard order, as this node knows them. */
  readonly nodes: readonly string[];
  /** A table has one entry for each shard of it that the node holds. */
  readonly tables: readonly ShardStatus[];
}
