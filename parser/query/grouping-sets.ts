/** Expands ROLLUP, CUBE and GROUPING SETS into a list of grouping sets. Each function throws error 1235 for too many. */

import { sqlErrors } from '../../engine/index.ts';
import type { GroupingSet } from '../ast.ts';
import { MAX_GROUPING_SETS } from '../limits.ts';

type Sets = readonly GroupingSet[];

export function checkGroupingSetCount(count: number): void {
  if (count > MAX_GROUPING_SETS) throw sqlErrors.notSupportedYet(`more than ${MAX_GROUPING_SETS} grouping sets`);
}

/** Returns every prefix of the list, the longest first. */
export function rollupSets(list: Sets): Sets {
  checkGroupingSetCount(list.length + 1);
  return Array.from({ length: list.length + 1 }, (_, dropped) => list.slice(0, list.length - dropped).flat());
}

/** Returns every subset of the list. */
export function cubeSets(list: Sets): Sets {
  return crossProductOfSets(list.map((set) => [set, []]));
}

/** Returns the sets of all elements, as GROUPING SETS does. */
export function concatenateGroupingSets(elements: readonly Sets[]): Sets {
  checkGroupingSetCount(elements.reduce((count, sets) => count + sets.length, 0));
  return elements.flat();
}

/** Returns every combination of one set from each element, as the list of GROUP BY does. */
export function crossProductOfSets(elements: readonly Sets[]): Sets {
  checkGroupingSetCount(elements.reduce((count, sets) => count * sets.length, 1));
  return elements.reduce<Sets>((all, sets) => all.flatMap((first) => sets.map((set) => [...first, ...set])), [[]]);
}
