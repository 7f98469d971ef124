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
import { MAX_FAILOVERS, NODE_POLL_MS } from '../limits.ts';
import { fragmentStarter, type NodeTransport } from './node-links.ts';
import { ShardPlacement } from './placement.ts';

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
  #placement = new ShardPlacement([], []);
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
    const { driver, links, build } = this.#options;
    // PD may be unreachable.
    const listed = await driver.ask({ kind: 'columnar-nodes' }).catch(reportIfBug);
    const nodes = listed?.map(({ address }) => address) ?? this.#placement.nodes;
    const placement = await ShardPlacement.poll(links, nodes, build);
    const hadNodes = this.hasNodes;
    const [before, ready] = [this.#placement.readyTableIds, placement.readyTableIds];
    const isSame = ready.size === before.size && [...ready].every((id) => before.has(id));
    this.#placement = placement;
    if (!isSame) this.epoch++;
    if (hadNodes !== this.hasNodes) this.onChange?.();
  }

  /** Nodes publish no notices, so they are polled while they have replicas or are not in order. */
  #needsPolling(): boolean {
    if (!this.hasNodes) return false;
    if (!this.#placement.isIdle) return true;
    const databases = [...this.#options.catalog.snapshot().databases.values()];
    return databases.some(({ tables }) => [...tables.values()].some((table) => needsColumnarReplica(table)));
  }

  /** Whether the cluster has columnar nodes. If so, gateways keep no replicas of their own. */
  get hasNodes(): boolean {
    return this.#placement.nodes.length > 0;
  }

  isReady(tableId: number): boolean {
    return this.#placement.readyTableIds.has(tableId);
  }

  get placement(): ShardPlacement {
    return this.#placement;
  }

  /** Returns the route to one copy of each shard of the tables, which avoids the nodes that have `failed`. */
  route(tables: readonly number[], failed: readonly string[] = []): ColumnarRoute {
    const nodes = this.#placement.chooseNodes(tables, failed);
    return {
      spread: { nodes: (nodes ?? this.#placement.nodes).length },
      reach: async (_, { limitMs }) => {
        if (nodes === undefined) throw new ColumnarUnavailableError('a columnar node has no available replica');
        const { links, build } = this.#options;
        return {
          host: this.#workerPool.acquireWorker(false),
          nodes: fragmentStarter(links, { nodes, build, patienceMs: limitMs }),
        };
      },
      failover: ({ node }) => {
        if (node === undefined || failed.length >= MAX_FAILOVERS) return undefined;
        const avoided = [...failed, node];
        return this.#placement.chooseNodes(tables, avoided) && this.route(tables, avoided);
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
