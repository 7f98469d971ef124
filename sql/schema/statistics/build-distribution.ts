/** Builds a column's distribution from the values of a sample. */

import { cooperativeSort, type YieldPoint } from '../../../base/index.ts';
import { estimateDistinct, type ValueCounter } from './distinct-values.ts';
import type { Distribution, FrequentValue } from './distribution.ts';

const MAX_FREQUENT_VALUES = 100;
const HISTOGRAM_BUCKETS = 100;
/** A value counts as frequent if it occurs at least this many times as often as the average value. */
const FREQUENT_VALUE_RATIO = 1.25;
/** A value with fewer rows in a partial sample does not count as frequent. */
const FREQUENT_VALUE_MIN_ROWS = 4;
/** Nor does one in fewer pages. It may be as common as its neighbors, whose pages were not sampled. */
const FREQUENT_VALUE_MIN_PAGES = 3;

export interface ColumnSample {
  /** The non-NULL values. */
  readonly values: ValueCounter;
  readonly nulls: number;
  readonly rows: number;
  /** The fraction of the table's rows that the sample contains. */
  readonly fraction: number;
}

export async function buildDistribution(sample: ColumnSample, yieldPoint: YieldPoint): Promise<Distribution> {
  const { values, nulls, rows, fraction } = sample;
  const { counts } = values;
  const nullShare = rows === 0 ? 0 : nulls / rows;
  const distinct = estimateDistinct(counts, fraction);
  const keys = await cooperativeSort(values.keys(), yieldPoint);
  const byKey = keys.map((key) => [key, values.rowsOf(key)] as const);
  await yieldPoint();
  const isKnownWhole = counts.distinct <= MAX_FREQUENT_VALUES && (fraction >= 1 || counts.inOnePage === 0);
  const chosen = isKnownWhole ? undefined : mostFrequent(byKey, sample, distinct);
  const frequent: FrequentValue[] = [];
  const rest: (readonly [string, number])[] = [];
  for (const value of byKey) {
    const [key, count] = value;
    if (chosen === undefined || chosen.has(key)) frequent.push({ key, share: count / rows });
    else rest.push(value);
  }
  // The values that the sample missed lie where its rarest values do.
  const unseenPerRare = (distinct - counts.distinct) / Math.max(1, counts.inOnePage);
  const weightOf = (key: string): number => (values.pagesOf(key) === 1 ? 1 + unseenPerRare : 1);
  return { distinct, nullShare, frequent, ...equiDepthBounds(rest, weightOf) };
}

function mostFrequent(
  values: readonly (readonly [string, number])[],
  { values: counter, rows, nulls, fraction }: ColumnSample,
  distinct: number,
): ReadonlySet<string> {
  const average = (rows - nulls) / Math.max(1, distinct);
  const least = Math.max(average * FREQUENT_VALUE_RATIO, fraction >= 1 ? 2 : FREQUENT_VALUE_MIN_ROWS);
  const candidates = values
    .filter(([key, count]) => count >= least && (fraction >= 1 || counter.pagesOf(key) >= FREQUENT_VALUE_MIN_PAGES))
    .sort(([, left], [, right]) => right - left);
  return new Set(candidates.slice(0, MAX_FREQUENT_VALUES).map(([key]) => key));
}

/**
 * Computes the bounds of equi-depth buckets. A value that fills several buckets appears as several bounds. `weightOf`
 * returns the number of the table's values that a sampled one stands for.
 */
function equiDepthBounds(
  values: readonly (readonly [string, number])[],
  weightOf: (key: string) => number,
): Pick<Distribution, 'bounds' | 'spread'> {
  const [first] = values;
  if (first === undefined) return { bounds: [], spread: [] };
  let total = 0;
  for (const [, count] of values) total += count;
  const wanted = Math.min(HISTOGRAM_BUCKETS, total - 1);
  const bounds = [first[0]];
  const spread: number[] = [];
  let passed = 0;
  let weight = 0;
  const totalWeight = values.reduce((sum, [key]) => sum + weightOf(key), 0);
  for (const [key, count] of values) {
    weight += weightOf(key);
    passed += count;
    while (bounds.length <= wanted && passed >= 1 + ((total - 1) * bounds.length) / wanted) {
      bounds.push(key);
      spread.push(weight / totalWeight);
      weight = 0;
    }
  }
  return { bounds, spread };
}
