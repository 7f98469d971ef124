/**
 * Proves that the files of a store are complete and belong together, before anything in its directory is changed.
 *
 * The Raft log and the storage engine vouch for each other. The SSTables must hold everything up to the log's newest
 * checkpoint, because replay starts there. The log must hold every entry that the engine has applied, because an entry
 * is applied only after it is durable. No crash breaks either rule, and an old copy of either part does. Every version
 * has kept both, so the proof also holds for a directory on which an older version has run.
 */

import { type Disk, DiskError, type Key, type RegionId, type Timers } from '../../base/index.ts';
import type { KvEngine } from '../kv/kv-engine.ts';
import { type StoredFiles, verifyStoredFiles } from '../leveldb/recovery/stored-files.ts';
import { readStoredRange, type StoredRange } from '../leveldb/recovery/stored-range.ts';
import type { RegionCheckpoint } from './checkpoint.ts';
import { decodeCommand, isCommitMerge } from './command-codec.ts';
import { readRaftLog, type StoredLog } from './log/replay.ts';
import { applyStateKey, decodeApplyState, INITIAL_INDEX, LOCAL_RANGE, REGION_STATE_RANGE } from './region.ts';
import { StagingArea } from './snapshot/staging.ts';
import { damagedStore, StoreError } from './store-error.ts';

export interface InspectOptions {
  readonly disk: Disk;
  readonly timers: Timers;
  readonly directory: string;
  readonly segmentBytes: number;
  /** The id in the `STORE` file, or undefined if there is no such file. */
  readonly storeId: number | undefined;
  /** The open engine, if the store does not use LevelDB. */
  readonly engine: KvEngine | undefined;
}

export interface InspectedFiles {
  readonly log: StoredLog;
  /** Undefined if LevelDB's directory is new or is not used. */
  readonly levelFiles: StoredFiles | undefined;
}

const APPLY_STATE_RANGE = { start: '\x01a' as Key, end: '\x01b' as Key };
const NO_RECORDS: StoredRange = { flushed: new Map(), written: new Map() };

/** Rejects with StoreError ('corrupt', 'mismatch', 'format-too-new') or DiskError, whose message names the file. */
export async function inspectDirectory(options: InspectOptions): Promise<InspectedFiles> {
  try {
    return await inspect(options);
  } catch (error) {
    if (!(error instanceof StoreError || error instanceof DiskError)) throw error;
    // A process in another container may be changing the files. Only LevelDB's lock detects it, which is taken later.
    return inspect(options);
  }
}

async function inspect(options: InspectOptions): Promise<InspectedFiles> {
  const { disk, directory, segmentBytes, storeId, engine } = options;
  const levelFiles = engine === undefined ? await verifyStoredFiles(disk, `${directory}/kv`) : undefined;
  const read = async (range: typeof APPLY_STATE_RANGE): Promise<StoredRange> => {
    if (levelFiles !== undefined) return readStoredRange(options, `${directory}/kv`, levelFiles, range);
    if (engine === undefined) return NO_RECORDS;
    const pairs = await engine.scan(range, Number.MAX_SAFE_INTEGER, false);
    const written = new Map(pairs.map(({ key, value }) => [key, value]));
    return { flushed: written, written };
  };
  const applied = await read(APPLY_STATE_RANGE);
  const log = await readRaftLog({ disk, directory: `${directory}/raft`, segmentBytes });
  if (storeId === undefined) {
    if (holdsData(log, applied, levelFiles)) throw damagedStore(`${directory}/STORE is missing`, 'mismatch');
    return { log, levelFiles };
  }
  if (engine === undefined && levelFiles === undefined) throw damagedStore(`${directory}/kv/CURRENT is missing`);
  const { replicas } = log.checkpoint;
  if (replicas === undefined) {
    // Only a store of format 1, which keeps its regions in the engine, has no checkpoint.
    const regions = await read({ start: REGION_STATE_RANGE.start, end: REGION_STATE_RANGE.end as Key });
    if (regions.written.size === 0 || log.regions.size === 0)
      throw damagedStore(`${log.paths.oldest} is missing or incomplete: the raft log has no checkpoint`);
  }
  for (const replica of replicas?.values() ?? []) {
    if (replica.state === 'tombstone') continue;
    requireReplicaOfStore(replica, options);
    const { region, index, term } = replica;
    if (replica.state === 'applying') await new StagingArea(disk, directory).verify({ ...region, index, term });
    else requireReplayable(replica, log, applied, levelFiles?.manifestPath ?? `${directory}/kv`);
  }
  requireAppliedEntries(log, applied);
  return { log, levelFiles };
}

/** Returns false for what an interrupted first start leaves behind. */
function holdsData(log: StoredLog, applied: StoredRange, levelFiles: StoredFiles | undefined): boolean {
  return (
    [...log.regions.values()].some(({ lastIndex }) => lastIndex > INITIAL_INDEX) ||
    [...applied.written.values()].some((state) => decodeApplyState(state).index > INITIAL_INDEX) ||
    (levelFiles?.tables ?? []).some(({ largestKey }) => largestKey >= (LOCAL_RANGE.end as Key))
  );
}

function requireReplicaOfStore({ region, peerId }: RegionCheckpoint, { directory, storeId }: InspectOptions): void {
  const owner = region.peers.find((peer) => peer.peerId === peerId)?.storeId;
  if (owner !== undefined && owner !== storeId)
    throw damagedStore(`${directory}/STORE names store ${storeId}, but the raft log is that of store ${owner}`);
}

function appliedIndexIn(records: StoredRange['flushed'], regionId: RegionId): number {
  const state = records.get(applyStateKey(regionId));
  return state === undefined ? 0 : decodeApplyState(state).index;
}

/** Replay starts at the checkpoint, so the SSTables must reach up to it and the log must continue from it. */
function requireReplayable(
  { region: { regionId }, index }: RegionCheckpoint,
  log: StoredLog,
  { flushed }: StoredRange,
  enginePath: string,
): void {
  const flushedIndex = appliedIndexIn(flushed, regionId);
  if (flushedIndex < index) {
    throw damagedStore(
      `${enginePath} is incomplete or an old copy: the engine has region ${regionId} up to entry ${flushedIndex}, ` +
        `but the raft log says that it had entry ${index}`,
    );
  }
  const regionLog = log.regions.get(regionId);
  const neededIndex = Math.max(index, regionLog?.hardState.commit ?? 0);
  if ((regionLog?.lastIndex ?? 0) < neededIndex && !isCaughtUpByMerge(log, regionId, neededIndex))
    throw damagedStore(`${log.paths.oldest} is missing: the raft log lacks entry ${neededIndex} of region ${regionId}`);
}

function requireAppliedEntries(log: StoredLog, { written }: StoredRange): void {
  for (const [regionId, { truncatedIndex, lastIndex }] of log.regions) {
    // The engine may still have the applied index of a former replica of the region.
    const state = log.checkpoint.replicas?.get(regionId)?.state;
    if (truncatedIndex === 0 || state === 'tombstone' || state === 'applying') continue;
    const appliedIndex = appliedIndexIn(written, regionId);
    if (appliedIndex <= lastIndex || isCaughtUpByMerge(log, regionId, appliedIndex)) continue;
    throw damagedStore(
      `${log.paths.newest} has lost its end, or a later segment is missing: the raft log of region ${regionId} ends ` +
        `at entry ${lastIndex}, but the engine has applied entry ${appliedIndex}`,
    );
  }
}

/** The source of a merge also applies entries that it never received, which the target's CommitMerge carries. */
function isCaughtUpByMerge({ regions }: StoredLog, sourceId: RegionId, index: number): boolean {
  for (const log of regions.values()) {
    for (const entry of log.slice(log.firstIndex, log.lastIndex + 1).filter(isCommitMerge)) {
      const command = decodeCommand(entry.data);
      if (command.kind === 'commit-merge' && command.source.regionId === sourceId && command.commit >= index)
        return true;
    }
  }
  return false;
}
