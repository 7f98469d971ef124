/**
 * The entry point of the regular expression engine, which implements ICU's syntax and semantics, as MySQL uses them, on
 * UTF-16 strings.
 */

import { type FirstCharacters, firstCharacters } from './first-characters.ts';
import { BacktrackingMachine, type Limits, NO_MATCH, PAUSED } from './machine.ts';
import { type NativePattern, nativePattern } from './native.ts';
import { parsePattern } from './parser.ts';
import type { Flags } from './pattern-reader.ts';
import { compileProgram, type Program } from './program.ts';
import { isAnchored } from './syntax.ts';

export interface RegexMatch {
  readonly start: number;
  readonly end: number;
  /** The text of each group, starting with the whole match. It is empty for groups that did not participate. */
  readonly groups: readonly string[];
}

/**
 * Searches one string from left to right, with one budget for all its matches. A regex supports one search at a time.
 */
export interface Search {
  /** Returns the next match at or after `from`. */
  find(from: number): RegexMatch | undefined;
}

interface MachineSearch {
  readonly machine: BacktrackingMachine;
  readonly text: string;
  /** The index where the current search began, and the start of the candidate match. */
  from: number;
  start: number;
  /** Cleared once it has been called. */
  beforeLong: Limits['beforeLong'];
}

const NON_ASCII = /[^\0-\x7f]/;

export class Regex {
  readonly groups: number;
  readonly names: ReadonlyMap<string, number>;
  readonly #program: Program;
  readonly #firstCharacters: FirstCharacters;
  readonly #isAnchored: boolean;
  readonly #native: NativePattern | undefined;
  #machine: BacktrackingMachine | undefined;

  /** Throws MySQL's error for an invalid pattern. */
  constructor(source: string, flags: Flags) {
    const parsed = parsePattern(source, flags);
    this.groups = parsed.groups;
    this.names = parsed.names;
    this.#program = compileProgram(parsed);
    this.#firstCharacters = firstCharacters(parsed.pattern);
    this.#isAnchored = isAnchored(parsed.pattern);
    this.#native = nativePattern(parsed.pattern);
  }

  /** `limits` is called only if the backtracking machine is needed. */
  search(text: string, limits: () => Limits): Search {
    const native = this.#native;
    if (native !== undefined && text.length <= native.maxLength && !NON_ASCII.test(text)) {
      return { find: (from) => findNative(native.expression, text, from) };
    }
    this.#machine ??= new BacktrackingMachine(this.#program);
    const given = limits();
    this.#machine.begin(given);
    const search: MachineSearch = { machine: this.#machine, text, from: 0, start: 0, beforeLong: given.beforeLong };
    return { find: (from) => this.#find(search, from) };
  }

  #find(search: MachineSearch, from: number): RegexMatch | undefined {
    search.from = from;
    let end = this.#matchFrom(search, from);
    if (end === PAUSED) this.#reportSlowMatch(search);
    while (end === PAUSED) end = this.#resume(search);
    if (end === NO_MATCH) return undefined;
    const { machine, text, start } = search;
    return { start, end, groups: groupTexts(text, machine.groups(start, end)) };
  }

  /** Reports a long search. Other searches may run between its steps, so it takes ownership of the machine. */
  #reportSlowMatch(search: MachineSearch): void {
    const { beforeLong } = search;
    if (beforeLong === undefined) return;
    search.beforeLong = undefined;
    this.#machine = undefined;
    beforeLong(() => this.#resume(search) !== PAUSED);
  }

  /** Returns the machine's result for the first start position from `first` on that does not fail. */
  #matchFrom(search: MachineSearch, first: number): number {
    const { machine, text, from } = search;
    const last = this.#isAnchored ? 0 : text.length;
    for (let start = first; start <= last; start++) {
      if (!this.#canMatchStartAt(text, start)) continue;
      search.start = start;
      const end = machine.match(text, start, from);
      if (end !== NO_MATCH) return end;
    }
    return NO_MATCH;
  }

  #resume(search: MachineSearch): number {
    const end = search.machine.resume(search.text, search.from);
    return end === NO_MATCH ? this.#matchFrom(search, search.start + 1) : end;
  }

  #canMatchStartAt(text: string, at: number): boolean {
    const { ascii, others, nullable } = this.#firstCharacters;
    if (nullable) return (text.charCodeAt(at) & 0xfc00) !== 0xdc00 || (text.charCodeAt(at - 1) & 0xfc00) !== 0xd800;
    const code = text.charCodeAt(at);
    if (code < ascii.length) return ascii[code] === 1;
    return others && (code & 0xfc00) !== 0xdc00;
  }
}

function findNative(expression: RegExp, text: string, from: number): RegexMatch | undefined {
  expression.lastIndex = from;
  const match = expression.exec(text);
  if (match === null) return undefined;
  const groups = match.length === 1 ? match : Array.from(match, (group: string | undefined) => group ?? '');
  return { start: match.index, end: match.index + match[0].length, groups };
}

function groupTexts(text: string, found: Int32Array): string[] {
  const groups: string[] = [];
  for (let i = 0; i < found.length; i += 2) {
    const start = found[i] as number;
    groups.push(start < 0 ? '' : text.slice(start, found[i + 1]));
  }
  return groups;
}
