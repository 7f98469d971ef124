/**
 * Lazy parsing of the VALUES rows of a bulk INSERT, which in dumps can be megabytes long. It handles *plain* rows,
 * which contain only literals, DEFAULT and a few built-in functions of literals.
 *
 * One pass validates the rows and records where each starts. The AST of a row is built only on request, so the ASTs are
 * never all in memory. At the first row that contains anything else, even a comment, the normal parser takes over.
 */

import { binaryToText } from '../engine/index.ts';
import type { Expression, TemporalLiteral } from './ast.ts';
import { bytesLiteral, numberLiteral, stringLiteral } from './literal-nodes.ts';
import { endOfQuoted, unquoteString } from './literal-text.ts';
import { codeAt, isAscii } from './source.ts';
import type { ParserMode } from './sql-mode.ts';
import { TOKEN } from './tokens.ts';

/** With fewer rows, the normal parser is just as fast. */
const MIN_FAST_PATH_ROWS = 8;
/** A number of this length with a two-digit exponent cannot overflow a double. */
const MAX_FLOAT_CHARACTERS = 100;
/** Integers with this many digits are exact as doubles. */
const MAX_SAFE_INTEGER_DIGITS = 15;
const BINARY = '_binary';
/**
 * The built-in functions allowed in plain rows. They use ordinary call syntax and need neither privileges nor a plan.
 */
const FAST_PATH_FUNCTIONS: ReadonlySet<string> = new Set([
  'concat',
  'from_base64',
  'from_unixtime',
  'json_array',
  'json_object',
  'now',
  'st_geomfromtext',
  'str_to_date',
  'unhex',
  'uuid',
  'uuid_to_bin',
]);
const MAX_CALL_DEPTH = 4;
const MAX_WORD_LENGTH = 20;

const DOUBLE_QUOTE = 0x22;
const QUOTE = 0x27;
const OPEN_PARENTHESIS = 0x28;
const CLOSE_PARENTHESIS = 0x29;
const PLUS = 0x2b;
const COMMA = 0x2c;
const MINUS = 0x2d;
const DOT = 0x2e;
const ZERO = 0x30;
const UNDERSCORE = 0x5f;
const LETTER_E = 0x65;
const LETTER_X = 0x78;
const LOWER_CASE_BIT = 0x20;
const NO_MATCH = -1;

/** A value of a plain row. The most common literals need no node: unsigned integers and single-quoted ASCII strings. */
export type PlainValue = number | string | Expression;

export class LiteralInsertRows {
  /** The number of values in each row. */
  readonly width: number;
  /** The offsets of the first row and of the end of the last. */
  readonly start: number;
  readonly end: number;
  readonly #reader: RowReader;
  readonly #rowOffsets: readonly number[];
  #isAscii: boolean | undefined;

  private constructor(reader: RowReader, starts: readonly number[], width: number, end: number) {
    this.#reader = reader;
    this.#rowOffsets = starts;
    this.width = width;
    this.start = starts[0]!;
    this.end = end;
  }

  /**
   * Scans the plain rows from `from` on that have the same width as the first. Returns undefined if there are too few.
   */
  static at(source: string, from: number, mode: ParserMode): LiteralInsertRows | undefined {
    const reader = new RowReader(source, mode);
    const starts: number[] = [];
    let width = 0;
    let end = from;
    for (let start = skipBlanks(source, from); ;) {
      const found = reader.read(start, undefined);
      if (found === NO_MATCH || (starts.length > 0 && found !== width)) break;
      width = found;
      end = reader.end;
      starts.push(start);
      const comma = skipBlanks(source, end);
      if (codeAt(source, comma) !== COMMA) break;
      start = skipBlanks(source, comma + 1);
    }
    return starts.length < MIN_FAST_PATH_ROWS ? undefined : new LiteralInsertRows(reader, starts, width, end);
  }

  get count(): number {
    return this.#rowOffsets.length;
  }

  /** Returns a row as the same nodes that the normal parser would create. */
  row(at: number): readonly Expression[] {
    const values: Expression[] = [];
    this.#reader.read(this.#rowOffsets[at]!, values);
    return values;
  }

  values(at: number): readonly PlainValue[] {
    this.#isAscii ??= this.#reader.isAscii(this.start, this.end);
    return this.#reader.readValues(this.#rowOffsets[at]!, this.width, this.#isAscii);
  }
}

/**
 * Scans plain rows. Most methods return the end offset of what they read, or NONE. They create nodes only if given a
 * list for them.
 */
class RowReader {
  /** The end offset of the last row or value read. */
  end = 0;
  readonly #source: string;
  readonly #mode: ParserMode;

  constructor(source: string, mode: ParserMode) {
    this.#source = source;
    this.#mode = mode;
  }

  /** Reads a row and returns its number of values, or NONE. */
  read(start: number, into: Expression[] | undefined, depth = 0): number {
    const source = this.#source;
    if (codeAt(source, start) !== OPEN_PARENTHESIS) return NO_MATCH;
    for (let at = start, width = 1; ; width++) {
      const end = this.#scanValue(skipBlanks(source, at + 1), into, depth);
      if (end === NO_MATCH) return NO_MATCH;
      at = skipBlanks(source, end);
      if (codeAt(source, at) === COMMA) continue;
      this.end = at + 1;
      return codeAt(source, at) === CLOSE_PARENTHESIS ? width : NO_MATCH;
    }
  }

  isAscii(start: number, end: number): boolean {
    return isAscii(this.#source.slice(start, end));
  }

  /** Returns the values of a row that `read` has validated. */
  readValues(start: number, width: number, isAllAscii: boolean): PlainValue[] {
    const source = this.#source;
    const values = new Array<PlainValue>(width);
    this.end = start;
    for (let i = 0; i < width; i++) {
      const at = skipBlanks(source, skipBlanks(source, this.end) + 1);
      const bare = source.charCodeAt(at) === QUOTE ? this.#readStringValue(at, isAllAscii) : this.#readNumberValue(at);
      values[i] = bare ?? this.#parseValueExpression(at);
    }
    return values;
  }

  #readStringValue(start: number, isAllAscii: boolean): string | undefined {
    this.end = endOfQuoted(this.#source, start, !this.#mode.noBackslashEscapes)!;
    if (!isAllAscii && !this.isAscii(start, this.end)) return undefined;
    return unquoteString(this.#source, start, this.end, this.#mode);
  }

  #readNumberValue(start: number): number | undefined {
    const source = this.#source;
    let value = 0;
    let end = start;
    let char = source.charCodeAt(end);
    for (; isDigit(char); char = source.charCodeAt(++end)) value = 10 * value + (char - ZERO);
    this.end = end;
    return (char === COMMA || char === CLOSE_PARENTHESIS) && end - start <= MAX_SAFE_INTEGER_DIGITS ? value : undefined;
  }

  #parseValueExpression(start: number): Expression {
    const nodes: Expression[] = [];
    this.end = this.#scanValue(start, nodes, 0);
    return nodes[0]!;
  }

  #scanValue(start: number, into: Expression[] | undefined, depth: number): number {
    const source = this.#source;
    const first = codeAt(source, start);
    const isText = first === QUOTE || (first === DOUBLE_QUOTE && !this.#mode.ansiQuotes);
    if (isText) return this.#scanString(start, start, undefined, into);
    const second = codeAt(source, start + 1);
    if (first === ZERO && second === LETTER_X) return this.#scanHexLiteral(start, false, into);
    if (isDigit(first)) return this.#scanNumber(start, into);
    if (first === MINUS) return this.#scanNegativeNumber(start, into);
    if ((first | LOWER_CASE_BIT) === LETTER_X && second === QUOTE) return this.#scanHexLiteral(start, true, into);
    if (first !== UNDERSCORE) return this.#scanWord(start, into, depth);
    if (!source.startsWith(BINARY, start)) return NO_MATCH;
    const open = skipBlanks(source, start + BINARY.length);
    return codeAt(source, open) === QUOTE ? this.#scanString(start, open, 'binary', into) : NO_MATCH;
  }

  #scanString(start: number, open: number, charset: string | undefined, into: Expression[] | undefined): number {
    const end = endOfQuoted(this.#source, open, !this.#mode.noBackslashEscapes);
    if (end === undefined) return NO_MATCH;
    into?.push(stringLiteral(unquoteString(this.#source, open, end, this.#mode), charset, false, -1, start, end));
    return end;
  }

  #scanNumber(start: number, into: Expression[] | undefined): number {
    const source = this.#source;
    let type: number = TOKEN.integer;
    let end = skipDigits(source, start);
    if (end === start) return NO_MATCH;
    if (codeAt(source, end) === DOT) {
      type = TOKEN.decimal;
      end = skipDigits(source, end + 1);
    }
    if ((codeAt(source, end) | LOWER_CASE_BIT) === LETTER_E) {
      const sign = codeAt(source, end + 1);
      const exponent = sign === PLUS || sign === MINUS ? end + 2 : end + 1;
      type = TOKEN.float;
      end = skipDigits(source, exponent);
      if (end === exponent || end > exponent + 2 || end > start + MAX_FLOAT_CHARACTERS) return NO_MATCH;
    }
    into?.push(numberLiteral(source, type, -1, start, end));
    return end;
  }

  #scanNegativeNumber(start: number, into: Expression[] | undefined): number {
    const end = this.#scanNumber(start + 1, into);
    if (end !== NO_MATCH) into?.push({ kind: 'unary', operator: '-', operand: into.pop()!, start, end });
    return end;
  }

  /** Reads 0x… or x'…'. */
  #scanHexLiteral(start: number, isQuoted: boolean, into: Expression[] | undefined): number {
    const source = this.#source;
    let end = start + 2;
    while (isHexDigit(codeAt(source, end))) end++;
    const digits = end - start - 2;
    if (isQuoted ? digits % 2 === 1 || codeAt(source, end++) !== QUOTE : digits === 0) return NO_MATCH;
    into?.push(bytesLiteral(source.slice(start, end), 'hex', undefined, start, end));
    return end;
  }

  #scanWord(start: number, into: Expression[] | undefined, depth: number): number {
    let end = start;
    while (end < start + MAX_WORD_LENGTH && isWordCharacter(codeAt(this.#source, end))) end++;
    const word = this.#source.slice(start, end).toLowerCase();
    switch (word) {
      case 'null':
        into?.push({ kind: 'null', slot: -1, start, end });
        return end;
      case 'true':
      case 'false':
        into?.push({ kind: 'boolean', value: word === 'true', slot: -1, start, end });
        return end;
      case 'default':
        into?.push({ kind: 'default', column: undefined, start, end });
        return depth === 0 ? end : NO_MATCH;
      case 'current_timestamp':
        into?.push({ kind: 'call', schema: undefined, name: 'now', args: [], start, end });
        return end;
      case 'date':
      case 'time':
      case 'timestamp':
        return this.#scanTemporalLiteral(word, start, skipBlanks(this.#source, end), into);
      default:
        return FAST_PATH_FUNCTIONS.has(word) && depth < MAX_CALL_DEPTH
          ? this.#scanFunctionCall(word, start, into, depth)
          : NO_MATCH;
    }
  }

  #scanTemporalLiteral(
    type: TemporalLiteral['type'],
    start: number,
    open: number,
    into: Expression[] | undefined,
  ): number {
    const source = this.#source;
    const end = codeAt(source, open) === QUOTE ? endOfQuoted(source, open, !this.#mode.noBackslashEscapes) : undefined;
    if (end === undefined) return NO_MATCH;
    into?.push({
      kind: 'temporal',
      type,
      value: binaryToText(unquoteString(source, open, end, this.#mode)),
      start,
      end,
    });
    return end;
  }

  #scanFunctionCall(name: string, start: number, into: Expression[] | undefined, depth: number): number {
    const open = start + name.length;
    const args: Expression[] = [];
    let end = open + 2;
    if (!this.#source.startsWith('()', open)) {
      // NOW takes a precision rather than an expression.
      if (name === 'now' || this.read(open, into && args, depth + 1) === NO_MATCH) return NO_MATCH;
      end = this.end;
    }
    into?.push({ kind: 'call', schema: undefined, name, args, start, end });
    return end;
  }
}

function isWordCharacter(char: number): boolean {
  return isDigit(char) || char === UNDERSCORE || ((char | LOWER_CASE_BIT) >= 0x61 && (char | LOWER_CASE_BIT) <= 0x7a);
}

function isDigit(char: number): boolean {
  return char >= ZERO && char <= 0x39;
}

function isHexDigit(char: number): boolean {
  return isDigit(char) || ((char | LOWER_CASE_BIT) >= 0x61 && (char | LOWER_CASE_BIT) <= 0x66);
}

function skipDigits(source: string, from: number): number {
  let at = from;
  while (isDigit(codeAt(source, at))) at++;
  return at;
}

function skipBlanks(source: string, from: number): number {
  for (let at = from; ; at++) {
    const char = codeAt(source, at);
    if (char !== 0x20 && (char < 0x09 || char > 0x0d)) return at;
  }
}
