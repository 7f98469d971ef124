/** Decides how many SQL threads `shoal start` runs. */

import { ConfigError, canMoveSockets } from '../../base/index.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import type { Config } from '../config.ts';

/** From this many cores on, the store's thread serves no TCP clients, because it is the one that limits writes. */
const CORES_FOR_DEDICATED_STORE = 4;
/** Without `--cores`, this many connections stay on the store's thread, and further threads start at this ratio. */
export const CONNECTIONS_PER_THREAD = 4;

/** Throws ConfigError if the settings conflict. */
export function sqlThreadsOf(
  { server, node }: Config,
  processors: number,
): Pick<ProcessDescription, 'sqlThreads' | 'warnings' | 'notes'> {
  const isAutomatic = server.cores === 0;
  const cores = isAutomatic ? processors : server.cores;
  if (server.memory && server.cores > 1) throw new ConfigError('--memory cannot be combined with --cores');
  // The threads of a node send all their reads, and serving a small one costs the store more than running it.
  if (cores <= 1 || server.memory || (isAutomatic && node.addr !== '')) return {};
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
