/** `shoal ctl health`: the problems that PD sees, and those of all processes except the gateways. */

import { recoverWith } from '../../base/index.ts';
import { memberProblems, PdObserver } from '../../dashboard/index.ts';
import { type Health, healthOf, problem } from '../../pd/index.ts';
import { TikvPdApi } from '../../pd/rpc/index.ts';
import { areTikv, clusterViewOf, openClusterStorage, tikvClusterViewOf } from '../../tikv-lite/index.ts';
import { GrpcStoreClient } from '../../tikv-lite/server/index.ts';
import { type MemberClients, MemberReportCollector } from '../members/member-service.ts';

/** How long to wait for a list of processes. That of the binlog nodes is in the KV store. */
const MEMBER_LIST_TIMEOUT_MS = 5000;

/** Requests to a cluster that is down go on after this has returned, so the process must exit. */
export async function clusterHealth(access: Omit<MemberClients, 'storage'>): Promise<Health> {
  const { pd, clock, timers, security } = access;
  // If PD cannot list the stores, the observer reports why.
  const isTikv = await pd.getAllStores().then(
    areTikv,
    recoverWith(() => false),
  );
  const api = new TikvPdApi({ address: () => pd.leaderAddress, security, timers });
  const observer = new PdObserver(isTikv ? tikvClusterViewOf(pd, api) : clusterViewOf(pd), timers);
  const view = await observer.fetchHealth();
  if (view.stores.length === 0) return healthOf(view.problems);
  const storage = openClusterStorage({ ...access, stores: new GrpcStoreClient(access), isTikv });
  const links = { ...access, storage };
  const request = { topic: 'metrics', sinceMs: clock.nowMs() };
  const { value: reports, error } = await new MemberReportCollector(links, MEMBER_LIST_TIMEOUT_MS).reports(request);
  const found = [...view.problems, ...memberProblems(reports, view, 'this machine')];
  if (error !== undefined)
    found.push(
      problem('status-incomplete', `Not all processes can be listed: ${storage.outageCause() ?? error.message}`),
    );
  return healthOf(await observer.addTikvProblems(found));
}

export function healthText({ state, problems }: Health): string {
  const lines = problems.map(({ condition, message, remedy }) => `\n${condition}: ${message}\n  ${remedy}\n`);
  return `The cluster is ${state}.\n${lines.join('')}`;
}
