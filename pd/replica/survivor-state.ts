/** Reads and rebuilds the state of a stopped PD member that has survived the loss of its group's majority. */

import { type Disk, defined, type StoreId } from '../../base/index.ts';
import { withRecoveryBegun } from '../recovery/recovery.ts';
import type { DurableState } from '../state/durable-state.ts';
import { Journal } from './journal.ts';
import type { Member } from './member.ts';
import { rebuildStateFromStores, replayJournalState, type StoreRebuildReport } from './rebuild.ts';
import type { SharedMap } from './shared-map.ts';
import { decodePdState, encodePdState, membersInMap } from './shared-state.ts';

export interface SurvivorState {
  readonly members: readonly Member[];
  /** Undefined if the directory has no member. */
  readonly cluster: DurableState | undefined;
}

export async function readSurvivorState(disk: Disk, directory: string): Promise<SurvivorState> {
  const map = replayJournalState((await Journal.open(disk, directory)).rounds);
  return { members: membersInMap(map), cluster: decodePdState(map) };
}

/** Rebuilds PD and begins an unsafe recovery in one step, so that the member completes it however it is started. */
export function rebuildWithRecovery(
  known: SharedMap,
  survivors: readonly StoreRebuildReport[],
  lost: readonly StoreId[],
  nowMs: number,
): SharedMap {
  const map = rebuildStateFromStores(known, survivors);
  const state = defined(decodePdState(map), 'a rebuilt PD has a state');
  return new Map([...map, ...encodePdState(withRecoveryBegun(state, lost, nowMs))]);
}
