/**
 * A gateway's view of the cluster's columnar nodes: their addresses, their replicas, and the routing of queries to
 * them.
 */

import { type Env, type PeriodicTask, reportIfBug } from '../../../base/index.ts';
import { COLUMNAR_NODES_TOPIC, type PdAdmin } from '../../../pd/index.ts';
import { LOST_NOTICE_MS, noticeTriggeredTask } from '../../../tikv-lite/index.ts';
import { ColumnarUnavailableError } from '../../offload/failure.ts';
import { HelperPool, type HelperSettings } from '../../offload/helper-pool.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import { needsColumnarReplica } from '../../schema/catalog/columnar-replicas.ts';
import type { ColumnarRoute } from '../columnar-router.ts';
import { NODE_POLL_MS } from '../limits.ts';
import { fragmentStarter, type NodeTransport } from './node-links.ts';
import type { NodeStatus, NodeTableStatus } from './node-status.ts';

export interface ColumnarNodesOptions {
  readonly env: Env;
  readonly catalog: Catalog;
  readonly driver: PdAdmin;
  readonly links: NodeTransport;
  /** The build id. Only nodes of the same build can decode this gateway's queries. */
  readonly build: string;
  /** The helper processes that run the final part of a plan over the rows from all nodes. */
  readonly helpers: HelperSettings;
}

export class ColumnarNodes {
  readonly #options: ColumnarNodesOptions;
  readonly #workerPool: HelperPool;
  readonly #pollTask: PeriodicTask;
  #nodes: readonly string[] = [];
  /** The status of each node, or undefined if it is unreachable or has a different build or node list. */
  #statuses: readonly (NodeStatus | undefined)[] = [];
  /** The tables whose replica is available on all nodes. */
  #readyTableIds: ReadonlySet<number> = new Set();
  /** Changes whenever the set of available tables does. */
  epoch = 0;
  /** Called when the first node has joined or the last one has been removed. */
  onChange: (() => void) | undefined;

  constructor(options: ColumnarNodesOptions) {
    this.#options = options;
    const { env, catalog, helpers } = options;
    this.#workerPool = new HelperPool(env, helpers);
    this.#pollTask = noticeTriggeredTask({
      timers: env.timers,
      notices: catalog.storage.notices,
      topics: [COLUMNAR_NODES_TOPIC, 'schema'],
      pollMs: NODE_POLL_MS,
      delayMs: NODE_POLL_MS / 2,
      notifiedMs: () => (this.#needsPolling() ? NODE_POLL_MS : LOST_NOTICE_MS),
      round: () => this.#poll(),
    });
    this.#pollTask.startNow();
  }

  /** The processes of this gateway that combine the results of the nodes. */
  get processIds(): readonly number[] {
    return this.#workerPool.processIds;
  }

  async #poll(): Promise<void> {
    const { driver, links } = this.#options;
    // PD may be unreachable, or of an earlier version without columnar nodes.
    const listed = await driver.ask({ kind: 'columnar-nodes' }).catch(reportIfBug);
    const nodes = listed?.map(({ address }) => address) ?? this.#nodes;
    const statuses = await Promise.all(nodes.map((address) => links.status(address).catch(reportIfBug)));
    const hadNodes = this.hasNodes;
    this.#nodes = nodes;
    this.#statuses = statuses.map((status) =>
      status !== undefined && this.#isCompatible(status) ? status : undefined,
    );
    const ready = this.#readyTables();
    const isSame = ready.size === this.#readyTableIds.size && [...ready].every((id) => this.#readyTableIds.has(id));
    this.#readyTableIds = ready;
    if (!isSame) this.epoch++;
    if (hadNodes !== this.hasNodes) this.onChange?.();
  }

  /** Nodes publish no notices, so they are polled while they have replicas or are not in order. */
  #needsPolling(): boolean {
    if (!this.hasNodes) return false;
    if (this.#statuses.some((status) => status === undefined || status.tables.length > 0)) return true;
    const databases = [...this.#options.catalog.snapshot().databases.values()];
    return databases.some(({ tables }) => [...tables.values()].some((table) => needsColumnarReplica(table)));
  }

  #isCompatible({ build, nodes }: NodeStatus): boolean {
    return build === this.#options.build && nodes.join() === this.#nodes.join();
  }

  #readyTables(): ReadonlySet<number> {
    const [first, ...others] = this.#statuses.map(
      (status) => new Set(status?.tables.flatMap(({ id, isAvailable }) => (isAvailable ? [id] : [])) ?? []),
    );
    return new Set([...(first ?? [])].filter((id) => others.every((other) => other.has(id))));
  }

  /** Whether the cluster has columnar nodes. If so, gateways keep no replicas of their own. */
  get hasNodes(): boolean {
    return this.#nodes.length > 0;
  }

  isReady(tableId: number): boolean {
    return this.#readyTableIds.has(tableId);
  }

  /**
   * Returns each node's status for a table. An entry is undefined if the node is unreachable or has no shard of it yet.
   */
  shardsOf(tableId: number): readonly (NodeTableStatus | undefined)[] {
    return this.#statuses.map((status) => status?.tables.find(({ id }) => id === tableId));
  }

  route(): ColumnarRoute {
    const nodes = this.#nodes;
    return {
      spread: { nodes: nodes.length },
      reach: async (tables, _, { limitMs }) => {
        if (!tables.every((id) => this.isReady(id)))
          throw new ColumnarUnavailableError('a columnar node has no available replica');
        const { links, build } = this.#options;
        return {
          host: this.#workerPool.acquireWorker(false),
          nodes: fragmentStarter(links, { nodes, build, patienceMs: limitMs }),
        };
      },
    };
  }

  async close(): Promise<void> {
    this.#pollTask.close();
    await this.#pollTask.untilIdle();
    this.#workerPool.close();
    this.#options.links.close();
  }
}
