/**
 * Tailoring for language-specific collations: the root collation of the family, with other weights for some letters and
 * with contractions (several letters that sort as one).
 *
 * Before a comparison, each contraction is replaced by a lone surrogate, which cannot occur in valid text and has its
 * own weights.
 */

import { type Tailoring, tailorings } from './data/tailorings.ts';
import { reorderedWeights } from './reordered-weights.ts';
import type { SubstringSearch } from './weight-search.ts';
import { type Weights, WeightTable } from './weight-table.ts';
import { type WeightedOrder, type WeightedOrderOptions, weightedOrder } from './weighted-order.ts';

const FIRST_SURROGATE = 0xd800;

/** Looks up a tailoring by collation name, such as `utf8mb3_swedish_ci` or `utf8mb4_sv_0900_as_cs`. */
export function findTailoring(name: string): Tailoring | undefined {
  const key = name.replace(/^[^_]+_/, '').replace(/_0900_.*$/, '_0900');
  const found = Object.hasOwn(tailorings, key) ? tailorings[key] : undefined;
  return typeof found === 'string' ? (tailorings[found] as Tailoring) : found;
}

export function tailoredOrder(tailoring: Tailoring, root: WeightedOrderOptions): WeightedOrder {
  const contractions = Object.keys(tailoring.contractions).sort((left, right) => right.length - left.length);
  const levels = root.levels.map((weightsOf, level) => {
    const runs = tailoring.levels[level];
    const { reordering } = tailoring;
    const others = level === 0 && reordering !== undefined ? reorderedWeights(reordering, weightsOf) : weightsOf;
    const own = runs === undefined ? others : createWeightLookup(runs, others);
    if (contractions.length === 0) return own;
    const contracted = contractions.map((text) => tailoring.contractions[text]?.[level] ?? []);
    return (codePoint: number): Weights => contracted[codePoint - FIRST_SURROGATE] ?? own(codePoint);
  });
  const order = weightedOrder({ ...root, levels });
  return contractions.length === 0 ? order : withContractions(order, contractions);
}

function createWeightLookup(runs: string, computed: (codePoint: number) => Weights): (codePoint: number) => Weights {
  const table = new WeightTable(runs, { computed, decomposeHangul: false });
  return (codePoint) => table.of(codePoint);
}

function withContractions(order: WeightedOrder, contractions: readonly string[]): WeightedOrder {
  const places = new Map(contractions.map((text, i) => [text, String.fromCharCode(FIRST_SURROGATE + i)]));
  const pattern = new RegExp(contractions.join('|'), 'g');
  const prepare = (text: string): string => text.replace(pattern, (found) => places.get(found) ?? found);
  const { groupKeys, untrimmedSortKey, search, matchesSupplementaryByCode } = order;
  return {
    matchesSupplementaryByCode,
    search: search && searchWithContractions(search, pattern, prepare),
    compare: (left, right) => (left === right ? 0 : order.compare(prepare(left), prepare(right))),
    sortKey: (text) => order.sortKey(prepare(text)),
    untrimmedSortKey: untrimmedSortKey && ((text) => untrimmedSortKey(prepare(text))),
    groupKeys: groupKeys && {
      ascii: (text) => groupKeys.ascii(prepare(text)),
      any: (text) => groupKeys.any(prepare(text)),
    },
  };
}

/** Finds the needle letter by letter, or with its contractions and those of the text as single letters. */
function searchWithContractions(
  search: SubstringSearch,
  pattern: RegExp,
  prepare: (text: string) => string,
): SubstringSearch {
  return (text, needle, from) => {
    const byLetters = search(text, needle, from);
    const rest = text.slice(from);
    let at = search(prepare(rest), prepare(needle), 0);
    if (at < 0) return byLetters;
    for (const { index, 0: contraction } of rest.matchAll(pattern)) {
      if (index >= at) break;
      at += contraction.length - 1;
    }
    return byLetters < 0 ? from + at : Math.min(byLetters, from + at);
  };
}
