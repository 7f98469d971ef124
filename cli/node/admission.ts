/** The PD leader's check of a node that wants to join. It precedes any change, so a refused node leaves no trace. */

import { callOnce, type GrpcChannelOptions, type GrpcServer, nodepb, RpcError } from '../../base/rpc/index.ts';
import type { ReplicatedPd } from '../../pd/rpc/index.ts';
import { areTikv } from '../../tikv-lite/index.ts';
import { parseAddress } from '../cluster-options.ts';

type RpcOptions = Pick<GrpcChannelOptions, 'clock' | 'security'>;

export const PROBE_TIMEOUT_MS = 3000;

/** Rejects with RpcError. */
export function identityAt(address: string, links: RpcOptions): Promise<nodepb.Identity> {
  return callOnce({ ...links, address }, nodepb.NodeDefinition, (node) =>
    node.identify({}, { timeoutMs: PROBE_TIMEOUT_MS }),
  );
}

/** Rejects with RpcError 'unavailable' unless the address leads from `caller`, this process, to the node with the token. */
export async function checkAddress(
  caller: string,
  { address, token }: nodepb.AdmitRequest,
  links: RpcOptions,
): Promise<void> {
  let cause = 'another node responds there';
  try {
    if ((await identityAt(address, links)).token === token) return;
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    cause = error.message;
  }
  if (cause.includes('certificate is for another host')) {
    const { host } = parseAddress(address);
    const remedy = `create one with \`shoal cert node NAME ${host}\`, or give one of its hosts in --advertise-addr`;
    throw new RpcError(
      'unavailable',
      `the certificate of the node at ${address} was not issued for ${host}; ${remedy}`,
    );
  }
  throw new RpcError(
    'unavailable',
    `${caller} cannot reach the node's address ${address} (${cause}); check --addr and --advertise-addr`,
  );
}

export function addAdmissionService(
  server: GrpcServer,
  member: Pick<ReplicatedPd, 'placementDriver'>,
  links: RpcOptions,
): void {
  server.add(nodepb.AdmissionDefinition, {
    admit: async (request) => {
      const { placementDriver: driver } = member;
      if (driver?.isBootstrapped !== true)
        throw new RpcError('unavailable', 'the cluster has no PD leader or no store yet');
      if (areTikv(driver.getAllStores())) throw new RpcError('unimplemented', 'the stores are TiKV');
      await checkAddress('the PD leader', request, links);
      return {};
    },
  });
}
