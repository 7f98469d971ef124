/**
 * Compiles the syntax tree of a regular expression to bytecode for `machine.ts`. A program is a flat array of numbers,
 * with each opcode followed by its operands. The comment on an opcode lists its operands.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { dotMatcher, graphemeMatcher, type Matcher, newlineMatcher, setMatcher } from './matchers.ts';
import {
  type Anchor,
  groupsEnclosingBackreferences,
  type LineEnds,
  matchLengthBounds,
  type ParsedPattern,
  type Pattern,
} from './syntax.ts';

export const MATCH = 0;
/** (text): matches a literal. */
export const TEXT = 1;
/** (text): matches a literal with case folding. */
export const CASE_FOLDED_TEXT = 2;
/** (matcher): matches one character. */
export const ONE_CHARACTER = 3;
/** (target): continues, and saves the target as a branch to backtrack to. */
export const SPLIT = 4;
/** (target): jumps. */
export const JUMP = 5;
/** (register): stores the current position. */
export const SAVE_POSITION = 6;
/** (anchor, 1 for Unix line ends): tests an anchor from POSITIONS. */
export const ASSERT_ANCHOR = 7;
/** (group, 1 to ignore case): matches a backreference. */
export const MATCH_BACKREFERENCE = 8;
/** (matcher, min, max): matches as many characters as possible, and fewer on backtracking. */
export const GREEDY = 9;
/** (matcher, min, max): matches as few characters as possible. */
export const LAZY = 10;
/** (matcher, min, max): matches as many characters as possible, without backtracking. */
export const POSSESSIVE = 11;
/** (register, value): sets a register. */
export const SET = 12;
/** (counter, start register, min, max, 1 for lazy, exit): enters the following loop body, or exits. */
export const LOOP = 13;
/** (start register, loop): ends a loop body. */
export const REPEAT = 14;
/** (height register): records the stack height for a later cut. */
export const MARK_STACK = 15;
/** (height register): drops the branches saved since the mark. */
export const DISCARD_BACKTRACK_POINTS = 16;
/** (height register, position register): drops those branches and restores the position. */
export const DISCARD_BACKTRACKING_AND_REWIND = 17;
/** (height register): drops those branches and fails. */
export const DISCARD_BACKTRACKING_AND_FAIL = 18;
/** (start register, length register, max): moves back by the length, for a lookbehind. */
export const LOOKBEHIND_START = 19;
/** (start register): tests that a lookbehind has ended at its starting point. */
export const LOOKBEHIND_END = 20;
/** (length register, loop): retries a lookbehind with the next greater length. */
export const LOOKBEHIND_RETRY = 21;
/** (start register, group): records that the group matched from there to the current position. */
export const GROUP = 22;

export const ANCHOR_KINDS: readonly Anchor[] = [
  'text start',
  'text end',
  'last line end',
  'line start',
  'line end',
  'word boundary',
  'no word boundary',
  'search start',
];

/** The `max` of an unbounded quantifier. */
export const UNBOUNDED = 0x7fff_ffff;

const MAX_BYTECODE_LENGTH = 1_000_000;

export interface Program {
  readonly code: Int32Array;
  readonly texts: readonly string[];
  readonly matchers: readonly Matcher[];
  readonly groups: number;
  /** The number of registers: two for the whole match and for each group, then loop counters and marks. */
  readonly registers: number;
}

export function compileProgram({ pattern, groups }: ParsedPattern): Program {
  const compiler = new Compiler(2 * (groups + 1), groupsEnclosingBackreferences(pattern));
  compiler.emit(pattern);
  return compiler.finish(groups);
}

class Compiler {
  readonly #code: number[] = [];
  readonly #literals: string[] = [];
  readonly #matchers: Matcher[] = [];
  #registerCount: number;

  readonly #groupsEnclosingBackreferences: ReadonlySet<number>;

  constructor(registers: number, aroundReferences: ReadonlySet<number>) {
    this.#registerCount = registers;
    this.#groupsEnclosingBackreferences = aroundReferences;
  }

  finish(groups: number): Program {
    this.#emitInstruction(MATCH);
    const code = Int32Array.from(this.#code);
    return { code, texts: this.#literals, matchers: this.#matchers, groups, registers: this.#registerCount };
  }

  #emitInstruction(...values: number[]): number {
    const at = this.#code.length;
    if (at > MAX_BYTECODE_LENGTH) throw sqlErrors.regexpPatternTooBig();
    this.#code.push(...values);
    return at;
  }

  get #nextInstructionOffset(): number {
    return this.#code.length;
  }

  #addLiteral(text: string): number {
    return this.#literals.push(text) - 1;
  }

  #addMatcher(matcher: Matcher): number {
    return this.#matchers.push(matcher) - 1;
  }

  emit(pattern: Pattern): void {
    switch (pattern.kind) {
      case 'empty':
        return;
      case 'text':
        this.#emitInstruction(pattern.ignoreCase ? CASE_FOLDED_TEXT : TEXT, this.#addLiteral(pattern.text));
        return;
      case 'set':
      case 'any':
      case 'newline':
        this.#emitInstruction(ONE_CHARACTER, this.#addMatcher(matcherOf(pattern) as Matcher));
        return;
      case 'cluster':
        this.#emitInstruction(ONE_CHARACTER, this.#addMatcher(graphemeMatcher));
        return;
      case 'position':
        this.#emitInstruction(ASSERT_ANCHOR, ANCHOR_KINDS.indexOf(pattern.at), unixLineEndsFlag(pattern.lineEnds));
        return;
      case 'sequence':
        for (const part of pattern.parts) this.emit(part);
        return;
      case 'choice':
        this.#emitAlternation(pattern.branches);
        return;
      case 'capture':
        if (this.#groupsEnclosingBackreferences.has(pattern.index)) {
          const start = this.#registerCount++;
          this.#emitInstruction(SAVE_POSITION, start);
          this.emit(pattern.body);
          this.#emitInstruction(GROUP, start, pattern.index);
          return;
        }
        this.#emitInstruction(SAVE_POSITION, 2 * pattern.index);
        this.emit(pattern.body);
        this.#emitInstruction(SAVE_POSITION, 2 * pattern.index + 1);
        return;
      case 'repeat':
        this.#emitRepeat(pattern);
        return;
      case 'atomic':
        this.#emitAtomicGroup(pattern.body);
        return;
      case 'look':
        if (pattern.negated) this.#negativeLookaround(pattern.body, pattern.behind);
        else this.#lookaround(pattern.body, pattern.behind);
        return;
      case 'reference':
        this.#emitInstruction(MATCH_BACKREFERENCE, pattern.index, pattern.ignoreCase ? 1 : 0);
    }
  }

  #emitAlternation(branches: readonly Pattern[]): void {
    const exits: number[] = [];
    branches.forEach((branch, i) => {
      if (i === branches.length - 1) {
        this.emit(branch);
        return;
      }
      const split = this.#emitInstruction(SPLIT, 0);
      this.emit(branch);
      exits.push(this.#emitInstruction(JUMP, 0));
      this.#code[split + 1] = this.#nextInstructionOffset;
    });
    for (const exit of exits) this.#code[exit + 1] = this.#nextInstructionOffset;
  }

  #emitRepeat({ body, min, max, mode }: Extract<Pattern, { kind: 'repeat' }>): void {
    if (max === 0) return;
    const most = max === Number.POSITIVE_INFINITY ? UNBOUNDED : max;
    const matcher = matcherOf(body);
    if (matcher !== undefined) {
      const loop = mode === 'greedy' ? GREEDY : mode === 'lazy' ? LAZY : POSSESSIVE;
      this.#emitInstruction(loop, this.#addMatcher(matcher), min, most);
      return;
    }
    if (mode === 'possessive') {
      this.#emitAtomicGroup({ kind: 'repeat', body, min, max, mode: 'greedy' });
      return;
    }
    if (mode === 'greedy' && min <= 1 && most === UNBOUNDED && matchLengthBounds(body).min > 0) {
      this.#emitStarOrPlus(body, min === 1);
      return;
    }
    const counter = this.#registerCount++;
    const start = this.#registerCount++;
    this.#emitInstruction(SET, counter, 0);
    const loop = this.#emitInstruction(LOOP, counter, start, min, most, mode === 'lazy' ? 1 : 0, 0);
    this.emit(body);
    this.#emitInstruction(REPEAT, start, loop);
    this.#code[loop + 6] = this.#nextInstructionOffset;
  }

  /** Emits `*` or `+` for a body that always consumes input, which needs no counter or start register. */
  #emitStarOrPlus(body: Pattern, isNeededOnce: boolean): void {
    const loop = this.#nextInstructionOffset;
    if (isNeededOnce) this.emit(body);
    const split = this.#emitInstruction(SPLIT, 0);
    if (!isNeededOnce) this.emit(body);
    this.#emitInstruction(JUMP, loop);
    this.#code[split + 1] = this.#nextInstructionOffset;
  }

  #emitAtomicGroup(body: Pattern): void {
    const height = this.#registerCount++;
    this.#emitInstruction(MARK_STACK, height);
    this.emit(body);
    this.#emitInstruction(DISCARD_BACKTRACK_POINTS, height);
  }

  #lookaround(body: Pattern, behind: boolean): void {
    const height = this.#registerCount++;
    const position = this.#registerCount++;
    this.#emitInstruction(SAVE_POSITION, position);
    this.#emitInstruction(MARK_STACK, height);
    if (behind) this.#lookbehind(body, position);
    else this.emit(body);
    this.#emitInstruction(DISCARD_BACKTRACKING_AND_REWIND, height, position);
  }

  #negativeLookaround(body: Pattern, behind: boolean): void {
    const height = this.#registerCount++;
    const position = this.#registerCount++;
    this.#emitInstruction(SAVE_POSITION, position);
    this.#emitInstruction(MARK_STACK, height);
    const split = this.#emitInstruction(SPLIT, 0);
    if (behind) this.#lookbehind(body, position);
    else this.emit(body);
    this.#emitInstruction(DISCARD_BACKTRACKING_AND_FAIL, height);
    this.#code[split + 1] = this.#nextInstructionOffset;
  }

  /** Emits a lookbehind, which tries the body from every start position that could end here. */
  #lookbehind(body: Pattern, position: number): void {
    const { min, max } = matchLengthBounds(body);
    const length = this.#registerCount++;
    this.#emitInstruction(SET, length, min);
    const loop = this.#emitInstruction(LOOKBEHIND_START, position, length, max);
    const split = this.#emitInstruction(SPLIT, 0);
    const enter = this.#emitInstruction(JUMP, 0);
    this.#code[split + 1] = this.#emitInstruction(LOOKBEHIND_RETRY, length, loop);
    this.#code[enter + 1] = this.#nextInstructionOffset;
    this.emit(body);
    this.#emitInstruction(LOOKBEHIND_END, position);
  }
}

function unixLineEndsFlag(lineEnds: LineEnds): 0 | 1 {
  return lineEnds === 'unix' ? 1 : 0;
}

/** Returns the matcher of a single-character pattern. Loops over such patterns have their own opcodes. */
function matcherOf(pattern: Pattern): Matcher | undefined {
  switch (pattern.kind) {
    case 'set':
      return setMatcher(pattern.set);
    case 'any':
      return dotMatcher(pattern.everything, pattern.lineEnds);
    case 'newline':
      return newlineMatcher;
    case 'text': {
      const codePoint = pattern.text.codePointAt(0);
      if (pattern.ignoreCase || codePoint === undefined) return undefined;
      const isOne = String.fromCodePoint(codePoint).length === pattern.text.length;
      return isOne ? setMatcher({ has: (other) => other === codePoint }) : undefined;
    }
    default:
      return undefined;
  }
}
