/** Builds any server process from its description, by opening its roles in order. */

import { defined, Metrics, ResourceStack, withCleanup } from '../../base/index.ts';
import { Assembly } from './assembly.ts';
import type { ProcessDescription } from './description.ts';
import { ROLES } from './presets.ts';
import type { OpenedRole, ProcessContext, RunningProcess } from './process.ts';

/** Returns the listeners that belong to no single role. The SQL layer serves the status port itself, for its dashboard. */
async function openSharedPorts(assembly: Assembly, roles: readonly OpenedRole[]): Promise<OpenedRole> {
  const { status, description } = assembly;
  const server = assembly.find('server');
  const rpc = server === undefined ? [] : [{ role: description.preset, address: await server.listen(assembly.opened) }];
  if (roles.some(({ listeners = [] }) => listeners.some(({ role }) => role === 'status'))) return { listeners: rpc };
  const metrics = new Metrics();
  status.exportMetricsTo(metrics);
  const source = {
    role: defined(status.reports.at(-1), 'a process has a role that reports its status').role,
    metrics,
    status: () => ({ ...status.fields(), ...assembly.find('network')?.tlsStatus }),
    health: () => status.checkHealth(),
  };
  const { address, settle } = await status.serve(source, assembly.opened);
  return { listeners: [...rpc, { role: 'status', address }], settle };
}

/** `parts` begin with the last role, which is the one that clients see. */
function combine(parts: readonly OpenedRole[], opened: ResourceStack): RunningProcess {
  const timeouts = parts.flatMap(({ closesWithinMs }) => closesWithinMs ?? []);
  const drain = async (): Promise<void> => {
    for (const part of parts) await part.drain?.();
  };
  return {
    listeners: parts.flatMap(({ listeners = [] }) => listeners),
    greeting: parts.flatMap(({ greeting }) => greeting ?? []).join('\n'),
    settle: async () => {
      for (const part of parts) await part.settle?.();
    },
    close: () => withCleanup(drain(), () => opened.close()),
    closesWithinMs: timeouts.length === 0 ? undefined : timeouts.reduce((sum, ms) => sum + ms),
    abandonsRequests: parts.some(({ abandonsRequests }) => abandonsRequests === true),
    expelled: Promise.race(parts.flatMap(({ expelled }) => expelled ?? [])),
  };
}

/** Waits for as long as the cluster is unreachable. If a step fails, closes what has been opened and rejects. */
export function assemble(description: ProcessDescription, process: ProcessContext): Promise<RunningProcess> {
  return openRoles(new Assembly(process, description, new ResourceStack()));
}

/** Like `assemble`, for a caller that uses the services of the roles. */
export async function openRoles(assembly: Assembly): Promise<RunningProcess> {
  const { description, opened } = assembly;
  try {
    const roles = await Promise.all(description.roles.map((name) => ROLES[name]()));
    if (description.peers.kind !== 'none') await (await import('./network.ts')).openNetwork(assembly, roles);
    assembly.status.warnings = assembly.find('network')?.tlsStatus.warnings ?? [];
    const parts: OpenedRole[] = [];
    const shared: OpenedRole[] = [];
    for (const role of roles) {
      const part = await role.open(assembly);
      parts.unshift(part);
      // The status port opens before the last handover is added, so that it stays open during that too.
      if (role === roles.at(-1)) shared.push(await openSharedPorts(assembly, parts));
      assembly.opened.add(part, (it) => it.handOver?.());
    }
    const keeper = assembly.find('network')?.keeper;
    await keeper?.announce();
    if (keeper !== undefined) shared.push({ expelled: keeper.access.revoked });
    return combine([...parts, ...shared], opened);
  } catch (error) {
    await opened.close();
    throw error;
  }
}
