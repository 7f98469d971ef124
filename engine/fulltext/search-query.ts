/**
 * Parses the search string of AGAINST. Both modes support words and "phrases". Boolean mode adds operators, `word*`,
 * groups in parentheses and `"phrase" @distance`. A word that the index omits stays in the query and matches nothing,
 * so `+the` finds no rows.
 */

import { sqlErrors } from '../errors/sql-errors.ts';
import { type FulltextTokenizer, NGRAM_LENGTH } from './words.ts';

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

const MAX_PHRASE_WORDS = 128;
const MAX_DEPTH = 64;

export function parseSearch(text: string, isBoolean: boolean, words: FulltextTokenizer): readonly SearchNode[] {
  return isBoolean ? new BooleanParser(text, words).parse() : parseNaturalLanguage(text, words);
}

function parseNaturalLanguage(text: string, words: FulltextTokenizer): readonly SearchNode[] {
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
  words: FulltextTokenizer,
): readonly SearchNode[] {
  const all = words.split(text);
  const first = all.findIndex((word) => words.isIndexed(word));
  if (first < 0) return operator === '+' ? [{ kind: 'phrase', operator, keys: [], indexed: [], distance }] : [];
  const keys = all.slice(first).map((word) => words.key(word));
  const indexed = all.filter((word) => words.isIndexed(word)).map((word) => words.key(word));
  if (indexed.length > MAX_PHRASE_WORDS) throw sqlErrors.tooManyWordsInPhrase();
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
  readonly #tokenizer: FulltextTokenizer;
  #tokenIndex = 0;

  constructor(text: string, words: FulltextTokenizer) {
    this.#tokenizer = words;
    this.#tokens = [...text.matchAll(TOKEN)].map(([, phrase, term, symbol]): Token => {
      if (phrase !== undefined) return { kind: 'phrase', text: phrase };
      return term === undefined ? { kind: 'symbol', text: symbol as string } : { kind: 'term', text: term };
    });
  }

  parse(): readonly SearchNode[] {
    const nodes = this.#parseNodes(0);
    if (this.#tokenIndex < this.#tokens.length) throw this.#unexpected(', expecting $end');
    return nodes;
  }

  #parseNodes(depth: number): readonly SearchNode[] {
    const nodes: SearchNode[] = [];
    if (depth > MAX_DEPTH) throw this.#unexpected('');
    for (let token = this.#tokens[this.#tokenIndex]; token !== undefined; token = this.#tokens[this.#tokenIndex]) {
      if (token.kind === 'symbol' && (token.text === ')' || token.text === '@')) break;
      const isOperator = token.kind === 'symbol' && OPERATORS.has(token.text);
      if (isOperator) this.#tokenIndex++;
      nodes.push(...this.#parseOperand(isOperator ? (token.text as SearchOperator) : '', depth));
    }
    return nodes;
  }

  #parseOperand(operator: SearchOperator, depth: number): readonly SearchNode[] {
    const token = this.#tokens[this.#tokenIndex];
    if (token?.kind === 'term') return this.#parseTerm(operator);
    if (token?.kind === 'phrase') {
      this.#tokenIndex++;
      return phraseNodes(token.text, operator, this.#parseProximityDistance(), this.#tokenizer);
    }
    if (token?.text === '(') {
      this.#tokenIndex++;
      const nodes = this.#parseNodes(depth + 1);
      if (this.#tokens[this.#tokenIndex]?.text !== ')') throw this.#unexpected('');
      this.#tokenIndex++;
      return [{ kind: 'group', operator, nodes }];
    }
    if (token?.text !== '*') throw this.#unexpected('');
    while (this.#tokens[this.#tokenIndex]?.text === '*' && this.#tokens[this.#tokenIndex]?.kind === 'symbol')
      this.#tokenIndex++;
    if (this.#tokens[this.#tokenIndex]?.kind !== 'term')
      throw this.#unexpected(", expecting FTS_TERM or FTS_NUMB or '*'");
    return this.#parseTerm(operator);
  }

  #parseTerm(operator: SearchOperator): readonly SearchNode[] {
    const { text } = this.#tokens[this.#tokenIndex] as Token;
    this.#tokenIndex++;
    const next = this.#tokens[this.#tokenIndex];
    const isPrefix = next?.kind === 'symbol' && next.text === '*';
    if (isPrefix) this.#tokenIndex++;
    const words = this.#tokenizer;
    if (words.parser === 'ngram') {
      if (isPrefix && [...text].length < NGRAM_LENGTH) return [wordNode(words.key(text), operator, true)];
      return phraseNodes(text, operator, undefined, words);
    }
    const parts = words.split(text);
    return parts.map((part, i) => wordNode(words.key(part), operator, isPrefix && i === parts.length - 1));
  }

  #parseProximityDistance(): number | undefined {
    const [sign, count] = this.#tokens.slice(this.#tokenIndex, this.#tokenIndex + 2);
    if (sign?.kind !== 'symbol' || sign.text !== '@' || count?.kind !== 'term' || !/^\d+$/.test(count.text))
      return undefined;
    this.#tokenIndex += 2;
    return Number(count.text) || undefined;
  }

  #unexpected(expecting: string): Error {
    const token = this.#tokens[this.#tokenIndex];
    const name = token === undefined ? '$end' : token.kind === 'symbol' ? `'${token.text}'` : 'FTS_TERM';
    return sqlErrors.searchSyntax(`syntax error, unexpected ${name}${expecting}`);
  }
}
