/**
 * Replica states, and the store's local metadata records (such as apply states), which the engine holds under their own
 * prefix.
 */

import {
  decodeUint64,
  defined,
  encodeUint64,
  type Key,
  type KeyRange,
  type PeerId,
  type RegionId,
} from '../../base/index.ts';
import type { PeerDescriptor, Region, RegionEpoch } from '../../pd/index.ts';
import type { EntryId } from '../../raft/index.ts';
import type { WriteOperation } from '../kv/kv-engine.ts';
import { StoreError } from './store-error.ts';

/** TiKV's states of a replica; only 'normal' ones work, 'merging' ones take no writes. */
export type RegionState = 'normal' | 'applying' | 'tombstone' | 'merging';

/**
 * As in TiKV, the log of a new region begins after this point, as if every replica had started from a snapshot of it.
 */
export const INITIAL_INDEX = 5;
export const INITIAL_TERM = 5;

/** An entry of a region's log: the last one whose effect is in the engine. */
export type ApplyState = EntryId;

/** The store's local records sort below all data column families. */
const LOCAL_PREFIX = '\x01';
export const LOCAL_RANGE: KeyRange = { start: LOCAL_PREFIX as Key, end: '\x02' as Key };
export const REGION_STATE_RANGE: KeyRange = { start: `${LOCAL_PREFIX}r` as Key, end: `${LOCAL_PREFIX}s` as Key };
export const DIVERGED_MARKER_RANGE: KeyRange = { start: `${LOCAL_PREFIX}d` as Key, end: `${LOCAL_PREFIX}e` as Key };

export function applyStateKey(regionId: RegionId): Key {
  return `${LOCAL_PREFIX}a${encodeUint64(regionId)}` as Key;
}

export function divergedMarkerKey(regionId: RegionId): Key {
  return `${DIVERGED_MARKER_RANGE.start}${encodeUint64(regionId)}` as Key;
}

/** Returns the region of a local record. */
export function regionIdOfKey(key: Key): RegionId {
  return Number(decodeUint64(key.slice(-8))) as RegionId;
}

export function encodeApplyState(state: ApplyState): Buffer {
  const bytes = Buffer.allocUnsafe(16);
  bytes.writeDoubleBE(state.index, 0);
  bytes.writeDoubleBE(state.term, 8);
  return bytes;
}

/** Returns the write that records a region's applied index in the engine. */
export function applyStateWrite(regionId: RegionId, state: ApplyState): WriteOperation {
  return { kind: 'put', key: applyStateKey(regionId), value: encodeApplyState(state) };
}

export function decodeApplyState(bytes: Uint8Array): ApplyState {
  const buffer = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return { index: buffer.readDoubleBE(0), term: buffer.readDoubleBE(8) };
}

/** A region's record in stores of format 1: JSON with keys in base64. Such a store had one replica, alone in its region. */
export function decodeRegionState(bytes: Uint8Array): { readonly region: Region; readonly peerId: PeerId } {
  const { version, regionId, epoch, peers, range } = JSON.parse(Buffer.from(bytes).toString()) as {
    version: number;
    regionId: RegionId;
    epoch: RegionEpoch;
    peers: PeerDescriptor[];
    range: { start: string; end?: string };
  };
  if (version !== 1)
    throw new StoreError(
      'format-too-new',
      `the stored metadata of region ${regionId} has the unsupported format version ${version}`,
    );
  const start = fromBase64(range.start);
  const end = range.end === undefined ? undefined : fromBase64(range.end);
  const peerId = defined(peers[0], 'a region has a member').peerId;
  return { peerId, region: { regionId, epoch, peers, range: { start, end } } };
}

function fromBase64(text: string): Key {
  return Buffer.from(text, 'base64').toString('latin1') as Key;
}
