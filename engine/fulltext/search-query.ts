/**
 * Parses the search string of AGAINST. Both modes support words and "phrases". Boolean mode adds operators, `word*`,
 * groups in parentheses and `"phrase" @distance`. A word that the index omits stays in the query and matches nothing,
 * so `+the` finds no rows.
 */

import { sqlErrors } from '../errors/sql-errors.ts';
import { NGRAM_LENGTH, type Words } from './words.ts';

/**
 * `+` requires a term and `-` excludes it. `>` and `<` raise and lower its relevance. `~` lowers the relevance of rows
 * that other terms find.
 */
export type SearchOperator = '' | '+' | '-' | '>' | '<' | '~';

/** The query tree consists of plain values, because it is serialized into a parameter. */
export type SearchNode =
  | { readonly kind: 'word'; readonly operator: SearchOperator; readonly key: string; readonly isPrefix: boolean }
  | {
      readonly kind: 'phrase';
      readonly operator: SearchOperator;
      /** The words of the phrase, starting at the first indexed one. */
      readonly keys: readonly string[];
      /** The indexed words of the phrase. */
      readonly indexed: readonly string[];
      /** The size of the window for a proximity search, in words. Undefined for an exact phrase. */
      readonly distance: number | undefined;
    }
  | { readonly kind: 'group'; readonly operator: SearchOperator; readonly nodes: readonly SearchNode[] };

const MAX_PHRASE = 128;
const MAX_DEPTH = 64;

export function parseSearch(text: string, isBoolean: boolean, words: Words): readonly SearchNode[] {
  return isBoolean ? new BooleanParser(text, words).parse() : naturalNodes(text, words);
}

function naturalNodes(text: string, words: Words): readonly SearchNode[] {
  const nodes: SearchNode[] = [];
  for (const [part, phrase] of text.matchAll(/"([^"\n]*)"|[^"]+/g)) {
    if (phrase !== undefined) nodes.push(...phraseNodes(phrase, '', undefined, words));
    else for (const word of words.split(part)) nodes.push(wordNode(words.key(word), ''));
  }
  return nodes;
}

function wordNode(key: string, operator: SearchOperator, isPrefix = false): SearchNode {
  return { kind: 'word', operator, key, isPrefix };
}

function phraseNodes(
  text: string,
  operator: SearchOperator,
  distance: number | undefined,
  words: Words,
): readonly SearchNode[] {
  const all = words.split(text);
  const first = all.findIndex((word) => words.isIndexed(word));
  if (first < 0) return operator === '+' ? [{ kind: 'phrase', operator, keys: [], indexed: [], distance }] : [];
  const keys = all.slice(first).map((word) => words.key(word));
  const indexed = all.filter((word) => words.isIndexed(word)).map((word) => words.key(word));
  if (indexed.length > MAX_PHRASE) throw sqlErrors.tooManyWordsInPhrase();
  if (keys.length === 1) return [wordNode(keys[0] as string, operator)];
  return [{ kind: 'phrase', operator, keys, indexed, distance }];
}

interface Token {
  readonly kind: 'term' | 'phrase' | 'symbol';
  readonly text: string;
}

const TOKEN = /"([^"\n]*)"|([^\s"%()+\-<>~@*]+)|([()+\-<>~@*])/g;
const OPERATORS: ReadonlySet<string> = new Set(['+', '-', '>', '<', '~']);

class BooleanParser {
  readonly #tokens: readonly Token[];
  readonly #words: Words;
  #at = 0;

  constructor(text: string, words: Words) {
    this.#words = words;
    this.#tokens = [...text.matchAll(TOKEN)].map(([, phrase, term, symbol]): Token => {
      if (phrase !== undefined) return { kind: 'phrase', text: phrase };
      return term === undefined ? { kind: 'symbol', text: symbol as string } : { kind: 'term', text: term };
    });
  }

  parse(): readonly SearchNode[] {
    const nodes = this.#nodes(0);
    if (this.#at < this.#tokens.length) throw this.#unexpected(', expecting $end');
    return nodes;
  }

  #nodes(depth: number): readonly SearchNode[] {
    const nodes: SearchNode[] = [];
    if (depth > MAX_DEPTH) throw this.#unexpected('');
    for (let token = this.#tokens[this.#at]; token !== undefined; token = this.#tokens[this.#at]) {
      if (token.kind === 'symbol' && (token.text === ')' || token.text === '@')) break;
      const isOperator = token.kind === 'symbol' && OPERATORS.has(token.text);
      if (isOperator) this.#at++;
      nodes.push(...this.#operand(isOperator ? (token.text as SearchOperator) : '', depth));
    }
    return nodes;
  }

  #operand(operator: SearchOperator, depth: number): readonly SearchNode[] {
    const token = this.#tokens[this.#at];
    if (token?.kind === 'term') return this.#term(operator);
    if (token?.kind === 'phrase') {
      this.#at++;
      return phraseNodes(token.text, operator, this.#distance(), this.#words);
    }
    if (token?.text === '(') {
      this.#at++;
      const nodes = this.#nodes(depth + 1);
      if (this.#tokens[this.#at]?.text !== ')') throw this.#unexpected('');
      this.#at++;
      return [{ kind: 'group', operator, nodes }];
    }
    if (token?.text !== '*') throw this.#unexpected('');
    while (this.#tokens[this.#at]?.text === '*' && this.#tokens[this.#at]?.kind === 'symbol') this.#at++;
    if (this.#tokens[this.#at]?.kind !== 'term') throw this.#unexpected(", expecting FTS_TERM or FTS_NUMB or '*'");
    return this.#term(operator);
  }

  #term(operator: SearchOperator): readonly SearchNode[] {
    const { text } = this.#tokens[this.#at] as Token;
    this.#at++;
    const next = this.#tokens[this.#at];
    const isPrefix = next?.kind === 'symbol' && next.text === '*';
    if (isPrefix) this.#at++;
    const words = this.#words;
    if (words.parser === 'ngram') {
      if (isPrefix && [...text].length < NGRAM_LENGTH) return [wordNode(words.key(text), operator, true)];
      return phraseNodes(text, operator, undefined, words);
    }
    const parts = words.split(text);
    return parts.map((part, i) => wordNode(words.key(part), operator, isPrefix && i === parts.length - 1));
  }

  #distance(): number | undefined {
    const [sign, count] = this.#tokens.slice(this.#at, this.#at + 2);
    if (sign?.kind !== 'symbol' || sign.text !== '@' || count?.kind !== 'term' || !/^\d+$/.test(count.text))
      return undefined;
    this.#at += 2;
    return Number(count.text) || undefined;
  }

  #unexpected(expecting: string): Error {
    const token = this.#tokens[this.#at];
    const name = token === undefined ? '$end' : token.kind === 'symbol' ? `'${token.text}'` : 'FTS_TERM';
    return sqlErrors.searchSyntax(`syntax error, unexpected ${name}${expecting}`);
  }
}
