/**
 * Splits a script into statements as the mysql client does: at the delimiter, `\g` or `\G` outside quotes and comments.
 * DELIMITER lines change the delimiter. Unlike in the mysql client, a stored program needs no DELIMITER.
 *
 * The splitter works on binary strings (see `source.ts`), so bytes that are not UTF-8 pass through it.
 */

import { ExpectedError, textFileBytes } from '../base/index.ts';
import { bytesOfBinaryString, SqlError } from '../engine/index.ts';
import { parse } from './parse.ts';
import { sourceOf } from './source.ts';
import { DEFAULT_PARSER_MODE, MAX_VERSION_ID } from './sql-mode.ts';

export interface ScriptItem {
  /** A `command` is one that `SplitOptions.commandAt` recognized. */
  readonly kind: 'statement' | 'command';
  /** The bytes without the delimiter. */
  readonly sql: Uint8Array;
  /** The line on which the item begins, counted from 1. */
  readonly line: number;
  /** True if the statement ended with `\G`, which requests vertical output. */
  readonly isVertical: boolean;
}

export interface SplitOptions {
  readonly delimiter?: string;
  /** Returns whether the session has NO_BACKSLASH_ESCAPES. It is asked again after each item has been consumed. */
  readonly noBackslashEscapes?: () => boolean;
  /** Keeps CR LF inside statements. By default it becomes LF, as in the mysql client. */
  readonly keepsLineEnds?: boolean;
  /** Given the rest of a line where a statement could begin, returns the length of the client command there, or 0. */
  readonly commandAt?: (rest: string, delimiter: string) => number;
}

/** V8's strings end at 512 MB. */
const MAX_STATEMENT_BYTES = 500 * 1024 * 1024;
/** White space and byte-order marks, which concatenated files have in the middle. `\s` would match the byte A0. */
const BLANKS = /(?:[ \t-\r]|\xef\xbb\xbf)*/y;
const LINE_COMMENT = /#|--(?![^\x00- ])/y;
const DELIMITER_COMMAND = /(?:delimiter|\\d)[ \t]+(?:(['"`])([^\x00- ]+)\1|([^\x00- ]+))/iy;
const COMMENT_START = /\/\*(?:(M?)!(\d{5,6})?|T!)?/y;
const STORED_PROGRAM_START =
  /(?:create|alter)\s+(?:or\s+replace\s+)?(?:definer\s*=[^;]{1,400}?\s)?(?:procedure|function|trigger|event)\b/iy;
/** A compound statement ends with END and at most two more words, such as `END LOOP label`. */
const TRAILING_END_KEYWORD_PATTERN = /\bend\b[^;]*$/i;

function matchAt(pattern: RegExp, text: string, at: number): RegExpExecArray | null {
  pattern.lastIndex = at;
  return pattern.exec(text);
}

/** Returns a pattern for everything that can end a statement, or begin quoted text or a comment. */
function boundaryPatternFor(delimiter: string): RegExp {
  const escaped = delimiter.replace(/[^\w\x80-\xff]/g, '\\$&');
  return new RegExp(`${escaped}|['"\`]|${LINE_COMMENT.source}|/\\*|\\\\[gGc]`, 'g');
}

/** Splits input that arrives in parts. Each generator must be consumed before the next call. */
export class ScriptSplitter {
  readonly #options: SplitOptions;
  #delimiter: string;
  #boundaryPattern: RegExp;
  /** The part of the current line that has arrived. */
  #unscannedText = '';
  #line = 0;
  /** The current statement up to the line that is being scanned, with the block comments in front of it. */
  #statementText = '';
  /** Where in `#statementText` and on which line the first token is. Undefined while there are only comments. */
  #statementStart: { readonly offset: number; readonly line: number } | undefined;
  /** What closes the quoted text or the comment that is open. */
  #quoteOrCommentEnd: string | undefined;
  #commentLine = 0;
  /** The offset in `#statementText` of the last semicolon inside a stored program, or 0. */
  #programBodySemicolonOffset = 0;

  constructor(options: SplitOptions = {}) {
    this.#options = options;
    this.#delimiter = options.delimiter ?? ';';
    this.#boundaryPattern = boundaryPatternFor(this.#delimiter);
  }

  get delimiter(): string {
    return this.#delimiter;
  }

  /** True if the complete lines so far end inside a statement or a comment. */
  get isInStatement(): boolean {
    return this.#statementStart !== undefined || this.#quoteOrCommentEnd !== undefined;
  }

  /** Yields the items that end in the lines which these bytes complete. Throws ExpectedError for a huge statement. */
  *write(bytes: Uint8Array): Generator<ScriptItem> {
    const source = sourceOf(bytes);
    for (let from = 0; from < source.length;) {
      const end = source.indexOf('\n', from) + 1 || source.length;
      if (this.#statementText.length + this.#unscannedText.length + end - from > MAX_STATEMENT_BYTES)
        throw new ExpectedError(
          `line ${this.#statementStart?.line ?? this.#line + 1}: the statement is longer than 500 MB`,
        );
      this.#unscannedText += source.slice(from, end);
      from = end;
      if (source[end - 1] !== '\n') break;
      const line = this.#unscannedText;
      this.#unscannedText = '';
      yield* this.#scan(line.endsWith('\r\n') && !this.#options.keepsLineEnds ? `${line.slice(0, -2)}\n` : line);
    }
  }

  /** Yields the remaining items. The last statement needs no delimiter. */
  *end(): Generator<ScriptItem> {
    // In a script without any LF, a CR outside quotes ends a line. Otherwise one comment would hide the whole script.
    const lines = this.#line === 0 ? this.#unscannedText.split('\r') : [this.#unscannedText];
    this.#unscannedText = '';
    for (const [i, line] of lines.entries()) {
      if (i > 0 && this.#statementText !== '')
        this.#statementText += this.#quoteOrCommentEnd === undefined ? '\n' : '\r';
      yield* this.#scan(line);
    }
    // The server reports a comment that is never closed.
    if (this.#quoteOrCommentEnd !== undefined) this.#statementStart ??= { offset: 0, line: this.#commentLine };
    yield* this.#finishStatement('');
  }

  *#scan(line: string): Generator<ScriptItem> {
    this.#line++;
    for (let at = 0; at < line.length;) {
      if (this.#quoteOrCommentEnd !== undefined) at = this.#skipQuoteOrComment(line, at, this.#quoteOrCommentEnd);
      else if (this.#statementStart === undefined) at = yield* this.#scanBeforeStatement(line, at);
      else at = yield* this.#scanStatement(line, at);
    }
  }

  #append(line: string, from: number, to: number): number {
    this.#statementText += line.slice(from, to);
    return to;
  }

  #skipQuoteOrComment(line: string, from: number, closer: string): number {
    const hasEscapes = (closer === "'" || closer === '"') && this.#options.noBackslashEscapes?.() !== true;
    for (let at = line.indexOf(closer, from); at >= 0; at = line.indexOf(closer, at + 1)) {
      let backslashes = 0;
      if (hasEscapes) while (line[at - 1 - backslashes] === '\\') backslashes++;
      if (backslashes % 2 === 1) continue;
      this.#quoteOrCommentEnd = undefined;
      return this.#append(line, from, at + closer.length);
    }
    return this.#append(line, from, line.length);
  }

  *#scanBeforeStatement(line: string, from: number): Generator<ScriptItem, number> {
    const at = from + matchAt(BLANKS, line, from)![0].length;
    const isDelimiter = line.startsWith(this.#delimiter, at);
    if (at === line.length || (!isDelimiter && matchAt(LINE_COMMENT, line, at) !== null)) return line.length;
    if (!isDelimiter && matchAt(COMMENT_START, line, at)?.[0] === '/*') return this.#openComment(line, at);
    const command = matchAt(DELIMITER_COMMAND, line, at);
    if (command !== null) {
      this.#delimiter = command[2] ?? command[3]!;
      this.#boundaryPattern = boundaryPatternFor(this.#delimiter);
      this.#statementText = '';
      return line.length;
    }
    const length = this.#options.commandAt?.(line.slice(at), this.#delimiter) ?? 0;
    if (length > 0) {
      this.#statementText = '';
      const sql = bytesOfBinaryString(line.slice(at, at + length));
      yield { kind: 'command', sql, line: this.#line, isVertical: false };
    } else this.#statementStart = { offset: this.#statementText.length, line: this.#line };
    return at + length;
  }

  *#scanStatement(line: string, from: number): Generator<ScriptItem, number> {
    const found = matchAt(this.#boundaryPattern, line, from);
    if (found === null) return this.#append(line, from, line.length);
    const [mark] = found;
    const at = this.#append(line, from, found.index);
    if (mark === this.#delimiter || mark.startsWith('\\')) {
      if (mark === ';' && this.#isInsideStoredProgram()) return this.#append(line, at, at + 1);
      yield* this.#finishStatement(mark);
      return at + mark.length;
    }
    if (mark === '/*') return this.#openComment(line, at);
    if (mark === '#' || mark === '--') return this.#append(line, at, line.length);
    this.#quoteOrCommentEnd = mark;
    return this.#append(line, at, at + 1);
  }

  /** The content of a versioned comment counts as code, unless it is meant for a newer server or for MariaDB. */
  #openComment(line: string, at: number): number {
    const [start, mariadb, version] = matchAt(COMMENT_START, line, at)!;
    if (start === '/*' || mariadb === 'M' || Number(version) > MAX_VERSION_ID) this.#quoteOrCommentEnd = '*/';
    this.#commentLine = this.#line;
    return this.#append(line, at, at + start.length);
  }

  /** Returns whether the statement defines a stored program whose body continues after a semicolon at this point. */
  #isInsideStoredProgram(): boolean {
    const text = this.#statementText;
    const isInside =
      this.#programBodySemicolonOffset > 0
        ? !TRAILING_END_KEYWORD_PATTERN.test(text.slice(this.#programBodySemicolonOffset)) ||
          this.#programBodyContinues(text)
        : matchAt(STORED_PROGRAM_START, text, this.#statementStart?.offset ?? 0) !== null &&
          this.#programBodyContinues(text);
    if (isInside) this.#programBodySemicolonOffset = text.length + 1;
    return isInside;
  }

  /** The body continues if the text is no statement by itself, but the parser gets past a semicolon after it. */
  #programBodyContinues(text: string): boolean {
    const sqlMode = { ...DEFAULT_PARSER_MODE, noBackslashEscapes: this.#options.noBackslashEscapes?.() === true };
    const errorOf = (source: string): string | undefined => {
      try {
        parse(bytesOfBinaryString(source), { sqlMode });
        return undefined;
      } catch (error) {
        if (error instanceof SqlError) return error.message;
        throw error;
      }
    };
    return errorOf(text) !== undefined && errorOf(`${text};)`)?.includes("near ')' at line") === true;
  }

  /** `\c` discards the statement. */
  *#finishStatement(mark: string): Generator<ScriptItem> {
    const [text, start] = [this.#statementText, this.#statementStart];
    this.#statementText = '';
    this.#statementStart = undefined;
    this.#quoteOrCommentEnd = undefined;
    this.#programBodySemicolonOffset = 0;
    if (start === undefined || start.offset === text.length || mark === '\\c') return;
    yield { kind: 'statement', sql: bytesOfBinaryString(text), line: start.line, isVertical: mark === '\\G' };
  }
}

/** Splits a whole script. Bytes are the content of a file, which may be in UTF-16. Throws ExpectedError. */
export function* splitScript(script: Uint8Array | string, options: SplitOptions = {}): Generator<ScriptItem> {
  const splitter = new ScriptSplitter(options);
  yield* splitter.write(typeof script === 'string' ? Buffer.from(script) : textFileBytes(script));
  yield* splitter.end();
}
