/** Describes the members of the cluster. */

import type { MemberReport } from '../../sql/index.ts';
import type { Member, Role } from '../reports/api.ts';
import { metricsOf } from '../reports/member-problems.ts';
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

function capitalized(word: string): string {
  return word.charAt(0).toUpperCase() + word.slice(1);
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
    state: report.isDown === true ? 'Down' : capitalized(store?.state ?? 'up'),
    version: report.version || (report.isDown === true ? '' : (store?.version ?? '')),
    startedMs: report.startedAtMs,
    labels: labelsOf(report, role === 'store' ? store : undefined),
    isLeader: report.isLeader ?? sample?.isPdLeader === 1,
    cpuCores: sample?.cpuCores ?? null,
    memoryBytes: sample?.memoryBytes ?? null,
    memory: memoryOf(report),
    disk: freeBytes === undefined || capacityBytes === undefined ? (store?.disk ?? null) : { freeBytes, capacityBytes },
    store: store === undefined ? null : { id: store.storeId, regions: store.regionCount, leaders: store.leaderCount },
  };
}
