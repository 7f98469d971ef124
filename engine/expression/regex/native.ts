/**
 * Translates simple patterns to native JavaScript regular expressions for ASCII input, because V8 compiles those to
 * machine code. It does so only if the semantics are identical and worst-case backtracking is bounded, since
 * regexp_time_limit cannot be enforced there.
 */

import { ASCII_SIZE, firstCharacters, firstSetOfSequence } from './first-characters.ts';
import { isLineEnd } from './matchers.ts';
import { type Anchor, isAnchored, type LineEnds, type Pattern } from './syntax.ts';

/** The maximum worst-case steps of a native search. Beyond it, the backtracking machine is used. */
const MAX_NATIVE_MATCH_STEPS = 20_000_000;
/** The maximum length of a sequence, because translation takes quadratic time. */
const MAX_PATTERN_NODES = 2048;

export interface NativePattern {
  readonly expression: RegExp;
  /** The length of the longest string that may be searched natively. */
  readonly maxLength: number;
}

export function nativePattern(pattern: Pattern): NativePattern | undefined {
  const translation = new NativeRegExpTranslator();
  const source = translation.translate(pattern, []);
  if (source === undefined) return undefined;
  // The worst case has one factor of the string length for the start positions, one for the scan, and one for each loop
  // that can backtrack.
  const runs = (isAnchored(pattern) ? 1 : 2) + translation.loops;
  const maxLength = Math.floor((MAX_NATIVE_MATCH_STEPS / translation.variants) ** (1 / runs));
  return { expression: new RegExp(source, 'g'), maxLength };
}

class NativeRegExpTranslator {
  /** The number of unbounded loops that may backtrack. */
  loops = 0;
  /** The number of combinations of alternatives and bounded loops. */
  variants = 1;
  #isInLoop = false;

  /** Returns undefined if JavaScript has no equivalent. `rest` is the part of the pattern that follows. */
  translate(pattern: Pattern, rest: readonly Pattern[]): string | undefined {
    switch (pattern.kind) {
      case 'empty':
        return '';
      case 'text':
        return [...pattern.text].map((character) => characterSource(character, pattern.ignoreCase)).join('');
      case 'set':
        return classSource((code) => pattern.set.has(code));
      case 'any':
        // CR LF would have to count as one character.
        if (pattern.everything && pattern.lineEnds === 'all') return undefined;
        return classSource((code) => pattern.everything || !isLineEnd(code, pattern.lineEnds));
      case 'position':
        return anchorSource(pattern.at, pattern.lineEnds);
      case 'sequence':
        if (pattern.parts.length + rest.length > MAX_PATTERN_NODES) return undefined;
        return this.#concatSources(
          pattern.parts.map((part, i) => this.translate(part, [...pattern.parts.slice(i + 1), ...rest])),
        );
      case 'choice': {
        this.variants *= pattern.branches.length;
        if (this.#isInLoop) return undefined;
        const branches = pattern.branches.map((branch) => this.translate(branch, rest));
        return branches.includes(undefined) ? undefined : `(?:${branches.join('|')})`;
      }
      case 'capture': {
        // In a loop, JavaScript resets the groups of the previous iteration, which ICU does not.
        const body = this.#isInLoop ? undefined : this.translate(pattern.body, rest);
        return body === undefined ? undefined : `(${body})`;
      }
      case 'repeat':
        return this.#translateRepeat(pattern, rest);
      default:
        return undefined;
    }
  }

  #concatSources(sources: readonly (string | undefined)[]): string | undefined {
    return sources.includes(undefined) ? undefined : sources.join('');
  }

  #translateRepeat(pattern: Extract<Pattern, { kind: 'repeat' }>, rest: readonly Pattern[]): string | undefined {
    const { body, min, max, mode } = pattern;
    if (
      this.#isInLoop ||
      mode === 'possessive' ||
      firstCharacters(body).nullable ||
      max > 1000 === Number.isFinite(max)
    ) {
      return undefined;
    }
    this.#isInLoop = true;
    const source = this.translate(body, []);
    this.#isInLoop = false;
    if (source === undefined) return undefined;
    if (min !== max && (mode === 'lazy' || !hasDisjointFirstCharacters(body, rest))) {
      if (Number.isFinite(max)) this.variants *= max - min + 1;
      else this.loops++;
    }
    const count = `{${min},${Number.isFinite(max) ? max : ''}}`;
    return `(?:${source})${count}${mode === 'lazy' ? '?' : ''}`;
  }
}

/** Without the `m` flag, JavaScript's ^ and $ match only at the ends of the string. */
function anchorSource(at: Anchor, lineEnds: LineEnds): string | undefined {
  const ends = lineEnds === 'unix' ? '\\n' : '\\n\\v\\f\\r';
  const outsidePair = lineEnds === 'unix' ? '' : '(?<!\\r(?=\\n))';
  switch (at) {
    case 'text start':
      return '^';
    case 'text end':
      return '$';
    case 'last line end':
      return `(?:$|(?=[${ends}]$)${outsidePair}${lineEnds === 'unix' ? '' : '|(?=\\r\\n$)'})`;
    case 'line start':
      return `(?:^|(?<=[${ends}])(?!$)${outsidePair})`;
    case 'line end':
      return `(?:$|(?=[${ends}])${outsidePair})`;
    case 'word boundary':
      return '\\b';
    case 'no word boundary':
      return '\\B';
    case 'search start':
      return undefined;
  }
}

/**
 * Returns true if the pattern after a loop cannot begin with a character of its body, so that the loop never
 * backtracks.
 */
function hasDisjointFirstCharacters(body: Pattern, rest: readonly Pattern[]): boolean {
  const next = firstSetOfSequence(rest);
  const own = firstCharacters(body);
  return (
    body.kind === 'set' && !next.nullable && own.ascii.every((one, code) => (one & (next.ascii[code] as number)) === 0)
  );
}

function characterSource(character: string, ignoreCase: boolean): string {
  const code = character.charCodeAt(0);
  if (!ignoreCase) return classSource((other) => other === code);
  return classSource((other) => other === code || String.fromCharCode(other).toLowerCase() === character);
}

/** Returns a character class for ASCII, written entirely with escapes. */
function classSource(test: (code: number) => boolean): string {
  let source = '';
  for (let code = 0; code < ASCII_SIZE; code++) {
    if (!test(code)) continue;
    const first = code;
    while (code + 1 < ASCII_SIZE && test(code + 1)) code++;
    source += escapeCharacter(first) + (code > first ? `-${escapeCharacter(code)}` : '');
  }
  return source.length === 4 ? source : `[${source}]`;
}

function escapeCharacter(code: number): string {
  return `\\x${code.toString(16).padStart(2, '0')}`;
}
