/**
 * Whether a row matches a search and how well: InnoDB's order of steps, since its answers depend on it. Words without an operator and those that
 * shift the rank come first, then what must be there, then what must not.
 */

import { LruCache } from '../../base/index.ts';
import { defaultCollation, findCollation } from '../charset/collations.ts';
import type { SearchNode } from './search-query.ts';
import { type Words, wordsOf } from './words.ts';

/** All that MATCH needs to know beside the row; plain values, made once for each execution. */
export interface SearchFigures {
  readonly collation: string;
  readonly parser: Words['parser'];
  readonly nodes: readonly SearchNode[];
  readonly documents: number;
  /** Rows that have a word, by its key; those of a prefix under `prefixName`. */
  readonly counts: Readonly<Record<string, number>>;
}

/** What distinguishes the figures of `word*` from those of `word`. */
export function prefixName(key: string): string {
  return `${key}\0*`;
}

/** The texts of a row, looked at once for each search. */
export class SearchedRow {
  /** Of each text its words in order. */
  readonly #texts: readonly (readonly string[])[];
  readonly #counts = new Map<string, number>();

  constructor(texts: readonly (string | null)[], words: Words) {
    this.#texts = texts.map((text) => (text === null ? [] : words.split(text).map((word) => this.#add(word, words))));
  }

  #add(word: string, words: Words): string {
    const key = words.key(word);
    if (words.isIndexed(word)) this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
    return key;
  }

  /** How often the row has each word that an index has. */
  get counts(): ReadonlyMap<string, number> {
    return this.#counts;
  }

  /** Of a prefix: the first of the words that begin with it. */
  count(key: string, isPrefix: boolean): number {
    if (!isPrefix) return this.#counts.get(key) ?? 0;
    let first: string | undefined;
    for (const found of this.#counts.keys())
      if (found.startsWith(key) && (first === undefined || found < first)) first = found;
    return first === undefined ? 0 : (this.#counts.get(first) ?? 0);
  }

  hasPhrase(keys: readonly string[], distance: number | undefined): boolean {
    return this.#texts.some((text) =>
      distance === undefined ? isWithin(text, keys) : areNear(text, new Set(keys), distance),
    );
  }
}

function isWithin(text: readonly string[], keys: readonly string[]): boolean {
  for (let at = text.indexOf(keys[0] as string); at >= 0; at = text.indexOf(keys[0] as string, at + 1))
    if (keys.every((key, i) => text[at + i] === key)) return true;
  return false;
}

/** All of them among so many neighbouring words. */
function areNear(text: readonly string[], keys: ReadonlySet<string>, distance: number): boolean {
  const last = new Map<string, number>();
  for (const [at, word] of text.entries()) {
    if (!keys.has(word)) continue;
    last.set(word, at);
    if (last.size === keys.size && at - Math.min(...last.values()) < distance) return true;
  }
  return false;
}

interface Found {
  isFound: boolean;
  shift: number;
  /** How often the row has each word that counts, by the name of its figures, in the order in which they were met. */
  readonly words: Map<string, number>;
}

export class Relevance {
  readonly #figures: SearchFigures;

  constructor(figures: SearchFigures) {
    this.#figures = figures;
  }

  /** 0 where the row does not match. */
  of(row: SearchedRow): number {
    const found = findAll(this.#figures.nodes, row);
    if (!found.isFound) return 0;
    let rank = Math.fround(found.shift);
    for (const [name, count] of found.words) rank = Math.fround(rank + Math.fround(count * this.#weight(name)));
    return rank;
  }

  #weight(name: string): number {
    const { documents, counts } = this.#figures;
    const having = counts[name] ?? 0;
    if (having === 0) return 0;
    const rarity = having === documents ? Math.log10(1.0001) : Math.log10(documents / having);
    return rarity * rarity;
  }
}

function findAll(nodes: readonly SearchNode[], row: SearchedRow): Found {
  const all: Found = { isFound: false, shift: 0, words: new Map() };
  let isRequired = false;
  let lacksRequired = false;
  for (const node of nodes) {
    if (node.operator === '+' || node.operator === '-') continue;
    const found = find(node, row);
    if (!found.isFound || (node.operator === '~' && !all.isFound)) continue;
    take(all, found);
    if (node.operator !== '') all.shift = limited(all.shift + (node.operator === '>' ? 1 : -1));
  }
  for (const node of nodes) {
    if (node.operator !== '+') continue;
    isRequired = true;
    const found = find(node, row);
    if (found.isFound) take(all, found);
    else lacksRequired = true;
  }
  if (isRequired) all.isFound = !lacksRequired;
  if (all.isFound && nodes.some((node) => node.operator === '-' && find(node, row).isFound)) all.isFound = false;
  return all;
}

function take(all: Found, { shift, words }: Found): void {
  all.isFound = true;
  all.shift = limited(all.shift + shift);
  for (const [name, count] of words) if (!all.words.has(name)) all.words.set(name, count);
}

function limited(shift: number): number {
  return Math.max(-1, Math.min(1, shift));
}

function find(node: SearchNode, row: SearchedRow): Found {
  switch (node.kind) {
    case 'word': {
      const count = row.count(node.key, node.isPrefix);
      const name = node.isPrefix ? prefixName(node.key) : node.key;
      return { isFound: count > 0, shift: 0, words: new Map(count > 0 ? [[name, count]] : []) };
    }
    case 'phrase': {
      const { keys, indexed, distance } = node;
      const isFound = keys.length > 0 && row.hasPhrase(distance === undefined ? keys : indexed, distance);
      return { isFound, shift: 0, words: new Map(isFound ? indexed.map((key) => [key, row.count(key, false)]) : []) };
    }
    case 'group':
      return findAll(node.nodes, row);
  }
}

const MAX_KEPT = 8;
const kept = new LruCache<string, { readonly relevance: Relevance; readonly words: Words }>(MAX_KEPT);

/** The figures as a parameter holds them; read again only when they are others. */
export function relevanceOf(text: string): { readonly relevance: Relevance; readonly words: Words } {
  let found = kept.get(text);
  if (found === undefined) {
    const figures = JSON.parse(text) as SearchFigures;
    const collation = findCollation(figures.collation) ?? defaultCollation;
    found = { relevance: new Relevance(figures), words: wordsOf(collation, figures.parser) };
    kept.set(text, found);
  }
  return found;
}
