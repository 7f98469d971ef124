/**
 * `shoal recover`: makes a stopped node continue its cluster after a majority of the nodes is permanently lost. It runs the
 * node's store, rebuilds PD as a single member, and waits for the unsafe recovery of the regions. The decision is one durable
 * write, so an interrupted command can be repeated. The node starts the new history when it next serves.
 */

import {
  ConfigError,
  createLogger,
  ResourceStack,
  realEnv,
  recoverWith,
  type StoreId,
  withResource,
} from '../../base/index.ts';
import { callOnce, debugpb, rpcErrorOf } from '../../base/rpc/index.ts';
import { idsText } from '../../pd/index.ts';
import {
  fetchRebuildReports,
  membersAt,
  movedMembers,
  newMemberId,
  readMemberMoves,
  readSurvivorState,
  rebuildWithRecovery,
} from '../../pd/rpc/index.ts';
import type { Config } from '../config.ts';
import { outcomeOf, requireConfirmation, waitForRecovery } from '../ctl/recover.ts';
import { readTopology } from '../local-nodes/server-directory.ts';
import { memorySettings } from '../memory-settings.ts';
import { openPdComponent, type PdRoleOptions } from '../roles/pd.ts';
import { RoleServer } from '../roles/role-server.ts';
import { openStoreComponent, type StoreComponent } from '../roles/store.ts';
import { exitOnUncaughtError } from '../uncaught-errors.ts';
import { PROBE_TIMEOUT_MS } from './admission.ts';
import { registerRolePlaceholders } from './membership.ts';
import { moveNodes } from './move-nodes.ts';
import { lockAndVerifyDirectory } from './node.ts';
import { type NodeRecord, readRecord, writeRecord } from './node-directory.ts';
import { checkNodeSettings, memberNameAt } from './settings.ts';

export interface RecoverFlags {
  readonly yes?: boolean;
  readonly move?: string;
}

interface Losses {
  readonly survivors: Awaited<ReturnType<typeof fetchRebuildReports>>;
  readonly lostStores: readonly StoreId[];
  /** The addresses of the lost nodes, as far as they are known. */
  readonly lostAddresses: readonly string[];
}

function say(text: string): void {
  process.stdout.write(text);
}

/** Rejects with ConfigError, before any change, if the recovery is unnecessary or declined. */
export async function recoverNode(given: Config, flags: RecoverFlags): Promise<void> {
  const { 'data-dir': directory } = given.server;
  const record = await readRecord(realEnv.disk, directory);
  if (record?.clusterId === undefined)
    throw new ConfigError(
      `${directory} is not the directory of a node: correct --data-dir, or use \`shoal ctl recover\` for separate roles`,
    );
  if (flags.move === undefined && (await readTopology(realEnv.disk, given)).nodes > 1)
    throw new ConfigError(
      `${directory} holds several local nodes: run \`shoal store\` on it and on each of its store-N folders, and recover them as separate roles (see docs/operate/nodes.md)`,
    );
  const node = { ...given.node, addr: given.node.addr || (record.moves?.[record.address] ?? record.address) };
  // The store's warnings about the lost nodes would bury the question.
  const log = createLogger({ level: given.log.level === 'debug' ? 'debug' : 'error' });
  exitOnUncaughtError(log);
  const { config, memory } = memorySettings('start', { ...given, node }, realEnv.host, log);
  checkNodeSettings(config, flags);
  const env = { ...realEnv, host: memory.host };
  await withResource(new ResourceStack(), async (opened) => {
    const { claimed, storeClusterId: clusterId } = await lockAndVerifyDirectory(env, directory, opened);
    if (flags.move !== undefined) {
      const address = await moveNodes(env.disk, directory, record, flags.move);
      return say(`Run the same command on every other node. Then start them all, this one at ${address}.\n`);
    }
    if (clusterId === undefined) throw new ConfigError(`${directory} holds no data: recover another node`);
    const server = await RoleServer.open({ env, config, log, memory }, { ...config.server, ...node }, opened);
    registerRolePlaceholders(server.grpc);
    const ofPd = opened.add(new ResourceStack());
    const address = server.advertisedAddress;
    const store = await openStoreComponent(server, { directory, claimed, endpoints: [address] }, opened);
    await server.listen(opened);
    const losses = await assessLosses(server, store, record);
    if (losses.lostStores.length === 0) return say('There is nothing to recover. Start the node with `shoal start`.\n');
    say(describeLosses(losses));
    if (flags.yes !== true) await requireConfirmation('');
    await openPdComponent(server, rebuiltMember(server, losses), ofPd);
    // The former address stays, so that the next start deregisters it.
    await writeRecord(env.disk, directory, { ...record, peers: [], moves: undefined });
    await store.node.registered;
    const outcome = await waitForRecovery(store.pd, say);
    say(outcomeOf(outcome));
    if (outcome.problem !== null) process.exitCode = 1;
    else say(`Start this node at ${address} with \`shoal start\`, and let empty nodes join it.\n`);
  });
}

/** Asks every known node whether it runs. Rejects with ConfigError if the running ones have a quorum. */
async function assessLosses(server: RoleServer, { node, pd }: StoreComponent, record: NodeRecord): Promise<Losses> {
  const { env, config } = server.process;
  const { links, advertisedAddress } = server;
  const directory = `${config.server['data-dir']}/pd`;
  const { members: stored, cluster } = await readSurvivorState(env.disk, directory);
  const moved = (address: string): string => record.moves?.[address] ?? address;
  const members =
    stored.length === 0
      ? record.peers.map(moved)
      : movedMembers(stored, await readMemberMoves(env.disk, directory)).map(({ address }) => address);
  const { recovery } = cluster ?? {};
  const isUnfinished = recovery !== undefined && (recovery.endedAtMs === null || recovery.problem !== null);
  const unfinished = isUnfinished ? recovery.lostStores : [];
  const stores = [...(cluster?.stores.values() ?? [])].filter(({ state }) => state !== 'tombstone');
  const others = new Set([...members, ...stores.map(({ address }) => moved(address)), ...config.node.join]);
  others.delete(advertisedAddress);
  const probes = await Promise.all([...others].map((address) => probe(server, address, pd.clusterId)));
  const up = probes.filter(({ address, hasMember }) => hasMember && members.includes(address)).length;
  if (probes.some(({ hasLeader }) => hasLeader) || (up > 0 && 2 * (up + Math.min(stored.length, 1)) > members.length))
    throw new ConfigError(
      'the cluster has not lost its majority: start this node with `shoal start`. If regions then lack a quorum, run `shoal ctl recover`',
    );
  const running = probes.flatMap(({ address, hasStore }) => (hasStore ? [address] : []));
  const survivors = await fetchRebuildReports([advertisedAddress, ...running], links);
  const peers = node.store.regions.flatMap(({ region }) => region.peers);
  const expected = [...stores, ...peers.filter(({ storeId }) => cluster?.stores.has(storeId) !== true)];
  const silent = expected
    .map(({ storeId }) => storeId)
    .filter((id) => !survivors.some((one) => one.store.storeId === id));
  const lostStores = [...new Set([...unfinished, ...silent])];
  return { survivors, lostStores, lostAddresses: lostStores.flatMap((id) => cluster?.stores.get(id)?.address ?? []) };
}

interface Probe {
  readonly address: string;
  readonly hasStore: boolean;
  readonly hasMember: boolean;
  readonly hasLeader: boolean;
}

/** Rejects with ConfigError after a TLS failure, which must not make a running node count as lost. */
async function probe({ links }: RoleServer, address: string, clusterId: bigint): Promise<Probe> {
  const [store, group] = await Promise.all([
    callOnce({ ...links, address }, debugpb.DebugDefinition, (debug) =>
      debug.getClusterInfo({}, { timeoutMs: PROBE_TIMEOUT_MS }),
    ).catch((error: unknown) => {
      const { message } = rpcErrorOf(error);
      if (message.includes('TLS')) throw new ConfigError(`cannot ask the node at ${address}: ${message}`);
      return undefined;
    }),
    membersAt(address, links, PROBE_TIMEOUT_MS).catch(recoverWith(() => undefined)),
  ]);
  const hasMember = group?.header?.clusterId === clusterId && group.memberId !== 0n;
  const hasLeader = hasMember && group.leader !== undefined;
  return { address, hasStore: store?.clusterId === clusterId, hasMember, hasLeader };
}

function describeLosses({ survivors, lostStores, lostAddresses }: Losses): string {
  return `Surviving nodes: ${survivors.map(({ store }) => store.address).join(', ')}
To remove permanently: ${idsText('store', lostStores)}${lostAddresses.length > 0 ? `, at ${lostAddresses.join(', ')}` : ''}
Commits that only these nodes have are lost, and they can never rejoin with their data. If one of them can be started,
do that instead. If only their addresses have changed, use --move, which loses nothing.
`;
}

function rebuiltMember({ process, links, advertisedAddress: address }: RoleServer, losses: Losses): PdRoleOptions {
  // A fresh member id keeps the lost members from recognizing this one if they come back.
  const self = { memberId: newMemberId(links.random), name: memberNameAt(address), address };
  return {
    name: self.name,
    directory: `${process.config.server['data-dir']}/pd`,
    beginning: {
      kind: 'rebuild',
      self,
      source: `member ${self.memberId}`,
      rebuild: async (known) => rebuildWithRecovery(known, losses.survivors, losses.lostStores, links.clock.nowMs()),
    },
  };
}
