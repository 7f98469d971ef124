/**
 * Range locks, which give transactions InnoDB's shared locks and gap locks.
 *
 * A range lock of any mode keeps other transactions from writing or exclusively locking a key in the range, and it is
 * granted only when no other transaction has done so. Among themselves, range locks conflict as follows:
 *
 *               gap   shared   exclusive
 *   gap         no    no       no
 *   shared      no    no       yes
 *   exclusive   no    yes      yes
 *
 * A reader locks the range from the first to the last key that it found as 'shared' or 'exclusive', and the empty ranges
 * around it as 'gap'. Two such ranges overlap only if they have an existing key in common, so readers conflict on rows
 * and never on gaps, as in InnoDB. A shared lock on one row is a range lock on one key.
 */

import type { KeyRange, Ts } from '../../base/index.ts';

/** From the weakest to the strongest. Each includes the ones before it. */
export const RANGE_LOCK_MODES = ['gap', 'shared', 'exclusive'] as const;
export type RangeLockMode = (typeof RANGE_LOCK_MODES)[number];

export interface RangeLock {
  readonly range: KeyRange;
  readonly mode: RangeLockMode;
}

/** A range whose contents a transaction relies on. It may commit only if no other has changed it after `sinceTs`. */
export interface RangeRead {
  readonly range: KeyRange;
  readonly sinceTs: Ts;
}

export function areInConflict(a: RangeLockMode, b: RangeLockMode): boolean {
  return a !== 'gap' && b !== 'gap' && (a === 'exclusive' || b === 'exclusive');
}

export function includesMode(held: RangeLockMode, wanted: RangeLockMode): boolean {
  return held === wanted || held === 'exclusive' || wanted === 'gap';
}
