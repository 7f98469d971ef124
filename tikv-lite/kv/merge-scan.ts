/** Merges a page read from disk with the pending in-memory writes of the same range. */

import type { Key, KvPair } from '../../base/index.ts';

/** Stands for "deleted" in overlays; recognised by identity. */
export const TOMBSTONE: Uint8Array = new Uint8Array(0);

export interface PendingPair {
  readonly key: Key;
  /** TOMBSTONE when deleted. */
  readonly value: Uint8Array;
}

/** Both in scan order; where both know a key, `newer` wins. */
export function mergePending(
  newer: readonly PendingPair[],
  older: readonly PendingPair[],
  reverse: boolean,
): PendingPair[] {
  if (older.length === 0) return newer as PendingPair[];
  if (newer.length === 0) return older as PendingPair[];
  return overlaid(older, newer, { limit: Number.POSITIVE_INFINITY, reverse, keepsTombstones: true });
}

/** At most `limit` live pairs of `base` (a prefix of the range or all of it) under `overlay`. */
export function mergePage(
  base: readonly KvPair[],
  overlay: readonly PendingPair[],
  limit: number,
  reverse: boolean,
): readonly KvPair[] {
  if (overlay.length === 0) return base.length <= limit ? base : base.slice(0, limit);
  return overlaid(base, overlay, { limit, reverse, keepsTombstones: false });
}

/** A two-way merge in which a pair of `overlay` hides the pair of `base` that has the same key. */
function overlaid(
  base: readonly KvPair[],
  overlay: readonly PendingPair[],
  {
    limit,
    reverse,
    keepsTombstones,
  }: { readonly limit: number; readonly reverse: boolean; readonly keepsTombstones: boolean },
): KvPair[] {
  const page: KvPair[] = [];
  let b = 0;
  let o = 0;
  while (page.length < limit) {
    const pair = base[b];
    const pending = overlay[o];
    if (
      pending !== undefined &&
      (pair === undefined || pending.key === pair.key || pending.key < pair.key !== reverse)
    ) {
      if (pair !== undefined && pair.key === pending.key) b++;
      o++;
      if (keepsTombstones || pending.value !== TOMBSTONE) page.push(pending);
    } else if (pair !== undefined) {
      page.push(pair);
      b++;
    } else break;
  }
  return page;
}

/** Returns the index of the `count`-th pair that is not a deletion, or −1 if there are fewer. */
export function livePair(pairs: readonly PendingPair[], count: number): number {
  if (pairs.length < count) return -1;
  let live = 0;
  return pairs.findIndex(({ value }) => value !== TOMBSTONE && ++live === count);
}
