/** Converts the activity report of a store heartbeat to and from its pdpb message. */

import { keyFromBytes, keyToBytes, type RegionId } from '../../base/index.ts';
import type { pdpb } from '../../base/rpc/index.ts';
import { ACTIVITY_LIMITS, type StoreActivity } from '../protocol/activity.ts';

export function activityToProto(activity: StoreActivity): pdpb.StoreActivity {
  const { cpu, demand, commitLinks } = activity;
  return {
    intervalMs: BigInt(Math.round(activity.intervalMs)),
    cpu: cpu && { busyPercent: Math.round(100 * cpu.busy), idleCoresPercent: Math.round(100 * cpu.idleCores) },
    servedRequests: BigInt(activity.servedRequests),
    gatewayRequests: BigInt(activity.gatewayRequests),
    demand: [...demand].map(([regionId, requests]) => ({ regionId: BigInt(regionId), requests: BigInt(requests) })),
    activeSeconds: activity.activeSeconds,
    usedRegions: activity.usedRegions.map(BigInt),
    commitLinks: commitLinks.map(({ regionId, primary }) => ({
      regionId: BigInt(regionId),
      primary: keyToBytes(primary),
    })),
  };
}

export function activityFromProto(activity: pdpb.StoreActivity): StoreActivity {
  const { cpu, demand, usedRegions, commitLinks } = activity;
  const idOf = (regionId: bigint): RegionId => Number(regionId) as RegionId;
  return {
    intervalMs: Number(activity.intervalMs),
    cpu: cpu && { busy: cpu.busyPercent / 100, idleCores: cpu.idleCoresPercent / 100 },
    servedRequests: Number(activity.servedRequests),
    gatewayRequests: Number(activity.gatewayRequests),
    demand: new Map(
      demand.slice(0, ACTIVITY_LIMITS.demand).map(({ regionId, requests }) => [idOf(regionId), Number(requests)]),
    ),
    activeSeconds: activity.activeSeconds,
    usedRegions: usedRegions.slice(0, ACTIVITY_LIMITS.usedRegions).map(idOf),
    commitLinks: commitLinks
      .slice(0, ACTIVITY_LIMITS.commitLinks)
      .map(({ regionId, primary }) => ({ regionId: idOf(regionId), primary: keyFromBytes(primary) })),
  };
}
