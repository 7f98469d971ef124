/** The JSON parser. It reports syntax errors as MySQL's error 3141, with their position. */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { type JsonNode, jsonObject, MAX_JSON_DEPTH } from '../../types/json.ts';
import type { MemoryTracker } from '../evaluation-context.ts';
import { checkMemoryFor } from '../working-memory.ts';

/** A syntax error and its character offset. */
class JsonSyntaxError extends Error {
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
    return new Parser(text, memory).document();
  } catch (error) {
    if (!(error instanceof JsonSyntaxError)) throw error;
    throw sqlErrors.invalidJsonTextInParam(argument, functionName, error.message, error.position);
  }
}

/** Returns undefined if `text` is not valid JSON. */
export function tryParseJson(text: string, memory?: MemoryTracker): JsonNode | undefined {
  try {
    return new Parser(text, memory).document();
  } catch (error) {
    if (error instanceof JsonSyntaxError) return undefined;
    throw error;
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

class Parser {
  readonly #text: string;
  readonly #memory: MemoryTracker | undefined;
  #offset = 0;
  #sizeBytes = 0;
  #nextMemoryCheckBytes = MEMORY_CHECK_INTERVAL_BYTES;

  constructor(text: string, memory: MemoryTracker | undefined) {
    this.#text = text;
    this.#memory = memory;
  }

  document(): JsonNode {
    this.#skipWhitespace();
    if (this.#offset >= this.#text.length) throw new JsonSyntaxError('The document is empty.', this.#offset);
    const node = this.#parseValue(1);
    this.#skipWhitespace();
    if (this.#offset < this.#text.length) {
      throw new JsonSyntaxError('The document root must not be followed by other values.', this.#offset);
    }
    return node;
  }

  #skipWhitespace(): void {
    while (this.#offset < this.#text.length && isSpace(this.#text.charCodeAt(this.#offset))) this.#offset++;
  }

  #parseValue(depth: number): JsonNode {
    if (depth > MAX_JSON_DEPTH) throw sqlErrors.jsonDocumentTooDeep();
    const character = this.#text[this.#offset];
    this.#sizeBytes += character === '{' || character === '[' ? CONTAINER_HEAP_BYTES : VALUE_HEAP_BYTES;
    if (this.#sizeBytes > this.#nextMemoryCheckBytes) this.#checkMemory();
    switch (character) {
      case '{':
        return this.#parseObject(depth);
      case '[':
        return this.#parseArray(depth);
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
    if (this.#memory !== undefined) checkMemoryFor(this.#memory, this.#sizeBytes);
    this.#nextMemoryCheckBytes += MEMORY_CHECK_INTERVAL_BYTES;
  }

  #parseKeyword<T extends JsonNode>(word: string, value: T): T {
    if (!this.#text.startsWith(word, this.#offset)) {
      const matching = [...word].findIndex((letter, i) => this.#text[this.#offset + i] !== letter);
      throw new JsonSyntaxError('Invalid value.', this.#offset + matching);
    }
    this.#offset += word.length;
    return value;
  }

  #parseNumber(): JsonNode {
    NUMBER.lastIndex = this.#offset;
    if (!NUMBER.test(this.#text)) throw new JsonSyntaxError('Invalid value.', this.#offset);
    const text = this.#text.slice(this.#offset, NUMBER.lastIndex);
    this.#offset = NUMBER.lastIndex;
    const value = Number(text);
    if (Number.isFinite(value) && !FRACTION_OR_EXPONENT.test(text)) {
      if (Number.isSafeInteger(value)) return BigInt(value);
      const whole = BigInt(text);
      return whole >= -(2n ** 63n) && whole < 2n ** 64n ? whole : value;
    }
    if (!Number.isFinite(value)) throw new JsonSyntaxError('Number too big to be stored in double.', this.#offset);
    return value;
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
        throw new JsonSyntaxError(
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
    if (letter === 'u') {
      const digits = this.#text.slice(this.#offset + 2, this.#offset + 6);
      if (!/^[0-9a-fA-F]{4}$/.test(digits)) {
        throw new JsonSyntaxError('Incorrect hex digit after \\u escape in string.', this.#offset);
      }
      this.#offset += 6;
      return String.fromCharCode(Number.parseInt(digits, 16));
    }
    const plain = letter === undefined ? undefined : ESCAPES[letter];
    if (plain === undefined) throw new JsonSyntaxError('Invalid escape character in string.', this.#offset);
    this.#offset += 2;
    return plain;
  }

  #parseArray(depth: number): JsonNode {
    const items: JsonNode[] = [];
    this.#offset++;
    this.#skipWhitespace();
    if (this.#text[this.#offset] === ']') {
      this.#offset++;
      return items;
    }
    for (;;) {
      this.#skipWhitespace();
      items.push(this.#parseValue(depth + 1));
      this.#skipWhitespace();
      const character = this.#text[this.#offset];
      if (character === ']') break;
      if (character !== ',') throw new JsonSyntaxError('Missing a comma or ] after an array element.', this.#offset);
      this.#offset++;
    }
    this.#offset++;
    return items;
  }

  #parseObject(depth: number): JsonNode {
    const members: [string, JsonNode][] = [];
    this.#offset++;
    this.#skipWhitespace();
    if (this.#text[this.#offset] === '}') {
      this.#offset++;
      return jsonObject(members);
    }
    for (;;) {
      this.#skipWhitespace();
      if (this.#text[this.#offset] !== '"')
        throw new JsonSyntaxError('Missing a name for object member.', this.#offset);
      const key = this.#parseString();
      this.#skipWhitespace();
      if (this.#text[this.#offset] !== ':') {
        throw new JsonSyntaxError('Missing a colon after a name of object member.', this.#offset);
      }
      this.#offset++;
      this.#skipWhitespace();
      members.push([key, this.#parseValue(depth + 1)]);
      this.#skipWhitespace();
      const character = this.#text[this.#offset];
      if (character === '}') break;
      if (character !== ',') throw new JsonSyntaxError('Missing a comma or } after an object member.', this.#offset);
      this.#offset++;
    }
    this.#offset++;
    return jsonObject(members);
  }
}
