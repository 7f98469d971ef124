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
import { type Anchor, EMPTY, matchLengthBounds, type ParsedPattern, type Pattern, type RepeatMode } from './syntax.ts';

/** The largest count in {min,max}. */
const MAX_REPEAT_COUNT = 0x7fff_ffff;
const MAX_LOOK_BEHIND = 10_000;

const ANCHOR_ESCAPES: Readonly<Record<string, Anchor>> = {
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
  readonly #groupNumberByName = new Map<string, number>();
  #groupCount = 0;
  #largestReference = 0;

  constructor(reader: PatternReader) {
    this.#reader = reader;
  }

  parse(): ParsedPattern {
    const pattern = this.#parseAlternation();
    if (!this.#reader.isAtEnd) throw sqlErrors.regexpMismatchedParen();
    if (this.#largestReference > this.#groupCount) throw sqlErrors.regexpInvalidBackReference();
    return { pattern, groups: this.#groupCount, names: this.#groupNumberByName };
  }

  #parseAlternation(): Pattern {
    const branches = [this.#parseSequence()];
    while (this.#reader.take('|')) branches.push(this.#parseSequence());
    return branches.length === 1 ? (branches[0] as Pattern) : { kind: 'choice', branches };
  }

  #parseSequence(): Pattern {
    const reader = this.#reader;
    const parts: Pattern[] = [];
    for (;;) {
      reader.skipComments();
      const next = reader.peek();
      if (next === '' || next === '|' || next === ')') break;
      const { pattern, repeatable } = this.#parseTerm();
      parts.push(repeatable ? this.#parseQuantifier(pattern) : pattern);
    }
    const merged = this.#mergeAdjacentLiterals(parts);
    return merged.length === 1
      ? (merged[0] as Pattern)
      : merged.length === 0
        ? EMPTY
        : { kind: 'sequence', parts: merged };
  }

  /** Merges adjacent literals into one. A single case-insensitive character becomes a set. */
  #mergeAdjacentLiterals(parts: readonly Pattern[]): Pattern[] {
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

  #parseTerm(): Term {
    const reader = this.#reader;
    const character = reader.peek();
    if (character === '*' || character === '+' || character === '?' || character === '{' || character === '}') {
      throw reader.syntaxError();
    }
    reader.next();
    switch (character) {
      case '(':
        return reader.parseNested(() => this.#parseGroup());
      case '[':
        return { pattern: { kind: 'set', set: parseSet(reader) }, repeatable: true };
      case '\\':
        return this.#parseEscape();
      case '.': {
        const { dotAll, unixLines } = reader.flags;
        return { pattern: { kind: 'any', everything: dotAll, lineEnds: unixLines ? 'unix' : 'all' }, repeatable: true };
      }
      case '^':
        return this.#anchorTerm(reader.flags.multiline ? 'line start' : 'text start', true);
      case '$':
        return this.#anchorTerm(reader.flags.multiline ? 'line end' : 'last line end', true);
      default:
        return this.#literal(character);
    }
  }

  #anchorTerm(at: Anchor, repeatable = false): Term {
    return { pattern: { kind: 'position', at, lineEnds: this.#reader.flags.unixLines ? 'unix' : 'all' }, repeatable };
  }

  /* ---------------------------------------------------------------- quantifiers */

  #parseQuantifier(pattern: Pattern): Pattern {
    const reader = this.#reader;
    reader.skipComments();
    while (reader.take('(?#')) {
      reader.skipPastClosingParenthesis();
      reader.skipComments();
    }
    const counts = this.#parseRepeatBounds();
    if (counts === undefined) return pattern;
    const mode: RepeatMode = reader.take('?') ? 'lazy' : reader.take('+') ? 'possessive' : 'greedy';
    return { kind: 'repeat', body: singleCharacter(pattern), ...counts, mode };
  }

  #parseRepeatBounds(): { readonly min: number; readonly max: number } | undefined {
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
    if (min > MAX_REPEAT_COUNT || (max > MAX_REPEAT_COUNT && max !== Number.POSITIVE_INFINITY))
      throw sqlErrors.regexpNumberTooBig();
    if (max < min) throw sqlErrors.regexpMaxLessThanMin();
    return { min, max };
  }

  /* ---------------------------------------------------------------- groups */

  #parseGroup(): Term {
    const reader = this.#reader;
    const { flags } = reader;
    if (!reader.take('?')) return this.#closeGroup(flags, this.#parseCapture(), true);
    if (reader.take(':')) return this.#closeGroup(flags, this.#parseAlternation(), true);
    if (reader.take('>')) return this.#closeGroup(flags, { kind: 'atomic', body: this.#parseAlternation() }, true);
    if (reader.take('=')) return this.#closeGroup(flags, this.#parseLookaround(false, false), false);
    if (reader.take('!')) return this.#closeGroup(flags, this.#parseLookaround(false, true), false);
    if (reader.take('<=')) return this.#closeGroup(flags, this.#parseLookaround(true, false), false);
    if (reader.take('<!')) return this.#closeGroup(flags, this.#parseLookaround(true, true), false);
    if (reader.take('<')) return this.#closeGroup(flags, this.#namedCapture(), true);
    if (reader.take('#')) {
      reader.skipPastClosingParenthesis();
      return { pattern: EMPTY, repeatable: false };
    }
    // Perl's conditionals and embedded code are not supported.
    if (reader.peek() === '(' || reader.peek() === '{') throw sqlErrors.regexpUnimplemented();
    return this.#flagGroup(flags);
  }

  /** Reads the closing parenthesis and restores the flags from before the group. */
  #closeGroup(flags: Flags, pattern: Pattern, repeatable: boolean): Term {
    if (!this.#reader.take(')')) throw sqlErrors.regexpMismatchedParen();
    this.#reader.flags = flags;
    return { pattern, repeatable };
  }

  #parseCapture(): Pattern {
    const index = ++this.#groupCount;
    return { kind: 'capture', index, body: this.#parseAlternation() };
  }

  #namedCapture(): Pattern {
    const reader = this.#reader;
    if (!/[A-Za-z]/.test(reader.peek())) throw reader.syntaxError();
    const name = this.#groupName();
    if (this.#groupNumberByName.has(name)) throw sqlErrors.regexpInvalidGroupName();
    this.#groupNumberByName.set(name, this.#groupCount + 1);
    return this.#parseCapture();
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

  #parseLookaround(behind: boolean, negated: boolean): Pattern {
    const body = this.#parseAlternation();
    if (behind && matchLengthBounds(body).max > MAX_LOOK_BEHIND) throw sqlErrors.regexpLookBehindLimit();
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
    reader.flags = applyFlagLetters(applyFlagLetters(outer, match[1] ?? '', true), match[2] ?? '', false);
    if (close === ')') return { pattern: EMPTY, repeatable: false };
    return this.#closeGroup(outer, this.#parseAlternation(), true);
  }

  /* ---------------------------------------------------------------- escapes */

  #parseEscape(): Term {
    const reader = this.#reader;
    const position = ANCHOR_ESCAPES[reader.peek()];
    if (position !== undefined) {
      reader.at++;
      return this.#anchorTerm(position);
    }
    const found = reader.characterClass();
    if (found !== undefined) return { pattern: { kind: 'set', set: new CharacterSet(found) }, repeatable: true };
    if (reader.take('Q')) return this.#parseQuotedLiteral();
    if (reader.take('R')) return { pattern: { kind: 'newline' }, repeatable: true };
    if (reader.take('X')) return { pattern: { kind: 'cluster' }, repeatable: true };
    if (reader.take('k')) return this.#namedReference();
    if (/[1-9]/.test(reader.peek())) return this.#parseBackreference();
    const escaped = readEscape(reader.source, reader.at);
    reader.at = escaped.end;
    return this.#literal(String.fromCodePoint(escaped.codePoint));
  }

  /** A quantifier after \Q…\E applies to the last character. */
  #parseQuotedLiteral(): Term {
    const reader = this.#reader;
    const end = reader.source.indexOf('\\E', reader.at);
    const text = reader.source.slice(reader.at, end < 0 ? undefined : end);
    reader.at = end < 0 ? reader.source.length : end + 2;
    if (text === '') return { pattern: EMPTY, repeatable: false };
    const characters = [...text];
    const last = this.#parseQuantifier(this.#literal(characters.pop() as string).pattern);
    const parts = [...characters.map((character) => this.#literal(character).pattern), last];
    return { pattern: { kind: 'sequence', parts: this.#mergeAdjacentLiterals(parts) }, repeatable: false };
  }

  /** Reads a backreference, taking more digits while the number is below the count of groups opened so far. */
  #parseBackreference(): Term {
    const reader = this.#reader;
    let index = 0;
    do index = index * 10 + Number(reader.next());
    while (index < this.#groupCount && /[0-9]/.test(reader.peek()));
    return this.#referenceTo(index);
  }

  #namedReference(): Term {
    const reader = this.#reader;
    if (!reader.take('<')) throw sqlErrors.regexpInvalidGroupName();
    const index = this.#groupNumberByName.get(this.#groupName());
    if (index === undefined) throw sqlErrors.regexpInvalidGroupName();
    return this.#referenceTo(index);
  }

  #referenceTo(index: number): Term {
    this.#largestReference = Math.max(this.#largestReference, index);
    return { pattern: { kind: 'reference', index, ignoreCase: this.#reader.flags.ignoreCase }, repeatable: true };
  }
}

function applyFlagLetters(flags: Flags, letters: string, value: boolean): Flags {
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
