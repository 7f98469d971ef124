/** Starts the servers on which large statements are compared, and measures their CPU time until they are idle again. */

import { setTimeout as delay } from 'node:timers/promises';
import type { ResourceStack } from '../../base/index.ts';
import { untilReplicated } from '../../test/support/cluster-view.ts';
import { startNodes } from '../../test/support/node-cluster.ts';
import { startServer } from '../../test/support/server-process.ts';
import { cpuMicros, writtenBytes } from '../oltp/cpu-time.ts';
import { openPeer } from '../oltp/peer.ts';
import type { Target } from '../oltp/sysbench.ts';

const IDLE_SECONDS = 11;
const environment = { SHOAL_LIMITS_MEMORY_BUDGET_MB: '2048' };

/** Returns the processes of a deployment. Clients use the first. */
export async function openDeployment(
  name: string,
  peerUrl: string | undefined,
  opened: ResourceStack,
): Promise<readonly Target[]> {
  if (name === 'mysql') return [opened.add(await openPeer(peerUrl, []), (it) => it.close())];
  if (name === 'nodes') {
    const cluster = opened.add(await startNodes(3, { environment }), (it) => it.stop());
    await untilReplicated(cluster, 3);
    return cluster.nodes.map(({ host, sqlPort, pid }) => ({ name, host, port: sqlPort, pid }));
  }
  if (name !== 'single') throw new Error('--servers takes mysql, single and nodes');
  const { host, sqlPort, child } = opened.add(await startServer({ environment }), (it) => it.stop());
  return [{ name, host, port: sqlPort, pid: child.pid }];
}

export interface Cost {
  readonly seconds: number;
  readonly cpuSeconds: number;
  readonly megabytes: number;
}

export function describeCost(cost: Cost, peer: Cost | undefined): string {
  const figure = (name: keyof Cost, digits: number, unit: string): string =>
    `${cost[name].toFixed(digits)} ${unit}${peer === undefined ? '' : ` (${(cost[name] / peer[name]).toFixed(1)}×)`}`;
  return `response ${figure('seconds', 2, 's')}, CPU ${figure('cpuSeconds', 1, 's')}, written ${figure('megabytes', 0, 'MB')}`;
}

export class Meter {
  readonly #processes: readonly Target[];
  #idleCores = 0;

  constructor(processes: readonly Target[]) {
    this.#processes = processes;
  }

  #cpuSeconds(): number {
    return this.#processes.reduce((sum, { pid }) => sum + (cpuMicros(pid) ?? Number.NaN), 0) / 1e6;
  }

  /** Also measures the idle load. A short spike, such as a garbage collection, does not prolong the wait. */
  async untilIdle(): Promise<void> {
    let idle: number[] = [];
    while (idle.length < IDLE_SECONDS) {
      const before = this.#cpuSeconds();
      await delay(1000);
      const cores = this.#cpuSeconds() - before;
      idle = cores > 0.3 + 0.05 * this.#processes.length ? [] : [...idle, cores];
    }
    this.#idleCores = Math.min(...idle);
  }

  async costOf(run: () => Promise<unknown>): Promise<Cost> {
    const written = (): number => this.#processes.reduce((sum, { pid }) => sum + (writtenBytes(pid) ?? Number.NaN), 0);
    const before = written();
    let seconds = 0;
    const cpuSeconds = await this.measure(async () => {
      const beganAt = performance.now();
      await run();
      seconds = (performance.now() - beganAt) / 1000;
    });
    return { seconds, cpuSeconds, megabytes: (written() - before) / 1e6 };
  }

  async measure(work: () => Promise<void>): Promise<number> {
    const [before, beganAt] = [this.#cpuSeconds(), performance.now()];
    await work();
    await this.untilIdle();
    return this.#cpuSeconds() - before - (this.#idleCores * (performance.now() - beganAt)) / 1000;
  }
}
