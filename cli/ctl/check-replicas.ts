/** `shoal ctl check`: has the leader of each region compare its replicas, one region at a time. */

import { pause, type RegionId } from '../../base/index.ts';
import { RpcError } from '../../base/rpc/index.ts';
import { checkRegionOnStore, type RegionCheck } from '../../tikv-lite/server/index.ts';
import type { PdAccess } from '../cluster-clients.ts';

export interface CheckedRegion extends Omit<RegionCheck, 'result'> {
  readonly regionId: number;
  readonly result: RegionCheck['result'] | 'failed';
  readonly problem: string | null;
}

/** A region may be splitting or electing a leader. */
const ATTEMPTS = 5;
const RETRY_MS = 1000;

/** Checks one region, or all that exist at the start. Rejects with PdError. */
export async function checkReplicas(options: PdAccess, regionId?: number): Promise<readonly CheckedRegion[]> {
  const { pd } = options;
  const regions =
    regionId === undefined
      ? await pd.ask({ kind: 'regions', limit: Number.MAX_SAFE_INTEGER })
      : [await pd.ask({ kind: 'region', regionId })];
  const checked: CheckedRegion[] = [];
  for (const region of regions) checked.push(await checkRegion(options, region.regionId as RegionId));
  return checked;
}

async function checkRegion(options: PdAccess, regionId: RegionId): Promise<CheckedRegion> {
  const failed = (problem: string): CheckedRegion => ({
    regionId,
    result: 'failed',
    differingStores: [],
    missingStores: [],
    problem,
  });
  let problem = 'the region has no leader';
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    if (attempt > 0) await pause(options.timers, RETRY_MS);
    const found = await options.pd.getRegionById(regionId);
    if (found === undefined) return failed('the region has been merged into another');
    if (found.leader === undefined) continue;
    try {
      return { regionId, ...(await checkRegionOnStore(options, found.leader.storeId, regionId)), problem: null };
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      problem = `store ${found.leader.storeId}: ${error.message}`;
      if (error.code !== 'aborted' && error.code !== 'unavailable') break;
    }
  }
  return failed(problem);
}
