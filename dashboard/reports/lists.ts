/** Filters and cuts the dashboard's lists and texts, so that what remains is still true. */

import { detachString } from '../../base/index.ts';
import { takeCodePoints } from '../../engine/index.ts';

/**
 * Returns the rows that are among the highest `limit` by any of the measures, in the descending order of the first.
 * Whichever of them the browser sorts by, its first `limit` rows are those of the whole list.
 */
export function topByEach<Row>(
  rows: readonly Row[],
  limit: number,
  measures: readonly ((row: Row) => number)[],
): Row[] {
  const kept = new Set<Row>();
  for (const measure of measures) {
    // Sorting plain numbers is several times faster than sorting the rows.
    const values = Float64Array.from(rows.map(measure));
    const least = values.toSorted().at(-limit) ?? Number.NEGATIVE_INFINITY;
    const above = rows.filter((_, at) => values[at]! > least);
    const tied = rows.filter((_, at) => values[at] === least);
    for (const row of [...above, ...tied].slice(0, limit)) kept.add(row);
  }
  const [first = () => 0] = measures;
  return [...kept].sort((a, b) => first(b) - first(a));
}

/** The page shows digests without their backticks and with fewer spaces, so a filter ignores both. */
function searchable(text: string): string {
  return text.toLowerCase().replace(/[\s`]+/g, '');
}

export function matchesFilter(filter: string, ...texts: readonly (string | null | undefined)[]): boolean {
  return filter === '' || searchable(texts.join('\0')).includes(searchable(filter));
}

/** Cuts a text between two code points, and marks the cut. */
export function cutText(text: string, maxCharacters: number): string {
  const kept = takeCodePoints(text, maxCharacters);
  return kept.length === text.length ? text : `${detachString(kept)}…`;
}
