/**
 * `shoal start --cores N`: runs one server as several nodes on this machine. It checks what the start needs, lowers the
 * number of nodes if necessary, and then serves.
 */

import { defined, pause, ResourceStack, realEnv, SECOND_MS, withResource } from '../../base/index.ts';
import type { ListeningRole } from '../assembly/process.ts';
import type { Config } from '../config.ts';
import {
  beginConversion,
  cancelConversion,
  type Layout,
  readLayout,
  type Topology,
  writeTopology,
} from '../data-directory/layout.ts';
import { localNodeBudgetMb, localStoreBudgetMb } from '../memory-settings.ts';
import { printReady, type RunOptions, untilStopped } from '../run-process.ts';
import { describeLocalNode } from './describe.ts';
import { drainNodes, forgetDrainedNodes } from './drain.ts';
import { NodeGroup } from './node-group.ts';
import type { NodeProcess } from './node-process.ts';
import { withPd } from './pd-session.ts';
import { planLocalNodes } from './plan.ts';
import { checkStart, type PlannedServer } from './preflight.ts';
import { openRoleStatusPorts } from './role-status-ports.ts';
import { openSharedPort } from './shared-port.ts';
import { greetingOf, readyLines } from './summary.ts';
import { becomesCluster, needsDraining } from './topology.ts';

const CLUSTER_REPLICAS = 3;

function warn(message: string): void {
  process.stderr.write(`shoal: ${message}\n`);
}

async function setMaxReplicas(config: Config, endpoints: readonly string[], count: number): Promise<void> {
  await withPd(config, endpoints, (pd) => pd.ask({ kind: 'set', name: 'max-replicas', value: String(count) }));
}

/**
 * Resolves with the listeners of the first node. Each step is recorded so that a crash only repeats it. New nodes are
 * recorded before they can hold data, but count as kept only once the server is ready.
 */
async function startNodes(
  { config, layout, topology }: PlannedServer,
  nodes: readonly NodeProcess[],
): Promise<readonly ListeningRole[]> {
  const { disk } = realEnv;
  const { directory, topology: former } = layout;
  const [first, others] = [defined(nodes[0], 'a server has a node'), nodes.slice(1)];
  if (layout.kind === 'single-server' && !topology.isInCluster) await beginConversion(disk, directory);
  // From here on, the first node holds the lock of the directory.
  const endpoints = await first.open([]);
  if (former.nodes === 1 && !topology.isInCluster) await setMaxReplicas(config, endpoints, 1);
  const grows = becomesCluster(layout, topology);
  const keptNodes = topology.nodes > former.nodes ? (former.keptNodes ?? former.nodes) : former.keptNodes;
  const pending = { ...former, nodes: topology.nodes, keptNodes, isInCluster: topology.isInCluster };
  await writeTopology(disk, directory, grows ? { ...pending, isInCluster: false } : pending);
  await Promise.all(others.map((node) => node.open(endpoints)));
  if (grows) {
    // All stores now have the label that keeps the new replicas off this machine.
    await setMaxReplicas(config, endpoints, CLUSTER_REPLICAS);
    await writeTopology(disk, directory, pending);
  }
  // The others start later, so that none of their ports opens before `--init` has run.
  const listeners = await first.proceed();
  await Promise.all(others.map((node) => node.proceed()));
  return listeners;
}

/** Resolves with undefined if the server is stopped, or one of its nodes fails, before `work` is done. */
async function unlessEnded<T>(work: Promise<T>, group: NodeGroup, stopped: Promise<unknown>): Promise<T | undefined> {
  const outcome = await Promise.race([work.then((value) => ({ value })), stopped.then(() => undefined), group.failed]);
  if (typeof outcome !== 'string') return outcome?.value;
  warn(`${outcome}; stopping the other processes of this server`);
  process.exitCode = 1;
  return undefined;
}

async function serve(server: PlannedServer, options: RunOptions, stopped: Promise<unknown>): Promise<void> {
  const { config, layout, topology, plans } = server;
  const group = new NodeGroup();
  const ports = new ResourceStack();
  let gracefulWaitMs = 0;
  try {
    const nodes = plans.map((plan) => group.spawn(plan, describeLocalNode));
    const listeners = await unlessEnded(startNodes(server, nodes), group, stopped);
    if (listeners === undefined) return;
    if (topology.sharesPort) await openSharedPort(config, nodes, ports);
    else await openRoleStatusPorts(plans, listeners.find(({ role }) => role === 'status')!.address.port, ports);
    await writeTopology(realEnv.disk, layout.directory, topology);
    if (options.json === true) printReady(readyLines(plans, listeners));
    else process.stdout.write(await greetingOf(plans, listeners));
    await unlessEnded(new Promise<never>(() => undefined), group, stopped);
    if (process.exitCode !== 1) gracefulWaitMs = config.server['graceful-wait-s'] * SECOND_MS;
  } finally {
    group.stopServing();
    await pause(realEnv.timers, gracefulWaitMs);
    await ports.close();
    await group.close();
    if (layout.kind === 'single-server')
      await cancelConversion(realEnv.disk, await readLayout(realEnv.disk, layout.directory));
  }
}

/** Returns the layout afterwards, or undefined if the server was stopped or a node has failed. */
async function lower(server: PlannedServer, stopped: Promise<unknown>): Promise<Layout | undefined> {
  const isDrained = await withResource(new NodeGroup(), (group) =>
    unlessEnded(
      drainNodes(server, group, warn).then(() => true),
      group,
      stopped,
    ),
  );
  if (isDrained !== true) return undefined;
  await forgetDrainedNodes(server);
  return readLayout(realEnv.disk, server.layout.directory);
}

/** Runs until it is stopped or a node exits. Rejects with ConfigError, DiskError, PdError or a listen error. */
export async function runLocalNodes(
  config: Config,
  layout: Layout,
  topology: Topology,
  options: RunOptions,
): Promise<void> {
  const { host } = realEnv;
  const { topology: former } = layout;
  const plans = planLocalNodes(config, layout, topology, localNodeBudgetMb(topology.nodes, config, host, warn));
  const drainPlans = needsDraining(former, topology)
    ? planLocalNodes(config, layout, { ...former, sharesPort: true }, localStoreBudgetMb(former.nodes, config, host))
    : [];
  const server = { config, layout, topology, plans, drainPlans };
  await checkStart(server);
  // The readers of the output may have exited.
  for (const output of [process.stdout, process.stderr]) output.on('error', () => undefined);
  const stopped = untilStopped(options.endWithInput);
  const lowered = drainPlans.length === 0 ? layout : await lower(server, stopped);
  if (lowered !== undefined) await serve({ ...server, layout: lowered }, options, stopped);
}
