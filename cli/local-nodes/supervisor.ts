/**
 * `shoal start --cores N`: runs one server as several nodes on this machine. Each region has one replica on the machine,
 * so every gateway needs every store: stores open before gateways and close after them, and all nodes stop if one does.
 */

import { defined, pause, ResourceStack, realEnv, SECOND_MS, withResource } from '../../base/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import { refuseNodeDirectory } from '../../tikv-lite/index.ts';
import { readSecurity } from '../certificates/cluster-security.ts';
import { commandClientOptions } from '../cluster-clients.ts';
import type { Config } from '../config.ts';
import { localNodeBudgetMb } from '../memory-settings.ts';
import { type ListeningRole, printReady, type RunOptions, untilStopped } from '../run-role.ts';
import { NodeProcess } from './node-process.ts';
import { planLocalNodes } from './plan.ts';
import { openRoleStatusPorts } from './role-status-ports.ts';
import { moveBinlog, type Topology, writeTopology } from './server-directory.ts';
import { openSharedPort } from './shared-port.ts';
import { greetingOf, readyLines } from './summary.ts';

const CLUSTER_REPLICAS = 3;

export interface LocalServer {
  readonly config: Config;
  readonly topology: Topology;
  /** What the data directory has recorded. */
  readonly former: Topology;
}

function warn(message: string): void {
  process.stderr.write(`shoal: ${message}\n`);
}

async function setMaxReplicas(config: Config, endpoints: readonly string[], count: number): Promise<void> {
  const pd = await GrpcPdClient.connect({ ...commandClientOptions(await readSecurity(realEnv, config)), endpoints });
  await withResource(pd, () => pd.ask({ kind: 'set', name: 'max-replicas', value: String(count) }));
}

/** Resolves with the listeners of the first node. Each step is recorded after it is done, so a crash only repeats it. */
async function startNodes(
  { config, topology, former }: LocalServer,
  nodes: readonly NodeProcess[],
): Promise<readonly ListeningRole[]> {
  const { disk } = realEnv;
  const { 'data-dir': directory } = config.server;
  const first = defined(nodes[0], 'a server has a node');
  first.send({ kind: 'start', plan: first.plan, endpoints: [] });
  // From here on, the first node holds the lock of the directory.
  const { endpoints } = await first.storeRegistered;
  if (former.nodes === 1 && !topology.isInCluster) await setMaxReplicas(config, endpoints, 1);
  const becomesCluster = former.nodes > 1 && !former.isInCluster && topology.isInCluster;
  await writeTopology(disk, directory, becomesCluster ? { ...topology, isInCluster: false } : topology);
  await moveBinlog(disk, directory);
  for (const node of nodes.slice(1)) node.send({ kind: 'start', plan: node.plan, endpoints });
  await Promise.all(nodes.map((node) => node.storeRegistered));
  if (becomesCluster) {
    // All stores now have the label that keeps the new replicas off this machine.
    await setMaxReplicas(config, endpoints, CLUSTER_REPLICAS);
    await writeTopology(disk, directory, topology);
  }
  // The others start later, so that none of their ports opens before `--init` has run.
  first.send({ kind: 'open-gateway' });
  const { listeners } = await first.ready;
  for (const node of nodes.slice(1)) node.send({ kind: 'open-gateway' });
  await Promise.all(nodes.map((node) => node.ready));
  return listeners;
}

/** The first node closes last, because it runs PD. */
async function closeStores(nodes: readonly NodeProcess[]): Promise<void> {
  await Promise.all(nodes.map((node) => node.stoppedServing));
  await Promise.all(nodes.slice(1).map((node) => node.closeStore()));
  await nodes[0]?.closeStore();
}

/** Runs until it is stopped or a node exits. Rejects with ConfigError, DiskError, PdError or a listen error. */
export async function runLocalNodes(server: LocalServer, options: RunOptions): Promise<void> {
  const { config, topology, former } = server;
  const plans = planLocalNodes(config, topology, localNodeBudgetMb(topology.nodes, config, realEnv.host, warn));
  if (former.nodes === 1 && !topology.isInCluster) await refuseNodeDirectory(realEnv.disk, config.server['data-dir']);
  // The readers of the output may have exited.
  for (const output of [process.stdout, process.stderr]) output.on('error', () => undefined);
  const stopped = untilStopped(options.endWithInput).then(() => undefined);
  const nodes = plans.map((plan) => new NodeProcess(plan));
  const ended = Promise.race([stopped, ...nodes.map((node) => node.stoppedServing)]);
  const sharedPort = new ResourceStack();
  let gracefulWaitMs = 0;
  try {
    const listeners = await Promise.race([startNodes(server, nodes), ended]);
    if (typeof listeners === 'object') {
      if (topology.sharesPort) await openSharedPort(config, nodes, sharedPort);
      else await openRoleStatusPorts(plans, listeners.find(({ role }) => role === 'status')!.address.port, sharedPort);
      gracefulWaitMs = config.server['graceful-wait-s'] * SECOND_MS;
      if (options.json === true) printReady(readyLines(plans, listeners));
      else process.stdout.write(greetingOf(plans, listeners));
    }
    const failure = await ended;
    if (failure === undefined) return;
    warn(`${failure}; stopping the other processes of this server`);
    process.exitCode = 1;
    gracefulWaitMs = 0;
  } finally {
    for (const node of nodes) node.send({ kind: 'stop' });
    await pause(realEnv.timers, gracefulWaitMs);
    await sharedPort.close();
    await closeStores(nodes);
  }
}
