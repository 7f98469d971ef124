/**
 * A cluster in which the test's process is a node, with PD and one of the three stores. The other two stores have no
 * gateway, because the corpus erases all data between its files.
 */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Logger, ResourceStack, realEnv } from '../../../base/index.ts';
import { describeProcess } from '../../../cli/assembly/presets.ts';
import { RoleServer } from '../../../cli/assembly/role-server.ts';
import { configSchema } from '../../../cli/config.ts';
import { memorySettings } from '../../../cli/memory-settings.ts';
import { awaitSingleMemberElection, openPdComponent } from '../../../cli/roles/pd.ts';
import { openStoreComponent, type StoreComponent } from '../../../cli/roles/store.ts';
import { parseInitialCluster } from '../../../pd/rpc/index.ts';
import { freePorts } from '../../support/free-ports.ts';
import { startRole } from '../../support/role-process.ts';

export interface OwnNode extends StoreComponent {
  /** The addresses of the stores, beginning with the one in this process. */
  readonly addresses: readonly string[];
}

export async function openOwnNode(shortcuts: string, log: Logger, opened: ResourceStack): Promise<OwnNode> {
  const parent = opened.add(await mkdtemp(join(tmpdir(), 'shoal-cases-')), (it) => rm(it, { recursive: true }));
  const addresses = (await freePorts(3)).map((port) => `127.0.0.1:${port}`);
  const [addr = '', ...others] = addresses;
  const directory = join(parent, 'node');
  const given = configSchema.parse({ store: { addr, shortcuts, 'data-dir': directory }, security: { insecure: true } });
  const { config, memory } = memorySettings(describeProcess('start', given), realEnv.host, log);
  const server = await RoleServer.open({ env: realEnv, config, log, memory }, describeProcess('store', given), opened);
  const beginning = { kind: 'group', members: parseInitialCluster(`pd=${addr}`) } as const;
  const { member } = await openPdComponent(server, { name: 'pd', directory: join(parent, 'pd'), beginning }, opened);
  const ofStore = opened.add(new ResourceStack(), (it) => it.close());
  await server.listen(opened);
  await awaitSingleMemberElection(realEnv, member);
  const store = await openStoreComponent(server, { directory, endpoints: [addr], ownMember: member }, ofStore);
  await store.node.registered;
  for (const [i, address] of others.entries()) {
    const own = ['--addr', address, '--data-dir', join(parent, `store${i}`), '--status-port', '0'];
    opened.add(await startRole('store', [...own, '--pd', addr, '--shortcuts', shortcuts]), (it) => it.end('SIGKILL'));
  }
  return { ...store, addresses };
}
