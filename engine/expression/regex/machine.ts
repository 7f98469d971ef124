/**
 * The backtracking virtual machine for regular expressions. As in ICU, it has an explicit stack and a budget: exceeding
 * the time limit raises error 3699, and exceeding the stack limit error 3698.
 *
 * A stack frame is four numbers. It records an untried branch, a loop that can give back or consume more characters, or
 * the previous value of a register.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';
import type { ResumableCallStep } from '../evaluation-context.ts';
import { foldCharacter, foldText } from './case-folding.ts';
import { isLineEnd, type Matcher } from './matchers.ts';
import * as op from './program.ts';
import { isWordBoundary } from './word-boundary.ts';

/** The number of branches in one unit of regexp_time_limit. */
const BRANCHES_PER_TIME_LIMIT_UNIT = 10_000;
/**
 * After this many branches, a few milliseconds, a search counts as long and pauses. It then pauses at shorter
 * intervals.
 */
const SLOW_MATCH_BRANCHES = 2 * BRANCHES_PER_TIME_LIMIT_UNIT;
const BRANCHES_BETWEEN_PAUSES = 2000;
/** The number of characters scanned by loops that count as one branch. */
const STEPS_PER_BRANCH = 256;
const STACK_FRAME_SLOTS = 4;
const FRAME_BYTES = 8;

/** The number of stack frames that stay allocated between searches. */
const RETAINED_STACK_FRAMES = 1024;

const FRAME_RESTORE_REGISTER = -1;
const FRAME_SHRINK_GREEDY_LOOP = -2;
const FRAME_EXTEND_LAZY_LOOP = -3;

export const NO_MATCH = -1;
/** The match is not decided yet. Call `resume` to resume it. */
export const PAUSED = -2;

export interface Limits {
  /** regexp_time_limit, or 0 for no limit. */
  readonly ticks: number;
  /** regexp_stack_limit in bytes, or 0 for no limit. */
  readonly stackBytes: number;
  /**
   * Called once when a search turns out to be long. It may throw, and may run the search to completion through `step`.
   */
  readonly beforeLong?: (step: ResumableCallStep) => void;
}

export class BacktrackingMachine {
  readonly #program: op.Program;
  readonly #registers: Int32Array;
  #maxBranches = 0;
  /** The branch count at which the limits are checked next. */
  #nextLimitCheck = 0;
  #mustPause = false;
  /** The program counter at which a paused match resumes. */
  #resumePc = 0;
  #maxFrames = 0;
  #stack = new Int32Array(64 * STACK_FRAME_SLOTS);
  #stackHeight = 0;
  #branchCount = 0;
  #steps = 0;

  constructor(program: op.Program) {
    this.#program = program;
    this.#registers = new Int32Array(program.registers);
  }

  /** Starts a new budget, which covers all matches in one string. */
  begin({ ticks, stackBytes }: Limits): void {
    this.#maxBranches = ticks === 0 ? Number.POSITIVE_INFINITY : ticks * BRANCHES_PER_TIME_LIMIT_UNIT;
    this.#nextLimitCheck = Math.min(this.#maxBranches, SLOW_MATCH_BRANCHES);
    this.#mustPause = false;
    this.#maxFrames = stackBytes === 0 ? Number.POSITIVE_INFINITY : stackBytes / FRAME_BYTES;
    this.#branchCount = 0;
    this.#steps = 0;
    if (this.#stack.length > RETAINED_STACK_FRAMES * STACK_FRAME_SLOTS)
      this.#stack = new Int32Array(RETAINED_STACK_FRAMES * STACK_FRAME_SLOTS);
  }

  /** Matches at exactly `start`. Returns the end of the match, NO_MATCH or PAUSED. */
  match(text: string, start: number, searchStart: number): number {
    this.#stackHeight = 0;
    this.#registers.fill(-1);
    return this.#run(text, searchStart, 0, start);
  }

  /** Resumes a paused match. Returns the same as `match`. */
  resume(text: string, searchStart: number): number {
    return this.#run(text, searchStart, this.#resumePc, this.#resumeTextOffset);
  }

  /**
   * Returns the start and end indexes of the last match and of each group, with −1 for groups that did not participate.
   */
  groups(start: number, end: number): Int32Array {
    const found = this.#registers.slice(0, 2 * (this.#program.groups + 1));
    found[0] = start;
    found[1] = end;
    return found;
  }

  #pause(pc: number, at: number): number {
    this.#mustPause = false;
    this.#resumePc = pc;
    this.#resumeTextOffset = at;
    return PAUSED;
  }

  #run(text: string, searchStart: number, firstPc: number, start: number): number {
    const { code, texts, matchers } = this.#program;
    const registers = this.#registers;
    let pc = firstPc;
    let at = start;
    for (;;) {
      if (this.#mustPause) return this.#pause(pc, at);
      const a = code[pc + 1] as number;
      const b = code[pc + 2] as number;
      let ok = true;
      switch (code[pc]) {
        case op.MATCH:
          return at;
        case op.TEXT: {
          const wanted = texts[a] as string;
          ok = text.startsWith(wanted, at);
          at += wanted.length;
          pc += 2;
          break;
        }
        case op.CASE_FOLDED_TEXT:
          at = matchFolded(text, at, texts[a] as string);
          ok = at >= 0;
          pc += 2;
          break;
        case op.ONE_CHARACTER:
          at = (matchers[a] as Matcher).step(text, at);
          ok = at >= 0;
          pc += 2;
          break;
        case op.SPLIT:
          this.#pushBacktrackPoint(a, at, 0, 0);
          pc += 2;
          break;
        case op.JUMP:
          pc = a;
          break;
        case op.SAVE_POSITION:
          this.#setRegister(a, at);
          pc += 2;
          break;
        case op.GROUP:
          this.#setRegister(2 * b + 1, at);
          this.#setRegister(2 * b, this.#registers[a] as number);
          pc += 3;
          break;
        case op.SET:
          this.#setRegister(a, b);
          pc += 3;
          break;
        case op.ASSERT_ANCHOR:
          ok = matchesAnchor(op.ANCHOR_KINDS[a], text, at, b === 1, searchStart);
          pc += 3;
          break;
        case op.MATCH_BACKREFERENCE:
          at = matchReference(text, at, registers, a, b === 1);
          ok = at >= 0;
          pc += 3;
          break;
        case op.GREEDY:
        case op.LAZY:
        case op.POSSESSIVE:
          at = this.#matchCharacterLoop(text, at, pc);
          ok = at >= 0;
          pc += 4;
          break;
        case op.LOOP:
          pc = this.#enterOrExitLoop(pc, at);
          break;
        case op.REPEAT:
          // After an empty iteration, all further ones would be empty too.
          pc = registers[a] === at ? pc + 3 : b;
          break;
        case op.MARK_STACK:
          this.#setRegister(a, this.#stackHeight);
          // Place the mark above the frame that saves the register's previous value.
          registers[a] = this.#stackHeight;
          pc += 2;
          break;
        case op.DISCARD_BACKTRACK_POINTS:
          this.#discardBacktrackPoints(registers[a] as number);
          pc += 2;
          break;
        case op.DISCARD_BACKTRACKING_AND_REWIND:
          this.#discardBacktrackPoints(registers[a] as number);
          at = registers[b] as number;
          pc += 3;
          break;
        case op.DISCARD_BACKTRACKING_AND_FAIL:
          this.#unwind(registers[a] as number);
          ok = false;
          break;
        case op.LOOKBEHIND_START: {
          const length = registers[b] as number;
          at = (registers[a] as number) - length;
          ok = length <= (code[pc + 3] as number) && at >= 0;
          pc += 4;
          break;
        }
        case op.LOOKBEHIND_END:
          ok = at === registers[a];
          pc += 2;
          break;
        default: // op.LONGER
          this.#setRegister(a, (registers[a] as number) + 1);
          pc = b;
      }
      if (ok) continue;
      pc = this.#backtrack(text);
      if (pc < 0) return NO_MATCH;
      at = this.#resumeTextOffset;
    }
  }

  /* ---------------------------------------------------------------- loops */

  /** Matches a loop over single characters whose instruction is at `pc`. */
  #matchCharacterLoop(text: string, start: number, pc: number): number {
    const { code, matchers } = this.#program;
    const matcher = matchers[code[pc + 1] as number] as Matcher;
    const min = code[pc + 2] as number;
    const max = code[pc + 3] as number;
    const isLazy = code[pc] === op.LAZY;
    const wanted = isLazy ? min : max;
    let at = start;
    let least = min === 0 ? start : -1;
    let count = 0;
    while (count < wanted) {
      const next = matcher.step(text, at);
      if (next < 0) break;
      at = next;
      if (++count === min) least = at;
    }
    this.#countSteps(count);
    if (count < min) return -1;
    if (isLazy) {
      if (max > min) this.#pushBacktrackPoint(FRAME_EXTEND_LAZY_LOOP, pc, at, max - min);
    } else if (at > least && code[pc] === op.GREEDY) {
      this.#pushBacktrackPoint(FRAME_SHRINK_GREEDY_LOOP, pc, least, at);
    }
    return at;
  }

  /** Executes LOOP, which either enters the body or exits the loop. */
  #enterOrExitLoop(pc: number, at: number): number {
    const { code } = this.#program;
    const counter = code[pc + 1] as number;
    const startRegister = code[pc + 2] as number;
    const count = this.#registers[counter] as number;
    const exit = code[pc + 6] as number;
    const body = pc + 7;
    if (count >= (code[pc + 4] as number)) return exit;
    if (count >= (code[pc + 3] as number)) {
      if (code[pc + 5] === 1) {
        this.#pushBacktrackPoint(pc, at, count, 1);
        return exit;
      }
      this.#pushBacktrackPoint(exit, at, 0, 0);
    }
    return this.#beginIteration(counter, startRegister, count, at, body);
  }

  #beginIteration(counter: number, startRegister: number, count: number, at: number, body: number): number {
    this.#setRegister(counter, count + 1);
    this.#setRegister(startRegister, at);
    return body;
  }

  /* ---------------------------------------------------------------- the stack */

  #pushFrame(tag: number, a: number, b: number, c: number): void {
    if (this.#stackHeight > this.#maxFrames) throw sqlErrors.regexpStackOverflow();
    const at = this.#stackHeight * STACK_FRAME_SLOTS;
    if (at + STACK_FRAME_SLOTS > this.#stack.length) {
      const larger = new Int32Array(2 * this.#stack.length);
      larger.set(this.#stack);
      this.#stack = larger;
    }
    const stack = this.#stack;
    stack[at] = tag;
    stack[at + 1] = a;
    stack[at + 2] = b;
    stack[at + 3] = c;
    this.#stackHeight++;
  }

  /**
   * `tag` is FRAME_SHRINK_GREEDY_LOOP, FRAME_EXTEND_LAZY_LOOP, or the program counter to resume at, in which case `a` is the position in the
   * string.
   */
  #pushBacktrackPoint(tag: number, a: number, b: number, c: number): void {
    if (++this.#branchCount > this.#nextLimitCheck) this.#checkLimits();
    this.#pushFrame(tag, a, b, c);
  }

  #checkLimits(): void {
    if (this.#branchCount > this.#maxBranches) throw sqlErrors.regexpTimeOut();
    this.#nextLimitCheck = Math.min(this.#maxBranches, this.#branchCount + BRANCHES_BETWEEN_PAUSES);
    this.#mustPause = true;
  }

  #countSteps(steps: number): void {
    this.#steps += steps;
    if (this.#steps < STEPS_PER_BRANCH) return;
    this.#branchCount += Math.floor(this.#steps / STEPS_PER_BRANCH);
    this.#steps %= STEPS_PER_BRANCH;
  }

  #setRegister(register: number, value: number): void {
    if (this.#stackHeight > 0)
      this.#pushFrame(FRAME_RESTORE_REGISTER, register, this.#registers[register] as number, 0);
    this.#registers[register] = value;
  }

  /** Resumes the most recent branch and returns its program counter, or −1 if there is none. */
  #backtrack(text: string): number {
    while (this.#stackHeight > 0) {
      const at = --this.#stackHeight * STACK_FRAME_SLOTS;
      const stack = this.#stack;
      const tag = stack[at] as number;
      const a = stack[at + 1] as number;
      const b = stack[at + 2] as number;
      const c = stack[at + 3] as number;
      switch (tag) {
        case FRAME_RESTORE_REGISTER:
          this.#registers[a] = b;
          break;
        case FRAME_SHRINK_GREEDY_LOOP:
          this.#resumeTextOffset = this.#shrinkGreedyLoop(text, a, b, c);
          if (this.#resumeTextOffset > b)
            this.#pushBacktrackPoint(FRAME_SHRINK_GREEDY_LOOP, a, b, this.#resumeTextOffset);
          return a + 4;
        case FRAME_EXTEND_LAZY_LOOP: {
          const matcher = this.#program.matchers[this.#program.code[a + 1] as number] as Matcher;
          const next = matcher.step(text, b);
          if (next < 0) break;
          this.#resumeTextOffset = next;
          if (c > 1) this.#pushBacktrackPoint(FRAME_EXTEND_LAZY_LOOP, a, next, c === op.UNBOUNDED ? c : c - 1);
          return a + 4;
        }
        default:
          this.#resumeTextOffset = a;
          if (c === 0) return tag;
          return this.#repeatLazyLoop(tag, a, b);
      }
    }
    return -1;
  }

  #resumeTextOffset = 0;

  /** Runs one more iteration of a lazy loop. */
  #repeatLazyLoop(loop: number, at: number, count: number): number {
    const { code } = this.#program;
    return this.#beginIteration(code[loop + 1] as number, code[loop + 2] as number, count, at, loop + 7);
  }

  /** Backs a greedy loop up to a position where the following instruction could match, and returns that position. */
  #shrinkGreedyLoop(text: string, loop: number, least: number, from: number): number {
    const { code, texts } = this.#program;
    const next = code[loop + 4];
    const wanted =
      next === op.TEXT || next === op.CASE_FOLDED_TEXT ? (texts[code[loop + 5] as number] as string).charCodeAt(0) : 0;
    let at = this.#previousCharacterOffset(text, loop, from);
    if (wanted === 0 || wanted >= 128) return at;
    const start = at;
    while (at > least) {
      const there = text.charCodeAt(at);
      if (there === wanted || there >= 128 || (next === op.CASE_FOLDED_TEXT && lowerCase(there) === wanted)) break;
      at = this.#previousCharacterOffset(text, loop, at);
    }
    this.#branchCount += start - at;
    return at;
  }

  /** Returns the position one character before `at` inside a loop. */
  #previousCharacterOffset(text: string, loop: number, at: number): number {
    const matcher = this.#program.matchers[this.#program.code[loop + 1] as number] as Matcher;
    const last = text.charCodeAt(at - 1);
    if (last >= 0xdc00 && last <= 0xdfff && at > 1 && (text.charCodeAt(at - 2) & 0xfc00) === 0xd800) return at - 2;
    return matcher.pairsLineEnds && last === 10 && text.charCodeAt(at - 2) === 13 ? at - 2 : at - 1;
  }

  /** Drops the branches above a mark, but keeps the saved register values, which the branches below still need. */
  #discardBacktrackPoints(mark: number): void {
    const stack = this.#stack;
    let kept = mark;
    for (let i = mark; i < this.#stackHeight; i++) {
      if (stack[i * STACK_FRAME_SLOTS] !== FRAME_RESTORE_REGISTER) continue;
      if (kept !== i) stack.copyWithin(kept * STACK_FRAME_SLOTS, i * STACK_FRAME_SLOTS, (i + 1) * STACK_FRAME_SLOTS);
      kept++;
    }
    this.#stackHeight = kept;
  }

  /** Drops all frames above a mark and restores the registers. */
  #unwind(mark: number): void {
    const stack = this.#stack;
    while (this.#stackHeight > mark) {
      const at = --this.#stackHeight * STACK_FRAME_SLOTS;
      if (stack[at] === FRAME_RESTORE_REGISTER) this.#registers[stack[at + 1] as number] = stack[at + 2] as number;
    }
  }
}

function lowerCase(code: number): number {
  return code >= 65 && code <= 90 ? code + 32 : code;
}

/** Matches with full case folding on both sides. A character of the string must be matched completely. */
function matchFolded(text: string, start: number, wanted: string): number {
  let at = start;
  let done = 0;
  while (done < wanted.length) {
    const code = text.charCodeAt(at);
    if (code < 128) {
      if (lowerCase(code) !== wanted.charCodeAt(done)) return -1;
      done++;
      at++;
      continue;
    }
    const codePoint = text.codePointAt(at);
    if (codePoint === undefined) return -1;
    const character = String.fromCodePoint(codePoint);
    const folded = foldCharacter(character);
    if (!wanted.startsWith(folded, done)) return -1;
    done += folded.length;
    at += character.length;
  }
  return at;
}

function matchReference(text: string, at: number, registers: Int32Array, group: number, ignoreCase: boolean): number {
  const from = registers[2 * group] as number;
  const to = registers[2 * group + 1] as number;
  if (from < 0 || to < from) return -1;
  const wanted = text.slice(from, to);
  if (ignoreCase) return matchFolded(text, at, foldText(wanted));
  return text.startsWith(wanted, at) ? at + wanted.length : -1;
}

function matchesAnchor(
  position: (typeof op.ANCHOR_KINDS)[number] | undefined,
  text: string,
  at: number,
  isUnix: boolean,
  searchStart: number,
): boolean {
  const lineEnds = isUnix ? 'unix' : 'all';
  const isInsidePair =
    !isUnix && at > 0 && at < text.length && text.charCodeAt(at - 1) === 13 && text.charCodeAt(at) === 10;
  switch (position) {
    case 'text start':
      return at === 0;
    case 'text end':
      return at === text.length;
    case 'search start':
      return at === searchStart;
    case 'last line end': {
      if (at === text.length) return true;
      if (isInsidePair || !isLineEnd(text.charCodeAt(at), lineEnds)) return false;
      return at + 1 === text.length || (!isUnix && at + 2 === text.length && text.endsWith('\r\n'));
    }
    case 'line start':
      return at === 0 || (at < text.length && !isInsidePair && isLineEnd(text.charCodeAt(at - 1), lineEnds));
    case 'line end':
      return at === text.length || (!isInsidePair && isLineEnd(text.charCodeAt(at), lineEnds));
    default:
      return isWordBoundary(text, at) === (position === 'word boundary');
  }
}
