/** `shoal ctl health`: the problems that PD sees, and those of all processes except separate gateways. */

import { backupHealth, UNKNOWN_BACKUP_HEALTH, withBackupProblems } from '../../backup/index.ts';
import { recoverWith } from '../../base/index.ts';
import { groupByNode, LastKnownValue, memberProblems, PdObserver } from '../../dashboard/index.ts';
import { type Health, healthOf, problem } from '../../pd/index.ts';
import { TikvPdApi } from '../../pd/rpc/index.ts';
import type { MemberReport } from '../../sql/index.ts';
import { areTikv, clusterViewOf, openClusterStorage, tikvClusterViewOf } from '../../tikv-lite/index.ts';
import { GrpcStoreClient } from '../../tikv-lite/server/index.ts';
import { insecurityWarning } from '../certificates/exposure.ts';
import {
  type MemberClients,
  MemberReportCollector,
  nodeGatewayReports,
  pdMemberReports,
} from '../members/member-service.ts';

/** How long to wait for a list of processes. That of the binlog nodes is in the KV store. */
const MEMBER_LIST_TIMEOUT_MS = 5000;

/** A warning is about a choice of the administrator, so it does not change the state. */
export interface CtlHealth extends Health {
  readonly warnings?: readonly string[];
}

function insecurityWarnings(reports: readonly MemberReport[]): readonly string[] {
  const open = reports.filter(({ config }) => !['require', undefined].includes(config['security.tls-mode']));
  const addresses = [...new Set(open.filter(({ type }) => type !== 'tidb').map(({ instance }) => instance))].sort();
  return addresses.length === 0
    ? []
    : [insecurityWarning(`${addresses.join(', ')} ${addresses.length > 1 ? 'are' : 'is'}`, true)];
}

/** Requests to a cluster that is down go on after this has returned, so the process must exit. */
export async function clusterHealth(access: Omit<MemberClients, 'storage'>): Promise<CtlHealth> {
  const { pd, clock, timers, security } = access;
  // If PD cannot list the stores, the observer reports why.
  const isTikv = await pd.getAllStores().then(
    areTikv,
    recoverWith(() => false),
  );
  const api = new TikvPdApi({ address: () => pd.leaderAddress, security, timers });
  const observer = new PdObserver(isTikv ? tikvClusterViewOf(pd, api) : clusterViewOf(pd), timers);
  const view = await observer.fetchHealth();
  const storage = openClusterStorage({ ...access, stores: new GrpcStoreClient(access), isTikv });
  const links = { ...access, storage };
  const request = { topic: 'metrics', sinceMs: clock.nowMs() };
  if (view.stores.length === 0) return healthOf(groupByNode(view.problems, await pdMemberReports(links, request)));
  const [{ value: listed, error }, backup] = await Promise.all([
    new MemberReportCollector(links, MEMBER_LIST_TIMEOUT_MS).reports(request),
    new LastKnownValue(timers, MEMBER_LIST_TIMEOUT_MS, UNKNOWN_BACKUP_HEALTH).refresh(() => backupHealth(storage)),
  ]);
  const reports = [...listed, ...(await nodeGatewayReports(links, listed, request))];
  const found = [...view.problems, ...withBackupProblems(backup.value, memberProblems(reports, view, 'this machine'))];
  if (error !== undefined)
    found.push(
      problem('status-incomplete', `Not all processes can be listed: ${storage.outageCause() ?? error.message}`),
    );
  const health = healthOf(groupByNode(await observer.addTikvProblems(found), reports));
  const staged = insecurityWarnings(reports);
  const warnings =
    staged.length > 0 || security?.outgoing !== undefined ? staged : [insecurityWarning('The cluster is', false)];
  return warnings.length === 0 ? health : { ...health, warnings };
}

export function healthText({ state, problems, warnings = [] }: CtlHealth): string {
  const lines = problems.map(({ condition, message, remedy }) => `\n${condition}: ${message}\n  ${remedy}\n`);
  return `The cluster is ${state}.\n${lines.join('')}${warnings.map((text) => `\nwarning: ${text}\n`).join('')}`;
}
