/**
 * Converts statements from the client's character set to UTF-8 for the parser. Two kinds of literals keep their bytes:
 * those with an introducer (`_binary'…'`, `N'…'`), and those that are invalid in the client's character set, which is
 * how old applications send BLOBs.
 */

import { isAscii } from 'node:buffer';
import { defined } from '../../../base/index.ts';
import { type Charset, findCharset, type SqlMode } from '../../../engine/index.ts';
import type { ParseOptions } from '../../../parser/index.ts';
import { type MultibyteTest, multibyteTestFor } from '../../execution/files/multibyte-characters.ts';

const BACKSLASH = 0x5c;
const QUOTE = 0x27;
const DOUBLE_QUOTE = 0x22;
const BACK_QUOTE = 0x60;

/** The conversion that a session's character sets require. */
export interface ClientCharsets {
  /** `character_set_client`. */
  readonly declared: Charset;
  /** The character set of statements, or undefined if they are read as UTF-8. */
  readonly client: Charset | undefined;
  /**
   * A statement with a byte of at least this value may have literals that are invalid in the connection's character
   * set.
   */
  readonly firstDoubtfulByte: number;
}

const UTF8 = new Set(['utf8mb4', 'utf8mb3', 'binary', 'ascii']);

export function clientCharsets(client: string, connection: string): ClientCharsets {
  return {
    declared: defined(findCharset(client) ?? findCharset('utf8mb4'), 'utf8mb4 exists'),
    client: UTF8.has(client) ? undefined : findCharset(client),
    firstDoubtfulByte: lowestByteToConvert(client, connection),
  };
}

function lowestByteToConvert(client: string, connection: string): number {
  if (connection === 'utf8mb4') return 0x100;
  if (connection === 'utf8mb3') return 0xf0;
  return connection === client && connection !== 'binary' && connection !== 'ascii' ? 0x100 : 0x80;
}

export function hasByteAtLeast(text: Uint8Array, first: number): boolean {
  for (let i = 0; i < text.length; i++) if ((text[i] as number) >= first) return true;
  return false;
}

/** Matches a possible introducer, in which case the text must be scanned literal by literal. */
const POSSIBLE_CHARSET_INTRODUCER = /_[a-z0-9]+\s*['"]|n'/i;

/** Converts `sql` from `charset`. Returns the same buffer if nothing needs converting. */
export function toUtf8(sql: Buffer, charset: Charset, mode: SqlMode): Buffer {
  if (isAscii(sql)) return sql;
  if (!POSSIBLE_CHARSET_INTRODUCER.test(sql.toString('latin1'))) {
    const text = charset.decode(sql);
    if (text !== undefined) return Buffer.from(text, 'utf8');
  }
  return new SqlToUtf8Converter(sql, charset, mode).run();
}

class SqlToUtf8Converter {
  readonly #sql: Buffer;
  readonly #charset: Charset;
  readonly #mode: SqlMode;
  readonly #isDoubleByte: MultibyteTest | undefined;
  readonly #outputChunks: Uint8Array[] = [];
  /** The input before this offset has been written to `#outputChunks`. */
  #convertedUpTo = 0;

  constructor(sql: Buffer, charset: Charset, mode: SqlMode) {
    this.#sql = sql;
    this.#charset = charset;
    this.#mode = mode;
    this.#isDoubleByte = multibyteTestFor(charset.name);
  }

  run(): Buffer {
    const sql = this.#sql;
    let at = 0;
    while (at < sql.length) {
      const byte = sql[at] as number;
      if (byte === QUOTE || byte === DOUBLE_QUOTE || byte === BACK_QUOTE) at = this.#convertQuotedToken(at, byte);
      else at = this.#commentEnd(at, byte) ?? at + this.#characterBytesAt(at);
    }
    this.#convertUpTo(sql.length);
    return Buffer.concat(this.#outputChunks);
  }

  /** Returns the width of the character at `at`, as far as it matters for finding a closing quote. */
  #characterBytesAt(at: number): 1 | 2 {
    return this.#isDoubleByte?.(this.#sql[at] as number, this.#sql[at + 1] ?? 0) === true ? 2 : 1;
  }

  /** Processes the quoted token at `open`, and returns its end. */
  #convertQuotedToken(open: number, quote: number): number {
    const isName = quote === BACK_QUOTE || (quote === DOUBLE_QUOTE && this.#mode.ansiQuotes);
    const end = this.#endOfQuotedToken(open, quote, !isName && !this.#mode.noBackslashEscapes);
    if (isName || end > this.#sql.length) return Math.min(end, this.#sql.length);
    const content = this.#sql.subarray(open + 1, end - 1);
    if (isAscii(content)) return end;
    const isIntroduced = this.#hasCharsetIntroducer(open);
    if (!isIntroduced && this.#charset.decode(content) !== undefined) return end;
    this.#convertUpTo(open);
    if (!isIntroduced) this.#outputChunks.push(Buffer.from(' _binary'));
    this.#outputChunks.push(this.#sql.subarray(open, open + 1), this.#unconvertedLiteral(content));
    this.#convertedUpTo = end - 1;
    return end;
  }

  /** Returns the offset after the closing quote, or an offset past the end if there is none. */
  #endOfQuotedToken(open: number, quote: number, escapes: boolean): number {
    const sql = this.#sql;
    let at = open + 1;
    while (at < sql.length) {
      const byte = sql[at] as number;
      if (byte === quote) {
        if (sql[at + 1] !== quote) return at + 1;
        at += 2;
      } else if (byte === BACKSLASH && escapes) at += 1 + (at + 1 < sql.length ? this.#characterBytesAt(at + 1) : 1);
      else at += this.#characterBytesAt(at);
    }
    return sql.length + 1;
  }

  /** Returns whether `_charset` or N precedes the quote at `open`. */
  #hasCharsetIntroducer(open: number): boolean {
    const before = this.#sql.toString('latin1', Math.max(0, open - 64), open);
    const [, word, blanks] = /([\w$\x80-\xff]*)(\s*)$/.exec(before) as RegExpExecArray;
    if (word === 'N' || word === 'n') return blanks === '';
    return word?.startsWith('_') === true && findCharset(word.slice(1)) !== undefined;
  }

  /**
   * Returns a literal's original bytes. A 0x5C inside a multibyte character is escaped, because the parser treats it as
   * a backslash.
   */
  #unconvertedLiteral(content: Buffer): Uint8Array {
    if (this.#isDoubleByte === undefined || this.#mode.noBackslashEscapes) return content;
    const sql = content.toString('latin1');
    const start = content.byteOffset - this.#sql.byteOffset;
    let text = '';
    let from = 0;
    for (let at = 0; at < content.length;) {
      const width = this.#characterBytesAt(start + at);
      if (width === 2 && content[at + 1] === BACKSLASH) {
        text += `${sql.slice(from, at + 2)}\\`;
        from = at + 2;
      }
      at += width === 1 && content[at] === BACKSLASH ? 1 + this.#characterBytesAt(start + at + 1) : width;
    }
    return Buffer.from(text + sql.slice(from), 'latin1');
  }

  /** Returns the end of the comment at `at`, or undefined if there is none. Executable comments do not count. */
  #commentEnd(at: number, byte: number): number | undefined {
    const sql = this.#sql;
    const next = sql[at + 1];
    if (byte === 0x23 || (byte === 0x2d && next === 0x2d && (sql[at + 2] ?? 0) <= 0x20)) {
      const end = sql.indexOf('\n', at);
      return end < 0 ? sql.length : end + 1;
    }
    if (byte !== 0x2f || next !== 0x2a || sql[at + 2] === 0x21) return undefined;
    const end = sql.indexOf('*/', at + 2);
    return end < 0 ? sql.length : end + 2;
  }

  #convertUpTo(end: number): void {
    if (end <= this.#convertedUpTo) return;
    const piece = this.#sql.subarray(this.#convertedUpTo, end);
    this.#convertedUpTo = end;
    const text = this.#charset.decode(piece);
    this.#outputChunks.push(text === undefined ? piece : Buffer.from(text, 'utf8'));
  }
}

/** Returns the parse options for statements that are not prepared. */
export function unpreparedParseOptions({ sqlMode, maxMemoryBytes }: ParseOptions): ParseOptions {
  return { sqlMode, maxMemoryBytes, acceptsParameters: false, passesPlainRows: true };
}
