/**
 * Formats rows for SELECT … INTO OUTFILE, in the form that LOAD DATA reads. All text is a binary string. In string
 * values, NUL and anything that could be mistaken for a separator is escaped.
 */

import { type Batch, type Charset, type Datum, type FieldType, isBitString, sqlErrors } from '../../../engine/index.ts';
import { columnLength } from '../../protocol/mysql/messages/column-definition.ts';
import type { ResultColumn } from '../../statement/result.ts';
import type { FileFormat } from './file-format.ts';
import { type ValueFormatter, valueFormatter, type Warn } from './file-values.ts';
import { type MultibyteTest, multibyteTestFor } from './multibyte-characters.ts';

const CHUNK_CHARACTERS = 1024 * 1024;
/** These characters have a special meaning after the escape character. */
const ESCAPE_LETTERS = new Set('ntrb0ZN');
const NUMERIC_CHARACTERS = new Set('.0123456789e+-');
const NUMERIC_TYPE_CLASSES: ReadonlySet<FieldType['class']> = new Set(['int', 'real', 'decimal']);
/** Columns of that length have no fixed width. */
const LONG_COLUMN_BYTES = 2 ** 24;
/** Character sets without single-byte characters. Their strings are not escaped. */
const WIDE_CHARSETS = /^(ucs2|utf16|utf16le|utf32)$/;

interface OutfileColumn {
  readonly text: ValueFormatter;
  readonly isEnclosed: boolean;
  /** Matches the characters to escape. Undefined if there are none. */
  readonly special: RegExp | undefined;
  readonly isWide: MultibyteTest | undefined;
  /** The fixed field width, or undefined for delimited fields. */
  readonly width: number | undefined;
}

function isText(type: FieldType): boolean {
  return !NUMERIC_TYPE_CLASSES.has(type.class) || isBitString(type);
}

/** Returns the width of a fixed-width field in bytes. An integer column's display width, as in INT(3), is ignored. */
function widthOf({ type, originalName }: ResultColumn): number {
  const isWhole = type.class === 'int' && !isBitString(type) && originalName !== '';
  return columnLength(isWhole ? { ...type, length: -1 } : type, undefined);
}

function anyCharacterPattern(characters: readonly string[]): RegExp {
  const codes = characters.map((character) => `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`);
  return new RegExp(`[${codes.join('')}]`);
}

export class OutfileRows {
  readonly #format: FileFormat;
  readonly #columns: readonly OutfileColumn[];
  readonly #lineEnd: string;
  readonly #escape: string;
  /** A separator that is doubled instead of escaped, because escaping would give it a special meaning. */
  readonly #separatorEscapedByDoubling: string | undefined;
  #rowNumber = 0;

  /** `charset` is the statement's CHARACTER SET, if any. Warns about separators that make the file ambiguous. */
  constructor(format: FileFormat, charset: Charset | undefined, columns: readonly ResultColumn[], warn: Warn) {
    const { fieldTerminator, lineTerminator } = format;
    this.#format = format;
    this.#lineEnd = lineTerminator === '' ? fieldTerminator : lineTerminator;
    this.#escape = format.escape.charAt(0);
    const separator = (format.enclosure || fieldTerminator).charAt(0);
    this.#separatorEscapedByDoubling = ESCAPE_LETTERS.has(separator) ? separator : undefined;
    const isAmbiguous = this.#isSeparatorAmbiguous(columns, separator);
    if (isAmbiguous) warn(sqlErrors.ambiguousFieldTerminator());
    const target = charset?.name === 'binary' ? undefined : charset;
    const widths = columns.map(widthOf);
    const isFixed = fieldTerminator === '' && format.enclosure === '' && widths.every((it) => it < LONG_COLUMN_BYTES);
    this.#columns = columns.map((column, i) => {
      const { type } = column;
      const isEnclosed = format.enclosure !== '' && (isText(type) || !format.isOptional || fieldTerminator === '');
      const escapes = this.#escape !== '' && (isText(type) || NUMERIC_CHARACTERS.has(separator));
      const written = target ?? type.charset;
      return {
        text: valueFormatter(column, target, warn),
        isEnclosed,
        special:
          escapes && !WIDE_CHARSETS.test(written.name)
            ? this.#specialCharacterPattern(isEnclosed, isAmbiguous)
            : undefined,
        isWide: multibyteTestFor(written.name),
        width: isFixed ? widths[i] : undefined,
      };
    });
  }

  #isSeparatorAmbiguous(columns: readonly ResultColumn[], separator: string): boolean {
    const { enclosure, isOptional, fieldTerminator } = this.#format;
    const long = columns.findIndex(({ type }) => columnLength(type, undefined) >= LONG_COLUMN_BYTES);
    const looked = long < 0 ? columns : columns.slice(0, long);
    const hasTexts = looked.some(({ type }) => isText(type));
    const hasNumbers = looked.some(({ type }) => !isText(type));
    if (
      enclosure === '' &&
      this.#separatorEscapedByDoubling !== undefined &&
      (hasTexts || NUMERIC_CHARACTERS.has(separator))
    )
      return true;
    const hasBareNumbers = hasNumbers && (isOptional || enclosure === '');
    return hasBareNumbers && NUMERIC_CHARACTERS.has(fieldTerminator.charAt(0));
  }

  #specialCharacterPattern(isEnclosed: boolean, isAmbiguous: boolean): RegExp {
    const { enclosure, fieldTerminator } = this.#format;
    const separator = isEnclosed ? enclosure.charAt(0) : fieldTerminator.charAt(0);
    const characters = [this.#escape, separator, this.#lineEnd.charAt(0), '\0'].filter(
      (character) => character !== '' && (isEnclosed || !isAmbiguous || character !== separator),
    );
    return anyCharacterPattern(characters);
  }

  /** Yields the lines for a batch, in chunks of a good size for writing. */
  *linesOf({ length, columns }: Batch): Generator<string> {
    const { lineStart, fieldTerminator } = this.#format;
    let lines = '';
    for (let row = 0; row < length; row++) {
      this.#rowNumber++;
      const fields = this.#columns.map((column, i) => this.#formatField(column, columns[i]?.values[row] ?? null));
      lines += lineStart + fields.join(fieldTerminator) + this.#lineEnd;
      if (lines.length < CHUNK_CHARACTERS) continue;
      yield lines;
      lines = '';
    }
    yield lines;
  }

  #formatField(column: OutfileColumn, value: Datum): string {
    const { width, isEnclosed } = column;
    if (value === null) {
      if (width !== undefined) return ' '.repeat(width);
      return this.#escape === '' ? 'NULL' : `${this.#escape}N`;
    }
    const text = column.text(value, this.#rowNumber).slice(0, width);
    const escaped = this.#escapeText(text, column);
    if (width !== undefined) return escaped + ' '.repeat(width - text.length);
    return isEnclosed ? this.#format.enclosure + escaped + this.#format.enclosure : escaped;
  }

  #escapeText(text: string, { special, isWide }: OutfileColumn): string {
    if (special === undefined || !special.test(text)) return text;
    let escaped = '';
    let from = 0;
    for (let at = 0; at < text.length; at++) {
      const character = text[at] as string;
      if (isWide?.(text.charCodeAt(at), text.charCodeAt(at + 1)) === true) at++;
      else if (special.test(character)) {
        const mark = character === this.#separatorEscapedByDoubling ? character : this.#escape;
        escaped += text.slice(from, at) + mark + (character === '\0' ? '0' : character);
        from = at + 1;
      }
    }
    return escaped + text.slice(from);
  }
}
