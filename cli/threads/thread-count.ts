/** Decides how many SQL threads `shoal start` runs. */

import { ConfigError, canMoveSockets } from '../../base/index.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import type { Config } from '../config.ts';
import type { Layout } from '../data-directory/layout.ts';

/** From this many cores on, the store's thread serves no TCP clients, because it is the one that limits writes. */
const CORES_FOR_DEDICATED_STORE = 4;
/** Without `--cores`, this many connections stay on the store's thread, and further threads start at this ratio. */
export const CONNECTIONS_PER_THREAD = 4;

/** Returns false if the cores are for local nodes. Throws ConfigError if the settings conflict. */
export function usesSqlThreads({ server, node }: Config, layout: Layout): boolean {
  if (server.cores === 0 || node.addr !== '' || layout.kind === 'local-nodes') return false;
  if (server.stores > 0 || server.gateways > 0)
    throw new ConfigError('--cores cannot be combined with --stores or --gateways');
  if (server.memory && server.cores > 1) throw new ConfigError('--memory cannot be combined with --cores');
  return true;
}

export function sqlThreadsOf(
  { server }: Config,
  processors: number,
): Pick<ProcessDescription, 'sqlThreads' | 'warnings' | 'notes'> {
  const isAutomatic = server.cores === 0;
  const cores = isAutomatic ? processors : server.cores;
  if (cores <= 1 || server.memory) return {};
  const onOneThread = (reason: string): ReturnType<typeof sqlThreadsOf> => ({
    [isAutomatic ? 'notes' : 'warnings']: [`SQL runs on one thread, because ${reason}`],
  });
  if (!canMoveSockets()) return onOneThread('more need Node.js 24.24, 26 or later, on another system than Windows');
  if (server['hold-upgrade']) return onOneThread('--hold-upgrade is set');
  const hasDedicatedStore = cores >= CORES_FOR_DEDICATED_STORE;
  return { sqlThreads: { count: hasDedicatedStore ? cores : cores - 1, isAutomatic, hasDedicatedStore } };
}

/** Threads are added in a few large steps, because the connections that arrive during a step wait for it. */
export function threadsForConnections(connections: number): number {
  return connections <= CONNECTIONS_PER_THREAD ? 0 : 2 ** Math.ceil(Math.log2(connections / CONNECTIONS_PER_THREAD));
}
