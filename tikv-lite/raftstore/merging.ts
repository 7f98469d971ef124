/**
 * Region merge as pure functions: the effect of each step on the regions, and the conditions for a merge.
 *
 * The source stops first (PrepareMerge, in its own log) and then serves neither writes nor reads. The target's leader
 * then takes it over (CommitMerge, in the target's log). On each store, applying that entry first catches the source
 * replica up to PrepareMerge, using the entries that the command carries, and then destroys it. Both regions must have
 * their members on the same stores. If the target changed in between, CommitMerge can never apply and the source
 * resumes (RollbackMerge).
 */

import type { KeyRange } from '../../base/index.ts';
import { isJoint, type Region, type RegionEpoch } from '../../pd/index.ts';
import { type Entry, entriesSize, type Status } from '../../raft/index.ts';
import { decodeCommand, isPrepareMerge } from './command-codec.ts';
import { MERGE_MAX_LOG_BYTES, MERGE_MAX_LOG_GAP } from './limits.ts';
import type { RegionLog } from './log/region-log.ts';

/** The state of a merge source after PrepareMerge. */
export interface MergeState {
  /** The target region as the merge expects it. */
  readonly target: Region;
  /** Every member's log reaches up to here. */
  readonly minIndex: number;
  /** The log index of PrepareMerge. */
  readonly commit: number;
  readonly commitTerm: number;
}

/** A target's replica on the store of the source's leader. */
export interface AdjacentReplica {
  readonly region: Region;
  readonly isMerging: boolean;
}

/** Why `source` cannot be merged into `target`, of which `replica` is the one here. */
export function refuseMerge(source: Region, target: Region, replica: AdjacentReplica | undefined): string | undefined {
  const local = replica?.region;
  if (local === undefined) return `region ${target.regionId} has no replica on this store`;
  if (replica?.isMerging === true) return `region ${target.regionId} is being merged into another region`;
  if (!sameEpoch(local.epoch, target.epoch)) return `region ${target.regionId} does not have the expected epoch`;
  if (source.regionId === target.regionId || !areNeighbours(source.range, local.range))
    return 'only adjacent regions can be merged';
  if (isJoint(source) || isJoint(local)) return 'a region cannot be merged during a membership change';
  if (source.peers.length !== local.peers.length) return 'the members are on different stores';
  for (const { storeId, role } of source.peers) {
    const counterpart = local.peers.find((peer) => peer.storeId === storeId);
    if (counterpart === undefined) return 'the members are on different stores';
    if (counterpart.role !== role) return `the members on store ${storeId} have different roles`;
  }
  return undefined;
}

function areNeighbours(a: KeyRange, b: KeyRange): boolean {
  return (a.end !== undefined && a.end === b.start) || (b.end !== undefined && b.end === a.start);
}

export function sameEpoch(a: RegionEpoch, b: RegionEpoch): boolean {
  return a.version === b.version && a.confVer === b.confVer;
}

export function regionAfterPrepare(source: Region): Region {
  const { confVer, version } = source.epoch;
  return { ...source, epoch: { confVer: confVer + 1, version: version + 1 } };
}

export function regionAfterRollback(source: Region): Region {
  const { confVer, version } = source.epoch;
  return { ...source, epoch: { confVer, version: version + 1 } };
}

export function regionAfterMerge(target: Region, source: Region): Region {
  const { confVer, version } = target.epoch;
  const [left, right] = source.range.end === target.range.start ? [source, target] : [target, source];
  const { start } = left.range;
  const { end } = right.range;
  return {
    ...target,
    range: end === undefined ? { start } : { start, end },
    epoch: { confVer, version: Math.max(version, source.epoch.version) + 1 },
  };
}

/** What a live or removed replica of a merge target knows about the target's log. */
export interface TargetState {
  readonly epoch: RegionEpoch;
  /** The region version of its last snapshot, whose history the replica does not know. 0 if it had none. */
  readonly installedVersion: number;
}

/**
 * Returns whether the target's log has passed the point at which it could have merged the stopped `source`, without
 * doing so. A snapshot from after the merge proves nothing; it has a later version than both regions.
 */
export function isPastMergeEpoch(
  expected: RegionEpoch,
  source: RegionEpoch,
  { epoch, installedVersion }: TargetState,
): boolean {
  const isPast = epoch.version > expected.version || epoch.confVer > expected.confVer;
  return isPast && installedVersion <= Math.max(expected.version, source.version);
}

/** Entries with low < index ≤ high, unless some of them are gone, or not durable yet. */
export function entriesBetween(log: RegionLog, low: number, high: number): readonly Entry[] | undefined {
  return low + 1 < log.firstIndex || high > log.lastIndex ? undefined : log.slice(low + 1, high + 1);
}

/**
 * Returns the index up to which all members have the leader's log, provided that CommitMerge can carry the entries
 * after it: they must be few, small, and not change the region.
 */
export function mergeMinIndexOf(status: Status, log: RegionLog): number | undefined {
  const { lastIndex } = status;
  const minIndex = minMatchIndex(status);
  if (minIndex === lastIndex) return minIndex;
  const gap = lastIndex - minIndex > MERGE_MAX_LOG_GAP ? undefined : entriesBetween(log, minIndex, lastIndex);
  const fits = gap !== undefined && entriesSize(gap) <= MERGE_MAX_LOG_BYTES && !gap.some(changesRegion);
  return fits ? minIndex : undefined;
}

/** The index up to which every member has the log of a leader, as far as that knows. */
export function minMatchIndex({ id, lastIndex, progress }: Status): number {
  let index = lastIndex;
  for (const [peerId, { match }] of progress) if (peerId !== id) index = Math.min(index, match);
  return index;
}

/** Returns the `minIndex` of an unapplied PrepareMerge in the log. CommitMerge may need the entries after it. */
export function pendingMergeMinIndex(log: RegionLog, applied: number): number | undefined {
  const entry = entriesBetween(log, applied, log.lastIndex)?.find(isPrepareMerge);
  const command = entry && decodeCommand(entry.data);
  return command?.kind === 'prepare-merge' ? command.minIndex : undefined;
}

function changesRegion({ type, data }: Entry): boolean {
  if (type !== 'EntryNormal') return true;
  if (data.byteLength === 0) return false;
  const { kind } = decodeCommand(data);
  return kind !== 'write' && kind !== 'destroy-range';
}
