/**
 * A process of a cluster that holds its share of the rows of all tables with columnar copies. It follows the schema and what is
 * committed like a gateway, and computes parts of queries for those.
 */

import { join } from 'node:path';
import { type Env, PeriodicTask, type TemporaryFiles } from '../../../base/index.ts';
import type { PdAdmin } from '../../../pd/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { Catalog } from '../../catalog/catalog.ts';
import { SchemaSync } from '../../catalog/schema-sync.ts';
import { ColumnsUnavailable } from '../../offload/failure.ts';
import { ColumnarReplicas, type ColumnarSettings } from '../columnar-replicas.ts';
import { NODES_LOOK_MS } from '../limits.ts';
import { type NodeLinks, type PartRequest, partSource } from './node-links.ts';
import type { NodeStatus } from './node-status.ts';
import { type PartTaker, ServedPart } from './served-part.ts';

export interface ColumnarNodeOptions {
  readonly env: Env;
  readonly storage: Storage;
  readonly driver: PdAdmin;
  readonly links: NodeLinks;
  /** How others reach it: its name among the nodes. */
  readonly address: string;
  /** Only queries of the same program can be read. */
  readonly build: string;
  /** Where copies outlive a restart; nobody else writes there. */
  readonly directory: string;
  readonly columnar: Omit<ColumnarSettings, 'share' | 'directory'>;
  readonly temporaryFiles?: TemporaryFiles | undefined;
  /** It was taken out of the cluster. */
  onRemoved(): void;
}

export class ColumnarNode {
  readonly #options: ColumnarNodeOptions;
  readonly #catalog: Catalog;
  readonly #looks: PeriodicTask;
  #nodes: readonly string[] = [];
  #replicas: ColumnarReplicas | undefined;

  private constructor(options: ColumnarNodeOptions, catalog: Catalog) {
    this.#options = options;
    this.#catalog = catalog;
    const { timers } = options.env;
    this.#looks = new PeriodicTask({ timers, intervalMs: NODES_LOOK_MS, round: () => this.#look() });
  }

  /** Rejects with PdError where the placement driver knows no columnar nodes. */
  static async open(options: ColumnarNodeOptions): Promise<ColumnarNode> {
    const { env, storage, driver, address } = options;
    const joined = await driver.ask({ kind: 'join-columnar-node', address });
    const sync = new SchemaSync(env, storage, address, false);
    const catalog = await Catalog.open(storage, { clock: env.clock, timers: env.timers, sync });
    const node = new ColumnarNode(options, catalog);
    node.#place(joined.map((one) => one.address));
    node.#looks.start();
    return node;
  }

  /** Its share is another one as soon as there are more nodes, or fewer: then its copies are made anew. */
  #place(nodes: readonly string[]): void {
    if (nodes.join() === this.#nodes.join()) return;
    const { env, storage, address, columnar } = this.#options;
    this.#nodes = nodes;
    this.#replicas?.close();
    this.#replicas = undefined;
    const share = { index: nodes.indexOf(address), of: nodes.length };
    if (share.index < 0) {
      this.#options.onRemoved();
      return;
    }
    const place = `${share.index + 1}-of-${share.of}`;
    void this.#keepOnly(place);
    const directory = join(this.#options.directory, place);
    this.#replicas = new ColumnarReplicas(env, storage, this.#catalog, { ...columnar, share, directory });
  }

  /** Files of another share are of no use. */
  async #keepOnly(place: string): Promise<void> {
    const { env, directory } = this.#options;
    try {
      for (const name of await env.disk.list(directory)) {
        if (name !== place) await env.disk.remove(join(directory, name));
      }
    } catch {
      // There are none yet, or they stay.
    }
  }

  async #look(): Promise<void> {
    try {
      const nodes = await this.#options.driver.ask({ kind: 'columnar-nodes' });
      this.#place(nodes.map(({ address }) => address));
    } catch {
      // As long as nobody can tell, the shares stay as they are.
    }
  }

  get replicas(): ColumnarReplicas | undefined {
    return this.#replicas;
  }

  status(): NodeStatus {
    const { build } = this.#options;
    return { build, nodes: this.#nodes, tables: this.#replicas?.tables() ?? [] };
  }

  /** Answers how to stop it. */
  run(request: PartRequest, taker: PartTaker): () => void {
    let isStopped = false;
    let part: ServedPart | undefined;
    const start = async (): Promise<void> => {
      const { links, build } = this.#options;
      if (request.build !== build) throw new ColumnsUnavailable('a columnar node is of another version');
      if (request.nodes.join() !== this.#nodes.join() || this.#replicas === undefined) {
        throw new ColumnsUnavailable('the columnar nodes have changed');
      }
      const host = await this.#replicas.reach(request.tables, request.ts, {
        limitMs: request.patienceMs,
        checkInterrupted: () => {
          if (isStopped) throw new ColumnsUnavailable('nobody waits any more');
        },
      });
      if (isStopped) return;
      part = new ServedPart(request.query, host, partSource(links, request), taker);
      part.start();
    };
    start().catch((error: unknown) => taker.fail(error));
    return () => {
      isStopped = true;
      part?.stop();
    };
  }

  async close(): Promise<void> {
    this.#looks.close();
    await this.#looks.untilIdle();
    this.#replicas?.close();
    await this.#catalog.close();
  }
}
