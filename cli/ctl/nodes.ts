/**
 * `shoal ctl node remove` removes the store, the PD member and the binlog node at one address, and can be repeated.
 * `shoal ctl member remove` removes only a PD member.
 */

import { ConfigError } from '../../base/index.ts';
import { binlogpb, callOnce, type pdpb, rpcErrorOf } from '../../base/rpc/index.ts';
import { binlogAddresses } from '../../binlog/remote/index.ts';
import { addressOfMember, membersAt, removeMember } from '../../pd/rpc/index.ts';
import { areTikv } from '../../tikv-lite/index.ts';
import type { PdAccess, StorageAccess } from '../cluster-clients.ts';
import { removeBinlogNode } from '../roles/binlog-members.ts';

const TIMEOUT_MS = 3000;

async function requireQuorum(links: PdAccess, remaining: readonly pdpb.Member[]): Promise<void> {
  const voters = remaining.filter(({ clientUrls }) => clientUrls.length > 0);
  const results = await Promise.allSettled(voters.map((one) => membersAt(addressOfMember(one), links, TIMEOUT_MS)));
  const up = results.filter((one, at) => one.status === 'fulfilled' && one.value.memberId === voters[at]?.memberId);
  if (2 * up.length > voters.length) return;
  throw new ConfigError(
    `PD would lose its quorum: ${up.length} of the ${voters.length} other members respond. Start or remove those that are down first`,
  );
}

async function requireAnotherBinlogNode(links: StorageAccess, removed: string): Promise<void> {
  const addresses = await binlogAddresses(links.storage);
  const results = await Promise.allSettled(
    addresses.map((address) =>
      callOnce({ ...links, address }, binlogpb.BinaryLogDefinition, (log) =>
        log.files({ log: '', mayLag: false }, { timeoutMs: TIMEOUT_MS }),
      ),
    ),
  );
  const serving = addresses.filter((_, at) => results[at]?.status === 'fulfilled');
  if (serving.length === 1 && serving[0] === removed)
    throw new ConfigError(`only ${removed} serves the binlog; wait until another node has caught up with it`);
}

function requestMemberRemoval(links: PdAccess, { memberId }: pdpb.Member): Promise<void> {
  return removeMember(links.pd.leaderAddress, links, memberId).catch((error: unknown) => {
    throw new ConfigError(`failed to remove the PD member (${rpcErrorOf(error).message}); run the command again`);
  });
}

/** `wanted` is a name, an address or an id. Rejects with ConfigError, before any change, if the member is needed. */
export async function removePdMember(links: PdAccess, wanted: string): Promise<Readonly<Record<string, string>>> {
  const { pd } = links;
  if ((await pd.isBootstrapped()) && areTikv(await pd.getAllStores()))
    throw new ConfigError("use pd-ctl to remove a member of TiKV's PD");
  const { members } = await pd.members();
  const member = members.find((one) => [one.name, addressOfMember(one), String(one.memberId)].includes(wanted));
  if (member === undefined)
    throw new ConfigError(`no PD member has the name, address or id ${wanted}; \`shoal ctl members\` lists them`);
  if (members.length === 1) throw new ConfigError(`${member.name} is the only PD member`);
  await requireQuorum(
    links,
    members.filter((one) => one !== member),
  );
  await requestMemberRemoval(links, member);
  return { name: member.name, pdMember: 'removed' };
}

/** Returns what became of each role. Rejects with ConfigError or PdError, before any change, if the node is needed. */
export async function removeNode(links: StorageAccess, address: string): Promise<Readonly<Record<string, string>>> {
  const { pd, storage } = links;
  const stores = (await pd.getAllStores({ includeTombstones: true })).filter((one) => one.address === address);
  const { members } = await pd.members();
  const member = members.find((one) => addressOfMember(one) === address);
  const remaining = members.filter((one) => one !== member);
  if (member !== undefined) await requireQuorum(links, remaining);
  await requireAnotherBinlogNode(links, address);
  const store = stores.find(({ state }) => state !== 'tombstone');
  if (store !== undefined) await pd.ask({ kind: 'remove-store', storeId: store.storeId });
  if (member !== undefined) await requestMemberRemoval(links, member);
  const hadBinlog = await removeBinlogNode(pd, storage, address);
  if (stores.length === 0 && member === undefined && !hadBinlog)
    throw new ConfigError(`no node has the address ${address}; \`shoal ctl stores\` lists them`);
  return {
    store:
      store === undefined
        ? 'none'
        : `store ${store.storeId} is being emptied, until \`shoal ctl stores\` shows it as a tombstone`,
    pdMember: member === undefined ? 'none' : 'removed',
    binlogNode: hadBinlog ? 'removed' : 'none',
  };
}
