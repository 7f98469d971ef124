/**
 * The index of a cluster's regions by id and by key, built from heartbeats that may arrive in any order. When
 * descriptors overlap, the newest wins, so ranges in the tree never overlap. There can be short-lived gaps, for example
 * between the heartbeats of the two halves of a split.
 */

import sortedBtree from 'sorted-btree';
import {
  assert,
  compareStrings,
  type Key,
  type KeyRange,
  MIN_KEY,
  type RegionId,
  type StoreId,
} from '../../base/index.ts';
import type { Region } from '../protocol/meta.ts';
import { type RegionInfo, regionWeightBytes } from './region-info.ts';
import { type RegionEntry, type StoreLoad, StoreRegions } from './store-regions.ts';

const { default: BTree } = sortedBtree;

const NO_LOAD: StoreLoad = { peerCount: 0, leaderCount: 0, pendingCount: 0, peerBytes: 0 };

function isBelowEnd(key: Key, end: Key | undefined): boolean {
  return end === undefined || key < end;
}

/**
 * All indexes share one entry per region. Nearly all heartbeats report an unchanged region, so they update one field
 * and no index.
 */
export class RegionTree {
  readonly #byId = new Map<RegionId, RegionEntry>();
  readonly #byStart = new BTree<Key, RegionEntry>(undefined, compareStrings);
  readonly #stores = new Map<StoreId, StoreRegions>();
  #reportedRegionCount = 0;

  get size(): number {
    return this.#byId.size;
  }

  get(regionId: RegionId): RegionInfo | undefined {
    return this.#byId.get(regionId)?.info;
  }

  /** Returns the region that contains `key`. */
  find(key: Key): RegionInfo | undefined {
    const info = this.#byStart.getPairOrNextLower(key)?.[1].info;
    return info !== undefined && isBelowEnd(key, info.region.range.end) ? info : undefined;
  }

  /** Returns the left neighbour of the region that contains `key`. */
  findPrevious(key: Key): RegionInfo | undefined {
    const start = this.find(key)?.region.range.start;
    if (start === undefined) return undefined;
    const before = this.#byStart.nextLowerPair(start)?.[1].info;
    return before?.region.range.end === start ? before : undefined;
  }

  /** Returns the known regions that are adjacent to a region of the tree, in key order. */
  neighbours({ region: { range } }: RegionInfo): readonly RegionInfo[] {
    const right = range.end === undefined ? undefined : this.#byStart.get(range.end)?.info;
    return [this.findPrevious(range.start), right].filter((other) => other !== undefined);
  }

  /** Returns the regions that overlap `range`, in key order. */
  scan(range: KeyRange, limit: number): RegionInfo[] {
    const found: RegionInfo[] = [];
    if (limit <= 0) return found;
    const from = this.find(range.start)?.region.range.start ?? range.start;
    for (const [start, { info }] of this.#byStart.entries(from)) {
      if (!isBelowEnd(start, range.end)) break;
      found.push(info);
      if (found.length >= limit) break;
    }
    return found;
  }

  /**
   * Stores a descriptor and removes those that it replaces or overlaps. Returns false and changes nothing if a newer
   * one is known: an overlapping region with a higher version, or the same region with a higher term, version or
   * confVer.
   */
  put(info: RegionInfo): boolean {
    const entry = this.#byId.get(info.region.regionId);
    const known = entry?.info;
    if (known !== undefined && isStale(info, known)) return false;
    if (entry !== undefined && known !== undefined && hasSameRange(known.region, info.region)) {
      this.#update(entry, info);
      return true;
    }
    const overlapping = this.scan(info.region.range, Number.MAX_SAFE_INTEGER);
    const { version } = info.region.epoch;
    if (overlapping.some(({ region }) => region.epoch.version > version)) return false;
    if (known !== undefined) this.#remove(known);
    for (const other of overlapping) if (other !== known) this.#remove(other);
    this.#insert(info);
    return true;
  }

  /**
   * Removes the regions in a range, so that the next heartbeat is accepted even if its epoch is older. Unsafe recovery
   * needs this.
   */
  removeRange(range: KeyRange): void {
    for (const info of this.scan(range, Number.MAX_SAFE_INTEGER)) this.#remove(info);
  }

  /** Returns the totals of the regions with a peer on the store. */
  loadOf(storeId: StoreId): StoreLoad {
    return this.#stores.get(storeId) ?? NO_LOAD;
  }

  /** Yields the regions with a peer on the store. */
  *peersOn(storeId: StoreId): Iterable<RegionInfo> {
    for (const { info } of this.#stores.get(storeId)?.peers.values() ?? []) yield info;
  }

  /**
   * Returns at most `limit` regions with a peer on the store, round-robin: each call continues where the previous one
   * stopped.
   */
  nextPeersOn(storeId: StoreId, limit: number): Iterable<RegionInfo> {
    return this.#stores.get(storeId)?.peers.takeNext(limit) ?? [];
  }

  /** Like `nextPeersOn`, for the regions that the store leads. */
  nextLeadersOn(storeId: StoreId, limit: number): Iterable<RegionInfo> {
    return this.#stores.get(storeId)?.leaders.takeNext(limit) ?? [];
  }

  /** The number of regions for which this PD instance has received a heartbeat. */
  get reportedCount(): number {
    return this.#reportedRegionCount;
  }

  /** True if the known regions cover the whole key space. */
  get coversKeySpace(): boolean {
    return coversKeyRange(this.values(), { start: MIN_KEY });
  }

  *values(): IterableIterator<RegionInfo> {
    for (const { info } of this.#byStart.values()) yield info;
  }

  #update(entry: RegionEntry, info: RegionInfo): void {
    const known = entry.info;
    entry.info = info;
    if (known.isHeard !== info.isHeard) this.#reportedRegionCount += info.isHeard ? 1 : -1;
    if (hasSamePlacement(known, info)) {
      const bytes = regionWeightBytes(info) - regionWeightBytes(known);
      if (bytes !== 0) for (const { storeId } of info.region.peers) this.#regionsOn(storeId).peerBytes += bytes;
      return;
    }
    this.#removeFromStoreIndex(known);
    this.#addToStoreIndex(entry);
  }

  #insert(info: RegionInfo): void {
    const entry = { info };
    this.#byId.set(info.region.regionId, entry);
    this.#byStart.set(info.region.range.start, entry);
    if (info.isHeard) this.#reportedRegionCount++;
    this.#addToStoreIndex(entry);
  }

  #remove(info: RegionInfo): void {
    const { regionId, range } = info.region;
    assert(this.#byId.delete(regionId) && this.#byStart.delete(range.start), 'both indexes hold the same regions');
    if (info.isHeard) this.#reportedRegionCount--;
    this.#removeFromStoreIndex(info);
  }

  #addToStoreIndex(entry: RegionEntry): void {
    const { info } = entry;
    const { region, leader, pendingPeers } = info;
    for (const { storeId } of region.peers) {
      const regions = this.#regionsOn(storeId);
      regions.peers.set(region.regionId, entry);
      regions.peerBytes += regionWeightBytes(info);
    }
    for (const { storeId } of pendingPeers) this.#regionsOn(storeId).pendingCount++;
    if (leader !== undefined) this.#regionsOn(leader.storeId).leaders.set(region.regionId, entry);
  }

  #removeFromStoreIndex(info: RegionInfo): void {
    const { region, leader, pendingPeers } = info;
    for (const { storeId } of region.peers) {
      const regions = this.#regionsOn(storeId);
      regions.peers.delete(region.regionId);
      regions.peerBytes -= regionWeightBytes(info);
    }
    for (const { storeId } of pendingPeers) this.#regionsOn(storeId).pendingCount--;
    if (leader !== undefined) this.#regionsOn(leader.storeId).leaders.delete(region.regionId);
  }

  #regionsOn(storeId: StoreId): StoreRegions {
    let regions = this.#stores.get(storeId);
    if (regions === undefined) {
      regions = new StoreRegions();
      this.#stores.set(storeId, regions);
    }
    return regions;
  }
}

function hasSameRange(a: Region, b: Region): boolean {
  return (
    a === b || (a.epoch.version === b.epoch.version && a.range.start === b.range.start && a.range.end === b.range.end)
  );
}

/** Returns true if both records are known to add to the same per-store counts of peers, leaders and pending peers. */
function hasSamePlacement(a: RegionInfo, b: RegionInfo): boolean {
  if (a.region !== b.region || a.leader?.storeId !== b.leader?.storeId) return false;
  return a.pendingPeers.length === 0 && b.pendingPeers.length === 0;
}

function isStale(info: RegionInfo, known: RegionInfo): boolean {
  const { epoch } = info.region;
  const newest = known.region.epoch;
  return info.term < known.term || epoch.version < newest.version || epoch.confVer < newest.confVer;
}

/** Returns whether regions in key order cover a range without gaps. */
export function coversKeyRange(infos: Iterable<RegionInfo>, { start, end }: KeyRange): boolean {
  let reached: Key | undefined = start;
  for (const { region } of infos) {
    if (reached === undefined || region.range.start > reached) return false;
    reached = region.range.end;
  }
  return reached === undefined || !isBelowEnd(reached, end);
}
