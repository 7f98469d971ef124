/** `shoal pd`: runs one member of the placement driver (PD) as a separate process. */

import {
  ConfigError,
  type Env,
  type Logger,
  type MemoryBudget,
  Metrics,
  MIN_KEY,
  Opened,
  pause,
} from '../../base/index.ts';
import { GrpcServer, IdentityGuard, type RpcSecurity } from '../../base/rpc/index.ts';
import { type ClusterHealth, type PlacementDriver, REGION_FAULTS, STORE_CONDITIONS } from '../../pd/index.ts';
import {
  addReplicatedService,
  askStores,
  GrpcMemberTransport,
  isKnownMember,
  joinGroup,
  type Member,
  newMemberId,
  parseInitialCluster,
  ReplicatedPd,
  type ReplicatedPdOptions,
  rebuiltMap,
  verifyMemberDirectory,
} from '../../pd/rpc/index.ts';
import { openSecurity } from '../certificates/cluster-security.ts';
import { checkExposure } from '../certificates/exposure.ts';
import {
  addressText,
  advertised,
  lockDirectory,
  lockInKernel,
  parseAddress,
  statusAddressOf,
} from '../cluster-options.ts';
import type { Config } from '../config.ts';
import { addMemberService } from '../members/member-service.ts';
import type { RunningRole } from '../run-role.ts';
import { scheduleOf } from '../schedule-options.ts';
import { registerHealthMetric } from '../status/health/health-metric.ts';
import { MetricHistory } from '../status/history/metric-history.ts';
import { exportMetric } from '../status/metric-definitions.ts';
import { openRoleStatus } from './role-status.ts';

const MAX_SHOWN_REGIONS = 1000;
const ALL_REGIONS = 100_000;
/** How long startup waits for a single-member PD to elect itself. */
const START_LIMIT_MS = 10_000;
const START_POLL_MS = 5;

/** Returns the contents of `/status`: the members and, on the leader, the stores and the first regions. */
function clusterStatus(member: ReplicatedPd): Readonly<Record<string, unknown>> {
  const { driver, leader } = member;
  const group = {
    clusterId: String(member.clusterId ?? 0),
    name: member.self.name,
    isLeader: driver !== undefined,
    leader: leader?.name ?? null,
    members: member.members,
  };
  return driver === undefined ? group : { ...group, ...driverStatus(driver) };
}

function driverStatus(driver: PlacementDriver): Readonly<Record<string, unknown>> {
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
  metrics.collectProcessMetrics();
  const ofDriver = (figure: (driver: PlacementDriver) => number) => () =>
    member.driver?.isBootstrapped === true ? figure(member.driver) : 0;
  exportMetric(metrics, 'shoal_pd_leader', () => (member.driver === undefined ? 0 : 1));
  exportMetric(metrics, 'shoal_pd_members', () => member.members.length);
  exportMetric(
    metrics,
    'shoal_pd_stores',
    ofDriver((driver) => driver.getAllStores().length),
  );
  exportMetric(metrics, 'shoal_pd_store_states', () => {
    const conditions = [...(member.driver?.conditions.values() ?? [])];
    return new Map(STORE_CONDITIONS.map((state) => [state, conditions.filter((one) => one === state).length]));
  });
  exportMetric(
    metrics,
    'shoal_pd_regions',
    ofDriver((driver) => driver.scanRegions({ start: MIN_KEY }, ALL_REGIONS).length),
  );
  exportMetric(
    metrics,
    'shoal_pd_regions_without_majority',
    ofDriver((driver) => driver.recovery.regionsWithoutMajority.length),
  );
  registerHealthMetrics(metrics, member);
  return metrics;
}

function registerHealthMetrics(metrics: Metrics, member: ReplicatedPd): void {
  const health = async (): Promise<ClusterHealth | undefined> =>
    member.driver?.isBootstrapped === true ? member.driver.admin.ask({ kind: 'health' }) : undefined;
  registerHealthMetric(metrics, health);
  exportMetric(metrics, 'shoal_pd_region_faults', async () => {
    const counts = (await health())?.regionFaults;
    return new Map(REGION_FAULTS.map((fault) => [fault, counts?.[fault] ?? 0]));
  });
  const disk = member.replica.health;
  exportMetric(metrics, 'shoal_pd_disk_full', () => Number(disk.report.trouble === 'disk-full'));
  exportMetric(metrics, 'shoal_pd_disk_slow', () => Number(disk.report.trouble === 'disk-slow'));
  exportMetric(metrics, 'shoal_raft_log_sync_seconds', () => (disk.report.syncMs ?? Number.NaN) / 1000);
  let elections = 0;
  member.onLeading((driver) => {
    if (driver !== undefined) elections++;
  });
  exportMetric(metrics, 'shoal_raft_elections', () => elections);
}

/** Decides whether this member bootstraps, joins or rebuilds a cluster. Throws ConfigError for conflicting settings. */
function beginningOf(
  env: Env,
  { pd }: Config,
  address: string,
  security: RpcSecurity | undefined,
  logger: Logger,
): ReplicatedPdOptions['beginning'] {
  const { name, join: endpoints, 'initial-cluster': group, 'recover-from': stores } = pd;
  if (stores.length > 0) {
    if (endpoints.length > 0 || group !== '')
      throw new ConfigError(
        'pd: recover-from cannot be combined with join or initial-cluster; rebuild one member and let the others join it',
      );
    // A fresh member id keeps the lost members from recognizing this one if they come back.
    const self = { memberId: newMemberId(env.random), name, address };
    const rebuild = async (known: ReadonlyMap<string, string>): Promise<ReadonlyMap<string, string>> =>
      rebuiltMap(known, await askStores(stores, { clock: env.clock, timers: env.timers, security, logger }));
    return { kind: 'rebuild', self, source: stores.join(','), rebuild };
  }
  if (endpoints.length > 0) {
    if (group !== '')
      throw new ConfigError(
        'pd: set either initial-cluster (for a new cluster) or join (for an existing one), not both',
      );
    const { clock, timers } = env;
    return { kind: 'join', join: () => joinGroup({ endpoints, name, address, clock, timers, security, logger }) };
  }
  const members = parseInitialCluster(group === '' ? `${name}=${address}` : group);
  const self = members.find((member) => member.name === name);
  if (group !== '' && self !== undefined && self.address !== address)
    throw new ConfigError(
      `pd: initial-cluster says that ${name} is at ${self.address}, but this member's address is ${address}`,
    );
  const isKnown: (self: Member) => Promise<boolean> = (one) =>
    isKnownMember(
      one,
      members.filter((member) => member !== one),
      { clock: env.clock, security },
    );
  return { kind: 'group', members, isKnown };
}

/** Starts the member. On failure (DiskError, ConfigError or a listen error), closes everything and rejects. */
export async function openPdRole(env: Env, config: Config, log: Logger, memory: MemoryBudget): Promise<RunningRole> {
  const { pd: settings } = config;
  const { clock, timers } = env;
  const opened = new Opened();
  try {
    const wanted = parseAddress(settings.addr);
    const security = await openSecurity(env, config, log, opened);
    const tlsStatus = checkExposure({ hasTls: security !== undefined, verb: 'listens on', hosts: [wanted.host] }, log);
    const reachedAt = advertised(settings['advertise-addr'], wanted);
    const beginning = beginningOf(env, config, reachedAt, security, log);
    opened.add(await lockDirectory(env.disk, settings['data-dir']), (lock) => lock.release());
    // Taking the kernel lock writes files, so a damaged directory is refused before that.
    await verifyMemberDirectory(env.disk, settings['data-dir'], beginning);
    opened.add(await lockInKernel(env, settings['data-dir']), (lock) => lock.release());
    let known: ReplicatedPd | undefined;
    const member = opened.add(
      await ReplicatedPd.open({
        env,
        directory: settings['data-dir'],
        name: settings.name,
        beginning,
        connect: (addressOf) =>
          opened.add(
            new GrpcMemberTransport({
              clock,
              timers,
              security,
              logger: log,
              address: reachedAt,
              addressOf,
              clusterId: () => known?.clusterId ?? 0n,
            }),
            (it) => it.close(),
          ),
        logger: log,
        schedule: scheduleOf(config),
      }),
      (it) => it.close(),
    );
    known = member;
    const isTikvOnly = settings['tikv-only'] === 'on';
    const guard = new IdentityGuard({ own: () => member, clock, logger: log });
    const server = new GrpcServer({ security, guard, logger: log, isTikvOnly, directStreams: timers });
    opened.add(addReplicatedService(server, member, { clock, timers, security }), (it) => it.close());
    opened.add(server, (it) => it.close());
    const history = opened.add(new MetricHistory(env), (it) => it.close());
    addMemberService(server, () => ({
      type: 'pd',
      instance: reachedAt,
      statusAddress: statusAddressOf(wanted, settings['status-port']),
      config,
      memory,
      tables: ['pd', 'limits', 'security', 'log'],
      topics: { metrics: (sinceMs) => history.report(sinceMs) },
    }));
    const address = await server.listen(wanted);
    member.reachableAt(advertised(settings['advertise-addr'], address));
    const metrics = metricsOf(member);
    const status = await openRoleStatus(
      { opened, history, memory, disk: env.disk, host: wanted.host, settings, security, guard, tlsStatus },
      {
        role: 'Placement driver',
        metrics,
        status: () => clusterStatus(member),
        health: async () => {
          if (member.leader === undefined) throw new Error('PD has no leader');
          await member.driver?.getTs();
        },
      },
    );
    await untilLeadingAlone(env, member);
    return {
      listeners: [
        { role: 'pd', address },
        { role: 'status', address: status.address },
      ],
      greeting: `The placement driver is ready: give stores and gateways --pd ${addressText(address)}`,
      settle: status.settle,
      close: async () => {
        // Transfer leadership while the connections to the other members are still open.
        await member.handOver();
        await opened.close();
      },
    };
  } catch (error) {
    await opened.close();
    throw error;
  }
}

/**
 * Waits for a single-member PD to become the leader. With several members it does not wait, because the others may not
 * have been started yet.
 */
async function untilLeadingAlone({ clock, timers }: Env, member: ReplicatedPd): Promise<void> {
  const endMs = clock.monotonicMs() + START_LIMIT_MS;
  while (member.members.length === 1 && member.driver === undefined && clock.monotonicMs() < endMs)
    await pause(timers, START_POLL_MS);
}
