/** Three nodes, of which the first leads PD and all regions. Heavy statements on it must cause no election. */

import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ResourceStack } from '../../base/index.ts';
import { type ClusterProcesses, type NodeProcess, startCluster } from '../support/cluster-process.ts';
import { untilReplicated } from '../support/cluster-view.ts';
import { pauseSchedulers, pdTerm, placeLeaders, placePdLeader, withPd } from '../support/leader-placement.ts';

export interface Disturbance {
  readonly elections: number;
  /** The CPU time of the longest iteration of the node's event loop, or 0 if all were short. */
  readonly blockedMs: number;
}

async function electionsOf({ host, statusPort }: NodeProcess): Promise<number> {
  const metrics = await (await fetch(`http://${host}:${statusPort}/metrics`)).text();
  const counts = [...metrics.matchAll(/^shoal_raft_elections(?:\{.*\})? (\d+)$/gm)];
  if (counts.length === 0) throw new Error('the node does not report its elections');
  return counts.reduce((sum, [, count]) => sum + Number(count), 0);
}

export class LeadingNode {
  readonly node: NodeProcess;
  readonly #cluster: ClusterProcesses;
  readonly #probeFile: string;
  readonly #opened: ResourceStack;
  #elections = 0;

  private constructor(cluster: ClusterProcesses, probeFile: string, opened: ResourceStack) {
    this.node = cluster.nodes[0]!;
    this.#cluster = cluster;
    this.#probeFile = probeFile;
    this.#opened = opened;
  }

  static async start(): Promise<LeadingNode> {
    const opened = new ResourceStack();
    try {
      const directory = opened.add(await mkdtemp(join(tmpdir(), 'shoal-nodes-')), (it) => rm(it, { recursive: true }));
      const file = join(directory, 'iterations');
      const probe = new URL(`./loop-probe.js?${new URLSearchParams({ file })}`, import.meta.url).href;
      const nodeArguments = (name: string): string[] => (name === 'node1' ? [`--import=${probe}`] : []);
      const cluster = opened.add(await startCluster({ nodes: 3, directory, nodeArguments }), (it) =>
        it.stop('SIGKILL'),
      );
      await untilReplicated(cluster, 3);
      await withPd(cluster, pauseSchedulers);
      const leading = new LeadingNode(cluster, file, opened);
      await leading.#lead();
      await writeFile(file, '');
      return leading;
    } catch (error) {
      await opened.close();
      throw error;
    }
  }

  /** Returns what has happened since the last call, and takes back the leaders that the node has lost. */
  async disturbance(): Promise<Disturbance> {
    const elections = (await this.#countElections()) - this.#elections;
    const blockedMs = Math.max(...(await readFile(this.#probeFile, 'utf8')).split('\n').map(Number));
    await writeFile(this.#probeFile, '');
    if (elections > 0) await this.#lead();
    return { elections, blockedMs };
  }

  stop(): Promise<void> {
    return this.#opened.close();
  }

  async #lead(): Promise<void> {
    await placePdLeader(this.#cluster, this.node);
    await withPd(this.#cluster, (pd) => placeLeaders(pd, () => this.node.address));
    this.#elections = await this.#countElections();
  }

  async #countElections(): Promise<number> {
    const counts = await Promise.all([pdTerm(this.#cluster, this.node), ...this.#cluster.nodes.map(electionsOf)]);
    return counts.reduce((sum, count) => sum + count);
  }
}
