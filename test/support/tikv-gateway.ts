/** Starts a gateway process on a TiKV cluster, or on a PD and a store of its own in the TiKV-only mode. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { startCluster, TIKV_ONLY } from './cluster-process.ts';
import { startRole } from './role-process.ts';

export interface GatewayProcess {
  readonly pid: number;
  readonly port: number;
  readonly statusPort: number;
  stop(): Promise<void>;
}

/** Starts a gateway on the cluster whose PD has the address `pd`. */
export async function startGateway(pd: string): Promise<GatewayProcess> {
  const directory = await mkdtemp(join(tmpdir(), 'shoal-gateway-'));
  const remove = (): Promise<void> => rm(directory, { recursive: true, force: true });
  const args = ['--pd', pd, '--data-dir', directory, '--sql-port', '0', '--status-port', '0'];
  const role = await startRole('sql', args).catch(async (error: unknown) => {
    await remove();
    throw error;
  });
  return {
    pid: role.child.pid ?? 0,
    port: role.roles.get('sql')?.port ?? 0,
    statusPort: role.roles.get('status')?.port ?? 0,
    stop: () => role.end('SIGTERM').then(remove),
  };
}

/** Without `pd`, it also starts a cluster in the TiKV-only mode, which `stop` ends. */
export async function startTikvGateway(pd: string | undefined): Promise<GatewayProcess> {
  if (pd !== undefined) return startGateway(pd);
  const cluster = await startCluster({ stores: 1, gateways: 1, environment: TIKV_ONLY });
  const { pid = 0, port, statusPort = 0 } = cluster.gateways[0]!;
  return { pid, port, statusPort, stop: () => cluster.stop() };
}
