/**
 * Decides which leaders a node may claim for its clients.
 *
 * A node is judged when its report arrives, by the lower of its last two reports against the last report of each other
 * node. Those were sent between its own two. So a load that starts or stops on all nodes at once never makes one of them
 * look dominant, although they report at different times.
 */

import type { RegionId, StoreId } from '../../../base/index.ts';
import type { StoreActivities } from '../../cluster/store-activities.ts';
import type { StoreActivity } from '../../protocol/activity.ts';

/** A node must make this many times the requests of all others together. */
const DOMINANT_REQUEST_RATIO = 3;
/** A load is steady after this many active seconds in two reports, at least half of them in the last. */
const STEADY_SECONDS = 10;
/** Below this many requests per second, a node's share of the requests for one region is mostly chance. */
const MIN_SIGNIFICANT_REQUEST_RATE = 5;
/** The requests per second that the background tasks of a node may make while other nodes write. */
const MAX_BACKGROUND_REQUEST_RATE = 20;

export interface LeaderDemand {
  /** True if the node makes most requests of the whole cluster, and should therefore lead PD. */
  readonly isMain: boolean;
  /** The node's requests per second for each region that it claims. */
  readonly regions: ReadonlyMap<RegionId, number>;
}

const NO_DEMAND: LeaderDemand = { isMain: false, regions: new Map() };

type ActivityCountGetter = (report: StoreActivity) => number;

function rateOf(reports: readonly StoreActivity[], count: ActivityCountGetter): number {
  return reports.reduce((sum, report) => sum + (1000 * count(report)) / report.intervalMs, 0);
}

/** Returns the claims of the node whose report has just arrived. */
export function leaderDemandOf({ recentActivityByStore: recent }: StoreActivities, storeId: StoreId): LeaderDemand {
  const { last, previous } = recent.get(storeId) ?? {};
  if (last === undefined || previous === undefined) return NO_DEMAND;
  if (last.activeSeconds < Math.max(STEADY_SECONDS / 2, STEADY_SECONDS - previous.activeSeconds)) return NO_DEMAND;
  const others = [...recent].flatMap(([id, other]) => (id === storeId ? [] : [other.last]));
  const withClients = others.filter(({ activeSeconds }) => activeSeconds >= STEADY_SECONDS / 2);
  const steadyRate = (count: ActivityCountGetter): number => Math.min(rateOf([last], count), rateOf([previous], count));
  const all: ActivityCountGetter = ({ gatewayRequests }) => gatewayRequests;
  // Separate gateways send no reports. They made at least the requests that the nodes do not account for.
  const separate = rateOf([last, ...others], (report) => report.servedRequests - report.gatewayRequests);
  if (separate > rateOf([last], all)) return NO_DEMAND;
  const elsewhere = rateOf(others, all);
  // At most half counts as background, so that a light load on all nodes makes none of them dominant.
  const background = Math.min(elsewhere / 2, MAX_BACKGROUND_REQUEST_RATE * others.length);
  const isMain = steadyRate(all) >= DOMINANT_REQUEST_RATIO * (elsewhere - background);
  const regions = new Map<RegionId, number>();
  for (const regionId of last.demand.keys()) {
    const inRegion: ActivityCountGetter = ({ demand }) => demand.get(regionId) ?? 0;
    const rate = steadyRate(inRegion);
    // The main node also gets the regions that it uses rarely, or that the background tasks of all nodes read.
    const isClaimed = isMain
      ? rate > 0 && rateOf(withClients, inRegion) < Math.max(rate, MIN_SIGNIFICANT_REQUEST_RATE / 2)
      : rate >= Math.max(MIN_SIGNIFICANT_REQUEST_RATE, DOMINANT_REQUEST_RATIO * rateOf(others, inRegion));
    if (isClaimed) regions.set(regionId, rate);
  }
  return { isMain, regions };
}
