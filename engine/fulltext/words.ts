/**
 * The full-text tokenizers: InnoDB's built-in parser and the ngram parser. Also computes the key under which a
 * collation treats words as equal.
 */

import { memoized, type Steps } from '../../base/index.ts';
import type { Collation } from '../charset/collation.ts';
import { rootOrderOf } from '../charset/collations.ts';
import { characterCount } from '../types/field-types.ts';

/** The parser of an index. Undefined means the built-in one. */
export type WordParser = 'ngram' | undefined;

/** innodb_ft_min_token_size, innodb_ft_max_token_size and ngram_token_size, in characters. */
const MIN_LENGTH = 3;
const MAX_LENGTH = 84;
export const NGRAM_LENGTH = 2;

/** The default stopwords, as information_schema.INNODB_FT_DEFAULT_STOPWORD lists them. */
export const STOPWORDS: readonly string[] =
  'a about an are as at be by com de en for from how i in is it la of on or that the this to was what when where who will with und the www'.split(
    ' ',
  );
const stopwords: ReadonlySet<string> = new Set(STOPWORDS);

const WORD = /[\p{L}\p{M}\p{N}_]+/gu;
/** A long text is split in chunks. One ends with a whole word, or overlaps the next by all but one character of an ngram. */
const CHUNK_LENGTH = 8192;
const WORD_CHUNK = new RegExp(`.{1,${CHUNK_LENGTH}}(?:${WORD.source})?()`, 'gsu');
const NGRAM_CHUNK = new RegExp(`.{1,${CHUNK_LENGTH}}(?=(.{0,${NGRAM_LENGTH - 1}}))`, 'gsu');
const MAX_CACHED_KEYS = 20_000;

/** The tokenizer for one collation and parser. */
export class FulltextTokenizer {
  readonly parser: WordParser;
  /** Stopwords are indexed like other words. */
  readonly hasStopwords: boolean;
  readonly #collation: Collation;
  /** Words are case-sensitive only under `_bin` collations. */
  readonly #keepsCase: boolean;
  readonly #keyByCharacter = new Map<string, string>();
  readonly #keyByWord = new Map<string, string>();

  constructor(collation: Collation, parser: WordParser, hasStopwords: boolean) {
    this.hasStopwords = hasStopwords;
    this.parser = parser;
    this.#collation = rootOrderOf(collation);
    this.#keepsCase = collation.name.endsWith('_bin');
  }

  /** Returns all words in order, including those that are not indexed. */
  split(text: string): readonly string[] {
    return this.parser === 'ngram' ? ngrams(text) : (text.match(WORD) ?? []);
  }

  /** Adds the occurrences of the indexed words to `counts`, by their keys. */
  *countWords(text: string, counts: Map<string, number>): Steps<void> {
    const chunks =
      text.length <= CHUNK_LENGTH
        ? [[text, ''] as const]
        : text.matchAll(this.parser === 'ngram' ? NGRAM_CHUNK : WORD_CHUNK);
    for (const [chunk, overlap] of chunks) {
      for (const word of this.split(chunk + overlap)) {
        if (!this.isIndexed(word)) continue;
        const key = this.key(word);
        counts.set(key, (counts.get(key) ?? 0) + 1);
      }
      if (chunk.length >= CHUNK_LENGTH) yield;
    }
  }

  /** Whether an index has entries for the word. */
  isIndexed(word: string): boolean {
    const lower = word.toLowerCase();
    if (this.parser === 'ngram') return this.hasStopwords || !STOPWORDS.some((stopword) => lower.includes(stopword));
    const length = word.length <= MAX_LENGTH ? word.length : characterCount(word);
    return length >= MIN_LENGTH && length <= MAX_LENGTH && (this.hasStopwords || !stopwords.has(lower));
  }

  /** Returns a key that is the same for equal words. The key of a word's prefix is a prefix of the word's key. */
  key(word: string): string {
    let key = this.#keyByWord.get(word);
    if (key !== undefined) return key;
    key = '';
    for (const character of this.#keepsCase ? word : word.toLowerCase()) key += this.#characterKey(character);
    if (this.#keyByWord.size >= MAX_CACHED_KEYS) this.#keyByWord.clear();
    this.#keyByWord.set(word, key);
    return key;
  }

  #characterKey(character: string): string {
    let key = this.#keyByCharacter.get(character);
    if (key === undefined) {
      const { isBinary } = this.#collation;
      key = isBinary
        ? Buffer.from(character, 'utf8').toString('latin1')
        : (this.#collation.untrimmedSortKey ?? this.#collation.sortKey)(character);
      this.#keyByCharacter.set(character, key);
    }
    return key;
  }
}

/** Returns every sequence of NGRAM_LENGTH characters that contains no white space. */
function ngrams(text: string): readonly string[] {
  const found: string[] = [];
  for (const part of text.split(/\s+/)) {
    const characters = [...part];
    for (let i = 0; i + NGRAM_LENGTH <= characters.length; i++)
      found.push(characters.slice(i, i + NGRAM_LENGTH).join(''));
  }
  return found;
}

const tokenizerCache = new Map<string, FulltextTokenizer>();

/** Returns a shared tokenizer, so that its key caches are reused. */
export function tokenizerFor(collation: Collation, parser: WordParser, hasStopwords = false): FulltextTokenizer {
  const name = `${collation.name} ${parser ?? ''} ${hasStopwords}`;
  return memoized(tokenizerCache, name, () => new FulltextTokenizer(collation, parser, hasStopwords));
}
