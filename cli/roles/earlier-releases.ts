/**
 * Finds the processes of an earlier release that still run in a cluster below the baseline version
 * (`base/retired-processes.ts`). Their records outlive them, so each address is called.
 */

import { ConfigError, whyRetired } from '../../base/index.ts';
import { callOnce, type GrpcServer, nodepb, type RpcContext, rpcErrorOf } from '../../base/rpc/index.ts';

const PROBE_TIMEOUT_MS = 2000;

export function addReleaseService(server: GrpcServer): void {
  server.add(nodepb.ReleaseDefinition, { probe: () => ({}) });
}

function runsEarlierRelease(links: RpcContext, address: string): Promise<boolean> {
  return callOnce({ ...links, address }, nodepb.ReleaseDefinition, (peer) =>
    peer.probe({}, { timeoutMs: PROBE_TIMEOUT_MS }),
  ).then(
    () => false,
    (error: unknown) => rpcErrorOf(error).code === 'unimplemented',
  );
}

/** Throws ConfigError if a release before 0.20.0 responds at one of the addresses. */
export async function refuseEarlierReleases(links: RpcContext, addresses: Iterable<string>): Promise<void> {
  const distinct = [...new Set(addresses)];
  const answers = await Promise.all(distinct.map((address) => runsEarlierRelease(links, address)));
  const running = distinct.filter((_, at) => answers[at]);
  if (running.length > 0) throw new ConfigError(whyRetired(running));
}
