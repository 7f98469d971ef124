/** The JSON parser. It reports syntax errors as MySQL's error 3141, with their position. */

import type { YieldPoint } from '../../../base/index.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { type JsonNode, jsonObject, largeJsonObject, MAX_JSON_DEPTH } from '../../types/json.ts';
import type { MemoryTracker } from '../evaluation-context.ts';
import { checkMemoryFor } from '../working-memory.ts';

/** A syntax error and its offset in bytes. */
export class JsonSyntaxError extends Error {
  readonly position: number;
  constructor(reason: string, position: number) {
    super(reason);
    this.position = position;
  }
}

/**
 * Throws error 3141, naming `argument` and `functionName`, or error 3157 if the document is nested too deeply. `memory`
 * throws if the tree would exceed the quota; a tree can be seventy times as large as its text.
 */
export function parseJsonText(text: string, argument: number, functionName: string, memory?: MemoryTracker): JsonNode {
  try {
    return parseJson(text, memory);
  } catch (error) {
    if (!(error instanceof JsonSyntaxError)) throw error;
    throw sqlErrors.invalidJsonTextInParam(argument, functionName, error.message, error.position);
  }
}

/** Returns undefined if `text` is not valid JSON. */
export function tryParseJson(text: string, memory?: MemoryTracker): JsonNode | undefined {
  try {
    return parseJson(text, memory);
  } catch (error) {
    if (error instanceof JsonSyntaxError) return undefined;
    throw error;
  }
}

/** Like `parseJsonText`, but throws JsonSyntaxError. */
export function parseJson(text: string, memory?: MemoryTracker): JsonNode {
  return new Parser(text, memory).document();
}

const CHARACTERS_PER_YIELD = 1 << 14;
/** Sorting more members than this yields too. */
const LARGE_OBJECT_MEMBERS = 2048;

/** Like `parseJson`, but yields. Other statements run meanwhile, so the growing tree is charged to `memory`. */
export async function parseLargeJson(text: string, memory: MemoryTracker, yieldPoint: YieldPoint): Promise<JsonNode> {
  const unfilled = new Map<Map<string, JsonNode>, readonly Member[]>();
  const parser = new Parser(text, undefined, (members) => {
    if (members.length <= LARGE_OBJECT_MEMBERS) return jsonObject(members);
    const object = new Map<string, JsonNode>();
    unfilled.set(object, members);
    return object;
  });
  let chargedBytes = 0;
  try {
    let root: JsonNode | undefined;
    while (root === undefined) {
      root = parser.advance(CHARACTERS_PER_YIELD);
      memory.consume(parser.sizeBytes - chargedBytes);
      chargedBytes = parser.sizeBytes;
      await yieldPoint();
    }
    for (const [object, members] of unfilled) await largeJsonObject(members, yieldPoint, object);
    return root;
  } finally {
    memory.release(chargedBytes);
  }
}

/** The estimated heap sizes of nodes, and the interval in bytes between checks of the memory quota. */
const VALUE_HEAP_BYTES = 40;
const CONTAINER_HEAP_BYTES = 200;
const MEMORY_CHECK_INTERVAL_BYTES = 1 << 20;

const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const FRACTION_OR_EXPONENT = /[.eE]/;
const PLAIN_STRING = /[^"\\\x00-\x1f]*/y;
const ESCAPES: Readonly<Record<string, string>> = {
  '"': '"',
  '\\': '\\',
  '/': '/',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
};

function isSpace(code: number): boolean {
  return code === 0x20 || code === 0x0a || code === 0x09 || code === 0x0d;
}

type Member = [string, JsonNode];

/** An array or object whose end has not been reached. The last member of an object still lacks its value. */
type OpenContainer =
  { readonly closer: ']'; readonly items: JsonNode[] } | { readonly closer: '}'; readonly items: Member[] };

/** It keeps its own stack instead of recursing, so that it can pause between any two values. */
class Parser {
  sizeBytes = 0;
  readonly #text: string;
  readonly #memory: MemoryTracker | undefined;
  readonly #objectOf: (members: readonly Member[]) => JsonNode;
  readonly #open: OpenContainer[] = [];
  #offset = 0;
  #nextMemoryCheckBytes = MEMORY_CHECK_INTERVAL_BYTES;

  constructor(
    text: string,
    memory: MemoryTracker | undefined,
    objectOf: (members: readonly Member[]) => JsonNode = jsonObject,
  ) {
    this.#text = text;
    this.#memory = memory;
    this.#objectOf = objectOf;
    this.#skipWhitespace();
    if (this.#offset >= text.length) throw this.#error('The document is empty.', this.#offset);
  }

  document(): JsonNode {
    return this.advance(this.#text.length) as JsonNode;
  }

  /** Parses about so many characters. Returns the document once it is complete. */
  advance(characters: number): JsonNode | undefined {
    for (const end = this.#offset + characters; this.#offset <= end;) {
      let value = this.#parseValue();
      while (value !== undefined && this.#open.length > 0) value = this.#addToContainer(value);
      if (value === undefined) continue;
      this.#skipWhitespace();
      if (this.#offset < this.#text.length)
        throw this.#error('The document root must not be followed by other values.', this.#offset);
      return value;
    }
    return undefined;
  }

  #error(reason: string, offset: number): JsonSyntaxError {
    return new JsonSyntaxError(reason, Buffer.byteLength(this.#text.slice(0, offset)));
  }

  #skipWhitespace(): void {
    while (this.#offset < this.#text.length && isSpace(this.#text.charCodeAt(this.#offset))) this.#offset++;
  }

  /** Returns undefined if it has only opened a container. */
  #parseValue(): JsonNode | undefined {
    if (this.#open.length >= MAX_JSON_DEPTH) throw sqlErrors.jsonDocumentTooDeep();
    const character = this.#text[this.#offset];
    this.sizeBytes += character === '{' || character === '[' ? CONTAINER_HEAP_BYTES : VALUE_HEAP_BYTES;
    if (this.sizeBytes > this.#nextMemoryCheckBytes) this.#checkMemory();
    switch (character) {
      case '{':
        return this.#openContainer({ closer: '}', items: [] });
      case '[':
        return this.#openContainer({ closer: ']', items: [] });
      case '"':
        return this.#parseString();
      case 't':
        return this.#parseKeyword('true', true);
      case 'f':
        return this.#parseKeyword('false', false);
      case 'n':
        return this.#parseKeyword('null', null);
      default:
        return this.#parseNumber();
    }
  }

  #checkMemory(): void {
    if (this.#memory !== undefined) checkMemoryFor(this.#memory, this.sizeBytes);
    this.#nextMemoryCheckBytes += MEMORY_CHECK_INTERVAL_BYTES;
  }

  #parseKeyword<T extends JsonNode>(word: string, value: T): T {
    if (!this.#text.startsWith(word, this.#offset)) {
      const matching = [...word].findIndex((letter, i) => this.#text[this.#offset + i] !== letter);
      throw this.#error('Invalid value.', this.#offset + matching);
    }
    this.#offset += word.length;
    return value;
  }

  #parseNumber(): JsonNode {
    NUMBER.lastIndex = this.#offset;
    const start = this.#offset;
    if (!NUMBER.test(this.#text)) throw this.#error('Invalid value.', this.#text[start] === '-' ? start + 1 : start);
    const text = this.#text.slice(start, NUMBER.lastIndex);
    this.#offset = NUMBER.lastIndex;
    this.#checkEndOfNumber(text);
    const value = Number(text);
    if (Number.isFinite(value) && !FRACTION_OR_EXPONENT.test(text)) {
      if (Number.isSafeInteger(value)) return BigInt(value);
      const whole = BigInt(text);
      return whole >= -(2n ** 63n) && whole < 2n ** 64n ? whole : value;
    }
    if (!Number.isFinite(value)) throw this.#error('Number too big to be stored in double.', start);
    return value;
  }

  /** Throws if a point or an exponent without digits follows the number. */
  #checkEndOfNumber(number: string): void {
    const next = this.#text[this.#offset];
    if (next === '.' && !FRACTION_OR_EXPONENT.test(number))
      throw this.#error('Miss fraction part in number.', this.#offset + 1);
    if ((next !== 'e' && next !== 'E') || /e/i.test(number)) return;
    const hasSign = /[+-]/.test(this.#text.charAt(this.#offset + 1));
    throw this.#error('Miss exponent in number.', this.#offset + (hasSign ? 2 : 1));
  }

  #parseString(): string {
    let result = '';
    this.#offset++;
    for (;;) {
      PLAIN_STRING.lastIndex = this.#offset;
      PLAIN_STRING.test(this.#text);
      result += this.#text.slice(this.#offset, PLAIN_STRING.lastIndex);
      this.#offset = PLAIN_STRING.lastIndex;
      const character = this.#text[this.#offset];
      if (character === '"') break;
      if (character !== '\\') {
        throw this.#error(
          character === undefined ? 'Missing a closing quotation mark in string.' : 'Invalid encoding in string.',
          this.#offset,
        );
      }
      result += this.#parseEscape();
    }
    this.#offset++;
    return result;
  }

  #parseEscape(): string {
    const letter = this.#text[this.#offset + 1];
    if (letter === 'u') return this.#parseUnicodeEscape();
    const plain = letter === undefined ? undefined : ESCAPES[letter];
    if (plain === undefined) throw this.#error('Invalid escape character in string.', this.#offset);
    this.#offset += 2;
    return plain;
  }

  /** Parses one \u escape, or the two of a surrogate pair. */
  #parseUnicodeEscape(): string {
    const start = this.#offset;
    const first = this.#parseCodeUnit(start);
    if (first < 0xd800 || first > 0xdfff) return String.fromCharCode(first);
    const second = first < 0xdc00 && this.#text.startsWith('\\u', this.#offset) ? this.#parseCodeUnit(start) : 0;
    if (second < 0xdc00 || second > 0xdfff) throw this.#error('The surrogate pair in string is invalid.', start);
    return String.fromCharCode(first, second);
  }

  #parseCodeUnit(errorOffset: number): number {
    const digits = this.#text.slice(this.#offset + 2, this.#offset + 6);
    if (!/^[0-9a-fA-F]{4}$/.test(digits))
      throw this.#error('Incorrect hex digit after \\u escape in string.', errorOffset);
    this.#offset += 6;
    return Number.parseInt(digits, 16);
  }

  /** Returns the container if it is empty. */
  #openContainer(container: OpenContainer): JsonNode | undefined {
    this.#open.push(container);
    this.#offset++;
    this.#skipWhitespace();
    return this.#text[this.#offset] === container.closer ? this.#closeContainer() : this.#moveToValue(container);
  }

  /** Returns the innermost container if `value` is its last. */
  #addToContainer(value: JsonNode): JsonNode | undefined {
    const container = this.#open[this.#open.length - 1]!;
    const { closer, items } = container;
    if (closer === ']') items.push(value);
    else items[items.length - 1]![1] = value;
    this.#skipWhitespace();
    const character = this.#text[this.#offset];
    if (character === closer) return this.#closeContainer();
    if (character !== ',') {
      const item = closer === ']' ? 'an array element' : 'an object member';
      throw this.#error(`Missing a comma or '${closer}' after ${item}.`, this.#offset);
    }
    this.#offset++;
    this.#skipWhitespace();
    return this.#moveToValue(container);
  }

  #closeContainer(): JsonNode {
    const { closer, items } = this.#open.pop()!;
    this.#offset++;
    return closer === ']' ? items : this.#objectOf(items);
  }

  #moveToValue({ closer, items }: OpenContainer): undefined {
    if (closer === ']') return;
    if (this.#text[this.#offset] !== '"') throw this.#error('Missing a name for object member.', this.#offset);
    items.push([this.#parseString(), null]);
    this.#skipWhitespace();
    if (this.#text[this.#offset] !== ':')
      throw this.#error('Missing a colon after a name of object member.', this.#offset);
    this.#offset++;
    this.#skipWhitespace();
  }
}
