/**
 * Parses ICU regular expressions (unicode-org.github.io/icu/userguide/strings/regexp.html) into a syntax tree. Throws
 * MySQL's errors 3685 to 3700.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { caseVariants, foldText } from './case-folding.ts';
import { CharacterSet } from './character-set.ts';
import { readEscape } from './escapes.ts';
import { type Flags, PatternReader } from './pattern-reader.ts';
import { parseSet } from './set-parser.ts';
import { EMPTY, type ParsedPattern, type Pattern, type Position, type RepeatMode, widthOf } from './syntax.ts';

/** The largest count in {min,max}. */
const MAX_COUNT = 0x7fff_ffff;
const MAX_LOOK_BEHIND = 10_000;

const POSITIONS: Readonly<Record<string, Position>> = {
  A: 'text start',
  b: 'word boundary',
  B: 'no word boundary',
  G: 'search start',
  z: 'text end',
  Z: 'last line end',
};

export function parsePattern(source: string, flags: Flags): ParsedPattern {
  return new PatternParser(new PatternReader(source, flags)).parse();
}

/** A term, and whether a quantifier may follow it. */
interface Term {
  readonly pattern: Pattern;
  readonly repeatable: boolean;
}

class PatternParser {
  readonly #reader: PatternReader;
  readonly #names = new Map<string, number>();
  #groups = 0;
  #largestReference = 0;

  constructor(reader: PatternReader) {
    this.#reader = reader;
  }

  parse(): ParsedPattern {
    const pattern = this.#choice();
    if (!this.#reader.isAtEnd) throw sqlErrors.regexpMismatchedParen();
    if (this.#largestReference > this.#groups) throw sqlErrors.regexpInvalidBackReference();
    return { pattern, groups: this.#groups, names: this.#names };
  }

  #choice(): Pattern {
    const branches = [this.#sequence()];
    while (this.#reader.take('|')) branches.push(this.#sequence());
    return branches.length === 1 ? (branches[0] as Pattern) : { kind: 'choice', branches };
  }

  #sequence(): Pattern {
    const reader = this.#reader;
    const parts: Pattern[] = [];
    for (;;) {
      reader.skipComments();
      const next = reader.peek();
      if (next === '' || next === '|' || next === ')') break;
      const { pattern, repeatable } = this.#term();
      parts.push(repeatable ? this.#repeated(pattern) : pattern);
    }
    const merged = this.#mergeTexts(parts);
    return merged.length === 1
      ? (merged[0] as Pattern)
      : merged.length === 0
        ? EMPTY
        : { kind: 'sequence', parts: merged };
  }

  /** Merges adjacent literals into one. A single case-insensitive character becomes a set. */
  #mergeTexts(parts: readonly Pattern[]): Pattern[] {
    const merged: Pattern[] = [];
    for (const part of parts) {
      const last = merged.at(-1);
      if (part.kind === 'text' && last?.kind === 'text' && last.ignoreCase === part.ignoreCase) {
        merged[merged.length - 1] = { ...last, text: last.text + part.text };
      } else {
        merged.push(part);
      }
    }
    return merged.map(singleCharacter);
  }

  #literal(text: string): Term {
    const { ignoreCase } = this.#reader.flags;
    return { pattern: { kind: 'text', text: ignoreCase ? foldText(text) : text, ignoreCase }, repeatable: true };
  }

  #term(): Term {
    const reader = this.#reader;
    const character = reader.peek();
    if (character === '*' || character === '+' || character === '?' || character === '{' || character === '}') {
      throw reader.syntaxError();
    }
    reader.next();
    switch (character) {
      case '(':
        return reader.nested(() => this.#group());
      case '[':
        return { pattern: { kind: 'set', set: parseSet(reader) }, repeatable: true };
      case '\\':
        return this.#escape();
      case '.': {
        const { dotAll, unixLines } = reader.flags;
        return { pattern: { kind: 'any', everything: dotAll, lineEnds: unixLines ? 'unix' : 'all' }, repeatable: true };
      }
      case '^':
        return this.#position(reader.flags.multiline ? 'line start' : 'text start', true);
      case '$':
        return this.#position(reader.flags.multiline ? 'line end' : 'last line end', true);
      default:
        return this.#literal(character);
    }
  }

  #position(at: Position, repeatable = false): Term {
    return { pattern: { kind: 'position', at, lineEnds: this.#reader.flags.unixLines ? 'unix' : 'all' }, repeatable };
  }

  /* ---------------------------------------------------------------- quantifiers */

  #repeated(pattern: Pattern): Pattern {
    const reader = this.#reader;
    reader.skipComments();
    while (reader.take('(?#')) {
      reader.skipToClose();
      reader.skipComments();
    }
    const counts = this.#counts();
    if (counts === undefined) return pattern;
    const mode: RepeatMode = reader.take('?') ? 'lazy' : reader.take('+') ? 'possessive' : 'greedy';
    return { kind: 'repeat', body: singleCharacter(pattern), ...counts, mode };
  }

  #counts(): { readonly min: number; readonly max: number } | undefined {
    const reader = this.#reader;
    if (reader.take('*')) return { min: 0, max: Number.POSITIVE_INFINITY };
    if (reader.take('+')) return { min: 1, max: Number.POSITIVE_INFINITY };
    if (reader.take('?')) return { min: 0, max: 1 };
    if (!reader.take('{')) return undefined;
    const interval = /(\d+)(?:(,)(\d*))?\}/y;
    interval.lastIndex = reader.at;
    const match = interval.exec(reader.source);
    if (match === null) throw sqlErrors.regexpBadInterval();
    reader.at = interval.lastIndex;
    const min = Number(match[1]);
    const max = match[2] === undefined ? min : match[3] === '' ? Number.POSITIVE_INFINITY : Number(match[3]);
    if (min > MAX_COUNT || (max > MAX_COUNT && max !== Number.POSITIVE_INFINITY)) throw sqlErrors.regexpNumberTooBig();
    if (max < min) throw sqlErrors.regexpMaxLessThanMin();
    return { min, max };
  }

  /* ---------------------------------------------------------------- groups */

  #group(): Term {
    const reader = this.#reader;
    const { flags } = reader;
    if (!reader.take('?')) return this.#closed(flags, this.#capture(), true);
    if (reader.take(':')) return this.#closed(flags, this.#choice(), true);
    if (reader.take('>')) return this.#closed(flags, { kind: 'atomic', body: this.#choice() }, true);
    if (reader.take('=')) return this.#closed(flags, this.#look(false, false), false);
    if (reader.take('!')) return this.#closed(flags, this.#look(false, true), false);
    if (reader.take('<=')) return this.#closed(flags, this.#look(true, false), false);
    if (reader.take('<!')) return this.#closed(flags, this.#look(true, true), false);
    if (reader.take('<')) return this.#closed(flags, this.#namedCapture(), true);
    if (reader.take('#')) {
      reader.skipToClose();
      return { pattern: EMPTY, repeatable: false };
    }
    // Perl's conditionals and embedded code are not supported.
    if (reader.peek() === '(' || reader.peek() === '{') throw sqlErrors.regexpUnimplemented();
    return this.#flagGroup(flags);
  }

  /** Reads the closing parenthesis and restores the flags from before the group. */
  #closed(flags: Flags, pattern: Pattern, repeatable: boolean): Term {
    if (!this.#reader.take(')')) throw sqlErrors.regexpMismatchedParen();
    this.#reader.flags = flags;
    return { pattern, repeatable };
  }

  #capture(): Pattern {
    const index = ++this.#groups;
    return { kind: 'capture', index, body: this.#choice() };
  }

  #namedCapture(): Pattern {
    const reader = this.#reader;
    if (!/[A-Za-z]/.test(reader.peek())) throw reader.syntaxError();
    const name = this.#groupName();
    if (this.#names.has(name)) throw sqlErrors.regexpInvalidGroupName();
    this.#names.set(name, this.#groups + 1);
    return this.#capture();
  }

  /** Reads a group name and the `>` after it. */
  #groupName(): string {
    const name = /([A-Za-z][A-Za-z0-9]*)>/y;
    name.lastIndex = this.#reader.at;
    const match = name.exec(this.#reader.source);
    if (match === null) throw sqlErrors.regexpInvalidGroupName();
    this.#reader.at = name.lastIndex;
    return match[1] as string;
  }

  #look(behind: boolean, negated: boolean): Pattern {
    const body = this.#choice();
    if (behind && widthOf(body).max > MAX_LOOK_BEHIND) throw sqlErrors.regexpLookBehindLimit();
    return { kind: 'look', behind, negated, body };
  }

  /** `(?i-s)` applies until the end of the enclosing group, and `(?i-s:…)` only to its own. */
  #flagGroup(outer: Flags): Term {
    const reader = this.#reader;
    const start = reader.at;
    const letters = /([dimswx]*)(?:-([dimswx]*))?/y;
    letters.lastIndex = reader.at;
    const match = letters.exec(reader.source) as RegExpExecArray;
    reader.at = letters.lastIndex;
    const close = reader.next();
    if (close !== ')' && close !== ':') {
      reader.at = letters.lastIndex;
      throw start === reader.at ? reader.syntaxError(reader.isAtEnd ? -1 : 0) : sqlErrors.regexpInvalidFlag();
    }
    reader.flags = withLetters(withLetters(outer, match[1] ?? '', true), match[2] ?? '', false);
    if (close === ')') return { pattern: EMPTY, repeatable: false };
    return this.#closed(outer, this.#choice(), true);
  }

  /* ---------------------------------------------------------------- escapes */

  #escape(): Term {
    const reader = this.#reader;
    const position = POSITIONS[reader.peek()];
    if (position !== undefined) {
      reader.at++;
      return this.#position(position);
    }
    const found = reader.characterClass();
    if (found !== undefined) return { pattern: { kind: 'set', set: new CharacterSet(found) }, repeatable: true };
    if (reader.take('Q')) return this.#quoted();
    if (reader.take('R')) return { pattern: { kind: 'newline' }, repeatable: true };
    if (reader.take('X')) return { pattern: { kind: 'cluster' }, repeatable: true };
    if (reader.take('k')) return this.#namedReference();
    if (/[1-9]/.test(reader.peek())) return this.#reference();
    const escaped = readEscape(reader.source, reader.at);
    reader.at = escaped.end;
    return this.#literal(String.fromCodePoint(escaped.codePoint));
  }

  /** A quantifier after \Q…\E applies to the last character. */
  #quoted(): Term {
    const reader = this.#reader;
    const end = reader.source.indexOf('\\E', reader.at);
    const text = reader.source.slice(reader.at, end < 0 ? undefined : end);
    reader.at = end < 0 ? reader.source.length : end + 2;
    if (text === '') return { pattern: EMPTY, repeatable: false };
    const characters = [...text];
    const last = this.#repeated(this.#literal(characters.pop() as string).pattern);
    const parts = [...characters.map((character) => this.#literal(character).pattern), last];
    return { pattern: { kind: 'sequence', parts: this.#mergeTexts(parts) }, repeatable: false };
  }

  /** Reads a backreference, taking more digits while the number is below the count of groups opened so far. */
  #reference(): Term {
    const reader = this.#reader;
    let index = 0;
    do index = index * 10 + Number(reader.next());
    while (index < this.#groups && /[0-9]/.test(reader.peek()));
    return this.#referenceTo(index);
  }

  #namedReference(): Term {
    const reader = this.#reader;
    if (!reader.take('<')) throw sqlErrors.regexpInvalidGroupName();
    const index = this.#names.get(this.#groupName());
    if (index === undefined) throw sqlErrors.regexpInvalidGroupName();
    return this.#referenceTo(index);
  }

  #referenceTo(index: number): Term {
    this.#largestReference = Math.max(this.#largestReference, index);
    return { pattern: { kind: 'reference', index, ignoreCase: this.#reader.flags.ignoreCase }, repeatable: true };
  }
}

function withLetters(flags: Flags, letters: string, value: boolean): Flags {
  const changed = { ...flags };
  if (letters.includes('i')) changed.ignoreCase = value;
  if (letters.includes('m')) changed.multiline = value;
  if (letters.includes('s')) changed.dotAll = value;
  if (letters.includes('d')) changed.unixLines = value;
  if (letters.includes('x')) changed.comments = value;
  return changed;
}

/** Replaces a single case-insensitive character with the set of its case variants, so that s does not match ß. */
function singleCharacter(pattern: Pattern): Pattern {
  if (pattern.kind !== 'text' || !pattern.ignoreCase) return pattern;
  const codePoint = pattern.text.codePointAt(0) as number;
  if (String.fromCodePoint(codePoint).length !== pattern.text.length) return pattern;
  const variants = caseVariants(codePoint);
  if (variants === undefined) return { ...pattern, ignoreCase: false };
  return { kind: 'set', set: new CharacterSet((other) => variants.includes(other)) };
}
