/**
 * Checks that a command's keys are inside the region, and that the region's epoch has not changed while the command was
 * running. The resulting region errors carry the current region metadata.
 */

import type { Key, KeyRange } from '../../base/index.ts';
import { rangeContains } from '../kv/key-tree.ts';
import { RegionError, type RegionErrorDetails, type RegionErrorKind, type RegionKv } from '../raftstore/region-kv.ts';

const BUSY_BACKOFF_MS = 100;

/** Throws RegionError 'key-not-in-region'. */
export function checkKey(kv: RegionKv, key: Key): void {
  if (!rangeContains(kv.regionRange, key)) throw notInRegion(kv);
}

/** Throws RegionError 'key-not-in-region'. */
export function checkKeys(kv: RegionKv, keys: readonly Key[]): void {
  const range = kv.regionRange;
  if (range.start === '' && range.end === undefined) return;
  for (const key of keys) if (!rangeContains(range, key)) throw notInRegion(kv);
}

/** Throws RegionError 'key-not-in-region' unless the region holds all of `range`. */
export function checkRange(kv: RegionKv, range: KeyRange): void {
  const { start, end } = kv.regionRange;
  if (range.start < start) throw notInRegion(kv);
  if (end !== undefined && (range.start >= end || range.end === undefined || range.end > end)) throw notInRegion(kv);
}

export function newRegionError(
  kind: RegionErrorKind,
  { regionId }: RegionKv,
  message: string,
  details: RegionErrorDetails = {},
): RegionError {
  return new RegionError(kind, regionId, message, details);
}

export function epochNotMatch(kv: RegionKv): RegionError {
  const message = 'the range of the region changed while the command was under way';
  return newRegionError('epoch-not-match', kv, message, { currentRegions: [kv.region] });
}

/** The error for a replica that leads, or is about to, but cannot serve yet. */
export function notServing(kv: RegionKv): RegionError {
  const leader = kv.isLeader ? kv.peer : kv.leader;
  return newRegionError('not-leader', kv, 'the lock table of the region is not loaded', { leader });
}

/** The error for full lock wait queues. */
export function tooManyWaitersError(kv: RegionKv): RegionError {
  return newRegionError('server-is-busy', kv, 'too many requests wait for locks', { backOffMs: BUSY_BACKOFF_MS });
}

function notInRegion(kv: RegionKv): RegionError {
  return newRegionError('key-not-in-region', kv, 'the region does not hold the key', { currentRegions: [kv.region] });
}

export function ignoreRegionError(error: unknown): undefined {
  if (!(error instanceof RegionError)) throw error;
}
