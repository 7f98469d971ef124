/** The role 'node-binlog': starts the `Membership` of a node, which runs a binlog node wherever there is a PD member. */

import { retryUntilPdResponds } from '../../tikv-lite/index.ts';
import type { Assembly, Role } from '../assembly/assembly.ts';
import type { OpenedRole } from '../assembly/process.ts';
import { parseAddress } from '../cluster-options.ts';
import type { Config } from '../config.ts';
import { finishBinlogMove } from '../data-directory/layout.ts';
import { writeRecord } from '../data-directory/node-record.ts';
import type { MembershipOptions } from '../node/membership.ts';
import { HOST, PORT_RANGES } from '../playground/layout.ts';
import { setBinlogGcBarrier } from './binlog-members.ts';
import { connectCluster } from './connect-cluster.ts';

/**
 * Returns where a server without a node record may have served its binlog: in a separate process up to release 0.15, and
 * on the first node during a held upgrade from it. `firstPdAddress` tells the ports that it began with.
 */
function unrecordedBinlogAddresses({ server }: Config, firstPdAddress: string): readonly string[] {
  const bases = [server['sql-port'], parseAddress(firstPdAddress).port - PORT_RANGES.pd.offset];
  return bases.flatMap((base) => [PORT_RANGES.pd, PORT_RANGES.binlog].map(({ offset }) => `${HOST}:${base + offset}`));
}

function membershipOptions(
  assembly: Assembly,
): Pick<MembershipOptions, 'directory' | 'formerAddresses' | 'saveRecord'> {
  const { env, config } = assembly.process;
  const { directories, peers } = assembly.description;
  const { membership, record: former } = assembly.need('node');
  const { pdMember } = membership;
  const machine = peers.kind === 'nodes' ? peers.machine : undefined;
  const formerAddresses = former === undefined ? [] : [former.address];
  if (machine !== undefined && former === undefined && pdMember !== undefined)
    formerAddresses.push(...unrecordedBinlogAddresses(config, pdMember.self.address));
  return {
    directory: directories.binlog,
    formerAddresses,
    saveRecord: (record) => writeRecord(env.disk, directories.data, record),
  };
}

async function openNodeBinlog(assembly: Assembly): Promise<OpenedRole> {
  const { env, config } = assembly.process;
  const { links, keeper, advertisedAddress: address } = assembly.need('server');
  const { membership } = assembly.need('node');
  const { node: store, pd } = assembly.need('store');
  await finishBinlogMove(env.disk, assembly.description.directories);
  // Garbage collection starts with the first connection to the stores.
  if (membership.members.length === 1 && config.binlog.mode === 'on')
    await retryUntilPdResponds(links, () => setBinlogGcBarrier(pd, address));
  const cluster = await connectCluster(assembly);
  assembly.opened.add(membership, (it) => it.stop());
  await membership.start({ ...cluster, ...membershipOptions(assembly), storeId: store.storeId });
  return {
    greeting: `This is a node of cluster ${pd.clusterId}. Add nodes with --join ${address}${keeper === undefined ? '' : ` and a token from \`shoal ctl token --data-dir ${config.server['data-dir']}\``}`,
    expelled: membership.removed,
  };
}

export const nodeBinlogRole: Role = { open: openNodeBinlog };
