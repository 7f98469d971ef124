/**
 * With `--stores`, each role has a status port on the loopback address, which monitoring may scrape. The roles of a node
 * share one status server, so their other ports are forwarded to it.
 */

import { once } from 'node:events';
import { connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import type { ResourceStack } from '../../base/index.ts';
import { isWildcard } from '../node/settings.ts';
import { HOST, PORT_RANGES, STATUS_PORT_OFFSET } from '../playground/layout.ts';
import type { LocalNodePlan } from './plan.ts';

const MAX_CONNECTIONS = 64;

/** Returns each forwarded port with the node that serves it. */
export function roleStatusPorts(
  plans: readonly LocalNodePlan[],
): readonly { readonly port: number; readonly plan: LocalNodePlan }[] {
  return plans.flatMap((plan, index) => {
    const base = plans[0]!.config.server['sql-port'] + STATUS_PORT_OFFSET;
    if (plan.isFirst)
      return (['pd', 'store', 'binlog'] as const).map((role) => ({ port: base + PORT_RANGES[role].offset, plan }));
    return plan.hasOwnPort ? [{ port: base + PORT_RANGES.store.offset + index, plan }] : [];
  });
}

/** `firstPort` is the status port that the first node has opened. Rejects with a listen error. */
export async function openRoleStatusPorts(
  plans: readonly LocalNodePlan[],
  firstPort: number,
  opened: ResourceStack,
): Promise<void> {
  for (const { port, plan } of roleStatusPorts(plans)) {
    const { host, 'status-port': ownPort } = plan.config.server;
    const listener = createServer({ allowHalfOpen: true }, (socket) => {
      const upstream = connect(plan.isFirst ? firstPort : ownPort, isWildcard(host) ? HOST : host).unref();
      pipeline(socket.unref(), upstream, socket, () => upstream.destroy());
    });
    listener.maxConnections = MAX_CONNECTIONS;
    opened.add(listener, (it) => void it.close());
    await once(listener.listen(port, HOST), 'listening');
  }
}
