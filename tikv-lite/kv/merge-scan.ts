/** Merges a page of a scan with newer writes of the same range. */

import type { KvPair } from '../../base/index.ts';

/** Stands for "deleted" in overlays; recognised by identity. */
export const TOMBSTONE: Uint8Array = new Uint8Array(0);

/** Its value is TOMBSTONE if the key was deleted. */
export type PendingPair = KvPair;

/** At most `limit` live pairs of `base` (a prefix of the range or all of it) under `overlay`, which hides pairs with its keys. */
export function mergePage(
  base: readonly KvPair[],
  overlay: readonly PendingPair[],
  limit: number,
  reverse: boolean,
): readonly KvPair[] {
  if (overlay.length === 0) return base.length <= limit ? base : base.slice(0, limit);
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
      if (pending.value !== TOMBSTONE) page.push(pending);
    } else if (pair !== undefined) {
      page.push(pair);
      b++;
    } else break;
  }
  return page;
}
