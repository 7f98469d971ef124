/**
 * Migrates a directory of local nodes, which releases up to 0.19 wrote with `--cores` or `--stores`. Without a cluster, it
 * becomes a single server before that starts. In a cluster, it becomes one node while that serves.
 */

import { ConfigError, createLogger, defined, realEnv } from '../../base/index.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import { describeProcess } from '../assembly/presets.ts';
import type { Config } from '../config.ts';
import { type Layout, type LocalNodes, readLayout } from '../data-directory/layout.ts';
import { type RunOptions, untilStopped } from '../run-process.ts';
import { describeLocalStores } from './describe.ts';
import { drainNodes } from './drain.ts';
import { convertToSingleServer } from './to-single-server.ts';

function say(message: string): void {
  process.stderr.write(`shoal: ${message}\n`);
}

/** Exits on a signal, and the next start continues. */
async function migrateServer(first: ProcessDescription, { endWithInput }: RunOptions): Promise<void> {
  const { config, directories, formerStores } = first;
  if (config.server['hold-upgrade'])
    throw new ConfigError(
      `--hold-upgrade: ${directories.data} has local nodes, whose migration cannot be rolled back; copy the directory, and omit this flag`,
    );
  // The stores would warn about each other while they open and close.
  const log = createLogger({ level: config.log.level === 'debug' ? 'debug' : 'error' });
  let isDone = false;
  void untilStopped(endWithInput).then(() => isDone || process.exit());
  say(`migrating the local nodes in ${directories.data} to a single server; clients can connect after that`);
  if (formerStores !== undefined) await drainNodes(first, log, say);
  await convertToSingleServer(first, log);
  isDone = true;
}

/** Returns the process to run. Rejects with ConfigError, StoreError, PdError, DiskError or a listen error. */
export async function migrateLocalNodes(
  config: Config,
  layout: Layout,
  nodes: LocalNodes,
  options: RunOptions,
): Promise<ProcessDescription> {
  const [own, ...stores] = describeLocalStores(config, layout, nodes, realEnv.host);
  const first = defined(own, 'a server has a node');
  const former = stores.length > 0 && { formerStores: { nodes, stores } };
  if (!nodes.isInCluster) {
    await migrateServer({ ...first, ...former }, options);
    return describeProcess('start', config, await readLayout(realEnv.disk, layout.directory));
  }
  const node = describeProcess('start', config, layout);
  return {
    ...node,
    ...former,
    roles: node.roles.flatMap((role) => (role === 'store' ? [role, 'former-stores'] : [role])),
    config: { ...node.config, store: first.config.store },
  };
}
