/**
 * `shoal start --addr`: a node of a cluster. It runs a gateway, a store, a PD member and a binlog node in one process,
 * with the same code as the separate roles. Its data directory has the layout of a single server's.
 */

import { join } from 'node:path';
import { ConfigError, type Env, type Logger, type MemoryBudget, Opened } from '../../base/index.ts';
import { binlogpb, cdcpb, deadlock, debugpb, tikvpb } from '../../base/rpc/index.ts';
import { refuseForeignDirectory } from '../../tikv-lite/index.ts';
import { parseAddress } from '../cluster-options.ts';
import type { Config } from '../config.ts';
import { announceBinlog, openBinlogPart } from '../roles/binlog.ts';
import { openPdPart, untilLeadingAlone } from '../roles/pd.ts';
import { RoleServer } from '../roles/role-server.ts';
import { openGateway, openGatewayClients } from '../roles/sql.ts';
import { openStorePart } from '../roles/store.ts';
import type { RunningRole } from '../run-role.ts';

/** The services that need PD to open, and that therefore start after the port. */
const LATER_SERVICES = [
  tikvpb.TikvDefinition,
  cdcpb.ChangeDataDefinition,
  deadlock.DeadlockDefinition,
  debugpb.DebugDefinition,
  binlogpb.BinaryLogDefinition,
] as const;

/** Starts the node, waiting for as long as the cluster is unreachable. Rejects if a step fails. */
export async function openNode(env: Env, config: Config, log: Logger, memory: MemoryBudget): Promise<RunningRole> {
  const { 'data-dir': directory } = config.server;
  if (parseAddress(config.node.addr).port === 0)
    throw new ConfigError('node.addr: the port cannot be 0, because the other nodes must know it');
  const opened = new Opened();
  try {
    await refuseForeignDirectory(env.disk, directory);
    const server = await RoleServer.open({ env, config, log, memory }, { ...config.server, ...config.node }, opened);
    const { reachedAt, security, tlsStatus } = server;
    for (const service of LATER_SERVICES) server.grpc.reserve(service);
    const name = reachedAt.replaceAll(/[^A-Za-z0-9.]+/g, '-');
    const pdSettings = { ...config.pd, name, join: config.node.join, 'data-dir': join(directory, 'pd') };
    const driver = await openPdPart(server, pdSettings, opened);
    // The store closes after the port.
    const ofStore = opened.add(new Opened(), (it) => it.close());
    const address = await server.listen(opened);
    driver.member.reachableAt(reachedAt);
    await untilLeadingAlone(env, driver.member);
    const endpoints = [...config.node.join, reachedAt];
    const store = await openStorePart(server, { directory, endpoints, ownMember: driver.member }, ofStore);
    const { pd, node: ownStore, expelled } = store;
    await ownStore.registered;
    opened.add(driver.member, (it) => it.handOver());
    opened.add(ownStore, (it) => it.handOver());
    const clients = await openGatewayClients(server.process, { pd, endpoints, security, tlsStatus, ownStore }, opened);
    const roles = [store.source, driver.source];
    if (config.binlog.mode === 'on') {
      const place = { directory, pd, storage: clients.storage, feed: clients.feed };
      roles.push(await announceBinlog(server, await openBinlogPart(server, place, opened), place, opened));
    }
    const gateway = await openGateway(server.process, clients, roles, opened);
    return { ...gateway, listeners: [...gateway.listeners, { role: 'node', address }], expelled };
  } catch (error) {
    await opened.close();
    throw error;
  }
}
