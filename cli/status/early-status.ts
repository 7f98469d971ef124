/** The status port of a node or a gateway that still waits for its cluster. The SQL layer takes the port over. */

import { Metrics, type ResourceStack } from '../../base/index.ts';
import type { Config } from '../config.ts';
import { type StatusServer, startStatusServer } from './status-server.ts';

export interface StartingProcess {
  readonly role: string;
  /** Returns sentences that say what the process is waiting for. */
  obstacle(): Promise<string>;
  status(): Readonly<Record<string, unknown>>;
}

export interface EarlyStatus {
  readonly server: StatusServer;
  /** The metrics that are served until the takeover. */
  readonly metrics: Metrics;
  /** The standard metrics, which a process collects only once. */
  readonly processMetrics: Metrics;
}

export const WAITING_FOR_CLUSTER = 'The server is waiting for the cluster; its log says why.';

/** Rejects if the port is in use. */
export async function openEarlyStatus(
  { server: settings }: Config,
  { role, obstacle, status }: StartingProcess,
  opened: ResourceStack,
): Promise<EarlyStatus> {
  const [metrics, processMetrics] = [new Metrics(), new Metrics()];
  processMetrics.collectProcessMetrics();
  metrics.include(processMetrics);
  const server = await startStatusServer(
    { host: settings.host, port: settings['status-port'] },
    {
      role,
      metrics,
      isStarting: true,
      status: () => ({ isStarting: true, ...status() }),
      health: async () => {
        throw new Error(await obstacle());
      },
      isPreferred: () => false,
    },
  );
  return { server: opened.add(server), metrics, processMetrics };
}
