/** Finds the problems that PD does not see: processes that do not respond, and what the processes report themselves. */

import { MAX_SKEW_MS, type Problem, problem } from '../../pd/index.ts';
import type { MemberReport } from '../../sql/index.ts';
import { nodeAddressOf } from './nodes.ts';
import type { PdHealth, StoreSummary } from './pd-health.ts';
import type { MetricReport } from './samples.ts';

const MEMBER_TYPE_LABELS: Readonly<Record<MemberReport['type'], string>> = {
  tidb: 'Gateway',
  pd: 'PD member',
  tikv: 'Store',
  binlog: 'Binlog node',
  tiflash: 'Columnar node',
};

const DAY_SECONDS = 86_400;
const CERTIFICATE_WARNING_DAYS = 14;
const CERTIFICATE_LABELS = {
  ca: "The certificate of the cluster's CA",
  cluster: 'The cluster certificate',
  clients: 'The certificate for MySQL clients',
} as const;

/** `reports` are those of the topic `metrics`. `observer` names the process that has collected them. */
export function memberProblems(reports: readonly MemberReport[], pd: PdHealth, observer: string): readonly Problem[] {
  const isExplained = ({ storeId }: StoreSummary): boolean =>
    pd.problems.some(
      (one) => one.storeId === storeId && (one.condition === 'store-down' || one.condition === 'store-failed'),
    );
  const stores = pd.stores.filter((store) => !isExplained(store));
  const isSilent = ({ address }: StoreSummary): boolean =>
    reports.some(({ type, instance, isDown }) => type === 'tikv' && instance === address && isDown === true);
  return [
    ...stores.flatMap((store) => {
      const found = isSilent(store) ? unresponsiveStoreProblems(store, pd, observer) : storeStateProblems(store, pd);
      return found.length > 0 ? found : storeConnectivityProblems(store, reports);
    }),
    ...reports.flatMap((report) => processProblems(report, pd)),
    ...migrationProblems(reports),
    ...clockProblems(reports),
    ...timeZoneProblems(reports),
    ...certificateProblems(reports),
    ...certificateReloadProblems(reports),
  ];
}

function storeLabel({ storeId, address }: StoreSummary): string {
  return `Store ${storeId} at ${address}`;
}

function unresponsiveStoreProblems(store: StoreSummary, pd: PdHealth, observer: string): readonly Problem[] {
  const subject = { storeId: store.storeId, address: store.address };
  if (!pd.isAssessed) return [problem('store-down', `${storeLabel(store)} is down`, subject)];
  const message = `${storeLabel(store)} does not respond to ${observer}, although PD has heard from it recently`;
  return [problem('store-unreachable', message, subject)];
}

/** A PD that reports no problems still knows the state of a store. */
function storeStateProblems(store: StoreSummary, pd: PdHealth): readonly Problem[] {
  const { storeId, address, state } = store;
  if (pd.isAssessed || (state !== 'down' && state !== 'disconnected')) return [];
  return [problem('store-down', `${storeLabel(store)} is ${state}`, { storeId, address })];
}

function storeConnectivityProblems(store: StoreSummary, reports: readonly MemberReport[]): readonly Problem[] {
  const { storeId, address } = store;
  return reports
    .filter((report) => metricsOf(report)?.unreachableStores?.includes(storeId) === true)
    .map(({ type, instance }) => {
      const message = `${MEMBER_TYPE_LABELS[type]} at ${instance} cannot reach store ${storeId} at ${address}`;
      return problem('store-unreachable', message, { storeId, address });
    });
}

export function metricsOf({ details }: MemberReport): MetricReport | undefined {
  return details as MetricReport | undefined;
}

function processProblems(report: MemberReport, pd: PdHealth): readonly Problem[] {
  const { type, instance: address, isDown } = report;
  const name = `${MEMBER_TYPE_LABELS[type]} at ${address}`;
  const isListedStore = type === 'tikv' && pd.stores.some((store) => store.address === address);
  if (isDown === true) return isListedStore ? [] : [problem('process-down', `${name} is down`, { address })];
  const { failure, current } = metricsOf(report) ?? {};
  const { regionsWithoutMajority: regions = 0, binlogHistoryLost = 0, replicationErrno = 0 } = current ?? {};
  const found: Problem[] = [];
  const add = (condition: Problem['condition'], message: string): unknown =>
    found.push(problem(condition, message, { address }));
  if (failure !== undefined && !pd.problems.some((one) => one.address === address))
    add('process-failing', `${name} cannot serve: ${failure}`);
  if (current?.isPdDiskFull === 1) add('pd-disk-trouble', `${name} has a full disk`);
  if (current?.isPdDiskSlow === 1) add('pd-disk-trouble', `${name} has a slow disk`);
  // A PD with the wrong data takes this cluster's own processes for foreign ones.
  const isPdWrong = pd.problems.some(({ condition }) => condition === 'pd-wrong-cluster');
  if ((current?.foreignRequests ?? 0) > 0 && !isPdWrong)
    add('foreign-cluster', `${name} is refusing requests from another cluster`);
  if (regions > 0 && !pd.isAssessed) {
    const message = regions === 1 ? '1 region has lost its quorum' : `${regions} regions have lost their quorum`;
    found.push(problem('quorum-lost', message));
  }
  if (binlogHistoryLost > 0)
    add('binlog-history-lost', 'The binlog has stopped because history that it needs was garbage collected');
  if (current?.binlogDiffers === 1)
    add('binlog-differs', `${name} does not serve its files, because they differ from those of other nodes`);
  if (current?.hasBackupFailed === 1)
    add('backup-failing', `The last backup on ${processAddressOf(report)} has failed`);
  if (replicationErrno > 0) add('replication-error', `A replication channel has error ${replicationErrno}`);
  return found;
}

function processAddressOf(report: MemberReport): string {
  return nodeAddressOf(report) ?? report.instance;
}

/** Returns a figure once for each process that reports it, although a node reports for each of its roles. */
function figureByProcess<T>(
  reports: readonly MemberReport[],
  figureOf: (metrics: Partial<MetricReport>) => T | undefined,
): readonly (readonly [address: string, figure: T])[] {
  const figures = new Map<string, T>();
  for (const report of reports) {
    const figure = figureOf(metricsOf(report) ?? {});
    if (figure !== undefined) figures.set(processAddressOf(report), figure);
  }
  return [...figures].sort();
}

/** All gateways have the same tables, and each counts the rows of its own copies. */
function migrationProblems(reports: readonly MemberReport[]): readonly Problem[] {
  const all = figureByProcess(reports, ({ migration }) => migration).map(([, status]) => status);
  const repairs = (all[0]?.tablesToRepair ?? []).map(({ database, table, suspendedKeys, hasLostPartitions }) => {
    const keys = suspendedKeys.map((name) => `has duplicates in its key ${name}`);
    const faults = [...keys, ...(hasLostPartitions ? ['has lost its partitions'] : [])].join(' and ');
    const subject = { table: { database, name: table } };
    return problem('table-needs-repair', `Since its migration, the table ${database}.${table} ${faults}`, subject);
  });
  const left = Math.max(0, ...all.map(({ tablesLeft }) => tablesLeft));
  if (left === 0) return repairs;
  const rows = all.reduce((sum, { rowsCopied }) => sum + rowsCopied, 0);
  const errno = all.find((status) => status.errno !== undefined)?.errno;
  const state = errno === undefined ? `the running copies have ${rows} rows` : `a copy has failed with error ${errno}`;
  const tables = left === 1 ? '1 table of an earlier release is' : `${left} tables of an earlier release are`;
  return [problem('migration-unfinished', `${tables} not migrated yet: ${state}`), ...repairs];
}

function clockProblems(reports: readonly MemberReport[]): readonly Problem[] {
  const skews = figureByProcess(reports, ({ current }) => current?.clockSkewSeconds)
    .filter(([, seconds]) => Math.abs(seconds) * 1000 > MAX_SKEW_MS)
    .map(
      ([address, seconds]) =>
        `${address} is ${Math.round(Math.abs(seconds))} seconds ${seconds > 0 ? 'behind' : 'ahead'}`,
    );
  return skews.length === 0 ? [] : [problem('clock-skew', `Clocks differ from the time of PD: ${skews.join(', ')}`)];
}

/** PD converts no times. */
function timeZoneProblems(reports: readonly MemberReport[]): readonly Problem[] {
  const converting = reports.filter(({ type }) => type !== 'pd');
  const releases = figureByProcess(converting, ({ timeZoneData }) => timeZoneData);
  if (new Set(releases.map(([, release]) => release)).size < 2) return [];
  const list = releases.map(([address, release]) => `${address} has ${release}`).join(', ');
  return [problem('time-zones-differ', `The time zone data differs between processes: ${list}`)];
}

function certificateReloadProblems(reports: readonly MemberReport[]): readonly Problem[] {
  const addresses = figureByProcess(reports, ({ certificateReloadFailed }) => certificateReloadFailed || undefined);
  if (addresses.length === 0) return [];
  const list = addresses.map(([address]) => address).join(', ');
  return [
    problem(
      'certificate-refused',
      `The changed certificate files on ${list} were refused, and the previous ones stay in use`,
    ),
  ];
}

function certificateProblems(reports: readonly MemberReport[]): readonly Problem[] {
  return Object.entries(CERTIFICATE_LABELS).flatMap(([use, label]) => {
    const ending = figureByProcess(reports, ({ certificateSeconds }) => certificateSeconds?.[use]).filter(
      ([, seconds]) => seconds < CERTIFICATE_WARNING_DAYS * DAY_SECONDS,
    );
    if (ending.length === 0) return [];
    const days = Math.ceil(Math.min(...ending.map(([, seconds]) => seconds)) / DAY_SECONDS);
    const state = days <= 0 ? 'has expired' : `expires within ${days === 1 ? 'a day' : `${days} days`}`;
    return [problem('certificate-expiring', `${label} ${state} on ${ending.map(([address]) => address).join(', ')}`)];
  });
}
