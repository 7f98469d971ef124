/**
 * Computes the plan cache key of a statement in one pass over its bytes, without parsing it. The result has three
 * parts:
 * - the *skeleton*: the text without comments other than hints, with each literal replaced by a marker byte;
 * - the hash of the skeleton;
 * - the replaced literals, in numbered *slots*.
 *
 * This runs before every statement, so it allocates nothing except decoded values. Unrecognized syntax makes the
 * statement uncacheable.
 *
 * The literals of ORDER BY, GROUP BY, WINDOW and RETURNING stay in the skeleton, because they are column positions or
 * must match other expressions. NULL, TRUE and FALSE get a slot only where a value may be assigned.
 *
 * An IN list of literals of one kind is *padded* to a power of two with slots that repeat its last value and have no text,
 * so that lists of similar lengths have one skeleton.
 *
 * If `parse` creates a literal node at the offset of a slot, the node has the slot's number. A plan holds only for the
 * same text in each slot that the planner has not turned into a parameter.
 */

import { binaryToText } from '../engine/index.ts';
import { integerValue, unquoteString } from './literal-text.ts';
import { isWellFormed } from './source.ts';
import type { ParserMode } from './sql-mode.ts';

/** Longer statements are not cached, because bulk loads would evict everything else. */
const MAX_STATEMENT_BYTES = 65_536;
const MAX_EXTRACTED_LITERALS = 2_048;
const MAX_PARENTHESIS_DEPTH = 64;

export const LITERAL_KIND = {
  integer: 1,
  bigInteger: 2,
  decimal: 3,
  float: 4,
  string: 5,
  null: 6,
  boolean: 7,
} as const;

/** Replaces a literal in the skeleton. A statement with this byte outside of quotes is not cacheable. */
const LITERAL_MARKER = 1;

/** How the literals at one depth of parentheses are treated. */
const REGION = {
  values: 0,
  /** Literals get slots, but the text between them stays as it is, because it may name a result column. */
  selectList: 1,
  /** Literals stay in the skeleton. */
  shape: 2,
} as const;

const WORD_CHAR_CLASS = 1;
const DIGIT_CHAR_CLASS = 2;
const SPACE_CHAR_CLASS = 4;
const CHARACTER_CLASSES = buildCharacterClasses();

function buildCharacterClasses(): Uint8Array {
  const classes = new Uint8Array(256);
  for (let c = 0; c < 256; c++) {
    if (/[A-Za-z0-9_$]/.test(String.fromCharCode(c)) || c >= 0x80) classes[c]! |= WORD_CHAR_CLASS;
    if (c >= 0x30 && c <= 0x39) classes[c]! |= DIGIT_CHAR_CLASS;
    if (c === 0x20 || (c >= 0x09 && c <= 0x0d)) classes[c]! |= SPACE_CHAR_CLASS;
  }
  return classes;
}

/** The effect of a keyword on the literals that follow it. */
const KEYWORD_EFFECT = {
  none: 0,
  /** A region of `REGION.shape` begins. */
  shape: 1,
  /** The region of a select list or of `shape` ends. */
  values: 2,
  /** A string that follows stays in the skeleton. */
  keepNext: 3,
  select: 4,
  /** Statements that must not be cached by their skeleton. */
  refuse: 5,
  in: 6,
  null: 7,
  boolean: 8,
  as: 9,
  of: 10,
} as const;

const KEYWORDS_BY_EFFECT: readonly (readonly [number, string])[] = [
  [KEYWORD_EFFECT.shape, 'ORDER GROUP WINDOW RETURNING'],
  [KEYWORD_EFFECT.values, 'FROM WHERE LIMIT HAVING ON SET'],
  [KEYWORD_EFFECT.keepNext, 'DATE TIME TIMESTAMP ESCAPE'],
  [KEYWORD_EFFECT.select, 'SELECT'],
  [KEYWORD_EFFECT.refuse, 'OUTFILE DUMPFILE PROCEDURE'],
  [KEYWORD_EFFECT.in, 'IN'],
  [KEYWORD_EFFECT.null, 'NULL'],
  [KEYWORD_EFFECT.boolean, 'TRUE FALSE'],
  [KEYWORD_EFFECT.as, 'AS'],
  [KEYWORD_EFFECT.of, 'OF'],
];

/** The kind of the previous token. */
const PREVIOUS_TOKEN_KIND = {
  anything: 0,
  /** A parenthesis, a comma or an equals sign, after which a value may be assigned. */
  beforeValue: 1,
  string: 2,
  /** An operator or keyword whose literal stays in the skeleton. */
  keeper: 3,
  in: 4,
  as: 5,
} as const;

const KEYWORD_TABLE_SIZE = 512;
const keywordHashTable: string[] = new Array<string>(KEYWORD_TABLE_SIZE).fill('');
const keywordEffects = new Uint8Array(KEYWORD_TABLE_SIZE);
for (const [action, words] of KEYWORDS_BY_EFFECT) {
  for (const word of words.split(' ')) {
    let hash = 0;
    for (let i = 0; i < word.length; i++) hash = (Math.imul(hash, 31) + word.charCodeAt(i)) | 0;
    let slot = hash & (KEYWORD_TABLE_SIZE - 1);
    while (keywordHashTable[slot] !== '') slot = (slot + 1) & (KEYWORD_TABLE_SIZE - 1);
    keywordHashTable[slot] = word;
    keywordEffects[slot] = action;
  }
}

const CACHEABLE_STATEMENT_KEYWORDS = new Set(['SELECT', 'INSERT', 'UPDATE', 'DELETE', 'REPLACE', 'WITH']);

/** The literals of one statement, which are decoded on demand. They are valid until the normaliser's next run. */
export interface ExtractedLiterals {
  readonly count: number;
  /** Byte offset of each literal. */
  readonly starts: Uint32Array;
  readonly ends: Uint32Array;
  /** `LITERAL_KIND` kinds. */
  readonly kinds: Uint8Array;
  /**
   * Returns the value of a slot that is not padding: a number or bigint for an integer, the text of a decimal, a number
   * for a float, or a string. Returns undefined for invalid UTF-8 or an overflowing float, and the statement then
   * bypasses the cache.
   */
  value(slot: number): number | bigint | string | null | undefined;
  /** Returns the literal as it was written, with one character for each byte. It is empty for padding. */
  text(slot: number): string;
  hasText(slot: number, text: string): boolean;
}

/** A statement's cache key. Valid until the normaliser's next run. */
export interface NormalizedStatement {
  /** 53 bits of the skeleton's hash, for a Map; equal hashes do not prove equal skeletons. */
  readonly hash: number;
  readonly literals: ExtractedLiterals;
  /** The byte offsets of the terminating semicolon (or the end of the text) and of the next statement. */
  readonly end: number;
  readonly next: number;
  /** Returns whether `skeleton` equals this statement's skeleton. */
  matches(skeleton: Uint8Array): boolean;
  /** Returns a copy of the skeleton that the caller may keep. */
  copyNormalizedBytes(): Uint8Array;
}

/** A reusable normaliser, one per session. It is not re-entrant, because its results point into it. */
export class Normalizer implements NormalizedStatement, ExtractedLiterals {
  hash = 0;
  end = 0;
  next = 0;
  count = 0;
  readonly starts = new Uint32Array(MAX_EXTRACTED_LITERALS);
  readonly ends = new Uint32Array(MAX_EXTRACTED_LITERALS);
  readonly kinds = new Uint8Array(MAX_EXTRACTED_LITERALS);
  readonly #normalizedBytes = new Uint8Array(MAX_STATEMENT_BYTES);
  readonly #outerRegionByDepth = new Uint8Array(MAX_PARENTHESIS_DEPTH);
  readonly #regionByDepth = new Uint8Array(MAX_PARENTHESIS_DEPTH);
  #normalizedLength = 0;
  #parenthesisDepth = 0;
  /** The kind of the previous token, from `PREVIOUS_TOKEN_KIND`. */
  #previousToken = 0;
  /** The second result of `#scanToken`. */
  #scannedLiteralKind = 0;
  /** The end offset of the token that `#scanNumber` or `#scanWord` read. */
  #tokenEnd = 0;
  #bytes: Uint8Array = EMPTY;
  #mode: ParserMode | undefined;

  get literals(): ExtractedLiterals {
    return this;
  }

  /**
   * Returns undefined if the statement is not cacheable. `bytes` (UTF-8) must not change while the result is in use.
   */
  normalize(bytes: Uint8Array, mode: ParserMode, from = 0): NormalizedStatement | undefined {
    if (bytes.length - from > MAX_STATEMENT_BYTES) return undefined;
    this.#bytes = bytes;
    this.#mode = mode;
    this.#normalizedLength = 0;
    this.count = 0;
    return this.#startsWithKnownVerb(from) && this.#scan(from) ? this : undefined;
  }

  matches(skeleton: Uint8Array): boolean {
    const length = this.#normalizedLength;
    if (skeleton.length !== length) return false;
    const own = this.#normalizedBytes;
    for (let i = 0; i < length; i++) if (own[i] !== skeleton[i]) return false;
    return true;
  }

  copyNormalizedBytes(): Uint8Array {
    return this.#normalizedBytes.slice(0, this.#normalizedLength);
  }

  text(slot: number): string {
    return latin1(this.#bytes, this.starts[slot]!, this.ends[slot]!);
  }

  hasText(slot: number, text: string): boolean {
    const start = this.starts[slot]!;
    if (this.ends[slot]! - start !== text.length) return false;
    for (let i = 0; i < text.length; i++) if (this.#bytes[start + i] !== text.charCodeAt(i)) return false;
    return true;
  }

  value(slot: number): number | bigint | string | null | undefined {
    const kind = this.kinds[slot];
    if (kind === LITERAL_KIND.null) return null;
    if (kind === LITERAL_KIND.boolean) return this.ends[slot]! - this.starts[slot]! === 'TRUE'.length ? 1 : 0;
    const text = this.text(slot);
    if (kind === LITERAL_KIND.integer || kind === LITERAL_KIND.bigInteger) return integerValue(text);
    if (kind === LITERAL_KIND.decimal) return text;
    if (kind === LITERAL_KIND.float) return Number.isFinite(Number(text)) ? Number(text) : undefined;
    const raw = unquoteString(text, 0, text.length, this.#mode!);
    const decoded = binaryToText(raw);
    return isWellFormed(raw, decoded) ? decoded : undefined;
  }

  /** Returns whether the text may be a query or DML, which are the only statements that are normalised. */
  #startsWithKnownVerb(from: number): boolean {
    const bytes = this.#bytes;
    let at = from;
    while (at < bytes.length) {
      const byte = bytes[at]!;
      const next = CHARACTER_CLASSES[byte]! & SPACE_CHAR_CLASS || byte === 0x28 ? at + 1 : this.#commentEnd(at, byte);
      if (next <= 0) break;
      at = next;
    }
    let end = at;
    while (end < bytes.length && CHARACTER_CLASSES[bytes[end]!]! & WORD_CHAR_CLASS) end++;
    return end - at < 8 && CACHEABLE_STATEMENT_KEYWORDS.has(latin1(bytes, at, end).toUpperCase());
  }

  /** Walks the text token by token, copying each to the skeleton or taking it as a literal. */
  #scan(from: number): boolean {
    const bytes = this.#bytes;
    const { length } = bytes;
    const skeleton = this.#normalizedBytes;
    let at = from;
    let out = 0;
    this.#parenthesisDepth = 0;
    this.#regionByDepth[0] = REGION.values;
    this.#outerRegionByDepth[0] = REGION.values;
    this.#previousToken = PREVIOUS_TOKEN_KIND.anything;
    this.end = length;
    this.next = length;
    while (at < length) {
      const byte = bytes[at]!;
      const firstSlot = this.count;
      const listEnd = byte === 0x28 && this.#previousToken === PREVIOUS_TOKEN_KIND.in ? this.#scanList(at) : 0;
      if (listEnd > 0) {
        skeleton[out++] = 0x28;
        for (let slot = firstSlot; slot < this.count; slot++) skeleton[out++] = LITERAL_MARKER;
        skeleton[out++] = 0x29;
        at = listEnd;
        continue;
      }
      this.#scannedLiteralKind = 0;
      const end = this.#scanToken(at, byte);
      if (end < 0) return false;
      if (end === at) {
        this.end = at;
        this.next = this.#afterSpaces(at + 1);
        break;
      }
      const kind = this.#scannedLiteralKind;
      if (kind > 0) {
        if (!this.#recordLiteral(kind, at, end)) return false;
        skeleton[out++] = LITERAL_MARKER;
      } else if (kind === 0) for (let i = at; i < end; i++) skeleton[out++] = bytes[i]!;
      at = end;
    }
    this.#normalizedLength = out;
    this.hash = hashOf(skeleton, out);
    return this.#parenthesisDepth === 0;
  }

  /**
   * Reads a list of two or more literals of one kind, from the parenthesis at `at`, and pads it. Returns its end, or 0 for
   * any other list.
   */
  #scanList(at: number): number {
    if (this.#regionByDepth[this.#parenthesisDepth] !== REGION.values) return 0;
    const bytes = this.#bytes;
    const first = this.count;
    let next = at;
    do {
      const start = this.#afterSpaces(next + 1);
      const isString = bytes[start] === 0x27;
      if (isString) this.#tokenEnd = this.#quotedTokenEnd(start, 0x27);
      const isNumber = CHARACTER_CLASSES[bytes[start]!]! & DIGIT_CHAR_CLASS;
      const kind = isString ? LITERAL_KIND.string : isNumber ? this.#scanNumber(start) : 0;
      const isLikeFirst = kind > 0 && this.#tokenEnd > 0 && (this.count === first || kind === this.kinds[first]);
      next = isLikeFirst && this.#recordLiteral(kind, start, this.#tokenEnd) ? this.#afterSpaces(this.#tokenEnd) : at;
    } while (bytes[next] === 0x2c);
    const length = this.count - first;
    const padded = first + 2 ** (32 - Math.clz32(length - 1));
    if (bytes[next] !== 0x29 || length < 2 || padded > MAX_EXTRACTED_LITERALS) {
      this.count = first;
      return 0;
    }
    while (this.count < padded) this.#recordLiteral(this.kinds[first]!, next, next);
    this.#previousToken = PREVIOUS_TOKEN_KIND.anything;
    return next + 1;
  }

  #afterSpaces(at: number): number {
    const bytes = this.#bytes;
    let end = at;
    while (end < bytes.length && CHARACTER_CLASSES[bytes[end]!]! & SPACE_CHAR_CLASS) end++;
    return end;
  }

  /**
   * Returns the end of the token at `at`, or `at` itself for the terminating semicolon, or −1 if the statement is not
   * cacheable. Sets `#scannedLiteralKind` to a literal's kind, to 0 to copy the token, or to −1 to drop it.
   */
  #scanToken(at: number, byte: number): number {
    const bytes = this.#bytes;
    const byteClass = CHARACTER_CLASSES[byte]!;
    if (byteClass & SPACE_CHAR_CLASS) return this.#afterSpaces(at + 1);
    if (byteClass & DIGIT_CHAR_CLASS || (byte === 0x2e && CHARACTER_CLASSES[bytes[at + 1]!]! & DIGIT_CHAR_CLASS)) {
      this.#scannedLiteralKind = this.#scanNumber(at);
      return this.#finishLiteral(PREVIOUS_TOKEN_KIND.anything);
    }
    if (byteClass & WORD_CHAR_CLASS) return this.#scanIdentifier(at, byte);
    switch (byte) {
      case 0x27:
      case 0x22:
        return this.#scanStringLiteral(at, byte);
      case 0x60:
        this.#previousToken = PREVIOUS_TOKEN_KIND.anything;
        return this.#quotedTokenEnd(at, byte);
      case 0x28:
        return this.#openParenthesis(at);
      case 0x29:
        this.#previousToken = PREVIOUS_TOKEN_KIND.anything;
        return --this.#parenthesisDepth < 0 ? -1 : at + 1;
      case 0x2e:
        return this.#scanDot(at);
      case 0x3b:
        return at;
      default:
        return this.#scanOperator(at, byte);
    }
  }

  /** Finishes a literal token, which either gets a slot or is copied to the skeleton. */
  #finishLiteral(before: number): number {
    const isKept = this.#regionByDepth[this.#parenthesisDepth] === REGION.shape;
    if (isKept || this.#previousToken === PREVIOUS_TOKEN_KIND.keeper) this.#scannedLiteralKind = 0;
    this.#previousToken = before;
    return this.#tokenEnd;
  }

  #scanIdentifier(at: number, byte: number): number {
    const action = this.#scanWord(at);
    const end = this.#tokenEnd;
    if (this.#bytes[end] === 0x27 && isLiteralPrefix(byte, end - at)) return -1;
    if (byte === 0x5f && this.#stringFollows(end)) return -1;
    const depth = this.#parenthesisDepth;
    const previous = this.#previousToken;
    this.#previousToken = PREVIOUS_TOKEN_KIND.anything;
    switch (action) {
      case KEYWORD_EFFECT.shape:
        this.#regionByDepth[depth] = REGION.shape;
        return end;
      case KEYWORD_EFFECT.select:
        this.#regionByDepth[depth] = Math.max(REGION.selectList, this.#outerRegionByDepth[depth]!);
        return end;
      case KEYWORD_EFFECT.values:
        this.#regionByDepth[depth] = this.#outerRegionByDepth[depth]!;
        return end;
      case KEYWORD_EFFECT.keepNext:
        if (this.#stringFollows(end)) this.#previousToken = PREVIOUS_TOKEN_KIND.keeper;
        return end;
      case KEYWORD_EFFECT.in:
        this.#previousToken = PREVIOUS_TOKEN_KIND.in;
        return end;
      case KEYWORD_EFFECT.as:
        this.#previousToken = PREVIOUS_TOKEN_KIND.as;
        return end;
      case KEYWORD_EFFECT.of:
        // A cached plan reads current data.
        return previous === PREVIOUS_TOKEN_KIND.as ? -1 : end;
      case KEYWORD_EFFECT.null:
      case KEYWORD_EFFECT.boolean:
        if (previous === PREVIOUS_TOKEN_KIND.beforeValue && this.#regionByDepth[depth] === REGION.values)
          this.#scannedLiteralKind = action === KEYWORD_EFFECT.null ? LITERAL_KIND.null : LITERAL_KIND.boolean;
        return end;
      default:
        return action === KEYWORD_EFFECT.refuse ? -1 : end;
    }
  }

  /** Reads '…' or "…". Adjacent strings form one literal, which makes the statement uncacheable. */
  #scanStringLiteral(at: number, quote: number): number {
    const end = this.#quotedTokenEnd(at, quote);
    if (quote === 0x22 && this.#mode!.ansiQuotes) {
      this.#previousToken = PREVIOUS_TOKEN_KIND.anything;
      return end;
    }
    if (end < 0 || this.#previousToken === PREVIOUS_TOKEN_KIND.string) return -1;
    this.#scannedLiteralKind = LITERAL_KIND.string;
    this.#tokenEnd = end;
    return this.#finishLiteral(PREVIOUS_TOKEN_KIND.string);
  }

  #openParenthesis(at: number): number {
    const outer = this.#regionByDepth[this.#parenthesisDepth]!;
    if (++this.#parenthesisDepth >= MAX_PARENTHESIS_DEPTH) return -1;
    this.#regionByDepth[this.#parenthesisDepth] = outer;
    this.#outerRegionByDepth[this.#parenthesisDepth] = outer;
    this.#previousToken = PREVIOUS_TOKEN_KIND.beforeValue;
    return at + 1;
  }

  #scanDot(at: number): number {
    const bytes = this.#bytes;
    let end = at + 1;
    while (CHARACTER_CLASSES[bytes[end]!]! & WORD_CHAR_CLASS) end++;
    this.#previousToken = PREVIOUS_TOKEN_KIND.anything;
    return end;
  }

  #scanOperator(at: number, byte: number): number {
    const bytes = this.#bytes;
    const next = bytes[at + 1];
    if (byte === 0x2d && next === 0x3e) {
      this.#previousToken = PREVIOUS_TOKEN_KIND.keeper;
      return bytes[at + 2] === 0x3e ? at + 3 : at + 2;
    }
    const comment = this.#commentEnd(at, byte);
    if (comment !== 0) {
      const isHint = byte === 0x2f && bytes[at + 2] === 0x2b;
      this.#scannedLiteralKind = isHint ? 0 : -1;
      return comment;
    }
    if (byte === LITERAL_MARKER || (byte === 0x40 && (next === 0x27 || next === 0x22))) return -1;
    const mayPrecedeValue = byte === 0x2c || byte === 0x3d;
    this.#previousToken = mayPrecedeValue ? PREVIOUS_TOKEN_KIND.beforeValue : PREVIOUS_TOKEN_KIND.anything;
    return at + 1;
  }

  #recordLiteral(kind: number, start: number, end: number): boolean {
    const slot = this.count;
    if (slot >= MAX_EXTRACTED_LITERALS) return false;
    this.kinds[slot] = kind;
    this.starts[slot] = start;
    this.ends[slot] = end;
    this.count = slot + 1;
    return true;
  }

  /** Returns the kind of the number at `at`, or 0 for a name that starts with digits. Sets `#tokenEnd`. */
  #scanNumber(at: number): number {
    const bytes = this.#bytes;
    let end = at;
    while (CHARACTER_CLASSES[bytes[end]!]! & DIGIT_CHAR_CLASS) end++;
    let kind: number = end - at < 16 ? LITERAL_KIND.integer : this.#longIntegerKind(at, end);
    if (bytes[end] === 0x2e) {
      end++;
      while (CHARACTER_CLASSES[bytes[end]!]! & DIGIT_CHAR_CLASS) end++;
      kind = LITERAL_KIND.decimal;
    }
    if ((bytes[end]! | 0x20) === 0x65) {
      let digits = end + 1;
      if (bytes[digits] === 0x2b || bytes[digits] === 0x2d) digits++;
      if (CHARACTER_CLASSES[bytes[digits]!]! & DIGIT_CHAR_CLASS) {
        while (CHARACTER_CLASSES[bytes[digits]!]! & DIGIT_CHAR_CLASS) digits++;
        this.#tokenEnd = digits;
        return LITERAL_KIND.float;
      }
    }
    if (CHARACTER_CLASSES[bytes[end]!]! & WORD_CHAR_CLASS) {
      while (CHARACTER_CLASSES[bytes[end]!]! & WORD_CHAR_CLASS) end++;
      kind = 0;
    }
    this.#tokenEnd = end;
    return kind;
  }

  /** Returns the kind of a long integer. Above 2^63 − 1 it is unsigned, and above 2^64 − 1 a decimal. */
  #longIntegerKind(at: number, end: number): number {
    const value = integerValue(latin1(this.#bytes, at, end));
    if (value === undefined) return LITERAL_KIND.decimal;
    return value > 9_223_372_036_854_775_807n ? LITERAL_KIND.bigInteger : LITERAL_KIND.integer;
  }

  /** Returns the action of the word at `at`. Sets `#tokenEnd`. */
  #scanWord(at: number): number {
    const bytes = this.#bytes;
    let end = at;
    let hash = 0;
    while (CHARACTER_CLASSES[bytes[end]!]! & WORD_CHAR_CLASS) {
      const byte = bytes[end++]!;
      hash = (Math.imul(hash, 31) + (byte >= 0x61 && byte <= 0x7a ? byte - 0x20 : byte)) | 0;
    }
    this.#tokenEnd = end;
    if (end - at > 10) return KEYWORD_EFFECT.none;
    for (
      let slot = hash & (KEYWORD_TABLE_SIZE - 1);
      keywordHashTable[slot] !== '';
      slot = (slot + 1) & (KEYWORD_TABLE_SIZE - 1)
    ) {
      if (equalsWord(bytes, at, end, keywordHashTable[slot]!)) return keywordEffects[slot]!;
    }
    return KEYWORD_EFFECT.none;
  }

  /** Returns whether the next token after `at` is a string, hex or bit literal. */
  #stringFollows(at: number): boolean {
    const bytes = this.#bytes;
    const next = this.#afterSpaces(at);
    const byte = bytes[next];
    return (
      byte === 0x27 ||
      byte === 0x22 ||
      (bytes[next + 1] === 0x27 && byte !== undefined && isLiteralPrefix(byte, 1)) ||
      (byte === 0x30 && (bytes[next + 1] === 0x78 || bytes[next + 1] === 0x62))
    );
  }

  /** Returns the end of a quoted token, or −1 if it is unterminated. */
  #quotedTokenEnd(at: number, quote: number): number {
    const bytes = this.#bytes;
    const escapes = quote !== 0x60 && !this.#mode!.noBackslashEscapes && !(quote === 0x22 && this.#mode!.ansiQuotes);
    for (let i = at + 1; i < bytes.length; i++) {
      const byte = bytes[i];
      if (byte === quote) {
        if (bytes[i + 1] !== quote) return i + 1;
        i++;
      } else if (byte === 0x5c && escapes) i++;
    }
    return -1;
  }

  /** Returns the end of the comment at `at`, 0 if there is none, or −1 if it makes the statement uncacheable. */
  #commentEnd(at: number, byte: number): number {
    const bytes = this.#bytes;
    const next = bytes[at + 1];
    const isLine = byte === 0x23 || (byte === 0x2d && next === 0x2d && (bytes[at + 2] ?? 0) <= 0x20);
    if (isLine) {
      const newline = bytes.indexOf(0x0a, at);
      return newline < 0 ? bytes.length : newline + 1;
    }
    if (byte !== 0x2f || next !== 0x2a) return 0;
    const third = bytes[at + 2];
    if (third === 0x21 || (third === 0x54 && bytes[at + 3] === 0x21)) return -1;
    for (let i = at + 2; i + 1 < bytes.length; i++) if (bytes[i] === 0x2a && bytes[i + 1] === 0x2f) return i + 2;
    return -1;
  }
}

const EMPTY = new Uint8Array(0);

function hashOf(bytes: Uint8Array, length: number): number {
  let low = 0x811c9dc5;
  let high = 0;
  for (let i = 0; i < length; i++) {
    low = Math.imul(low ^ bytes[i]!, 0x01000193);
    high = (Math.imul(high, 31) + bytes[i]!) | 0;
  }
  return (low >>> 0) + (high & 0x1f_ffff) * 0x1_0000_0000;
}

/** Returns whether a word is the prefix of x'…', b'…' or n'…'. */
function isLiteralPrefix(byte: number, length: number): boolean {
  const lower = byte | 0x20;
  return length === 1 && (lower === 0x78 || lower === 0x62 || lower === 0x6e);
}

function equalsWord(bytes: Uint8Array, at: number, end: number, word: string): boolean {
  if (word.length !== end - at) return false;
  for (let i = 0; i < word.length; i++) if ((bytes[at + i]! & 0xdf) !== word.charCodeAt(i)) return false;
  return true;
}

function latin1(bytes: Uint8Array, start: number, end: number): string {
  if (end - start > 24) return Buffer.from(bytes.buffer, bytes.byteOffset + start, end - start).toString('latin1');
  let text = '';
  for (let i = start; i < end; i++) text += String.fromCharCode(bytes[i]!);
  return text;
}
