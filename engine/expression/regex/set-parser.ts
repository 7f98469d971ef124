/** Parses the bracket expressions of regular expressions, such as `[a-z]`, `[^\d_]` and `[[:alpha:]&&[^aeiou]]`. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { CharacterSet, complement, type Membership, property, range, union } from './character-set.ts';
import { readEscape } from './escapes.ts';
import type { PatternReader } from './pattern-reader.ts';

/** The reader must be just after the opening bracket. */
export function parseSet(reader: PatternReader): CharacterSet {
  return new CharacterSet(new SetParser(reader).parse());
}

class SetParser {
  readonly #reader: PatternReader;
  readonly #items: Membership[] = [];
  /** The left operand of the last set operator. */
  #leftOperand: Membership | undefined;
  #operator: '&&' | '--' | undefined;

  constructor(reader: PatternReader) {
    this.#reader = reader;
  }

  parse(): Membership {
    const reader = this.#reader;
    const posix = this.#posixClass();
    if (posix !== undefined) return posix;
    const negated = reader.take('^');
    let isFirst = true;
    for (;;) {
      reader.skipComments();
      if (reader.isAtEnd) throw sqlErrors.regexpMissingCloseBracket();
      if (!isFirst && reader.take(']')) break;
      this.#parseItem();
      isFirst = false;
    }
    const whole = this.#applySetOperator();
    return negated ? complement(whole) : whole;
  }

  /** Parses a class like `[:alpha:]` after its opening bracket. */
  #posixClass(): Membership | undefined {
    const reader = this.#reader;
    const end = reader.source.indexOf(':]', reader.at + 1);
    if (reader.peek() !== ':' || end < 0) return undefined;
    const name = reader.source.slice(reader.at + 1, end);
    if (name.includes(']')) return undefined;
    reader.at = end + 2;
    const negated = name.startsWith('^');
    const found = property(negated ? name.slice(1) : name);
    if (found === undefined) throw sqlErrors.regexpIllegalArgument();
    return reader.applyCaseAndNegation(found, negated);
  }

  #parseItem(): void {
    const reader = this.#reader;
    for (const operator of ['&&', '--'] as const) {
      if (!reader.take(operator)) continue;
      if (this.#items.length === 0 || reader.peek() === ']') throw reader.syntaxError(reader.peek() === ']' ? 0 : -1);
      this.#leftOperand = this.#applySetOperator();
      this.#items.length = 0;
      this.#operator = operator;
      return;
    }
    if (reader.take('[')) {
      this.#items.push(reader.parseNested(() => new SetParser(reader).parse()));
      return;
    }
    if (reader.take('\\Q')) {
      const end = reader.source.indexOf('\\E', reader.at);
      const quoted = reader.source.slice(reader.at, end < 0 ? undefined : end);
      reader.at = end < 0 ? reader.source.length : end + 2;
      for (const character of quoted) this.#add(character.codePointAt(0) as number);
      return;
    }
    const first = this.#parseCharacter();
    if (first !== undefined) this.#parseRange(first);
  }

  /** Reads a literal or escaped character. If it finds a class instead, adds that and returns undefined. */
  #parseCharacter(): number | undefined {
    const reader = this.#reader;
    if (!reader.take('\\')) return reader.next().codePointAt(0);
    const found = reader.characterClass();
    if (found !== undefined) {
      this.#items.push(found);
      return undefined;
    }
    const escaped = readEscape(reader.source, reader.at);
    reader.at = escaped.end;
    return escaped.codePoint;
  }

  #parseRange(first: number): void {
    const reader = this.#reader;
    const follows = reader.source.slice(reader.at + 1, reader.at + 2);
    if (reader.peek() !== '-' || follows === ']' || follows === '[' || follows === '-' || follows === '') {
      this.#add(first);
      return;
    }
    reader.at++;
    const classes = this.#items.length;
    const last = this.#parseCharacter();
    if (last === undefined || this.#items.length > classes) throw reader.syntaxError(-1);
    if (last < first) throw sqlErrors.regexpInvalidRange();
    this.#items.push(reader.applyCaseAndNegation(range(first, last)));
  }

  #add(codePoint: number): void {
    this.#items.push(this.#reader.applyCaseAndNegation(range(codePoint, codePoint)));
  }

  #applySetOperator(): Membership {
    const right = union([...this.#items]);
    const left = this.#leftOperand;
    if (left === undefined) return right;
    return this.#operator === '&&'
      ? (codePoint) => left(codePoint) && right(codePoint)
      : (codePoint) => left(codePoint) && !right(codePoint);
  }
}
