/** Decides how many SQL threads `shoal start --cores` runs. */

import { ConfigError, canMoveSockets } from '../../base/index.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import type { Config } from '../config.ts';
import type { Layout } from '../data-directory/layout.ts';

/** From this many cores on, the store's thread serves no TCP clients, because it is the one that limits writes. */
const CORES_FOR_DEDICATED_STORE = 4;

/** Returns false if the cores are for local nodes. Throws ConfigError if the settings conflict. */
export function usesSqlThreads({ server, node }: Config, layout: Layout): boolean {
  if (server.cores === 0 || node.addr !== '' || layout.kind === 'local-nodes') return false;
  if (server.stores > 0 || server.gateways > 0)
    throw new ConfigError('--cores cannot be combined with --stores or --gateways');
  if (server.memory && server.cores > 1) throw new ConfigError('--memory cannot be combined with --cores');
  return true;
}

export function sqlThreadsOf({ server }: Config): Pick<ProcessDescription, 'sqlThreads' | 'warnings'> {
  const { cores } = server;
  if (cores <= 1) return {};
  if (!canMoveSockets()) return { warnings: ['--cores needs Node.js 24.24, 26 or later; SQL runs on one thread'] };
  if (server['hold-upgrade']) return { warnings: ['--cores is ignored with --hold-upgrade; SQL runs on one thread'] };
  return { sqlThreads: servesOnStoreThread(cores) ? cores - 1 : cores };
}

export function servesOnStoreThread(cores: number): boolean {
  return cores < CORES_FOR_DEDICATED_STORE;
}
