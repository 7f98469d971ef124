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

import { type Key, type KeyRange, type KvPair, nextKey, type Ts } from '../../base/index.ts';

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
  /** If this is set, the transaction must also still hold the range in this mode. */
  readonly mode?: RangeLockMode | undefined;
}

/** Joins the neighbours among reads in key order that differ only in their mode, and drops the modes. */
export function joinReads(reads: readonly RangeRead[]): RangeRead[] {
  const joined: RangeRead[] = [];
  for (const { range, sinceTs } of reads) {
    const last = joined.at(-1);
    if (last?.sinceTs !== sinceTs || last.range.end !== range.start) joined.push({ range, sinceTs });
    else joined[joined.length - 1] = { range: { start: last.range.start, end: range.end }, sinceTs };
  }
  return joined;
}

/** Returns the locks of a reader that has found `pairs`, in either order, and nothing else in the range. */
export function locksOfPage(range: KeyRange, pairs: readonly KvPair[], mode: RangeLockMode): readonly RangeLock[] {
  const [first, last] = [pairs[0]?.key, pairs.at(-1)?.key];
  if (first === undefined || last === undefined) return [{ range, mode: 'gap' }];
  const [low, high] = first < last ? [first, last] : [last, first];
  const locks: RangeLock[] = [
    { range: { start: range.start, end: low }, mode: 'gap' },
    { range: { start: low, end: nextKey(high) }, mode },
    { range: { start: nextKey(high), end: range.end }, mode: 'gap' },
  ];
  return locks.filter((lock) => lock.range.start !== lock.range.end);
}

/** Returns the smallest range that contains the keys, of which there must be at least one. */
export function rangeAround(keys: readonly Key[]): KeyRange {
  const start = keys.reduce((least, key) => (key < least ? key : least));
  return { start, end: nextKey(keys.reduce((most, key) => (key > most ? key : most))) };
}

export function areInConflict(a: RangeLockMode, b: RangeLockMode): boolean {
  return a !== 'gap' && b !== 'gap' && (a === 'exclusive' || b === 'exclusive');
}

export function includesMode(held: RangeLockMode, wanted: RangeLockMode): boolean {
  return held === wanted || held === 'exclusive' || wanted === 'gap';
}

/** Write intents in any regions of a store, which it registers after the lock request that carries them. */
export interface AttachedIntents {
  /** In ascending order. */
  readonly keys: readonly Key[];
  /** With a pessimistic lock, the intents apply only if it returns this value. */
  readonly expectedValue?: Uint8Array | undefined;
}
