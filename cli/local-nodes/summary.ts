/** What a server of local nodes prints when it is ready. */

import { defined, realEnv } from '../../base/index.ts';
import type { ListeningRole } from '../assembly/process.ts';
import { parseAddress } from '../cluster-options.ts';
import { serverGreeting } from '../greeting.ts';
import { nodeAddress } from '../node/settings.ts';
import { HOST, nameOf, type PlaygroundRole } from '../playground/layout.ts';
import { rootPasswordHint } from '../root-password.ts';
import type { LocalNodePlan } from './plan.ts';

/**
 * Returns the lines of `--json`. With a shared port they are those of a single process, which the first node reports in
 * `listeners`. Otherwise each role has a line.
 */
export function readyLines(plans: readonly LocalNodePlan[], listeners: readonly ListeningRole[]): readonly object[] {
  const first = defined(plans[0], 'a server has a node');
  if (first.sharesPort) return listeners.map(({ role, address }) => ({ role, ...address, pid: process.pid }));
  const lines = (role: PlaygroundRole, nodes: readonly LocalNodePlan[]): readonly object[] =>
    nodes.map(({ config: { server, node } }, index) => ({
      role,
      ...(role === 'sql' ? { host: HOST, port: server['sql-port'] } : parseAddress(node.addr)),
      name: nameOf(role, index + 1),
      statusPort: server['status-port'],
    }));
  const gateways = plans.filter(({ hasOwnPort }) => hasOwnPort);
  const binlogs = first.config.binlog.mode === 'on' ? [first] : [];
  return [...lines('pd', [first]), ...lines('store', plans), ...lines('binlog', binlogs), ...lines('sql', gateways)];
}

export async function greetingOf(
  plans: readonly LocalNodePlan[],
  listeners: readonly ListeningRole[],
): Promise<string> {
  const addressOf = (wanted: string): ListeningRole['address'] =>
    defined(
      listeners.find(({ role }) => role === wanted),
      `a node has a ${wanted} port`,
    ).address;
  const { config, keyDirectory } = defined(plans[0], 'a server has a node');
  const ports = [...new Set(plans.map((plan) => plan.config.server['sql-port']))].join(' and ');
  const http = listeners.find(({ role }) => role === 'http')?.address;
  return `${serverGreeting(addressOf('sql'), addressOf('status'), http)}${await rootPasswordHint(realEnv, keyDirectory)}
It runs ${plans.length} local ${plans.length === 1 ? 'node' : 'nodes'} behind port ${ports}. Administer them with shoal ctl --pd ${nodeAddress(config)}
`;
}
