/**
 * Hot region statistics, like PD's hot cache: exponentially decaying read and write rates per region, and the resulting
 * load per store. Region heartbeats keep leaders and peers up to date, so a move shifts the load immediately.
 */

import type { RegionId, StoreId } from '../../base/index.ts';
import type { Flow, RegionFlow, StoreHeartbeat } from '../protocol/messages.ts';
import type { RegionInfo } from './region-info.ts';
import type { RegionTree } from './region-tree.ts';

/** Rates per second. */
export interface FlowRate {
  readonly bytes: number;
  readonly keys: number;
  readonly requests: number;
}

export interface Heat extends FlowRate {
  /** The number of consecutive store heartbeats in which the rate was above the hot threshold. */
  readonly degree: number;
}

export type FlowKind = 'read' | 'write';

export interface HotRegion {
  readonly regionId: RegionId;
  readonly leader: StoreId | undefined;
  readonly stores: readonly StoreId[];
  readonly read: Heat;
  readonly write: Heat;
}

const MS_PER_SECOND = 1000;
/** The half-life of a rate after the traffic stops. */
const HALF_LIFE_MS = 20_000;
/** The hot thresholds, the same as in TiKV's PD. A region is hot if it reaches any of them. */
const LEAST: Readonly<Record<FlowKind, FlowRate>> = {
  read: { bytes: 8192, keys: 128, requests: 128 },
  write: { bytes: 1024, keys: 32, requests: 32 },
};
const COLD: Heat = { bytes: 0, keys: 0, requests: 0, degree: 0 };
const NO_FLOW: Flow = {
  bytesRead: 0,
  keysRead: 0,
  readRequests: 0,
  bytesWritten: 0,
  keysWritten: 0,
  writeRequests: 0,
};
/** Further regions in a store heartbeat are ignored. */
const MAX_REGIONS_PER_STORE = 1000;
/** The number of keys, and of bytes, that count as the load of one request. */
const KEYS_PER_REQUEST = 10;
const BYTES_PER_REQUEST = 4096;

export class HotRegions {
  readonly #regions = new Map<RegionId, HotRegion>();
  readonly #loads = new Map<StoreId, number>();

  get size(): number {
    return this.#regions.size;
  }

  get(regionId: RegionId): HotRegion | undefined {
    return this.#regions.get(regionId);
  }

  values(): Iterable<HotRegion> {
    return this.#regions.values();
  }

  /** Returns the load that hot regions put on a store, in requests per second. */
  loadOf(storeId: StoreId): number {
    return this.#loads.get(storeId) ?? 0;
  }

  /** Records the traffic in a store heartbeat. Regions that the store leads but does not report count as idle. */
  heard({ storeId, flow }: StoreHeartbeat, regions: RegionTree): void {
    if (flow === undefined) return;
    const told = new Set<RegionId>();
    for (const region of flow.regions.slice(0, MAX_REGIONS_PER_STORE)) {
      const info = regions.get(region.regionId);
      if (info?.leader?.storeId !== storeId) continue;
      told.add(region.regionId);
      this.#update(info, region, flow.intervalMs);
    }
    for (const { regionId, leader } of [...this.#regions.values()]) {
      const info = regions.get(regionId);
      if (info === undefined) this.#set(regionId, undefined);
      else if (leader === storeId && !told.has(regionId)) this.#update(info, NO_FLOW, flow.intervalMs);
    }
  }

  /** Updates a hot region after its leader or its peers have changed. */
  moved({ region, leader }: RegionInfo): void {
    const known = this.#regions.get(region.regionId);
    if (known === undefined) return;
    this.#set(region.regionId, {
      ...known,
      leader: leader?.storeId,
      stores: region.peers.map(({ storeId }) => storeId),
    });
  }

  #update({ region, leader }: RegionInfo, flow: Flow | RegionFlow, intervalMs: number): void {
    const { regionId } = region;
    const known = this.#regions.get(regionId);
    const perSecond = MS_PER_SECOND / intervalMs;
    const read = { bytes: flow.bytesRead, keys: flow.keysRead, requests: flow.readRequests };
    const written = { bytes: flow.bytesWritten, keys: flow.keysWritten, requests: flow.writeRequests };
    const share = known === undefined ? 1 : 1 - 2 ** (-intervalMs / HALF_LIFE_MS);
    const next: HotRegion = {
      regionId,
      leader: leader?.storeId,
      stores: region.peers.map(({ storeId }) => storeId),
      read: mixed('read', known?.read ?? COLD, scaled(read, perSecond), share),
      write: mixed('write', known?.write ?? COLD, scaled(written, perSecond), share),
    };
    this.#set(regionId, next.read.degree + next.write.degree === 0 ? undefined : next);
  }

  #set(regionId: RegionId, next: HotRegion | undefined): void {
    const known = this.#regions.get(regionId);
    if (known !== undefined) this.#count(known, -1);
    if (next === undefined) {
      this.#regions.delete(regionId);
      return;
    }
    this.#regions.set(regionId, next);
    this.#count(next, 1);
  }

  #count(region: HotRegion, sign: 1 | -1): void {
    for (const storeId of region.stores) {
      this.#loads.set(storeId, this.loadOf(storeId) + sign * workOn(region, storeId));
    }
  }
}

function scaled({ bytes, keys, requests }: FlowRate, factor: number): FlowRate {
  return { bytes: bytes * factor, keys: keys * factor, requests: requests * factor };
}

function mixed(kind: FlowKind, old: Heat, now: FlowRate, share: number): Heat {
  const mix = (before: number, after: number): number => Math.round(before + (after - before) * share);
  const rate = {
    bytes: mix(old.bytes, now.bytes),
    keys: mix(old.keys, now.keys),
    requests: mix(old.requests, now.requests),
  };
  const least = LEAST[kind];
  const isMuch = rate.bytes >= least.bytes || rate.keys >= least.keys || rate.requests >= least.requests;
  return { ...rate, degree: isMuch ? old.degree + 1 : 0 };
}

function workOf({ bytes, keys, requests }: FlowRate): number {
  return Math.round(requests + keys / KEYS_PER_REQUEST + bytes / BYTES_PER_REQUEST);
}

/** Returns the load that moves to another store with a leader transfer. */
export function leaderWork({ read, write }: HotRegion): number {
  return workOf(read) + workOf(write);
}

/**
 * Returns the load that a region puts on one of its stores. Every replica applies writes. The leader also serves reads
 * and validates writes.
 */
export function workOn(region: HotRegion, storeId: StoreId): number {
  return workOf(region.write) + (region.leader === storeId ? leaderWork(region) : 0);
}
