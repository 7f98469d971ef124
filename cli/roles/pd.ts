/** The role 'pd': one member of the placement driver (PD). A node opens its member with the same code. */

import { ConfigError, type Env, Metrics, MIN_KEY, pause, type ResourceStack, withResource } from '../../base/index.ts';
import { NO_PD_LEADER } from '../../dashboard/index.ts';
import { type ClusterHealth, type PlacementDriver, REGION_FAULTS, STORE_CONDITIONS } from '../../pd/index.ts';
import {
  addReplicatedService,
  fetchRebuildReports,
  formerCluster,
  GrpcMemberTransport,
  GrpcPdClient,
  isKnownMember,
  joinGroup,
  type Member,
  newMemberId,
  parseInitialCluster,
  ReplicatedPd,
  type ReplicatedPdOptions,
  readMemberMoves,
  rebuildStateFromStores,
  verifyMemberDirectory,
} from '../../pd/rpc/index.ts';
import { refuseRetiredCluster } from '../../tikv-lite/server/index.ts';
import type { Assembly, Role } from '../assembly/assembly.ts';
import type { OpenedRole } from '../assembly/process.ts';
import { reportOf } from '../assembly/process-status.ts';
import type { RoleServer } from '../assembly/role-server.ts';
import { addressText, lockDirectory, lockInKernel } from '../cluster-options.ts';
import { addAdmissionService } from '../node/admission.ts';
import { scheduleOf } from '../schedule-options.ts';
import { registerHealthMetric } from '../status/health-metric.ts';
import { exportMetric, exportMetrics } from '../status/metric-definitions.ts';
import type { StatusSource } from '../status/status-server.ts';
import { binlogNodesIn } from './binlog-barriers.ts';
import { refuseEarlierReleases } from './earlier-releases.ts';

const MAX_SHOWN_REGIONS = 1000;
const REGION_SCAN_LIMIT = 100_000;
/** How long startup waits for a single-member PD to elect itself. */
const START_LIMIT_MS = 10_000;
const START_POLL_MS = 5;

export type PdRoleOptions = Pick<ReplicatedPdOptions, 'name' | 'directory' | 'beginning' | 'isOnNode'>;

export interface PdComponent {
  readonly member: ReplicatedPd;
  readonly source: StatusSource;
}

/** Returns the contents of `/status`: the members and, on the leader, the stores and the first regions. */
function clusterStatus(member: ReplicatedPd): Readonly<Record<string, unknown>> {
  const { placementDriver: driver, leader } = member;
  const group = {
    clusterId: String(member.clusterId ?? 0),
    name: (member.members.find(({ memberId }) => memberId === member.self.memberId) ?? member.self).name,
    isLeader: driver !== undefined,
    leader: leader?.name ?? null,
    members: member.members,
  };
  return driver === undefined ? group : { ...group, ...pdStatus(driver) };
}

function pdStatus(driver: PlacementDriver): Readonly<Record<string, unknown>> {
  if (!driver.isBootstrapped) return { isBootstrapped: false, stores: [], regions: [] };
  const regions = driver.scanRegions({ start: MIN_KEY }, MAX_SHOWN_REGIONS);
  const { conditions } = driver;
  return {
    isBootstrapped: true,
    stores: driver.getAllStores().map(({ storeId, address, state, lastHeartbeatMs }) => ({
      storeId,
      address,
      state: conditions.get(storeId) ?? state,
      lastHeartbeatMs,
    })),
    regionsWithoutMajority: driver.recovery.regionsWithoutMajority
      .slice(0, MAX_SHOWN_REGIONS)
      .map(({ regionId }) => regionId),
    regions: regions.map(({ region, leader }) => ({
      regionId: region.regionId,
      voters: region.peers.filter(({ role }) => role === 'voter').length,
      peers: region.peers,
      leaderStoreId: leader?.storeId ?? null,
    })),
  };
}

function metricsOf(member: ReplicatedPd): Metrics {
  const metrics = new Metrics();
  const ofDriver = (figure: (driver: PlacementDriver) => number) => () =>
    member.placementDriver?.isBootstrapped === true ? figure(member.placementDriver) : 0;
  exportMetrics(metrics, {
    shoal_pd_leader: () => (member.placementDriver === undefined ? 0 : 1),
    shoal_pd_members: () => member.members.length,
    shoal_pd_stores: ofDriver((driver) => driver.getAllStores().length),
    shoal_pd_store_states: () => {
      const conditions = [...(member.placementDriver?.conditions.values() ?? [])];
      return new Map(STORE_CONDITIONS.map((state) => [state, conditions.filter((one) => one === state).length]));
    },
    shoal_pd_regions: ofDriver((driver) => driver.scanRegions({ start: MIN_KEY }, REGION_SCAN_LIMIT).length),
    shoal_pd_regions_without_majority: ofDriver((driver) => driver.recovery.regionsWithoutMajority.length),
  });
  registerHealthMetrics(metrics, member);
  return metrics;
}

function registerHealthMetrics(metrics: Metrics, member: ReplicatedPd): void {
  const health = async (): Promise<ClusterHealth | undefined> =>
    member.placementDriver?.isBootstrapped === true ? member.placementDriver.admin.ask({ kind: 'health' }) : undefined;
  registerHealthMetric(metrics, health);
  exportMetric(metrics, 'shoal_pd_region_faults', async () => {
    const counts = (await health())?.regionFaults;
    return new Map(REGION_FAULTS.map((fault) => [fault, counts?.[fault] ?? 0]));
  });
  const disk = member.replica.health;
  exportMetric(metrics, 'shoal_pd_disk_full', () => Number(disk.diskFaults.isFull));
  exportMetric(metrics, 'shoal_pd_disk_slow', () => Number(disk.diskFaults.isSlow));
  exportMetric(metrics, 'shoal_raft_log_sync_seconds', () => (disk.report.syncMs ?? Number.NaN) / 1000);
  let elections = 0;
  member.onLeadershipChange((driver) => {
    if (driver !== undefined) elections++;
  });
  exportMetric(metrics, 'shoal_raft_elections', () => elections);
}

/** Decides whether this member bootstraps, joins or rebuilds a cluster. Throws ConfigError for conflicting settings. */
function bootstrapModeOf({ process, links, advertisedAddress: address }: RoleServer): PdRoleOptions['beginning'] {
  const { name, join: endpoints, 'initial-cluster': group, 'recover-from': stores } = process.config.pd;
  if (stores.length > 0) {
    if (endpoints.length > 0 || group !== '')
      throw new ConfigError(
        'pd: recover-from cannot be combined with join or initial-cluster; rebuild one member and let the others join it',
      );
    // A fresh member id keeps the lost members from recognizing this one if they come back.
    const self = { memberId: newMemberId(links.random), name, address };
    const rebuild = async (known: ReadonlyMap<string, string>): Promise<ReadonlyMap<string, string>> =>
      rebuildStateFromStores(known, await fetchRebuildReports(stores, links));
    return { kind: 'rebuild', self, source: stores.join(','), rebuild };
  }
  if (endpoints.length > 0) {
    if (group !== '')
      throw new ConfigError(
        'pd: set either initial-cluster (for a new cluster) or join (for an existing one), not both',
      );
    const join = async (): Promise<Member> => {
      await withResource(await GrpcPdClient.connect({ ...links, endpoints }), (pd) =>
        refuseRetiredCluster({ ...links, pd }),
      );
      return joinGroup({ endpoints, name, address, ...links });
    };
    return { kind: 'join', join };
  }
  const members = parseInitialCluster(group === '' ? `${name}=${address}` : group);
  const self = members.find((member) => member.name === name);
  if (group !== '' && self !== undefined && self.address !== address)
    throw new ConfigError(
      `pd: initial-cluster says that ${name} is at ${self.address}, but this member's address is ${address}`,
    );
  const peersOf = (one: Member): Member[] => members.filter((member) => member !== one);
  return { kind: 'group', members, isKnown: (one) => isKnownMember(one, peersOf(one), links) };
}

/** Opens a PD member and adds its services to `server`. Rejects with DiskError, ConfigError or PdError. */
export async function openPdComponent(
  server: RoleServer,
  place: PdRoleOptions,
  opened: ResourceStack,
): Promise<PdComponent> {
  const { env, config, log } = server.process;
  const { links, advertisedAddress: reachedAt } = server;
  const { directory, beginning } = place;
  opened.add(await lockDirectory(env.disk, directory), (lock) => lock.release());
  // Taking the kernel lock writes files, so a damaged directory is refused before that.
  const stored = await verifyMemberDirectory(env.disk, directory, beginning);
  const former = formerCluster(stored, await readMemberMoves(env.disk, directory));
  if (former !== undefined && server.mayHaveRemotePeers(stored.lone !== undefined)) {
    const addresses = [...former.addresses, ...binlogNodesIn(former.gcBarriers), ...config.pd['recover-from']];
    await refuseEarlierReleases(links, addresses);
  }
  opened.add(await lockInKernel(env, directory), (lock) => lock.release());
  const clusterId = (): bigint => server.cluster?.clusterId ?? 0n;
  const connect: ReplicatedPdOptions['connect'] = (addressOf) =>
    opened.add(
      new GrpcMemberTransport({
        ...links,
        address: reachedAt,
        addressOf,
        clusterId,
        failureDetector: server.failureDetector,
      }),
    );
  const member = opened.add(
    await ReplicatedPd.open({ ...place, env, connect, logger: log, schedule: scheduleOf(config) }),
  );
  server.cluster ??= member;
  server.pdMember = member;
  opened.add(addReplicatedService(server.grpc, member, links));
  addAdmissionService(server.grpc, member, links);
  const health = async (): Promise<void> => {
    if (member.replica.failure !== undefined) throw member.replica.failure;
    if (member.leader === undefined) throw new Error(NO_PD_LEADER);
    await member.placementDriver?.getTs();
  };
  const status: StatusSource['status'] = () => clusterStatus(member);
  const role = { role: 'Placement driver', metrics: metricsOf(member), status, health };
  return { member, source: server.registerRole({ ...role, type: 'pd', tables: ['pd', 'raft'] }, opened) };
}

/** Rejects with DiskError, ConfigError or a listen error. */
async function openPd(assembly: Assembly): Promise<OpenedRole> {
  const { process, description, opened } = assembly;
  const server = assembly.need('server');
  const place = {
    name: process.config.pd.name,
    directory: description.directories.pd,
    beginning: bootstrapModeOf(server),
  };
  const { member, source } = await openPdComponent(server, place, opened);
  const address = await server.listen(opened);
  member.setAddress(server.advertisedAddress);
  assembly.status.add(reportOf(source));
  await awaitSingleMemberElection(process.env, member);
  assembly.provide('pdAccess', { endpoints: [server.advertisedAddress], ownMember: member });
  return {
    greeting: `The placement driver is ready: give stores and gateways --pd ${addressText(address)}`,
    handOver: () => member.transferLeadership(),
  };
}

export const pdRole: Role = { open: openPd };

/**
 * Waits for a single-member PD to become the leader. With several members it does not wait, because the others may not
 * have been started yet.
 */
export async function awaitSingleMemberElection({ clock, timers }: Env, member: ReplicatedPd): Promise<void> {
  const endMs = clock.monotonicMs() + START_LIMIT_MS;
  while (member.members.length === 1 && member.placementDriver === undefined && clock.monotonicMs() < endMs)
    await pause(timers, START_POLL_MS);
}
