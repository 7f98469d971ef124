/**
 * Estimates a table's number of distinct values from their frequencies in a sample, with the first-order jackknife of
 * Haas and Stokes, “Estimating the number of classes in a finite population” (1998).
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
}

/** `fraction` is the fraction of the table's rows that the sample contains. */
export function estimateDistinct({ distinct, appearances, inOnePage }: ValueCounts, fraction: number): number {
  if (fraction >= 1 || distinct === 0) return distinct;
  const share = Math.max(fraction, 1e-12);
  const estimate = (appearances * distinct) / (appearances - inOnePage + inOnePage * share);
  return Math.min(Math.max(estimate, distinct), distinct / share);
}

/** Counts values, which must be added page by page. */
export class ValueCounter {
  /** Last page and number of pages of each value. */
  readonly #seen = new Map<string, { page: number; pages: number; rows: number }>();
  #appearances = 0;

  add(key: string, page: number): void {
    const known = this.#seen.get(key);
    if (known === undefined) {
      this.#seen.set(key, { page, pages: 1, rows: 1 });
      this.#appearances++;
      return;
    }
    known.rows++;
    if (known.page === page) return;
    known.page = page;
    known.pages++;
    this.#appearances++;
  }

  get counts(): ValueCounts {
    let inOnePage = 0;
    for (const { pages } of this.#seen.values()) if (pages === 1) inOnePage++;
    return { distinct: this.#seen.size, appearances: this.#appearances, inOnePage };
  }

  keys(): Iterable<string> {
    return this.#seen.keys();
  }

  /** Returns the number of sampled rows with the value. */
  rowsOf(key: string): number {
    return this.#seen.get(key)?.rows ?? 0;
  }
}
