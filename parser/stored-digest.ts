/**
 * The normalized statement texts whose hashes are stored: those of plan bindings, and those of the query watches that
 * versions before 0.20.0 added. They resemble digests (`digest.ts`), but they are a storage format and must not change.
 */

import { binaryToText } from '../engine/index.ts';
import { KEYWORD_FUNCTIONS } from './keywords.ts';
import { tokenize } from './lexer.ts';
import { unquoteName } from './quoting.ts';
import { secretOffset } from './secret-detection.ts';
import { sourceOf } from './source.ts';
import type { ParserMode } from './sql-mode.ts';
import { LITERAL_TOKENS, TOKEN, type TokenList } from './tokens.ts';

/** Only this much of a longer statement is read, because the rest is normally the rows of an INSERT. */
const MAX_DIGEST_INPUT_BYTES = 16_384;
const MAX_DIGEST_CHARACTERS = 1_024;

const VALUE_PLACEHOLDER = '?';
const VALUE_LIST_PLACEHOLDER = '?, ...';
const SINGLE_VALUE_ROW = '(?)';
const MULTI_VALUE_ROW = '(...)';
const MORE_ROWS_SUFFIX = ' /* , ... */';

/** Keywords that the server prints by another of their spellings. */
const CANONICAL_KEYWORD_SPELLINGS = new Map(
  [
    'ANY SOME, BIGINT INT8, CHAR CHARACTER, COLUMNS FIELDS, CURRENT_DATE CURDATE, CURRENT_TIME CURTIME',
    'CURRENT_TIMESTAMP NOW, DATABASE SCHEMA, DATABASES SCHEMAS, DAY SQL_TSI_DAY, DEC DECIMAL, DESCRIBE EXPLAIN',
    'DOUBLE FLOAT8, FLOAT FLOAT4, HOUR SQL_TSI_HOUR, INT INTEGER, INT1 TINYINT, INT2 SMALLINT, INT3 MEDIUMINT, INT4 INTEGER',
    'LOCALTIME NOW, LOCALTIMESTAMP NOW, MID SUBSTRING, MINUTE SQL_TSI_MINUTE, MONTH SQL_TSI_MONTH, QUARTER SQL_TSI_QUARTER',
    'REGEXP RLIKE, SECOND SQL_TSI_SECOND, SESSION_USER SYSTEM_USER, STD STDDEV_POP, STDDEV STDDEV_POP, SUBSTR SUBSTRING',
    'SQL_TSI_WEEK WEEK, SQL_TSI_YEAR YEAR, USER SYSTEM_USER, VARCHAR VARCHARACTER, VARIANCE VAR_POP, <> !=',
  ]
    .join(', ')
    .split(', ')
    .map((pair) => pair.split(' ') as [string, string]),
);

const VALUE_TYPES: ReadonlySet<number> = new Set([...LITERAL_TOKENS, TOKEN.parameter]);

/** The keywords after which a minus is a subtraction, as it is after names, values and parentheses. */
const OPERAND_WORDS = new Set(['END', 'NULL', 'TRUE', 'FALSE', 'NOW', 'CURDATE']);

/** Returns the digest text of versions before 0.20.0. It never throws. */
export function formerDigestText(text: Uint8Array | string, mode: ParserMode): string {
  const isLong = text.length > MAX_DIGEST_INPUT_BYTES;
  const source = sourceOf(isLong ? text.slice(0, MAX_DIGEST_INPUT_BYTES) : text);
  const tokens = tokenize(source, 0, mode);
  const pieces = new Digest(tokens).normalizedTokens(secretOffset(tokens, mode));
  if (isLong) pieces.length = 1 + pieces.findLastIndex((piece) => piece.endsWith(MORE_ROWS_SUFFIX));
  const joined = pieces.join(' ').replaceAll('@ ', '@');
  return joined.length > MAX_DIGEST_CHARACTERS ? `${joined.slice(0, MAX_DIGEST_CHARACTERS)}...` : joined;
}

/**
 * Returns the text by which a plan binding matches statements. It is the whole digest in lower case, without optimizer
 * hints, index hints and STRAIGHT_JOIN, and it does not depend on whether names are quoted.
 */
export function planBindingText(text: Uint8Array | string, mode: ParserMode): string {
  const tokens = tokenize(sourceOf(text), 0, mode);
  const plain: TokenList = { ...tokens, types: [], starts: [], ends: [], symbols: [] };
  for (let at = 0; at < tokens.types.length; at++) {
    const last = lastHintToken(tokens, at, plain.symbols.at(-1) ?? '');
    if (last !== undefined) {
      at = last;
      continue;
    }
    const symbol = tokens.types[at] === TOKEN.word ? '' : tokens.symbols[at]!;
    plain.types.push(tokens.types[at]!);
    plain.starts.push(tokens.starts[at]!);
    plain.ends.push(tokens.ends[at]!);
    plain.symbols.push(symbol === 'STRAIGHT_JOIN' ? 'JOIN' : symbol);
  }
  return new Digest(plain).normalizedTokens().join(' ').toLowerCase();
}

/** The keywords after which STRAIGHT_JOIN is an option of SELECT instead of a join. */
const BEFORE_SELECT_OPTION = /^(SELECT|ALL|DISTINCT|DISTINCTROW|HIGH_PRIORITY|SQL_\w+)$/;

/**
 * If a hint starts at token `at`, returns the index of its last token. INNER and CROSS count as hints, so that any inner
 * join matches a STRAIGHT_JOIN. `before` is the symbol of the previous token that is not part of a hint.
 */
function lastHintToken({ types, symbols }: TokenList, at: number, before: string): number | undefined {
  const symbol = symbols[at]!;
  if (types[at] === TOKEN.hint || symbol === 'INNER' || symbol === 'CROSS') return at;
  if (symbol === 'STRAIGHT_JOIN') {
    return BEFORE_SELECT_OPTION.test(before) || BEFORE_SELECT_OPTION.test(symbols[at - 1] ?? '') ? at : undefined;
  }
  const isIndexHint = /^(USE|FORCE|IGNORE)$/.test(symbol) && /^(INDEX|KEY)$/.test(symbols[at + 1] ?? '');
  return isIndexHint ? Math.max(at, symbols.indexOf(')', at)) : undefined;
}

class Digest {
  readonly #tokens: TokenList;
  readonly #outputTokens: string[] = [];
  #parenthesisDepth = 0;
  /** The parenthesis depth of the current GROUP BY or ORDER BY, in which a number is a column position. */
  #groupOrOrderByDepth = -1;

  constructor(tokens: TokenList) {
    this.#tokens = tokens;
  }

  /** One placeholder replaces the text from the offset `hiddenFrom` on. */
  normalizedTokens(hiddenFrom = Number.POSITIVE_INFINITY): string[] {
    const { types, starts } = this.#tokens;
    for (let at = 0; at < types.length && types[at] !== TOKEN.end; at++) {
      if (starts[at]! >= hiddenFrom) return [...this.#outputTokens, VALUE_PLACEHOLDER];
      this.#appendToken(at, types[at]!);
    }
    return this.#outputTokens;
  }

  #textOf(at: number): string {
    return binaryToText(this.#tokens.source.slice(this.#tokens.starts[at], this.#tokens.ends[at]));
  }

  #appendToken(at: number, type: number): void {
    const pieces = this.#outputTokens;
    const symbol = this.#tokens.symbols[at]!;
    // An unterminated string is a value too.
    if (VALUE_TYPES.has(type) || (type === TOKEN.invalid && /^\w*['"]/.test(this.#textOf(at)))) {
      if (type === TOKEN.integer && this.#isOrdinal(at)) pieces.push(this.#textOf(at));
      else this.#appendPlaceholder();
    } else if (type === TOKEN.quotedIdentifier) pieces.push(backtickQuoted(this.#textOf(at)));
    else if (type === TOKEN.userVariable) this.#appendVariable(this.#textOf(at));
    else if (symbol === '(') this.#openParenthesis();
    else if (symbol === ')') this.#closeParenthesis();
    else if (symbol === 'NULL' && pieces.at(-1) !== 'IS' && pieces.at(-1) !== 'NOT') this.#appendPlaceholder();
    else if (symbol !== '') this.#appendKeyword(symbol);
    else pieces.push(type === TOKEN.word ? this.#identifierText(at) : this.#textOf(at));
  }

  #appendKeyword(symbol: string): void {
    this.#outputTokens.push(CANONICAL_KEYWORD_SPELLINGS.get(symbol) ?? symbol);
    if (symbol === 'BY') this.#groupOrOrderByDepth = this.#parenthesisDepth;
    else if (this.#parenthesisDepth === this.#groupOrOrderByDepth && endsOrderList(symbol))
      this.#groupOrOrderByDepth = -1;
  }

  #identifierText(at: number): string {
    const text = this.#textOf(at);
    const upper = text.toUpperCase();
    if (KEYWORD_FUNCTIONS.has(upper) && this.#tokens.symbols[at + 1] === '(')
      return CANONICAL_KEYWORD_SPELLINGS.get(upper) ?? upper;
    const isIntroducer = text.startsWith('_') && this.#tokens.types[at + 1] === TOKEN.string;
    return isIntroducer ? '(_charset)' : `\`${text}\``;
  }

  /** Adds a user variable. `text` includes the @. */
  #appendVariable(text: string): void {
    this.#outputTokens.push('@');
    if (text[1] === '`') this.#outputTokens.push(backtickQuoted(text.slice(1)));
    else this.#appendPlaceholder();
  }

  #isOrdinal(at: number): boolean {
    if (this.#parenthesisDepth !== this.#groupOrOrderByDepth) return false;
    const before = this.#outputTokens.at(-1);
    const { types, symbols } = this.#tokens;
    const next = symbols[at + 1]!;
    const ends = next === ',' || next === ')' || types[at + 1] === TOKEN.end || /^[A-Z]/.test(next);
    return ends && (before === 'BY' || before === ',');
  }

  /** Adds a placeholder for a value. It absorbs a preceding sign and merges with preceding values. */
  #appendPlaceholder(): void {
    const pieces = this.#outputTokens;
    const sign = pieces.at(-1);
    if ((sign === '-' || sign === '+') && !isOperand(pieces.at(-2))) pieces.pop();
    const before = pieces.at(-2);
    if (pieces.at(-1) === ',' && (before === VALUE_PLACEHOLDER || before === VALUE_LIST_PLACEHOLDER)) {
      pieces.pop();
      pieces[pieces.length - 1] = VALUE_LIST_PLACEHOLDER;
    } else pieces.push(VALUE_PLACEHOLDER);
  }

  #openParenthesis(): void {
    this.#outputTokens.push('(');
    this.#parenthesisDepth++;
  }

  /** Handles a closing parenthesis. A row of only values is collapsed, and merged with equal rows before it. */
  #closeParenthesis(): void {
    const pieces = this.#outputTokens;
    if (this.#parenthesisDepth === this.#groupOrOrderByDepth) this.#groupOrOrderByDepth = -1;
    this.#parenthesisDepth--;
    const last = pieces.at(-1);
    if (pieces.at(-2) !== '(' || (last !== VALUE_PLACEHOLDER && last !== VALUE_LIST_PLACEHOLDER)) {
      pieces.push(')');
      return;
    }
    pieces.length -= 2;
    const row = last === VALUE_PLACEHOLDER && pieces.at(-1) !== 'IN' ? SINGLE_VALUE_ROW : MULTI_VALUE_ROW;
    const before = pieces.at(-2);
    if (pieces.at(-1) === ',' && (before === row || before === row + MORE_ROWS_SUFFIX)) {
      pieces.pop();
      pieces[pieces.length - 1] = row + MORE_ROWS_SUFFIX;
    } else pieces.push(row);
  }
}

function endsOrderList(symbol: string): boolean {
  return symbol !== 'ASC' && symbol !== 'DESC' && /^[A-Z]/.test(symbol);
}

function isOperand(piece: string | undefined): boolean {
  return piece !== undefined && (/[`?)/]$|\.\.\.$/.test(piece) || OPERAND_WORDS.has(piece)) && piece !== '/';
}

function backtickQuoted(name: string): string {
  return `\`${unquoteName(name)}\``;
}
