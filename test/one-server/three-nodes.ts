/** Three simulated nodes and a binlog node. Some seeds run the roles separately, on Shoal's stores or as on TiKV. */

import assert from 'node:assert/strict';
import { defined, type Timers } from '../../base/index.ts';
import type { SqlLayer } from '../../sql/index.ts';
import { GatewayProcess } from '../simulation/binlog/gateway-process.ts';
import { NodeProcess } from '../simulation/binlog/node-process.ts';
import { ClusterWorld } from '../simulation/cluster/world.ts';
import type { SimulatedMachine } from '../simulation/env/index.ts';
import { binlogLines, connect, LIMIT_MS, type Session, type Spread, untilStage } from './deployment.ts';

export const NODES: readonly number[] = [0, 1, 2];
export type Shape = 'nodes' | 'roles' | 'tikv';

export class ThreeNodes implements Spread {
  readonly shape: Shape;
  readonly world: ClusterWorld;
  readonly #binlog: NodeProcess;
  readonly #gateways: readonly GatewayProcess[];

  constructor(seed: number, shape: Shape) {
    this.shape = shape;
    const hasNodes = shape === 'nodes';
    this.world = new ClusterWorld({
      seed,
      stores: 3,
      drivers: hasNodes ? 3 : 1,
      hasNodes,
      isTikvOnly: shape === 'tikv',
      cacheBytes: 1 << 20,
      splitLimits: {},
      regionHeartbeatSeconds: 60,
      keepsLogs: true,
      schedule: {},
    });
    this.#binlog = new NodeProcess(this.world, 'binlog', (feed) => feed);
    this.#gateways = NODES.map(
      (node) =>
        new GatewayProcess(this.world, this.world.nodes[node] ?? `gateway-${node}`, [this.#binlog], undefined, {
          garbage: {},
        }),
    );
  }

  async start(): Promise<void> {
    await this.world.start();
    for (const [i, node] of this.world.nodes.entries()) node.gateway = this.#gateways[i];
    this.world.boot(this.#binlog);
    assert.ok(await this.run(LIMIT_MS, () => this.#binlog.node !== undefined), 'the binlog node does not start');
    for (const gateway of this.#gateways) this.world.boot(gateway);
    await this.untilAllRun();
  }

  async untilAllRun(): Promise<void> {
    assert.ok(await this.run(LIMIT_MS, () => this.#gateways.every(({ life }) => life)), 'a node does not start');
  }

  get available(): readonly number[] {
    return NODES.filter((node) => this.#gateway(node).life !== undefined && !this.machine(node).events.isFrozen);
  }

  get nowMs(): number {
    return this.world.nowMs;
  }

  incarnation(node: number): object {
    return this.layer(node);
  }

  connect(node: number, user: string): Promise<Session> {
    return connect(this.layer(node), user);
  }

  untilWaiting(session: Session, stage: string): Promise<boolean> {
    return untilStage(this, session, stage);
  }

  async globalNumbers(name: string): Promise<readonly number[]> {
    return this.available.map((node) => this.layer(node).context.globals.number(name));
  }

  binlogLines(): Promise<readonly string[]> {
    return binlogLines(defined(this.#binlog.node, 'the binlog node runs'));
  }

  layer(node: number): SqlLayer {
    return defined(this.#gateway(node).life, 'the node runs').sql;
  }

  timers(node: number): Timers {
    return this.machine(node).timers;
  }

  machine(node: number): SimulatedMachine {
    return this.#gateway(node).host.machine;
  }

  /** Cuts the power of a node for some time. */
  async crash(node: number, offMs: number): Promise<void> {
    this.world.world.queue.schedule(0, () => this.world.powerCycle(this.#gateway(node), offMs));
    await this.run(0);
  }

  run(limitMs: number, done?: () => boolean): Promise<boolean> {
    return this.world.run(limitMs, done);
  }

  settle<T>(pending: Promise<T>): Promise<T> {
    return this.world.world.settle(pending, LIMIT_MS);
  }

  #gateway(node: number): GatewayProcess {
    return defined(this.#gateways[node], 'there are three nodes');
  }
}
