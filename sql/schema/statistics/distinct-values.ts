/**
 * Estimates a table's number of distinct values from their frequencies in a sample, with the first-order jackknife of
 * Haas and Stokes, “Estimating the number of classes in a finite population” (1998). That assumes similar
 * frequencies and is far too low for a skewed column, so the unseen values are also extrapolated from the rare ones alone.
 *
 * A sample consists of pages of adjacent rows. Rows that were written together often share values, so the sampling unit
 * is the page: a value counts once per page. Otherwise a table of order lines would appear to have a few orders with
 * many lines each.
 */

export interface ValueCounts {
  /** The number of distinct values in the sample. */
  readonly distinct: number;
  /** The sum of the distinct counts of all pages. */
  readonly appearances: number;
  /** The number of values that occur in only one page. */
  readonly inOnePage: number;
  readonly inTwoPages: number;
  readonly inThreePages: number;
  /** The number of runs of adjacent equal values that start within the sampled rows, if it is known. */
  readonly runs?: number | undefined;
}

/** `fraction` is the fraction of the table's rows that the sample contains. */
export function estimateDistinct(counts: ValueCounts, fraction: number): number {
  const { distinct, appearances, inOnePage, runs } = counts;
  if (fraction >= 1 || distinct === 0) return distinct;
  const share = Math.max(fraction, 1e-12);
  const jackknife = (appearances * distinct) / (appearances - inOnePage + inOnePage * share);
  const estimate = Math.max(jackknife, distinct + unseenValues(counts, (1 - share) / share));
  // A table has no more values than runs. That bounds a column that follows the key, such as the month of a log entry.
  return Math.max(distinct, Math.min(estimate, distinct / share, (runs ?? Number.POSITIVE_INFINITY) / share));
}

/**
 * Estimates the values that occur only in the rest of the table, which is `rest` times as large as the sample. Chao's
 * estimator for sampling without replacement gives a lower bound. If the frequencies of the rare values differ too,
 * Fisher's gamma-Poisson model is fitted to them, in which (k + 1) f(k + 1) / f(k) = (shape + k) * spread for the number
 * f(k) of values that were seen k times.
 */
function unseenValues({ inOnePage, inTwoPages, inThreePages }: ValueCounts, rest: number): number {
  if (inOnePage < 2) return 0;
  const lowerBound = (inOnePage * (inOnePage - 1)) / (2 * (inTwoPages + 1) + inOnePage / rest);
  const firstRatio = (2 * (inTwoPages + 1)) / inOnePage;
  // Two standard errors are subtracted, so that chance does not make a uniform column look skewed.
  const secondRatio = (3 * (inThreePages - 2 * Math.sqrt(inThreePages))) / (inTwoPages + 1);
  const spread = Math.min(1, secondRatio - firstRatio);
  if (spread <= 0) return lowerBound;
  const shape = firstRatio / spread - 1;
  const growth = Math.log1p(spread * rest);
  return Math.max(lowerBound, (inOnePage / spread) * (shape === 0 ? growth : -Math.expm1(-shape * growth) / shape));
}

/** Counts values, which must be added page by page. */
export class ValueCounter {
  /** Last page and number of pages of each value. */
  readonly #countsByValue = new Map<string, { page: number; pages: number; rows: number }>();
  #pageAppearances = 0;

  #previousValue: { readonly key: string; readonly page: number } | undefined;
  #rows = 0;
  /** The pairs of adjacent rows within a page, and those of them that have different values. */
  #adjacentRowPairs = 0;
  #adjacentValueChanges = 0;

  add(key: string, page: number): void {
    this.#rows++;
    if (this.#previousValue?.page === page) {
      this.#adjacentRowPairs++;
      if (this.#previousValue.key !== key) this.#adjacentValueChanges++;
    }
    this.#previousValue = { key, page };
    const known = this.#countsByValue.get(key);
    if (known === undefined) {
      this.#countsByValue.set(key, { page, pages: 1, rows: 1 });
      this.#pageAppearances++;
      return;
    }
    known.rows++;
    if (known.page === page) return;
    known.page = page;
    known.pages++;
    this.#pageAppearances++;
  }

  get counts(): ValueCounts {
    let [inOnePage, inTwoPages, inThreePages] = [0, 0, 0];
    for (const { pages } of this.#countsByValue.values()) {
      if (pages === 1) inOnePage++;
      else if (pages === 2) inTwoPages++;
      else if (pages === 3) inThreePages++;
    }
    const runs =
      this.#adjacentRowPairs === 0
        ? undefined
        : ((this.#adjacentValueChanges + 1) * this.#rows) / this.#adjacentRowPairs;
    return {
      distinct: this.#countsByValue.size,
      appearances: this.#pageAppearances,
      inOnePage,
      inTwoPages,
      inThreePages,
      runs,
    };
  }

  keys(): Iterable<string> {
    return this.#countsByValue.keys();
  }

  pagesOf(key: string): number {
    return this.#countsByValue.get(key)?.pages ?? 0;
  }

  /** Returns the number of sampled rows with the value. */
  rowsOf(key: string): number {
    return this.#countsByValue.get(key)?.rows ?? 0;
  }
}
