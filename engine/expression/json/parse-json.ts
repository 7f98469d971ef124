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
const VALUE_BYTES = 40;
const CONTAINER_BYTES = 200;
const STEP_BYTES = 1 << 20;

const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y;
const NOT_WHOLE = /[.eE]/;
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
  #at = 0;
  #sizeBytes = 0;
  #roomBytes = STEP_BYTES;

  constructor(text: string, memory: MemoryTracker | undefined) {
    this.#text = text;
    this.#memory = memory;
  }

  document(): JsonNode {
    this.#space();
    if (this.#at >= this.#text.length) throw new JsonSyntaxError('The document is empty.', this.#at);
    const node = this.#value(1);
    this.#space();
    if (this.#at < this.#text.length) {
      throw new JsonSyntaxError('The document root must not be followed by other values.', this.#at);
    }
    return node;
  }

  #space(): void {
    while (this.#at < this.#text.length && isSpace(this.#text.charCodeAt(this.#at))) this.#at++;
  }

  #value(depth: number): JsonNode {
    if (depth > MAX_JSON_DEPTH) throw sqlErrors.jsonDocumentTooDeep();
    const character = this.#text[this.#at];
    this.#sizeBytes += character === '{' || character === '[' ? CONTAINER_BYTES : VALUE_BYTES;
    if (this.#sizeBytes > this.#roomBytes) this.#checkMemory();
    switch (character) {
      case '{':
        return this.#object(depth);
      case '[':
        return this.#array(depth);
      case '"':
        return this.#string();
      case 't':
        return this.#word('true', true);
      case 'f':
        return this.#word('false', false);
      case 'n':
        return this.#word('null', null);
      default:
        return this.#number();
    }
  }

  #checkMemory(): void {
    if (this.#memory !== undefined) checkMemoryFor(this.#memory, this.#sizeBytes);
    this.#roomBytes += STEP_BYTES;
  }

  #word<T extends JsonNode>(word: string, value: T): T {
    if (!this.#text.startsWith(word, this.#at)) {
      const matching = [...word].findIndex((letter, i) => this.#text[this.#at + i] !== letter);
      throw new JsonSyntaxError('Invalid value.', this.#at + matching);
    }
    this.#at += word.length;
    return value;
  }

  #number(): JsonNode {
    NUMBER.lastIndex = this.#at;
    if (!NUMBER.test(this.#text)) throw new JsonSyntaxError('Invalid value.', this.#at);
    const text = this.#text.slice(this.#at, NUMBER.lastIndex);
    this.#at = NUMBER.lastIndex;
    const value = Number(text);
    if (Number.isFinite(value) && !NOT_WHOLE.test(text)) {
      if (Number.isSafeInteger(value)) return BigInt(value);
      const whole = BigInt(text);
      return whole >= -(2n ** 63n) && whole < 2n ** 64n ? whole : value;
    }
    if (!Number.isFinite(value)) throw new JsonSyntaxError('Number too big to be stored in double.', this.#at);
    return value;
  }

  #string(): string {
    let result = '';
    this.#at++;
    for (;;) {
      PLAIN_STRING.lastIndex = this.#at;
      PLAIN_STRING.test(this.#text);
      result += this.#text.slice(this.#at, PLAIN_STRING.lastIndex);
      this.#at = PLAIN_STRING.lastIndex;
      const character = this.#text[this.#at];
      if (character === '"') break;
      if (character !== '\\') {
        throw new JsonSyntaxError(
          character === undefined ? 'Missing a closing quotation mark in string.' : 'Invalid encoding in string.',
          this.#at,
        );
      }
      result += this.#escape();
    }
    this.#at++;
    return result;
  }

  #escape(): string {
    const letter = this.#text[this.#at + 1];
    if (letter === 'u') {
      const digits = this.#text.slice(this.#at + 2, this.#at + 6);
      if (!/^[0-9a-fA-F]{4}$/.test(digits)) {
        throw new JsonSyntaxError('Incorrect hex digit after \\u escape in string.', this.#at);
      }
      this.#at += 6;
      return String.fromCharCode(Number.parseInt(digits, 16));
    }
    const plain = letter === undefined ? undefined : ESCAPES[letter];
    if (plain === undefined) throw new JsonSyntaxError('Invalid escape character in string.', this.#at);
    this.#at += 2;
    return plain;
  }

  #array(depth: number): JsonNode {
    const items: JsonNode[] = [];
    this.#at++;
    this.#space();
    if (this.#text[this.#at] === ']') {
      this.#at++;
      return items;
    }
    for (;;) {
      this.#space();
      items.push(this.#value(depth + 1));
      this.#space();
      const character = this.#text[this.#at];
      if (character === ']') break;
      if (character !== ',') throw new JsonSyntaxError('Missing a comma or ] after an array element.', this.#at);
      this.#at++;
    }
    this.#at++;
    return items;
  }

  #object(depth: number): JsonNode {
    const members: [string, JsonNode][] = [];
    this.#at++;
    this.#space();
    if (this.#text[this.#at] === '}') {
      this.#at++;
      return jsonObject(members);
    }
    for (;;) {
      this.#space();
      if (this.#text[this.#at] !== '"') throw new JsonSyntaxError('Missing a name for object member.', this.#at);
      const key = this.#string();
      this.#space();
      if (this.#text[this.#at] !== ':') {
        throw new JsonSyntaxError('Missing a colon after a name of object member.', this.#at);
      }
      this.#at++;
      this.#space();
      members.push([key, this.#value(depth + 1)]);
      this.#space();
      const character = this.#text[this.#at];
      if (character === '}') break;
      if (character !== ',') throw new JsonSyntaxError('Missing a comma or } after an object member.', this.#at);
      this.#at++;
    }
    this.#at++;
    return jsonObject(members);
  }
}
