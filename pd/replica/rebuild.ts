/**
 * Rebuilds PD's state after a majority of its members or their data directories are lost. It starts from the state in a
 * surviving directory. It then raises the id counter, the timestamp bound and the GC safe points to at least the
 * highest values that the stores have seen. The functions are pure.
 */

import {
  type Key,
  MIN_KEY,
  NO_TS,
  type PeerId,
  physicalMsOf,
  type RegionId,
  type StoreId,
  type Ts,
} from '../../base/index.ts';
import { decodeConfChange } from '../../raft/index.ts';
import { TSO_SAVE_WINDOW_MS } from '../cluster/tso.ts';
import { PdError } from '../protocol/messages.ts';
import type { StoreDescriptor } from '../protocol/meta.ts';
import { type DurableState, newClusterState } from '../state/durable-state.ts';
import type { JournalRecord } from './journal.ts';
import { applyChange, decodeMap, type SharedMap, withChange } from './shared-map.ts';
import { decodePdState, encodePdState, tsoBoundChange, tsoBoundInMap, withoutMembers } from './shared-state.ts';

/** What one store reports for the rebuild. */
export interface StoreRebuildReport {
  readonly clusterId: bigint;
  readonly store: StoreDescriptor;
  /** The highest region, peer or store id that the store knows. */
  readonly maxId: number;
  /** The highest timestamp that the store has seen. */
  readonly maxTs: Ts;
  readonly gcSafePoint: Ts;
}

/** Safety margins, because the last timestamps and ids that the lost PD issued may not have reached any store. */
const TIMESTAMP_SAFETY_GAP_MS = 10_000;
const ID_REUSE_SAFETY_GAP = 1_000_000_000;

/** Applies all entries in a member's journal, including uncommitted ones, and returns the resulting map. */
export function replayJournalState(rounds: readonly JournalRecord[]): SharedMap {
  let map: SharedMap = new Map();
  for (const { snapshot, entries } of rounds) {
    if (snapshot !== undefined && snapshot.index > 0) map = decodeMap(snapshot.data);
    for (const entry of entries) {
      const data = decodeConfChange(entry)?.context ?? entry.data;
      if (data.length > 0) map = applyChange(map, data);
    }
  }
  return map;
}

/**
 * Returns the rebuilt state. Throws PdError 'invalid-value' if the stores and the directory belong to different
 * clusters.
 */
export function rebuildStateFromStores(known: SharedMap, witnesses: readonly StoreRebuildReport[]): SharedMap {
  const [first] = witnesses;
  if (first === undefined) throw new PdError('invalid-value', 'at least one store is needed to rebuild PD');
  const { clusterId } = first;
  const before = decodePdState(known) ?? newClusterState(clusterId, 0);
  const stranger = [...witnesses, { clusterId: before.clusterId, store: undefined }].find(
    (one) => one.clusterId !== clusterId,
  );
  if (stranger !== undefined) {
    const who = stranger.store === undefined ? 'the directory' : `the store at ${stranger.store.address}`;
    throw new PdError('invalid-value', `${who} belongs to cluster ${stranger.clusterId}, the others to ${clusterId}`);
  }
  const most = (...values: readonly Ts[]): Ts => values.reduce((best, ts) => (ts > best ? ts : best), NO_TS);
  const safePoint = most(before.gc.gcSafePoint, ...witnesses.map(({ gcSafePoint }) => gcSafePoint));
  const stores = new Map(before.stores);
  for (const { store } of witnesses)
    stores.set(store.storeId, { ...store, state: stores.get(store.storeId)?.state ?? 'up' });
  const state: DurableState = {
    ...before,
    stores,
    idBound: Math.max(before.idBound, ...witnesses.map(({ maxId }) => maxId)) + ID_REUSE_SAFETY_GAP,
    bootstrapRegion: before.bootstrapRegion ?? placeholderBootstrapRegion(first.store.storeId),
    gc: { ...before.gc, gcSafePoint: safePoint, txnSafePoint: most(before.gc.txnSafePoint, safePoint) },
  };
  const seenMs = physicalMsOf(most(...witnesses.map(({ maxTs }) => maxTs)));
  const boundMs = Math.max(tsoBoundInMap(known), seenMs) + TIMESTAMP_SAFETY_GAP_MS;
  const kept = withoutMembers(known);
  return withChange(new Map([...kept, ...encodePdState(state)]), tsoBoundChange(boundMs));
}

/**
 * Returns how long the clock needs to pass the safety gap of a rebuilt state. A leader does not wait that long
 * by itself. The result is capped, because a longer distance is due to a wrong clock.
 */
export function safetyGapLeftMs(rebuilt: SharedMap, nowMs: number): number {
  return Math.min(Math.max(0, tsoBoundInMap(rebuilt) - nowMs), TIMESTAMP_SAFETY_GAP_MS + 2 * TSO_SAVE_WINDOW_MS);
}

/**
 * Returns a placeholder that covers all keys until the first heartbeat. Its epoch is older than that of any real
 * region.
 */
function placeholderBootstrapRegion(storeId: StoreId): DurableState['bootstrapRegion'] {
  return {
    regionId: 1 as RegionId,
    range: { start: MIN_KEY as Key },
    epoch: { confVer: 0, version: 0 },
    peers: [{ peerId: 1 as PeerId, storeId, role: 'voter' }],
  };
}
