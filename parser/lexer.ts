/**
 * The SQL lexer: converts the text of one statement to a token list, following MySQL's rules. Values are decoded later,
 * on demand (`literal-text.ts`), so a token costs only four array entries. Comments are dropped, versioned comments are
 * expanded, and hints become tokens. The rules come from the manual's chapter on language structure and were checked
 * against a server.
 */

import type { Steps } from '../base/index.ts';
import { sqlErrors } from '../engine/index.ts';
import { EXTENSION_WORDS, NONRESERVED_WORDS, RESERVED_WORDS } from './keywords.ts';
import { endOfQuoted } from './literal-text.ts';
import { LiteralInsertRows } from './plain-rows.ts';
import { codeAt } from './source.ts';
import { DEFAULT_VERSION_ID, type ParserMode } from './sql-mode.ts';
import { tokenMemory } from './token-memory.ts';
import { TOKEN, type TokenList } from './tokens.ts';

const WORD_CHAR = 1;
const DIGIT = 2;
const SPACE = 4;
const HEX_DIGIT = 8;
const CHARACTER_CLASSES = buildCharacterClasses();

function buildCharacterClasses(): Uint8Array {
  const classes = new Uint8Array(256);
  for (let c = 0; c < 256; c++) {
    const char = String.fromCharCode(c);
    if (/[A-Za-z0-9_$]/.test(char) || c >= 0x80) classes[c]! |= WORD_CHAR;
    if (/[0-9]/.test(char)) classes[c]! |= DIGIT;
    if (/[0-9A-Fa-f]/.test(char)) classes[c]! |= HEX_DIGIT;
    if (c === 0x20 || (c >= 0x09 && c <= 0x0d)) classes[c]! |= SPACE;
  }
  return classes;
}

const KEYWORD_SLOTS = 8192;
const keywordTable: string[] = new Array<string>(KEYWORD_SLOTS).fill('');
const keywordTypes = new Uint8Array(KEYWORD_SLOTS);

function addKeywords(words: readonly string[], type: number): void {
  for (const word of words) {
    let hash = 0;
    for (let i = 0; i < word.length; i++) hash = hashChar(hash, word.charCodeAt(i));
    let slot = hash & (KEYWORD_SLOTS - 1);
    while (keywordTable[slot] !== '') slot = (slot + 1) & (KEYWORD_SLOTS - 1);
    keywordTable[slot] = word;
    keywordTypes[slot] = type;
  }
}

/** Hashes ASCII letters case-insensitively. Other characters may collide, which the later comparison resolves. */
function hashChar(hash: number, char: number): number {
  return (Math.imul(hash, 31) + (char & 0xdf)) | 0;
}

addKeywords(RESERVED_WORDS, TOKEN.reserved);
addKeywords(NONRESERVED_WORDS, TOKEN.word);
addKeywords(EXTENSION_WORDS, TOKEN.word);

function equalsUpperCase(source: string, start: number, word: string): boolean {
  for (let i = 0; i < word.length; i++) {
    let char = source.charCodeAt(start + i);
    if (char >= 0x61 && char <= 0x7a) char -= 0x20;
    if (char !== word.charCodeAt(i)) return false;
  }
  return true;
}

/** Statements whose first word may be followed by a hint comment. */
const HINTABLE = new Set(['SELECT', 'INSERT', 'REPLACE', 'UPDATE', 'DELETE', 'WITH']);

/** After one of these keywords, an INSERT can no longer have a VALUES list. */
const KEYWORDS_PRECLUDING_VALUES = new Set(['SELECT', 'SET', 'TABLE', 'WITH', 'ON']);

/** Maps each operator to a string constant, which compares by pointer. A slice of the source would compare by content. */
const LONG_OPERATORS = new Map(
  ['<=>', '->>', '<=', '>=', '<>', '<<', '>>', '||', '&&', ':=', '->'].map((operator) => [operator, operator]),
).set('!=', '<>');
const ONE_CHAR_OPERATORS: readonly string[] = Array.from({ length: 128 }, (_, c) =>
  '()+-*/%^&|~!=<>,.:;{}@[]'.includes(String.fromCharCode(c)) ? String.fromCharCode(c) : '',
);

/**
 * Tokenizes the statement that starts at `from`. Malformed input becomes an `invalid` token, and so does `?` unless
 * `acceptsParameters` is set. Throws error 3170 if the statement would need more than `maxMemoryBytes`.
 */
export function tokenize(
  source: string,
  from: number,
  mode: ParserMode,
  acceptsParameters = true,
  maxMemoryBytes?: number,
): TokenList {
  return new Lexer(newTokens(source, maxMemoryBytes), from, mode, acceptsParameters).run();
}

/**
 * Like `tokenize`, for a statement that is executed directly. The literal rows of an INSERT become one token
 * (`LiteralInsertRows`).
 */
export function tokenizeWithLazyRows(
  source: string,
  from: number,
  mode: ParserMode,
  maxMemoryBytes?: number,
): TokenList {
  return new Lexer(newTokens(source, maxMemoryBytes), from, mode, false).run(true);
}

const BYTES_PER_STEP = 1 << 14;

/** For a long text: like `tokenize` if it `acceptsParameters`, and otherwise like `tokenizeWithLazyRows`. */
export function* tokenizeInSteps(
  source: string,
  from: number,
  mode: ParserMode,
  acceptsParameters: boolean,
  maxMemoryBytes?: number,
): Steps<TokenList> {
  const tokens = newTokens(source, maxMemoryBytes);
  const lexer = new Lexer(tokens, from, mode, acceptsParameters);
  lexer.isBeforeRows = !acceptsParameters;
  while (!lexer.advance(BYTES_PER_STEP)) yield;
  return tokens;
}

/**
 * Continues tokenizing after the semicolon that ends `tokens`, which becomes a token itself. Compound statements need
 * this.
 */
export function tokenizeNextStatement(tokens: TokenList, mode: ParserMode): void {
  const last = tokens.types.length - 1;
  tokens.types[last] = TOKEN.operator;
  tokens.symbols[last] = ';';
  tokens.ends[last] = tokens.nextStatement;
  new Lexer(tokens, tokens.nextStatement, mode, false).run();
}

function newTokens(source: string, maxMemoryBytes = Number.POSITIVE_INFINITY): TokenList {
  return {
    source,
    types: [],
    starts: [],
    ends: [],
    symbols: [],
    removed: [],
    plainRows: undefined,
    memoryBytes: 0,
    maxMemoryBytes,
    statementEnd: source.length,
    nextStatement: source.length,
    isInComment: false,
  };
}

class Lexer {
  /** The literal rows of an INSERT may still follow, and are to become one token. */
  isBeforeRows = false;
  readonly #source: string;
  readonly #mode: ParserMode;
  readonly #acceptsParameters: boolean;
  readonly #tokens: TokenList;
  #position: number;
  #insideVersionComment: boolean;
  /** A TiDB feature comment is open inside a version comment. */
  #insideNestedComment = false;
  /** Set after a dot: the next word is a name, whatever it looks like. */
  #expectsIdentifier = false;

  constructor(tokens: TokenList, from: number, mode: ParserMode, acceptsParameters: boolean) {
    this.#source = tokens.source;
    this.#mode = mode;
    this.#acceptsParameters = acceptsParameters;
    this.#position = from;
    this.#tokens = tokens;
    this.#insideVersionComment = tokens.isInComment;
  }

  run(seeksRows = false): TokenList {
    this.isBeforeRows = seeksRows;
    this.advance(this.#source.length);
    return this.#tokens;
  }

  /** Scans about so many bytes. Returns true at the end of the statement. */
  advance(bytes: number): boolean {
    const pauseAt = this.#position + bytes;
    const source = this.#source;
    const length = source.length;
    this.#tokens.statementEnd = length;
    this.#tokens.nextStatement = length;
    for (;;) {
      this.#skipBlanks();
      const start = this.#position;
      if (start >= length) break;
      if (start > pauseAt) return false;
      const char = codeAt(source, start);
      if (char === 0x3b) {
        this.#tokens.statementEnd = start;
        this.#tokens.nextStatement = start + 1;
        break;
      }
      if (this.#isClientTerminator(start)) break;
      this.#scanToken(start, char);
      if (this.isBeforeRows) this.isBeforeRows = this.#seekInsertValues();
    }
    const end = Math.min(this.#position, length);
    this.#tokens.isInComment = this.#insideVersionComment;
    this.#pushToken(TOKEN.end, end, end, '');
    return true;
  }

  /** Looks for the literal rows of an INSERT. It is called after each token until it returns false. */
  #seekInsertValues(): boolean {
    const { symbols } = this.#tokens;
    if (symbols[0] !== 'INSERT' && symbols[0] !== 'REPLACE') return false;
    const last = symbols[symbols.length - 1]!;
    if (last !== 'VALUES' && last !== 'VALUE') return !KEYWORDS_PRECLUDING_VALUES.has(last);
    const rows = LiteralInsertRows.at(this.#source, this.#position, this.#mode);
    // A table or a column may be called `value`.
    if (rows === undefined) return last === 'VALUE';
    this.#tokens.plainRows = rows;
    this.#pushToken(TOKEN.plainRows, rows.start, rows.end, '');
    return false;
  }

  /** Adds a token and returns its end offset. */
  #pushToken(type: number, start: number, end: number, symbol: string): number {
    const tokens = this.#tokens;
    tokens.memoryBytes += tokenMemory(type, symbol);
    if (tokens.memoryBytes > tokens.maxMemoryBytes)
      throw sqlErrors.capacityExceeded(
        tokens.maxMemoryBytes,
        'parser_max_mem_size',
        'Parser bailed out for this query.',
      );
    tokens.types.push(type);
    tokens.starts.push(start);
    tokens.ends.push(end);
    tokens.symbols.push(symbol);
    this.#position = end;
    return end;
  }

  /** Accepts the client terminators `\G` and `\g` at the very end of the text. */
  #isClientTerminator(start: number): boolean {
    const source = this.#source;
    if (codeAt(source, start) !== 0x5c) return false;
    if ((codeAt(source, start + 1) | 0x20) !== 0x67 || source.slice(start + 2).trim() !== '') return false;
    this.#tokens.statementEnd = start;
    return true;
  }

  #scanToken(start: number, char: number): number {
    const charClass = CHARACTER_CLASSES[char]!;
    if (charClass & WORD_CHAR) {
      if (this.#expectsIdentifier) return this.#scanIdentifier(start);
      return charClass & DIGIT ? this.#scanNumber(start) : this.#scanWord(start, char);
    }
    this.#expectsIdentifier = false;
    switch (char) {
      case 0x27:
        return this.#scanQuotedToken(start, start, TOKEN.string, !this.#mode.noBackslashEscapes);
      case 0x22:
        if (this.#mode.ansiQuotes) return this.#scanQuotedToken(start, start, TOKEN.quotedIdentifier, false);
        return this.#scanQuotedToken(start, start, TOKEN.string, !this.#mode.noBackslashEscapes);
      case 0x60:
        return this.#scanQuotedToken(start, start, TOKEN.quotedIdentifier, false);
      case 0x3f:
        return this.#scanParameterMarker(start);
      case 0x2e:
        return this.#scanDot(start);
      case 0x40:
        return this.#scanAtSign(start);
      default:
        return this.#scanOperator(start, char);
    }
  }

  /* ------------------------------------------------------------------ blanks and comments */

  #skipBlanks(): void {
    const source = this.#source;
    for (;;) {
      const start = this.#position;
      const char = codeAt(source, start);
      if (CHARACTER_CLASSES[char]! & SPACE) {
        this.#position = start + 1;
        this.#expectsIdentifier = false;
      } else if (char === 0x23) this.#skipLine();
      else if (char === 0x2d && codeAt(source, start + 1) === 0x2d && this.#isBlankOrEnd(start + 2)) this.#skipLine();
      else if (char === 0x2f && codeAt(source, start + 1) === 0x2a) {
        if (!this.#scanComment(start)) return;
      } else if (char === 0x2a && this.#insideVersionComment && codeAt(source, start + 1) === 0x2f) {
        this.#insideVersionComment = this.#insideNestedComment;
        this.#insideNestedComment = false;
        this.#recordRemovedRange(start, start + 2);
      } else return;
    }
  }

  #isBlankOrEnd(at: number): boolean {
    return at >= this.#source.length || codeAt(this.#source, at) <= 0x20;
  }

  #skipLine(): void {
    const end = this.#source.indexOf('\n', this.#position);
    this.#position = end < 0 ? this.#source.length : end + 1;
  }

  #recordRemovedRange(start: number, end: number): void {
    this.#tokens.removed.push(start, end);
    this.#position = end;
  }

  /**
   * Consumes the comment at `start`. Returns false if it is unterminated, which `#scanOperator` turns into an invalid
   * token.
   */
  #scanComment(start: number): boolean {
    const source = this.#source;
    const third = codeAt(source, start + 2);
    if (third === 0x21) return this.#scanVersionComment(start);
    if (third === 0x54 && codeAt(source, start + 3) === 0x21) return this.#scanTidbComment(start);
    const end = source.indexOf('*/', start + 2);
    if (end < 0) return false;
    const isHint = third === 0x2b && HINTABLE.has(this.#tokens.symbols.at(-1) ?? '');
    if (isHint) this.#pushToken(TOKEN.hint, start, end + 2, '');
    this.#position = end + 2;
    return true;
  }

  /** Handles a versioned comment. The version has five digits, or six if white space follows. */
  #scanVersionComment(start: number): boolean {
    let at = start + 3;
    while (at < start + 9 && CHARACTER_CLASSES[codeAt(this.#source, at)]! & DIGIT) at++;
    if (at === start + 9 && !(CHARACTER_CLASSES[codeAt(this.#source, at)]! & SPACE)) at--;
    const version = this.#source.slice(start + 3, at);
    const hasVersion = version.length >= 5;
    if (hasVersion && Number(version) > (this.#mode.versionId ?? DEFAULT_VERSION_ID))
      return this.#skipNestedComment(start);
    this.#insideVersionComment = true;
    this.#recordRemovedRange(start, hasVersion ? at : start + 3);
    return true;
  }

  /** Skips a versioned comment for a newer server, which may contain ordinary comments. */
  #skipNestedComment(start: number): boolean {
    const source = this.#source;
    let at = start + 2;
    let depth = 1;
    while (depth > 0) {
      const close = source.indexOf('*/', at);
      if (close < 0) return false;
      const open = source.indexOf('/*', at);
      if (open >= 0 && open < close) {
        depth++;
        at = open + 2;
      } else {
        depth--;
        at = close + 2;
      }
    }
    this.#recordRemovedRange(start, at);
    return true;
  }

  /** Handles a TiDB feature comment, which starts with slash, star, `T!` and an optional [feature,…]. */
  #scanTidbComment(start: number): boolean {
    let at = start + 4;
    if (codeAt(this.#source, at) === 0x5b) {
      const close = this.#source.indexOf(']', at);
      if (close < 0) return false;
      at = close + 1;
    }
    this.#insideNestedComment = this.#insideVersionComment;
    this.#insideVersionComment = true;
    this.#recordRemovedRange(start, at);
    return true;
  }

  /* ------------------------------------------------------------------ words and numbers */

  #scanWord(start: number, first: number): number {
    const source = this.#source;
    if (codeAt(source, start + 1) === 0x27) {
      const lower = first | 0x20;
      if (lower === 0x78) return this.#scanQuotedDigits(start, HEX_DIGIT, TOKEN.hex);
      if (lower === 0x62) return this.#scanQuotedDigits(start, DIGIT, TOKEN.bit);
      if (lower === 0x6e) {
        return this.#scanQuotedToken(start, start + 1, TOKEN.nationalString, !this.#mode.noBackslashEscapes);
      }
    }
    let end = start;
    let hash = 0;
    let char = first;
    do {
      hash = hashChar(hash, char);
      char = codeAt(source, ++end);
    } while (CHARACTER_CLASSES[char]! & WORD_CHAR);
    const length = end - start;
    for (let slot = hash & (KEYWORD_SLOTS - 1); keywordTable[slot] !== ''; slot = (slot + 1) & (KEYWORD_SLOTS - 1)) {
      const word = keywordTable[slot]!;
      if (word.length === length && equalsUpperCase(source, start, word)) {
        return this.#pushToken(keywordTypes[slot]!, start, end, word);
      }
    }
    return this.#pushToken(TOKEN.word, start, end, '');
  }

  /** Reads a word directly after a dot, which is never a keyword or a number. */
  #scanIdentifier(start: number): number {
    this.#expectsIdentifier = false;
    return this.#pushToken(TOKEN.word, start, this.#skipCharacterClass(start, WORD_CHAR), '');
  }

  #skipCharacterClass(start: number, charClass: number): number {
    let end = start;
    while (CHARACTER_CLASSES[codeAt(this.#source, end)]! & charClass) end++;
    return end;
  }

  #scanNumber(start: number): number {
    const source = this.#source;
    const digitsEnd = this.#skipCharacterClass(start, DIGIT);
    const next = codeAt(source, digitsEnd);
    if (next === 0x2e) return this.#scanFraction(start, digitsEnd + 1);
    if (!(CHARACTER_CLASSES[next]! & WORD_CHAR)) return this.#pushToken(TOKEN.integer, start, digitsEnd, '');
    const exponentEnd = this.#exponentEnd(digitsEnd);
    if (exponentEnd > 0) return this.#pushToken(TOKEN.float, start, exponentEnd, '');
    const wordEnd = this.#skipCharacterClass(start, WORD_CHAR);
    if (digitsEnd === start + 1 && codeAt(source, start) === 0x30 && wordEnd > start + 2) {
      if (next === 0x78 && this.#skipCharacterClass(start + 2, HEX_DIGIT) === wordEnd) {
        return this.#pushToken(TOKEN.hex, start, wordEnd, '');
      }
      if (next === 0x62 && /^[01]+$/.test(source.slice(start + 2, wordEnd))) {
        return this.#pushToken(TOKEN.bit, start, wordEnd, '');
      }
    }
    return this.#pushToken(TOKEN.word, start, wordEnd, '');
  }

  /** `fractionStart` is the offset after the decimal point. */
  #scanFraction(start: number, fractionStart: number): number {
    const end = this.#skipCharacterClass(fractionStart, DIGIT);
    const exponentEnd = this.#exponentEnd(end);
    if (exponentEnd > 0) return this.#pushToken(TOKEN.float, start, exponentEnd, '');
    if ((codeAt(this.#source, end) | 0x20) === 0x65) return this.#pushToken(TOKEN.invalid, start, end, '');
    return this.#pushToken(TOKEN.decimal, start, end, '');
  }

  /** Returns the end of the exponent that starts at `at`, or 0 if there is none. */
  #exponentEnd(at: number): number {
    const source = this.#source;
    if ((codeAt(source, at) | 0x20) !== 0x65) return 0;
    let digits = at + 1;
    const sign = codeAt(source, digits);
    if (sign === 0x2b || sign === 0x2d) digits++;
    const end = this.#skipCharacterClass(digits, DIGIT);
    return end > digits ? end : 0;
  }

  #scanDot(start: number): number {
    const next = CHARACTER_CLASSES[codeAt(this.#source, start + 1)]!;
    const last = this.#tokens.ends.at(-1);
    const afterName = last === start && isName(this.#tokens.types.at(-1)!);
    if (next & DIGIT && !afterName) return this.#scanFraction(start, start + 1);
    this.#expectsIdentifier = (next & WORD_CHAR) !== 0;
    return this.#pushToken(TOKEN.operator, start, start + 1, '.');
  }

  /* ------------------------------------------------------------------ quotes, variables, operators */

  /**
   * Reads a quoted token that starts at `start` and has its opening quote at `open`. A doubled quote is an escaped
   * quote.
   */
  #scanQuotedToken(start: number, open: number, type: number, escapes: boolean): number {
    const end = endOfQuoted(this.#source, open, escapes);
    return this.#pushToken(end === undefined ? TOKEN.invalid : type, start, end ?? this.#source.length, '');
  }

  /** Reads x'…' or b'…'. An odd number of hex digits or any other character makes the token invalid. */
  #scanQuotedDigits(start: number, digitClass: number, type: number): number {
    const end = this.#skipCharacterClass(start + 2, digitClass);
    const closed = codeAt(this.#source, end) === 0x27;
    const length = end - start - 2;
    const valid = type === TOKEN.hex ? length % 2 === 0 : !/[2-9]/.test(this.#source.slice(start + 2, end));
    if (!closed || !valid) return this.#pushToken(TOKEN.invalid, start, end, '');
    return this.#pushToken(type, start, end + 1, '');
  }

  /** Reads `@@`, which must be followed directly by a name. */
  #scanSystemVariable(start: number): number {
    const end = this.#pushToken(TOKEN.operator, start, start + 2, '@@');
    const next = codeAt(this.#source, end);
    return CHARACTER_CLASSES[next]! & WORD_CHAR || next === 0x60 ? end : this.#pushToken(TOKEN.invalid, end, end, '');
  }

  /** Reads a `?` placeholder. It is invalid if a name follows directly. */
  #scanParameterMarker(start: number): number {
    const touchesName = (CHARACTER_CLASSES[codeAt(this.#source, start + 1)]! & WORD_CHAR) !== 0;
    const type = this.#acceptsParameters && !touchesName ? TOKEN.parameter : TOKEN.invalid;
    return this.#pushToken(type, start, start + 1, '');
  }

  /** Reads a user variable. A lone `@` is the variable with an empty name. */
  #scanAtSign(start: number): number {
    const source = this.#source;
    const next = codeAt(source, start + 1);
    if (next === 0x40) return this.#scanSystemVariable(start);
    if (next === 0x27 || next === 0x22 || next === 0x60) {
      const escapes = next !== 0x60 && !this.#mode.noBackslashEscapes && !(next === 0x22 && this.#mode.ansiQuotes);
      return this.#scanQuotedToken(start, start + 1, TOKEN.userVariable, escapes);
    }
    let end = start + 1;
    while (CHARACTER_CLASSES[codeAt(source, end)]! & WORD_CHAR || codeAt(source, end) === 0x2e) end++;
    return this.#pushToken(TOKEN.userVariable, start, end, '');
  }

  #scanOperator(start: number, char: number): number {
    const source = this.#source;
    const next = codeAt(source, start + 1);
    if (char === 0x2f && next === 0x2a) return this.#pushToken(TOKEN.invalid, start, source.length, '');
    if (next === 0x3d || next === 0x3e || next === 0x3c || next === 0x7c || next === 0x26) {
      const three = source.slice(start, start + 3);
      const operator = LONG_OPERATORS.get(three) ?? LONG_OPERATORS.get(three.slice(0, 2));
      if (operator !== undefined) return this.#pushToken(TOKEN.operator, start, start + operator.length, operator);
    }
    const symbol = ONE_CHAR_OPERATORS[char] ?? '';
    return this.#pushToken(symbol === '' ? TOKEN.invalid : TOKEN.operator, start, start + 1, symbol);
  }
}

function isName(type: number): boolean {
  return type === TOKEN.word || type === TOKEN.reserved || type === TOKEN.quotedIdentifier;
}
