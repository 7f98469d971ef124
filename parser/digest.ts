/**
 * Computes statement digests like STATEMENT_DIGEST_TEXT() of MySQL 8.0. Values become placeholders, names are quoted,
 * keyword synonyms are unified, and lists of values are collapsed. Statements that differ only in their values have the
 * same digest.
 */

import { isCharacterSetName } from './charset-names.ts';
import {
  ABSORBS_SIGN,
  DIGEST_SPELLINGS,
  FORMER_KEYWORDS,
  HINT_KEYWORDS,
  LATER_KEYWORDS,
  PRECEDES_VALUE,
  STATEMENT_OPENERS,
} from './digest-words.ts';
import { KEYWORD_FUNCTIONS } from './keywords.ts';
import { tokenize } from './lexer.ts';
import { unquoteName } from './quoting.ts';
import { secretOffset } from './secret-detection.ts';
import { sourceOf } from './source.ts';
import { DEFAULT_PARSER_MODE, type ParserMode } from './sql-mode.ts';
import { LITERAL_TOKENS, TOKEN, type TokenList, tokenText } from './tokens.ts';

/** The start of a longer statement is read first. It often fills the digest, or is followed only by rows of an INSERT. */
const HEAD_BYTES = 16_384;
const MAX_INPUT_BYTES = 1 << 20;

/** MySQL's max_digest_length. A token takes two bytes of it, and a name two more and its length. */
const MAX_DIGEST_BYTES = 1_024;
const TOKEN_BYTES = 2;

const VALUE = '?';
const VALUE_LIST = '?, ...';
const SINGLE_VALUE_ROW = '(?)';
const MULTI_VALUE_ROW = '(...)';
const MORE_ROWS_SUFFIX = ' /* , ... */';

const VALUE_TYPES: ReadonlySet<number> = new Set([...LITERAL_TOKENS, TOKEN.parameter]);
const NUMBER_TYPES: ReadonlySet<number> = new Set([TOKEN.integer, TOKEN.decimal, TOKEN.float, TOKEN.hex, TOKEN.bit]);

/** Matches a value, a name or another character in an optimizer hint. */
const HINT_TOKEN =
  /('(?:[^']|'')*'?|"(?:[^"]|"")*"?|\d+(?:\.\d+)?[KMG]?(?![\w$]))|(`(?:[^`]|``)*`|[\w$\u0080-\uffff]+)|\S/gi;

/** Returns the digest of a statement. It never throws, because invalid SQL has a digest too. */
export function digestText(text: Uint8Array | string, mode: ParserMode = DEFAULT_PARSER_MODE): string {
  if (text.length <= HEAD_BYTES) return digestOf(sourceOf(text), mode).text();
  const head = digestOf(sourceOf(text.slice(0, HEAD_BYTES)), mode);
  if (head.isFull) return head.text();
  const hasClauseAfterRows = /\b(DUPLICATE\s+KEY|RETURNING)\b/i.test(sourceOf(text.slice(-HEAD_BYTES)));
  const isComplete = text.length <= MAX_INPUT_BYTES;
  const insert = hasClauseAfterRows && isComplete ? undefined : head.textOfInsert();
  return insert ?? digestOf(sourceOf(text.slice(0, MAX_INPUT_BYTES)), mode).text();
}

function digestOf(source: string, mode: ParserMode): Digest {
  const digest = new Digest();
  let tokens = tokenize(source, 0, mode);
  // The body of a stored program has semicolons.
  const isCompound = /^(CREATE|ALTER)$/.test(tokens.symbols[0]!) && tokens.symbols.some(beginsProgram);
  while (addStatement(digest, tokens, mode) && isCompound && tokens.nextStatement < source.length) {
    tokens = tokenize(source, Math.max(tokens.nextStatement, tokens.starts[0]! + 1), mode);
    if (tokens.types[0] !== TOKEN.end) digest.add(';');
  }
  return digest;
}

function beginsProgram(symbol: string): boolean {
  return symbol === 'PROCEDURE' || symbol === 'FUNCTION' || symbol === 'TRIGGER' || symbol === 'EVENT';
}

/** Returns false if the rest of the text is left out, because the digest is full or the rest may be a secret. */
function addStatement(digest: Digest, tokens: TokenList, mode: ParserMode): boolean {
  const hiddenFrom = secretOffset(tokens, mode) ?? Number.POSITIVE_INFINITY;
  const { types, starts } = tokens;
  for (let at = 0; at < types.length && types[at] !== TOKEN.end && !digest.isFull; at++) {
    if (starts[at]! >= hiddenFrom) {
      digest.add(VALUE);
      return false;
    }
    addToken(digest, tokens, at);
  }
  return !digest.isFull && !Number.isFinite(hiddenFrom);
}

function addToken(digest: Digest, tokens: TokenList, at: number): void {
  const type = tokens.types[at]!;
  const symbol = tokens.symbols[at]!;
  if (NUMBER_TYPES.has(type)) digest.addNumber();
  else if (VALUE_TYPES.has(type)) digest.addValue();
  else if (symbol === 'NULL' && digest.expectsValue()) digest.addValue();
  else if (symbol === '@@') for (const character of symbol) digest.add(character);
  else if (type === TOKEN.word) addWord(digest, tokens, at);
  else if (symbol !== '') digest.add(DIGEST_SPELLINGS.get(symbol) ?? symbol);
  else if (type === TOKEN.quotedIdentifier) digest.addName(unquoteName(tokenText(tokens, at)));
  else if (type === TOKEN.userVariable) addVariable(digest, tokenText(tokens, at).slice(1));
  else if (type === TOKEN.hint) addHints(digest, tokenText(tokens, at).slice('/*+'.length, -'*/'.length));
  // An unterminated string or comment is a value too.
  else if (tokenText(tokens, at).length > 1) digest.addValue();
  else digest.add(tokenText(tokens, at));
}

function addWord(digest: Digest, tokens: TokenList, at: number): void {
  const text = tokenText(tokens, at);
  const word = text.toUpperCase();
  if (isKeyword(tokens, at, word)) digest.add(DIGEST_SPELLINGS.get(word) ?? word);
  else if (text.startsWith('_') && isCharacterSetName(text.slice(1)) && tokens.symbols[at - 1] !== '.')
    digest.add('(_charset)');
  else digest.addName(text);
}

function isKeyword({ symbols, source, ends }: TokenList, at: number, word: string): boolean {
  if (symbols[at - 1] === '.' && symbols[at - 3] !== '@@') return false;
  if (source[ends[at]!] === '.' && symbols[at - 1] !== '@@') return false;
  if (symbols[at + 1] === '(' && (KEYWORD_FUNCTIONS.has(word) || word === 'ST_COLLECT')) return true;
  if (FORMER_KEYWORDS.has(word)) return true;
  if (symbols[at] === '') return false;
  return !LATER_KEYWORDS.has(word) || (at < 3 && symbols.slice(0, at).every((each) => STATEMENT_OPENERS.has(each)));
}

function addVariable(digest: Digest, name: string): void {
  digest.add('@');
  if (name.startsWith('`')) digest.addName(unquoteName(name));
  else digest.addValue();
}

function addHints(digest: Digest, hints: string): void {
  if (hints.trim() === '') return;
  digest.add('/*+');
  for (const { 0: token, 1: value, 2: name, index } of hints.matchAll(HINT_TOKEN)) {
    if (digest.isFull) return;
    if (value !== undefined) digest.addValue();
    else if (token === '@' && /[\w`]/.test(hints[index - 1] ?? '')) digest.addBlockSeparator();
    else if (name === undefined || HINT_KEYWORDS.has(name.toUpperCase())) digest.add(token.toUpperCase());
    else digest.addName(name.startsWith('`') ? unquoteName(name) : name);
  }
  digest.add('*/');
}

/** The tokens of a digest. Each new one may be merged with those before it. */
class Digest {
  /** A token did not fit, so all further ones are dropped. */
  isFull = false;
  readonly #tokens: string[] = [];
  /** The bytes that the digest has up to and including each token. */
  readonly #sizes: number[] = [];

  text(tokens: readonly string[] = this.#tokens): string {
    return tokens
      .map((token) => (token.endsWith('@') ? token : `${token} `))
      .join('')
      .trimEnd();
  }

  /** If the statement is an INSERT that was cut among its rows, returns its text as if only rows followed. */
  textOfInsert(): string | undefined {
    const last = this.#tokens.findLastIndex((token) => token.endsWith(MORE_ROWS_SUFFIX));
    const isInsert = this.#tokens[0] === 'INSERT' || this.#tokens[0] === 'REPLACE';
    const isAmongRows = /^VALUES?$/.test(this.#tokens[last - 1] ?? '') && !this.#tokens.includes('DUPLICATE', last);
    return isInsert && isAmongRows ? this.text(this.#tokens.slice(0, last + 1)) : undefined;
  }

  /** Adds a keyword or an operator. */
  add(token: string): void {
    const last = this.#tokens.at(-1);
    if (token === ')' && this.#tokens.at(-2) === '(' && (last === VALUE || last === VALUE_LIST))
      this.#addRow(last === VALUE ? SINGLE_VALUE_ROW : MULTI_VALUE_ROW);
    else this.#replaceLast(0, token);
  }

  addName(name: string): void {
    this.#replaceLast(0, `\`${name}\``, 2 * TOKEN_BYTES + Buffer.byteLength(name));
  }

  /** Adds the `@` between a table and its query block in a hint, which has no space before it. */
  addBlockSeparator(): void {
    const bytes = this.#sizes.at(-1)! - (this.#sizes.at(-2) ?? 0);
    this.#replaceLast(1, `${this.#tokens.at(-1)}@`, bytes + TOKEN_BYTES);
  }

  addNumber(): void {
    const tokens = this.#tokens;
    while (!this.isFull && (tokens.at(-1) === '-' || tokens.at(-1) === '+') && ABSORBS_SIGN.has(tokens.at(-2) ?? ''))
      this.#removeLast(1);
    this.addValue();
  }

  addValue(): void {
    const before = this.#tokens.at(-2);
    if (this.#tokens.at(-1) === ',' && (before === VALUE || before === VALUE_LIST)) this.#replaceLast(2, VALUE_LIST);
    else this.#replaceLast(0, VALUE);
  }

  /** NOT and BINARY are operators only where a value could stand. */
  expectsValue(): boolean {
    return (
      PRECEDES_VALUE.has(this.#tokens.findLast((token) => token !== 'NOT' && token !== 'BINARY') ?? '') ||
      this.#tokens.at(-1) === '*/'
    );
  }

  /** Replaces the opening parenthesis and the values. Rows of the same kind are merged. */
  #addRow(row: string): void {
    const [before, last] = [this.#tokens.at(-4), this.#tokens.at(-3)];
    if (last === ',' && (before === row || before === row + MORE_ROWS_SUFFIX))
      this.#replaceLast(4, row + MORE_ROWS_SUFFIX);
    else if (last === 'IN') this.#replaceLast(3, `IN ${MULTI_VALUE_ROW}`);
    else this.#replaceLast(2, row);
  }

  #replaceLast(count: number, token: string, bytes = TOKEN_BYTES): void {
    if (this.isFull) return;
    this.#removeLast(count);
    const size = (this.#sizes.at(-1) ?? 0) + bytes;
    this.isFull = size > MAX_DIGEST_BYTES;
    if (this.isFull) return;
    this.#tokens.push(token);
    this.#sizes.push(size);
  }

  #removeLast(count: number): void {
    for (let left = count; left > 0; left--) {
      this.#tokens.pop();
      this.#sizes.pop();
    }
  }
}
