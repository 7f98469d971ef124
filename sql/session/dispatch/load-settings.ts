/** Loads a server's copies of the stored settings: accounts, variables, resource groups and plan bindings. */

import type { ServerContext } from '../state/server-context.ts';
import { loadGcSettings } from '../variables/gc-settings.ts';
import { requireVariable } from '../variables/variable-definition.ts';

/** Each of these checks one key, and reads more only if it has changed. */
async function refreshVersionedSettings({ accounts, logSettings, resources, bindings }: ServerContext): Promise<void> {
  const groups = resources.groups.refresh().then((hasChanged) => hasChanged && resources.groupsChanged());
  await Promise.all([accounts.refresh(), logSettings?.refresh(), groups, bindings.refresh()]);
}

async function reloadAnnouncedVersion({ announcedVersion, globals }: ServerContext): Promise<void> {
  if (!(await announcedVersion.reload())) return;
  for (const [name, value] of announcedVersion.variables) globals.set(requireVariable(name), value);
}

/** Completes the settings of a starting server. A gateway then follows the changes that others make. */
export async function followSettings(server: ServerContext): Promise<void> {
  const { settings, sharedGlobals, persisted, storage, globals } = server;
  await sharedGlobals.join();
  let loadedVersion: number | undefined;
  await settings.start(async (version) => {
    // The records of the binlog and of garbage collection take precedence over the variables that show them.
    await sharedGlobals.load(version);
    const more =
      version === loadedVersion
        ? []
        : [persisted.reload(), loadGcSettings(storage, globals), reloadAnnouncedVersion(server)];
    await Promise.all([refreshVersionedSettings(server), ...more]);
    loadedVersion = version;
  });
}

/** Applies the settings on all gateways after a restore has written them directly to the storage. */
export async function applyRestoredSettings(server: ServerContext): Promise<void> {
  const { accounts, sharedGlobals, persisted, storage, globals, logs } = server;
  await server.announcedVersion.storeChoice();
  await reloadAnnouncedVersion(server);
  await accounts.reload();
  await persisted.reload();
  await sharedGlobals.set(persisted.assignments().map(([{ name }, value]) => [name, value]));
  await loadGcSettings(storage, globals);
  logs.settingsChanged();
  await refreshVersionedSettings(server);
  storage.notices?.publish('settings');
}
