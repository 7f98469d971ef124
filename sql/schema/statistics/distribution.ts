/**
 * The distribution of a column's values: the most frequent values, and an equi-depth histogram of the others.
 * Frequencies are fractions of all rows ("shares"), so a distribution remains usable while its table grows.
 */

import { memoized, partitionPoint } from '../../../base/index.ts';
import { positionBetween } from './value-keys.ts';

export interface FrequentValue {
  readonly key: string;
  readonly share: number;
}

export interface Distribution {
  /** The number of distinct non-NULL values at collection time. */
  readonly distinct: number;
  readonly nullShare: number;
  /** Sorted by key. */
  readonly frequent: readonly FrequentValue[];
  /** The bounds of the equi-depth buckets. The first is the minimum and the last is the maximum. */
  readonly bounds: readonly string[];
  /** For each bucket, its fraction of the distinct values. */
  readonly spread: readonly number[];
}

/**
 * A bound of a key range. If `behind` is true, the bound is just after the rows with this key, otherwise just before
 * them.
 */
export interface KeyRangeBound {
  readonly key: string;
  readonly behind: boolean;
}

/** Memoized, because cached plans recompute their estimates on every execution. */
const infrequentShareCache = new WeakMap<Distribution, number>();

/** Returns the fraction of rows that have neither NULL nor a frequent value. */
export function infrequentValuesShare(distribution: Distribution): number {
  return memoized(infrequentShareCache, distribution, computeInfrequentShare);
}

function computeInfrequentShare({ frequent, nullShare }: Distribution): number {
  const share = frequent.reduce((rest, value) => rest - value.share, 1 - nullShare);
  return Math.max(0, share);
}

/** Returns the average fraction of rows per non-frequent value. */
export function averageInfrequentSelectivity(distribution: Distribution): number {
  return infrequentValuesShare(distribution) / Math.max(1, distribution.distinct - distribution.frequent.length);
}

/** Returns the average fraction of rows per value, which is the selectivity of a join on the column. */
export function averageShare({ distinct, nullShare }: Distribution): number {
  return distinct <= 0 ? 0 : (1 - nullShare) / distinct;
}

/**
 * Returns the fraction of rows with the key. `growth` scales it for non-frequent values when the table's size has
 * changed.
 */
export function selectivityOfKey(distribution: Distribution, key: string, growth = 1): number {
  const { frequent, bounds } = distribution;
  const at = firstFrequentAtOrAfter(frequent, key);
  if (frequent[at]?.key === key) return (frequent[at] as FrequentValue).share;
  if (bounds.length === 0) return 0;
  const first = firstBoundAtOrAfter(bounds, key);
  // A value that fills whole buckets is the bound of each of them.
  const repeats = partitionPoint(first, bounds.length, (at) => bounds[at]! <= key) - first;
  if (repeats > 1) return (infrequentValuesShare(distribution) * repeats) / bounds.length;
  const bucket = first - 1;
  const values = distribution.spread[Math.max(0, bucket)] ?? 0;
  const average = averageInfrequentSelectivity(distribution);
  if (values <= 0) return average * growth;
  return Math.min(infrequentValuesShare(distribution), average / (values * distribution.spread.length)) * growth;
}

/** Returns the index of the first bound that is at least `key`, or the last index if there is none. */
function firstBoundAtOrAfter(bounds: readonly string[], key: string): number {
  return partitionPoint(0, bounds.length - 1, (at) => bounds[at]! < key);
}

/** Returns the fraction of rows in a range. An undefined limit is unbounded. NULL is never in a range. */
export function shareBetween(
  distribution: Distribution,
  low: KeyRangeBound | undefined,
  high: KeyRangeBound | undefined,
): number {
  const { frequent, bounds } = distribution;
  let share = 0;
  const from = low === undefined ? 0 : firstFrequentAtOrAfter(frequent, low.key);
  for (let i = from; i < frequent.length; i++) {
    const value = frequent[i] as FrequentValue;
    if (low?.behind === true && value.key === low.key) continue;
    if (high !== undefined && (value.key > high.key || (value.key === high.key && !high.behind))) break;
    share += value.share;
  }
  if (bounds.length === 0) return share;
  const rest = infrequentValuesShare(distribution);
  const one = averageInfrequentSelectivity(distribution);
  const start = low === undefined ? 0 : fractionBelow(bounds, low, one / Math.max(rest, one));
  const end = high === undefined ? 1 : fractionBelow(bounds, high, one / Math.max(rest, one));
  return share + rest * Math.max(0, end - start);
}

/** Returns the index of the first frequent value that is at least `key`. */
function firstFrequentAtOrAfter(frequent: readonly FrequentValue[], key: string): number {
  return partitionPoint(0, frequent.length, (at) => frequent[at]!.key < key);
}

/** Returns the fraction of the histogram's rows below the limit. `one` is the fraction for a single value. */
function fractionBelow(bounds: readonly string[], { key, behind }: KeyRangeBound, one: number): number {
  const last = bounds.length - 1;
  const smallest = bounds[0] as string;
  const largest = bounds[last] as string;
  if (key < smallest) return 0;
  if (key > largest) return 1;
  if (last === 0) return behind ? 1 : 0;
  const at = firstBoundAtOrAfter(bounds, key);
  // A value that fills whole buckets appears as several bounds.
  let end = at;
  while (end < last && bounds[end + 1] === key) end++;
  const isBound = bounds[at] === key;
  const below = isBound ? at : at - 1 + positionBetween(key, bounds[at - 1] as string, bounds[at] as string);
  if (!behind) return below / last;
  return Math.min(1, Math.max(below / last + one, isBound ? end / last : 0));
}
