/** Reads the cluster state from the status port of the PD leader. */

import { setTimeout as delay } from 'node:timers/promises';
import type { ClusterProcesses, Member } from './cluster-process.ts';
import { isOnTikv } from './tikv.ts';

/** The response of the PD leader's `/status` route. */
export interface ClusterStatus {
  /** Absent where there is only one. */
  readonly isLeader?: boolean;
  readonly members: readonly { readonly memberId: number; readonly address: string; readonly isLearner: boolean }[];
  readonly stores: readonly { readonly storeId: number; readonly address: string }[];
  readonly regions: readonly {
    readonly regionId: number;
    readonly voters: number;
    readonly leaderStoreId: number | null;
  }[];
}

const POLL_MS = 50;
const STATUS_LIMIT_MS = 1000;

/** Waits for a leader. */
export async function leadingDriver({
  drivers,
}: Pick<ClusterProcesses, 'drivers'>): Promise<{ readonly driver: Member; readonly status: ClusterStatus }> {
  for (;;) {
    for (const driver of drivers) {
      const status = await statusOf(driver).catch(() => undefined);
      if (Array.isArray(status?.regions) && status.isLeader !== false) return { driver, status };
    }
    await delay(POLL_MS);
  }
}

export async function clusterStatus(cluster: Pick<ClusterProcesses, 'drivers'>): Promise<ClusterStatus> {
  return (await leadingDriver(cluster)).status;
}

/** Waits for a PD leader. */
export async function regionCount(cluster: Pick<ClusterProcesses, 'drivers' | 'pd'>): Promise<number> {
  if (!isOnTikv) return (await clusterStatus(cluster)).regions.length;
  for (;;) {
    const answer = await fetch(`http://${cluster.pd.host}:${cluster.pd.port}/pd/api/v1/regions/count`);
    if (answer.ok) return ((await answer.json()) as { readonly count: number }).count;
    await delay(POLL_MS);
  }
}

async function statusOf({ host, statusPort }: Member): Promise<ClusterStatus> {
  const answer = await fetch(`http://${host}:${statusPort}/status`, { signal: AbortSignal.timeout(STATUS_LIMIT_MS) });
  return (await answer.json()) as ClusterStatus;
}

/** Waits until every region has a leader and `voters` voters. On nodes, PD must have as many. */
export async function untilReplicated(
  cluster: Pick<ClusterProcesses, 'drivers' | 'nodes'>,
  voters: number,
  limitMs = 60_000,
): Promise<void> {
  const endMs = performance.now() + limitMs;
  for (;;) {
    const { regions, members } = await clusterStatus(cluster);
    const hasPd = cluster.nodes.length === 0 || members.filter(({ isLearner }) => !isLearner).length >= voters;
    if (
      hasPd &&
      regions.length > 0 &&
      regions.every((region) => region.voters === voters && region.leaderStoreId !== null)
    )
      return;
    if (performance.now() > endMs)
      throw new Error(`not ${voters} replicas within ${limitMs} ms: ${JSON.stringify(regions)}`);
    await delay(POLL_MS);
  }
}

/** The store that leads most regions. */
export async function busiestStore(cluster: ClusterProcesses): Promise<Member> {
  const status = await clusterStatus(cluster);
  const leads = (member: Member): number => {
    const id = status.stores.find(({ address }) => address === `${member.host}:${member.port}`)?.storeId;
    return status.regions.filter(({ leaderStoreId }) => leaderStoreId === id).length;
  };
  const [first, ...others] = cluster.stores;
  if (first === undefined) throw new Error('a cluster has stores');
  return others.reduce((best, member) => (leads(member) > leads(best) ? member : best), first);
}
