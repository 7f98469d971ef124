/** Finds a column in the output of a plan node. */

import { memoized } from '../../../base/index.ts';
import type { PlanColumn } from './logical-plan.ts';

const MAX_SCANNED_COLUMNS = 256;

const positionsByList = new WeakMap<readonly PlanColumn[], ReadonlyMap<number, number>>();

/** Maps each uid to its first position. */
export function positionsOf(columns: readonly PlanColumn[]): Map<number, number> {
  const positions = new Map<number, number>();
  columns.forEach((column, i) => {
    if (!positions.has(column.uid)) positions.set(column.uid, i);
  });
  return positions;
}

/** Returns the first position of the uid, or −1. A long list gets a hash table. */
export function positionOf(columns: readonly PlanColumn[], uid: number): number {
  if (columns.length <= MAX_SCANNED_COLUMNS) return columns.findIndex((column) => column.uid === uid);
  return memoized(positionsByList, columns, positionsOf).get(uid) ?? -1;
}
