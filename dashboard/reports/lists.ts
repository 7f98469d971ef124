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
  const orders = measures.map((measure) => rows.toSorted((a, b) => measure(b) - measure(a)));
  const kept = new Set(orders.flatMap((order) => order.slice(0, limit)));
  return (orders[0] ?? []).filter((row) => kept.has(row));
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
