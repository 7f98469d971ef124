/**
 * Tries out what a server of local nodes will need, before anything in its directory changes. The nodes open their ports
 * and read their files only after the first one has converted the directory, and that step cannot be undone.
 */

import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { resolve } from 'node:path';
import {
  type Address,
  ConfigError,
  defined,
  listenOnSocket,
  ResourceStack,
  realEnv,
  realOutsideFiles,
  refuseHeldUpgrade,
  withResource,
} from '../../base/index.ts';
import {
  listFileNames,
  readStoreIdentity,
  refuseForeignDirectory,
  refuseNodeDirectory,
} from '../../tikv-lite/index.ts';
import { planEnrollment } from '../access/enrollment.ts';
import { readSecurity } from '../certificates/cluster-security.ts';
import { lockDirectory, parseAddress } from '../cluster-options.ts';
import type { Config } from '../config.ts';
import type { Layout, Topology } from '../data-directory/layout.ts';
import { readInitScript } from '../init-script.ts';
import { joinsAnotherNode } from '../node/settings.ts';
import { HOST, PORT_RANGE_SIZE } from '../playground/layout.ts';
import { resolveSecureFilePriv } from '../secure-folder.ts';
import { describeLocalNode } from './describe.ts';
import type { LocalNodePlan } from './plan.ts';
import { roleStatusPorts } from './role-status-ports.ts';

interface NeededPort extends Address {
  /** What the user can do if the port is taken. */
  readonly remedy: string;
}

function reservedPortRemedy({ server }: Config): string {
  return `the local nodes use the ${PORT_RANGE_SIZE} ports from ${server['sql-port']}, so choose another --sql-port`;
}

/** Returns the ports of the stores. `config` is that of the server. */
function storePorts(config: Config, plans: readonly LocalNodePlan[]): readonly NeededPort[] {
  const reserved = reservedPortRemedy(config);
  const consecutive = `the ${plans.length} local nodes listen on consecutive ports, so choose another --addr`;
  return plans.flatMap(({ config: { node, server }, isFirst }) => [
    { ...parseAddress(node.addr), remedy: config.node.addr === '' ? reserved : consecutive },
    {
      host: server.host,
      port: server['status-port'],
      remedy: isFirst ? 'choose another with --status-port' : reserved,
    },
  ]);
}

function clientPorts(config: Config, plans: readonly LocalNodePlan[], { sharesPort }: Topology): readonly NeededPort[] {
  const { server, http, flight } = config;
  const { host } = server;
  const sqlPorts = new Set(plans.map((plan) => plan.config.server['sql-port']));
  const forwarded = sharesPort ? [] : roleStatusPorts(plans);
  return [
    ...[...sqlPorts].map((port) => ({ host, port, remedy: 'choose another with --sql-port' })),
    ...forwarded.map(({ port }) => ({ host: HOST, port, remedy: reservedPortRemedy(config) })),
    ...(http.mode === 'on' ? [{ host, port: http.port, remedy: 'choose another with --http-port' }] : []),
    ...(flight.mode === 'on' ? [{ host: flight.host, port: flight.port, remedy: 'change flight.port' }] : []),
  ];
}

function newProbe(opened: ResourceStack): Server {
  const probe = createServer((socket) => socket.destroy());
  return opened.add(probe, (it) => new Promise<void>((done) => it.close(() => done())));
}

/** Holds all ports at once, so that two settings with the same port are noticed too. */
function requireFreePorts(ports: readonly NeededPort[]): Promise<void> {
  return withResource(new ResourceStack(), async (opened) => {
    for (const { host, port, remedy } of ports)
      await once(newProbe(opened).listen({ host, port }), 'listening').catch((error: NodeJS.ErrnoException) => {
        throw error.code === 'EADDRINUSE'
          ? new ConfigError(`port ${port} on ${host} is already in use; ${remedy}`)
          : error;
      });
  });
}

async function checkDirectory({ directory, kind }: Layout, { isInCluster }: Topology): Promise<void> {
  const { disk } = realEnv;
  await refuseForeignDirectory(disk, directory);
  if (kind === 'node' && !isInCluster) await refuseNodeDirectory(disk, directory);
  if ((await listFileNames(disk, directory)).length > 0) await (await lockDirectory(disk, directory)).release();
}

export interface PlannedServer {
  readonly config: Config;
  readonly layout: Layout;
  readonly topology: Topology;
  readonly plans: readonly LocalNodePlan[];
  /** The former nodes, if they must run first to give up their data. Otherwise this is empty. */
  readonly drainPlans: readonly LocalNodePlan[];
}

/** Creates the directory if it is new. Rejects with ConfigError, StoreError, ExpectedError or a listen error. */
export async function checkStart({ config, layout, topology, plans, drainPlans }: PlannedServer): Promise<void> {
  const { init, socket, 'secure-file-priv': secureFolder } = config.server;
  await checkDirectory(layout, topology);
  if (config.server['hold-upgrade'])
    refuseHeldUpgrade(layout.directory, await readStoreIdentity(realEnv.disk, layout.directory));
  await requireFreePorts([...storePorts(config, plans), ...clientPorts(config, plans, topology)]);
  await requireFreePorts(storePorts(config, drainPlans));
  if ((await readSecurity(realEnv, config)) === undefined)
    await planEnrollment(realEnv, describeLocalNode(defined(plans[0], 'a server has a node'), []));
  if (init !== '' && !joinsAnotherNode(config)) readInitScript(init);
  // The following paths may be inside the directory.
  await realEnv.disk.makeDirectory(layout.directory);
  await resolveSecureFilePriv(realOutsideFiles, secureFolder);
  if (socket !== '')
    await withResource(new ResourceStack(), (opened) => listenOnSocket(newProbe(opened), { path: resolve(socket) }));
}
