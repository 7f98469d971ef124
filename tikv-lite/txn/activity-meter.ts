/**
 * Measures what PD needs to place leaders: the store's CPU time, the regions that the gateway of its node uses, and the
 * regions that commit together. The store heartbeat takes the result.
 */

import { type Clock, type Host, type Key, LruCache, type RegionId } from '../../base/index.ts';
import { ACTIVITY_LIMITS, type CrossRegionCommitSample, type StoreActivity, type StoreCpu } from '../../pd/index.ts';
import { regionKeyOf } from '../raftstore/region-keys.ts';

/** Background tasks and health checks make fewer requests than this in a second. */
const MIN_ACTIVE_REQUESTS_PER_SECOND = 20;
/** With fewer active seconds in an interval, the requests were a burst of a background task. */
const MIN_ACTIVE_SECONDS = 3;
/** A region counts as used after this many requests in an interval, or after requests in two intervals in a row. */
const USED_REQUESTS = 5;
const REGION_IN_USE_TTL_MS = 3_600_000;
/** Further regions are not counted until the next report. */
const MAX_COUNTED_REGIONS = 10_000;
const AFFINITY_LINKS_PER_REGION = 4;
/** A region whose commits with other regions are further apart, on average, has no links. */
const LINKED_COMMIT_MS = 1000;
const MAX_KEY_BYTES = 128;

interface CrossRegionCommits {
  count: number;
  /** The primary keys of the latest ones. */
  readonly primaries: Key[];
}

export class ActivityMeter {
  readonly #clock: Clock;
  readonly #host: Pick<Host, 'cpuTimes'>;
  #lastSampleAtMs: number;
  #cpuTimes: ReturnType<NonNullable<Host['cpuTimes']>> | undefined;
  #counts = { servedRequests: 0, gatewayRequests: 0, activeSeconds: 0 };
  #requestsSinceTick = 0;
  #requestsByRegion = new Map<RegionId, { requests: number }>();
  #previousRequestsByRegion: ReadonlyMap<RegionId, unknown> = new Map();
  readonly #usedAtMs = new LruCache<RegionId, number>(ACTIVITY_LIMITS.usedRegions);
  readonly #crossRegionCommits = new Map<RegionId, CrossRegionCommits>();

  constructor(clock: Clock, host: Pick<Host, 'cpuTimes'>) {
    this.#clock = clock;
    this.#host = host;
    this.#lastSampleAtMs = clock.monotonicMs();
    this.#cpuTimes = host.cpuTimes?.();
  }

  /** Counts a request from another process. */
  countServedRequest(): void {
    this.#counts.servedRequests++;
  }

  /** Counts a request of this node's gateway for the leader of a region, wherever that is. */
  countGatewayRequest(regionId: RegionId): void {
    this.#counts.gatewayRequests++;
    this.#requestsSinceTick++;
    const known = this.#requestsByRegion.get(regionId);
    if (known !== undefined) known.requests++;
    else if (this.#requestsByRegion.size < MAX_COUNTED_REGIONS) this.#requestsByRegion.set(regionId, { requests: 1 });
  }

  /** Counts a prewrite whose primary, a user key, is in another region. */
  countCrossRegionCommit(regionId: RegionId, primary: Key): void {
    const known = this.#crossRegionCommits.get(regionId);
    if (known !== undefined) known.primaries[known.count++ % AFFINITY_LINKS_PER_REGION] = primary;
    else if (this.#crossRegionCommits.size < MAX_COUNTED_REGIONS)
      this.#crossRegionCommits.set(regionId, { count: 1, primaries: [primary] });
  }

  /** Must be called once a second. */
  tick(): void {
    if (this.#requestsSinceTick >= MIN_ACTIVE_REQUESTS_PER_SECOND) this.#counts.activeSeconds++;
    this.#requestsSinceTick = 0;
  }

  /** Returns the activity since the last call. */
  take(): StoreActivity {
    const nowMs = this.#clock.monotonicMs();
    const intervalMs = Math.max(1, nowMs - this.#lastSampleAtMs);
    const demand = [...this.#requestsByRegion].map(([regionId, { requests }]) => [regionId, requests] as const);
    const activity = {
      ...this.#counts,
      intervalMs,
      cpu: this.#sampleCpuUsage(intervalMs),
      demand: new Map(demand.sort(([, a], [, b]) => b - a).slice(0, ACTIVITY_LIMITS.demand)),
      usedRegions: this.#updateUsedRegions(nowMs),
      commitLinks: this.#drainCrossRegionCommits(intervalMs),
    };
    this.#lastSampleAtMs = nowMs;
    this.#counts = { servedRequests: 0, gatewayRequests: 0, activeSeconds: 0 };
    this.#previousRequestsByRegion = this.#requestsByRegion;
    this.#requestsByRegion = new Map();
    return activity;
  }

  #sampleCpuUsage(intervalMs: number): StoreCpu | undefined {
    const [before, now] = [this.#cpuTimes, this.#host.cpuTimes?.()];
    this.#cpuTimes = now;
    if (before === undefined || now === undefined) return undefined;
    return {
      busy: Math.min(1, Math.max(0, now.loopMs - before.loopMs) / intervalMs),
      idleCores: Math.max(0, now.idleMs - before.idleMs) / intervalMs,
    };
  }

  #updateUsedRegions(nowMs: number): readonly RegionId[] {
    if (this.#counts.activeSeconds >= MIN_ACTIVE_SECONDS) {
      for (const [regionId, { requests }] of this.#requestsByRegion)
        if (requests >= USED_REQUESTS || this.#previousRequestsByRegion.has(regionId))
          this.#usedAtMs.set(regionId, nowMs);
    }
    for (const [regionId, atMs] of this.#usedAtMs.entries) {
      if (nowMs - atMs < REGION_IN_USE_TTL_MS) break;
      this.#usedAtMs.delete(regionId);
    }
    return [...this.#usedAtMs.entries.keys()];
  }

  #drainCrossRegionCommits(intervalMs: number): readonly CrossRegionCommitSample[] {
    const frequent = [...this.#crossRegionCommits].filter(([, { count }]) => count * LINKED_COMMIT_MS >= intervalMs);
    this.#crossRegionCommits.clear();
    return frequent
      .sort(([, a], [, b]) => b.count - a.count)
      .slice(0, ACTIVITY_LIMITS.commitLinks / AFFINITY_LINKS_PER_REGION)
      .flatMap(([regionId, { primaries }]) =>
        primaries.map((key) => ({ regionId, primary: regionKeyOf(key.slice(0, MAX_KEY_BYTES) as Key) })),
      );
  }
}
