/** What a node reports on its status port until its gateway has opened, which needs a quorum. */

import { callOnce, nodepb, rpcErrorOf } from '../../base/rpc/index.ts';
import { nodesDownProblem } from '../../dashboard/index.ts';
import { type StartingProcess, WAITING_FOR_CLUSTER } from '../assembly/process-status.ts';
import type { RoleServer } from '../assembly/role-server.ts';
import type { Membership } from './membership.ts';

/** Shorter than the timeout of the health check. */
const PROBE_TIMEOUT_MS = 1000;

/** Returns why the store or the PD member has stopped, if one has. */
function nodeFailure({ store }: RoleServer, { pdMember }: Membership): Error | undefined {
  return store?.store.failure ?? pdMember?.replica.failure;
}

/** `peers` are the last known addresses of the PD members. */
export function startingNode(server: RoleServer, membership: Membership, peers: readonly string[]): StartingProcess {
  const isDown = async (address: string): Promise<boolean> =>
    address !== server.advertisedAddress &&
    callOnce({ ...server.links, address }, nodepb.NodeDefinition, (node) =>
      node.identify({}, { timeoutMs: PROBE_TIMEOUT_MS }),
    ).then(
      () => false,
      (error: unknown) => rpcErrorOf(error).code !== 'unimplemented',
    );
  const findObstacle = async (): Promise<string> => {
    const failure = nodeFailure(server, membership);
    if (failure !== undefined) return failure.message;
    const members = membership.pdMember?.members.map(({ address }) => address) ?? peers;
    const nodes = await Promise.all(members.map(async (address) => ({ address, isDown: await isDown(address) })));
    if (nodes.length === 0 || 2 * nodes.filter((node) => node.isDown).length < nodes.length) return WAITING_FOR_CLUSTER;
    const { message, remedy } = nodesDownProblem('majority-down', nodes);
    return `${message} ${remedy}`;
  };
  // Concurrent requests share one round of probes.
  let pending: Promise<string> | undefined;
  return {
    role: 'Node',
    obstacle: () =>
      (pending ??= findObstacle().finally(() => {
        pending = undefined;
      })),
    status: () => ({ address: server.advertisedAddress, ...membership.status() }),
  };
}
