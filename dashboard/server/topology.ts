/** Describes the members of the cluster. */

import { capitalized } from '../../base/index.ts';
import type { MemberReport } from '../../sql/index.ts';
import type { Member, Role, Status } from '../reports/api.ts';
import { metricsOf } from '../reports/member-problems.ts';
import { hostOf, nodeAddressOf } from '../reports/nodes.ts';
import type { StoreSummary } from '../reports/pd-health.ts';

const ROLES: Readonly<Record<MemberReport['type'], Role>> = {
  tidb: 'gateway',
  pd: 'pd',
  tikv: 'store',
  binlog: 'binlog',
  tiflash: 'columnar',
};

export function roleOf(type: MemberReport['type'], isCluster: boolean): Role {
  return isCluster ? ROLES[type] : 'server';
}

function labelsOf({ config }: MemberReport, store: StoreSummary | undefined): readonly string[] {
  if (store !== undefined) return store.labels.map(({ key, value }) => `${key}=${value}`);
  return Object.entries(JSON.parse(config['server.labels'] ?? '{}') as object).map(([key, value]) => `${key}=${value}`);
}

function memoryOf({ load }: MemberReport): Member['memory'] {
  const named = (wanted: string): ReadonlyMap<string, number> =>
    new Map(
      load.flatMap(({ device, deviceName, name, value }) =>
        device === 'memory' && name === wanted ? [[deviceName, Number(value)]] : [],
      ),
    );
  const limits = named('limit-bytes');
  const budgetBytes = limits.get('budget');
  if (budgetBytes === undefined) return null;
  const parts = [...named('used-bytes')].map(([name, usedBytes]) => ({
    name,
    usedBytes,
    limitBytes: limits.get(name) ?? 0,
  }));
  return { budgetBytes, parts };
}

/** A store that does not respond is down, even while PD still waits for its heartbeat. */
export function memberOf(report: MemberReport, stores: readonly StoreSummary[], isCluster: boolean): Member {
  const role = roleOf(report.type, isCluster);
  const store =
    role === 'server' ? stores[0] : stores.find(({ address }) => role === 'store' && address === report.instance);
  const sample = metricsOf(report)?.current;
  const { diskFreeBytes: freeBytes, diskCapacityBytes: capacityBytes } = sample ?? {};
  return {
    role,
    address: report.instance,
    statusAddress: report.statusAddress,
    node: role === 'gateway' ? (nodeAddressOf(report) ?? null) : null,
    state: report.isDown === true ? 'Down' : capitalized(store?.state ?? 'up'),
    version: report.version || (report.isDown === true ? '' : (store?.version ?? '')),
    startedMs: report.startedAtMs,
    labels: labelsOf(report, role === 'store' ? store : undefined),
    isLeader: report.isDown !== true && (report.isLeader ?? sample?.isPdLeader === 1),
    cpuCores: sample?.cpuCores ?? null,
    memoryBytes: sample?.memoryBytes ?? null,
    memory: memoryOf(report),
    disk: freeBytes === undefined || capacityBytes === undefined ? (store?.disk ?? null) : { freeBytes, capacityBytes },
    store: store === undefined ? null : { id: store.storeId, regions: store.regionCount, leaders: store.leaderCount },
  };
}

/** Stands for a gateway that has died and is no longer registered. */
export function lostGatewayReport(instance: string): MemberReport {
  return { type: 'tidb', instance, statusAddress: '', version: '', startedAtMs: 0, config: {}, load: [], isDown: true };
}

/** Gives each role its node, and the CPU and memory of the node's process. A node that is down keeps its gateway. */
export function placedOnNodes(
  members: readonly Member[],
  nodes: Status['nodes'],
  earlier: readonly Member[],
): Member[] {
  const gateways = members
    .filter(({ role }) => role === 'gateway')
    .map((own) => ({ ...own, node: own.node ?? earlier.find(({ address }) => address === own.address)?.node ?? null }));
  for (const { address } of nodes.filter(({ isDown }) => isDown)) {
    // A silent gateway does not name its node, but it is on the same host.
    const own =
      gateways.find(({ node }) => node === address) ??
      gateways.find((one) => one.node === null && one.state !== 'Up' && hostOf(one.address) === hostOf(address));
    if (own === undefined) gateways.push({ ...memberOf(lostGatewayReport(address), [], true), node: address });
    else Object.assign(own, { node: address, state: 'Down' });
  }
  const others = members
    .filter(({ role }) => role !== 'gateway')
    .map((member) => {
      if (!nodes.some(({ address }) => address === member.address)) return member;
      const { cpuCores = null, memoryBytes = null } = gateways.find(({ node }) => node === member.address) ?? {};
      return { ...member, node: member.address, cpuCores, memoryBytes };
    });
  return [...gateways, ...others];
}
