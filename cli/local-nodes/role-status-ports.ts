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

/** `firstPort` is the status port that the first node has opened. Rejects with a listen error. */
export async function openRoleStatusPorts(
  plans: readonly LocalNodePlan[],
  firstPort: number,
  opened: ResourceStack,
): Promise<void> {
  const { host, 'sql-port': base } = plans[0]!.config.server;
  const forward = async (offset: number, port: number): Promise<void> => {
    const listener = createServer({ allowHalfOpen: true }, (socket) => {
      const upstream = connect(port, isWildcard(host) ? HOST : host).unref();
      pipeline(socket.unref(), upstream, socket, () => upstream.destroy());
    });
    listener.maxConnections = MAX_CONNECTIONS;
    opened.add(listener, (it) => void it.close());
    await once(listener.listen(base + STATUS_PORT_OFFSET + offset, HOST), 'listening');
  };
  for (const role of ['pd', 'store', 'binlog'] as const) await forward(PORT_RANGES[role].offset, firstPort);
  for (const [index, { isFirst, hasOwnPort, config }] of plans.entries())
    if (hasOwnPort && !isFirst) await forward(PORT_RANGES.store.offset + index, config.server['status-port']);
}
