/**
 * Parses and evaluates JSON paths: `$`, `.key`, `."any key"`, `.*`, `[n]`, `[last-n]`, `[n to m]`, `[*]` and `**`.
 * Applied to a value that is not an array, `[0]` and `[last]` select the value itself.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { isJsonArray, isJsonObject, type JsonNode } from '../../types/json.ts';
import { quoteJson } from '../../types/json-text.ts';
import { tryParseJson } from './parse-json.ts';

/** An array index, counted from the start or back from `last`. */
export interface ArrayIndex {
  readonly fromEnd: boolean;
  readonly offset: number;
}

export type PathLeg =
  | { readonly kind: 'member'; readonly key: string }
  | { readonly kind: 'cell'; readonly index: ArrayIndex }
  | { readonly kind: 'range'; readonly from: ArrayIndex; readonly to: ArrayIndex }
  | { readonly kind: 'any member' }
  | { readonly kind: 'any cell' }
  | { readonly kind: 'ellipsis' };

export interface JsonPath {
  readonly legs: readonly PathLeg[];
  /** Whether the path can match several values. */
  readonly isMulti: boolean;
}

const MAX_PATH_LEGS = 100;
const SPACES = /[ \t\n\r]*/y;
const IDENTIFIER = /[\p{L}\p{Nl}$_][\p{L}\p{Nl}\p{Mn}\p{Mc}\p{Nd}\p{Pc}$\u200c\u200d]*/uy;
const INDEX = /(?:(last)(?:[ \t\n\r]*-[ \t\n\r]*(\d+))?|(\d+))/y;
const TO_KEYWORD = /[ \t\n\r]+to[ \t\n\r]+/y;

/** Throws error 3143 with the position of the syntax error. */
export function parseJsonPath(text: string): JsonPath {
  return new PathParser(text).parse();
}

class PathParser {
  readonly #text: string;
  readonly #legs: PathLeg[] = [];
  #offset = 0;

  constructor(text: string) {
    this.#text = text;
  }

  parse(): JsonPath {
    this.#skipWhitespace();
    if (this.#text[this.#offset] !== '$') this.#fail(Math.min(1, this.#text.length));
    this.#offset++;
    for (this.#skipWhitespace(); this.#offset < this.#text.length; this.#skipWhitespace()) {
      if (this.#legs.length >= MAX_PATH_LEGS) this.#fail(this.#offset);
      this.#legs.push(this.#parseLeg());
    }
    if (this.#legs.at(-1)?.kind === 'ellipsis') this.#fail(this.#offset);
    return { legs: this.#legs, isMulti: this.#legs.some((leg) => leg.kind !== 'member' && leg.kind !== 'cell') };
  }

  #fail(position: number): never {
    throw sqlErrors.invalidJsonPath(position);
  }

  #skipWhitespace(): void {
    this.#match(SPACES);
  }

  #match(pattern: RegExp): RegExpExecArray | null {
    pattern.lastIndex = this.#offset;
    const match = pattern.exec(this.#text);
    if (match !== null) this.#offset += match[0].length;
    return match;
  }

  #parseLeg(): PathLeg {
    switch (this.#text[this.#offset]) {
      case '.':
        this.#offset++;
        return this.#parseMemberLeg();
      case '[':
        this.#offset++;
        return this.#parseArrayLeg();
      case '*':
        if (this.#text[this.#offset + 1] !== '*') this.#fail(this.#offset);
        this.#offset += 2;
        if (this.#text[this.#offset] === '*') this.#fail(this.#offset);
        return { kind: 'ellipsis' };
      default:
        return this.#fail(this.#offset);
    }
  }

  #parseMemberLeg(): PathLeg {
    this.#skipWhitespace();
    const character = this.#text[this.#offset];
    if (character === '*') {
      this.#offset++;
      return { kind: 'any member' };
    }
    if (character === '"') return { kind: 'member', key: this.#quotedKey() };
    const match = this.#match(IDENTIFIER);
    if (match === null) return this.#fail(this.#endOfWord());
    return { kind: 'member', key: match[0] };
  }

  /** MySQL reports the position after a word that is not a valid key. */
  #endOfWord(): number {
    let at = this.#offset;
    while (at < this.#text.length && !'.[* '.includes(this.#text[at] as string)) at++;
    return at;
  }

  #quotedKey(): string {
    const start = this.#offset;
    for (let at = start + 1; at < this.#text.length; at++) {
      if (this.#text[at] === '\\') at++;
      else if (this.#text[at] === '"') {
        const key = tryParseJson(this.#text.slice(start, at + 1));
        if (typeof key !== 'string') break;
        this.#offset = at + 1;
        return key;
      }
    }
    return this.#fail(this.#text.length);
  }

  #parseArrayLeg(): PathLeg {
    this.#skipWhitespace();
    if (this.#text[this.#offset] === '*') {
      this.#offset++;
      this.#expectClosingBracket();
      return { kind: 'any cell' };
    }
    const from = this.#parseArrayIndex();
    if (this.#match(TO_KEYWORD) !== null) {
      const to = this.#parseArrayIndex();
      if (from.fromEnd === to.fromEnd && (from.fromEnd ? from.offset < to.offset : from.offset > to.offset)) {
        this.#fail(this.#offset);
      }
      this.#expectClosingBracket();
      return { kind: 'range', from, to };
    }
    this.#expectClosingBracket();
    return { kind: 'cell', index: from };
  }

  #parseArrayIndex(): ArrayIndex {
    const match = this.#match(INDEX);
    if (match === null) return this.#fail(this.#offset);
    const offset = Number(match[3] ?? match[2] ?? 0);
    if (offset > 0xffff_ffff) this.#fail(this.#offset);
    return { fromEnd: match[1] !== undefined, offset };
  }

  #expectClosingBracket(): void {
    this.#skipWhitespace();
    if (this.#text[this.#offset] !== ']')
      this.#fail(Math.min(this.#offset + (this.#text[this.#offset] === '+' ? 1 : 0), this.#text.length));
    this.#offset++;
  }
}

/** Returns the absolute index in an array of `length`. It may be out of bounds. */
export function resolveIndex(index: ArrayIndex, length: number): number {
  return index.fromEnd ? length - 1 - index.offset : index.offset;
}

/** Returns all values that the path matches, in document order and without duplicates. */
export function selectJson(root: JsonNode, path: JsonPath): JsonNode[] {
  if (!path.isMulti) {
    const found = selectOne(root, path.legs, path.legs.length);
    return found === undefined ? [] : [found];
  }
  return [...locateJson(root, path).values()];
}

/** Like `selectJson`, but maps the location of each match (a path without its `$`) to its value. */
export function locateJson(root: JsonNode, path: JsonPath): ReadonlyMap<string, JsonNode> {
  const found = new Map<string, JsonNode>();
  new PathMatchCollector(path.legs, found).visit(root, 0, '');
  return found;
}

/** Returns the value at the first `count` legs of a path without wildcards. */
export function selectOne(root: JsonNode, legs: readonly PathLeg[], count: number): JsonNode | undefined {
  let node = root;
  for (let i = 0; i < count; i++) {
    const leg = legs[i] as PathLeg;
    if (leg.kind === 'member') {
      const next = isJsonObject(node) ? node.get(leg.key) : undefined;
      if (next === undefined) return undefined;
      node = next;
    } else if (leg.kind === 'cell') {
      const cells = isJsonArray(node) ? node : [node];
      const next = cells[resolveIndex(leg.index, cells.length)];
      if (next === undefined) return undefined;
      node = next;
    }
  }
  return node;
}

/**
 * Evaluates a path with wildcards. Matches are keyed by location, so a value that is reached twice is returned once.
 */
class PathMatchCollector {
  readonly #legs: readonly PathLeg[];
  readonly #matchesByPath: Map<string, JsonNode>;
  /**
   * The locations that each `**` has visited, if the path has several. Without this the number of visits would grow
   * exponentially.
   */
  readonly #visitedStates: Set<string> | undefined;

  constructor(legs: readonly PathLeg[], found: Map<string, JsonNode>) {
    this.#legs = legs;
    this.#matchesByPath = found;
    this.#visitedStates = legs.filter(({ kind }) => kind === 'ellipsis').length > 1 ? new Set() : undefined;
  }

  visit(node: JsonNode, position: number, location: string): void {
    const leg = this.#legs[position];
    if (leg === undefined) {
      this.#matchesByPath.set(location, node);
      return;
    }
    switch (leg.kind) {
      case 'member': {
        const next = isJsonObject(node) ? node.get(leg.key) : undefined;
        if (next !== undefined) this.visit(next, position + 1, memberLocation(location, leg.key));
        return;
      }
      case 'any member':
        if (isJsonObject(node)) this.#visitMembers(node, position + 1, location);
        return;
      case 'cell':
        this.#visitElementRange(node, leg.index, leg.index, position + 1, location);
        return;
      case 'range':
        this.#visitElementRange(node, leg.from, leg.to, position + 1, location);
        return;
      case 'any cell':
        if (isJsonArray(node)) this.#visitAllElements(node, position + 1, location);
        return;
      case 'ellipsis':
        if (this.#visitedStates?.has(`${position}${location}`) === true) return;
        this.#visitedStates?.add(`${position}${location}`);
        this.visit(node, position + 1, location);
        if (isJsonObject(node)) this.#visitMembers(node, position, location);
        if (isJsonArray(node)) this.#visitAllElements(node, position, location);
    }
  }

  #visitAllElements(node: readonly JsonNode[], position: number, location: string): void {
    for (const [i, cell] of node.entries()) this.visit(cell, position, `${location}[${i}]`);
  }

  #visitMembers(node: ReadonlyMap<string, JsonNode>, position: number, location: string): void {
    for (const [key, value] of node) this.visit(value, position, memberLocation(location, key));
  }

  #visitElementRange(node: JsonNode, from: ArrayIndex, to: ArrayIndex, position: number, location: string): void {
    if (!isJsonArray(node)) {
      if (resolveIndex(from, 1) <= 0 && resolveIndex(to, 1) >= 0) this.visit(node, position, location);
      return;
    }
    const first = resolveIndex(from, node.length);
    const last = Math.min(resolveIndex(to, node.length), node.length - 1);
    for (let i = Math.max(0, first); i <= last; i++) this.visit(node[i] as JsonNode, position, `${location}[${i}]`);
  }
}

/** Appends `.key` to a location, quoting the key unless it is an identifier. */
export function memberLocation(location: string, key: string): string {
  IDENTIFIER.lastIndex = 0;
  const plain = IDENTIFIER.exec(key)?.[0] === key;
  return `${location}.${plain ? key : quoteJson(key)}`;
}
