/**
 * A columnar node: a cluster process that holds shards of the columnar replicas. It follows the schema and the CDC
 * feed as a gateway does, and executes plan fragments for the gateways.
 */

import { createHash } from 'node:crypto';
import { type Env, type PeriodicTask, type TemporaryFiles, tryOr } from '../../../base/index.ts';
import { COLUMNAR_NODES_TOPIC, type PdAdmin } from '../../../pd/index.ts';
import { LOST_NOTICE_MS, noticeTriggeredTask, type Storage } from '../../../tikv-lite/index.ts';
import { clusterCoordination } from '../../coordination/cluster-coordination.ts';
import { ColumnarUnavailableError } from '../../offload/failure.ts';
import { unpack } from '../../offload/packing.ts';
import type { WorkerQueryTask } from '../../offload/task.ts';
import { Catalog } from '../../schema/catalog/catalog.ts';
import type { ColumnarSettings } from '../columnar-replicas.ts';
import { NODE_POLL_MS } from '../limits.ts';
import { type FragmentRequest, fragmentStarter, type NodeTransport } from './node-links.ts';
import { NodeShards } from './node-shards.ts';
import type { NodeStatus } from './node-status.ts';
import { ShardPlacement } from './placement.ts';
import { type FragmentConsumer, ServedPlanFragment } from './served-part.ts';
import { FragmentResultCache, type StartFragment } from './shared-parts.ts';

export interface ColumnarNodeOptions {
  readonly env: Env;
  readonly storage: Storage;
  readonly driver: PdAdmin;
  readonly links: NodeTransport;
  /** The node's advertised address, which also identifies it. */
  readonly address: string;
  /** The build id. Only queries from the same build can be decoded. */
  readonly build: string;
  /** A directory, used for nothing else, in which replicas are persisted. */
  readonly directory: string;
  readonly columnar: Omit<ColumnarSettings, 'directory'>;
  readonly temporaryFiles?: TemporaryFiles | undefined;
  /** Called when the node has been removed from the cluster. */
  onRemoved(): void;
}

export class ColumnarNode {
  readonly shards: NodeShards;
  readonly #options: ColumnarNodeOptions;
  readonly #catalog: Catalog;
  readonly #pollTask: PeriodicTask;
  readonly #fragmentResults: FragmentResultCache;
  #nodes: readonly string[] = [];

  private constructor(options: ColumnarNodeOptions, catalog: Catalog) {
    this.#options = options;
    this.#catalog = catalog;
    const { env, storage, columnar, directory } = options;
    this.shards = new NodeShards(env, storage, catalog, { ...columnar, directory });
    this.#fragmentResults = new FragmentResultCache(env.timers);
    // While PD is unreachable, the current sharding stays in effect.
    this.#pollTask = noticeTriggeredTask({
      timers: env.timers,
      notices: storage.notices,
      topics: [COLUMNAR_NODES_TOPIC],
      pollMs: NODE_POLL_MS,
      notifiedMs: () => (this.shards.hasOutdatedShards ? NODE_POLL_MS : LOST_NOTICE_MS),
      round: () => this.#pollNodeList(),
    });
  }

  /** Rejects with PdError if PD does not support columnar nodes. */
  static async open(options: ColumnarNodeOptions): Promise<ColumnarNode> {
    const { env, storage, driver, address } = options;
    const joined = await driver.ask({ kind: 'join-columnar-node', address });
    const coordination = clusterCoordination({ env, storage, address, hasClients: false });
    const catalog = await Catalog.open(storage, { clock: env.clock, timers: env.timers, coordination });
    const node = new ColumnarNode(options, catalog);
    node.#applyNodeList(joined.map((one) => one.address));
    node.#pollTask.startNow();
    return node;
  }

  #applyNodeList(nodes: readonly string[]): void {
    if (nodes.join() === this.#nodes.join()) return;
    this.#nodes = nodes;
    const position = nodes.indexOf(this.#options.address);
    if (position >= 0) this.shards.assign(position, nodes.length);
    else {
      this.shards.close();
      this.#options.onRemoved();
    }
  }

  async #pollNodeList(): Promise<void> {
    const { driver, links, build } = this.#options;
    const nodes = await driver.ask({ kind: 'columnar-nodes' });
    if (this.#pollTask.isClosed) return;
    this.#applyNodeList(nodes.map(({ address }) => address));
    if (this.shards.hasOutdatedShards) {
      this.shards.dropReplacedShards(await ShardPlacement.poll(links, this.#nodes, build));
    }
  }

  status(): NodeStatus {
    const { build } = this.#options;
    return { build, nodes: this.#nodes, tables: this.shards.tables() };
  }

  /** Starts a plan fragment, and returns a function that cancels it. */
  run(request: FragmentRequest, consumer: FragmentConsumer): () => void {
    const start: StartFragment = (own) => this.#startFragment(request, own);
    if (request.build !== this.#options.build || !isSharedFragment(request)) return start(consumer);
    const key = createHash('sha256').update(request.nodes.join()).update(request.query).digest('base64');
    return this.#fragmentResults.run(key, start, consumer);
  }

  #startFragment(request: FragmentRequest, consumer: FragmentConsumer): () => void {
    let isStopped = false;
    let part: ServedPlanFragment | undefined;
    const start = async (): Promise<void> => {
      const { links, build } = this.#options;
      if (request.build !== build) throw new ColumnarUnavailableError('a columnar node runs a different version');
      const replicas = this.shards.replicasOf({ index: request.shard, of: request.nodes.length });
      if (replicas === undefined) throw new ColumnarUnavailableError('the columnar nodes have changed');
      const host = await replicas.untilCaughtUp(request.tables, request.ts, {
        limitMs: request.patienceMs,
        checkInterrupted: () => {
          if (isStopped) throw new ColumnarUnavailableError('the query was cancelled');
        },
      });
      if (isStopped) return;
      part = new ServedPlanFragment(request.query, host, fragmentStarter(links, request), consumer);
      part.start();
    };
    start().catch((error: unknown) => consumer.fail(error));
    return () => {
      isStopped = true;
      part?.stop();
    };
  }

  async close(): Promise<void> {
    this.#pollTask.close();
    await this.#pollTask.untilIdle();
    this.shards.close();
    this.#fragmentResults.close();
    await this.#catalog.close();
  }
}

/** Returns false for a request that cannot be decoded, which then fails when it runs. */
function isSharedFragment({ query }: FragmentRequest): boolean {
  const body = Buffer.from(query.buffer, query.byteOffset, query.length);
  const unpackTask = (): WorkerQueryTask => unpack(body.subarray(4 + body.readUInt32LE(0)));
  return tryOr(false, () => unpackTask().spread?.part?.isRepeated === true);
}
