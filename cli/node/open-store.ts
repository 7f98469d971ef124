/** Opens the store of a directory on a port of its own, without the other roles of a node. */

import { ConfigError, type Logger, ResourceStack, realEnv } from '../../base/index.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import type { ProcessContext } from '../assembly/process.ts';
import { RoleServer } from '../assembly/role-server.ts';
import { claimNodeDirectory } from '../data-directory/claim-directory.ts';
import { memorySettings } from '../memory-settings.ts';
import { openStoreComponent, type StoreComponent, type StoreRoleOptions } from '../roles/store.ts';
import { registerRolePlaceholders } from './membership.ts';

export interface OwnStore extends StoreComponent {
  readonly server: RoleServer;
  /** It closes after the store. */
  readonly ofPd: ResourceStack;
}

/** Returns the context of roles that run inside a process which was started for something else. */
export function contextOf(description: ProcessDescription, log: Logger): ProcessContext {
  const { config, memory } = memorySettings(description, realEnv.host, log);
  return { env: { ...realEnv, host: memory.host }, config, log, memory };
}

/** Rejects with ConfigError if the directory has no store. */
export async function openOwnStore(
  description: ProcessDescription,
  { log, ...place }: { readonly log: Logger } & Pick<StoreRoleOptions, 'endpoints' | 'rebuildsPd'>,
  opened: ResourceStack,
): Promise<OwnStore> {
  const process = contextOf(description, log);
  const { store: directory } = description.directories;
  const { claimed, storeClusterId } = await claimNodeDirectory(process.env, description.directories, opened);
  if (storeClusterId === undefined) throw new ConfigError(`${directory} holds no data: recover another node`);
  const server = await RoleServer.open(process, description, opened);
  registerRolePlaceholders(server.grpc);
  const ofPd = opened.add(new ResourceStack());
  const store = await openStoreComponent(server, { ...place, directory, claimed }, opened);
  await server.listen(opened);
  return { ...store, server, ofPd };
}
