/** Describes the members of the cluster, and says what is wrong with them. */

import type { MemberReport } from '../../../sql/index.ts';
import type { MetricReport, Sample } from '../history/metric-history.ts';
import type { Member, Role } from './api.ts';

/** A row of TIKV_STORE_STATUS. */
export interface StoreRow {
  readonly id: number;
  readonly address: string;
  readonly state: string;
  readonly version: string;
  /** A JSON array of objects with `key` and `value`. */
  readonly labels: string;
  readonly regions: number;
  readonly leaders: number;
}

export const STORES_QUERY = `SELECT STORE_ID AS id, ADDRESS AS address, STORE_STATE_NAME AS state, VERSION AS version,
  CAST(LABEL AS CHAR) AS labels, REGION_COUNT AS regions, LEADER_COUNT AS leaders
  FROM information_schema.TIKV_STORE_STATUS WHERE STORE_STATE_NAME <> 'Tombstone'`;

const ROLES: Readonly<Record<MemberReport['type'], Role>> = {
  tidb: 'gateway',
  pd: 'pd',
  tikv: 'store',
  binlog: 'binlog',
  tiflash: 'columnar',
};

const NAMES: Readonly<Record<Role, string>> = {
  server: 'Server',
  gateway: 'Gateway',
  pd: 'PD member',
  store: 'Store',
  binlog: 'Binlog node',
  columnar: 'Columnar node',
};

export function roleOf(type: MemberReport['type'], isCluster: boolean): Role {
  return isCluster ? ROLES[type] : 'server';
}

export function currentSample({ details }: MemberReport): Sample | undefined {
  return (details as MetricReport | undefined)?.current;
}

function labelsOf({ config }: MemberReport, store: StoreRow | undefined): readonly string[] {
  if (store !== undefined) {
    return (JSON.parse(store.labels) as { key: string; value: string }[]).map(({ key, value }) => `${key}=${value}`);
  }
  return Object.entries(JSON.parse(config['server.labels'] ?? '{}') as object).map(([key, value]) => `${key}=${value}`);
}

/** A store that does not respond is down, even while PD still waits for its heartbeat. */
export function memberOf(report: MemberReport, stores: readonly StoreRow[], isCluster: boolean): Member {
  const role = roleOf(report.type, isCluster);
  const store =
    role === 'server' ? stores[0] : stores.find(({ address }) => role === 'store' && address === report.instance);
  const sample = currentSample(report);
  const { diskFreeBytes: freeBytes, diskCapacityBytes: capacityBytes } = sample ?? {};
  return {
    role,
    address: report.instance,
    statusAddress: report.statusAddress,
    state: report.isDown === true ? 'Down' : (store?.state ?? 'Up'),
    version: report.version || (report.isDown === true ? '' : (store?.version ?? '')),
    startedMs: report.startedAtMs,
    labels: labelsOf(report, role === 'store' ? store : undefined),
    isLeader: sample?.isPdLeader === 1,
    cpuCores: sample?.cpuCores ?? null,
    memoryBytes: sample?.memoryBytes ?? null,
    disk: freeBytes === undefined || capacityBytes === undefined ? null : { freeBytes, capacityBytes },
    store: store === undefined ? null : { id: store.id, regions: store.regions, leaders: store.leaders },
  };
}

/** Returns a sentence for each problem. An offline store is being removed on purpose, which is no problem. */
export function problemsOf(members: readonly Member[], samples: readonly Sample[]): readonly string[] {
  const problems = members
    .filter(({ state }) => state !== 'Up' && state !== 'Offline')
    .map(({ role, store, address, state }) => {
      const name = store === null ? NAMES[role] : `${NAMES[role]} ${store.id}`;
      return `${name} at ${address} is ${state.toLowerCase()}.`;
    });
  for (const { regionsWithoutMajority: regions = 0, binlogHistoryLost = 0, replicationErrno = 0 } of samples) {
    if (regions > 0)
      problems.push(regions === 1 ? '1 region has lost its quorum.' : `${regions} regions have lost their quorum.`);
    if (binlogHistoryLost > 0)
      problems.push('The binlog has stopped because history that it needs was garbage collected.');
    if (replicationErrno > 0) problems.push(`A replication channel has error ${replicationErrno}.`);
  }
  return [...new Set(problems)];
}
