/**
 * Full-text matching and TF-IDF relevance ranking for one row. Terms are evaluated in InnoDB's order, because the
 * result depends on it: optional and rank-modifying terms first, then required terms, then excluded terms.
 */

import { LruCache } from '../../base/index.ts';
import { defaultCollation, findCollation } from '../charset/collations.ts';
import type { SearchNode } from './search-query.ts';
import { type FulltextTokenizer, tokenizerFor } from './words.ts';

/**
 * The parsed query and the index statistics that MATCH needs, as plain values. They are computed once for each
 * execution.
 */
export interface SearchStatistics {
  readonly collation: string;
  readonly parser: FulltextTokenizer['parser'];
  readonly hasStopwords: boolean;
  readonly nodes: readonly SearchNode[];
  readonly documents: number;
  /** The number of rows that contain each word, by word key. A prefix is listed under `prefixStatisticsKey`. */
  readonly counts: Readonly<Record<string, number>>;
}

/** Returns the name under which the statistics of `word*` are kept apart from those of `word`. */
export function prefixStatisticsKey(key: string): string {
  return `${key}\0*`;
}

/** The searched columns of one row, tokenized once for each search. */
export class TokenizedRow {
  /** The word keys of each column, in order. */
  readonly #wordsByColumn: readonly (readonly string[])[];
  readonly #wordCounts = new Map<string, number>();

  constructor(texts: readonly (string | null)[], words: FulltextTokenizer) {
    this.#wordsByColumn = texts.map((text) =>
      text === null ? [] : words.split(text).map((word) => this.#addWord(word, words)),
    );
  }

  #addWord(word: string, words: FulltextTokenizer): string {
    const key = words.key(word);
    if (words.isIndexed(word)) this.#wordCounts.set(key, (this.#wordCounts.get(key) ?? 0) + 1);
    return key;
  }

  /** The frequency in this row of each indexed word. */
  get counts(): ReadonlyMap<string, number> {
    return this.#wordCounts;
  }

  /** Returns the frequency of a word. For a prefix, it is that of the smallest word that begins with it. */
  count(key: string, isPrefix: boolean): number {
    if (!isPrefix) return this.#wordCounts.get(key) ?? 0;
    let first: string | undefined;
    for (const found of this.#wordCounts.keys())
      if (found.startsWith(key) && (first === undefined || found < first)) first = found;
    return first === undefined ? 0 : (this.#wordCounts.get(first) ?? 0);
  }

  hasPhrase(keys: readonly string[], distance: number | undefined): boolean {
    return this.#wordsByColumn.some((text) =>
      distance === undefined ? containsPhrase(text, keys) : areWithinDistance(text, new Set(keys), distance),
    );
  }
}

function containsPhrase(text: readonly string[], keys: readonly string[]): boolean {
  for (let at = text.indexOf(keys[0] as string); at >= 0; at = text.indexOf(keys[0] as string, at + 1))
    if (keys.every((key, i) => text[at + i] === key)) return true;
  return false;
}

/** Returns whether all keys occur within a window of `distance` words. */
function areWithinDistance(text: readonly string[], keys: ReadonlySet<string>, distance: number): boolean {
  const last = new Map<string, number>();
  for (const [at, word] of text.entries()) {
    if (!keys.has(word)) continue;
    last.set(word, at);
    if (last.size === keys.size && at - Math.min(...last.values()) < distance) return true;
  }
  return false;
}

interface MatchResult {
  isFound: boolean;
  shift: number;
  /** The frequency of each word that contributes to the rank, by its name in the statistics, in evaluation order. */
  readonly words: Map<string, number>;
}

/** Returns the relevance, or 0 if the row does not match. */
function rankOf(row: TokenizedRow, statistics: SearchStatistics): number {
  const found = matchNodes(statistics.nodes, row);
  if (!found.isFound) return 0;
  let rank = Math.fround(found.shift);
  for (const [name, count] of found.words) rank = Math.fround(rank + Math.fround(count * termWeight(name, statistics)));
  return rank;
}

function termWeight(name: string, { documents, counts }: SearchStatistics): number {
  const having = counts[name] ?? 0;
  if (having === 0) return 0;
  const rarity = having === documents ? Math.log10(1.0001) : Math.log10(documents / having);
  return rarity * rarity;
}

function matchNodes(nodes: readonly SearchNode[], row: TokenizedRow): MatchResult {
  const all: MatchResult = { isFound: false, shift: 0, words: new Map() };
  let isRequired = false;
  let lacksRequired = false;
  for (const node of nodes) {
    if (node.operator === '+' || node.operator === '-') continue;
    const found = matchNode(node, row);
    if (!found.isFound || (node.operator === '~' && !all.isFound)) continue;
    mergeMatchInto(all, found);
    if (node.operator !== '') all.shift = clampRankAdjustment(all.shift + (node.operator === '>' ? 1 : -1));
  }
  for (const node of nodes) {
    if (node.operator !== '+') continue;
    isRequired = true;
    const found = matchNode(node, row);
    if (found.isFound) mergeMatchInto(all, found);
    else lacksRequired = true;
  }
  if (isRequired) all.isFound = !lacksRequired;
  if (all.isFound && nodes.some((node) => node.operator === '-' && matchNode(node, row).isFound)) all.isFound = false;
  return all;
}

function mergeMatchInto(all: MatchResult, { shift, words }: MatchResult): void {
  all.isFound = true;
  all.shift = clampRankAdjustment(all.shift + shift);
  for (const [name, count] of words) if (!all.words.has(name)) all.words.set(name, count);
}

function clampRankAdjustment(shift: number): number {
  return Math.max(-1, Math.min(1, shift));
}

function matchNode(node: SearchNode, row: TokenizedRow): MatchResult {
  switch (node.kind) {
    case 'word': {
      const count = row.count(node.key, node.isPrefix);
      const name = node.isPrefix ? prefixStatisticsKey(node.key) : node.key;
      return { isFound: count > 0, shift: 0, words: new Map(count > 0 ? [[name, count]] : []) };
    }
    case 'phrase': {
      const { keys, indexed, distance } = node;
      const isFound = keys.length > 0 && row.hasPhrase(distance === undefined ? keys : indexed, distance);
      return { isFound, shift: 0, words: new Map(isFound ? indexed.map((key) => [key, row.count(key, false)]) : []) };
    }
    case 'group':
      return matchNodes(node.nodes, row);
  }
}

/** Returns the relevance of a row with these values in the searched columns. */
type RelevanceScorer = (texts: readonly (string | null)[]) => number;

const RELEVANCE_CACHE_SIZE = 8;
const relevanceCache = new LruCache<string, RelevanceScorer>(RELEVANCE_CACHE_SIZE);

/** Decodes the statistics from their parameter string. Recent ones are cached. */
export function relevanceOf(text: string): RelevanceScorer {
  let found = relevanceCache.get(text);
  if (found === undefined) {
    const figures = JSON.parse(text) as SearchStatistics;
    const collation = findCollation(figures.collation) ?? defaultCollation;
    const words = tokenizerFor(collation, figures.parser, figures.hasStopwords);
    found = (texts) => rankOf(new TokenizedRow(texts, words), figures);
    relevanceCache.set(text, found);
  }
  return found;
}
