/**
 * The reader shared by the pattern parser and the bracket expression parser. It tracks the position and the flags, and
 * creates syntax errors.
 */

import type { SqlError } from '../../errors/sql-error.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import {
  complement,
  digit,
  horizontalSpace,
  ignoringCase,
  type Membership,
  property,
  space,
  verticalSpace,
  word,
} from './character-set.ts';

export interface Flags {
  readonly ignoreCase: boolean;
  readonly multiline: boolean;
  readonly dotAll: boolean;
  readonly unixLines: boolean;
  readonly comments: boolean;
}

/** The maximum nesting depth of groups and sets. */
const MAX_DEPTH = 250;

const SHORTHAND_CLASSES: Readonly<Record<string, Membership>> = {
  d: digit,
  h: horizontalSpace,
  s: space,
  v: verticalSpace,
  w: word,
};

export class PatternReader {
  readonly source: string;
  at = 0;
  flags: Flags;
  #depth = 0;

  constructor(source: string, flags: Flags) {
    this.source = source;
    this.flags = flags;
  }

  get isAtEnd(): boolean {
    return this.at >= this.source.length;
  }

  /** Returns the current character, or '' at the end. */
  peek(): string {
    const codePoint = this.source.codePointAt(this.at);
    return codePoint === undefined ? '' : String.fromCodePoint(codePoint);
  }

  next(): string {
    const character = this.peek();
    this.at += character.length;
    return character;
  }

  /** Consumes `text` if it comes next. */
  take(text: string): boolean {
    if (!this.source.startsWith(text, this.at)) return false;
    this.at += text.length;
    return true;
  }

  /** In comments mode, skips white space and comments that begin with #. */
  skipComments(): void {
    if (!this.flags.comments) return;
    const ignored = /(?:\s+|#[^\n\r]*)+/y;
    ignored.lastIndex = this.at;
    if (ignored.test(this.source)) this.at = ignored.lastIndex;
  }

  /** Skips past the next closing parenthesis, which ends a comment group. */
  skipPastClosingParenthesis(): void {
    const end = this.source.indexOf(')', this.at);
    if (end < 0) throw sqlErrors.regexpMismatchedParen();
    this.at = end + 1;
  }

  /** Creates error 3688 at the current position plus `offset`. */
  syntaxError(offset = 0): SqlError {
    const before = this.source.slice(0, this.at).split('\n');
    return sqlErrors.regexpRuleSyntax(before.length, (before.at(-1) as string).length + 1 + offset);
  }

  parseNested<T>(parse: () => T): T {
    if (++this.#depth > MAX_DEPTH) throw sqlErrors.regexpPatternTooBig();
    const parsed = parse();
    this.#depth--;
    return parsed;
  }

  /**
   * Reads a class such as \d, \S or \p{L} after its backslash. For any other escape, consumes nothing and returns
   * undefined.
   */
  characterClass(): Membership | undefined {
    const letter = this.peek();
    if (letter === 'p' || letter === 'P') return this.#readUnicodeProperty(letter === 'P');
    const found = SHORTHAND_CLASSES[letter.toLowerCase()];
    if (found === undefined) return undefined;
    this.at++;
    return this.applyCaseAndNegation(found, letter !== letter.toLowerCase());
  }

  /** Applies the case-insensitive flag to a set, and then the negation. */
  applyCaseAndNegation(found: Membership, negated = false): Membership {
    const holds = this.flags.ignoreCase ? ignoringCase(found) : found;
    return negated ? complement(holds) : holds;
  }

  #readUnicodeProperty(negated: boolean): Membership {
    const end = this.source.indexOf('}', this.at);
    const name = this.source.slice(this.at + 2, end);
    if (this.source[this.at + 1] !== '{' || end < 0) throw sqlErrors.regexpIllegalArgument();
    this.at = end + 1;
    const isInverse = name.startsWith('^');
    const found = property(isInverse ? name.slice(1) : name);
    if (found === undefined) throw sqlErrors.regexpIllegalArgument();
    return this.applyCaseAndNegation(found, negated !== isInverse);
  }
}
