/** The role 'node-pd', with which a node begins: it locks the directory, and finds, creates or resumes the cluster. */

import { assert, randomHex, refuseHeldUpgrade } from '../../base/index.ts';
import type { Assembly, Role } from '../assembly/assembly.ts';
import type { Peers } from '../assembly/description.ts';
import type { OpenedRole } from '../assembly/process.ts';
import { claimNodeDirectory, type DirectoryState } from '../data-directory/claim-directory.ts';
import { writeRecord } from '../data-directory/node-record.ts';
import { Discovery } from '../node/discovery.ts';
import { Membership } from '../node/membership.ts';
import { planStart, type StartPlan } from '../node/start-plan.ts';
import { startingNode } from '../node/starting-node.ts';

/** The time for the handover and for closing the store, after which the process exits anyway. */
const CLOSE_TIMEOUT_MS = 30_000;

/** Finds or creates the cluster, records it, and opens the PD member that the node already has or begins with. */
async function enterCluster(
  assembly: Assembly,
  { join, machine }: Extract<Peers, { kind: 'nodes' }>,
  { discovery, membership, state }: { discovery: Discovery; membership: Membership; state: DirectoryState },
): Promise<StartPlan> {
  const { env, config } = assembly.process;
  const server = assembly.need('server');
  if (machine?.isInCluster === false) {
    // There is no cluster to discover, and a held upgrade can still be rolled back.
    const plan = planStart({ ...config, server: { ...config.server, 'hold-upgrade': false } }, state);
    if (state.pd !== 'none' || plan.kind === 'create') await membership.openMember();
    return { ...plan, clusterId: plan.clusterId ?? membership.pdMember?.clusterId };
  }
  const record = ({ clusterId, peers }: StartPlan): Promise<void> =>
    writeRecord(env.disk, assembly.description.directories.data, {
      address: server.advertisedAddress,
      clusterId: clusterId?.toString(),
      peers,
    });
  const intent = planStart(config, state);
  const others = join.filter((address) => address !== server.advertisedAddress);
  if (intent.clusterId !== undefined) {
    await discovery.refuseOtherClusters(others, intent.clusterId, intent.kind === 'grow' ? [] : undefined);
    if (state.record !== undefined && state.record.moves === undefined && intent.peers.length > 0)
      await discovery.refuseIfRunningAt(state.record.address, intent.clusterId);
  } else if (intent.kind === 'join') await record(intent);
  const plan = await discovery.resolveStartPlan(intent);
  if (state.pd !== 'none' || plan.kind === 'create') await membership.openMember();
  const clusterId = plan.clusterId ?? membership.pdMember?.clusterId;
  const memberIds = membership.members.map(({ memberId }) => memberId);
  if (clusterId !== undefined && memberIds.length > 0)
    await discovery.refuseOtherClusters(others, clusterId, memberIds);
  if (plan.kind !== 'resume') await record({ ...plan, clusterId });
  return { ...plan, clusterId };
}

async function openNodePd(assembly: Assembly): Promise<OpenedRole> {
  const { process, description, opened, status } = assembly;
  const { directories, peers } = description;
  assert(peers.kind === 'nodes', 'the peers of a node are nodes');
  const server = assembly.need('server');
  const { advertisedAddress: address } = server;
  const { claimed, ...state } = await claimNodeDirectory(process.env, directories, opened);
  if (process.config.server['hold-upgrade']) refuseHeldUpgrade(directories.data, claimed.identity);
  const membership = opened.add(new Membership(server, directories.pd));
  const discovery = new Discovery(server, randomHex(process.env.random, 16));
  await server.listen(opened);
  const known = state.record?.clusterId === undefined ? [] : state.record.peers;
  await status.openEarly(startingNode(server, membership, known), opened);
  const plan = await enterCluster(assembly, peers, { discovery, membership, state });
  const own = membership.pdMember === undefined ? [] : [address];
  // The only PD member needs no other address, and one that did not respond to the checks may lead to another PD.
  const named = membership.members.length === 1 && plan.peers.length === 0 ? [] : peers.join;
  const endpoints = [...new Set([...own, ...plan.peers, ...named, address])];
  assembly.provide('pdAccess', { endpoints, clusterId: plan.clusterId, ownMember: membership });
  assembly.provide('node', { membership, claimed, record: state.record });
  status.add({
    role: 'Node',
    tables: ['node'],
    exportMetricsTo: (metrics) => membership.exportMetricsTo(metrics),
    isPreferred: () => membership.placementDriver !== undefined,
    health: async () => {
      const failure = membership.pdMember?.replica.failure;
      if (failure !== undefined) throw failure;
    },
    status: () => ({ address, ...membership.status() }),
  });
  return {
    handOver: async () => membership.pdMember?.transferLeadership(),
    closesWithinMs: CLOSE_TIMEOUT_MS,
    abandonsRequests: true,
  };
}

export const nodePdRole: Role = { open: openNodePd };
