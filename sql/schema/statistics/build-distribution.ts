/** Builds a column's distribution from the values of a sample, in steps that do not grow with the sample. */

import {
  cooperativeSort,
  forEachInSteps,
  mapInSteps,
  runInSlices,
  type Steps,
  type YieldPoint,
} from '../../../base/index.ts';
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

/** A distinct value of the sample, with the numbers of rows and pages that have it. */
interface SampledValue {
  readonly key: string;
  readonly rows: number;
  readonly pages: number;
}

export async function buildDistribution(sample: ColumnSample, yieldPoint: YieldPoint): Promise<Distribution> {
  const keys = await cooperativeSort(sample.values.keys(), yieldPoint);
  return runInSlices(distributionOf(sample, keys), yieldPoint);
}

function* distributionOf(sample: ColumnSample, sortedKeys: readonly string[]): Steps<Distribution> {
  const { values, nulls, rows, fraction } = sample;
  const { counts } = values;
  const nullShare = rows === 0 ? 0 : nulls / rows;
  const distinct = estimateDistinct(counts, fraction);
  const byKey = yield* mapInSteps(sortedKeys, (key) => ({ key, rows: values.rowsOf(key), pages: values.pagesOf(key) }));
  const isKnownWhole = counts.distinct <= MAX_FREQUENT_VALUES && (fraction >= 1 || counts.inOnePage === 0);
  const chosen = isKnownWhole ? undefined : yield* mostFrequent(byKey, sample, distinct);
  const frequent: FrequentValue[] = [];
  const rest: SampledValue[] = [];
  yield* forEachInSteps(byKey, (value) => {
    if (chosen === undefined || chosen.has(value)) frequent.push({ key: value.key, share: value.rows / rows });
    else rest.push(value);
  });
  // The values that the sample missed lie where its rarest values do.
  const unseenPerRare = (distinct - counts.distinct) / Math.max(1, counts.inOnePage);
  const weightOf = ({ pages }: SampledValue): number => (pages === 1 ? 1 + unseenPerRare : 1);
  return { distinct, nullShare, frequent, ...(yield* equiDepthBounds(rest, weightOf)) };
}

function* mostFrequent(
  values: readonly SampledValue[],
  { rows, nulls, fraction }: ColumnSample,
  distinct: number,
): Steps<ReadonlySet<SampledValue>> {
  const average = (rows - nulls) / Math.max(1, distinct);
  const least = Math.max(average * FREQUENT_VALUE_RATIO, fraction >= 1 ? 2 : FREQUENT_VALUE_MIN_ROWS);
  const candidates: SampledValue[] = [];
  yield* forEachInSteps(values, (value) => {
    if (value.rows >= least && (fraction >= 1 || value.pages >= FREQUENT_VALUE_MIN_PAGES)) candidates.push(value);
  });
  return new Set(candidates.sort((left, right) => right.rows - left.rows).slice(0, MAX_FREQUENT_VALUES));
}

/**
 * Computes the bounds of equi-depth buckets. A value that fills several buckets appears as several bounds. `weightOf`
 * returns the number of the table's values that a sampled one stands for.
 */
function* equiDepthBounds(
  values: readonly SampledValue[],
  weightOf: (value: SampledValue) => number,
): Steps<Pick<Distribution, 'bounds' | 'spread'>> {
  const [first] = values;
  if (first === undefined) return { bounds: [], spread: [] };
  let total = 0;
  let totalWeight = 0;
  yield* forEachInSteps(values, (value) => {
    total += value.rows;
    totalWeight += weightOf(value);
  });
  const wanted = Math.min(HISTOGRAM_BUCKETS, total - 1);
  const bounds = [first.key];
  const spread: number[] = [];
  let passed = 0;
  let weight = 0;
  yield* forEachInSteps(values, (value) => {
    weight += weightOf(value);
    passed += value.rows;
    while (bounds.length <= wanted && passed >= 1 + ((total - 1) * bounds.length) / wanted) {
      bounds.push(value.key);
      spread.push(weight / totalWeight);
      weight = 0;
    }
  });
  return { bounds, spread };
}
