/**
 * `shoal recover`: makes a stopped node continue its cluster after a majority of the nodes is permanently lost. It runs the
 * stores of the directory, rebuilds PD as a single member, and waits for the unsafe recovery of the regions. The decision is
 * one durable write, so an interrupted command can be repeated. The node starts the new history when it next serves.
 */

import {
  ConfigError,
  createLogger,
  defined,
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
import { readStoreIdentity } from '../../tikv-lite/index.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import { describeProcess } from '../assembly/presets.ts';
import type { RoleServer } from '../assembly/role-server.ts';
import type { Config } from '../config.ts';
import { outcomeOf, requireConfirmation, waitForRecovery } from '../ctl/recover.ts';
import { claimNodeDirectory } from '../data-directory/claim-directory.ts';
import { type Layout, newLayout, pdStateIn, readLayout, serverDirectories } from '../data-directory/layout.ts';
import { type NodeRecord, readRecord, writeRecord } from '../data-directory/node-record.ts';
import { describeLocalStores } from '../former-local-nodes/describe.ts';
import { openPdComponent, type PdRoleOptions } from '../roles/pd.ts';
import { exitOnUncaughtError } from '../uncaught-errors.ts';
import { PROBE_TIMEOUT_MS } from './admission.ts';
import { moveNodes } from './move-nodes.ts';
import { type OwnStore, openOwnStore } from './open-store.ts';
import { checkNodeSettings, memberNameAt, nodeAddress } from './settings.ts';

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

/** Local nodes without a cluster need no record, and an earlier release may have left none. */
function isOwnCluster({ localNodes }: Layout): boolean {
  return localNodes?.isInCluster === false;
}

async function refusal({ directory, kind }: Layout): Promise<ConfigError> {
  const hasPd = (await pdStateIn(realEnv.disk, serverDirectories(newLayout(directory)).pd)) !== 'none';
  return new ConfigError(
    kind === 'single-server' && hasPd
      ? `${directory} holds a single server, which has no majority to lose and no address to move: start it with \`shoal start\``
      : `${directory} is not the directory of a node: correct --data-dir, or use \`shoal ctl recover\` for separate roles`,
  );
}

/** Describes the nodes of the directory as `shoal start` runs them, beginning with the one that can have a PD member. */
function describeNodes(
  given: Config,
  layout: Layout,
  record: NodeRecord | undefined,
  flags: RecoverFlags,
): readonly ProcessDescription[] {
  const recorded = record === undefined ? '' : (record.moves?.[record.address] ?? record.address);
  if (isOwnCluster(layout) && given.node.addr !== '')
    throw new ConfigError(`--addr: ${layout.directory} belongs to no cluster, so its addresses follow from --sql-port`);
  const config = isOwnCluster(layout)
    ? given
    : { ...given, node: { ...given.node, addr: given.node.addr || recorded } };
  checkNodeSettings(config, flags);
  const { localNodes } = layout;
  if (localNodes === undefined) return [describeProcess('start', config, layout)];
  return describeLocalStores(config, layout, localNodes, realEnv.host);
}

async function moveAddresses(layout: Layout, record: NodeRecord, moves: string): Promise<void> {
  const directories = serverDirectories(layout);
  await withResource(new ResourceStack(), async (opened) => {
    await claimNodeDirectory(realEnv, directories, opened);
    const address = await moveNodes(realEnv.disk, directories, record, moves);
    say(`Run the same command on every other node. Then start them all, this one at ${address}.\n`);
  });
}

/** Rejects with ConfigError, before any change, if the recovery is unnecessary or declined. */
export async function recoverNode(given: Config, flags: RecoverFlags): Promise<void> {
  const { disk } = realEnv;
  const layout = await readLayout(disk, given.server['data-dir']);
  const record = await readRecord(disk, layout.directory);
  if (record?.clusterId === undefined && !isOwnCluster(layout)) throw await refusal(layout);
  if (flags.move !== undefined) {
    if (record !== undefined && !isOwnCluster(layout)) return moveAddresses(layout, record, flags.move);
    throw new ConfigError(`--move: ${layout.directory} belongs to no cluster, so just start it with other ports`);
  }
  const nodes = describeNodes(given, layout, record, flags);
  const first = defined(nodes[0], 'a directory has a node');
  const { config, directories } = first;
  // The stores' warnings about the lost nodes would bury the question.
  const log = createLogger({ level: given.log.level === 'debug' ? 'debug' : 'error' });
  exitOnUncaughtError(log);
  const address = nodeAddress(config);
  await withResource(new ResourceStack(), async (opened) => {
    const open = (node: ProcessDescription): Promise<OwnStore> =>
      openOwnStore(node, { log, endpoints: [address], rebuildsPd: true }, opened);
    const own = await open(first);
    const stores: OwnStore[] = [own];
    // A local node whose folder is gone is lost like any other.
    for (const node of nodes.slice(1))
      if ((await readStoreIdentity(disk, node.directories.store)) !== undefined) stores.push(await open(node));
    const losses = await assessLosses(own, stores, directories.pd, record ?? { address, peers: [] });
    if (losses.lostStores.length === 0) return say('There is nothing to recover. Start the node with `shoal start`.\n');
    say(describeLosses(losses));
    if (flags.yes !== true) await requireConfirmation('');
    await openPdComponent(own.server, rebuiltMember(own.server, directories.pd, losses), own.ofPd);
    // The former address stays, so that the next start deregisters it.
    if (record !== undefined) await writeRecord(disk, directories.data, { ...record, peers: [], moves: undefined });
    for (const { server } of stores) await server.keeper?.abandonStores(losses.lostStores);
    await own.node.registered;
    const outcome = await waitForRecovery(own.pd, say);
    say(outcomeOf(outcome));
    if (outcome.problem !== null) process.exitCode = 1;
    else if (isOwnCluster(layout)) say('Start the server with `shoal start`.\n');
    else say(`Start this node at ${address} with \`shoal start\`, and let empty nodes join it.\n`);
  });
}

/** Asks every known node whether it runs. Rejects with ConfigError if the running ones have a quorum. */
async function assessLosses(
  { server, pd }: OwnStore,
  own: readonly OwnStore[],
  directory: string,
  record: NodeRecord,
): Promise<Losses> {
  const { env, config } = server.process;
  const { links } = server;
  const ownAddresses = own.map((store) => store.server.advertisedAddress);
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
  for (const address of ownAddresses) others.delete(address);
  const probes = await Promise.all([...others].map((address) => probe(server, address, pd.clusterId)));
  const up = probes.filter(({ address, hasMember }) => hasMember && members.includes(address)).length;
  if (probes.some(({ hasLeader }) => hasLeader) || (up > 0 && 2 * (up + Math.min(stored.length, 1)) > members.length))
    throw new ConfigError(
      'the cluster has not lost its majority: start this node with `shoal start`. If regions then lack a quorum, run `shoal ctl recover`',
    );
  const running = probes.flatMap(({ address, hasStore }) => (hasStore ? [address] : []));
  const survivors = await fetchRebuildReports([...ownAddresses, ...running], links);
  const peers = own.flatMap(({ node }) => node.store.regions).flatMap(({ region }) => region.peers);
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

function rebuiltMember(
  { links, advertisedAddress: address }: RoleServer,
  directory: string,
  losses: Losses,
): PdRoleOptions {
  // A fresh member id keeps the lost members from recognizing this one if they come back.
  const self = { memberId: newMemberId(links.random), name: memberNameAt(address), address };
  return {
    name: self.name,
    directory,
    beginning: {
      kind: 'rebuild',
      self,
      source: `member ${self.memberId}`,
      rebuild: async (known) => rebuildWithRecovery(known, losses.survivors, losses.lostStores, links.clock.nowMs()),
    },
  };
}
