/**
 * Collects the items other than new entries, such as hard states, for the next group commit to the Raft log.
 *
 * A crash can leave a group partly written, so the order within it matters. First come the items that the entries
 * depend on, then the entries, and then the hard states, whose commit index must not point beyond the log.
 *
 * A checkpoint in the same group writes hard states again. It takes them from the in-memory log, which is updated only
 * after the write, so they may be stale. Recovery uses the last hard state of a replica in a group, so `withNewestHardStates`
 * replaces the stale ones.
 */

import type { RegionId } from '../../base/index.ts';
import type { HardState } from '../../raft/index.ts';
import type { LogItem } from './log/log-items.ts';

/** A replica with a hard state that is not written yet. */
export interface HardStateOwner {
  readonly regionId: RegionId;
  readonly raft: { takeHardState(): HardState | undefined };
}

export class PendingLogItems {
  readonly #initialItems: LogItem[] = [];
  readonly #hardStateOwners = new Set<HardStateOwner>();

  get isEmpty(): boolean {
    return this.#initialItems.length === 0 && this.#hardStateOwners.size === 0;
  }

  add(items: readonly LogItem[]): void {
    this.#initialItems.push(...items);
  }

  /** The replica's hard state goes into the next group, whatever else does. */
  queueHardState(owner: HardStateOwner): void {
    this.#hardStateOwners.add(owner);
  }

  takeInitialItems(): readonly LogItem[] {
    return this.#initialItems.splice(0);
  }

  takeHardStates(): readonly LogItem[] {
    const items: LogItem[] = [];
    for (const owner of this.#hardStateOwners) {
      const hardState = owner.raft.takeHardState();
      if (hardState !== undefined) items.push({ kind: 'hard-state', regionId: owner.regionId, hardState });
    }
    this.#hardStateOwners.clear();
    return items;
  }
}

/** Replaces the hard states in `items` by the newer ones in `hardStates`, which precede them in the group. */
export function withNewestHardStates(items: readonly LogItem[], hardStates: readonly LogItem[]): readonly LogItem[] {
  if (hardStates.length === 0) return items;
  const newest = new Map<RegionId, LogItem>();
  for (const item of hardStates) if (item.kind === 'hard-state') newest.set(item.regionId, item);
  return items.map((item) => (item.kind === 'hard-state' ? (newest.get(item.regionId) ?? item) : item));
}
