/** The processes of an aged cluster, and SQL that runs on whichever gateway is up. */

import { MemoryDisk, type SeededRandom } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import type { RunSql } from '../../support/past/aged-tables.ts';
import { type GatewayLife, GatewayProcess } from '../binlog/gateway-process.ts';
import { NodeProcess } from '../binlog/node-process.ts';
import { openSession, query } from '../binlog/tables.ts';
import type { Host } from '../cluster/host.ts';
import type { ClusterWorld } from '../cluster/world.ts';

const POLL_MS = 50;
const LONGEST_ABSENCE_MS = 1500;
const MAX_BINLOG_NODES = 3;
const MAX_STORES = 5;

export interface Connection {
  readonly gateway: GatewayLife;
  /** Rejects with SqlError, also if the gateway crashes. */
  readonly run: RunSql;
  killQuery(): void;
}

export class AgedDeployment {
  readonly cluster: ClusterWorld;
  readonly gateways: readonly GatewayProcess[];
  /** It begins with one, as a single server does. The others join with empty disks. */
  readonly binlogNodes: NodeProcess[];
  readonly #random: SeededRandom;
  #machines = 0;
  #sessions = 0;

  constructor(cluster: ClusterWorld) {
    this.cluster = cluster;
    this.#random = cluster.world.random.fork();
    this.binlogNodes = [new NodeProcess(cluster, 'binlog', (feed) => feed)];
    const options = { backupDisk: new MemoryDisk() };
    this.gateways = ['gateway-1', 'gateway-2'].map(
      (name, at) => new GatewayProcess(cluster, cluster.nodes[at] ?? name, this.binlogNodes, undefined, options),
    );
  }

  async start(): Promise<void> {
    const { cluster } = this;
    await cluster.start();
    for (const [at, node] of cluster.nodes.entries()) node.gateway = this.gateways[at];
    for (const process of [...this.binlogNodes, ...this.gateways]) cluster.boot(process);
  }

  pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.cluster.world.queue.schedule(ms, resolve));
  }

  /** Waits for a gateway, and opens a session on it. */
  async connect(): Promise<Connection> {
    for (; ; await this.pause(POLL_MS)) {
      const { life: gateway, host } = this.gateways[this.#random.below(this.gateways.length)] as GatewayProcess;
      if (gateway === undefined) continue;
      const { life } = host;
      const session = openSession(gateway.sql, ++this.#sessions);
      const run: RunSql = async (sql) => (await this.whileUp(host, life, () => query(session, sql))).resultRows;
      return { gateway, run, killQuery: () => session.kill('query') };
    }
  }

  /** Runs work on a process. The promises of a crashed process never settle, so this rejects in their place. */
  whileUp<T>(host: Host, life: number, work: () => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      let isSettled = false;
      const watch = (): void => {
        if (host.life !== life) reject(sqlErrors.unknownError(`${host.name} has crashed`));
        else if (!isSettled) this.cluster.world.queue.schedule(POLL_MS, watch);
      };
      watch();
      if (host.life !== life) return;
      work()
        .finally(() => {
          isSettled = true;
        })
        .then(resolve, reject);
    });
  }

  /** Cuts the power of a random process, or of all stores. */
  async crash(): Promise<void> {
    const { cluster } = this;
    const groups = [this.gateways, this.binlogNodes, cluster.stores].map((all) => [
      all[this.#random.below(all.length)],
    ]);
    const victims = groups[this.#random.below(groups.length + 1)] ?? cluster.stores;
    await this.#inOwnEvent(() => {
      for (const victim of victims) if (victim) cluster.powerCycle(victim, this.#random.below(LONGEST_ABSENCE_MS));
    });
  }

  restartStore(): Promise<void> {
    const { cluster } = this;
    return this.#inOwnEvent(() => cluster.restart(cluster.stores[this.#random.below(cluster.stores.length)]!));
  }

  /** Adds a store and a binlog node. Once there are enough binlog nodes, the newest loses its disk instead. */
  grow(): Promise<void> {
    const { cluster, binlogNodes } = this;
    return this.#inOwnEvent(() => {
      const number = ++this.#machines;
      if (cluster.nodes.length === 0 && cluster.stores.length < MAX_STORES) cluster.addStore(`store-new-${number}`);
      if (binlogNodes.length === MAX_BINLOG_NODES) cluster.switchOff(binlogNodes.pop() as NodeProcess);
      const node = new NodeProcess(cluster, `binlog-new-${number}`, (feed) => feed, binlogNodes[0]);
      binlogNodes.push(node);
      cluster.boot(node);
    });
  }

  /** A crash must not happen among the promise callbacks of its process. */
  #inOwnEvent(action: () => void): Promise<void> {
    return new Promise((resolve) => void this.cluster.world.queue.schedule(0, () => resolve(action())));
  }
}
