/**
 * Routes access to columnar replicas: to the cluster's columnar nodes if there are any, and otherwise to this server's
 * replica process. The planner, queries and system tables all go through this class.
 */

import type { Ts } from '../../base/index.ts';
import type { TableInfo } from '../../engine/index.ts';
import type { ColumnarUnavailableError } from '../offload/failure.ts';
import type { QueryHost } from '../offload/helper-host.ts';
import type { FragmentStarter } from '../offload/parts.ts';
import type { ShardedReplicas } from '../offload/task.ts';
import { needsColumnarReplica } from '../schema/catalog/columnar-replicas.ts';
import type { ColumnarReplicaStatus, ColumnarStatus } from '../session/state/columnar-status.ts';
import type { CatchUpWaitLimit, ColumnarReplicas } from './columnar-replicas.ts';
import type { ColumnarNodes } from './nodes/columnar-nodes.ts';

/** The route from one query to the replicas of its tables. */
export interface ColumnarRoute {
  readonly spread?: ShardedReplicas | undefined;
  /** Rejects with ColumnarUnavailableError, or with any error that `checkInterrupted` throws. */
  reach(
    ts: Ts,
    waitLimit: CatchUpWaitLimit,
  ): Promise<{ readonly host: QueryHost; readonly nodes?: FragmentStarter | undefined }>;
  /** Returns a route to other copies after a node has failed, or undefined if there are none. */
  failover?(error: ColumnarUnavailableError): ColumnarRoute | undefined;
}

/** The replicas of this server. Another of its threads may manage them. */
export interface OwnReplicas extends Pick<ColumnarReplicas, 'epoch' | 'tracksReads' | 'note' | 'isReady' | 'statusOf'> {
  suspend?(isSuspended: boolean): void;
  untilCaughtUp(tables: readonly number[], ts: Ts, waitLimit: CatchUpWaitLimit): Promise<QueryHost>;
}

export class ColumnarRouter implements ColumnarStatus {
  readonly #replicas: OwnReplicas;
  readonly #nodes: ColumnarNodes | undefined;
  readonly #tableRows: (tableId: number) => number;

  constructor(replicas: OwnReplicas, nodes: ColumnarNodes | undefined, tableRows: (tableId: number) => number) {
    this.#replicas = replicas;
    this.#nodes = nodes;
    this.#tableRows = tableRows;
    if (nodes !== undefined) nodes.onChange = () => replicas.suspend?.(nodes.hasNodes);
  }

  #remoteNodes(): ColumnarNodes | undefined {
    return this.#nodes?.hasNodes === true ? this.#nodes : undefined;
  }

  /** Changes whenever a table gains or loses its replica. */
  get epoch(): number {
    return this.#replicas.epoch + (this.#nodes?.epoch ?? 0);
  }

  /** Whether automatic replicas are enabled, so that callers should report reads with `note`. */
  get tracksReads(): boolean {
    return this.#remoteNodes() === undefined && this.#replicas.tracksReads;
  }

  note(tables: readonly number[], rows: number): void {
    this.#replicas.note(tables, rows);
  }

  isReady(tableId: number): boolean {
    return (this.#remoteNodes() ?? this.#replicas).isReady(tableId);
  }

  route(tables: readonly number[]): ColumnarRoute {
    const replicas = this.#replicas;
    return (
      this.#remoteNodes()?.route(tables) ?? {
        reach: async (ts, waitLimit) => ({ host: await replicas.untilCaughtUp(tables, ts, waitLimit) }),
      }
    );
  }

  statusOf(table: TableInfo): ColumnarReplicaStatus {
    const status = this.#remoteNodes()?.placement.statusOf(table, this.#tableRows(table.id));
    if (status === undefined) return this.#replicas.statusOf(table);
    return { ...status, isAvailable: status.isAvailable && needsColumnarReplica(table) };
  }
}
