/**
 * How the values of a column are spread: the most frequent ones with their shares, and an equi-depth histogram over all
 * others. Shares are of all rows, so a distribution stays of use while its table grows.
 */

import { partitionPoint } from '../../base/index.ts';
import { positionBetween } from './value-keys.ts';

export interface FrequentValue {
  readonly key: string;
  readonly share: number;
}

export interface Distribution {
  /** Different values, NULL not among them, in the table as it was. */
  readonly distinct: number;
  readonly nullShare: number;
  /** By key. */
  readonly frequent: readonly FrequentValue[];
  /** Between two neighbours lie equally many rows; the first and the last are the smallest and the largest value. */
  readonly bounds: readonly string[];
  /** Share of the different values that each bucket has: few where a value comes often. */
  readonly spread: readonly number[];
}

/** A bound of a range of keys; `behind`: the rows that have the key itself lie on the low side of it. */
export interface KeyLimit {
  readonly key: string;
  readonly behind: boolean;
}

/** Plans ask with every execution whether they still fit. */
const restShares = new WeakMap<Distribution, number>();

/** Rows that are neither NULL nor have one of the frequent values. */
export function restShare(distribution: Distribution): number {
  let share = restShares.get(distribution);
  if (share === undefined) {
    const { frequent, nullShare } = distribution;
    share = Math.max(
      0,
      frequent.reduce((rest, value) => rest - value.share, 1 - nullShare),
    );
    restShares.set(distribution, share);
  }
  return share;
}

/** Rows with one average value of those that are not frequent. */
export function averageRestShare(distribution: Distribution): number {
  return restShare(distribution) / Math.max(1, distribution.distinct - distribution.frequent.length);
}

/** Rows with an average value: what a join with the column finds. */
export function averageShare({ distinct, nullShare }: Distribution): number {
  return distinct <= 0 ? 0 : (1 - nullShare) / distinct;
}

/** `growth`: by how much the share of a value that is not frequent has changed with the size of the table. */
export function shareOfKey(distribution: Distribution, key: string, growth = 1): number {
  const { frequent, bounds } = distribution;
  const at = firstFrom(frequent, key);
  if (frequent[at]?.key === key) return (frequent[at] as FrequentValue).share;
  if (bounds.length === 0) return 0;
  const bucket = firstBound(bounds, key) - 1;
  const values = distribution.spread[Math.max(0, bucket)] ?? 0;
  const average = averageRestShare(distribution);
  if (values <= 0) return average * growth;
  return Math.min(restShare(distribution), average / (values * distribution.spread.length)) * growth;
}

/** The first bound that is not smaller, the last one where all are. */
function firstBound(bounds: readonly string[], key: string): number {
  return partitionPoint(0, bounds.length - 1, (at) => bounds[at]! < key);
}

/** Undefined limits are open ends; NULL lies in no range. */
export function shareBetween(
  distribution: Distribution,
  low: KeyLimit | undefined,
  high: KeyLimit | undefined,
): number {
  const { frequent, bounds } = distribution;
  let share = 0;
  const from = low === undefined ? 0 : firstFrom(frequent, low.key);
  for (let i = from; i < frequent.length; i++) {
    const value = frequent[i] as FrequentValue;
    if (low?.behind === true && value.key === low.key) continue;
    if (high !== undefined && (value.key > high.key || (value.key === high.key && !high.behind))) break;
    share += value.share;
  }
  if (bounds.length === 0) return share;
  const rest = restShare(distribution);
  const one = averageRestShare(distribution);
  const start = low === undefined ? 0 : fractionBelow(bounds, low, one / Math.max(rest, one));
  const end = high === undefined ? 1 : fractionBelow(bounds, high, one / Math.max(rest, one));
  return share + rest * Math.max(0, end - start);
}

/** The first of the frequent values that is not smaller. */
function firstFrom(frequent: readonly FrequentValue[], key: string): number {
  return partitionPoint(0, frequent.length, (at) => frequent[at]!.key < key);
}

/** Share of the histogram's rows that lie on the low side of the limit; `one` is that of a single value. */
function fractionBelow(bounds: readonly string[], { key, behind }: KeyLimit, one: number): number {
  const last = bounds.length - 1;
  const smallest = bounds[0] as string;
  const largest = bounds[last] as string;
  if (key < smallest) return 0;
  if (key > largest) return 1;
  if (last === 0) return behind ? 1 : 0;
  const at = firstBound(bounds, key);
  // A value that fills whole buckets is several bounds.
  let end = at;
  while (end < last && bounds[end + 1] === key) end++;
  const isBound = bounds[at] === key;
  const below = isBound ? at : at - 1 + positionBetween(key, bounds[at - 1] as string, bounds[at] as string);
  if (!behind) return below / last;
  return Math.min(1, Math.max(below / last + one, isBound ? end / last : 0));
}
