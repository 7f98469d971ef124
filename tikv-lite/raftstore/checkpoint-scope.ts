/**
 * Determines what a checkpoint records about a store's replicas, and which Raft log entries it allows to be truncated.
 */

import { crc32 } from 'node:zlib';
import type { RegionId } from '../../base/index.ts';
import type { RegionCheckpoint } from './checkpoint.ts';
import { MAX_RETAINED_SEGMENTS } from './limits.ts';
import type { LogItem } from './log/log-items.ts';
import type { RaftLog } from './log/raft-log.ts';
import type { Tombstone } from './message-routing.ts';
import type { Peer } from './peer/peer.ts';
import type { PeerDirectory } from './peer-directory.ts';
import { INITIAL_INDEX } from './region.ts';

export interface CompletedCheckpoint {
  readonly replicas: readonly RegionCheckpoint[];
  /** Items to write after the checkpoint, in the same group. */
  readonly items: readonly LogItem[];
}

/** Returns the current state of every replica, and the tombstones of removed ones. */
export function captureReplicas(
  peers: PeerDirectory,
  tombstones: ReadonlyMap<RegionId, Tombstone>,
): readonly RegionCheckpoint[] {
  const replicas = peers.inKeyOrder.map((peer) => peer.checkpoint);
  for (const [regionId, tombstone] of tombstones) {
    if (peers.get(regionId)?.isInitialised !== true) replicas.push(tombstoneCheckpoint(tombstone));
  }
  return replicas;
}

/**
 * Returns a name that differs between two checkpoints of a store unless they cover the same data. A replica that is
 * applying a snapshot is marked, because it has the snapshot's index before its contents.
 */
export function nameOfCheckpoint(replicas: readonly RegionCheckpoint[]): string {
  const alive = replicas.filter(({ state }) => state !== 'tombstone');
  const applied = alive
    .map(({ state, region, index, term }) => `${region.regionId}:${index}:${term}${state === 'applying' ? '?' : ''}`)
    .sort();
  return `${alive.length}-${crc32(applied.join())}-${alive.reduce((sum, { index }) => sum + index, 0)}`;
}

/** Returns whether nothing has been applied yet: the store has only its initial region, or none. */
export function hasNothingApplied(replicas: readonly RegionCheckpoint[]): boolean {
  return replicas.length <= 1 && replicas.every(({ state, index }) => state === 'normal' && index <= INITIAL_INDEX);
}

function tombstoneCheckpoint({ region, peerId, applied, mergedInto, installedVersion }: Tombstone): RegionCheckpoint {
  return { state: 'tombstone', region, peerId, ...applied, mergedInto, installedVersion };
}

/**
 * Finalizes the captured replicas when the log group is assembled. Replicas that a snapshot has replaced, removed or
 * created since the capture are recorded as the log now has them. Also returns the items that truncate entries up to
 * the checkpoint and purge the logs of removed replicas. The log of an uninitialized replica is kept: it holds the
 * votes of a successor of the removed replica, which count even if it has received no message since startup.
 */
export function completeCheckpoint(
  captured: readonly RegionCheckpoint[],
  peers: PeerDirectory,
  tombstones: ReadonlyMap<RegionId, Tombstone>,
  log: RaftLog,
): CompletedCheckpoint {
  const items: LogItem[] = log.stateItems();
  const replicas: RegionCheckpoint[] = [];
  const tooOld = log.regionsInOldSegments(MAX_RETAINED_SEGMENTS);
  for (const replica of captured) {
    const { state, region, index } = replica;
    const { regionId } = region;
    const peer = peers.get(regionId);
    replicas.push(state === 'tombstone' ? replica : (afterSnapshot(replica, peer, tombstones, log) ?? replica));
    if (state === 'tombstone' && peer === undefined) {
      if (log.isInitialized(regionId)) items.push({ kind: 'purge', regionId });
    } else if (state !== 'tombstone' && peer !== undefined && !peer.isInstalling) {
      if (tooOld.has(regionId)) peer.log.release('applied');
      items.push(...logTruncationItems(peer, peer.log.truncatableTo(index), log));
    }
  }
  replicas.push(...replicasInitializedSince(captured, peers, log));
  return { replicas, items };
}

/**
 * Returns the replicas that were uninitialized at the capture and have received a snapshot since. The log records that
 * already, or will in this group.
 */
function replicasInitializedSince(
  captured: readonly RegionCheckpoint[],
  peers: PeerDirectory,
  log: RaftLog,
): RegionCheckpoint[] {
  const known = new Set<RegionId>();
  for (const { state, region } of captured) if (state !== 'tombstone') known.add(region.regionId);
  const begun: RegionCheckpoint[] = [];
  for (const peer of peers.all()) {
    if (known.has(peer.regionId)) continue;
    const noted = log.checkpoint?.get(peer.regionId);
    if (peer.isInstalling) begun.push(peer.checkpoint);
    else if (noted?.state === 'applying' && noted.peerId === peer.peerId) begun.push(noted);
  }
  return begun;
}

/** Returns the new state of a replica if a snapshot has changed it since the capture. */
function afterSnapshot(
  { region: { regionId }, peerId, index }: RegionCheckpoint,
  peer: Peer | undefined,
  tombstones: ReadonlyMap<RegionId, Tombstone>,
  log: RaftLog,
): RegionCheckpoint | undefined {
  if (peer?.isInstalling === true) return peer.checkpoint;
  const tombstone = tombstones.get(regionId);
  if (tombstone?.isReplaced === true && tombstone.peerId === peerId) return tombstoneCheckpoint(tombstone);
  const noted = log.checkpoint?.get(regionId);
  return noted?.state === 'applying' && noted.index > index ? noted : undefined;
}

function logTruncationItems(peer: Peer, index: number, log: RaftLog): LogItem[] {
  const { regionId } = peer;
  const regionLog = log.region(regionId);
  const term = regionLog.termAt(index);
  if (index <= regionLog.truncatedIndex || term === undefined) return [];
  return [
    { kind: 'truncated', regionId, index, term },
    { kind: 'hard-state', regionId, hardState: peer.raft.takeHardState() ?? regionLog.hardState },
  ];
}
