/**
 * Hot region statistics, like PD's hot cache: exponentially decaying read and write rates per region, and the resulting
 * load per store. Region heartbeats keep leaders and peers up to date, so a move shifts the load immediately.
 * A split divides a region's rates among its parts.
 */

import { type Key, type RegionId, SECOND_MS, type StoreId } from '../../base/index.ts';
import { LOAD_SAMPLE_KEY_COUNT, loadOfRead, loadOfWrite, MAX_INDEPENDENT_PARTS } from '../protocol/load.ts';
import type { RegionTraffic, StoreHeartbeat } from '../protocol/messages.ts';
import type { Region } from '../protocol/meta.ts';
import type { RegionInfo } from './region-info.ts';
import type { RegionTree } from './region-tree.ts';

/** Rates per second. */
export interface FlowRate {
  readonly bytes: number;
  readonly keys: number;
  readonly requests: number;
}

export interface HotRegionRate extends FlowRate {
  /** The number of consecutive store heartbeats in which the rate was above the hot threshold. */
  readonly degree: number;
}

export type FlowKind = 'read' | 'write';

type Rates = Readonly<Record<FlowKind, FlowRate>>;

export interface HotRegion {
  readonly regionId: RegionId;
  readonly leader: StoreId | undefined;
  readonly stores: readonly StoreId[];
  readonly read: HotRegionRate;
  readonly write: HotRegionRate;
  /** The keys of the last report at which the region could be split. See `RegionTraffic`. */
  readonly loadKeys: readonly Key[];
  readonly spanningWrites: number;
  readonly boundaries: readonly Key[];
  /** Those of `boundaries` that the report before had too. */
  readonly steadyBoundaries: readonly Key[];
  /** The rates of the last report alone. */
  readonly latest: Rates;
  /**
   * The change of the region since its leader's last report. The next report then covers only a part of its interval,
   * and its rates are ignored.
   */
  readonly change: 'split' | 'new-leader' | undefined;
  /** True if the rates are only a share of those before a split. */
  readonly isEstimated: boolean;
  /** The mean difference between the leader's load in a report and the rates before it. It decays half as fast. */
  readonly noise: number;
}

/** The half-life of a rate after the traffic stops. */
const HALF_LIFE_MS = 20_000;
/** The weight of the first complete report after a split against the estimated rates. */
const POST_SPLIT_REPORT_WEIGHT = 0.5;
/** The hot thresholds, the same as in TiKV's PD. A region is hot if it reaches any of them. */
const HOT_THRESHOLDS: Readonly<Record<FlowKind, FlowRate>> = {
  read: { bytes: 8192, keys: 128, requests: 128 },
  write: { bytes: 1024, keys: 32, requests: 32 },
};
const ZERO_RATE: HotRegionRate = { bytes: 0, keys: 0, requests: 0, degree: 0 };
export const ZERO_TRAFFIC: Omit<RegionTraffic, 'regionId'> = {
  bytesRead: 0,
  keysRead: 0,
  readRequests: 0,
  bytesWritten: 0,
  keysWritten: 0,
  writeRequests: 0,
};
/** Further regions in a store heartbeat are ignored. */
const MAX_REGIONS_PER_STORE = 1000;

export class HotRegions {
  readonly #regions = new Map<RegionId, HotRegion>();
  readonly #loadByStore = new Map<StoreId, number>();
  readonly #loadNoiseByStore = new Map<StoreId, number>();
  #totalLoad = 0;

  /** The sum of the loads of all stores. */
  get totalLoad(): number {
    return this.#totalLoad;
  }

  get size(): number {
    return this.#regions.size;
  }

  get(regionId: RegionId): HotRegion | undefined {
    return this.#regions.get(regionId);
  }

  values(): Iterable<HotRegion> {
    return this.#regions.values();
  }

  /** Returns the load that hot regions put on a store, in point reads per second. */
  loadOf(storeId: StoreId): number {
    return this.#loadByStore.get(storeId) ?? 0;
  }

  /** Returns by how much a store's load typically differs from one report to the next. */
  loadNoiseOf(storeId: StoreId): number {
    return this.#loadNoiseByStore.get(storeId) ?? 0;
  }

  /** Records the traffic in a store heartbeat. Regions that the store leads but does not report count as idle. */
  recordHeartbeat({ storeId, flow }: StoreHeartbeat, regions: RegionTree): void {
    if (flow === undefined) return;
    const reported = new Set<RegionId>();
    for (const region of flow.regions.slice(0, MAX_REGIONS_PER_STORE)) {
      const info = regions.get(region.regionId);
      if (info?.leader?.storeId !== storeId) continue;
      reported.add(region.regionId);
      this.#updateRegionRates(info, region, flow.intervalMs);
    }
    for (const { regionId, leader } of [...this.#regions.values()]) {
      const info = regions.get(regionId);
      if (info === undefined) this.#setHotRegion(regionId, undefined);
      else if (leader === storeId && !reported.has(regionId))
        this.#updateRegionRates(info, ZERO_TRAFFIC, flow.intervalMs);
    }
  }

  /** Updates a hot region after its leader or its peers have changed. */
  updatePlacement({ region, leader }: RegionInfo): void {
    const known = this.#regions.get(region.regionId);
    if (known === undefined) return;
    this.#setHotRegion(region.regionId, {
      ...known,
      leader: leader?.storeId,
      stores: region.peers.map(({ storeId }) => storeId),
      change: leader?.storeId === known.leader ? known.change : 'new-leader',
    });
  }

  /** Divides the rates of a region among the parts of its split. One of the parts has the region's id. */
  splitRegionRates(parts: readonly Region[]): void {
    const whole = parts.map(({ regionId }) => this.#regions.get(regionId)).findLast((known) => known !== undefined);
    if (whole === undefined) return;
    for (const { regionId, range } of parts) {
      const inside = whole.loadKeys.filter((key) => key >= range.start && (range.end === undefined || key < range.end));
      const share = whole.loadKeys.length === 0 ? 1 / parts.length : inside.length / whole.loadKeys.length;
      const read = { ...whole.read, ...scaleFlowRate(whole.read, share) };
      const write = { ...whole.write, ...scaleFlowRate(whole.write, share) };
      const noise = Math.round(whole.noise * share);
      this.#setHotRegion(regionId, {
        ...whole,
        regionId,
        read,
        write,
        noise,
        loadKeys: [],
        steadyBoundaries: [],
        change: 'split',
        isEstimated: true,
      });
    }
  }

  #updateRegionRates({ region, leader }: RegionInfo, flow: Omit<RegionTraffic, 'regionId'>, intervalMs: number): void {
    const { regionId } = region;
    const known = this.#regions.get(regionId);
    const place = { regionId, leader: leader?.storeId, stores: region.peers.map(({ storeId }) => storeId) };
    if (known?.change !== undefined) {
      this.#setHotRegion(regionId, { ...known, ...place, change: undefined });
      return;
    }
    const perSecond = SECOND_MS / intervalMs;
    const read = { bytes: flow.bytesRead, keys: flow.keysRead, requests: flow.readRequests };
    const written = { bytes: flow.bytesWritten, keys: flow.keysWritten, requests: flow.writeRequests };
    const rates = { read: scaleFlowRate(read, perSecond), write: scaleFlowRate(written, perSecond) };
    const share =
      known === undefined
        ? 1
        : Math.max(known.isEstimated ? POST_SPLIT_REPORT_WEIGHT : 0, 1 - 2 ** (-intervalMs / HALF_LIFE_MS));
    const noise = known?.noise ?? 0;
    const difference = known === undefined ? 0 : Math.abs(leaderOnlyLoad(rates) - leaderOnlyLoad(known));
    const boundaries = flow.boundaries?.slice(0, MAX_INDEPENDENT_PARTS) ?? [];
    const next: HotRegion = {
      ...place,
      boundaries,
      steadyBoundaries: boundaries.filter((key) => known?.boundaries.includes(key) === true),
      loadKeys: flow.loadKeys?.slice(0, LOAD_SAMPLE_KEY_COUNT) ?? [],
      spanningWrites: flow.spanningWrites ?? 0,
      latest: rates,
      change: undefined,
      isEstimated: false,
      noise: Math.round(noise + ((difference - noise) * share) / 2),
      read: movingAverage('read', known?.read ?? ZERO_RATE, rates.read, share),
      write: movingAverage('write', known?.write ?? ZERO_RATE, rates.write, share),
    };
    this.#setHotRegion(regionId, next.read.degree + next.write.degree === 0 ? undefined : next);
  }

  #setHotRegion(regionId: RegionId, next: HotRegion | undefined): void {
    const known = this.#regions.get(regionId);
    if (known !== undefined) this.#adjustStoreLoads(known, -1);
    if (next === undefined) {
      this.#regions.delete(regionId);
      return;
    }
    this.#regions.set(regionId, next);
    this.#adjustStoreLoads(next, 1);
  }

  #adjustStoreLoads(region: HotRegion, sign: 1 | -1): void {
    const { leader, noise } = region;
    if (leader !== undefined) this.#loadNoiseByStore.set(leader, this.loadNoiseOf(leader) + sign * noise);
    for (const storeId of region.stores) {
      const work = sign * loadOnStore(region, storeId);
      this.#loadByStore.set(storeId, this.loadOf(storeId) + work);
      this.#totalLoad += work;
    }
  }
}

function scaleFlowRate({ bytes, keys, requests }: FlowRate, factor: number): FlowRate {
  const scale = (rate: number): number => Math.round(rate * factor);
  return { bytes: scale(bytes), keys: scale(keys), requests: scale(requests) };
}

function movingAverage(kind: FlowKind, old: HotRegionRate, now: FlowRate, share: number): HotRegionRate {
  const mix = (before: number, after: number): number => Math.round(before + (after - before) * share);
  const rate = {
    bytes: mix(old.bytes, now.bytes),
    keys: mix(old.keys, now.keys),
    requests: mix(old.requests, now.requests),
  };
  const least = HOT_THRESHOLDS[kind];
  const isMuch = rate.bytes >= least.bytes || rate.keys >= least.keys || rate.requests >= least.requests;
  return { ...rate, degree: isMuch ? old.degree + 1 : 0 };
}

function regionWriteLoad({ write }: Rates): number {
  return Math.round(loadOfWrite(write.requests, write.keys, write.bytes));
}

/** Returns the load that moves to another store with a leader transfer. */
export function leaderOnlyLoad(region: Rates): number {
  const { requests, keys, bytes } = region.read;
  return Math.round(loadOfRead(requests, keys, bytes)) + regionWriteLoad(region);
}

/**
 * Returns the load that a region puts on one of its stores. Every replica applies writes. The leader also serves reads
 * and validates writes.
 */
export function loadOnStore(region: HotRegion, storeId: StoreId): number {
  return regionWriteLoad(region) + (region.leader === storeId ? leaderOnlyLoad(region) : 0);
}
